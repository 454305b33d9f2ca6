/* SPDX-License-Identifier: MIT */
#include <stdatomic.h>
#include <wchar.h>

#include "support/events.h"

/* These test the additions of clusport.h: revisions, actor and time, resuming, snapshots, a descriptor, lists. */

/* ---- what a notification contains ---- */

static void assert_is_ours(const CLUSPORT_NOTIFICATION *n)
{
    char program[32] = "";
    FILE *f = fopen("/proc/self/comm", "re");

    assert_non_null(f);
    assert_int_equal(fscanf(f, "%31s", program), 1);
    fclose(f);
    assert_wide_equal(n->pszActorNode, L"node1");
    assert_wide_equal(n->pszActorProgram,
                      wide(service_is_remote() ? "alice@CLUSTER.TEST" : program));
    assert_int_equal(n->dwActorUid, service_is_remote() ? UINT32_MAX : getuid());
    assert_int_equal(n->dwActorPid, service_is_remote() ? 0 : getpid());
    assert_string_equal(n->pszReason, "request");
}

static void test_notification(void **state)
{
    ULONGLONG before = last_revision();
    HCHANGE port = watch_kinds("group.*,resource.state,resource.added", NULL, NULL);
    const int64_t began = clock_now_ns(CLOCK_REALTIME);
    HGROUP group = make_group(L"Group");
    LPCWSTR id = id_of_group(group);
    ULONGLONG after = last_revision();
    assert_true(after == before + 1);

    const CLUSPORT_NOTIFICATION *n = expect_kind(port, "group.added", L"Group");
    assert_int_equal(n->cbSize, sizeof *n);
    assert_true(n->ullRevision == after);
    assert_true(n->ullTransaction == after);
    assert_true(n->fLast);
    assert_false(n->fInitial);
    assert_int_equal(n->dwFlag, CLUSTER_CHANGE_GROUP_ADDED);
    assert_int_equal(n->dwObjectType, CLUSTER_OBJECT_TYPE_CLUSTER);
    assert_int_equal(n->llFlag, CLUSTER_CHANGE_CLUSTER_GROUP_ADDED_V2);
    assert_string_equal(n->pszObject, "group");
    assert_wide_equal(n->pszObjectId, id);
    assert_wide_equal(n->pszParentId, L"1");
    assert_wide_equal(n->pszNodeId, L"1");
    assert_in_range(n->llTime, began, clock_now_ns(CLOCK_REALTIME));
    assert_int_equal(n->ullLostFirst + n->ullLostLast + n->ullLostCount, 0);
    assert_is_ours(n);

    /* One transaction adds the resource, and makes its group gain it. */
    HRESOURCE r = make_resource(group, L"r", L"Dummy");
    n = expect_kind(port, "resource.added", L"r");
    ULONGLONG first = n->ullRevision;
    assert_false(n->fLast);
    assert_wide_equal(n->pszTypeName, L"Dummy");
    assert_wide_equal(n->pszParentId, id);
    n = expect_kind(port, "group.resource-gained", L"Group");
    assert_true(n->ullTransaction == first && n->ullRevision == first + 1 && n->fLast);
    assert_int_equal(n->NewValue.dwKind, ClusportValueText);
    assert_wide_equal(n->NewValue.pData, id_of_resource(r));

    struct property p = text_property(L"Description", L"told");
    assert_ok(control_set(group, CLUSCTL_GROUP_SET_COMMON_PROPERTIES, p));
    n = expect_kind(port, "group.common-property", L"Group");
    assert_int_equal(n->NewValue.dwKind, ClusportValueProperties);
    assert_int_equal(n->NewValue.cbData, p.size);
    assert_memory_equal(n->NewValue.pData, p.data, p.size);
    p = text_property(L"Description", L"");
    assert_int_equal(n->OldValue.cbData, p.size);
    assert_memory_equal(n->OldValue.pData, p.data, p.size);
    assert_int_equal(n->dwOldState, (DWORD)-1);
    remove_with_group(r, group);
}

