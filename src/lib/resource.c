/* SPDX-License-Identifier: MIT */
#include "clusport.h"
#include "lib/api.h"
#include "windows/wide.h"

/* ---- resources ---- */

HRESOURCE WINAPI CreateClusterResource(HGROUP hGroup, LPCWSTR lpszResourceName,
                                       LPCWSTR lpszResourceType, DWORD dwFlags)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *group = object_acquire(hGroup, LIB_HANDLE_GROUP);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_CreateResource a = {.flags = dwFlags};
    void *resource = NULL;
    DWORD error = group ? api_text(lpszResourceName, &a.name, &arena) : ERROR_INVALID_HANDLE;
    if (error == ERROR_SUCCESS)
        error = api_text(lpszResourceType, &a.type_name, &arena);
    if (error == ERROR_SUCCESS)
        error = object_call(group, NULL, &cmrp_op_CreateResource, &a, &arena);
    if (error == ERROR_SUCCESS)
        error = object_open_created(group->cluster, LIB_HANDLE_RESOURCE, a.name, &a.resource,
                                    &resource);
    return api_handle(error, resource);
}

DWORD WINAPI ClusportCreateResource(HGROUP hGroup, LPCWSTR lpszResourceName,
                                    LPCWSTR lpszResourceType, const void *lpCommon, DWORD cbCommon,
                                    const void *lpPrivate, DWORD cbPrivate)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *group = object_acquire(hGroup, LIB_HANDLE_GROUP);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    _cleanup_(buffer_fini) struct buffer common = {0};
    _cleanup_(buffer_fini) struct buffer private_ = {0};
    struct private_CreateResourceWithProperties a = {0};
    DWORD error = group ? api_text(lpszResourceName, &a.name, &arena) : ERROR_INVALID_HANDLE;
    if (error == ERROR_SUCCESS)
        error = api_text(lpszResourceType, &a.type_name, &arena);
    if (error == ERROR_SUCCESS)
        error = api_property_list(lpCommon, cbCommon, &common);
    if (error == ERROR_SUCCESS)
        error = api_property_list(lpPrivate, cbPrivate, &private_);
    if (error != ERROR_SUCCESS)
        return error;
    a.group_id = group->id;
    a.common = (struct rpc_bytes){.data = common.data, .size = (uint32_t)common.size};
    a.private_ = (struct rpc_bytes){.data = private_.data, .size = (uint32_t)private_.size};
    return object_ask(group, &private_op_CreateResourceWithProperties, &a, &arena);
}

DWORD WINAPI ClusportCheckCreation(HCLUSTER hCluster, LPCWSTR lpszName, LPCWSTR lpszResourceType,
                                   const void *lpCommon, DWORD cbCommon, const void *lpPrivate,
                                   DWORD cbPrivate)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {};
    _cleanup_(buffer_fini) struct buffer common = {};
    _cleanup_(buffer_fini) struct buffer private_ = {};
    struct private_CheckCreation a = {.type_name = ""};
    DWORD error = cluster ? api_text(lpszName, &a.name, &arena) : ERROR_INVALID_HANDLE;
    if (error == ERROR_SUCCESS && lpszResourceType)
        error = api_text(lpszResourceType, &a.type_name, &arena);
    if (error == ERROR_SUCCESS)
        error = api_property_list(lpCommon, cbCommon, &common);
    if (error == ERROR_SUCCESS)
        error = api_property_list(lpPrivate, cbPrivate, &private_);
    if (error != ERROR_SUCCESS)
        return error;
    a.common = (struct rpc_bytes){.data = common.data, .size = (uint32_t)common.size};
    a.private_ = (struct rpc_bytes){.data = private_.data, .size = (uint32_t)private_.size};
    return object_ask(cluster, &private_op_CheckCreation, &a, &arena);
}

DWORD WINAPI ClusportCheckResource(HCLUSTER hCluster, LPCWSTR lpszResourceType,
                                   const void *lpPrivate, DWORD cbPrivate)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    _cleanup_(buffer_fini) struct buffer list = {0};
    struct private_CheckResource a = {0};
    DWORD error = cluster ? api_text(lpszResourceType, &a.type_name, &arena) : ERROR_INVALID_HANDLE;
    if (error == ERROR_SUCCESS)
        error = api_property_list(lpPrivate, cbPrivate, &list);
    if (error != ERROR_SUCCESS)
        return error;
    a.private_ = (struct rpc_bytes){.data = list.data, .size = (uint32_t)list.size};
    return object_ask(cluster, &private_op_CheckResource, &a, &arena);
}

