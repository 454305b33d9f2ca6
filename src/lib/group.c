/* SPDX-License-Identifier: MIT */
#include "base/error.h"
#include "base/text.h"
#include "change/property_list.h"
#include "lib/api.h"
#include "windows/wide.h"

static HGROUP create_group_with_info(HCLUSTER hCluster, LPCWSTR lpszGroupName,
                                     struct rpc_group_info *info)
{
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_CreateGroupEx a = {.info = info};
    void *group = NULL;
    DWORD error = cluster ? api_text(lpszGroupName, &a.name, &arena) : ERROR_INVALID_HANDLE;
    if (error == ERROR_SUCCESS)
        error = object_call(cluster, NULL, &cmrp_op_CreateGroupEx, &a, &arena);
    if (error == ERROR_SUCCESS)
        error = object_open_created(cluster, LIB_HANDLE_GROUP, a.name, &a.group, &group);
    return api_handle(error, group);
}

HGROUP WINAPI CreateClusterGroup(HCLUSTER hCluster, LPCWSTR lpszGroupName)
{
    API_CALL;
    return create_group_with_info(hCluster, lpszGroupName, NULL);
}

HGROUP WINAPI CreateClusterGroupEx(HCLUSTER hCluster, LPCWSTR lpszGroupName,
                                   PCLUSTER_CREATE_GROUP_INFO pGroupInfo)
{
    API_CALL;
    if (!pGroupInfo)
        return create_group_with_info(hCluster, lpszGroupName, NULL);
    struct rpc_group_info info = {.version = pGroupInfo->dwVersion,
                                  .group_type = pGroupInfo->groupType};
    return create_group_with_info(hCluster, lpszGroupName, &info);
}

CLUSTER_GROUP_STATE WINAPI GetClusterGroupState(HGROUP hGroup, LPWSTR lpszNodeName,
                                                LPDWORD lpcchNodeName)
{
    API_CALL;
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_GetGroupState a = {0};
    DWORD error = api_call(hGroup, LIB_HANDLE_GROUP, &cmrp_op_GetGroupState, &a, &arena);
    if (error == ERROR_SUCCESS)
        error = wide_copy_to_caller(a.node_name, lpszNodeName, lpcchNodeName);
    return api_state(error, a.state);
}

#define ANSWER_MARGIN_MS 1000u /* time for the way to the service and back */

unsigned api_longest_move_wait_ms(const struct session *s)
{
    const unsigned limit_ms = session_call_limit_ms(s);
    return limit_ms - MIN(limit_ms / 4, ANSWER_MARGIN_MS);
}

/* Appends the property list that asks for ERROR_IO_PENDING just before the call would time out. */
static int encode_longest_wait(const struct session *s, struct buffer *out)
{
    _cleanup_(property_table_fini) struct property_table table = {0};
    const int r = property_set_dword(&table, CMRP_MOVE_MAX_WAIT, api_longest_move_wait_ms(s));
    return r < 0 ? r : property_list_encode(&table, out);
}

static DWORD move_group_to_node(HGROUP hGroup, HNODE node, DWORD flags)
{
    _cleanup_(object_unrefp) struct api_object *group = object_acquire(hGroup, LIB_HANDLE_GROUP);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    _cleanup_(buffer_fini) struct buffer list = {0};
    if (!group)
        return ERROR_INVALID_HANDLE;
    if (encode_longest_wait(group->session, &list) < 0)
        return ERROR_NOT_ENOUGH_MEMORY;
    const struct rpc_bytes input = {.data = list.data, .size = (uint32_t)list.size};
    if (node) {
        struct cmrp_MoveGroupToNodeEx a = {.flags = flags, .input = input};
        return api_call_with(hGroup, LIB_HANDLE_GROUP, node, LIB_HANDLE_NODE,
                             &cmrp_op_MoveGroupToNodeEx, &a, &arena);
    }
    struct cmrp_MoveGroupEx a = {.flags = flags, .input = input};
    return object_call(group, NULL, &cmrp_op_MoveGroupEx, &a, &arena);
}

