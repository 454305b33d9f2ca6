/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/error.h"
#include "base/macro.h"
#include "base/release.h"
#include "clusport.h"
#include "lib/api.h"
#include "lib/notify_port.h"
#include "port/filter.h"
#include "windows/wide.h"

/* The functions of clusport.h, except those in notify_clusport.c and clusport_answers.c. */

const char *WINAPI ClusportVersion(void)
{
    return VERSION;
}

static uint32_t read_head_revision(struct session *s, uint64_t *ret)
{
    bool has_quorum;
    return session_read_head(s, ret, &has_quorum);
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
    return read_head_revision(cluster->session, pullRevision);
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

/* ---- the list of ports ---- */

/* Collects the array of ports and its texts. The result has the texts behind the array. Until then
 * the pointers to texts contain offsets. */
struct port_list {
    CLUSPORT_PORT *ports;
    size_t count, capacity;
    struct buffer texts;
};

static void port_list_fini(struct port_list *l)
{
    free(l->ports);
    buffer_fini(&l->texts);
}

static const char *port_list_put_text(struct port_list *l, const char *text, size_t size)
{
    size_t offset = l->texts.size;
    buffer_append(&l->texts, text, size);
    return (const char *)(uintptr_t)offset;
}

static const char *port_list_put_kinds(struct port_list *l, const uint64_t *kinds)
{
    size_t offset = l->texts.size;
    for (unsigned kind = CHANGE_NONE + 1; kind < CHANGE_KIND_COUNT; kind++)
        if (filter_has_kind(kinds, kind))
            buffer_printf(&l->texts, "%s%s", l->texts.size > offset ? "," : "",
                          change_kind_info(kind)->json);
    buffer_append(&l->texts, "", 1);
    return (const char *)(uintptr_t)offset;
}

static int port_list_add(struct port_list *l, const struct port_listing *from, uint64_t head)
{
    if (!ARRAY_RESERVE(l->ports, l->capacity, l->count + 1))
        return -ENOMEM;
    const struct port_info *p = &from->port;
    uint64_t position = p->revision ? p->revision - 1 : 0;
    l->ports[l->count++] = (CLUSPORT_PORT){
        .cbSize = sizeof(CLUSPORT_PORT),
        .dwPid = from->pid,
        .dwUid = from->uid,
        .dwVersion = p->version,
        .dwRegistrations = p->registrations,
        .dwWaiting = p->waiting,
        .pszProgram = port_list_put_text(l, from->program, strlen(from->program) + 1),
        .pszKinds = port_list_put_kinds(l, p->kinds),
        .ullId = p->id,
        .llCreated = p->created_ns,
        .ullPosition = position,
        .ullLag = head > position ? head - position : 0,
        .ullDelivered = p->delivered,
        .ullLost = p->lost,
    };
    return buffer_failed(&l->texts) ? -ENOMEM : 0;
}

static int port_list_read(struct port_list *l, const void *data, size_t size, uint64_t head)
{
    struct reader r = reader_over(data, size);
    struct port_listing line;
    int e;

    while ((e = port_listing_next(&r, &line)) > 0) {
        e = port_list_add(l, &line, head);
        if (e < 0)
            break;
    }
    return e;
}

static CLUSPORT_PORT *port_list_finish(const struct port_list *l)
{
    size_t size = l->count * sizeof(CLUSPORT_PORT);
    CLUSPORT_PORT *ports = malloc(size + l->texts.size + 1);
    if (!ports)
        return NULL;
    char *texts = (char *)ports + size;
    if (l->count > 0) {
        memcpy(ports, l->ports, size);
        memcpy(texts, l->texts.data, l->texts.size);
    }
    for (size_t i = 0; i < l->count; i++) {
        ports[i].pszProgram = texts + (uintptr_t)ports[i].pszProgram;
        ports[i].pszKinds = texts + (uintptr_t)ports[i].pszKinds;
    }
    return ports;
}

DWORD WINAPI ClusportListPorts(HCLUSTER hCluster, CLUSPORT_PORT **ppPorts, DWORD *pdwCount)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    _cleanup_(port_list_fini) struct port_list l = {0};
    struct private_ListPorts a = {0};
    uint64_t head = 0;

    if (!cluster)
        return ERR_INVALID_HANDLE;
    if (!ppPorts || !pdwCount)
        return ERR_INVALID_PARAMETER;
    uint32_t error = object_ask(cluster, &private_op_ListPorts, &a, &arena);
    if (error == 0)
        error = read_head_revision(cluster->session, &head);
    if (error != 0)
        return error;
    int e = port_list_read(&l, a.ports.data, a.ports.size, head);
    if (e < 0)
        return error_from_errno(e);
    CLUSPORT_PORT *ports = port_list_finish(&l);
    if (!ports)
        return ERR_NOT_ENOUGH_MEMORY;
    *ppPorts = ports;
    *pdwCount = (DWORD)l.count;
    return ERR_SUCCESS;
}

void WINAPI ClusportFreePorts(CLUSPORT_PORT *pPorts)
{
    free(pPorts);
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

/* ---- readers of which only one runs in the cluster ---- */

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
