/* SPDX-License-Identifier: MIT */
#include "fixture.h"
#include "support/count.h"

#include <malloc.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>

extern char **environ;

/* Where there is a sanitizer, its heap is the one that counts. */
size_t __sanitizer_get_current_allocated_bytes(void) __attribute__((weak));

/* ---- the observer ---- */

static void read_line(int fd, const char *wanted)
{
    char line[64];
    size_t at = 0;
    while (at < sizeof(line) - 1 && read(fd, line + at, 1) == 1 && line[at] != '\n')
        at++;
    line[at] = '\0';
    assert_string_equal(line, wanted);
}

static void start_observer(struct fixture *s)
{
    const char *path = built_path("tests/system/badinput/badinput_observer");
    char *const argv[] = {(char *)path, NULL};
    posix_spawn_file_actions_t actions;
    int ends[2];
    assert_int_equal(pipe(ends), 0);
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO);
    posix_spawn_file_actions_addclose(&actions, ends[0]);
    assert_int_equal(posix_spawn(&s->observer, path, &actions, NULL, argv, environ), 0);
    posix_spawn_file_actions_destroy(&actions);
    close(ends[1]);
    s->observer_output = ends[0];
    read_line(s->observer_output, "ready");
}

static void stop_observer(struct fixture *s)
{
    int status = 0;
    assert_ok(ClusterRegSetValue(s->key, L"end", REG_BINARY, NULL, 0));
    read_line(s->observer_output, "all was delivered");
    assert_int_equal(waitpid(s->observer, &status, 0), s->observer);
    assert_int_equal(status, 0);
    close(s->observer_output);
}

void fixture_mark(struct fixture *s)
{
    static uint32_t count;
    count++;
    set_dword(s->key, L"mark", count);
}

/* ---- handles ---- */

bool kind_takes(enum kind wanted, enum kind given)
{
    switch (wanted) {
    case KIND_PORT_ANY:
        return given == KIND_PORT_V1 || given == KIND_PORT_V2 || given == KIND_PORT_CLUSPORT;
    case KIND_PORT_OR_STATE_PORT:
        return given == KIND_STATE_PORT || kind_takes(KIND_PORT_ANY, given);
    case KIND_PORT_V1_OR_NEW:
        return given == KIND_PORT_V1;
    case KIND_PORT_V2_OR_NEW:
        return given == KIND_PORT_V2;
    case KIND_CLUSTER_OR_NONE:
        return given == KIND_CLUSTER;
    case KIND_THREAD_OR_EVENT:
        return given == KIND_THREAD || given == KIND_EVENT || given == KIND_SYNC;
    case KIND_REQUESTED:
        return given == KIND_GROUP || given == KIND_RESOURCE || given == KIND_NODE;
    case KIND_CHANGED:
        return given == KIND_CLUSTER || kind_takes(KIND_REQUESTED, given);
    case KIND_ANY:
        return true;
    default:
        return wanted == given;
    }
}

void *good_handle(const struct fixture *s, enum kind kind)
{
    if (kind == KIND_REQUESTED || kind == KIND_CHANGED) /* the request has to fit the object */
        kind = KIND_GROUP;
    for (size_t i = 0; i < s->live_count; i++)
        if (kind_takes(kind, s->live[i].kind) && !s->live[i].other)
            return s->live[i].word;
    fail_msg("no handle of kind %d", (int)kind);
    return NULL;
}

bool is_live(const struct fixture *s, const void *word)
{
    for (size_t i = 0; i < s->live_count; i++)
        if (s->live[i].word == word)
            return true;
    return false;
}

static void *keep_as(struct fixture *s, enum kind kind, void *word, bool other)
{
    assert_non_null(word);
    assert_true(s->live_count < MAX_LIVE);
    s->live[s->live_count++] = (struct live){word, kind, other};
    return word;
}

static void *keep(struct fixture *s, enum kind kind, void *word)
{
    return keep_as(s, kind, word, false);
}

static void was(struct fixture *s, void *word)
{
    assert_non_null(word);
    s->stale[s->stale_count++] = word;
}

