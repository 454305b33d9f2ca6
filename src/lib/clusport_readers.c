/* SPDX-License-Identifier: MIT */
#include "base/error.h"
#include "clusport.h"
#include "lib/api.h"

/* Named readers of the history, of which only one runs in the cluster. */

DWORD WINAPI ClusportClaimReader(HCLUSTER hCluster, LPCWSTR lpszName, ULONGLONG ullSince,
                                 ULONGLONG *pullRevision)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_ClaimReader a = {.since = (int64_t)ullSince};
    if (!cluster)
        return ERR_INVALID_HANDLE;
    if (!pullRevision)
        return ERR_INVALID_PARAMETER;
    uint32_t error = api_text(lpszName, &a.name, &arena);
    if (error == 0)
        error = object_ask(cluster, &private_op_ClaimReader, &a, &arena);
    if (error == 0)
        *pullRevision = (ULONGLONG)a.revision;
    return error;
}

DWORD WINAPI ClusportSaveReader(HCLUSTER hCluster, LPCWSTR lpszName, ULONGLONG ullRevision)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_SaveReader a = {.revision = (int64_t)ullRevision};
    if (!cluster)
        return ERR_INVALID_HANDLE;
    uint32_t error = api_text(lpszName, &a.name, &arena);
    if (error == 0)
        error = object_ask(cluster, &private_op_SaveReader, &a, &arena);
    return error;
}

DWORD WINAPI ClusportEndReader(HCLUSTER hCluster, LPCWSTR lpszName, BOOL fForget)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_EndReader a = {.is_forgotten = fForget != 0};
    if (!cluster)
        return ERR_INVALID_HANDLE;
    uint32_t error = api_text(lpszName, &a.name, &arena);
    if (error == 0)
        error = object_ask(cluster, &private_op_EndReader, &a, &arena);
    return error;
}
