/* SPDX-License-Identifier: MIT */
#include "support.h"

#include <string.h>
#include <time.h>

static DWORD group_owner(void *context, LPWSTR buffer, LPDWORD cch)
{
    SetLastError(ERROR_SUCCESS);
    CLUSTER_GROUP_STATE s = GetClusterGroupState(context, buffer, cch);
    assert_int_equal(s == ClusterGroupStateUnknown, GetLastError() != ERROR_SUCCESS);
    return GetLastError();
}

static void groups(void **state)
{
    (void)state;
    HGROUP group = CreateClusterGroup(cluster, L"Gr\u00fcn");
    assert_non_null(group);
    assert_fails(CreateClusterGroup(cluster, L"GR\u00dcN"), ERROR_OBJECT_ALREADY_EXISTS);
    assert_fails(CreateClusterGroup(cluster, NULL), ERROR_INVALID_PARAMETER);
    assert_fails(CreateClusterGroup(NULL, L"x"), ERROR_INVALID_HANDLE);
    check_text(group_owner, group, L"node1");
    assert_int_equal(GetClusterGroupState(group, NULL, NULL), ClusterGroupOffline);

    WCHAR id[64];
    DWORD size = 0;
    assert_int_equal(
        ClusterGroupControl(group, NULL, CLUSCTL_GROUP_GET_ID, NULL, 0, id, sizeof(id), &size),
        ERROR_SUCCESS);
    assert_int_equal(size, (lstrlenW(id) + 1) * sizeof(WCHAR));
    HGROUP by_id = OpenClusterGroup(cluster, id), by_name = OpenClusterGroup(cluster, L"gr\u00dcn");
    assert_non_null(by_id);
    assert_non_null(by_name);
    assert_int_equal(SetClusterGroupName(group, L"cluster group"), ERROR_ALREADY_EXISTS);
    assert_int_equal(SetClusterGroupName(group, L"Blau"), ERROR_SUCCESS);
    assert_fails(OpenClusterGroup(cluster, L"gr\u00dcn"), ERROR_GROUP_NOT_FOUND);
    assert_fails(OpenClusterGroup(cluster, L""), ERROR_GROUP_NOT_FOUND);
    WCHAR name[64];
    assert_int_equal(ClusterGroupControl(by_name, NULL, CLUSCTL_GROUP_GET_NAME, NULL, 0, name,
                                         sizeof(name), &size),
                     ERROR_SUCCESS);
    assert_wide_equal(name, L"Blau");

    GROUP_FAILURE_INFO_BUFFER failures = {0};
    assert_int_equal(ClusterGroupControl(group, NULL, CLUSCTL_GROUP_GET_FAILURE_INFO, NULL, 0,
                                         &failures, sizeof(failures), &size),
                     ERROR_SUCCESS);
    assert_int_equal(size, sizeof(failures));
    assert_int_equal(failures.dwVersion, GROUP_FAILURE_INFO_VERSION_1);
    assert_int_equal(failures.Info.dwFailoverAttemptsRemaining, 0);
    assert_int_equal(failures.Info.dwFailoverPeriodRemaining, 6);

    HNODE node = OpenClusterNode(cluster, NULL);
    assert_int_equal(OnlineClusterGroup(group, node), ERROR_SUCCESS);
    assert_int_equal(OfflineClusterGroup(group), ERROR_SUCCESS);
    assert_int_equal(OnlineClusterGroup(group, (HNODE)group), ERROR_INVALID_HANDLE);
    assert_int_not_equal(MoveClusterGroup(group, NULL), ERROR_INVALID_HANDLE);
    CloseClusterNode(node);
    HCLUSTER other = GetClusterFromGroup(group);
    assert_non_null(other);
    assert_true(CloseCluster(other));

    assert_int_equal(DeleteClusterGroup(group), ERROR_SUCCESS);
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
    DWORD size = 0;
    assert_int_equal(ClusterGroupControl(group, NULL, CLUSCTL_GROUP_GET_STATE_CHANGE_TIME, NULL, 0,
                                         &of_group, sizeof(of_group), &size),
                     ERROR_SUCCESS);
    assert_int_equal(size, sizeof(FILETIME));
    assert_int_equal(ClusterResourceControl(resource, NULL, CLUSCTL_RESOURCE_GET_STATE_CHANGE_TIME,
                                            NULL, 0, &of_resource, sizeof(of_resource), &size),
                     ERROR_SUCCESS);
    assert_memory_equal(&of_group, &of_resource, sizeof(FILETIME)); /* one change brought both */
    return (uint64_t)of_group.dwHighDateTime << 32 | of_group.dwLowDateTime;
}

