/* SPDX-License-Identifier: MIT */
/* Which cluster handles share a connection, which socket of several a handle uses, and what closed handles leave. */
#include "support/cluster.h"
#include "support/interpose.h"

#include <grp.h>
#include <malloc.h>
#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/socket.h>

#include <windows.h>

#include "base/text.h"
#include "support/count.h"

/* Returns whether a new handle uses a connection that exists already. Its close must leave no descriptor. */
static bool new_handle_shares(void)
{
    const size_t before = count_descriptors();
    HCLUSTER handle = OpenCluster(NULL);
    const size_t with_handle = count_descriptors();
    assert_true(CloseCluster(handle));
    assert_int_equal(count_descriptors(), before);
    return with_handle == before;
}

static void test_only_a_valid_timeout_needs_its_own_connection(void **state)
{
    static const char *const valid[] = {"1000", "9000", "010", "86400"}, *const ignored[] = {
                                                                             "",    "0",   "86401",
                                                                             "50s", "+50", "x"};
    for (size_t i = 0; i < ARRAY_SIZE(valid); i++) {
        setenv("CLUSPORT_CALL_TIMEOUT", valid[i], 1);
        assert_false(new_handle_shares());
    }
    for (size_t i = 0; i < ARRAY_SIZE(ignored); i++) {
        setenv("CLUSPORT_CALL_TIMEOUT", ignored[i], 1);
        assert_true(new_handle_shares());
    }
    setenv("CLUSPORT_CALL_TIMEOUT", "1000", 1);
    HCLUSTER patient = OpenCluster(NULL);
    assert_true(new_handle_shares());
    unsetenv("CLUSPORT_CALL_TIMEOUT");
    assert_true(new_handle_shares()); /* the older connection is still found */
    assert_true(CloseCluster(patient));
    assert_true(new_handle_shares());
}

static void test_another_group_needs_its_own_connection(void **state)
{
    const gid_t group = getegid();
    skip_unless_root();
    assert_return_code(setegid(group + 1), errno);
    const bool shares = new_handle_shares();
    assert_return_code(setegid(group), errno);
    assert_false(shares);
}

static void test_a_renamed_cluster_needs_a_new_connection(void **state)
{
    assert_int_equal(SetClusterName(cluster, L"renamed"), ERROR_RESOURCE_PROPERTIES_STORED);
    const bool shares = new_handle_shares();
    assert_int_equal(SetClusterName(cluster, L"testcluster"), ERROR_RESOURCE_PROPERTIES_STORED);
    assert_false(shares);
    assert_true(new_handle_shares());
}

static pid_t pid_of_service(HCLUSTER handle)
{
    CLUSPORT_SERVICE_INFO info = {.cbSize = sizeof(info)};
    assert_ok(ClusportGetServiceInfo(handle, &info));
    return (pid_t)info.dwPid;
}

static void test_a_handle_finds_its_history_among_several_sockets(void **state)
{
    struct test_service *own = service_start(NULL);
    _cleanup_free_ char *sockets = text_format("%s/none:%s:%s", service_folder(own),
                                               service_socket(own), service_socket(service));
    const size_t before = count_descriptors();
    setenv("CLUSPORT_SOCKET", sockets, 1);
    HCLUSTER first = OpenCluster(NULL);
    assert_int_equal(pid_of_service(first), service_pid(own));

    service_kill(own);
    HCLUSTER second = OpenCluster(NULL); /* a new handle takes the service that runs */
    assert_int_equal(pid_of_service(second), service_pid(service));
    service_again(own);
    assert_int_equal(pid_of_service(first), service_pid(own));
    assert_true(CloseCluster(first) && CloseCluster(second));
    assert_int_equal(count_descriptors(), before);
    setenv("CLUSPORT_SOCKET", service_socket(service), 1);
    service_stop(own);
}

static void test_each_further_group_counts(void **state)
{
    gid_t before[256];
    const int count = getgroups(ARRAY_SIZE(before), before);
    if (setgroups(3, (gid_t[]){1, 2, 3}) < 0) {
        print_message("only root can change its groups\n");
        skip();
    }
    HCLUSTER first = OpenCluster(NULL);
    assert_true(new_handle_shares());
    assert_return_code(setgroups(3, (gid_t[]){1, 2, 4}), errno);
    assert_false(new_handle_shares());
    assert_return_code(setgroups((size_t)count, before), errno);
    assert_true(CloseCluster(first));
}

/* ---- what closed handles leave ---- */

size_t __sanitizer_get_current_allocated_bytes(void) __attribute__((weak));

/* The context handles that this thread has opened, less those that it has closed. */
static thread_local int contexts;
static atomic_uint awaited_opens; /* a request to open a group waits until this many are ready */

static thread_local void (*before_next_request)(void);

