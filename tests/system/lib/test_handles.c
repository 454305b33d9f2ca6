/* SPDX-License-Identifier: MIT */
#include "support/cluster.h"
#include "support/count.h"

#include <grp.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/resource.h>

/* The lives of handles: across cluster handles, threads and users, and without free descriptors. */

/* Both handles belong to one cluster, which is opened twice. */
static void another_cluster_handle(void **state)
{
    HCLUSTER second = OpenCluster(NULL);
    HGROUP group = make_group(L"mine");
    HNODE node = OpenClusterNode(second, NULL);
    assert_ok(MoveClusterGroup(group, node));
    WCHAR name[16];
    assert_ok(ClusterGroupControl(group, node, CLUSCTL_GROUP_GET_NAME, NULL, 0, name, sizeof(name),
                                  NULL));
    CloseCluster(second);
    assert_int_equal(MoveClusterGroup(group, node), ERROR_INVALID_HANDLE);
    remove_group(group);
}

static void closing_the_cluster_closes_all(void **state)
{
    HCLUSTER c = OpenCluster(NULL);
    HNODE node = OpenClusterNode(c, NULL), second = OpenClusterNode(c, NULL);
    HKEY key = GetClusterKey(c, KEY_READ);
    HCLUSTER derived = GetClusterFromNode(node);
    HNODE survivor = OpenClusterNode(derived, NULL);
    HCLUSENUM e = ClusterOpenEnum(c, CLUSTER_ENUM_NODE);
    assert_true(CloseClusterNode(second));
    assert_true(CloseCluster(c));
    assert_int_equal(GetClusterInformation(c, NULL, NULL, NULL), ERROR_INVALID_HANDLE);
    assert_int_equal(GetClusterNodeState(node), ClusterNodeStateUnknown);
    assert_fails(CloseClusterNode(node), ERROR_INVALID_HANDLE);
    assert_int_equal(ClusterRegCloseKey(key), ERROR_INVALID_HANDLE);
    assert_fails(OpenClusterNode(c, NULL), ERROR_INVALID_HANDLE);
    assert_int_equal(ClusterGetEnumCount(e), 1); /* a picture needs no cluster */
    assert_ok(ClusterCloseEnum(e));
    assert_int_equal(GetClusterNodeState(survivor), ClusterNodeUp);
    assert_true(CloseCluster(derived));
    assert_int_equal(GetClusterNodeState(survivor), ClusterNodeStateUnknown);
}

/* Threads use one handle while another closes it, and open through a cluster that is closed. */
struct race {
    HCLUSTER cluster;
    _Atomic(HNODE) node;
    atomic_bool ended;
    atomic_uint answers, refusals;
};

static void *use(void *context)
{
    struct race *r = context;
    while (!atomic_load(&r->ended)) {
        HNODE node = atomic_load(&r->node);
        if (GetClusterNodeState(node) == ClusterNodeUp) {
            atomic_fetch_add(&r->answers, 1);
        } else {
            atomic_fetch_add(&r->refusals, 1);
            if (GetLastError() != ERROR_INVALID_HANDLE)
                abort();
        }
    }
    return NULL;
}

static void closing_under_use(void **state)
{
    struct race r = {.cluster = OpenCluster(NULL)};
    atomic_store(&r.node, OpenClusterNode(r.cluster, NULL));
    pthread_t threads[3];
    for (int i = 0; i < 3; i++)
        threads[i] = start_pthread(use, &r);
    for (int i = 0; i < 200; i++) {
        HNODE next = OpenClusterNode(r.cluster, NULL);
        assert_non_null(next);
        assert_true(CloseClusterNode(atomic_exchange(&r.node, next)));
    }
    WAIT_WHILE(atomic_load(&r.answers) == 0);
    assert_true(CloseCluster(r.cluster));
    WAIT_WHILE(atomic_load(&r.refusals) == 0);
    atomic_store(&r.ended, true);
    for (int i = 0; i < 3; i++)
        join_pthread(threads[i]);
}

static void *open_until_refused(void *context)
{
    struct race *r = context;
    while (OpenClusterNode(r->cluster, NULL))
        atomic_fetch_add(&r->answers, 1);
    if (GetLastError() != ERROR_INVALID_HANDLE)
        abort();
    return NULL;
}

static void closing_under_opening(void **state)
{
    for (int round = 0; round < 10; round++) {
        struct race r = {.cluster = OpenCluster(NULL)};
        pthread_t threads[2];
        for (int i = 0; i < 2; i++)
            threads[i] = start_pthread(open_until_refused, &r);
        WAIT_WHILE(atomic_load(&r.answers) < 5);
        assert_true(CloseCluster(r.cluster));
        for (int i = 0; i < 2; i++)
            join_pthread(threads[i]);
    }
}

/* ---- ports for registry batches ---- */

