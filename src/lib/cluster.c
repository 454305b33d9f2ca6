/* SPDX-License-Identifier: MIT */
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>

#include "lib/api.h"
#include "windows/last_error.h"
#include "windows/wide.h"

/* The cluster, its nodes and network interfaces. */

#define STATE_FOLDER "/var/lib/clusport"

/* ---- opening and closing ---- */

/* session_open() or session_open_local(). */
typedef uint32_t (*open_session_fn)(const char *name, struct session **ret);

static DWORD connect_to_cluster(open_session_fn open_session, LPCWSTR name, struct session **ret)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    char *text = NULL;
    DWORD error = name ? api_text(name, &text, &arena) : ERROR_SUCCESS;
    return error == ERROR_SUCCESS ? open_session(text, ret) : error;
}

static DWORD open_cluster(open_session_fn open_session, LPCWSTR name, void **ret_handle)
{
    struct session *session = NULL;
    DWORD error = connect_to_cluster(open_session, name, &session);
    return error == ERROR_SUCCESS ? object_open_cluster(session, 0, ret_handle) : error;
}

HCLUSTER WINAPI OpenCluster(LPCWSTR lpszClusterName)
{
    API_CALL;
    void *handle = NULL;
    DWORD error = open_cluster(session_open, lpszClusterName, &handle);
    return api_handle(error, handle);
}

HCLUSTER WINAPI OpenClusterEx(LPCWSTR lpszClusterName, DWORD DesiredAccess, DWORD *GrantedAccess)
{
    API_CALL;
    struct session *session = NULL;
    void *handle = NULL;
    DWORD access = 0, error = connect_to_cluster(session_open, lpszClusterName, &session);
    if (error == ERROR_SUCCESS)
        error = object_grant(session, DesiredAccess, &access);
    if (error == ERROR_SUCCESS)
        error = object_open_cluster(session, access, &handle);
    else
        session_unref(session);
    if (error == ERROR_SUCCESS && GrantedAccess)
        *GrantedAccess = access;
    return api_handle(error, handle);
}

BOOL WINAPI CloseCluster(HCLUSTER hCluster)
{
    API_CALL;
    object_close(hCluster, LIB_HANDLE_CLUSTER);
    return TRUE;
}

/* Asks the local service for the state of another node. */
static DWORD read_node_state(LPCWSTR name, DWORD *ret)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_GetNodeState a = {0};
    void *cluster = NULL, *node = NULL;
    DWORD error = open_cluster(session_open_local, NULL, &cluster);
    if (error == ERROR_SUCCESS)
        error = api_open(cluster, LIB_HANDLE_NODE, name, 0, &node);
    if (error == ERROR_SUCCESS)
        error = api_call(node, LIB_HANDLE_NODE, &cmrp_op_GetNodeState, &a, &arena);
    object_close(cluster, LIB_HANDLE_CLUSTER); /* closes the node's handle too */
    if (error != ERROR_SUCCESS)
        return RPC_S_SERVER_UNAVAILABLE;
    bool runs = a.state == ClusterNodeUp || a.state == ClusterNodePaused;
    *ret = runs ? ClusterStateRunning : ClusterStateNotRunning;
    return ERROR_SUCCESS;
}

/* Sets the state if the service answers, because then it runs. */
static DWORD probe_service(open_session_fn open_session, LPCWSTR name, DWORD *ret)
{
    struct session *session = NULL;
    DWORD error = connect_to_cluster(open_session, name, &session);
    session_unref(session);
    if (error != ERROR_SUCCESS && error != ERROR_CLUSTER_OLD_VERSION)
        return error;
    *ret = ClusterStateRunning;
    return ERROR_SUCCESS;
}