static void await_other_opens(void)
{
    const ULONGLONG end = GetTickCount64() + 5000;
    for (awaited_opens--; awaited_opens > 0 && GetTickCount64() < end;)
        sched_yield();
}

/* Counts the requests of MS-CMRP that open and close a context handle, by their operation numbers. */
INSTEAD_OF_LIBC
ssize_t sendmsg(int fd, const struct msghdr *m, int flags)
{
    static const BYTE opens[] = {0, 8, 9, 28, 29, 30, 41, 42, 66, 81, 92, 117, 129},
                      closes[] = {1, 11, 37, 44, 67, 82, 93};
    const BYTE *pdu = m->msg_iov[0].iov_base;
    void (*run)(void) = before_next_request;

    before_next_request = NULL;
    if (run)
        run();
    /* The requests of the first interface count. */
    if (m->msg_iov[0].iov_len >= 24 && pdu[2] == 0 && pdu[20] == 0) {
        contexts +=
            !!memchr(opens, pdu[22], sizeof(opens)) - !!memchr(closes, pdu[22], sizeof(closes));
        if (pdu[22] == 41 && awaited_opens > 0)
            await_other_opens();
    }
    return BEHIND(sendmsg)(fd, m, flags);
}

static void use_objects(HCLUSTER c)
{
    HGROUP group = CreateClusterGroup(c, L"brief");
    HRESOURCE resource = make_resource(group, L"brief", DUMMY);
    HCLUSENUM names = ClusterOpenEnum(c, CLUSTER_ENUM_NODE);
    HCLUSENUMEX items = ClusterOpenEnumEx(c, CLUSTER_ENUM_NODE, NULL);
    CLUSPORT_PORT *ports;

    assert_non_null(
        OpenClusterNodeEx(c, NULL, GENERIC_READ, NULL)); /* CloseCluster() closes these */
    assert_non_null(OpenClusterNetwork(c, L"Cluster Network 1"));
    assert_non_null(OpenClusterNetInterface(c, L"node1 - lo"));
    assert_non_null(GetClusterGroupKey(group, KEY_READ));
    assert_true(CloseHandle(GetClusterFromGroup(group)));
    assert_int_equal(ClusterGetEnumCount(names), 1);
    assert_ok(ClusterEnum(names, 0, NULL, NULL, NULL));
    assert_int_equal(ClusterEnumEx(items, 0, NULL, &(DWORD){0}), ERROR_MORE_DATA);
    assert_ok(ClusterCloseEnum(names));
    assert_true(CloseHandle(items));
    assert_ok(ClusportListPorts(c, &ports, &(DWORD){0}));
    ClusportFreePorts(ports);
    assert_ok(ClusportDescribeWatch(resource, NULL, NULL));
    assert_ok(ClusportForceDeleteResource(resource));
    assert_ok(DeleteClusterGroup(group));
}

static void use_batches(HCLUSTER c)
{
    static DWORD number;
    HKEY root = GetClusterKey(c, KEY_ALL_ACCESS);
    HREGBATCH batch;
    HREGBATCHPORT port;
    HREGBATCHNOTIFICATION notification;
    HREGREADBATCH reads;
    HREGREADBATCHREPLY reply;

    number++;
    HKEY key = make_key(root, L"used");
    assert_ok(ClusterRegOpenKey(root, L"used", KEY_ALL_ACCESS, &key));
    assert_ok(ClusterRegCreateBatchNotifyPort(root, &port));
    assert_ok(ClusterRegCreateBatch(key, &batch));
    assert_ok(ClusterRegBatchAddCommand(batch, CLUSREG_SET_VALUE, L"v", REG_DWORD, &number, 4));
    assert_ok(ClusterRegCloseBatch(batch, TRUE, NULL));
    assert_ok(ClusterRegGetBatchNotification(port, &notification));
    assert_ok(ClusterRegBatchReadCommand(notification, &(CLUSTER_BATCH_COMMAND){0}));
    assert_ok(ClusterRegBatchCloseNotification(notification));
    assert_ok(ClusterRegCloseBatchNotifyPort(port));
    assert_ok(ClusterRegCreateReadBatch(root, &reads));
    assert_ok(ClusterRegReadBatchAddCommand(reads, L"other", L"v"));
    assert_ok(ClusterRegReadBatchAddCommand(reads, L"used", L"v"));
    assert_ok(ClusterRegCloseReadBatch(reads, &reply));
    assert_ok(ClusterRegReadBatchReplyNextCommand(reply, &(CLUSTER_READ_BATCH_COMMAND){0}));
    assert_ok(ClusterRegCloseReadBatchReply(reply));
}