DWORD WINAPI MoveClusterGroup(HGROUP hGroup, HNODE hDestinationNode)
{
    API_CALL;
    return move_group_to_node(hGroup, hDestinationNode, 0);
}

DWORD WINAPI MoveClusterGroupEx(HGROUP hGroup, HNODE hDestinationNode, DWORD dwMoveFlags,
                                PBYTE lpInBuffer, DWORD cbInBufferSize)
{
    API_CALL;
    return lpInBuffer || cbInBufferSize == 0
               ? move_group_to_node(hGroup, hDestinationNode, dwMoveFlags)
               : ERROR_INVALID_PARAMETER;
}

/* Returns in *ret whether the node owns the group. */
static DWORD is_group_owner(struct api_object *group, struct api_object *node, bool *ret,
                            bool *ret_is_offline)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    _cleanup_free_ char *name = NULL;
    struct cmrp_GetGroupState a = {0};
    DWORD error = object_call(group, NULL, &cmrp_op_GetGroupState, &a, &arena);
    if (error == ERROR_SUCCESS)
        error = object_read_name(node, &name);
    if (error != ERROR_SUCCESS)
        return error;
    *ret = text_equal(name, a.node_name);
    *ret_is_offline = a.state == ClusterGroupOffline;
    return ERROR_SUCCESS;
}

/* Brings a group online on a node. The operation of MS-CMRP has no parameter for the node, so the
 * group is moved there first. */
static DWORD bring_group_online(HGROUP hGroup, HNODE hDestinationNode, DWORD flags)
{
    _cleanup_(object_unrefp) struct api_object *group = object_acquire(hGroup, LIB_HANDLE_GROUP);
    _cleanup_(object_unrefp) struct api_object *node = NULL;
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_OnlineGroupEx a = {.flags = flags};
    if (hDestinationNode)
        node = object_acquire(hDestinationNode, LIB_HANDLE_NODE);
    if (!group || (hDestinationNode && (!node || node->session != group->session)))
        return ERROR_INVALID_HANDLE;
    bool there = true, is_offline = false;
    DWORD error = node ? is_group_owner(group, node, &there, &is_offline) : ERROR_SUCCESS;
    const bool ignores_status = flags & CLUSAPI_GROUP_ONLINE_IGNORE_RESOURCE_STATUS;
    /* Pacemaker chooses where a new group starts, unless it has been moved, if only to its
     * owner. */
    if (error == ERROR_SUCCESS && (!there || is_offline))
        error = move_group_to_node(hGroup, hDestinationNode,
                                   ignores_status ? CLUSAPI_GROUP_MOVE_IGNORE_RESOURCE_STATUS : 0);
    const bool is_moving = error == ERROR_IO_PENDING;
    if (error != ERROR_SUCCESS && !is_moving)
        return error;
    error = object_call(group, NULL, &cmrp_op_OnlineGroupEx, &a, &arena);
    if (error == ERROR_SUCCESS && is_moving) /* the group still runs on its old node */
        return ERROR_IO_PENDING;
    return there ? error : error_once_begun(error);
}

DWORD WINAPI OnlineClusterGroup(HGROUP hGroup, HNODE hDestinationNode)
{
    API_CALL;
    return bring_group_online(hGroup, hDestinationNode, 0);
}

DWORD WINAPI OnlineClusterGroupEx(HGROUP hGroup, HNODE hDestinationNode, DWORD dwOnlineFlags,
                                  PBYTE lpInBuffer, DWORD cbInBufferSize)
{
    API_CALL;
    return lpInBuffer || cbInBufferSize == 0
               ? bring_group_online(hGroup, hDestinationNode, dwOnlineFlags)
               : ERROR_INVALID_PARAMETER;
}

DWORD WINAPI DestroyClusterGroup(HGROUP hGroup)
{
    API_CALL;
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_DeleteGroup a = {.force = TRUE};
    return api_call(hGroup, LIB_HANDLE_GROUP, &cmrp_op_DeleteGroup, &a, &arena);
}
