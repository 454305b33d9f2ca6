/* SPDX-License-Identifier: MIT */
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>

#include "support/events.h"
#include "support/local_files.h"

/* A service that is there and does not answer: stopped, or another program on its socket. It holds
 * up no call that does not need it, and none that does for ever. */

#define FLAGS (CLUSTER_CHANGE_REGISTRY_VALUE | CLUSTER_CHANGE_REGISTRY_SUBTREE)
#define CHANGES 400 /* more than the memory of 64 KiB holds */

/* ---- what must come to its end while the service does not answer ---- */

/* On a thread of its own, so that one that hangs is found. */
static DWORD ends(DWORD (*run)(void *context), void *context)
{
    return join_thread(start_thread(run, context));
}

static DWORD does_not_wait(void *port)
{
    return take_event(port, 0);
}

static DWORD waits_a_little(void *port)
{
    return take_event(port, 50);
}

static DWORD waits(void *port)
{
    return take_event(port, INFINITE);
}

static DWORD closes_port(void *port)
{
    return CloseClusterNotifyPort(port) ? ERROR_SUCCESS : ERROR_INVALID_FUNCTION;
}

static DWORD closes_cluster(void *own_cluster)
{
    return CloseCluster(own_cluster) ? ERROR_SUCCESS : GetLastError();
}

struct registration {
    HCHANGE port;
    HGROUP group;
};

static DWORD registers(void *context)
{
    struct registration *r = context;
    return RegisterClusterNotify(r->port, CLUSTER_CHANGE_GROUP_STATE, r->group, 2);
}

static DWORD polls_descriptor(void *port)
{
    struct pollfd p = {.events = POLLIN};
    DWORD error = ClusportGetFd(port, &p.fd);
    return error != ERROR_SUCCESS ? error : (DWORD)poll(&p, 1, 0);
}

#define HANDLES 100

struct many {
    HGROUP groups[HANDLES];
};

static DWORD closes_many(void *context)
{
    struct many *m = context;
    for (int i = 0; i < HANDLES; i++)
        if (!CloseClusterGroup(m->groups[i]))
            return GetLastError();
    return ERROR_SUCCESS;
}

static DWORD asks_state(void *group)
{
    CLUSTER_GROUP_STATE state = GetClusterGroupState(group, NULL, NULL);
    return state == ClusterGroupStateUnknown ? GetLastError() : ERROR_SUCCESS;
}

static DWORD opens(void *unused)
{
    HCLUSTER own_cluster = OpenCluster(NULL);
    DWORD error = own_cluster ? ERROR_SUCCESS : GetLastError();
    CloseCluster(own_cluster);
    return error;
}

/* ---- a stopped service ---- */

static void stop(void)
{
    int status;
    pid_t pid = service_pid(service);
    assert_int_equal(kill(pid, SIGSTOP), 0);
    assert_int_equal(waitpid(pid, &status, WUNTRACED), pid);
    assert_true(WIFSTOPPED(status));
}

static void go_on(void)
{
    assert_int_equal(kill(service_pid(service), SIGCONT), 0);
}

static void change_values(void)
{
    HKEY key = make_key(open_root_key(), L"Key");
    static DWORD value;
    for (DWORD i = 0; i < CHANGES; i++)
        set_dword(key, L"v", ++value);
}

/* Both ports need the journal, which the stopped service cannot read for them. */
static void test_stopped(void **state)
{
    struct registration r = {.group = make_group(L"Group")};
    HCHANGE closed = watch(FLAGS, 1), kept = watch(FLAGS, 1), other;
    HGROUP second = OpenClusterGroup(cluster, L"Group");
    int fd = -1;

    assert_non_null(second);
    change_values();
    stop();
    assert_int_equal(ends(does_not_wait, closed), WAIT_TIMEOUT);
    assert_int_equal(ends(does_not_wait, closed), WAIT_TIMEOUT);
    assert_int_equal(ends(waits_a_little, closed), WAIT_TIMEOUT);
    assert_int_equal(ends(polls_descriptor, kept), 0);
    r.port = closed;
    assert_ok(ends(registers, &r));
    other = watch(CLUSTER_CHANGE_GROUP_ADDED, 3); /* a new port of a session that is there */
    assert_int_equal(ends(does_not_wait, other), WAIT_TIMEOUT);
    assert_ok(ends(closes_port, other));

    HANDLE thread = start_thread(waits, closed);
    assert_int_equal(WaitForSingleObject(thread, 50), WAIT_TIMEOUT);
    assert_ok(ends(closes_port, closed));
    assert_int_equal(join_thread(thread), ERROR_INVALID_HANDLE);
    expect_stale(closed);

    /* The requested events come, and the descriptor becomes readable. */
    go_on();
    assert_ok(ClusportGetFd(kept, &fd));
    struct pollfd p = {.fd = fd, .events = POLLIN};
    assert_int_equal(poll(&p, 1, EVENT_WAIT_MS), 1);
    for (int i = 0; i < CHANGES; i++)
        expect_event(kept, CLUSTER_CHANGE_REGISTRY_VALUE, 1, L"Key");
    expect_nothing(kept);
    assert_true(CloseClusterNotifyPort(kept));
    assert_true(CloseClusterGroup(second));
    remove_group(r.group);
}