static void open_objects(struct fixture *s)
{
    HCLUSTER c = cluster;
    keep(s, KIND_CLUSTER, c);
    keep(s, KIND_NODE, OpenClusterNode(c, L"node1"));
    s->group = keep(s, KIND_GROUP, CreateClusterGroup(c, L"stage"));
    s->resource = keep(s, KIND_RESOURCE,
                       CreateClusterResource(s->group, L"stage", L"ocf:heartbeat:Dummy", 0));
    keep(s, KIND_GROUPSET, CreateClusterGroupSet(c, L"stage"));
    keep(s, KIND_NETWORK, OpenClusterNetwork(c, L"Cluster Network 1"));
    keep(s, KIND_NETINTERFACE, OpenClusterNetInterface(c, L"node1 - lo"));
    s->root = GetClusterKey(c, KEY_ALL_ACCESS);
    s->key = keep(s, KIND_KEY, make_key(s->root, L"stage"));
    keep(s, KIND_KEY, s->root);
    static const WCHAR text[] = L"a text";
    assert_ok(ClusterRegSetValue(s->key, L"text", REG_SZ, (const BYTE *)text, sizeof(text)));
    ClusterRegCloseKey(make_key(s->key, L"sub"));
}

static void open_enumerations(struct fixture *s)
{
    keep(s, KIND_CLUSTER_ENUM, ClusterOpenEnum(cluster, CLUSTER_ENUM_ALL));
    keep(s, KIND_NODE_ENUM, ClusterNodeOpenEnum(good_handle(s, KIND_NODE), CLUSTER_NODE_ENUM_ALL));
    keep(s, KIND_GROUP_ENUM, ClusterGroupOpenEnum(s->group, CLUSTER_GROUP_ENUM_ALL));
    keep(s, KIND_RESOURCE_ENUM, ClusterResourceOpenEnum(s->resource, CLUSTER_RESOURCE_ENUM_ALL));
    keep(s, KIND_TYPE_ENUM,
         ClusterResourceTypeOpenEnum(cluster, L"Physical Disk", CLUSTER_RESOURCE_TYPE_ENUM_ALL));
    keep(s, KIND_NETWORK_ENUM,
         ClusterNetworkOpenEnum(good_handle(s, KIND_NETWORK), CLUSTER_NETWORK_ENUM_ALL));
    keep(s, KIND_GROUPSET_ENUM, ClusterGroupSetOpenEnum(cluster));
    keep(s, KIND_CLUSTER_ENUM_EX, ClusterOpenEnumEx(cluster, CLUSTER_ENUM_ALL, NULL));
    keep(s, KIND_NODE_ENUM_EX,
         ClusterNodeOpenEnumEx(good_handle(s, KIND_NODE), CLUSTER_NODE_ENUM_ALL, NULL));
    keep(s, KIND_GROUP_ENUM_EX, ClusterGroupOpenEnumEx(cluster, NULL, 0, NULL, 0, 0));
    keep(s, KIND_RESOURCE_ENUM_EX, ClusterResourceOpenEnumEx(cluster, NULL, 0, NULL, 0, 0));
}

static DWORD WINAPI nothing(LPVOID unused)
{
    return 0;
}

static void open_ports(struct fixture *s)
{
    HCHANGE own = NULL;
    HANDLE event = NULL;
    keep(s, KIND_PORT_V1,
         CreateClusterNotifyPort(INVALID_HANDLE_VALUE, cluster, CLUSTER_CHANGE_GROUP_STATE, 1));
    keep(s, KIND_PORT_V2, CreateClusterNotifyPortV2(INVALID_HANDLE_VALUE, cluster, NULL, 0, 1));
    assert_ok(ClusportCreatePort(cluster, NULL, 0, NULL, &own));
    keep(s, KIND_PORT_CLUSPORT, own);
    const CLUSPORT_QUERY nodes = {.cbSize = sizeof(nodes),
                                  .dwTypes = CLUSPORT_TYPE_BIT(CLUSTER_OBJECT_TYPE_NODE),
                                  .pdwParts = &(DWORD){ClusportPartName},
                                  .cParts = 1};
    assert_ok(ClusportCreateStatePort(cluster, &nodes, NULL, &own));
    keep(s, KIND_STATE_PORT, own);
    for (size_t i = 0, ports = s->live_count; i < ports; i++) {
        if (!kind_takes(KIND_PORT_OR_STATE_PORT, s->live[i].kind))
            continue;
        assert_ok(GetNotifyEventHandle(s->live[i].word, &event));
        keep(s, KIND_EVENT, event);
    }
    keep(s, KIND_THREAD, start_thread(nothing, NULL));
    assert_int_equal(WaitForSingleObject(good_handle(s, KIND_THREAD), INFINITE), WAIT_OBJECT_0);
}

