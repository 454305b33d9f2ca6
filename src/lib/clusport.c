/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/macro.h"
#include "base/release.h"
#include "clusport.h"
#include "lib/api.h"
#include "windows/wide.h"

/* The functions of clusport.h that ask the service one simple question. */

const char *WINAPI ClusportVersion(void)
{
    return VERSION;
}

DWORD WINAPI ClusportGetRevision(HCLUSTER hCluster, ULONGLONG *pullRevision)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    if (!cluster)
        return ERR_INVALID_HANDLE;
    if (!pullRevision)
        return ERR_INVALID_PARAMETER;
    return session_read_head(cluster->session, pullRevision, &(bool){});
}

DWORD WINAPI ClusportSync(HCLUSTER hCluster, ULONGLONG *pullRevision)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_Sync a = {0};
    if (!cluster)
        return ERR_INVALID_HANDLE;
    uint32_t error = object_ask(cluster, &private_op_Sync, &a, &arena);
    if (error == 0 && pullRevision)
        *pullRevision = (ULONGLONG)a.revision;
    return error;
}

DWORD WINAPI ClusportFindRevision(HCLUSTER hCluster, LONGLONG llTime, ULONGLONG *pullRevision)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_FindRevision a = {.time = llTime};
    if (!cluster)
        return ERR_INVALID_HANDLE;
    if (!pullRevision)
        return ERR_INVALID_PARAMETER;
    uint32_t error = object_ask(cluster, &private_op_FindRevision, &a, &arena);
    if (error == 0)
        *pullRevision = (ULONGLONG)a.revision;
    return error;
}

DWORD WINAPI ClusportGetQuorum(HCLUSTER hCluster, BOOL *pfQuorate)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    uint64_t revision;
    bool has_quorum;
    if (!cluster)
        return ERR_INVALID_HANDLE;
    if (!pfQuorate)
        return ERR_INVALID_PARAMETER;
    uint32_t error = session_read_head(cluster->session, &revision, &has_quorum);
    if (error == 0)
        *pfQuorate = has_quorum;
    return error;
}

/* Copies a text to the caller's buffer. `size` may be NULL if there is no buffer. */
static uint32_t copy_text_to_caller(const char *text, LPSTR to, LPDWORD size)
{
    if (!text)
        text = "";
    DWORD needed = (DWORD)strlen(text) + 1, room = to ? *size : 0;
    if (size)
        *size = needed;
    if (to && room >= needed)
        memcpy(to, text, needed);
    return to && room < needed ? ERR_MORE_DATA : 0;
}

DWORD WINAPI ClusportGetAddress(HCLUSTER hCluster, LPSTR lpszAddress, LPDWORD lpcbAddress)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    char address[SESSION_ADDRESS_SIZE];
    if (!cluster)
        return ERR_INVALID_HANDLE;
    if (lpszAddress && !lpcbAddress)
        return ERR_INVALID_PARAMETER;
    session_address(cluster->session, address);
    return copy_text_to_caller(address, lpszAddress, lpcbAddress);
}

DWORD WINAPI ClusportDescribeType(HCLUSTER hCluster, LPCWSTR lpszTypeName, LPSTR lpszDefinition,
                                  LPDWORD lpcbDefinition)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_DescribeType a = {0};
    if (!cluster)
        return ERR_INVALID_HANDLE;
    if (lpszDefinition && !lpcbDefinition)
        return ERR_INVALID_PARAMETER;
    uint32_t error = api_text(lpszTypeName, &a.type_name, &arena);
    if (error == 0)
        error = object_ask(cluster, &private_op_DescribeType, &a, &arena);
    if (error != 0)
        return error;
    return copy_text_to_caller(a.definition, lpszDefinition, lpcbDefinition);
}

DWORD WINAPI ClusportForceDeleteResource(HRESOURCE hResource)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *resource =
        object_acquire(hResource, LIB_HANDLE_RESOURCE);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    if (!resource)
        return ERR_INVALID_HANDLE;
    struct private_ForceDeleteResource a = {.resource_id = resource->id};
    return object_ask(resource, &private_op_ForceDeleteResource, &a, &arena);
}

/* ---- the service ---- */

static void copy_truncated(char *to, size_t room, const char *text)
{
    size_t length = MIN(strlen(text), room - 1);
    memcpy(to, text, length);
    to[length] = '\0';
}