static long switches_of_threads(void)
{
    struct rusage used;
    assert_int_equal(getrusage(RUSAGE_SELF, &used), 0);
    return used.ru_nvcsw;
}

static DWORD waits_for_a_while(void *port)
{
    return take_event(port, 1200);
}

/* A port that needs the journal of a service that is gone asks for it once a second, and waits for as long as it is to. */
static void test_gone(void **state)
{
    HCHANGE port = watch(FLAGS, 1);
    change_values();
    service_kill(service);
    const int64_t began = clock_now_ms(CLOCK_MONOTONIC);
    const long before = switches_of_threads();
    assert_int_equal(ends(waits_for_a_while, port), WAIT_TIMEOUT);
    const int64_t took = clock_now_ms(CLOCK_MONOTONIC) - began;
    assert_true(took >= 1200);
    assert_in_range(switches_of_threads() - before, 0, 200 + (uint64_t)took / 5);
    service_again(service);
    /* Not all of them: each looks the same, and the checker of histories would compare any with any. */
    expect_event(port, CLUSTER_CHANGE_REGISTRY_VALUE, 1, L"Key");
    assert_true(CloseClusterNotifyPort(port));
}

/* A session whose journal is being read ends without its service. */
static void test_session_ends(void **state)
{
    HCLUSTER own_cluster = OpenCluster(NULL);
    HCHANGE port = CreateClusterNotifyPort(INVALID_HANDLE_VALUE, own_cluster, FLAGS, 1);

    assert_non_null(port);
    change_values();
    assert_true(CloseCluster(own_cluster)); /* the session is the port's alone */
    stop();
    assert_int_equal(ends(does_not_wait, port), WAIT_TIMEOUT);
    assert_ok(ends(closes_port, port));
    go_on();
}

/* Calls of a session with a shorter time-out; answers that come late do no harm. */
static void test_calls_end(void **state)
{
    HGROUP group = make_group(L"Group");

    assert_int_equal(setenv("CLUSPORT_CALL_TIMEOUT", "5", 1), 0);
    HCLUSTER own_cluster = OpenCluster(NULL);
    HGROUP own = OpenClusterGroup(own_cluster, L"Group");
    assert_non_null(own);
    stop();
    HANDLE threads[] = {start_thread(asks_state, own), start_thread(asks_state, own),
                        start_thread(opens, NULL)};
    for (int i = 0; i < 3; i++)
        assert_int_equal(join_thread(threads[i]), ERROR_TIMEOUT);
    go_on();
    assert_int_equal(unsetenv("CLUSPORT_CALL_TIMEOUT"), 0);
    assert_ok(asks_state(group));
    assert_ok(asks_state(own));
    assert_true(CloseClusterGroup(own));
    assert_true(CloseCluster(own_cluster));
    remove_group(group);
}

static HCLUSTER open_with_timeout(const char *seconds)
{
    assert_int_equal(setenv("CLUSPORT_CALL_TIMEOUT", seconds, 1), 0);
    HCLUSTER handle = OpenCluster(NULL);
    assert_int_equal(unsetenv("CLUSPORT_CALL_TIMEOUT"), 0);
    return handle;
}

static void open_many(HCLUSTER own_cluster, struct many *m)
{
    for (int i = 0; i < HANDLES; i++) {
        m->groups[i] = OpenClusterGroup(own_cluster, L"Group");
        assert_non_null(m->groups[i]);
    }
}

/* Closing many handles waits for one call's time-out, not once for each. */
static void test_many_handles(void **state)
{
    struct many many;
    HGROUP group = make_group(L"Group");

    HCLUSTER own_cluster = open_with_timeout("5");
    open_many(own_cluster, &many);
    stop();
    assert_ok(ends(closes_many, &many));
    go_on();
    /* It is as good as before. */
    HGROUP again = OpenClusterGroup(own_cluster, L"Group");
    assert_ok(asks_state(again));
    assert_true(CloseClusterGroup(again));
    assert_true(CloseCluster(own_cluster));
    remove_group(group);
}