static uint64_t time_now(void)
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    return ((uint64_t)now.tv_sec + 11644473600u) * 10000000 + (uint64_t)now.tv_nsec / 100;
}

static void a_resource_lives(void **state)
{
    (void)state;
    HGROUP group;
    HRESOURCE resource = make_resource(L"life", DUMMY, &group);
    states_and_texts(resource);
    WCHAR type[64];
    DWORD size = 0;
    assert_int_equal(ClusterResourceControl(resource, NULL, CLUSCTL_RESOURCE_GET_RESOURCE_TYPE,
                                            NULL, 0, type, sizeof(type), &size),
                     ERROR_SUCCESS);
    assert_int_equal(lstrcmpi(type, DUMMY), 0);
    assert_int_equal(DeleteClusterGroup(group), ERROR_DIR_NOT_EMPTY);
    assert_int_equal(FailClusterResource(resource), ERROR_INVALID_STATE);

    const uint64_t before = time_now();
    DWORD error = OnlineClusterResource(resource);
    assert_true(error == ERROR_SUCCESS || error == ERROR_IO_PENDING);
    wait_for_state(resource, ClusterResourceOnline);
    assert_in_range(change_time(group, resource), before, time_now());
    assert_int_equal(GetClusterGroupState(group, NULL, NULL), ClusterGroupOnline);
    error = DeleteClusterResource(resource);
    assert_true(error == ERROR_RESOURCE_ONLINE || error == ERROR_INVALID_STATE);
    error = OfflineClusterResource(resource);
    assert_true(error == ERROR_SUCCESS || error == ERROR_IO_PENDING);
    wait_for_state(resource, ClusterResourceOffline);

    assert_int_equal(SetClusterResourceName(resource, L"renamed"), ERROR_SUCCESS);
    HRESOURCE again = OpenClusterResource(cluster, L"RENAMED");
    assert_non_null(again);
    assert_fails(OpenClusterResource(cluster, L"life"), ERROR_RESOURCE_NOT_FOUND);
    HCLUSTER other = GetClusterFromResource(again);
    assert_non_null(other);
    CloseCluster(other);
    assert_fails(CreateClusterResource(group, L"renamed", DUMMY, 0), ERROR_OBJECT_ALREADY_EXISTS);
    HRESOURCE neighbour = CreateClusterResource(group, L"neighbour", DUMMY, 0);
    assert_non_null(neighbour);
    assert_int_equal(SetClusterResourceName(neighbour, L"Renamed"), ERROR_ALREADY_EXISTS);
    assert_int_equal(DeleteClusterResource(neighbour), ERROR_SUCCESS);
    assert_true(CloseClusterResource(neighbour));
    assert_fails(CreateClusterResource(group, L"x", L"no such type", 0),
                 ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND);
    assert_fails(CreateClusterResource(group, L"x", DUMMY, 0x80), ERROR_INVALID_PARAMETER);
    assert_fails(CreateClusterResource(group, L"x", NULL, 0), ERROR_INVALID_PARAMETER);
    delete_resource(resource, group);
    SetLastError(ERROR_SUCCESS);
    assert_int_equal(GetClusterResourceState(again, NULL, NULL, NULL, NULL),
                     ClusterResourceStateUnknown);
    assert_true(GetLastError() == ERROR_RESOURCE_NOT_FOUND ||
                GetLastError() == ERROR_RESOURCE_NOT_AVAILABLE);
    CloseClusterResource(again);
}

static DWORD expression(void *context, LPWSTR buffer, LPDWORD cch)
{
    return GetClusterResourceDependencyExpression(context, buffer, cch);
}