DWORD WINAPI GetNodeClusterState(LPCWSTR lpszNodeName, LPDWORD pdwClusterState)
{
    API_CALL;
    if (!pdwClusterState)
        return ERROR_INVALID_PARAMETER;
    DWORD error = probe_service(session_open_local, lpszNodeName, pdwClusterState);
    if (error == ERROR_SUCCESS || error == ERROR_INVALID_PARAMETER ||
        error == ERROR_NO_UNICODE_TRANSLATION)
        return error;
    if (lpszNodeName) {
        error = read_node_state(lpszNodeName, pdwClusterState);
        if (error != ERROR_SUCCESS && *lpszNodeName &&
            probe_service(session_open, lpszNodeName, pdwClusterState) == ERROR_SUCCESS)
            return ERROR_SUCCESS;
        return error;
    }
    struct stat st;
    bool configured = stat(STATE_FOLDER, &st) == 0;
    *pdwClusterState = configured ? ClusterStateNotRunning : ClusterStateNotConfigured;
    return ERROR_SUCCESS;
}

/* ---- name, version and quorum ---- */

static void copy_truncated_wide(const char *text, WCHAR *buffer, DWORD capacity)
{
    /* Truncates the text if necessary, and always appends a NUL. */
    wide_copy_to_caller(text, buffer, &capacity);
}

static DWORD read_version(HCLUSTER cluster, LPCLUSTERVERSIONINFO info)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_GetClusterVersion2 a = {0};
    DWORD error = api_call(cluster, LIB_HANDLE_CLUSTER, &cmrp_op_GetClusterVersion2, &a, &arena);
    if (error != ERROR_SUCCESS)
        return error;
    info->MajorVersion = a.major_version;
    info->MinorVersion = a.minor_version;
    info->BuildNumber = a.build_number;
    copy_truncated_wide(a.vendor_id, info->szVendorId, ARRAY_SIZE(info->szVendorId));
    copy_truncated_wide(a.csd_version, info->szCSDVersion, ARRAY_SIZE(info->szCSDVersion));
    if (info->dwVersionInfoSize < sizeof(CLUSTERVERSIONINFO))
        return ERROR_SUCCESS;
    info->dwClusterHighestVersion = a.version_info.highest_version;
    info->dwClusterLowestVersion = a.version_info.lowest_version;
    info->dwFlags = a.version_info.flags;
    info->dwReserved = a.version_info.reserved;
    return ERROR_SUCCESS;
}

DWORD WINAPI GetClusterInformation(HCLUSTER hCluster, LPWSTR lpszClusterName,
                                   LPDWORD lpcchClusterName, LPCLUSTERVERSIONINFO lpClusterInfo)
{
    API_CALL;
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_GetClusterName a = {0};
    DWORD error = api_call(hCluster, LIB_HANDLE_CLUSTER, &cmrp_op_GetClusterName, &a, &arena);
    if (error != ERROR_SUCCESS)
        return error;
    if ((lpClusterInfo && lpClusterInfo->dwVersionInfoSize != sizeof(CLUSTERVERSIONINFO) &&
         lpClusterInfo->dwVersionInfoSize != sizeof(CLUSTERVERSIONINFO_NT4)) ||
        (lpszClusterName && !lpcchClusterName))
        return ERROR_INVALID_PARAMETER;
    if (lpClusterInfo)
        error = read_version(hCluster, lpClusterInfo);
    return error == ERROR_SUCCESS
               ? wide_copy_to_caller(a.cluster_name, lpszClusterName, lpcchClusterName)
               : error;
}

DWORD WINAPI GetClusterQuorumResource(HCLUSTER hCluster, LPWSTR lpszResourceName,
                                      LPDWORD lpcchResourceName, LPWSTR lpszDeviceName,
                                      LPDWORD lpcchDeviceName, LPDWORD lpdwMaxQuorumLogSize)
{
    API_CALL;
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_GetQuorumResource a = {0};
    DWORD error = api_call(hCluster, LIB_HANDLE_CLUSTER, &cmrp_op_GetQuorumResource, &a, &arena);
    if (error != ERROR_SUCCESS)
        return error;
    error = api_copy_two_texts(a.resource_name, lpszResourceName, lpcchResourceName, a.device_name,
                               lpszDeviceName, lpcchDeviceName);
    if (lpdwMaxQuorumLogSize && (error == ERROR_SUCCESS || error == ERROR_MORE_DATA))
        *lpdwMaxQuorumLogSize = a.max_log_size;
    return error;
}

