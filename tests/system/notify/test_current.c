/* SPDX-License-Identifier: MIT */
#include <signal.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "support/events.h"
#include "support/interpose.h"

/* "port.current" and "port.stale" say whether a port has delivered the cluster's present state.
 * test_quorum.c has the loss of quorum. */

#define LAP 600                /* more changes than the memory of the feed holds */
#define LONGER_THAN_LEASE 4000 /* milliseconds */

static void expect_reason(HCHANGE port, LPCWSTR reason)
{
    const CLUSPORT_NOTIFICATION *n = expect_kind(port, "port.stale", L"testcluster");
    assert_int_equal(n->NewValue.dwKind, ClusportValueText);
    assert_string_equal(narrow(n->NewValue.pData), narrow(reason));
}

static HCHANGE watch_from_now(const char *kinds)
{
    HCHANGE port = watch_kinds(kinds, NULL, NULL);
    expect_kind(port, "port.current", L"testcluster");
    return port;
}

static void test_current_follows_the_snapshot(void **state)
{
    make_group(L"before");
    HCHANGE port = watch_kinds("group.added,port.*", NULL, &(CLUSPORT_OPTIONS){.fSnapshot = TRUE});
    HCHANGE all = watch_kinds("*", NULL, NULL);
    make_group(L"after");
    assert_true(expect_kind(port, "group.added", L"Cluster Group")->fInitial);
    assert_true(expect_kind(port, "group.added", L"before")->fInitial);
    expect_kind(port, "group.added", L"after");
    assert_true(expect_kind(port, "port.current", NULL)->ullRevision == 0);
    make_group(L"later");
    expect_kind(port, "group.added", L"later");

    CLUSPORT_NOTIFICATION *n;
    assert_int_equal(ClusportGetNotification(port, LONGER_THAN_LEASE, &n), WAIT_TIMEOUT);
    service_kill(service);
    expect_reason(port, L"disconnected");
    while (ClusportGetNotification(all, 0, &n) == ERROR_SUCCESS) {
        assert_true(n->ullRevision > 0);
        ClusportFreeNotification(n);
    }
    service_again(service);
}

static void test_each_event_goes_to_its_first_filter(void **state)
{
    const CLUSPORT_FILTER filters[] = {{sizeof(*filters), "group.added", NULL, 1},
                                       {sizeof(*filters), "port.stale", make_group(L"any"), 2},
                                       {sizeof(*filters), "port.*", NULL, 3}};
    HCHANGE port, only_stale = watch_kinds("port.stale", NULL, NULL);
    assert_ok(ClusportCreatePort(cluster, filters, ARRAY_SIZE(filters), NULL, &port));
    close_after_test(port);
    assert_int_equal(expect_kind(port, "port.current", NULL)->dwKey, 3);
    expect_no_notification(port);
    expect_no_notification(only_stale);
    service_kill(service);
    assert_int_equal(expect_kind(port, "port.stale", NULL)->dwKey, 2);
    expect_no_notification(port);
    expect_reason(only_stale, L"disconnected");
    service_again(service);

    const CLUSPORT_FILTER unknown = {sizeof(unknown), "port.c*"};
    assert_int_equal(ClusportCreatePort(cluster, &unknown, 1, NULL, &port),
                     ERROR_INVALID_PARAMETER);
}

static void test_stale_comes_ahead_of_unread_events(void **state)
{
    HCHANGE busy = watch_from_now("group.added,port.*"), witness = watch_from_now("port.*");
    make_group(L"unread");
    service_kill(service);
    expect_reason(witness, L"disconnected");
    expect_reason(busy, L"disconnected");
    expect_kind(busy, "group.added", L"unread");
    expect_no_notification(busy);
    service_again(service);
    make_group(L"next");
    expect_kind(busy, "group.added", L"next");
    expect_kind(busy, "port.current", NULL);
}

