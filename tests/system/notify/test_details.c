/* SPDX-License-Identifier: MIT */
/* The details of notifications and of ports: each field, the position, and what a port leaves behind. */
#include "support/events.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <glob.h>
#include <linux/futex.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/syscall.h>
#include <time.h>

#include "support/count.h"

static atomic_uint sleepers; /* number of threads that wait on a feed */

/* The library looks at the feed each second, which hides a forgotten wake-up. Here only a wake-up ends a wait. */
__attribute__((visibility("default"), no_sanitize_address)) long syscall(long number, ...)
{
    typeof(syscall) *real = (typeof(syscall) *)dlsym(RTLD_NEXT, "syscall");
    va_list arguments;
    long a[6];

    va_start(arguments, number);
    for (size_t i = 0; i < ARRAY_SIZE(a); i++)
        a[i] = va_arg(arguments, long);
    va_end(arguments);
    if (number != SYS_futex || (int)a[1] != FUTEX_WAIT_BITSET || !a[3])
        return real(number, a[0], a[1], a[2], a[3], a[4], a[5]);

    const struct timespec until = {((const struct timespec *)a[3])->tv_sec + 30, 0};
    sleepers++;
    const long r = real(number, a[0], a[1], a[2], &until, a[4], a[5]);
    sleepers--;
    if (r < 0 && errno == ETIMEDOUT) {
        fputs("ERROR: a waiting thread was not woken\n", stderr);
        abort();
    }
    return r;
}

static CLUSPORT_SERVICE_INFO info_of(void)
{
    CLUSPORT_SERVICE_INFO info = {.cbSize = sizeof(info)};
    assert_ok(ClusportGetServiceInfo(cluster, &info));
    return info;
}

static void write_values(DWORD count)
{
    static DWORD number;
    HKEY root = open_root_key();
    HREGBATCH batch;
    assert_ok(ClusterRegCreateBatch(root, &batch));
    for (const DWORD end = number + count; number < end; number++)
        assert_ok(ClusterRegBatchAddCommand(batch, CLUSREG_SET_VALUE, L"v", REG_DWORD, &number, 4));
    assert_ok(ClusterRegCloseBatch(batch, TRUE, NULL));
    ClusterRegCloseKey(root);
}

static void test_values_that_are_no_states(void **state)
{
    HCHANGE port = watch_kinds("group.added,resource.dependents,resource.state", NULL, NULL);
    HGROUP group = make_group(L"g");
    HRESOURCE a = make_resource(group, L"a", DUMMY), b = make_resource(group, L"b", DUMMY),
              d = make_resource(group, L"d", DUMMY);
    const CLUSPORT_NOTIFICATION *n = expect_kind(port, "group.added", NULL);
    assert_true(n->NewValue.dwNumber == ClusGroupTypeUnknown && n->dwNewState == (DWORD)-1);
    assert_true(!n->NewValue.pData && !n->pszDetail[0] && !n->pszHistory[0]);

    assert_ok(AddClusterResourceDependency(b, a) | AddClusterResourceDependency(d, a));
    expect_kind(port, "resource.dependents", NULL);
    n = expect_kind(port, "resource.dependents", NULL);
    const WCHAR *ids = n->NewValue.pData;
    assert_int_equal((uintptr_t)ids % 8, 0);
    assert_int_equal(n->NewValue.cbData, (2 * 37 + 1) * sizeof(WCHAR));
    assert_true(lstrcmpW(ids, id_of_resource(b)) == 0 &&
                lstrcmpW(ids + 37, id_of_resource(d)) == 0 && ids[74] == 0);

    online_and_wait(a);
    expect_kind(port, "resource.state", NULL);
    expect_kind(port, "resource.state", NULL);
    assert_ok(FailClusterResource(a));
    assert_true(lstrlenW(expect_kind(port, "resource.state", NULL)->pszDetail) > 10);
}

