/* SPDX-License-Identifier: MIT */
#include "support/events.h"

static DWORD group_owner(void *context, LPWSTR buffer, LPDWORD cch)
{
    SetLastError(ERROR_SUCCESS);
    CLUSTER_GROUP_STATE s = GetClusterGroupState(context, buffer, cch);
    assert_int_equal(s == ClusterGroupStateUnknown, GetLastError() != ERROR_SUCCESS);
    return GetLastError();
}

static void groups(void **state)
{
    HGROUP group = make_group(L"Gr\u00fcn");
    assert_fails(CreateClusterGroup(cluster, L"GR\u00dcN"), ERROR_OBJECT_ALREADY_EXISTS);
    assert_fails(CreateClusterGroup(cluster, NULL), ERROR_INVALID_PARAMETER);
    assert_fails(CreateClusterGroup(NULL, L"x"), ERROR_INVALID_HANDLE);
    check_text(group_owner, group, L"node1");
    assert_int_equal(GetClusterGroupState(group, NULL, NULL), ClusterGroupOffline);

    WCHAR id[64];
    DWORD size = control_get(group, CLUSCTL_GROUP_GET_ID, id, sizeof(id));
    assert_int_equal(size, size_of_string(id));
    HGROUP by_id = OpenClusterGroup(cluster, id), by_name = OpenClusterGroup(cluster, L"gr\u00dcn");
    assert_non_null(by_id);
    assert_non_null(by_name);
    assert_int_equal(SetClusterGroupName(group, L"cluster group"), ERROR_ALREADY_EXISTS);
    assert_ok(SetClusterGroupName(group, L"Blau"));
    assert_fails(OpenClusterGroup(cluster, L"gr\u00dcn"), ERROR_GROUP_NOT_FOUND);
    assert_fails(OpenClusterGroup(cluster, L""), ERROR_GROUP_NOT_FOUND);
    WCHAR name[64];
    size = control_get(by_name, CLUSCTL_GROUP_GET_NAME, name, sizeof(name));
    assert_wide_equal(name, L"Blau");

    GROUP_FAILURE_INFO_BUFFER failures = {0};
    size = control_get(group, CLUSCTL_GROUP_GET_FAILURE_INFO, &failures, sizeof(failures));
    assert_int_equal(size, sizeof(failures));
    assert_int_equal(failures.dwVersion, GROUP_FAILURE_INFO_VERSION_1);
    assert_int_equal(failures.Info.dwFailoverAttemptsRemaining, 0);
    assert_int_equal(failures.Info.dwFailoverPeriodRemaining, 6);

    HNODE node = OpenClusterNode(cluster, NULL);
    assert_ok(OnlineClusterGroup(group, node));
    assert_ok(OfflineClusterGroup(group));
    assert_int_equal(OnlineClusterGroup(group, (HNODE)group), ERROR_INVALID_HANDLE);
    assert_int_not_equal(MoveClusterGroup(group, NULL), ERROR_INVALID_HANDLE);
    CloseClusterNode(node);
    HCLUSTER other = GetClusterFromGroup(group);
    assert_non_null(other);
    assert_true(CloseCluster(other));

    assert_ok(DeleteClusterGroup(group));
    DWORD error = DeleteClusterGroup(by_id);
    assert_true(error == ERROR_GROUP_NOT_FOUND || error == ERROR_GROUP_NOT_AVAILABLE);
    assert_true(CloseClusterGroup(group));
    assert_true(CloseClusterGroup(by_id));
    assert_true(CloseClusterGroup(by_name));
    assert_fails(CloseClusterGroup(by_name), ERROR_INVALID_HANDLE);
}

static DWORD resource_owner(void *context, LPWSTR buffer, LPDWORD cch)
{
    SetLastError(ERROR_SUCCESS);
    GetClusterResourceState(context, buffer, cch, NULL, NULL);
    return GetLastError();
}

static DWORD resource_group(void *context, LPWSTR buffer, LPDWORD cch)
{
    SetLastError(ERROR_SUCCESS);
    GetClusterResourceState(context, NULL, NULL, buffer, cch);
    return GetLastError();
}