static void test_states(void **state)
{
    HGROUP group = make_group(L"Group");
    HRESOURCE r = make_resource(group, L"r", L"Dummy");
    HCHANGE port = watch_kinds("resource.state", NULL, NULL);
    static const DWORD states[] = {
        ClusterResourceOffline,        ClusterResourceOnlinePending, ClusterResourceOnline,
        ClusterResourceOfflinePending, ClusterResourceOffline,
    };

    online_and_wait(r);
    offline_and_wait(r);
    for (size_t i = 0; i < 4; i++) {
        const CLUSPORT_NOTIFICATION *n = expect_kind(port, "resource.state", L"r");
        assert_int_equal(n->dwOldState, states[i]);
        assert_int_equal(n->dwNewState, states[i + 1]);
        assert_string_equal(n->pszReason, "request");
        if (i % 2 == 0) /* what the agent answered is the service's own */
            assert_is_ours(n);
    }
    assert_int_equal(FailClusterResource(r), ERROR_INVALID_STATE);
    expect_no_notification(port);
    remove_with_group(r, group);
}

static void test_registry_values(void **state)
{
    HKEY root = open_root_key();
    static const WCHAR data[] = L"some text";

    HKEY key = make_key(root, L"Key");
    HCHANGE port = watch_kinds("registry.*", key, NULL);
    assert_ok(ClusterRegSetValue(root, L"v", REG_SZ, (const BYTE *)data, sizeof data));
    assert_ok(ClusterRegSetValue(key, L"v", REG_SZ, (const BYTE *)data, sizeof data));
    assert_ok(ClusterRegDeleteValue(key, L"v"));
    const CLUSPORT_NOTIFICATION *n = expect_kind(port, "registry.value", L"Key");
    assert_wide_equal(n->pszParentId, L"v");
    assert_int_equal(n->OldValue.dwKind, ClusportValueNone);
    assert_int_equal(n->NewValue.dwKind, ClusportValueRegistry);
    assert_int_equal(n->NewValue.dwNumber, REG_SZ);
    assert_int_equal(n->NewValue.cbData, sizeof data);
    assert_memory_equal(n->NewValue.pData, data, sizeof data);
    n = expect_kind(port, "registry.value", L"Key");
    assert_int_equal(n->NewValue.dwKind, ClusportValueNone);
    assert_memory_equal(n->OldValue.pData, data, sizeof data);
    expect_no_notification(port);
}

/* Any port: the same event as version 1 would have given. */
static void test_on_a_version_1_port(void **state)
{
    HCHANGE port = watch(CLUSTER_CHANGE_GROUP_ADDED | CLUSTER_CHANGE_GROUP_DELETED, 9);

    remove_group(make_group(L"g"));
    const CLUSPORT_NOTIFICATION *n = expect_kind(port, "group.added", L"g");
    assert_int_equal(n->dwFlag, CLUSTER_CHANGE_GROUP_ADDED);
    assert_true(n->dwKey == 9);
    expect_event(port, CLUSTER_CHANGE_GROUP_DELETED, 9, L"g");
    assert_true(CloseClusterNotifyPort(port));

    port = watch_kinds("*", NULL, NULL);
    assert_int_equal(take_event(port, 0), ERROR_INVALID_HANDLE);
    assert_int_equal(RegisterClusterNotify(port, CLUSTER_CHANGE_CLUSTER_PROPERTY, cluster, 1),
                     ERROR_INVALID_HANDLE);
}

/* ---- the descriptor ---- */

static void test_descriptor(void **state)
{
    HCHANGE port = watch_kinds("group.added,group.deleted", NULL, NULL);
    int fd = -1, again = -1;

    assert_int_equal(ClusportGetFd(port, NULL), ERROR_INVALID_PARAMETER);
    assert_int_equal(ClusportGetFd(NULL, &fd), ERROR_INVALID_HANDLE);
    assert_ok(ClusportGetFd(port, &fd));
    assert_ok(ClusportGetFd(port, &again));
    assert_int_equal(fd, again);
    for (int i = 0; i < 20; i++) {
        assert_false(is_readable(fd, 0));
        HGROUP group = make_group(L"g");
        assert_ok(SetClusterGroupName(group, L"not asked for"));
        remove_group(group);
        assert_true(is_readable(fd, EVENT_WAIT_MS));
        expect_kind(port, "group.added", L"g");
        assert_true(is_readable(fd, 0));
        expect_kind(port, "group.deleted", L"not asked for");
        assert_false(is_readable(fd, 0));
    }
    /* Over a restart too. */
    service_restart(service);
    assert_false(is_readable(fd, 0));
    remove_group(make_group(L"g"));
    assert_true(is_readable(fd, EVENT_WAIT_MS));
    expect_kind(port, "group.added", L"g");
    expect_kind(port, "group.deleted", L"g");
    assert_false(is_readable(fd, 0));
    assert_true(CloseClusterNotifyPort(port));
    assert_int_equal(ClusportGetFd(port, &fd), ERROR_INVALID_HANDLE);
}