#define BATCHES 60
#define VALUES 3

struct batch_race {
    HREGBATCHPORT port;
    atomic_uint seen[BATCHES]; /* how often each batch came */
    atomic_uint count;
};

/* Each comes whole, to one thread. */
static void *read_batches(void *context)
{
    struct batch_race *r = context;
    HREGBATCHNOTIFICATION n;
    LONG error;
    while ((error = ClusterRegGetBatchNotification(r->port, &n)) == ERROR_SUCCESS) {
        CLUSTER_BATCH_COMMAND c;
        DWORD number = 0, values = 0;
        while (ClusterRegBatchReadCommand(n, &c) == ERROR_SUCCESS) {
            if (c.Command != CLUSREG_SET_VALUE)
                continue;
            if (values++ > 0 && memcmp(&number, c.lpData, sizeof(number)) != 0)
                abort();
            memcpy(&number, c.lpData, sizeof(number));
        }
        if (values != VALUES || number >= BATCHES)
            abort();
        ClusterRegBatchCloseNotification(n);
        atomic_fetch_add(&r->seen[number], 1);
        atomic_fetch_add(&r->count, 1);
    }
    if (error != ERROR_NO_MORE_ITEMS && error != ERROR_INVALID_HANDLE)
        abort();
    return NULL;
}

static void threads_share_a_batch_port(void **state)
{
    struct batch_race r = {0};
    HKEY key = open_root_key();
    assert_ok(ClusterRegCreateBatchNotifyPort(key, &r.port));
    pthread_t threads[4];
    for (int i = 0; i < 4; i++)
        threads[i] = start_pthread(read_batches, &r);
    for (DWORD i = 0; i < BATCHES; i++) {
        HREGBATCH batch;
        assert_ok(ClusterRegCreateBatch(key, &batch));
        for (int v = 0; v < VALUES; v++) {
            const WCHAR name[] = {(WCHAR)('a' + v), 0};
            assert_ok(ClusterRegBatchAddCommand(batch, CLUSREG_SET_VALUE, name, REG_DWORD, &i,
                                                sizeof(i)));
        }
        assert_ok(ClusterRegCloseBatch(batch, TRUE, NULL));
        if (i == BATCHES / 2)
            service_restart(service);
    }
    WAIT_WHILE(atomic_load(&r.count) < BATCHES);
    for (int i = 0; i < BATCHES; i++)
        assert_int_equal(atomic_load(&r.seen[i]), 1);
    assert_ok(ClusterRegCloseBatchNotifyPort(r.port));
    for (int i = 0; i < 4; i++)
        join_pthread(threads[i]);
    assert_ok(ClusterRegCloseKey(key));
}

static void *own_error(void *context)
{
    if (GetLastError() != ERROR_SUCCESS)
        abort();
    CloseClusterNode(NULL);
    if (GetLastError() != ERROR_INVALID_HANDLE)
        abort();
    return NULL;
}

static void last_error_is_the_threads_own(void **state)
{
    SetLastError(12345);
    pthread_t t = start_pthread(own_error, NULL);
    join_pthread(t);
    assert_int_equal(GetLastError(), 12345);
}

/* .NET's Marshal.GetLastWin32Error() and JNA's Native.getLastError() read errno. */
static void errno_is_the_last_error(void **state)
{
    errno = 0;
    assert_null(OpenClusterGroup(cluster, L"nope"));
    assert_int_equal(errno, ERROR_GROUP_NOT_FOUND);
    assert_int_equal(GetLastError(), ERROR_GROUP_NOT_FOUND);
    errno = 1234;
    HNODE node = OpenClusterNode(cluster, NULL);
    assert_non_null(node);
    assert_int_equal(GetClusterNodeState(node), ClusterNodeUp);
    assert_true(CloseClusterNode(node));
    HCLUSTER other = OpenCluster(L"localhost");
    assert_true(CloseCluster(other));
    assert_true(CloseCluster(other)); /* also without one */
    assert_true(CloseCluster(NULL) && CloseCluster(INVALID_HANDLE_VALUE));
    DWORD running = 0;
    assert_int_equal(GetNodeClusterState(L"no such node", &running), RPC_S_SERVER_UNAVAILABLE);
    assert_int_equal(errno, 1234);
    assert_int_equal(GetLastError(), ERROR_GROUP_NOT_FOUND);
}

static DWORD WINAPI nothing(LPVOID unused)
{
    return 0;
}