static void states_and_texts(HRESOURCE resource)
{
    check_text(resource_owner, resource, L"node1");
    check_text(resource_group, resource, L"life");
    WCHAR node[3], group[3];
    DWORD cch_node = 3, cch_group = 3;
    SetLastError(ERROR_SUCCESS);
    assert_int_equal(GetClusterResourceState(resource, node, &cch_node, group, &cch_group),
                     ClusterResourceStateUnknown);
    assert_int_equal(GetLastError(), ERROR_MORE_DATA);
    assert_int_equal(cch_node, 5);
    assert_int_equal(cch_group, 4);
}

/* By the service's clock, which is this program's. */
static uint64_t change_time(HGROUP group, HRESOURCE resource)
{
    FILETIME of_group = {0}, of_resource = {0};
    DWORD size =
        control_get(group, CLUSCTL_GROUP_GET_STATE_CHANGE_TIME, &of_group, sizeof(of_group));
    assert_int_equal(size, sizeof(FILETIME));
    size = control_get(resource, CLUSCTL_RESOURCE_GET_STATE_CHANGE_TIME, &of_resource,
                       sizeof(of_resource));
    assert_memory_equal(&of_group, &of_resource, sizeof(FILETIME)); /* one change brought both */
    return (uint64_t)of_group.dwHighDateTime << 32 | of_group.dwLowDateTime;
}

static uint64_t time_now(void)
{
    return (uint64_t)clock_now_ns(CLOCK_REALTIME) / 100 + 11644473600u * UINT64_C(10000000);
}

static void a_resource_lives(void **state)
{
    HGROUP group;
    HRESOURCE resource = make_with_group(L"life", DUMMY, &group);
    states_and_texts(resource);
    WCHAR type[64];
    control_get(resource, CLUSCTL_RESOURCE_GET_RESOURCE_TYPE, type, sizeof(type));
    assert_int_equal(lstrcmpi(type, DUMMY), 0);
    assert_int_equal(DeleteClusterGroup(group), ERROR_DIR_NOT_EMPTY);
    assert_int_equal(FailClusterResource(resource), ERROR_INVALID_STATE);

    const uint64_t before = time_now();
    online_and_wait(resource);
    assert_in_range(change_time(group, resource), before, time_now());
    assert_int_equal(GetClusterGroupState(group, NULL, NULL), ClusterGroupOnline);
    DWORD error = DeleteClusterResource(resource);
    assert_true(error == ERROR_RESOURCE_ONLINE || error == ERROR_INVALID_STATE);
    offline_and_wait(resource);

    assert_ok(SetClusterResourceName(resource, L"renamed"));
    HRESOURCE again = OpenClusterResource(cluster, L"RENAMED");
    assert_non_null(again);
    assert_fails(OpenClusterResource(cluster, L"life"), ERROR_RESOURCE_NOT_FOUND);
    HCLUSTER other = GetClusterFromResource(again);
    assert_non_null(other);
    CloseCluster(other);
    assert_fails(CreateClusterResource(group, L"renamed", DUMMY, 0), ERROR_OBJECT_ALREADY_EXISTS);
    HRESOURCE neighbour = make_resource(group, L"neighbour", DUMMY);
    assert_int_equal(SetClusterResourceName(neighbour, L"Renamed"), ERROR_ALREADY_EXISTS);
    remove_resource(neighbour);
    assert_fails(CreateClusterResource(group, L"x", L"no such type", 0),
                 ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND);
    assert_fails(CreateClusterResource(group, L"x", DUMMY, 0x80), ERROR_INVALID_PARAMETER);
    assert_fails(CreateClusterResource(group, L"x", NULL, 0), ERROR_INVALID_PARAMETER);
    remove_with_group(resource, group);
    SetLastError(ERROR_SUCCESS);
    assert_int_equal(GetClusterResourceState(again, NULL, NULL, NULL, NULL),
                     ClusterResourceStateUnknown);
    assert_true(GetLastError() == ERROR_RESOURCE_NOT_FOUND ||
                GetLastError() == ERROR_RESOURCE_NOT_AVAILABLE);
}

static DWORD expression(void *context, LPWSTR buffer, LPDWORD cch)
{
    return GetClusterResourceDependencyExpression(context, buffer, cch);
}