static void use_ports(HCLUSTER c)
{
    NOTIFY_FILTER_AND_TYPE filter = {CLUSTER_OBJECT_TYPE_GROUP,
                                     CLUSTER_CHANGE_GROUP_HANDLE_CLOSE_V2};
    HGROUP group = OpenClusterGroup(c, L"Cluster Group");
    const CLUSPORT_FILTER of_group = {.cbSize = sizeof(of_group), .hObject = group};
    const CLUSPORT_OPTIONS snapshot = {.cbSize = sizeof(snapshot), .fSnapshot = TRUE};
    HCHANGE v1 = CreateClusterNotifyPort(INVALID_HANDLE_VALUE, c, CLUSTER_CHANGE_GROUP_STATE, 1),
            v2 = CreateClusterNotifyPortV2(INVALID_HANDLE_VALUE, c, &filter, 1, 2), own, refused;
    CLUSPORT_NOTIFICATION *n;
    HANDLE event;
    DWORD_PTR key;

    assert_ok(RegisterClusterNotify(v1, CLUSTER_CHANGE_HANDLE_CLOSE, group, 3));
    assert_ok(RegisterClusterNotifyV2(v2, filter, group, 4));
    assert_int_equal(RegisterClusterNotify(v2, 1, group, 5), ERROR_INVALID_HANDLE);
    assert_int_equal(RegisterClusterNotify(v1, 1, v2, 5), ERROR_INVALID_HANDLE);
    assert_int_equal(ClusportCreatePort(cluster, &of_group, 1, NULL, &refused),
                     ERROR_INVALID_HANDLE);
    assert_null(CreateClusterNotifyPort(INVALID_HANDLE_VALUE, (HCLUSTER)group, 1, 0));
    assert_ok(ClusportCreatePort(c, &of_group, 1, &snapshot, &own));
    assert_ok(GetNotifyEventHandle(v1, &event));
    assert_ok(ClusportGetFd(v2, &(int){0}));
    assert_true(CloseClusterGroup(group));
    assert_int_equal(WaitForSingleObject(event, INFINITE), WAIT_OBJECT_0);
    assert_int_equal(WaitForSingleObject(v1, 0), WAIT_FAILED);
    assert_ok(GetClusterNotify(v1, &key, &(DWORD){0}, NULL, NULL, 0));
    assert_ok(GetClusterNotifyV2(v2, &key, &filter, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL,
                                 NULL, NULL, 0));
    assert_ok(ClusportGetNotification(own, 0, &n));
    ClusportFreeNotification(n);
    assert_int_equal(ClusportGetPosition(own, NULL), ERROR_INVALID_PARAMETER);
    assert_true(CloseClusterNotifyPort(v1) && CloseHandle(v2) && CloseClusterNotifyPort(own));
}

static DWORD WINAPI set_event(LPVOID event)
{
    return (DWORD)SetEvent(event);
}

static void use_threads(void)
{
    HANDLE event = CreateEventW(NULL, TRUE, FALSE, NULL);
    const HANDLE both[] = {event, start_thread(set_event, event)};

    assert_int_equal(WaitForMultipleObjects(2, both, TRUE, INFINITE), WAIT_OBJECT_0);
    assert_true(ResetEvent(event) && GetExitCodeThread(both[1], &(DWORD){0}));
    assert_true(CloseHandle(both[1]) && CloseHandle(event));
}

static void use_all_kinds_of_handles(void)
{
    HCLUSTER c = OpenCluster(NULL);

    use_threads();
    use_objects(c);
    use_batches(c);
    use_ports(c);
    assert_true(CloseCluster(c));
}

static void test_closed_handles_leave_no_context_in_the_service(void **state)
{
    contexts = 0;
    HNODE node = OpenClusterNode(cluster, L"node1");
    assert_int_equal(ResumeClusterNode(node), ERROR_CLUSTER_NODE_NOT_PAUSED);
    assert_int_equal(contexts, 1);
    assert_true(CloseClusterNode(node));
    use_all_kinds_of_handles();
    assert_int_equal(contexts, 0);
}

static size_t bytes_in_use(void)
{
    return __sanitizer_get_current_allocated_bytes ? __sanitizer_get_current_allocated_bytes()
                                                   : mallinfo2().uordblks;
}

/* LeakSanitizer misses what the library's own lists still point to. Caches and threads that end late make the heap grow
 * in some rounds, but only a leak does that in each. */
static void test_closed_handles_leave_no_memory(void **state)
{
    for (int round = 0; round < 40; round++) {
        const size_t bytes = bytes_in_use();
        setenv("CLUSPORT_CALL_TIMEOUT", "1000", 1); /* so each round has a connection of its own */
        HCLUSTER c = OpenCluster(NULL);
        unsetenv("CLUSPORT_CALL_TIMEOUT");
        assert_true(
            CloseClusterNotifyPort(CreateClusterNotifyPort(INVALID_HANDLE_VALUE, c, 1, 0)) &&
            CloseCluster(c));
        use_all_kinds_of_handles();
        if (bytes_in_use() == bytes)
            return;
    }
    fail_msg("each round takes memory");
}