static void dependencies(void **state)
{
    (void)state;
    HGROUP group;
    HRESOURCE top = make_resource(L"top", DUMMY, &group);
    HRESOURCE below = CreateClusterResource(group, L"below", DUMMY, 0);
    assert_non_null(below);
    check_text(expression, top, L"");
    assert_true(CanResourceBeDependent(top, below));
    assert_int_equal(AddClusterResourceDependency(top, below), ERROR_SUCCESS);
    assert_int_equal(AddClusterResourceDependency(top, below), ERROR_DEPENDENCY_ALREADY_EXISTS);
    assert_int_equal(AddClusterResourceDependency(below, top), ERROR_CIRCULAR_DEPENDENCY);
    assert_fails(CanResourceBeDependent(below, top), ERROR_SUCCESS);
    assert_fails(CanResourceBeDependent(below, NULL), ERROR_INVALID_HANDLE);
    HGROUP elsewhere;
    HRESOURCE foreign = make_resource(L"elsewhere", DUMMY, &elsewhere);
    assert_fails(CanResourceBeDependent(top, foreign), ERROR_SUCCESS);
    delete_resource(foreign, elsewhere);
    check_text(expression, top, L"([below])");
    assert_int_equal(SetClusterResourceDependencyExpression(top, L"[below] or"),
                     ERROR_INVALID_PARAMETER);
    assert_int_equal(SetClusterResourceDependencyExpression(top, L"[beneath]"),
                     ERROR_RESOURCE_NOT_FOUND);
    assert_int_equal(SetClusterResourceDependencyExpression(top, L""), ERROR_SUCCESS);
    check_text(expression, top, L"");
    assert_int_equal(SetClusterResourceDependencyExpression(top, L"([BELOW])"), ERROR_SUCCESS);
    check_text(expression, top, L"([below])");

    HRESENUM e = ClusterResourceOpenEnum(top, CLUSTER_RESOURCE_ENUM_DEPENDS);
    assert_non_null(e);
    assert_int_equal(ClusterResourceGetEnumCount(e), 1);
    WCHAR name[64];
    DWORD cch = 64, type = 0;
    assert_int_equal(ClusterResourceEnum(e, 0, &type, name, &cch), ERROR_SUCCESS);
    assert_wide_equal(name, L"below");
    assert_int_equal(type, CLUSTER_RESOURCE_ENUM_DEPENDS);
    assert_int_equal(ClusterResourceCloseEnum(e), ERROR_SUCCESS);

    HGROUPENUM members = ClusterGroupOpenEnum(group, CLUSTER_GROUP_ENUM_CONTAINS);
    assert_int_equal(ClusterGroupGetEnumCount(members), 2);
    cch = 64;
    assert_int_equal(ClusterGroupEnum(members, 1, &type, name, &cch), ERROR_SUCCESS);
    assert_wide_equal(name, L"below");
    assert_int_equal(ClusterGroupCloseEnum(members), ERROR_SUCCESS);

    HGROUP other = CreateClusterGroup(cluster, L"other");
    assert_int_equal(ChangeClusterResourceGroup(top, other), ERROR_SUCCESS);
    check_text(resource_group, below, L"other");
    assert_int_equal(ChangeClusterResourceGroup(top, group), ERROR_SUCCESS);
    assert_int_equal(DeleteClusterGroup(other), ERROR_SUCCESS);
    CloseClusterGroup(other);

    assert_int_equal(DeleteClusterResource(below), ERROR_DEPENDENT_RESOURCE_EXISTS);
    assert_int_equal(RemoveClusterResourceDependency(top, below), ERROR_SUCCESS);
    assert_int_equal(RemoveClusterResourceDependency(top, below), ERROR_DEPENDENCY_NOT_FOUND);
    assert_int_equal(DeleteClusterResource(below), ERROR_SUCCESS);
    CloseClusterResource(below);
    delete_resource(top, group);
}