static void test_a_filter_with_an_object_has_only_kinds_of_its_type(void **state)
{
    HCHANGE port = watch_kinds("group.added,cluster.rename", cluster, NULL);
    make_group(L"g");
    assert_int_equal(SetClusterName(cluster, L"other"), ERROR_RESOURCE_PROPERTIES_STORED);
    expect_kind(port, "cluster.rename", NULL);
    expect_no_notification(port);
}

static void test_a_position_belongs_to_its_history(void **state)
{
    const CLUSPORT_SERVICE_INFO info = info_of();
    CLUSPORT_POSITION at = {.cbSize = sizeof(at) - 1};
    HCHANGE port = watch_kinds("node.*", NULL, &(CLUSPORT_OPTIONS){.fSnapshot = TRUE});
    assert_int_equal(ClusportGetPosition(port, &at), ERROR_INVALID_PARAMETER);
    at.cbSize++;
    assert_int_equal(ClusportGetPosition(port, &at), ERROR_IO_PENDING);
    expect_kind(port, "node.added", NULL);
    expect_no_notification(port);
    assert_ok(ClusportGetPosition(port, &at));
    assert_true(at.cbSize == sizeof(at) && at.ullRevision == info.ullLastRevision);
    assert_string_equal(at.szHistory, info.szHistory);
    CLUSPORT_POSITION old = {.cbSize = offsetof(CLUSPORT_POSITION, llTime), .llTime = 7};
    assert_ok(ClusportGetPosition(port, &old));
    assert_true(old.cbSize == offsetof(CLUSPORT_POSITION, llTime) && old.llTime == 7 &&
                old.ullRevision == at.ullRevision);
    assert_true(CloseClusterNotifyPort(port));

    write_values(1);
    const char *const histories[] = {at.szHistory, "", "another"};
    for (size_t i = 0; i < ARRAY_SIZE(histories); i++) {
        port = watch_kinds("*", NULL,
                           &(CLUSPORT_OPTIONS){.fSince = TRUE,
                                               .ullSince = at.ullRevision + (i == 2),
                                               .pszHistory = histories[i]});
        const CLUSPORT_NOTIFICATION *n =
            expect_kind(port, i < 2 ? "registry.value" : "port.lost", NULL);
        assert_string_equal(n->pszHistory, i < 2 ? "" : info.szHistory);
        assert_int_equal(n->ullLostCount, 0);
        expect_no_notification(port);
        assert_true(CloseClusterNotifyPort(port));
    }
}

static void test_the_list_of_ports_has_all_their_numbers(void **state)
{
    const int64_t before = clock_now_ns(CLOCK_REALTIME);
    const ULONGLONG start = info_of().ullLastRevision;
    HCHANGE ports[20];
    CLUSPORT_PORT *list = NULL;
    DWORD count = 0;
    for (size_t i = 0; i < ARRAY_SIZE(ports); i++)
        ports[i] = watch_kinds(i % 2 ? "node.state" : "registry.value", NULL, NULL);
    write_values(3);
    expect_kind(ports[0], "registry.value", NULL);
    assert_ok(ClusportListPorts(cluster, &list, &count));
    assert_int_equal(count, ARRAY_SIZE(ports));
    for (DWORD i = 0; i < count; i++) {
        assert_string_equal(list[i].pszKinds, i % 2 ? "node.state" : "registry.value");
        assert_int_equal(strncmp(list[i].pszProgram, "test_notify_det", 15), 0);
        assert_in_range(list[i].llCreated, before, clock_now_ns(CLOCK_REALTIME));
        assert_int_equal(list[i].ullPosition, start + (i == 0));
        assert_int_equal(list[i].ullLag, 3 - (i == 0));
        assert_true(CloseClusterNotifyPort(ports[i]));
    }
    ClusportFreePorts(list);
}

static void *wait_for_a_group(void *port)
{
    return take_event(port, INFINITE) == ERROR_SUCCESS ? port : NULL;
}