static void close_handle_closes_every_kind(void **state)
{
    HCLUSTER c = OpenCluster(NULL);
    HGROUP group = CreateClusterGroup(c, L"closed");
    HRESOURCE resource = make_resource(group, L"closed", DUMMY);
    HCHANGE port = CreateClusterNotifyPort(INVALID_HANDLE_VALUE, c, CLUSTER_CHANGE_HANDLE_CLOSE, 7);
    HANDLE event = NULL;
    assert_ok(GetNotifyEventHandle(port, &event));
    HNODE node = OpenClusterNode(c, NULL);
    HNETWORK network = OpenClusterNetwork(c, L"Cluster Network 1");
    const HANDLE handles[] = {node,
                              ClusterNodeOpenEnum(node, CLUSTER_NODE_ENUM_ALL),
                              ClusterGroupOpenEnum(group, CLUSTER_GROUP_ENUM_ALL),
                              ClusterResourceOpenEnum(resource, CLUSTER_RESOURCE_ENUM_ALL),
                              ClusterNetworkOpenEnum(network, CLUSTER_NETWORK_ENUM_ALL),
                              ClusterResourceTypeOpenEnum(c, L"Physical Disk", 1),
                              network,
                              OpenClusterNetInterface(c, L"node1 - lo"),
                              GetClusterKey(c, KEY_READ),
                              ClusterOpenEnum(c, CLUSTER_ENUM_ALL),
                              start_thread(nothing, NULL)};
    assert_ok(DeleteClusterResource(resource));
    assert_ok(DeleteClusterGroup(group));
    assert_true(CloseHandle(resource));
    assert_true(CloseHandle(group));
    for (size_t i = 0; i < ARRAY_SIZE(handles); i++) {
        assert_non_null(handles[i]);
        assert_true(CloseHandle(handles[i]));
        assert_fails(CloseHandle(handles[i]), ERROR_INVALID_HANDLE);
    }
    assert_fails(CloseClusterNode(node), ERROR_INVALID_HANDLE);

    /* As CloseCluster does it: ports get the event, and what was opened through it is closed. */
    HNODE left = OpenClusterNode(c, NULL);
    assert_true(CloseHandle(c));
    assert_fails(CloseHandle(left), ERROR_INVALID_HANDLE);
    DWORD_PTR key = 0;
    DWORD filter = 0;
    assert_ok(GetClusterNotify(port, &key, &filter, NULL, NULL, 20000));
    assert_int_equal(filter, CLUSTER_CHANGE_HANDLE_CLOSE);
    assert_true(CloseHandle(event)); /* it is the port's, and stays */
    assert_int_equal(WaitForSingleObject(event, 0), WAIT_TIMEOUT);
    assert_true(CloseHandle(port));
    assert_int_equal(WaitForSingleObject(event, 0), WAIT_FAILED);
}

/* Programs open the cluster for each event; some close it by CloseHandle, and some never do. */
static void a_cluster_handle_for_each_event(void **state)
{
    CloseClusterNotifyPort(CreateClusterNotifyPort(INVALID_HANDLE_VALUE, cluster, 1, 0));
    size_t before = count_descriptors();
    HCLUSTER left[1000];
    for (int i = 0; i < 1000; i++) {
        left[i] = OpenCluster(NULL);
        assert_non_null(left[i]);
        HCHANGE port =
            CreateClusterNotifyPort(INVALID_HANDLE_VALUE, left[i], CLUSTER_CHANGE_GROUP_STATE, 0);
        assert_non_null(port);
        assert_true(CloseClusterNotifyPort(port));
        if (i % 2 == 0)
            assert_true(CloseHandle(left[i]));
    }
    /* The thread that watches the connection has a copy of its descriptor, but not at each moment. */
    assert_in_range(count_descriptors(), before - 1, before + 1);
    for (int i = 1; i < 1000; i += 2)
        assert_true(CloseCluster(left[i]));
}

static void *open_and_close(void *context)
{
    for (int i = 0; i < 50; i++) {
        HCLUSTER c = OpenCluster(NULL);
        HNODE node = OpenClusterNode(c, NULL);
        HCHANGE port =
            i % 5 ? NULL : CreateClusterNotifyPort(INVALID_HANDLE_VALUE, c, CLUSTER_CHANGE_ALL, 0);
        if (GetClusterNodeState(node) != ClusterNodeUp || (i % 5 == 0 && !port))
            abort();
        CloseHandle(c);
        CloseClusterNotifyPort(port);
    }
    return NULL;
}

/* The last handle of a connection is closed while other threads open theirs. */
static void threads_share_connections(void **state)
{
    CloseCluster(cluster);
    pthread_t threads[4];
    for (int i = 0; i < 4; i++)
        threads[i] = start_pthread(open_and_close, NULL);
    for (int i = 0; i < 4; i++)
        join_pthread(threads[i]);
    cluster = OpenCluster(NULL);
    assert_non_null(cluster);
}