/* The second round finds the threads as the end of the first one has left them. */
static void test_a_frozen_service_is_noticed(void **state)
{
    HCHANGE waiting = watch_from_now("port.*"), polled = watch_kinds("port.*", NULL, NULL);
    int fd;
    assert_ok(ClusportGetFd(polled, &fd));
    for (int round = 0; round < 2; round++) {
        assert_true(is_readable(fd, EVENT_WAIT_MS));
        expect_kind(polled, "port.current", NULL);
        assert_int_equal(kill(service_pid(service), SIGSTOP), 0);
        expect_reason(waiting, L"no-answer");
        assert_true(is_readable(fd, EVENT_WAIT_MS));
        expect_reason(polled, L"no-answer");
        assert_int_equal(kill(service_pid(service), SIGCONT), 0);
        expect_kind(waiting, "port.current", NULL);
    }
}

static void test_a_port_closes_while_its_service_is_frozen(void **state)
{
    HCHANGE port = watch_from_now("port.*");
    assert_int_equal(kill(service_pid(service), SIGSTOP), 0);
    expect_reason(port, L"no-answer");
    assert_true(CloseClusterNotifyPort(port));
    assert_int_equal(kill(service_pid(service), SIGCONT), 0);
}

static void test_a_new_port_is_not_current_without_an_answer(void **state)
{
    skip_if_remote("a new port waits until its copy of the feed has caught up");
    watch_from_now("port.*");
    assert_int_equal(kill(service_pid(service), SIGSTOP), 0);
    HCHANGE port = watch_kinds("port.*", NULL, NULL);
    expect_reason(port, L"no-answer");
    assert_int_equal(kill(service_pid(service), SIGCONT), 0);
    expect_kind(port, "port.current", NULL);
}

/* ---- a port that falls behind ---- */

static void overrun_feed(void)
{
    HKEY key = make_key(open_root_key(), L"Key");
    /* A program on another machine has a larger ring of its own. */
    for (DWORD value[512] = {0}; value[0] < LAP; value[0]++)
        assert_ok(ClusterRegSetValue(key, L"v", REG_BINARY, (const BYTE *)value, sizeof(value)));
}

static void test_a_port_that_needs_the_journal_is_behind(void **state)
{
    HCHANGE port = watch_from_now("group.added,port.*");
    make_group(L"old");
    overrun_feed();
    expect_reason(port, L"behind");
    expect_kind(port, "group.added", L"old");
    expect_kind(port, "port.current", NULL);
}

static void test_only_a_new_port_is_current_after_a_loss(void **state)
{
    HCHANGE port = watch_from_now("group.added,port.*");
    const ULONGLONG since = last_revision();
    overrun_feed();
    make_group(L"kept");
    expect_kind(port, "port.stale", NULL);
    expect_kind(port, "port.lost", NULL);
    expect_kind(port, "group.added", L"kept");
    watch_from_now("port.*");
    expect_no_notification(port);

    port = watch_kinds("port.*", NULL, &(CLUSPORT_OPTIONS){.fSince = TRUE, .ullSince = since});
    expect_reason(port, L"lost");
    expect_kind(port, "port.lost", NULL);
    expect_no_notification(port);
}

static DWORD gets_marker(void *port)
{
    CLUSPORT_NOTIFICATION *n = NULL;
    const bool is_marker = ClusportGetNotification(port, INFINITE, &n) == ERROR_SUCCESS &&
                           strcmp(n->pszKind, "group.added") == 0;
    ClusportFreeNotification(n);
    return is_marker;
}

static ULONGLONG position_of(HCHANGE port)
{
    CLUSPORT_POSITION position = {.cbSize = sizeof(position)};
    assert_ok(ClusportGetPosition(port, &position));
    return position.ullRevision;
}

/* A port that looked only once a second would be late for each change. The whole time says nothing,
 * because the writes take most of it. */