static CLUSPORT_PORT first_listed_port(void)
{
    CLUSPORT_PORT *list = NULL;
    DWORD count = 0;
    assert_ok(ClusportListPorts(cluster, &list, &count));
    const CLUSPORT_PORT first = count > 0 ? list[0] : (CLUSPORT_PORT){0};
    ClusportFreePorts(list);
    return first;
}

static void test_a_waiting_thread_is_listed_also_after_a_restart(void **state)
{
    HCHANGE port = watch(CLUSTER_CHANGE_GROUP_ADDED, 1);
    pthread_t thread = start_pthread(wait_for_a_group, port);
    WAIT_WHILE(first_listed_port().dwWaiting != 1);
    service_restart(service);
    WAIT_WHILE(first_listed_port().dwWaiting != 1);
    make_group(L"g");
    assert_ptr_equal(join_pthread(thread), port);
}

static void test_a_loss_has_its_exact_range(void **state)
{
    const ULONGLONG start = info_of().ullLastRevision;
    HCHANGE port = watch_kinds("registry.value", NULL, NULL);
    HCHANGE v1 = watch(CLUSTER_CHANGE_REGISTRY_VALUE, 1);
    write_values(900);
    const ULONGLONG kept = info_of().ullFirstRevision;
    const CLUSPORT_NOTIFICATION *n = expect_kind(port, "port.lost", NULL);
    assert_true(n->ullLostFirst == start + 1 && n->ullLostLast == kept - 1 &&
                n->ullLostCount == kept - start - 1);
    assert_true(!n->pszReason[0] && !n->pszHistory[0]);
    assert_int_equal(first_listed_port().ullLost, n->ullLostCount);
    for (ULONGLONG revision = kept; revision <= start + 900; revision++)
        assert_int_equal(expect_kind(port, "registry.value", NULL)->ullRevision, revision);
    assert_int_equal(take_event(v1, EVENT_WAIT_MS), ERROR_INVALID_DATA);
    expect_event(v1, CLUSTER_CHANGE_REGISTRY_VALUE, 1, L"");
}