/* ---- since a revision ---- */

static void test_since(void **state)
{
    CLUSPORT_OPTIONS options = {.cbSize = sizeof options, .fSince = TRUE};
    CLUSPORT_FILTER filter = {.cbSize = sizeof filter};

    options.ullSince = last_revision();
    HGROUP group = make_group(L"one");
    assert_ok(SetClusterGroupName(group, L"two"));
    remove_group(group);
    HCHANGE port = watch_kinds("group.*", NULL, &options);
    const CLUSPORT_NOTIFICATION *n = expect_kind(port, "group.added", L"one");
    assert_true(n->ullRevision == options.ullSince + 1);
    options.ullSince = n->ullRevision;
    assert_true(CloseClusterNotifyPort(port));

    /* From there on: out of the shared memory, and out of the journal, since a service that was
     * started again has an empty memory. */
    for (int i = 0; i < 2; i++) {
        port = watch_kinds("group.*", NULL, &options);
        expect_kind(port, "group.common-property", L"two");
        expect_kind(port, "group.deleted", L"two");
        expect_no_notification(port);
        assert_true(CloseClusterNotifyPort(port));
        service_restart(service);
    }
    port = watch_kinds("group.added,group.deleted", NULL, &options);
    remove_group(make_group(L"three"));
    expect_kind(port, "group.deleted", L"two");
    expect_kind(port, "group.added", L"three");
    expect_kind(port, "group.deleted", L"three");
    assert_true(CloseClusterNotifyPort(port));

    options.ullSince += 1000; /* lies ahead */
    assert_int_equal(ClusportCreatePort(cluster, &filter, 1, &options, &port),
                     ERROR_INVALID_PARAMETER);
}

/* From the beginning: the log has the cluster's whole history, without a gap. */
static void test_from_the_beginning(void **state)
{
    CLUSPORT_OPTIONS options = {.cbSize = sizeof options, .fSince = TRUE};
    ULONGLONG revision = 0;
    HCHANGE port = watch_kinds(NULL, NULL, &options);

    ULONGLONG last = last_revision();
    while (revision < last) {
        const CLUSPORT_NOTIFICATION *n = next_notification(port);
        assert_true(n->ullRevision == ++revision);
        assert_true(n->ullTransaction <= n->ullRevision);
    }
    expect_no_notification(port);
}

/* ---- snapshot and stream ---- */

#define GROUPS 8

struct worker {
    _Atomic bool stop;
};

/* Groups come and go, in a changing pattern. */
static DWORD WINAPI work(LPVOID parameter)
{
    struct worker *me = parameter;

    for (unsigned i = 0; !me->stop; i++) {
        WCHAR name[16];
        swprintf(name, 16, L"g%u", i * 5 % GROUPS);
        HGROUP group = OpenClusterGroup(cluster, name);
        if (group)
            DeleteClusterGroup(group);
        else
            group = CreateClusterGroup(cluster, name);
        if (!group || !CloseClusterGroup(group))
            return 1;
    }
    return 0;
}

static int group_number(LPCWSTR name)
{
    int number = -1;
    return swscanf(name, L"g%d", &number) == 1 && number < GROUPS ? number : -1;
}

/* A program that begins with a snapshot knows exactly the existing objects, at every moment. */
static void follow(unsigned changes)
{
    CLUSPORT_OPTIONS options = {.fSnapshot = TRUE};
    HCHANGE port = watch_kinds("group.added,group.deleted", NULL, &options);
    bool there[GROUPS] = {false};
    bool streams = false;
    ULONGLONG at = 0;

    while (changes > 0) {
        const CLUSPORT_NOTIFICATION *n = next_notification(port);
        int g = group_number(n->pszName);
        if (n->fInitial) {
            assert_false(streams);
            assert_true(at == 0 || n->ullRevision == at);
        } else {
            assert_true(n->ullRevision > at);
            streams = true;
            changes--;
        }
        at = n->ullRevision;
        if (g >= 0) {
            bool comes = n->fInitial || n->dwFlag == CLUSTER_CHANGE_GROUP_ADDED;
            assert_int_equal(there[g], !comes);
            there[g] = comes;
        }
    }
    assert_true(CloseClusterNotifyPort(port));
}