static void dependencies(void **state)
{
    HGROUP group;
    HRESOURCE top = make_with_group(L"top", DUMMY, &group);
    HRESOURCE below = make_resource(group, L"below", DUMMY);
    check_text(expression, top, L"");
    assert_true(CanResourceBeDependent(top, below));
    assert_ok(AddClusterResourceDependency(top, below));
    assert_int_equal(AddClusterResourceDependency(top, below), ERROR_DEPENDENCY_ALREADY_EXISTS);
    assert_int_equal(AddClusterResourceDependency(below, top), ERROR_CIRCULAR_DEPENDENCY);
    assert_fails(CanResourceBeDependent(below, top), ERROR_SUCCESS);
    assert_fails(CanResourceBeDependent(below, NULL), ERROR_INVALID_HANDLE);
    HGROUP elsewhere;
    HRESOURCE foreign = make_with_group(L"elsewhere", DUMMY, &elsewhere);
    assert_fails(CanResourceBeDependent(top, foreign), ERROR_SUCCESS);
    remove_with_group(foreign, elsewhere);
    check_text(expression, top, L"([below])");
    assert_int_equal(SetClusterResourceDependencyExpression(top, L"[below] or"),
                     ERROR_INVALID_PARAMETER);
    assert_int_equal(SetClusterResourceDependencyExpression(top, L"[beneath]"),
                     ERROR_RESOURCE_NOT_FOUND);
    assert_ok(SetClusterResourceDependencyExpression(top, L""));
    check_text(expression, top, L"");
    assert_ok(SetClusterResourceDependencyExpression(top, L"([BELOW])"));
    check_text(expression, top, L"([below])");

    HRESENUM e = ClusterResourceOpenEnum(top, CLUSTER_RESOURCE_ENUM_DEPENDS);
    assert_non_null(e);
    assert_int_equal(ClusterResourceGetEnumCount(e), 1);
    WCHAR name[64];
    DWORD cch = 64, type = 0;
    assert_ok(ClusterResourceEnum(e, 0, &type, name, &cch));
    assert_wide_equal(name, L"below");
    assert_int_equal(type, CLUSTER_RESOURCE_ENUM_DEPENDS);
    assert_ok(ClusterResourceCloseEnum(e));

    HGROUPENUM members = ClusterGroupOpenEnum(group, CLUSTER_GROUP_ENUM_CONTAINS);
    assert_int_equal(ClusterGroupGetEnumCount(members), 2);
    cch = 64;
    assert_ok(ClusterGroupEnum(members, 1, &type, name, &cch));
    assert_wide_equal(name, L"below");
    assert_ok(ClusterGroupCloseEnum(members));

    HGROUP other = make_group(L"other");
    assert_ok(ChangeClusterResourceGroup(top, other));
    check_text(resource_group, below, L"other");
    assert_ok(ChangeClusterResourceGroup(top, group));
    remove_group(other);

    assert_int_equal(DeleteClusterResource(below), ERROR_DEPENDENT_RESOURCE_EXISTS);
    assert_ok(RemoveClusterResourceDependency(top, below));
    assert_int_equal(RemoveClusterResourceDependency(top, below), ERROR_DEPENDENCY_NOT_FOUND);
    remove_resource(below);
    remove_with_group(top, group);
}

/* As a published binding for Python calls them. */
static void one_variable_for_two_sizes(void **state)
{
    LPCWSTR long_name = L"a group whose name is longer than the node's";
    HGROUP group = NULL;
    HRESOURCE resource = make_with_group(long_name, DUMMY, &group);
    WCHAR node[255], name[255];
    DWORD size = 255;
    assert_int_equal(GetClusterResourceState(resource, node, &size, name, &size),
                     ClusterResourceOffline);
    assert_wide_equal(node, L"node1");
    assert_wide_equal(name, long_name);
    assert_int_equal(size, lstrlenW(long_name));
    assert_ok(SetClusterGroupName(group, L"g"));
    size = 3;
    assert_fails(GetClusterResourceState(resource, node, &size, name, &size) !=
                     ClusterResourceStateUnknown,
                 ERROR_MORE_DATA);
    assert_int_equal(size, lstrlenW(L"node1")); /* what both need */

    assert_int_equal(SetClusterQuorumResource(resource, NULL, 0), ERROR_NOT_QUORUM_CAPABLE);
    size = 255;
    assert_ok(GetClusterQuorumResource(cluster, node, &size, name, &size, NULL));
    assert_wide_equal(name, L"");
    remove_with_group(resource, group);

    HKEY key = open_root_key();
    HKEY own = make_key(key, L"sizes");
    BYTE data[255] = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10};
    assert_ok(ClusterRegSetValue(own, L"v", REG_BINARY, data, 10));
    size = 255;
    assert_ok(ClusterRegEnumValue(own, 0, name, &size, NULL, data, &size));
    assert_int_equal(size, 10);
    ClusterRegCloseKey(own);
    assert_ok(ClusterRegDeleteKey(key, L"sizes"));
}