/* A connection is shared between calls of one user only. */
static void a_program_that_changes_its_user(void **state)
{
    skip_unless_root();
    assert_int_equal(seteuid(65534), 0);
    HCLUSTER refused = OpenCluster(NULL);
    DWORD error = GetLastError();
    assert_int_equal(seteuid(0), 0);
    assert_null(refused);
    assert_int_equal(error, ERROR_ACCESS_DENIED);
    HCLUSTER allowed = OpenCluster(NULL);
    assert_non_null(allowed);
    size_t before = count_descriptors();
    gid_t groups[64], other = 65534;
    int count = getgroups(64, groups);
    assert_int_equal(setgroups(1, &other), 0);
    HCLUSTER second = OpenCluster(NULL);
    assert_non_null(second);
    assert_true(count_descriptors() > before); /* another connection */
    assert_int_equal(setgroups((size_t)count, groups), 0);
    CloseCluster(second);
    CloseCluster(allowed);
}

/* With any number of descriptors left, what fails says so. */
static void no_descriptor_is_left(void **state)
{
    struct rlimit limit;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    CloseCluster(cluster);
    int next = dup(0);
    assert_true(next > 0);
    close(next);
    unsigned failures = 0;
    for (rlim_t more = 0; failures == more; more++) {
        const struct rlimit low = {(rlim_t)next + more, limit.rlim_max};
        HANDLE event = NULL;
        HCHANGE port = NULL;
        assert_int_equal(setrlimit(RLIMIT_NOFILE, &low), 0);
        HCLUSTER c = OpenCluster(NULL);
        DWORD error = c ? ERROR_SUCCESS : GetLastError();
        if (c) {
            port = CreateClusterNotifyPort(INVALID_HANDLE_VALUE, c, CLUSTER_CHANGE_GROUP_STATE, 0);
            error = port ? GetNotifyEventHandle(port, &event) : GetLastError();
        }
        assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
        assert_true(error == ERROR_SUCCESS || error == ERROR_TOO_MANY_OPEN_FILES);
        failures += error != ERROR_SUCCESS;
        CloseClusterNotifyPort(port);
        CloseCluster(c);
    }
    assert_true(failures > 3);
    cluster = OpenCluster(NULL);
    assert_non_null(cluster);
}

#define SHARED_ROUNDS 30

static pthread_barrier_t together;

static void *open_and_close_together(void *shared)
{
    for (int i = 0; i < SHARED_ROUNDS; i++) {
        pthread_barrier_wait(&together);
        HNODE node = OpenClusterNode(shared, NULL);
        HKEY key = GetClusterKey(shared, KEY_READ);
        HCHANGE port = CreateClusterNotifyPort(INVALID_HANDLE_VALUE, INVALID_HANDLE_VALUE, 0, 0);
        pthread_barrier_wait(&together);
        if (RegisterClusterNotify(port, CLUSTER_CHANGE_HANDLE_CLOSE, node, 1) != ERROR_SUCCESS ||
            GetNotifyEventHandle(port, &(HANDLE){NULL}) != ERROR_SUCCESS)
            abort();
        pthread_barrier_wait(&together);
        if (ClusterRegCloseKey(key) != ERROR_SUCCESS)
            abort();
        pthread_barrier_wait(&together);
        if (!CloseClusterNode(node))
            abort();
        pthread_barrier_wait(&together);
        if (!CloseClusterNotifyPort(port))
            abort();
    }
    return NULL;
}

/* Each step begins in all threads at once, so that only its own locks order them, and ThreadSanitizer misses none. */
static void threads_change_the_same_lists(void **state)
{
    HCLUSTER shared = OpenCluster(NULL);
    HNODE oldest = OpenClusterNode(shared, NULL);
    pthread_t threads[3];
    pthread_barrier_init(&together, NULL, 3);
    for (int i = 0; i < 3; i++)
        threads[i] = start_pthread(open_and_close_together, shared);
    for (int i = 0; i < 3; i++)
        join_pthread(threads[i]);
    pthread_barrier_destroy(&together);
    assert_true(CloseCluster(shared));
    assert_fails(CloseClusterNode(oldest), ERROR_INVALID_HANDLE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(another_cluster_handle),
        cmocka_unit_test(closing_the_cluster_closes_all),
        cmocka_unit_test(closing_under_use),
        cmocka_unit_test(closing_under_opening),
        cmocka_unit_test(threads_change_the_same_lists),
        cmocka_unit_test(threads_share_a_batch_port),
        cmocka_unit_test(last_error_is_the_threads_own),
        cmocka_unit_test(errno_is_the_last_error),
        cmocka_unit_test(close_handle_closes_every_kind),
        cmocka_unit_test(a_cluster_handle_for_each_event),
        cmocka_unit_test(threads_share_connections),
        cmocka_unit_test(a_program_that_changes_its_user),
        cmocka_unit_test(no_descriptor_is_left),
    };
    return cmocka_run_group_tests(tests, cluster_setup_with_network, cluster_teardown);
}