DWORD WINAPI ClusportGetServiceInfo(HCLUSTER hCluster, CLUSPORT_SERVICE_INFO *pInfo)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_ServiceInfo a = {0};

    if (!cluster)
        return ERR_INVALID_HANDLE;
    /* The struct's size in release 0.1.0. */
    const DWORD first_size = offsetof(CLUSPORT_SERVICE_INFO, szHistory);
    if (!pInfo || (pInfo->cbSize < sizeof(*pInfo) && pInfo->cbSize != first_size))
        return ERR_INVALID_PARAMETER;
    uint32_t error = object_ask(cluster, &private_op_ServiceInfo, &a, &arena);
    if (error != 0)
        return error;
    CLUSPORT_SERVICE_INFO info = {.dwPid = a.pid,
                                  .ullFirstRevision = (ULONGLONG)a.first_revision,
                                  .ullLastRevision = (ULONGLONG)a.last_revision};
    DWORD room = ARRAY_SIZE(info.szClusterName);
    copy_truncated(info.szVersion, sizeof(info.szVersion), a.version ? a.version : "");
    wide_copy_to_caller(a.cluster_name, info.szClusterName, &room);
    room = ARRAY_SIZE(info.szNodeName);
    wide_copy_to_caller(a.node_name, info.szNodeName, &room);
    copy_truncated(info.szHistory, sizeof(info.szHistory), session_history(cluster->session));
    info.cbSize = MIN(pInfo->cbSize, (DWORD)sizeof(info));
    memcpy(pInfo, &info, info.cbSize);
    return ERR_SUCCESS;
}

static uint32_t read_service_release(HCLUSTER hCluster, CLUSPORT_RELEASE *ret)
{
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_GetRelease a = {0};
    if (!cluster)
        return ERR_INVALID_HANDLE;
    uint32_t error = object_ask(cluster, &private_op_GetRelease, &a, &arena);
    if (error != 0)
        return error;
    copy_truncated(ret->szVersion, sizeof(ret->szVersion), a.version ? a.version : "");
    copy_truncated(ret->szCommit, sizeof(ret->szCommit), a.commit ? a.commit : "");
    copy_truncated(ret->szOldest, sizeof(ret->szOldest), a.oldest_library ? a.oldest_library : "");
    return ERR_SUCCESS;
}

DWORD WINAPI ClusportGetRelease(HCLUSTER hCluster, CLUSPORT_RELEASE *pRelease)
{
    API_CALL;
    CLUSPORT_RELEASE release = {.szVersion = VERSION, .szOldest = RELEASE_OLDEST};
    if (!pRelease || pRelease->cbSize < sizeof(release))
        return ERR_INVALID_PARAMETER;
    copy_truncated(release.szCommit, sizeof(release.szCommit), release_commit);
    uint32_t error = hCluster ? read_service_release(hCluster, &release) : ERR_SUCCESS;
    release.cbSize = sizeof(release);
    if (error == 0)
        *pRelease = release;
    return error;
}

/* ---- journals of the nodes ---- */

DWORD WINAPI ClusportGetJournalStatus(HCLUSTER hCluster, LPSTR lpszStatus, LPDWORD lpcbStatus)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_JournalStatus a = {0};
    if (!cluster)
        return ERR_INVALID_HANDLE;
    if (lpszStatus && !lpcbStatus)
        return ERR_INVALID_PARAMETER;
    uint32_t error = object_ask(cluster, &private_op_JournalStatus, &a, &arena);
    return error != 0 ? error : copy_text_to_caller(a.status, lpszStatus, lpcbStatus);
}

/* ---- how the service watches a resource ---- */

DWORD WINAPI ClusportDescribeWatch(HRESOURCE hResource, LPSTR lpszWatched, LPDWORD lpcbWatched)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *resource =
        object_acquire(hResource, LIB_HANDLE_RESOURCE);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    if (!resource)
        return ERR_INVALID_HANDLE;
    if (lpszWatched && !lpcbWatched)
        return ERR_INVALID_PARAMETER;
    struct private_DescribeWatch a = {.resource_id = resource->id};
    uint32_t error = object_ask(resource, &private_op_DescribeWatch, &a, &arena);
    return error != 0 ? error : copy_text_to_caller(a.watched, lpszWatched, lpcbWatched);
}

DWORD WINAPI ClusportRecover(HCLUSTER hCluster, DWORD dwFlags, LPSTR *ppszLoss)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_Recover a = {.flags = dwFlags};
    if (!cluster)
        return ERR_INVALID_HANDLE;
    if (!ppszLoss ||
        (dwFlags & ~(CLUSPORT_RECOVER_DO | CLUSPORT_RECOVER_JOIN | CLUSPORT_RECOVER_KEEP)))
        return ERR_INVALID_PARAMETER;
    uint32_t error = object_ask(cluster, &private_op_Recover, &a, &arena);
    if (error != 0)
        return error;
    char *loss = strdup(a.text ? a.text : "");
    if (!loss)
        return dwFlags & CLUSPORT_RECOVER_DO ? ERR_RPC_S_CALL_FAILED : ERR_NOT_ENOUGH_MEMORY;
    *ppszLoss = loss;
    return ERR_SUCCESS;
}