static void expect_preferred_owner(HGROUP group, LPCWSTR expected)
{
    HGROUPENUM entries = ClusterGroupOpenEnum(group, CLUSTER_GROUP_ENUM_NODES);
    WCHAR name[64];
    DWORD type = 0, size = 64;
    assert_int_equal(ClusterGroupGetEnumCount(entries), 1);
    assert_ok(ClusterGroupEnum(entries, 0, &type, name, &size));
    assert_int_equal(type, CLUSTER_GROUP_ENUM_NODES);
    assert_wide_equal(name, expected);
    assert_ok(ClusterGroupCloseEnum(entries));
}

static void preferred_owners(void **state)
{
    HGROUP group = make_group(L"preferring");
    HNODE node = OpenClusterNode(cluster, NULL);
    HCHANGE port = watch_v2(CLUSTER_OBJECT_TYPE_GROUP, CLUSTER_CHANGE_GROUP_PREFERRED_OWNERS_V2 |
                                                           CLUSTER_CHANGE_GROUP_COMMON_PROPERTY_V2);
    LPCWSTR id = id_of_group(group);
    expect_preferred_owner(group, L"node1");

    HNODE list[] = {node, node, (HNODE)group};
    assert_int_equal(SetClusterGroupNodeList(group, 3, list), ERROR_INVALID_HANDLE);
    assert_int_equal(SetClusterGroupNodeList(group, 1, NULL), ERROR_INVALID_PARAMETER);
    assert_int_equal(SetClusterGroupNodeList(group, UINT32_MAX, list), ERROR_INVALID_PARAMETER);
    assert_ok(SetClusterGroupNodeList(group, 2, list));
    has_texts(expect_v2(port, GROUP, GROUP_PREFERRED_OWNERS, id, L"1", L"preferring", NULL), L"1");
    expect_preferred_owner(group, L"node1");

    /* It is still there after a restart: the same list again is no change, and the next event is another's. */
    service_restart(service);
    assert_ok(SetClusterGroupNodeList(group, 1, list));
    assert_ok(SetClusterGroupName(group, L"preferred"));
    expect_v2(port, GROUP, GROUP_COMMON_PROPERTY, id, L"1", L"preferred", NULL);
    expect_preferred_owner(group, L"node1");

    assert_ok(DeleteClusterGroup(group));
    assert_int_equal(SetClusterGroupNodeList(group, 1, list), ERROR_GROUP_NOT_AVAILABLE);
}

static DWORD network_name(void *context, LPWSTR buffer, LPDWORD cch)
{
    return GetClusterResourceNetworkName(context, buffer, cch) ? ERROR_SUCCESS : GetLastError();
}

static void the_name_that_a_resource_depends_on(void **state)
{
    HGROUP group;
    HRESOURCE resource = make_with_group(L"server", DUMMY, &group);
    HRESOURCE name = make_resource(group, L"its name", L"Network Name");
    DWORD size = 0;
    set_private(name, text_property(L"Name", L"web"));
    assert_int_equal(network_name(resource, NULL, &size), ERROR_DEPENDENCY_NOT_FOUND);
    assert_int_equal(network_name(group, NULL, &size), ERROR_INVALID_HANDLE);
    assert_ok(AddClusterResourceDependency(resource, name));
    check_text(network_name, resource, L"web");
    assert_ok(RemoveClusterResourceDependency(resource, name));
    remove_resource(name);
    remove_with_group(resource, group);
}