static void open_batches(struct fixture *s)
{
    HREGBATCH batch = NULL;
    HREGREADBATCH reads = NULL;
    HREGREADBATCHREPLY reply = NULL;
    HREGBATCHPORT port = NULL;
    HREGBATCHNOTIFICATION notification = NULL;
    assert_ok(ClusterRegCreateBatchNotifyPort(s->key, &port));
    keep(s, KIND_BATCH_PORT, port);
    assert_ok(ClusterRegCreateBatch(s->key, &batch));
    assert_ok(ClusterRegBatchAddCommand(batch, CLUSREG_SET_VALUE, L"batch", REG_BINARY, NULL, 0));
    assert_ok(ClusterRegCloseBatch(batch, TRUE, NULL));
    was(s, batch);
    assert_ok(ClusterRegGetBatchNotification(port, &notification));
    keep(s, KIND_BATCH_NOTIFICATION, notification);
    assert_ok(ClusterRegCreateBatch(s->key, &batch));
    keep(s, KIND_BATCH, batch);
    assert_ok(ClusterRegCreateReadBatch(s->key, &reads));
    assert_ok(ClusterRegCloseReadBatch(reads, &reply));
    was(s, reads);
    keep(s, KIND_READ_BATCH_REPLY, reply);
    assert_ok(ClusterRegCreateReadBatch(s->key, &reads));
    keep(s, KIND_READ_BATCH, reads);
}

/* The same objects in another cluster. */
static void open_others(struct fixture *s)
{
    static const char *const args[] = {"--networks", "lo", NULL};
    s->other_service = service_start(args);
    HCLUSTER c = s->other_cluster = OpenCluster(NULL);
    service_select(service);
    HGROUP group = CreateClusterGroup(c, L"stage");
    keep_as(s, KIND_CLUSTER, c, true);
    keep_as(s, KIND_NODE, OpenClusterNode(c, L"node1"), true);
    keep_as(s, KIND_GROUP, group, true);
    keep_as(s, KIND_RESOURCE, CreateClusterResource(group, L"stage", L"ocf:heartbeat:Dummy", 0),
            true);
    keep_as(s, KIND_GROUPSET, CreateClusterGroupSet(c, L"stage"), true);
    keep_as(s, KIND_NETWORK, OpenClusterNetwork(c, L"Cluster Network 1"), true);
    keep_as(s, KIND_NETINTERFACE, OpenClusterNetInterface(c, L"node1 - lo"), true);
    keep_as(s, KIND_KEY, GetClusterKey(c, KEY_READ), true);
}

/* One of each kind, closed in different ways. */
static void make_stale(struct fixture *s)
{
    HCLUSTER c = OpenCluster(NULL);
    was(s, c);
    was(s, OpenClusterNode(c, NULL));
    was(s, OpenClusterGroup(c, L"stage"));
    was(s, OpenClusterResource(c, L"stage"));
    was(s, OpenClusterGroupSet(c, L"stage"));
    was(s, OpenClusterNetwork(c, L"Cluster Network 1"));
    was(s, OpenClusterNetInterface(c, L"node1 - lo"));
    was(s, GetClusterKey(c, KEY_READ));
    CloseCluster(c);
    HCLUSENUM e = ClusterOpenEnum(cluster, CLUSTER_ENUM_ALL);
    was(s, e);
    assert_ok(ClusterCloseEnum(e));
    HGROUPENUMEX items = ClusterGroupOpenEnumEx(cluster, NULL, 0, NULL, 0, 0);
    was(s, items);
    assert_ok(ClusterGroupCloseEnumEx(items));
    HCHANGE port = CreateClusterNotifyPort(INVALID_HANDLE_VALUE, cluster, 0, 0);
    HANDLE event = NULL;
    assert_ok(GetNotifyEventHandle(port, &event));
    was(s, port);
    was(s, event);
    assert_true(CloseClusterNotifyPort(port));
    HANDLE thread = start_thread(nothing, NULL);
    was(s, thread);
    assert_true(CloseHandle(thread));
}