/* As a published binding for Python calls them. */
static void one_variable_for_two_sizes(void **state)
{
    (void)state;
    LPCWSTR long_name = L"a group whose name is longer than the node's";
    HGROUP group = NULL;
    HRESOURCE resource = make_resource(long_name, DUMMY, &group);
    WCHAR node[255], name[255];
    DWORD size = 255;
    assert_int_equal(GetClusterResourceState(resource, node, &size, name, &size),
                     ClusterResourceOffline);
    assert_wide_equal(node, L"node1");
    assert_wide_equal(name, long_name);
    assert_int_equal(size, lstrlenW(long_name));
    assert_int_equal(SetClusterGroupName(group, L"g"), ERROR_SUCCESS);
    size = 3;
    assert_fails(GetClusterResourceState(resource, node, &size, name, &size) !=
                     ClusterResourceStateUnknown,
                 ERROR_MORE_DATA);
    assert_int_equal(size, lstrlenW(L"node1")); /* what both need */

    assert_int_equal(SetClusterQuorumResource(resource, NULL, 0), ERROR_NOT_QUORUM_CAPABLE);
    size = 255;
    assert_int_equal(GetClusterQuorumResource(cluster, node, &size, name, &size, NULL),
                     ERROR_SUCCESS);
    assert_wide_equal(name, L"");
    delete_resource(resource, group);

    HKEY key = GetClusterKey(cluster, KEY_ALL_ACCESS), own = NULL;
    assert_int_equal(ClusterRegCreateKey(key, L"sizes", 0, KEY_ALL_ACCESS, NULL, &own, NULL),
                     ERROR_SUCCESS);
    BYTE data[255] = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10};
    assert_int_equal(ClusterRegSetValue(own, L"v", REG_BINARY, data, 10), ERROR_SUCCESS);
    size = 255;
    assert_int_equal(ClusterRegEnumValue(own, 0, name, &size, NULL, data, &size), ERROR_SUCCESS);
    assert_int_equal(size, 10);
    ClusterRegCloseKey(own);
    assert_int_equal(ClusterRegDeleteKey(key, L"sizes"), ERROR_SUCCESS);
    ClusterRegCloseKey(key);
}

static void expect_preferred_owner(HGROUP group, LPCWSTR expected)
{
    HGROUPENUM entries = ClusterGroupOpenEnum(group, CLUSTER_GROUP_ENUM_NODES);
    WCHAR name[64];
    DWORD type = 0, size = 64;
    assert_int_equal(ClusterGroupGetEnumCount(entries), 1);
    assert_int_equal(ClusterGroupEnum(entries, 0, &type, name, &size), ERROR_SUCCESS);
    assert_int_equal(type, CLUSTER_GROUP_ENUM_NODES);
    assert_wide_equal(name, expected);
    assert_int_equal(ClusterGroupCloseEnum(entries), ERROR_SUCCESS);
}

static void expect_group_event(HCHANGE port, DWORDLONG flag, BYTE *buffer, DWORD size)
{
    NOTIFY_FILTER_AND_TYPE event = {0};
    DWORD_PTR key = 0;
    assert_int_equal(GetClusterNotifyV2(port, &key, &event, buffer, &size, NULL, NULL, NULL, NULL,
                                        NULL, NULL, NULL, NULL, INFINITE),
                     ERROR_SUCCESS);
    assert_int_equal(event.FilterFlags, flag);
}

static void preferred_owners(void **state)
{
    (void)state;
    HGROUP group = CreateClusterGroup(cluster, L"preferring");
    HNODE node = OpenClusterNode(cluster, NULL);
    NOTIFY_FILTER_AND_TYPE filter = {CLUSTER_OBJECT_TYPE_GROUP,
                                     CLUSTER_CHANGE_GROUP_PREFERRED_OWNERS_V2 |
                                         CLUSTER_CHANGE_GROUP_COMMON_PROPERTY_V2};
    HCHANGE port = CreateClusterNotifyPortV2(INVALID_HANDLE_VALUE, cluster, &filter, 1, 1);
    assert_non_null(port);
    expect_preferred_owner(group, L"node1");

    HNODE list[] = {node, node, (HNODE)group};
    assert_int_equal(SetClusterGroupNodeList(group, 3, list), ERROR_INVALID_HANDLE);
    assert_int_equal(SetClusterGroupNodeList(group, 1, NULL), ERROR_INVALID_PARAMETER);
    assert_int_equal(SetClusterGroupNodeList(group, UINT32_MAX, list), ERROR_INVALID_PARAMETER);
    assert_int_equal(SetClusterGroupNodeList(group, 2, list), ERROR_SUCCESS);
    WCHAR ids[256] = {0}, id[64];
    DWORD size = 64;
    expect_group_event(port, CLUSTER_CHANGE_GROUP_PREFERRED_OWNERS_V2, (BYTE *)ids, sizeof(ids));
    assert_int_equal(GetClusterNodeId(node, id, &size), ERROR_SUCCESS);
    assert_wide_equal(ids, id);
    assert_int_equal(ids[size + 1], 0);
    expect_preferred_owner(group, L"node1");

    /* It is still there after a restart: the same list again is no change, and the next event is another's. */
    service_restart(service);
    assert_int_equal(SetClusterGroupNodeList(group, 0, NULL), ERROR_SUCCESS);
    assert_int_equal(SetClusterGroupName(group, L"preferred"), ERROR_SUCCESS);
    expect_group_event(port, CLUSTER_CHANGE_GROUP_COMMON_PROPERTY_V2, (BYTE *)ids, sizeof(ids));
    expect_preferred_owner(group, L"node1");

    assert_true(CloseClusterNotifyPort(port));
    assert_int_equal(DeleteClusterGroup(group), ERROR_SUCCESS);
    assert_int_equal(SetClusterGroupNodeList(group, 1, list), ERROR_GROUP_NOT_AVAILABLE);
    CloseClusterGroup(group);
    CloseClusterNode(node);
}