static void test_snapshot_and_stream(void **state)
{
    struct worker worker = {0};
    HANDLE thread = start_thread(work, &worker);

    for (int i = 0; i < 40; i++)
        follow(10);
    worker.stop = true;
    assert_int_equal(join_thread(thread), 0);
}

static void test_each_filter_gets_its_own_part_of_a_snapshot(void **state)
{
    const CLUSPORT_OPTIONS options = {.cbSize = sizeof(options), .fSnapshot = TRUE};
    HGROUP group = make_group(L"Group");
    HRESOURCE a = make_resource(group, L"a", L"Dummy"), b = make_resource(group, L"b", L"Dummy");
    const CLUSPORT_FILTER filters[] = {
        {sizeof(*filters), "resource.owner-group,resource.state,group.added", .hObject = b},
        {sizeof(*filters), "resource.state", .dwKey = 1},
        {sizeof(*filters), "resource.dependents", .hObject = a, .dwKey = 2}};
    HCHANGE port;

    assert_ok(ClusportCreatePort(cluster, filters, ARRAY_SIZE(filters), &options, &port));
    assert_int_equal(expect_kind(port, "resource.added", L"a")->dwKey, 1);
    assert_int_equal(expect_kind(port, "resource.added", L"b")->dwKey, 0);
    assert_int_equal(expect_kind(port, "resource.added", L"b")->dwKey, 1);
    assert_int_equal(expect_kind(port, "resource.dependents", L"a")->dwKey, 2);
    const CLUSPORT_NOTIFICATION *n = expect_kind(port, "resource.owner-group", L"b");
    assert_true(n->fInitial && n->dwKey == 0 && n->OldValue.dwKind == ClusportValueNone);
    assert_wide_equal(n->NewValue.pData, n->pszParentId);
    expect_no_notification(port);
    assert_true(CloseClusterNotifyPort(port));
}

static void test_snapshot(void **state)
{
    CLUSPORT_OPTIONS options = {.fSnapshot = TRUE};
    HGROUP group = make_group(L"Group");
    HRESOURCE r = make_resource(group, L"r", L"Dummy");

    online_and_wait(r);
    HCHANGE port = watch_kinds("resource.state,node.state", NULL, &options);
    bool node = false, resource = false;
    for (int i = 0; i < 2; i++) {
        const CLUSPORT_NOTIFICATION *n = next_notification(port);
        assert_true(n->fInitial);
        if (strcmp(n->pszObject, "node") == 0) {
            node = true;
            assert_int_equal(n->dwNewState, ClusterNodeUp);
        } else {
            resource = true;
            assert_string_equal(n->pszObject, "resource");
            assert_wide_equal(n->pszName, L"r");
            assert_int_equal(n->dwNewState, ClusterResourceOnline);
        }
    }
    assert_true(node && resource);
    expect_no_notification(port);
    assert_int_equal(OfflineClusterResource(r), ERROR_IO_PENDING);
    const CLUSPORT_NOTIFICATION *n = expect_kind(port, "resource.state", L"r");
    assert_false(n->fInitial);
    remove_with_group(r, group);
}

/* ---- lists ---- */

