/* SPDX-License-Identifier: MIT */
/* The details of notifications and of ports: each field, the position, and what a port leaves behind. */
#include "loop.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <linux/futex.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <clusport.h>

#include "base/macro.h"
#include "support/count.h"

#define DUMMY L"ocf:heartbeat:Dummy"

static atomic_uint sleepers; /* number of threads that wait on a feed */

/* The library looks at the feed each second, which hides a forgotten wake-up. Here only a wake-up ends a wait. */
__attribute__((visibility("default"), no_sanitize_address)) long syscall(long number, ...)
{
    __typeof__(syscall) *real = (__typeof__(syscall) *)dlsym(RTLD_NEXT, "syscall");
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

static HCHANGE open_port(HCLUSTER cluster, const char *kinds, HANDLE object,
                         CLUSPORT_OPTIONS options)
{
    const CLUSPORT_FILTER filter = {.cbSize = sizeof(filter), .pszKinds = kinds, .hObject = object};
    HCHANGE port = NULL;
    options.cbSize = sizeof(options);
    assert_int_equal(ClusportCreatePort(cluster, &filter, 1, &options, &port), ERROR_SUCCESS);
    return port;
}

/* Returns the next notification, which must be of this kind. It is valid until the next call. */
static const CLUSPORT_NOTIFICATION *next_of_kind(HCHANGE port, const char *kind)
{
    static CLUSPORT_NOTIFICATION *n;
    ClusportFreeNotification(TAKE_PTR(n));
    assert_int_equal(ClusportGetNotification(port, EVENT_WAIT_MS, &n), ERROR_SUCCESS);
    assert_string_equal(n->pszKind, kind);
    return n;
}

static void expect_no_notification(HCHANGE port)
{
    assert_int_equal(ClusportGetNotification(port, 0, &(CLUSPORT_NOTIFICATION *){NULL}),
                     WAIT_TIMEOUT);
}

static CLUSPORT_SERVICE_INFO info_of(HCLUSTER cluster)
{
    CLUSPORT_SERVICE_INFO info = {.cbSize = sizeof(info)};
    assert_int_equal(ClusportGetServiceInfo(cluster, &info), ERROR_SUCCESS);
    return info;
}

static void write_values(HCLUSTER cluster, DWORD count)
{
    static DWORD number;
    HKEY root = GetClusterKey(cluster, KEY_ALL_ACCESS);
    HREGBATCH batch;
    assert_int_equal(ClusterRegCreateBatch(root, &batch), ERROR_SUCCESS);
    for (const DWORD end = number + count; number < end; number++)
        assert_int_equal(
            ClusterRegBatchAddCommand(batch, CLUSREG_SET_VALUE, L"v", REG_DWORD, &number, 4),
            ERROR_SUCCESS);
    assert_int_equal(ClusterRegCloseBatch(batch, TRUE, NULL), ERROR_SUCCESS);
    ClusterRegCloseKey(root);
}

static void test_values_that_are_no_states(void **state)
{
    struct test_cluster *c = *state;
    HCHANGE port = open_port(c->cluster, "group.added,resource.dependents,resource.state", NULL,
                             (CLUSPORT_OPTIONS){0});
    HGROUP group = make_group(c, L"g");
    HRESOURCE a = make_resource(group, L"a", DUMMY), b = make_resource(group, L"b", DUMMY),
              d = make_resource(group, L"d", DUMMY);
    const CLUSPORT_NOTIFICATION *n = next_of_kind(port, "group.added");
    assert_true(n->NewValue.dwNumber == ClusGroupTypeUnknown && n->dwNewState == (DWORD)-1);
    assert_true(!n->NewValue.pData && !n->pszDetail[0] && !n->pszHistory[0]);

    assert_int_equal(AddClusterResourceDependency(b, a) | AddClusterResourceDependency(d, a),
                     ERROR_SUCCESS);
    next_of_kind(port, "resource.dependents");
    n = next_of_kind(port, "resource.dependents");
    const WCHAR *ids = n->NewValue.pData;
    assert_int_equal((uintptr_t)ids % 8, 0);
    assert_int_equal(n->NewValue.cbData, (2 * 37 + 1) * sizeof(WCHAR));
    assert_true(lstrcmpW(ids, id_of_resource(b)) == 0 &&
                lstrcmpW(ids + 37, id_of_resource(d)) == 0 && ids[74] == 0);

    online_and_wait(c, a);
    next_of_kind(port, "resource.state");
    next_of_kind(port, "resource.state");
    assert_int_equal(FailClusterResource(a), ERROR_SUCCESS);
    assert_true(lstrlenW(next_of_kind(port, "resource.state")->pszDetail) > 10);
    assert_true(CloseClusterNotifyPort(port));
}

static void test_a_filter_with_an_object_has_only_kinds_of_its_type(void **state)
{
    struct test_cluster *c = *state;
    HCHANGE port =
        open_port(c->cluster, "group.added,cluster.rename", c->cluster, (CLUSPORT_OPTIONS){0});
    make_group(c, L"g");
    assert_int_equal(SetClusterName(c->cluster, L"other"), ERROR_RESOURCE_PROPERTIES_STORED);
    next_of_kind(port, "cluster.rename");
    expect_no_notification(port);
    assert_true(CloseClusterNotifyPort(port));
}

static void test_a_position_belongs_to_its_history(void **state)
{
    struct test_cluster *c = *state;
    const CLUSPORT_SERVICE_INFO info = info_of(c->cluster);
    CLUSPORT_POSITION at = {.cbSize = sizeof(at) - 1};
    HCHANGE port = open_port(c->cluster, "node.*", NULL, (CLUSPORT_OPTIONS){.fSnapshot = TRUE});
    assert_int_equal(ClusportGetPosition(port, &at), ERROR_INVALID_PARAMETER);
    at.cbSize++;
    assert_int_equal(ClusportGetPosition(port, &at), ERROR_IO_PENDING);
    next_of_kind(port, "node.added");
    expect_no_notification(port);
    assert_int_equal(ClusportGetPosition(port, &at), ERROR_SUCCESS);
    assert_true(at.cbSize == sizeof(at) && at.ullRevision == info.ullLastRevision);
    assert_string_equal(at.szHistory, info.szHistory);
    assert_true(CloseClusterNotifyPort(port));

    write_values(c->cluster, 1);
    const char *const histories[] = {at.szHistory, "", "another"};
    for (size_t i = 0; i < ARRAY_SIZE(histories); i++) {
        port = open_port(c->cluster, "*", NULL,
                         (CLUSPORT_OPTIONS){.fSince = TRUE,
                                            .ullSince = at.ullRevision + (i == 2),
                                            .pszHistory = histories[i]});
        const CLUSPORT_NOTIFICATION *n = next_of_kind(port, i < 2 ? "registry.value" : "port.lost");
        assert_string_equal(n->pszHistory, i < 2 ? "" : info.szHistory);
        assert_int_equal(n->ullLostCount, 0);
        expect_no_notification(port);
        assert_true(CloseClusterNotifyPort(port));
    }
}

static int64_t wall_clock_ns(void)
{
    struct timespec t;
    clock_gettime(CLOCK_REALTIME, &t);
    return t.tv_sec * 1000000000LL + t.tv_nsec;
}

static void test_the_list_of_ports_has_all_their_numbers(void **state)
{
    struct test_cluster *c = *state;
    const int64_t before = wall_clock_ns();
    const ULONGLONG start = info_of(c->cluster).ullLastRevision;
    HCHANGE ports[20];
    CLUSPORT_PORT *list = NULL;
    DWORD count = 0;
    for (size_t i = 0; i < ARRAY_SIZE(ports); i++)
        ports[i] = open_port(c->cluster, i % 2 ? "node.state" : "registry.value", NULL,
                             (CLUSPORT_OPTIONS){0});
    write_values(c->cluster, 3);
    next_of_kind(ports[0], "registry.value");
    assert_int_equal(ClusportListPorts(c->cluster, &list, &count), ERROR_SUCCESS);
    assert_int_equal(count, ARRAY_SIZE(ports));
    for (DWORD i = 0; i < count; i++) {
        assert_string_equal(list[i].pszKinds, i % 2 ? "node.state" : "registry.value");
        assert_int_equal(strncmp(list[i].pszProgram, "test_notify_det", 15), 0);
        assert_in_range(list[i].llCreated, before, wall_clock_ns());
        assert_int_equal(list[i].ullPosition, start + (i == 0));
        assert_int_equal(list[i].ullLag, 3 - (i == 0));
        assert_true(CloseClusterNotifyPort(ports[i]));
    }
    ClusportFreePorts(list);
}

static void *wait_for_a_group(void *port)
{
    DWORD flag = 0;
    return GetClusterNotify(port, &(DWORD_PTR){0}, &flag, NULL, NULL, INFINITE) == ERROR_SUCCESS
               ? port
               : NULL;
}

static CLUSPORT_PORT first_listed_port(HCLUSTER cluster)
{
    CLUSPORT_PORT *list = NULL;
    DWORD count = 0;
    assert_int_equal(ClusportListPorts(cluster, &list, &count), ERROR_SUCCESS);
    const CLUSPORT_PORT first = count > 0 ? list[0] : (CLUSPORT_PORT){0};
    ClusportFreePorts(list);
    return first;
}

static void test_a_waiting_thread_is_listed_also_after_a_restart(void **state)
{
    struct test_cluster *c = *state;
    HCHANGE port = watch(c, CLUSTER_CHANGE_GROUP_ADDED, 1);
    pthread_t thread;
    void *result = NULL;
    assert_int_equal(pthread_create(&thread, NULL, wait_for_a_group, port), 0);
    while (first_listed_port(c->cluster).dwWaiting !=
           1) /* the test's time limit ends it if that never comes */
        ;
    service_restart(c->service);
    while (first_listed_port(c->cluster).dwWaiting != 1)
        ;
    make_group(c, L"g");
    assert_int_equal(pthread_join(thread, &result), 0);
    assert_ptr_equal(result, port);
    assert_true(CloseClusterNotifyPort(port));
}

static void test_a_loss_has_its_exact_range(void **state)
{
    struct test_cluster *c = *state;
    const ULONGLONG start = info_of(c->cluster).ullLastRevision;
    HCHANGE port = open_port(c->cluster, "registry.value", NULL, (CLUSPORT_OPTIONS){0});
    HCHANGE v1 = watch(c, CLUSTER_CHANGE_REGISTRY_VALUE, 1);
    write_values(c->cluster, 900);
    const ULONGLONG kept = info_of(c->cluster).ullFirstRevision;
    const CLUSPORT_NOTIFICATION *n = next_of_kind(port, "port.lost");
    assert_true(n->ullLostFirst == start + 1 && n->ullLostLast == kept - 1 &&
                n->ullLostCount == kept - start - 1);
    assert_true(!n->pszReason[0] && !n->pszHistory[0]);
    assert_int_equal(first_listed_port(c->cluster).ullLost, n->ullLostCount);
    for (ULONGLONG revision = kept; revision <= start + 900; revision++)
        assert_int_equal(next_of_kind(port, "registry.value")->ullRevision, revision);
    expect_event(v1, CLUSTER_CHANGE_REGISTRY_VALUE, 1, L""); /* it has not asked for RECONNECT */
    assert_true(CloseClusterNotifyPort(port) && CloseClusterNotifyPort(v1));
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

static bool is_readable(int fd, int wait_ms)
{
    return poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, wait_ms) == 1;
}

static void test_the_library_takes_no_signal_and_leaves_no_descriptor(void **state)
{
    struct test_cluster *c = *state;
    const size_t unblocked = count_unblocked_threads();
    int fd = -1, again = -1;
    write_values(c->cluster, 900);
    assert_true(CloseCluster(c->cluster)); /* so the next handle has a connection of its own */
    const size_t descriptors = count_descriptors();
    c->cluster = OpenCluster(NULL);

    /* This port needs all threads of the library: for the connection, the descriptor and the journal. */
    HCHANGE port =
        open_port(c->cluster, "registry.value", NULL, (CLUSPORT_OPTIONS){.fSince = TRUE});
    assert_int_equal(ClusportGetFd(port, &fd) | ClusportGetFd(port, &again), ERROR_SUCCESS);
    assert_int_equal(again, fd);
    assert_int_equal(fcntl(fd, F_GETFD), FD_CLOEXEC);
    assert_true(is_readable(fd, EVENT_WAIT_MS));
    assert_int_equal(count_unblocked_threads(), unblocked);
    assert_true(CloseClusterNotifyPort(port));

    assert_null(CreateClusterNotifyPortV2(INVALID_HANDLE_VALUE, c->cluster,
                                          &(NOTIFY_FILTER_AND_TYPE){99, 1}, 1, 0));
    assert_int_equal(GetNodeClusterState(NULL, &(DWORD){0}), ERROR_SUCCESS);
    assert_int_equal(GetClusterNodeId(NULL, NULL, &(DWORD){0}), ERROR_SUCCESS);
    assert_int_equal(ClusterRegEnumKey(NULL, 0, NULL, &(DWORD){0}, NULL), ERROR_SUCCESS);
    assert_true(CloseCluster(c->cluster));
    assert_int_equal(count_descriptors(), descriptors);
    c->cluster = OpenCluster(NULL);
}

static void test_a_descriptor_shows_events_without_a_change(void **state)
{
    struct test_cluster *c = *state;
    HGROUP group = make_group(c, L"g");
    HCHANGE port = watch(c, CLUSTER_CHANGE_NODE_DELETED, 1),
            newer = watch(c, CLUSTER_CHANGE_GROUP_ADDED, 2);
    int fd = -1;
    watch_too(port, CLUSTER_CHANGE_HANDLE_CLOSE, group, 3);
    assert_int_equal(ClusportGetFd(port, &fd), ERROR_SUCCESS);
    assert_false(is_readable(fd, 0));
    assert_true(CloseClusterGroup(group));
    assert_true(is_readable(fd, 0));
    assert_int_equal(next_of_kind(port, "port.handle-close")->dwKey, 3);
    assert_true(CloseClusterNotifyPort(port));

    make_group(c, L"h");
    assert_int_equal(ClusportGetFd(newer, &fd), ERROR_SUCCESS);
    assert_true(is_readable(fd, 0)); /* the event is older than the descriptor */
    assert_true(CloseClusterNotifyPort(newer));
}

static void test_a_restart_concerns_only_the_ports_of_that_cluster(void **state)
{
    struct test_cluster *c = *state, *other = cluster_start(NULL);
    HCHANGE port = watch(c, CLUSTER_CHANGE_CLUSTER_RECONNECT, 1),
            apart = watch(other, CLUSTER_CHANGE_CLUSTER_RECONNECT, 2);
    service_restart(c->service);
    assert_int_equal(next_of_kind(port, "port.reconnect")->dwKey, 1);
    assert_int_equal(
        RegisterClusterNotify(port, CLUSTER_CHANGE_GROUP_STATE, make_group(other, L"g"), 4),
        ERROR_INVALID_PARAMETER);
    watch_too(port, CLUSTER_CHANGE_GROUP_STATE, make_group(c, L"g"), 3);
    expect_nothing(port);
    expect_nothing(apart);
    assert_true(CloseClusterNotifyPort(port) && CloseClusterNotifyPort(apart));
    cluster_stop(other);
}

static int start_with_short_history(void **state)
{
    *state = cluster_start((const char *[]){"--feed-size", "64K", "--keep-changes", "600",
                                            "--log-level", "info", NULL});
    return 0;
}

static void test_patterns_and_several_filters(void **state)
{
    static const char *const wrong[] = {"",  "group", "group.add", "group.added,", "group.addedx",
                                        "x*"};
    struct test_cluster *c = *state;
    CLUSPORT_FILTER filters[] = {
        {sizeof(*filters), .pszKinds = "node.*,group.add*", .dwKey = 1},
        {sizeof(*filters), .pszKinds = "group.deleted,group.added", .dwKey = 2}};
    CLUSPORT_OPTIONS old = {.cbSize = offsetof(CLUSPORT_OPTIONS, pszHistory),
                            .fSince = TRUE,
                            .ullSince = info_of(c->cluster).ullLastRevision,
                            .pszHistory = "behind the struct"};
    HCHANGE port = NULL;

    remove_group(make_group(c, L"g"));
    assert_int_equal(ClusportCreatePort(c->cluster, filters, 2, &old, &port), ERROR_SUCCESS);
    assert_int_equal(next_of_kind(port, "group.added")->dwKey, 1);
    assert_int_equal(next_of_kind(port, "group.added")->dwKey, 2);
    assert_int_equal(next_of_kind(port, "group.deleted")->dwKey, 2);
    assert_true(CloseClusterNotifyPort(port));
    old.ullSince = UINT64_MAX;
    assert_int_equal(ClusportCreatePort(c->cluster, filters, 2, &old, &port),
                     ERROR_INVALID_PARAMETER);
    old.ullSince = info_of(c->cluster).ullLastRevision + 1;
    assert_int_equal(ClusportCreatePort(c->cluster, filters, 2, &old, &port),
                     ERROR_INVALID_PARAMETER);
    old = (CLUSPORT_OPTIONS){.cbSize = sizeof(old) - 1};
    assert_int_equal(ClusportCreatePort(c->cluster, filters, 2, &old, &port),
                     ERROR_INVALID_PARAMETER);
    for (size_t i = 0; i < ARRAY_SIZE(wrong); i++) {
        filters[0].pszKinds = wrong[i];
        assert_int_equal(ClusportCreatePort(c->cluster, filters, 2, NULL, &port),
                         ERROR_INVALID_PARAMETER);
    }

    HGROUP deleted = make_group(c, L"deleted"), other = make_group(c, L"other");
    port = watch(c, 0, 0);
    HCHANGE of_one = open_port(c->cluster, "*", other, (CLUSPORT_OPTIONS){0});
    assert_int_equal(DeleteClusterGroup(deleted) | DeleteClusterGroup(other), ERROR_SUCCESS);
    assert_int_equal(lstrcmpW(next_of_kind(of_one, "group.deleted")->pszName, L"other"), 0);
    watch_too(port, 0, deleted, 4);
    watch_too(port, CLUSTER_CHANGE_HANDLE_CLOSE, deleted, 3);
    assert_int_equal(first_listed_port(c->cluster).dwRegistrations, 1);
    assert_true(CloseClusterGroup(deleted));
    DWORD_PTR key = 0;
    assert_int_equal(GetClusterNotify(port, &key, &(DWORD){0}, NULL, NULL, 0), ERROR_SUCCESS);
    assert_int_equal(key, 3);
    assert_true(CloseClusterNotifyPort(port) && CloseClusterNotifyPort(of_one));
}

static void await_sleepers(unsigned count)
{
    while (sleepers != count)
        sched_yield();
}

static void test_waiting_threads_learn_of_new_registrations_and_services(void **state)
{
    struct test_cluster *c = *state;
    HCHANGE port = watch(c, CLUSTER_CHANGE_NODE_DELETED, 1),
            polled = watch(c, CLUSTER_CHANGE_NODE_DELETED, 2),
            unbound = CreateClusterNotifyPort(INVALID_HANDLE_VALUE, INVALID_HANDLE_VALUE, 0, 0),
            later = watch(c, CLUSTER_CHANGE_REGISTRY_VALUE, 3);
    pthread_t thread;
    void *result = NULL;
    int fd = -1, second = -1;

    assert_int_equal(ClusportGetFd(unbound, &fd), ERROR_SUCCESS);
    assert_false(is_readable(fd, 0));
    assert_ptr_equal(CreateClusterNotifyPort(unbound, c->cluster, CLUSTER_CHANGE_NODE_DELETED, 4),
                     unbound);
    await_sleepers(1); /* the registration has started the thread for descriptors */
    assert_int_equal(ClusportGetFd(later, &second), ERROR_SUCCESS);
    write_values(c->cluster, 1);
    assert_true(is_readable(second, EVENT_WAIT_MS));
    assert_true(CloseClusterNotifyPort(later));

    assert_int_equal(ClusportGetFd(polled, &fd), ERROR_SUCCESS);
    assert_int_equal(pthread_create(&thread, NULL, wait_for_a_group, port), 0);
    await_sleepers(2);
    assert_ptr_equal(CreateClusterNotifyPort(port, c->cluster, CLUSTER_CHANGE_GROUP_ADDED, 1),
                     port);
    assert_ptr_equal(CreateClusterNotifyPort(polled, c->cluster, CLUSTER_CHANGE_GROUP_ADDED, 2),
                     polled);
    make_group(c, L"g");
    assert_true(pthread_join(thread, &result) == 0 && result == port);
    assert_true(is_readable(fd, EVENT_WAIT_MS));
    expect_event(polled, CLUSTER_CHANGE_GROUP_ADDED, 2, L"g");

    await_sleepers(1);
    service_restart(c->service);
    make_group(c, L"h");
    assert_true(is_readable(fd, EVENT_WAIT_MS));
    assert_true(CloseClusterNotifyPort(port) && CloseClusterNotifyPort(polled));
    await_sleepers(1);
    assert_true(CloseClusterNotifyPort(unbound));
    assert_int_equal(sleepers, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_values_that_are_no_states, start_with_short_history,
                                        cluster_teardown),
        cmocka_unit_test_setup_teardown(test_a_filter_with_an_object_has_only_kinds_of_its_type,
                                        start_with_short_history, cluster_teardown),
        cmocka_unit_test_setup_teardown(test_a_position_belongs_to_its_history,
                                        start_with_short_history, cluster_teardown),
        cmocka_unit_test_setup_teardown(test_the_list_of_ports_has_all_their_numbers,
                                        start_with_short_history, cluster_teardown),
        cmocka_unit_test_setup_teardown(test_a_waiting_thread_is_listed_also_after_a_restart,
                                        start_with_short_history, cluster_teardown),
        cmocka_unit_test_setup_teardown(test_a_loss_has_its_exact_range, start_with_short_history,
                                        cluster_teardown),
        cmocka_unit_test_setup_teardown(test_the_library_takes_no_signal_and_leaves_no_descriptor,
                                        start_with_short_history, cluster_teardown),
        cmocka_unit_test_setup_teardown(test_a_descriptor_shows_events_without_a_change,
                                        start_with_short_history, cluster_teardown),
        cmocka_unit_test_setup_teardown(test_a_restart_concerns_only_the_ports_of_that_cluster,
                                        start_with_short_history, cluster_teardown),
        cmocka_unit_test_setup_teardown(test_patterns_and_several_filters, start_with_short_history,
                                        cluster_teardown),
        cmocka_unit_test_setup_teardown(
            test_waiting_threads_learn_of_new_registrations_and_services, start_with_short_history,
            cluster_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