static void test_skipped_changes_wake_a_waiting_port(void **state)
{
    HCHANGE port = watch_from_now("group.added,port.*");
    HKEY key = make_key(open_root_key(), L"Key");
    HANDLE thread = start_thread(gets_marker, port);
    unsigned late = 0;
    for (DWORD value[512] = {0}; value[0] < LAP; value[0]++) {
        assert_ok(ClusterRegSetValue(key, L"v", REG_BINARY, (const BYTE *)value, sizeof(value)));
        const ULONGLONG written = last_revision();
        const int64_t began_ms = unfrozen_clock_ms();
        WAIT_WHILE(position_of(port) < written);
        late += unfrozen_clock_ms() - began_ms > 500;
        assert_true(late < 10);
    }
    make_group(L"marker");
    assert_true(join_thread(thread));
}

#define FOLLOW_JOURNAL 11 /* the operation's number */

static pthread_mutex_t following = PTHREAD_MUTEX_INITIALIZER;

/* While `following` is locked, the library cannot ask for further changes for its copy. */
INSTEAD_OF_LIBC
ssize_t sendmsg(int fd, const struct msghdr *m, int flags)
{
    const BYTE *pdu = m->msg_iov[0].iov_len >= 24 ? m->msg_iov[0].iov_base : NULL;
    if (pdu && pdu[2] == 0 && pdu[20] != 0 && pdu[22] == FOLLOW_JOURNAL) {
        pthread_mutex_lock(&following);
        pthread_mutex_unlock(&following);
    }
    return BEHIND(sendmsg)(fd, m, flags);
}

static void test_a_copy_that_lags_is_behind_although_the_service_answers(void **state)
{
    const CLUSPORT_FILTER filter = {sizeof(filter), "group.added,port.*"};
    char path[256];
    HCLUSTER forwarded;
    HCHANGE port;
    pid_t pid;

    skip_if_remote("the requests are encrypted");
    snprintf(path, sizeof(path), "%s/forwarded", service_folder(service));
    const char *argv[] = {source_path("tests/support/forward"), path, service_socket(service),
                          NULL};
    assert_int_equal(posix_spawn(&pid, argv[0], NULL, NULL, (char **)argv, environ), 0);
    assert_int_equal(setenv("CLUSPORT_SOCKET", path, 1), 0);
    WAIT_WHILE(!(forwarded = OpenCluster(NULL)));
    service_select(service);
    assert_ok(ClusportCreatePort(forwarded, &filter, 1, NULL, &port));
    expect_kind(port, "port.current", NULL);

    pthread_mutex_lock(&following);
    make_key(open_root_key(), L"AnswersTheLastCall");
    make_group(L"missing");
    expect_reason(port, L"behind");
    pthread_mutex_unlock(&following);
    expect_kind(port, "group.added", L"missing");
    expect_kind(port, "port.current", NULL);
    assert_true(CloseClusterNotifyPort(port));
    assert_true(CloseCluster(forwarded));
    assert_int_equal(kill(pid, SIGTERM), 0);
    assert_int_equal(waitpid(pid, NULL, 0), pid);
}

static int small_memory(void **state)
{
    cluster_start((const char *[]){"--feed-size", "64K", NULL});
    return 0;
}

static int small_journal(void **state)
{
    cluster_start((const char *[]){"--feed-size", "64K", "--keep-changes", "100", NULL});
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        OWN_CLUSTER_TEST(test_current_follows_the_snapshot, cluster_setup),
        OWN_CLUSTER_TEST(test_each_event_goes_to_its_first_filter, cluster_setup),
        OWN_CLUSTER_TEST(test_stale_comes_ahead_of_unread_events, cluster_setup),
        OWN_CLUSTER_TEST(test_a_frozen_service_is_noticed, cluster_setup),
        OWN_CLUSTER_TEST(test_a_port_closes_while_its_service_is_frozen, cluster_setup),
        OWN_CLUSTER_TEST(test_a_new_port_is_not_current_without_an_answer, cluster_setup),
        OWN_CLUSTER_TEST(test_a_port_that_needs_the_journal_is_behind, small_memory),
        OWN_CLUSTER_TEST(test_skipped_changes_wake_a_waiting_port, small_memory),
        OWN_CLUSTER_TEST(test_only_a_new_port_is_current_after_a_loss, small_journal),
        OWN_CLUSTER_TEST(test_a_copy_that_lags_is_behind_although_the_service_answers,
                         cluster_setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