static DWORD network_name(void *context, LPWSTR buffer, LPDWORD cch)
{
    return GetClusterResourceNetworkName(context, buffer, cch) ? ERROR_SUCCESS : GetLastError();
}

static void the_name_that_a_resource_depends_on(void **state)
{
    (void)state;
    HGROUP group;
    HRESOURCE resource = make_resource(L"server", DUMMY, &group);
    HRESOURCE name = CreateClusterResource(group, L"its name", L"Network Name", 0);
    BYTE list[256];
    DWORD size = text_property(list, L"Name", L"web");
    assert_int_equal(ClusterResourceControl(name, NULL, CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES,
                                            list, size, NULL, 0, NULL),
                     ERROR_SUCCESS);
    assert_int_equal(network_name(resource, NULL, &size), ERROR_DEPENDENCY_NOT_FOUND);
    assert_int_equal(network_name(group, NULL, &size), ERROR_INVALID_HANDLE);
    assert_int_equal(AddClusterResourceDependency(resource, name), ERROR_SUCCESS);
    check_text(network_name, resource, L"web");
    assert_int_equal(RemoveClusterResourceDependency(resource, name), ERROR_SUCCESS);
    assert_int_equal(DeleteClusterResource(name), ERROR_SUCCESS);
    CloseClusterResource(name);
    delete_resource(resource, group);
}

static void possible_owners(void **state)
{
    (void)state;
    HGROUP group;
    HRESOURCE resource = make_resource(L"owned", DUMMY, &group);
    HNODE node = OpenClusterNodeById(cluster, 1);
    assert_non_null(node);
    assert_fails(OpenClusterNodeById(cluster, 2), ERROR_CLUSTER_NODE_NOT_FOUND);
    assert_int_equal(AddClusterResourceNode(resource, node), ERROR_OBJECT_ALREADY_EXISTS);
    assert_int_equal(RemoveClusterResourceNode(resource, node), ERROR_SUCCESS);
    HRESENUM owners = ClusterResourceOpenEnum(resource, CLUSTER_RESOURCE_ENUM_NODES);
    assert_int_equal(ClusterResourceGetEnumCount(owners), 0);
    ClusterResourceCloseEnum(owners);
    assert_int_equal(OnlineClusterResource(resource), ERROR_HOST_NODE_NOT_RESOURCE_OWNER);
    assert_int_equal(AddClusterResourceNode(resource, node), ERROR_SUCCESS);
    CloseClusterNode(node);
    delete_resource(resource, group);
}