static void test_ports(void **state)
{
    skip_if_remote("the service lists only the ports of its own machine");
    CLUSPORT_PORT *ports = NULL;
    DWORD count = 0, ours = 0;
    HCHANGE v1 = watch(CLUSTER_CHANGE_GROUP_ADDED | CLUSTER_CHANGE_GROUP_STATE, 1);
    HCHANGE own = watch_kinds("group.added", NULL, NULL);

    watch_too(v1, CLUSTER_CHANGE_CLUSTER_PROPERTY, cluster, 2);
    HGROUP group = make_group(L"g");
    expect_event(v1, CLUSTER_CHANGE_GROUP_ADDED, 1, L"g");
    const CLUSPORT_NOTIFICATION *n = expect_kind(own, "group.added", L"g");
    remove_group(group);
    assert_ok(ClusportListPorts(cluster, &ports, &count));
    for (DWORD i = 0; i < count; i++) {
        const CLUSPORT_PORT *p = &ports[i];
        if (p->dwPid != (DWORD)getpid())
            continue;
        ours++;
        assert_int_equal(p->cbSize, sizeof *p);
        assert_int_equal(p->dwUid, getuid());
        assert_int_equal(p->dwWaiting, 0);
        assert_true(p->ullLost == 0);
        assert_non_null(strstr(p->pszProgram, "test_notify"));
        if (p->dwVersion == 1) {
            assert_int_equal(p->dwRegistrations, 2);
            assert_true(p->ullDelivered == 1);
            assert_non_null(strstr(p->pszKinds, "group.added,group.state"));
            assert_int_equal(p->ullId, (uintptr_t)v1);
        } else {
            assert_int_equal(p->dwVersion, 3);
            assert_int_equal(p->dwRegistrations, 1);
            assert_string_equal(p->pszKinds, "group.added");
            assert_true(p->ullPosition == n->ullRevision);
        }
    }
    assert_int_equal(ours, 2);
    ClusportFreePorts(ports);
    assert_true(CloseClusterNotifyPort(v1));
    assert_true(CloseClusterNotifyPort(own));
    assert_ok(ClusportListPorts(cluster, &ports, &count));
    assert_int_equal(count, 0);
    ClusportFreePorts(ports);
    ClusportFreePorts(NULL);
}

static void test_service_info(void **state)
{
    CLUSPORT_SERVICE_INFO info = {.cbSize = sizeof info};

    assert_ok(ClusportGetServiceInfo(cluster, &info));
    ULONGLONG revision = last_revision();
    assert_int_equal(info.dwPid, service_pid(service));
    assert_string_equal(info.szVersion, ClusportVersion());
    assert_string_equal(ClusportVersion(), VERSION);
    assert_wide_equal(info.szClusterName, L"testcluster");
    assert_wide_equal(info.szNodeName, L"node1");
    assert_true(info.ullFirstRevision == 1);
    assert_true(info.ullLastRevision == revision);
    assert_int_equal(strlen(info.szHistory), 16);
    info.cbSize = offsetof(CLUSPORT_SERVICE_INFO, szHistory); /* of a program built with 0.1.0 */
    strcpy(info.szHistory, "its own");
    assert_ok(ClusportGetServiceInfo(cluster, &info));
    assert_string_equal(info.szHistory, "its own");
    info.cbSize = 1;
    assert_int_equal(ClusportGetServiceInfo(cluster, &info), ERROR_INVALID_PARAMETER);
    assert_int_equal(ClusportGetServiceInfo(NULL, &info), ERROR_INVALID_HANDLE);
    assert_int_equal(ClusportGetRevision(cluster, NULL), ERROR_INVALID_PARAMETER);
}

static void test_kinds(void **state)
{
    CLUSPORT_KIND kind;
    DWORD seen = 0, i = 0;
    bool is_ours = false; /* the kinds that Windows lacks come last */

    for (; ClusportEnumKinds(i, &kind) == ERROR_SUCCESS; i++) {
        seen |= kind.dwFlag;
        if (kind.dwFlag == CLUSTER_CHANGE_RESOURCE_ADDED) {
            assert_string_equal(kind.pszName, "resource.added");
            assert_string_equal(kind.pszObject, "resource");
        }
        assert_non_null(strchr(kind.pszName, '.'));
        assert_int_not_equal(kind.dwObjectType, 0);
        is_ours = is_ours || strcmp(kind.pszName, "resource.role") == 0;
        assert_int_equal(kind.llFlag == 0, is_ours);
    }
    assert_int_equal(ClusportEnumKinds(i, &kind), ERROR_NO_MORE_ITEMS);
    assert_int_equal(ClusportEnumKinds(0, NULL), ERROR_INVALID_PARAMETER);
    /* Every flag that is a change: the others are the port's own, or only asked for. */
    assert_int_equal(seen | CLUSTER_CHANGE_REGISTRY_SUBTREE | CLUSTER_CHANGE_CLUSTER_RECONNECT |
                         CLUSTER_CHANGE_CLUSTER_STATE | CLUSTER_CHANGE_HANDLE_CLOSE,
                     CLUSTER_CHANGE_ALL);
}