/* ---- a peer that takes connections and no more ---- */

/* A header's first bytes, one at a time, and slower than a call has time. */
static void *let_trickle(void *listener)
{
    static const unsigned char header[] = {5, 0, 12, 3, 16, 0, 0, 0, 60, 0, 0, 0, 1, 0, 0};
    int fd = accept(*(int *)listener, NULL, NULL);

    for (size_t i = 0; i < sizeof(header); i++) {
        struct pollfd gone = {.fd = fd, .events = POLLRDHUP};
        if (send(fd, &header[i], 1, MSG_NOSIGNAL) < 0 || poll(&gone, 1, 200) > 0)
            break;
    }
    char byte;
    while (recv(fd, &byte, 1, 0) > 0)
        ;
    close(fd);
    return NULL;
}

static void test_silent_peer(void **state)
{
    char path[108], real[108];

    snprintf(path, sizeof(path), "%s/silent.sock", service_folder(service));
    snprintf(real, sizeof(real), "%s", service_socket(service));
    assert_int_equal(setenv("CLUSPORT_SOCKET", path, 1), 0);
    assert_int_equal(setenv("CLUSPORT_CALL_TIMEOUT", "1", 1), 0);

    int fd = listen_at(path, 8);
    assert_int_equal(ends(opens, NULL), ERROR_TIMEOUT);
    close(fd);

    fd = listen_at(path, 8);
    pthread_t trickler = start_pthread(let_trickle, &fd);
    assert_int_equal(ends(opens, NULL), ERROR_TIMEOUT);
    join_pthread(trickler);
    close(fd);

    /* Not even taken: the queue has room for one. */
    fd = listen_at(path, 0);
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int first = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    strcpy(address.sun_path, path);
    assert_int_equal(connect(first, (struct sockaddr *)&address, sizeof(address)), 0);
    assert_int_equal(ends(opens, NULL), ERROR_TIMEOUT);
    close(first);
    close(fd);

    unlink(path);
    assert_int_equal(unsetenv("CLUSPORT_CALL_TIMEOUT"), 0);
    assert_int_equal(setenv("CLUSPORT_SOCKET", real, 1), 0);
}

/* The session's watch is at it when the session ends. */
static void test_silent_successor(void **state)
{
    HCLUSTER own_cluster = OpenCluster(NULL);
    HCHANGE port =
        CreateClusterNotifyPort(INVALID_HANDLE_VALUE, own_cluster, CLUSTER_CHANGE_GROUP_ADDED, 1);
    char byte;

    assert_non_null(port);
    service_kill(service);
    int fd = listen_at(service_socket(service), 64);
    int taken = accept(fd, NULL, NULL);
    assert_int_equal(recv(taken, &byte, 1, 0), 1); /* it asked to be served */
    assert_int_equal(ends(does_not_wait, port), WAIT_TIMEOUT);
    assert_ok(ends(closes_port, port));
    assert_ok(ends(closes_cluster, own_cluster));
    close(taken);
    close(fd);
    unlink(service_socket(service));
    service_again(service);
}

/* Threads do not wait one after the other for a service that does not answer: the outcome of one is that of all. */
static void test_many_threads_and_a_silent_successor(void **state)
{
    HGROUP group = make_group(L"Group");
    HANDLE threads[8];
    int connections = 0;

    HCLUSTER own_cluster = open_with_timeout("2");
    HGROUP own = OpenClusterGroup(own_cluster, L"Group");
    assert_non_null(own);
    service_kill(service);
    int fd = listen_at(service_socket(service), 64);
    for (int i = 0; i < 8; i++)
        threads[i] = start_thread(asks_state, own);
    for (int i = 0; i < 8; i++)
        assert_int_equal(join_thread(threads[i]), ERROR_TIMEOUT);
    for (struct pollfd p = {.fd = fd, .events = POLLIN}; poll(&p, 1, 0) == 1; connections++)
        close(accept(fd, NULL, NULL));
    assert_in_range(connections, 1, 7);
    close(fd);
    unlink(service_socket(service));
    service_again(service);
    assert_ok(asks_state(own));
    assert_true(CloseClusterGroup(own));
    assert_true(CloseCluster(own_cluster));
    remove_group(group);
}