static void requests_with_flags(void **state)
{
    (void)state;
    CLUSTER_CREATE_GROUP_INFO info = {CLUSTER_CREATE_GROUP_INFO_VERSION, ClusGroupTypeFileServer};
    HGROUP group = CreateClusterGroupEx(cluster, L"files", &info);
    HRESOURCE resource = CreateClusterResource(group, L"files", DUMMY, 0);
    HNODE node = OpenClusterNode(cluster, NULL);
    BYTE got[4096];
    DWORD size = 0, type = 0;
    assert_non_null(resource);
    assert_int_equal(ClusterGroupControl(group, NULL, CLUSCTL_GROUP_GET_RO_COMMON_PROPERTIES, NULL,
                                         0, got, sizeof(got), &size),
                     ERROR_SUCCESS);
    memcpy(&type, find_value(got, size, L"GroupType"), sizeof(type));
    assert_int_equal(type, ClusGroupTypeFileServer);
    info.dwVersion = 2;
    assert_fails(CreateClusterGroupEx(cluster, L"other", &info), ERROR_INVALID_PARAMETER);

    assert_int_equal(OnlineClusterGroupEx(group, node, CLUSAPI_GROUP_ONLINE_SYNCHRONOUS, NULL, 0),
                     ERROR_IO_PENDING);
    wait_for_state(resource, ClusterResourceOnline);
    assert_int_equal(MoveClusterGroupEx(group, node, CLUSAPI_GROUP_MOVE_FAILBACK, NULL, 0),
                     ERROR_SUCCESS);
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
    assert_int_equal(PauseClusterNodeEx(node, TRUE, 0, NULL), ERROR_SUCCESS);
    assert_int_equal(GetClusterNodeState(node), ClusterNodePaused);
    assert_int_equal(GetClusterGroupState(group, NULL, NULL), ClusterGroupOnline);
    assert_int_equal(ResumeClusterNodeEx(node, ClusterNodeResumeFailbackTypeCount, 0),
                     ERROR_INVALID_PARAMETER);
    assert_int_equal(ResumeClusterNodeEx(node, FailbackGroupsPerPolicy, 0), ERROR_SUCCESS);

    /* It runs, and goes with its group. */
    assert_int_equal(DestroyClusterGroup(group), ERROR_SUCCESS);
    assert_fails(OpenClusterResource(cluster, L"files"), ERROR_RESOURCE_NOT_FOUND);
    assert_fails(OpenClusterGroup(cluster, L"files"), ERROR_GROUP_NOT_FOUND);
    HGROUP core = OpenClusterGroup(cluster, L"Cluster Group");
    assert_int_equal(DestroyClusterGroup(core), ERROR_CORE_RESOURCE);
    CloseClusterGroup(core);
    CloseClusterResource(resource);
    CloseClusterGroup(group);
    CloseClusterNode(node);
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
    WCHAR name[256];
    DWORD cch = 256, type;
    (void)state;
    HGROUP group;
    HRESOURCE lower = make_resource(L"lower", DUMMY, &group);
    HRESOURCE middle = CreateClusterResource(group, L"middle", DUMMY, 0);
    HRESOURCE upper = CreateClusterResource(group, L"upper", DUMMY, 0);
    HNODE node = OpenClusterNode(cluster, L"node1");
    HCLUSENUM all = ClusterOpenEnum(cluster, CLUSTER_ENUM_NETWORK);
    assert_int_equal(ClusterEnum(all, 0, &type, name, &cch), ERROR_SUCCESS);
    HNETWORK network = OpenClusterNetwork(cluster, name);
    assert_int_equal(ClusterCloseEnum(all), ERROR_SUCCESS);
    assert_int_equal(AddClusterResourceDependency(middle, lower), ERROR_SUCCESS);
    assert_int_equal(AddClusterResourceDependency(upper, middle), ERROR_SUCCESS);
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
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++)
        for (DWORD flags = 1; flags < 16; flags++)
            assert_int_equal(lists[i].types_of(lists[i].object, flags), flags & lists[i].types);
    assert_true(CloseClusterNetwork(network));
    assert_true(CloseClusterNode(node));
    assert_int_equal(DeleteClusterResource(upper), ERROR_SUCCESS);
    assert_true(CloseClusterResource(upper));
    assert_int_equal(DeleteClusterResource(middle), ERROR_SUCCESS);
    assert_true(CloseClusterResource(middle));
    delete_resource(lower, group);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(groups),
        cmocka_unit_test(a_resource_lives),
        cmocka_unit_test(dependencies),
        cmocka_unit_test(one_variable_for_two_sizes),
        cmocka_unit_test(preferred_owners),
        cmocka_unit_test(possible_owners),
        cmocka_unit_test(the_name_that_a_resource_depends_on),
        cmocka_unit_test(requests_with_flags),
        cmocka_unit_test(lists_have_what_was_asked_for),
    };
    return cmocka_run_group_tests(tests, start_service, stop_service);
}