DWORD WINAPI SetClusterQuorumResource(HRESOURCE hResource, LPCWSTR lpszDeviceName,
                                      DWORD dwMaxQuoLogSize)
{
    API_CALL;
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_SetQuorumResource a = {.device_name = "", .max_log_size = dwMaxQuoLogSize};
    DWORD error = ERROR_SUCCESS;
    if (lpszDeviceName)
        error = api_text(lpszDeviceName, &a.device_name, &arena);
    return error == ERROR_SUCCESS
               ? api_call(hResource, LIB_HANDLE_RESOURCE, &cmrp_op_SetQuorumResource, &a, &arena)
               : error;
}

DWORD WINAPI RestoreClusterDatabase(LPCWSTR lpszPathName, BOOL bForce, LPCWSTR)
{
    API_CALL;
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_Restore a = {.is_forced = bForce != 0};
    struct session *session = NULL;
    DWORD error = api_text(lpszPathName, &a.path, &arena);
    if (error == ERROR_SUCCESS)
        error = session_open_local(NULL, &session);
    if (error == ERROR_SUCCESS)
        error = session_ask(session, &private_op_Restore, &a, &arena);
    session_unref(session);
    return error;
}

/* ---- nodes ---- */

/* Opens the node of the service that answers, which is normally this machine. */
static DWORD open_own_node(const void *cluster, DWORD access, void **ret_handle)
{
    _cleanup_(object_unrefp) struct api_object *o = object_acquire(cluster, LIB_HANDLE_CLUSTER);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_GetClusterName a = {0};
    if (!o)
        return ERROR_INVALID_HANDLE;
    DWORD error = object_call(o, NULL, &cmrp_op_GetClusterName, &a, &arena);
    return error == ERROR_SUCCESS
               ? object_open(o, LIB_HANDLE_NODE, a.node_name ? a.node_name : "", access, ret_handle)
               : error;
}

static DWORD open_cluster_node(const void *cluster, LPCWSTR name, DWORD access, void **ret_handle)
{
    return name ? api_open(cluster, LIB_HANDLE_NODE, name, access, ret_handle)
                : open_own_node(cluster, access, ret_handle);
}

HNODE WINAPI OpenClusterNode(HCLUSTER hCluster, LPCWSTR lpszNodeName)
{
    API_CALL;
    void *node = NULL;
    DWORD error = open_cluster_node(hCluster, lpszNodeName, 0, &node);
    return api_handle(error, node);
}

HNODE WINAPI OpenClusterNodeEx(HCLUSTER hCluster, LPCWSTR lpszNodeName, DWORD dwDesiredAccess,
                               DWORD *lpdwGrantedAccess)
{
    API_CALL;
    void *node = NULL;
    DWORD access = 0, error = api_grant(hCluster, dwDesiredAccess, &access);
    if (error == ERROR_SUCCESS)
        error = open_cluster_node(hCluster, lpszNodeName, access, &node);
    if (error == ERROR_SUCCESS && lpdwGrantedAccess)
        *lpdwGrantedAccess = access;
    return api_handle(error, node);
}

HNODE WINAPI OpenClusterNodeById(HCLUSTER hCluster, DWORD nodeId)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    void *node = NULL;
    char id[16];
    snprintf(id, sizeof(id), "%" PRIu32, nodeId);
    DWORD error =
        cluster ? object_open(cluster, LIB_HANDLE_NODE, id, 0, &node) : ERROR_INVALID_HANDLE;
    return api_handle(error, node);
}

/* ---- pause and resume ---- */