/* The ports would need the service to know where the registrations end. */
static void test_many_handles_and_a_silent_successor(void **state)
{
    struct many many;
    HGROUP group = make_group(L"Group");

    HCLUSTER own_cluster = open_with_timeout("5");
    open_many(own_cluster, &many);
    HCHANGE port = CreateClusterNotifyPort(INVALID_HANDLE_VALUE, own_cluster, 0, 0);
    assert_non_null(port);
    for (DWORD_PTR i = 0; i < HANDLES; i++)
        watch_too(port, CLUSTER_CHANGE_GROUP_PROPERTY | CLUSTER_CHANGE_HANDLE_CLOSE, many.groups[i],
                  i);
    service_kill(service);
    int fd = listen_at(service_socket(service), 64);
    assert_ok(ends(closes_many, &many));
    assert_int_equal(ends(does_not_wait, port), WAIT_TIMEOUT);
    close(fd);
    unlink(service_socket(service));
    service_again(service);
    for (DWORD_PTR i = 0; i < HANDLES; i++)
        expect_event(port, CLUSTER_CHANGE_HANDLE_CLOSE, i, L"Group");
    expect_nothing(port);
    assert_true(CloseClusterNotifyPort(port));
    assert_true(CloseCluster(own_cluster));
    remove_group(group);
}

static int small_memory(void **state)
{
    cluster_start((const char *[]){"--feed-size", "64K", NULL});
    return 0;
}

/* ---- the close of a cluster handle, by which programs end their loop ---- */

#define CLOSE CLUSTER_CHANGE_HANDLE_CLOSE

static HCHANGE watch_own(HCLUSTER *ret_cluster, DWORD flags)
{
    *ret_cluster = OpenCluster(NULL);
    HCHANGE port = CreateClusterNotifyPort(INVALID_HANDLE_VALUE, *ret_cluster, flags, 1);
    assert_non_null(port);
    return port;
}

static void expect_loss_and_close(HCHANGE port)
{
    assert_int_equal(ends(waits, port), ERROR_INVALID_DATA);
    expect_event(port, CLOSE, 1, L"testcluster");
}

static void test_close_without_service(void **state)
{
    HCLUSTER own_cluster;
    HCHANGE port = watch_own(&own_cluster, CLUSTER_CHANGE_GROUP_ADDED | CLOSE);

    assert_ptr_equal(CreateClusterNotifyPort(port, cluster, CLUSTER_CHANGE_GROUP_DELETED, 2), port);
    HGROUP group = make_group(L"Before");
    service_kill(service);
    assert_int_equal(ends(closes_cluster, own_cluster), ERROR_SUCCESS);
    expect_event(port, CLUSTER_CHANGE_GROUP_ADDED, 1, L"Before");
    expect_loss_and_close(port);
    /* The other registration goes on, and the closed one does not. */
    service_again(service);
    remove_group(group);
    remove_group(make_group(L"After"));
    expect_event(port, CLUSTER_CHANGE_GROUP_DELETED, 2, L"Before");
    expect_event(port, CLUSTER_CHANGE_GROUP_DELETED, 2, L"After");
    assert_true(CloseClusterNotifyPort(port));
}

static void test_close_of_a_group_without_service(void **state)
{
    HCLUSTER own_cluster = OpenCluster(NULL);
    HGROUP group = OpenClusterGroup(own_cluster, L"Cluster Group");
    HCHANGE port = watch(0, 0);

    watch_too(port, CLUSTER_CHANGE_GROUP_STATE | CLOSE, group, 1);
    HCHANGE witness = watch_kinds("port.stale", NULL, NULL);
    service_kill(service);
    expect_kind(witness, "port.stale", NULL);
    assert_true(CloseClusterGroup(group));
    expect_nothing(port);
    assert_ok(ends(closes_cluster, own_cluster));
    assert_int_equal(take_event(port, EVENT_WAIT_MS), ERROR_INVALID_DATA);
    expect_event(port, CLOSE, 1, L"Cluster Group");
    service_again(service);
    assert_true(CloseClusterNotifyPort(port));
}

static void test_close_while_the_journal_is_needed(void **state)
{
    HCLUSTER own_cluster;
    HCHANGE port = watch_own(&own_cluster, FLAGS | CLOSE);
    int fd;

    change_values();
    stop();
    assert_ok(ClusportGetFd(port, &fd));
    assert_ok(ends(closes_cluster, own_cluster));
    assert_true(is_readable(fd, 20000));
    assert_int_equal(ends(does_not_wait, port), ERROR_INVALID_DATA);
    expect_event(port, CLOSE, 1, L"testcluster");
    go_on();
    expect_nothing(port);
    assert_true(CloseClusterNotifyPort(port));
}