static void possible_owners(void **state)
{
    HGROUP group;
    HRESOURCE resource = make_with_group(L"owned", DUMMY, &group);
    HNODE node = OpenClusterNodeById(cluster, 1);
    assert_non_null(node);
    assert_fails(OpenClusterNodeById(cluster, 2), ERROR_CLUSTER_NODE_NOT_FOUND);
    assert_int_equal(AddClusterResourceNode(resource, node), ERROR_OBJECT_ALREADY_EXISTS);
    assert_ok(RemoveClusterResourceNode(resource, node));
    HRESENUM owners = ClusterResourceOpenEnum(resource, CLUSTER_RESOURCE_ENUM_NODES);
    assert_int_equal(ClusterResourceGetEnumCount(owners), 0);
    ClusterResourceCloseEnum(owners);
    assert_int_equal(OnlineClusterResource(resource), ERROR_HOST_NODE_NOT_RESOURCE_OWNER);
    assert_ok(AddClusterResourceNode(resource, node));
    remove_with_group(resource, group);
}

static void requests_with_flags(void **state)
{
    CLUSTER_CREATE_GROUP_INFO info = {CLUSTER_CREATE_GROUP_INFO_VERSION, ClusGroupTypeFileServer};
    HGROUP group = CreateClusterGroupEx(cluster, L"files", &info);
    HRESOURCE resource = make_resource(group, L"files", DUMMY);
    HNODE node = OpenClusterNode(cluster, NULL);
    BYTE got[4096];
    DWORD type = 0;
    assert_non_null(resource);
    DWORD size = control_get(group, CLUSCTL_GROUP_GET_RO_COMMON_PROPERTIES, got, sizeof(got));
    memcpy(&type, find_value(got, size, L"GroupType"), sizeof(type));
    assert_int_equal(type, ClusGroupTypeFileServer);
    info.dwVersion = 2;
    assert_fails(CreateClusterGroupEx(cluster, L"other", &info), ERROR_INVALID_PARAMETER);

    assert_int_equal(OnlineClusterGroupEx(group, node, CLUSAPI_GROUP_ONLINE_SYNCHRONOUS, NULL, 0),
                     ERROR_IO_PENDING);
    wait_for_state(resource, ClusterResourceOnline);
    assert_ok(MoveClusterGroupEx(group, node, CLUSAPI_GROUP_MOVE_FAILBACK, NULL, 0));
    assert_ok(MoveClusterGroupEx(group, node, 0, got, 4)); /* the input is ignored */
    assert_ok(OnlineClusterGroupEx(group, node, 0, got, 4));
    assert_ok(OnlineClusterGroupEx(group, NULL, 0, NULL, 0));
    assert_int_equal(MoveClusterGroupEx(group, NULL, 0, NULL, 0), ERROR_HOST_NODE_NOT_AVAILABLE);
    assert_int_equal(CancelClusterGroupOperation(group, 0), ERROR_INVALID_STATE);
    assert_int_equal(CancelClusterGroupOperation(group, 1), ERROR_INVALID_PARAMETER);
    assert_int_equal(RestartClusterResource(resource, 0), ERROR_IO_PENDING);
    wait_for_state(resource, ClusterResourceOnline);
    assert_int_equal(OfflineClusterGroupEx(group, 0, NULL, 0), ERROR_IO_PENDING);
    wait_for_state(resource, ClusterResourceOffline);
    assert_int_equal(OnlineClusterResourceEx(resource, 0, NULL, 0), ERROR_IO_PENDING);
    wait_for_state(resource, ClusterResourceOnline);
    assert_int_equal(ChangeClusterResourceGroupEx(resource, group, 1), ERROR_CALL_NOT_IMPLEMENTED);
    assert_int_equal(ChangeClusterResourceGroupEx(resource, group, 0), ERROR_ALREADY_EXISTS);
    assert_int_equal(
        OfflineClusterResourceEx(resource, CLUSAPI_RESOURCE_OFFLINE_DO_NOT_UPDATE_PERSISTENT_STATE,
                                 NULL, 0),
        ERROR_CALL_NOT_IMPLEMENTED);

    assert_int_equal(PauseClusterNodeEx(node, FALSE, 0, node), ERROR_INVALID_PARAMETER);
    assert_int_equal(PauseClusterNodeEx(node, TRUE, 0, node), ERROR_INVALID_PARAMETER);
    assert_ok(PauseClusterNodeEx(node, TRUE, 0, NULL));
    assert_int_equal(GetClusterNodeState(node), ClusterNodePaused);
    assert_int_equal(GetClusterGroupState(group, NULL, NULL), ClusterGroupOnline);
    assert_int_equal(ResumeClusterNodeEx(node, ClusterNodeResumeFailbackTypeCount, 0),
                     ERROR_INVALID_PARAMETER);
    assert_ok(ResumeClusterNodeEx(node, FailbackGroupsPerPolicy, 0));

    /* It runs, and goes with its group. */
    assert_ok(DestroyClusterGroup(group));
    assert_fails(OpenClusterResource(cluster, L"files"), ERROR_RESOURCE_NOT_FOUND);
    assert_fails(OpenClusterGroup(cluster, L"files"), ERROR_GROUP_NOT_FOUND);
    HGROUP core = OpenClusterGroup(cluster, L"Cluster Group");
    assert_int_equal(DestroyClusterGroup(core), ERROR_CORE_RESOURCE);
}