CLUSTER_RESOURCE_STATE WINAPI GetClusterResourceState(HRESOURCE hResource, LPWSTR lpszNodeName,
                                                      LPDWORD lpcchNodeName, LPWSTR lpszGroupName,
                                                      LPDWORD lpcchGroupName)
{
    API_CALL;
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_GetResourceState a = {0};
    DWORD error = api_call(hResource, LIB_HANDLE_RESOURCE, &cmrp_op_GetResourceState, &a, &arena);
    if (error == ERROR_SUCCESS)
        error = api_copy_two_texts(a.node_name, lpszNodeName, lpcchNodeName, a.group_name,
                                   lpszGroupName, lpcchGroupName);
    return api_state(error, a.state);
}

/* Returns whether the error means "no", in contrast to a failed call. */
static bool is_negative_answer(DWORD error)
{
    return error == ERROR_DEPENDENCY_NOT_ALLOWED || error == ERROR_CIRCULAR_DEPENDENCY ||
           error == ERROR_DEPENDENCY_ALREADY_EXISTS;
}

BOOL WINAPI CanResourceBeDependent(HRESOURCE hResource, HRESOURCE hResourceDependent)
{
    API_CALL;
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_CanResourceBeDependent a = {0};
    DWORD error = api_call_with(hResource, LIB_HANDLE_RESOURCE, hResourceDependent,
                                LIB_HANDLE_RESOURCE, &cmrp_op_CanResourceBeDependent, &a, &arena);
    if (error == ERROR_SUCCESS)
        return TRUE;
    SetLastError(is_negative_answer(error) ? ERROR_SUCCESS : error);
    return FALSE;
}

DWORD WINAPI ChangeClusterResourceGroupEx(HRESOURCE hResource, HGROUP hGroup, ULONGLONG Flags)
{
    API_CALL;
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_ChangeResourceGroupEx a = {.flags = Flags};
    return api_call_with(hResource, LIB_HANDLE_RESOURCE, hGroup, LIB_HANDLE_GROUP,
                         &cmrp_op_ChangeResourceGroupEx, &a, &arena);
}

BOOL WINAPI GetClusterResourceNetworkName(HRESOURCE hResource, LPWSTR lpBuffer, LPDWORD nSize)
{
    API_CALL;
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_GetResourceNetworkName a = {0};
    DWORD error =
        api_call(hResource, LIB_HANDLE_RESOURCE, &cmrp_op_GetResourceNetworkName, &a, &arena);
    return api_bool(error == ERROR_SUCCESS ? wide_copy_to_caller(a.name, lpBuffer, nSize) : error);
}

/* ---- resource types have no handles: the caller gives the cluster's, and a name ---- */

DWORD WINAPI ClusterResourceTypeControl(HCLUSTER hCluster, LPCWSTR lpszResourceTypeName,
                                        HNODE hHostNode, DWORD dwControlCode, LPVOID lpInBuffer,
                                        DWORD nInBufferSize, LPVOID lpOutBuffer,
                                        DWORD nOutBufferSize, LPDWORD lpBytesReturned)
{
    API_CALL;
    if (!lpszResourceTypeName)
        return ERROR_INVALID_PARAMETER;
    return api_control(hCluster, LIB_HANDLE_CLUSTER, lpszResourceTypeName, hHostNode, dwControlCode,
                       lpInBuffer, nInBufferSize, lpOutBuffer, nOutBufferSize, lpBytesReturned);
}

DWORD WINAPI CreateClusterResourceType(HCLUSTER hCluster, LPCWSTR lpszResourceTypeName,
                                       LPCWSTR lpszDisplayName, LPCWSTR lpszResourceTypeDll,
                                       DWORD dwLooksAlivePollInterval, DWORD dwIsAlivePollInterval)
{
    API_CALL;
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_CreateResourceType a = {.looks_alive = dwLooksAlivePollInterval,
                                        .is_alive = dwIsAlivePollInterval};
    DWORD error = api_text(lpszResourceTypeName, &a.type_name, &arena);
    if (error == ERROR_SUCCESS)
        error = api_text(lpszDisplayName ? lpszDisplayName : lpszResourceTypeName, &a.display_name,
                         &arena);
    if (error == ERROR_SUCCESS)
        error = api_text(lpszResourceTypeDll, &a.dll_name, &arena);
    return error == ERROR_SUCCESS
               ? api_call(hCluster, LIB_HANDLE_CLUSTER, &cmrp_op_CreateResourceType, &a, &arena)
               : error;
}

HRESTYPEENUM WINAPI ClusterResourceTypeOpenEnum(HCLUSTER hCluster, LPCWSTR lpszResourceTypeName,
                                                DWORD dwType)
{
    API_CALL;
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_CreateResTypeEnum a = {.type = dwType};
    void *entries = NULL;
    DWORD error = api_text(lpszResourceTypeName, &a.type_name, &arena);
    if (error == ERROR_SUCCESS)
        error = api_call(hCluster, LIB_HANDLE_CLUSTER, &cmrp_op_CreateResTypeEnum, &a, &arena);
    if (error == ERROR_SUCCESS)
        error = enumeration_create(&a.list, LIB_HANDLE_TYPE_ENUM, &entries);
    return api_handle(error, entries);
}