static void test_close_with_a_silent_successor(void **state)
{
    HCLUSTER own_cluster;
    HCHANGE port = watch_own(&own_cluster, FLAGS | CLOSE);

    service_kill(service);
    int fd = listen_at(service_socket(service), 64);
    assert_ok(ends(closes_cluster, own_cluster));
    expect_loss_and_close(port);
    close(fd);
    unlink(service_socket(service));
    service_again(service);
    assert_true(CloseClusterNotifyPort(port));
}

static void test_close_with_other_handles_open(void **state)
{
    HCLUSTER own_cluster;
    HCHANGE port = watch_own(&own_cluster, CLUSTER_CHANGE_GROUP_ADDED | CLOSE);
    DWORD list[256];

    assert_non_null(OpenClusterNode(own_cluster, L"node1"));
    assert_non_null(GetClusterKey(own_cluster, KEY_READ));
    assert_ok(ClusterControl(own_cluster, NULL, CLUSCTL_CLUSTER_GET_PRIVATE_PROPERTIES, NULL, 0,
                             list, sizeof(list), NULL));
    stop();
    assert_ok(ends(closes_cluster, own_cluster));
    expect_event(port, CLOSE, 1, L"testcluster");
    assert_ok(ends(closes_port, port));
    go_on();
}

/* The close does not wait for the link, so even a port without HANDLE_CLOSE must hear of that. */
static void test_close_behind_a_stalled_link(void **state)
{
    HCLUSTER own_cluster;
    char path[256];
    pid_t pid;

    snprintf(path, sizeof(path), "%s/forwarded", service_folder(service));
    const char *argv[] = {source_path("tests/support/forward"), path, service_socket(service),
                          NULL};
    assert_int_equal(posix_spawn(&pid, argv[0], NULL, NULL, (char **)argv, environ), 0);
    assert_int_equal(setenv("CLUSPORT_SOCKET", path, 1), 0);
    WAIT_WHILE(!(own_cluster = OpenCluster(NULL)));
    service_select(service);
    HCHANGE port =
        CreateClusterNotifyPort(INVALID_HANDLE_VALUE, own_cluster, CLUSTER_CHANGE_GROUP_ADDED, 1);
    assert_non_null(port);
    assert_int_equal(kill(pid, SIGSTOP), 0);
    assert_int_equal(waitpid(pid, NULL, WUNTRACED), pid);
    remove_group(make_group(L"On its way"));
    assert_ok(ends(closes_cluster, own_cluster));
    assert_int_equal(take_event(port, EVENT_WAIT_MS), ERROR_INVALID_DATA);
    assert_int_equal(kill(pid, SIGKILL), 0);
    assert_int_equal(waitpid(pid, NULL, 0), pid);
    assert_true(CloseClusterNotifyPort(port));
}

/* The limit is for the service, and not for a program that takes its time. */
static void test_slow_reader_loses_nothing_after_the_close(void **state)
{
    HCLUSTER own_cluster;
    HCHANGE port = watch_own(&own_cluster, CLUSTER_CHANGE_GROUP_ADDED | CLOSE);
    HCHANGE idle = watch(CLUSTER_CHANGE_NODE_DELETED, 1);

    remove_group(make_group(L"On disk"));
    change_values();
    assert_true(CloseCluster(own_cluster));
    assert_int_equal(take_event(idle, 3100), WAIT_TIMEOUT);
    expect_event(port, CLUSTER_CHANGE_GROUP_ADDED, 1, L"On disk");
    expect_event(port, CLOSE, 1, L"testcluster");
    assert_true(CloseClusterNotifyPort(port));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(test_stopped),
        CLUSTER_TEST(test_gone),
        CLUSTER_TEST(test_session_ends),
        CLUSTER_TEST(test_calls_end),
        CLUSTER_TEST(test_silent_peer),
        CLUSTER_TEST(test_silent_successor),
        CLUSTER_TEST(test_many_threads_and_a_silent_successor),
        CLUSTER_TEST(test_many_handles),
        CLUSTER_TEST(test_many_handles_and_a_silent_successor),
        CLUSTER_TEST(test_close_without_service),
        CLUSTER_TEST(test_close_of_a_group_without_service),
        CLUSTER_TEST(test_close_while_the_journal_is_needed),
        CLUSTER_TEST(test_close_with_a_silent_successor),
        CLUSTER_TEST(test_close_with_other_handles_open),
        CLUSTER_TEST(test_close_behind_a_stalled_link),
        CLUSTER_TEST(test_slow_reader_loses_nothing_after_the_close),
    };
    return cmocka_run_group_tests(tests, small_memory, cluster_teardown);
}