struct state_reader {
    HGROUP group;
    pthread_t thread;
    CLUSTER_GROUP_STATE state;
    int contexts;
};

static void *read_state(void *argument)
{
    struct state_reader *r = argument;
    r->state = GetClusterGroupState(r->group, NULL, NULL);
    r->contexts = contexts;
    return NULL;
}

static void test_two_threads_that_reopen_a_handle_keep_one_context(void **state)
{
    HGROUP group = OpenClusterGroup(cluster, L"Cluster Group");
    struct state_reader readers[] = {{.group = group}, {.group = group}};
    service_restart(service);
    assert_true(CloseClusterNode(OpenClusterNode(cluster, L"node1")));
    awaited_opens = ARRAY_SIZE(readers);
    for (size_t i = 0; i < ARRAY_SIZE(readers); i++)
        readers[i].thread = start_pthread(read_state, &readers[i]);
    for (size_t i = 0; i < ARRAY_SIZE(readers); i++) {
        join_pthread(readers[i].thread);
        assert_int_not_equal(readers[i].state, ClusterGroupStateUnknown);
    }
    assert_int_equal(awaited_opens, 0);
    assert_int_equal(readers[0].contexts + readers[1].contexts, 1);
    assert_true(CloseClusterGroup(group));
}

/* ---- a port whose close waits for a thread ---- */

static struct {
    HCHANGE port;
    pthread_t waiter, closer;
    atomic_bool has_waiter, has_closer;
    sem_t is_held, may_go;
    DWORD result_of_wait;
} closing;

static void await_sleep_of(const atomic_bool *has_begun)
{
    WAIT_WHILE(!*has_begun);
    await_sleep_of_other_threads();
}

static void hold_thread(int)
{
    sem_post(&closing.is_held);
    sem_wait(&closing.may_go);
}

static void *wait_on_port(void *unused)
{
    closing.has_waiter = true;
    closing.result_of_wait =
        GetClusterNotify(closing.port, &(DWORD_PTR){0}, &(DWORD){0}, NULL, NULL, INFINITE);
    return unused;
}

static void *close_port(void *unused)
{
    closing.has_closer = true;
    CloseClusterNotifyPort(closing.port);
    return unused;
}

static void begin_to_close_port(void)
{
    closing.closer = start_pthread(close_port, NULL);
    await_sleep_of(&closing.has_closer);
}

static void test_a_port_that_begins_to_close_refuses_a_registration(void **state)
{
    sem_init(&closing.is_held, 0, 0);
    sem_init(&closing.may_go, 0, 0);
    closing.port =
        CreateClusterNotifyPort(INVALID_HANDLE_VALUE, cluster, CLUSTER_CHANGE_GROUP_ADDED, 0);
    HNODE node = OpenClusterNode(cluster, NULL);
    closing.waiter = start_pthread(wait_on_port, NULL);
    await_sleep_of(&closing.has_waiter);
    signal(SIGUSR1, hold_thread);
    pthread_kill(closing.waiter, SIGUSR1);
    sem_wait(&closing.is_held);

    before_next_request = begin_to_close_port; /* the registration asks for the node's name */
    alarm(20);                                 /* an accepted one would wait for the held thread */
    const DWORD error = RegisterClusterNotify(closing.port, CLUSTER_CHANGE_HANDLE_CLOSE, node, 1);
    alarm(0);
    sem_post(&closing.may_go);
    assert_int_equal(error, ERROR_INVALID_HANDLE);
    join_pthread(closing.closer);
    join_pthread(closing.waiter);
    assert_int_equal(closing.result_of_wait, ERROR_INVALID_HANDLE);
    assert_true(CloseClusterNode(node));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_a_valid_timeout_needs_its_own_connection),
        cmocka_unit_test(test_another_group_needs_its_own_connection),
        cmocka_unit_test(test_a_renamed_cluster_needs_a_new_connection),
        cmocka_unit_test(test_a_handle_finds_its_history_among_several_sockets),
        cmocka_unit_test(test_each_further_group_counts),
        cmocka_unit_test(test_closed_handles_leave_no_context_in_the_service),
        cmocka_unit_test(test_closed_handles_leave_no_memory),
        cmocka_unit_test(test_a_port_that_begins_to_close_refuses_a_registration),
        cmocka_unit_test(test_two_threads_that_reopen_a_handle_keep_one_context),
    };
    return cmocka_run_group_tests(tests, cluster_setup_with_network, cluster_teardown);
}