/* Returns the number of threads that would receive SIGUSR1. */
static size_t count_unblocked_threads(void)
{
    glob_t found;
    size_t count = 0;
    assert_int_equal(glob("/proc/self/task/*/status", 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        FILE *status = fopen(found.gl_pathv[i], "re");
        char line[256];
        while (status && fgets(line, sizeof(line), status))
            count += strncmp(line, "SigBlk:", 7) == 0 &&
                     !(strtoull(line + 7, NULL, 16) >> (SIGUSR1 - 1) & 1);
        if (status)
            fclose(status);
    }
    globfree(&found);
    return count;
}

static void test_the_library_takes_no_signal_and_leaves_no_descriptor(void **state)
{
    const size_t unblocked = count_unblocked_threads();
    int fd = -1, again = -1;
    write_values(900);
    assert_true(CloseCluster(cluster)); /* so the next handle has a connection of its own */
    const size_t descriptors = count_descriptors();
    cluster = OpenCluster(NULL);

    /* This port needs all threads of the library: for the connection, the descriptor and the journal. */
    HCHANGE port = watch_kinds("registry.value", NULL, &(CLUSPORT_OPTIONS){.fSince = TRUE});
    assert_ok(ClusportGetFd(port, &fd) | ClusportGetFd(port, &again));
    assert_int_equal(again, fd);
    assert_int_equal(fcntl(fd, F_GETFD), FD_CLOEXEC);
    assert_true(is_readable(fd, EVENT_WAIT_MS));
    assert_int_equal(count_unblocked_threads(), unblocked);
    assert_true(CloseClusterNotifyPort(port));

    assert_null(CreateClusterNotifyPortV2(INVALID_HANDLE_VALUE, cluster,
                                          &(NOTIFY_FILTER_AND_TYPE){99, 1}, 1, 0));
    assert_ok(GetNodeClusterState(NULL, &(DWORD){0}));
    assert_ok(GetClusterNodeId(NULL, NULL, &(DWORD){0}));
    assert_ok(ClusterRegEnumKey(NULL, 0, NULL, &(DWORD){0}, NULL));
    assert_true(CloseCluster(cluster));
    assert_int_equal(count_descriptors(), descriptors);
    cluster = OpenCluster(NULL);
}

static void test_a_descriptor_shows_events_without_a_change(void **state)
{
    HGROUP group = make_group(L"g");
    HCHANGE port = watch(CLUSTER_CHANGE_NODE_DELETED, 1),
            newer = watch(CLUSTER_CHANGE_GROUP_ADDED, 2);
    int fd = -1;
    watch_too(port, CLUSTER_CHANGE_HANDLE_CLOSE, group, 3);
    assert_ok(ClusportGetFd(port, &fd));
    assert_false(is_readable(fd, 0));
    assert_true(CloseClusterGroup(group));
    assert_true(is_readable(fd, 0));
    assert_int_equal(expect_kind(port, "port.handle-close", NULL)->dwKey, 3);
    assert_true(CloseClusterNotifyPort(port));

    make_group(L"h");
    assert_ok(ClusportGetFd(newer, &fd));
    assert_true(is_readable(fd, 0)); /* the event is older than the descriptor */
}

static void test_a_restart_concerns_only_the_ports_of_that_cluster(void **state)
{
    struct test_service *other = service_start(NULL);
    HCLUSTER far = OpenCluster(NULL);
    HCHANGE port = watch(CLUSTER_CHANGE_CLUSTER_RECONNECT, 1),
            apart = CreateClusterNotifyPort(INVALID_HANDLE_VALUE, far,
                                            CLUSTER_CHANGE_CLUSTER_RECONNECT, 2);
    service_restart(service);
    assert_int_equal(expect_kind(port, "port.reconnect", NULL)->dwKey, 1);
    assert_int_equal(
        RegisterClusterNotify(port, CLUSTER_CHANGE_GROUP_STATE, CreateClusterGroup(far, L"g"), 4),
        ERROR_INVALID_PARAMETER);
    watch_too(port, CLUSTER_CHANGE_GROUP_STATE, make_group(L"g"), 3);
    expect_nothing(port);
    expect_nothing(apart);
    assert_true(CloseClusterNotifyPort(port) && CloseClusterNotifyPort(apart));
    assert_true(CloseCluster(far));
    expect_no_connection(other);
    service_stop(other);
}

static int short_history(void **state)
{
    cluster_start((const char *[]){"--feed-size", "64K", "--keep-changes", "600", "--log-level",
                                   "info", NULL});
    return 0;
}

static void test_patterns_and_several_filters(void **state)
{
    CLUSPORT_FILTER filters[] = {
        {sizeof(*filters), .pszKinds = "node.*,group.add*", .dwKey = 1},
        {sizeof(*filters), .pszKinds = "group.deleted,group.added", .dwKey = 2}};
    CLUSPORT_OPTIONS old = {.cbSize = offsetof(CLUSPORT_OPTIONS, pszHistory),
                            .fSince = TRUE,
                            .ullSince = info_of().ullLastRevision,
                            .pszHistory = "behind the struct"};
    HCHANGE port = NULL;

    remove_group(make_group(L"g"));
    assert_ok(ClusportCreatePort(cluster, filters, 2, &old, &port));
    assert_int_equal(expect_kind(port, "group.added", NULL)->dwKey, 1);
    assert_int_equal(expect_kind(port, "group.added", NULL)->dwKey, 2);
    assert_int_equal(expect_kind(port, "group.deleted", NULL)->dwKey, 2);
    assert_true(CloseClusterNotifyPort(port));

    HGROUP deleted = make_group(L"deleted"), other = make_group(L"other");
    port = watch(0, 0);
    HCHANGE of_one = watch_kinds("*", other, NULL);
    assert_ok(DeleteClusterGroup(deleted) | DeleteClusterGroup(other));
    assert_wide_equal(expect_kind(of_one, "group.deleted", NULL)->pszName, L"other");
    watch_too(port, 0, deleted, 4);
    watch_too(port, CLUSTER_CHANGE_HANDLE_CLOSE, deleted, 3);
    assert_int_equal(first_listed_port().dwRegistrations, 1);
    assert_true(CloseClusterGroup(deleted));
    DWORD_PTR key = 0;
    assert_ok(GetClusterNotify(port, &key, &(DWORD){0}, NULL, NULL, 0));
    assert_int_equal(key, 3);
}

static void await_sleepers(unsigned count)
{
    WAIT_WHILE(sleepers != count);
}

static void test_waiting_threads_learn_of_new_registrations_and_services(void **state)
{
    HCHANGE port = watch(CLUSTER_CHANGE_NODE_DELETED, 1),
            polled = watch(CLUSTER_CHANGE_NODE_DELETED, 2),
            unbound = CreateClusterNotifyPort(INVALID_HANDLE_VALUE, INVALID_HANDLE_VALUE, 0, 0),
            later = watch(CLUSTER_CHANGE_REGISTRY_VALUE, 3);
    int fd = -1, second = -1;

    assert_ok(ClusportGetFd(unbound, &fd));
    assert_false(is_readable(fd, 0));
    assert_ptr_equal(CreateClusterNotifyPort(unbound, cluster, CLUSTER_CHANGE_NODE_DELETED, 4),
                     unbound);
    await_sleepers(1); /* the registration has started the thread for descriptors */
    assert_ok(ClusportGetFd(later, &second));
    write_values(1);
    assert_true(is_readable(second, EVENT_WAIT_MS));
    assert_true(CloseClusterNotifyPort(later));

    assert_ok(ClusportGetFd(polled, &fd));
    pthread_t thread = start_pthread(wait_for_a_group, port);
    await_sleepers(2);
    assert_ptr_equal(CreateClusterNotifyPort(port, cluster, CLUSTER_CHANGE_GROUP_ADDED, 1), port);
    assert_ptr_equal(CreateClusterNotifyPort(polled, cluster, CLUSTER_CHANGE_GROUP_ADDED, 2),
                     polled);
    make_group(L"g");
    assert_ptr_equal(join_pthread(thread), port);
    assert_true(is_readable(fd, EVENT_WAIT_MS));
    expect_event(polled, CLUSTER_CHANGE_GROUP_ADDED, 2, L"g");

    await_sleepers(1);
    service_restart(service);
    make_group(L"h");
    assert_true(is_readable(fd, EVENT_WAIT_MS));
    assert_true(CloseClusterNotifyPort(port) && CloseClusterNotifyPort(polled));
    await_sleepers(1);
    assert_true(CloseClusterNotifyPort(unbound));
    assert_int_equal(sleepers, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        OWN_CLUSTER_TEST(test_values_that_are_no_states, short_history),
        OWN_CLUSTER_TEST(test_a_filter_with_an_object_has_only_kinds_of_its_type, short_history),
        OWN_CLUSTER_TEST(test_a_position_belongs_to_its_history, short_history),
        OWN_CLUSTER_TEST(test_the_list_of_ports_has_all_their_numbers, short_history),
        OWN_CLUSTER_TEST(test_a_waiting_thread_is_listed_also_after_a_restart, short_history),
        OWN_CLUSTER_TEST(test_a_loss_has_its_exact_range, short_history),
        OWN_CLUSTER_TEST(test_the_library_takes_no_signal_and_leaves_no_descriptor, short_history),
        OWN_CLUSTER_TEST(test_a_descriptor_shows_events_without_a_change, short_history),
        OWN_CLUSTER_TEST(test_a_restart_concerns_only_the_ports_of_that_cluster, short_history),
        OWN_CLUSTER_TEST(test_patterns_and_several_filters, short_history),
        OWN_CLUSTER_TEST(test_waiting_threads_learn_of_new_registrations_and_services,
                         short_history),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
