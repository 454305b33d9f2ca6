/* SPDX-License-Identifier: MIT */
#include "base/error.h"
#include "lib/api.h"

/* Sets of groups, and the order in which groups start. Requests to the service contain the ids of
 * groups and sets. */

static DWORD open_group_set(const void *cluster, LPCWSTR name, bool is_new, void **ret_handle)
{
    _cleanup_(object_unrefp) struct api_object *o = object_acquire(cluster, LIB_HANDLE_CLUSTER);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_CreateGroupSet a = {0};
    char *text = NULL;
    DWORD error = o ? api_text(name, &text, &arena) : ERROR_INVALID_HANDLE;
    a.name = text;
    if (error == ERROR_SUCCESS && is_new)
        error = object_ask(o, &private_op_CreateGroupSet, &a, &arena);
    if (error != ERROR_SUCCESS)
        return error;
    error = object_open(o, LIB_HANDLE_GROUPSET, text, 0, ret_handle);
    return is_new ? error_once_begun(error) : error;
}

HGROUPSET WINAPI CreateClusterGroupSet(HCLUSTER hCluster, LPCWSTR groupSetName)
{
    API_CALL;
    void *handle = NULL;
    DWORD error = open_group_set(hCluster, groupSetName, true, &handle);
    return api_handle(error, handle);
}

HGROUPSET WINAPI OpenClusterGroupSet(HCLUSTER hCluster, LPCWSTR lpszGroupSetName)
{
    API_CALL;
    void *handle = NULL;
    DWORD error = open_group_set(hCluster, lpszGroupSetName, false, &handle);
    return api_handle(error, handle);
}

DWORD WINAPI DeleteClusterGroupSet(HGROUPSET hGroupSet)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *o = object_acquire(hGroupSet, LIB_HANDLE_GROUPSET);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_DeleteGroupSet a = {.set_id = o ? o->id : NULL};
    return o ? object_ask(o, &private_op_DeleteGroupSet, &a, &arena) : ERROR_INVALID_HANDLE;
}

DWORD WINAPI ClusterRemoveGroupFromGroupSet(HGROUP hGroup)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *o = object_acquire(hGroup, LIB_HANDLE_GROUP);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_JoinGroupSet a = {.group_id = o ? o->id : NULL, .set_id = (char[]){""}};
    return o ? object_ask(o, &private_op_JoinGroupSet, &a, &arena) : ERROR_INVALID_HANDLE;
}

/* Defines a function whose two handles must belong to the same cluster. */
#define PAIR_FUNCTION(function, first_type, first_kind, second_type, second_kind, operation,       \
                      first_field, second_field)                                                   \
    DWORD WINAPI function(first_type first, second_type second)                                    \
    {                                                                                              \
        API_CALL;                                                                                  \
        _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};                                    \
        _cleanup_(object_unrefp) struct api_object *o =                                            \
            object_acquire(first, LIB_HANDLE_##first_kind);                                        \
        _cleanup_(object_unrefp) struct api_object *other =                                        \
            object_acquire(second, LIB_HANDLE_##second_kind);                                      \
        if (!o || !other || o->session != other->session)                                          \
            return ERROR_INVALID_HANDLE;                                                           \
        struct private_##operation a = {.first_field = o->id, .second_field = other->id};          \
        return object_ask(o, &private_op_##operation, &a, &arena);                                 \
    }

PAIR_FUNCTION(AddClusterGroupDependency, HGROUP, GROUP, HGROUP, GROUP, AddStartOrder, id,
              provider_id)
PAIR_FUNCTION(RemoveClusterGroupDependency, HGROUP, GROUP, HGROUP, GROUP, RemoveStartOrder, id,
              provider_id)
PAIR_FUNCTION(AddClusterGroupSetDependency, HGROUPSET, GROUPSET, HGROUPSET, GROUPSET, AddStartOrder,
              id, provider_id)
PAIR_FUNCTION(RemoveClusterGroupSetDependency, HGROUPSET, GROUPSET, HGROUPSET, GROUPSET,
              RemoveStartOrder, id, provider_id)
PAIR_FUNCTION(AddClusterGroupToGroupSetDependency, HGROUP, GROUP, HGROUPSET, GROUPSET,
              AddStartOrder, id, provider_id)
PAIR_FUNCTION(RemoveClusterGroupToGroupSetDependency, HGROUP, GROUP, HGROUPSET, GROUPSET,
              RemoveStartOrder, id, provider_id)
PAIR_FUNCTION(ClusterAddGroupToGroupSet, HGROUPSET, GROUPSET, HGROUP, GROUP, JoinGroupSet, set_id,
              group_id)

static DWORD set_start_order_expression(const void *handle, enum lib_handle_kind kind,
                                        LPCWSTR expression)
{
    _cleanup_(object_unrefp) struct api_object *o = object_acquire(handle, kind);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_SetStartOrder a = {.id = o ? o->id : NULL};
    DWORD error = o ? api_text(expression, &a.expression, &arena) : ERROR_INVALID_HANDLE;
    return error == ERROR_SUCCESS ? object_ask(o, &private_op_SetStartOrder, &a, &arena) : error;
}

DWORD WINAPI SetGroupDependencyExpression(HGROUP hGroup, LPCWSTR lpszDependencyExpression)
{
    API_CALL;
    return set_start_order_expression(hGroup, LIB_HANDLE_GROUP, lpszDependencyExpression);
}

DWORD WINAPI SetClusterGroupSetDependencyExpression(HGROUPSET hGroupSet,
                                                    LPCWSTR lpszDependencyExprssion)
{
    API_CALL;
    return set_start_order_expression(hGroupSet, LIB_HANDLE_GROUPSET, lpszDependencyExprssion);
}

HGROUPSETENUM WINAPI ClusterGroupSetOpenEnum(HCLUSTER hCluster)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *o = object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_ListGroupSets a = {0};
    void *handle = NULL;
    DWORD error = o ? object_ask(o, &private_op_ListGroupSets, &a, &arena) : ERROR_INVALID_HANDLE;
    if (error == ERROR_SUCCESS)
        error = enumeration_create(&a.list, LIB_HANDLE_GROUPSET_ENUM, &handle);
    return api_handle(error, handle);
}

DWORD WINAPI ClusterGroupSetEnum(HGROUPSETENUM hGroupSetEnum, DWORD dwIndex, LPWSTR lpszName,
                                 LPDWORD lpcchName)
{
    API_CALL;
    return enumeration_get(hGroupSetEnum, LIB_HANDLE_GROUPSET_ENUM, dwIndex, NULL, lpszName,
                           lpcchName);
}