/* The types of what an object's list has when it is opened with these flags; 0: nothing. */
#define TYPES_OF(function, HANDLE, LIST)                                                           \
    static DWORD types_of_##function(const void *object, DWORD flags)                              \
    {                                                                                              \
        LIST e = function##OpenEnum((HANDLE)object, flags);                                        \
        DWORD types = 0, type = 0, cch = 256;                                                      \
        WCHAR name[256];                                                                           \
        for (DWORD i = 0; e && function##Enum(e, i, &type, name, &cch) == 0; i++, cch = 256)       \
            types |= type;                                                                         \
        if (e)                                                                                     \
            assert_int_equal(function##CloseEnum(e), 0);                                           \
        return types;                                                                              \
    }
TYPES_OF(ClusterNode, HNODE, HNODEENUM)
TYPES_OF(ClusterGroup, HGROUP, HGROUPENUM)
TYPES_OF(ClusterResource, HRESOURCE, HRESENUM)
TYPES_OF(ClusterNetwork, HNETWORK, HNETWORKENUM)

static void lists_have_what_was_asked_for(void **state)
{
    HGROUP group;
    HRESOURCE lower = make_with_group(L"lower", DUMMY, &group);
    HRESOURCE middle = make_resource(group, L"middle", DUMMY);
    HRESOURCE upper = make_resource(group, L"upper", DUMMY);
    HNODE node = OpenClusterNode(cluster, L"node1");
    HNETWORK network = OpenClusterNetwork(cluster, L"Cluster Network 1");
    assert_ok(AddClusterResourceDependency(middle, lower));
    assert_ok(AddClusterResourceDependency(upper, middle));
    const struct {
        const void *object;
        DWORD (*types_of)(const void *object, DWORD flags);
        DWORD types;
    } lists[] = {
        {node, types_of_ClusterNode, CLUSTER_NODE_ENUM_NETINTERFACES | CLUSTER_NODE_ENUM_GROUPS},
        {group, types_of_ClusterGroup, CLUSTER_GROUP_ENUM_CONTAINS | CLUSTER_GROUP_ENUM_NODES},
        {middle, types_of_ClusterResource,
         CLUSTER_RESOURCE_ENUM_DEPENDS | CLUSTER_RESOURCE_ENUM_PROVIDES |
             CLUSTER_RESOURCE_ENUM_NODES},
        {network, types_of_ClusterNetwork, CLUSTER_NETWORK_ENUM_NETINTERFACES},
    };
    for (size_t i = 0; i < ARRAY_SIZE(lists); i++)
        for (DWORD flags = 1; flags < 16; flags++)
            assert_int_equal(lists[i].types_of(lists[i].object, flags), flags & lists[i].types);
    remove_resource(upper);
    remove_resource(middle);
    remove_with_group(lower, group);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        /* It comes first, because the service that it kills writes no coverage. */
        CLUSTER_TEST(preferred_owners),
        CLUSTER_TEST(groups),
        CLUSTER_TEST(a_resource_lives),
        CLUSTER_TEST(dependencies),
        CLUSTER_TEST(one_variable_for_two_sizes),
        CLUSTER_TEST(possible_owners),
        CLUSTER_TEST(the_name_that_a_resource_depends_on),
        CLUSTER_TEST(requests_with_flags),
        CLUSTER_TEST(lists_have_what_was_asked_for),
    };
    return cmocka_run_group_tests(tests, cluster_setup_with_network, cluster_teardown);
}