/* The cluster keeps a reader's place until the program has the reader removed. */
static void test_readers(void **state)
{
    ULONGLONG now = 0, at = 0;
    remove_group(make_group(L"to have some changes"));
    assert_ok(ClusportSync(cluster, &now));
    ULONGLONG older = 0;
    assert_ok(ClusportFindRevision(cluster, INT64_MAX, &older));
    assert_int_equal(older, now);
    assert_true(now > 3);
    assert_int_equal(ClusportSaveReader(cluster, L"audit", 2), ERROR_SHARING_VIOLATION);
    assert_ok(ClusportClaimReader(cluster, L"audit", 1, &at));
    assert_true(at == 1);
    assert_ok(ClusportSaveReader(cluster, L"audit", 2));
    assert_ok(ClusportEndReader(cluster, L"audit", FALSE));
    assert_int_equal(ClusportSaveReader(cluster, L"audit", 3), ERROR_SHARING_VIOLATION);
    assert_ok(ClusportClaimReader(cluster, L"audit", 1, &at));
    assert_true(at == 2);
    assert_ok(ClusportEndReader(cluster, L"audit", TRUE));
    assert_ok(ClusportClaimReader(cluster, L"audit", 3, &at));
    assert_true(at == 3);
    assert_ok(ClusportEndReader(cluster, L"audit", TRUE));
    assert_int_equal(ClusportEndReader(cluster, L"", TRUE), ERROR_INVALID_PARAMETER);
}

static ULONGLONG take_turn_of_event(HCHANGE port)
{
    CLUSPORT_NOTIFICATION *n;
    assert_ok(ClusportGetNotification(port, INFINITE, &n));
    assert_string_equal(n->pszKind, "group.added");
    const ULONGLONG turn = n->ullTurn;
    ClusportFreeNotification(n);
    return turn;
}

static void test_ports_of_a_reader(void **state)
{
    const CLUSPORT_FILTER filter = {.cbSize = sizeof(filter), .pszKinds = "group.added"};
    CLUSPORT_OPTIONS options = {.cbSize = sizeof(options), .pszReader = "ports"};
    CLUSPORT_POSITION position = {.cbSize = sizeof(position)};
    HCHANGE first, second;
    assert_ok(ClusportCreatePort(cluster, &filter, 1, &options, &first));
    assert_ok(ClusportCreatePort(cluster, &filter, 1, &options, &second));
    assert_int_equal(ClusportClaimReader(cluster, L"ports", 0, &(ULONGLONG){0}),
                     ERROR_SHARING_VIOLATION);
    remove_group(make_group(L"for one of them"));
    const ULONGLONG turn = take_turn_of_event(first);
    assert_int_equal(ClusportGetPosition(second, &position), ERROR_IO_PENDING);
    assert_int_equal(ClusportAcknowledge(second), ERROR_SHARING_VIOLATION);
    assert_true(CloseClusterNotifyPort(first)); /* it acknowledges nothing */
    assert_true(turn > 0 && take_turn_of_event(second) > turn);
    assert_ok(ClusportAcknowledge(second));
    assert_true(CloseClusterNotifyPort(second));

    assert_ok(ClusportCreatePort(cluster, &filter, 1, &options, &first));
    assert_int_equal(ClusportGetNotification(first, 0, &(CLUSPORT_NOTIFICATION *){0}),
                     WAIT_TIMEOUT);
    assert_true(CloseClusterNotifyPort(first));

    const HCLUSTER reading = OpenClusterEx(NULL, GENERIC_READ, NULL);
    assert_int_equal(ClusportCreatePort(reading, &filter, 1, &options, &first),
                     ERROR_ACCESS_DENIED);
    assert_true(CloseCluster(reading));
    options.pszReader = "\xff";
    assert_int_equal(ClusportCreatePort(cluster, &filter, 1, &options, &first), ERROR_INVALID_NAME);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(test_ports),
        CLUSTER_TEST(test_notification),
        CLUSTER_TEST(test_states),
        CLUSTER_TEST(test_registry_values),
        CLUSTER_TEST(test_on_a_version_1_port),
        CLUSTER_TEST(test_since),
        CLUSTER_TEST(test_from_the_beginning),
        CLUSTER_TEST(test_snapshot),
        CLUSTER_TEST(test_each_filter_gets_its_own_part_of_a_snapshot),
        CLUSTER_TEST(test_snapshot_and_stream),
        CLUSTER_TEST(test_service_info),
        CLUSTER_TEST(test_kinds),
        CLUSTER_TEST(test_descriptor),
        CLUSTER_TEST(test_readers),
        CLUSTER_TEST(test_ports_of_a_reader),
    };
    return cmocka_run_group_tests(tests, cluster_setup, cluster_teardown);
}