/* ---- start and stop ---- */

int fixture_setup(void **state)
{
    struct fixture *s = calloc(1, sizeof(*s));
    assert_non_null(s);
    cluster_setup_with_network(state);
    open_objects(s);
    start_observer(s);
    open_enumerations(s);
    open_ports(s);
    open_batches(s); /* its hidden port must differ in two bits from those before */
    keep(s, KIND_SYNC, CreateEvent(NULL, TRUE, TRUE, NULL));
    open_others(s);
    make_stale(s);
    *state = s;
    return 0;
}

int fixture_teardown(void **state)
{
    struct fixture *s = *state;
    setenv("CMOCKA_TEST_ABORT", "1", 1); /* cmocka ignores a failure in the teardown of a group */
    stop_observer(s);
    for (size_t i = 0; i < s->live_count; i++)
        if (kind_takes(KIND_PORT_OR_STATE_PORT, s->live[i].kind))
            CloseClusterNotifyPort(s->live[i].word);
    assert_ok(ClusterCloseEnum(good_handle(s, KIND_CLUSTER_ENUM)));
    assert_ok(ClusterNodeCloseEnum(good_handle(s, KIND_NODE_ENUM)));
    assert_ok(ClusterGroupCloseEnum(good_handle(s, KIND_GROUP_ENUM)));
    assert_ok(ClusterResourceCloseEnum(good_handle(s, KIND_RESOURCE_ENUM)));
    assert_ok(ClusterResourceTypeCloseEnum(good_handle(s, KIND_TYPE_ENUM)));
    assert_ok(ClusterNetworkCloseEnum(good_handle(s, KIND_NETWORK_ENUM)));
    HREGREADBATCHREPLY reply = NULL;
    assert_ok(ClusterRegCloseBatch(good_handle(s, KIND_BATCH), TRUE, NULL));
    assert_ok(ClusterRegBatchCloseNotification(good_handle(s, KIND_BATCH_NOTIFICATION)));
    assert_ok(ClusterRegCloseBatchNotifyPort(good_handle(s, KIND_BATCH_PORT)));
    assert_ok(ClusterRegCloseReadBatch(good_handle(s, KIND_READ_BATCH), &reply));
    assert_ok(ClusterRegCloseReadBatchReply(reply));
    assert_ok(ClusterRegCloseReadBatchReply(good_handle(s, KIND_READ_BATCH_REPLY)));
    assert_ok(ClusterGroupSetCloseEnum(good_handle(s, KIND_GROUPSET_ENUM)));
    assert_ok(ClusterCloseEnumEx(good_handle(s, KIND_CLUSTER_ENUM_EX)));
    assert_ok(ClusterNodeCloseEnumEx(good_handle(s, KIND_NODE_ENUM_EX)));
    assert_ok(ClusterGroupCloseEnumEx(good_handle(s, KIND_GROUP_ENUM_EX)));
    assert_ok(ClusterResourceCloseEnumEx(good_handle(s, KIND_RESOURCE_ENUM_EX)));
    assert_true(CloseHandle(good_handle(s, KIND_THREAD)));
    assert_true(CloseHandle(good_handle(s, KIND_SYNC)));
    CloseCluster(s->other_cluster);
    expect_no_connection(s->other_service);
    service_stop(s->other_service);
    cluster_stop();
    free(s);
    return 0;
}

/* ---- holdings ---- */

struct holdings holdings_now(void)
{
    struct holdings h = {.descriptors = count_paths("/proc/self/fd/*"),
                         .threads = count_paths("/proc/self/task/*")};
    h.bytes = __sanitizer_get_current_allocated_bytes ? __sanitizer_get_current_allocated_bytes()
                                                      : mallinfo2().uordblks;
    return h;
}