DWORD WINAPI PauseClusterNodeEx(HNODE hNode, BOOL bDrainNode, DWORD dwPauseFlags,
                                HNODE hNodeDrainTarget)
{
    API_CALL;
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    DWORD error = ERROR_INVALID_PARAMETER;
    if (!hNodeDrainTarget) {
        struct cmrp_PauseNodeEx a = {.drain = bDrainNode, .flags = dwPauseFlags};
        error = api_call(hNode, LIB_HANDLE_NODE, &cmrp_op_PauseNodeEx, &a, &arena);
    } else if (bDrainNode) {
        struct cmrp_PauseNodeWithDrainTarget a = {.flags = dwPauseFlags};
        error = api_call_with(hNode, LIB_HANDLE_NODE, hNodeDrainTarget, LIB_HANDLE_NODE,
                              &cmrp_op_PauseNodeWithDrainTarget, &a, &arena);
    }
    return error;
}

DWORD WINAPI ResumeClusterNodeEx(HNODE hNode, CLUSTER_NODE_RESUME_FAILBACK_TYPE eResumeFailbackType,
                                 DWORD dwResumeFlagsReserved)
{
    API_CALL;
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_ResumeNodeEx a = {.failback_type = eResumeFailbackType,
                                  .flags = dwResumeFlagsReserved};
    return api_call(hNode, LIB_HANDLE_NODE, &cmrp_op_ResumeNodeEx, &a, &arena);
}

/* ---- evict ---- */

static DWORD evict_cluster_node(const void *node)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_EvictNode a = {0};
    return api_call(node, LIB_HANDLE_NODE, &cmrp_op_EvictNode, &a, &arena);
}

DWORD WINAPI EvictClusterNode(HNODE hNode)
{
    API_CALL;
    DWORD error = evict_cluster_node(hNode);
    return error == ERROR_CLUSTER_EVICT_WITHOUT_CLEANUP ? ERROR_SUCCESS : error;
}

DWORD WINAPI EvictClusterNodeEx(HNODE hNode, DWORD, HRESULT *phrCleanupStatus)
{
    API_CALL;
    DWORD error = evict_cluster_node(hNode);
    if (phrCleanupStatus &&
        (error == ERROR_SUCCESS || error == ERROR_CLUSTER_EVICT_WITHOUT_CLEANUP))
        *phrCleanupStatus = error == ERROR_SUCCESS ? 0 : (HRESULT)(0x80070000 | error);
    return error;
}

/* ---- ids ---- */

static DWORD read_node_id(const void *node, LPWSTR id, LPDWORD cch)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_GetNodeId a = {0};
    DWORD error = api_call(node, LIB_HANDLE_NODE, &cmrp_op_GetNodeId, &a, &arena);
    return error == ERROR_SUCCESS ? wide_copy_to_caller(a.id, id, cch) : error;
}

DWORD WINAPI GetClusterNodeId(HNODE hNode, LPWSTR lpszNodeId, LPDWORD lpcchName)
{
    API_CALL;
    void *cluster = NULL, *own = NULL;
    if (hNode)
        return read_node_id(hNode, lpszNodeId, lpcchName);
    DWORD error = open_cluster(session_open_local, NULL, &cluster);
    if (error == ERROR_SUCCESS)
        error = open_own_node(cluster, 0, &own);
    if (error == ERROR_SUCCESS)
        error = read_node_id(own, lpszNodeId, lpcchName);
    object_close(cluster, LIB_HANDLE_CLUSTER); /* closes the node's handle too */
    return error;
}

/* ---- network interfaces ---- */

DWORD WINAPI GetClusterNetInterface(HCLUSTER hCluster, LPCWSTR lpszNodeName,
                                    LPCWSTR lpszNetworkName, LPWSTR lpszInterfaceName,
                                    LPDWORD lpcchInterfaceName)
{
    API_CALL;
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_GetNetInterface a = {0};
    DWORD error = api_text(lpszNodeName, &a.node_name, &arena);
    if (error == ERROR_SUCCESS)
        error = api_text(lpszNetworkName, &a.network_name, &arena);
    if (error == ERROR_SUCCESS)
        error = api_call(hCluster, LIB_HANDLE_CLUSTER, &cmrp_op_GetNetInterface, &a, &arena);
    return error == ERROR_SUCCESS
               ? wide_copy_to_caller(a.name, lpszInterfaceName, lpcchInterfaceName)
               : error;
}
