/* SPDX-License-Identifier: MIT */
#include "base/error.h"
#include "clusport.h"
#include "lib/api.h"

/* Appends a text with its NUL, after its size. NULL has the size 0. */
static DWORD append_new_text(struct buffer *out, LPCWSTR text, struct rpc_arena *arena)
{
    char *converted = NULL;
    const DWORD error = text ? api_text(text, &converted, arena) : ERROR_SUCCESS;
    const size_t size = converted ? strlen(converted) + 1 : 0;
    buffer_append_u32(out, (uint32_t)size);
    buffer_append(out, converted, size);
    return error;
}

static DWORD append_new_list(struct buffer *out, const void *list, DWORD size)
{
    _cleanup_(buffer_fini) struct buffer converted = {};
    const DWORD error = api_property_list(list, size, &converted);
    buffer_append_u32(out, (uint32_t)converted.size);
    buffer_append(out, converted.data, converted.size);
    return error;
}

static bool is_new_object_valid(const CLUSPORT_NEW_OBJECT *o)
{
    if (!o->lpszName || (o->cOwners > 0 && !o->plpszOwners))
        return false;
    for (DWORD i = 0; i < o->cOwners; i++)
        if (!o->plpszOwners[i])
            return false;
    return o->lpszGroup ? o->lpszType != NULL : !o->lpszType && !o->lpszDependencies;
}

static DWORD append_new_object(struct buffer *out, const CLUSPORT_NEW_OBJECT *o)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {};
    const LPCWSTR texts[] = {o->lpszName, o->lpszGroup, o->lpszType, o->lpszDependencies};
    DWORD error = is_new_object_valid(o) ? ERROR_SUCCESS : ERROR_INVALID_PARAMETER;
    for (size_t i = 0; i < ARRAY_SIZE(texts) && !error; i++)
        error = append_new_text(out, texts[i], &arena);
    if (!error)
        error = append_new_list(out, o->lpCommon, o->cbCommon);
    if (!error)
        error = append_new_list(out, o->lpPrivate, o->cbPrivate);
    buffer_append_u32(out, o->cOwners);
    for (DWORD i = 0; i < o->cOwners && !error; i++)
        error = append_new_text(out, o->plpszOwners[i], &arena);
    if (!error && out->size > RPC_MAX_REQUEST / 2) { /* the service would not even read it */
        reason_set("the properties are far too large for one request");
        return ERROR_NOT_ENOUGH_QUOTA;
    }
    return !error && buffer_failed(out) ? ERROR_NOT_ENOUGH_MEMORY : error;
}

DWORD WINAPI ClusportCreateObjects(HCLUSTER hCluster, const CLUSPORT_NEW_OBJECT *pObjects,
                                   DWORD cObjects)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {};
    _cleanup_(buffer_fini) struct buffer objects = {};
    if (!cluster)
        return ERROR_INVALID_HANDLE;
    if (!pObjects || cObjects == 0 || cObjects > CLUSPORT_MAX_NEW_OBJECTS)
        return ERROR_INVALID_PARAMETER;
    DWORD error = ERROR_SUCCESS;
    for (DWORD i = 0; i < cObjects && !error; i++)
        error = append_new_object(&objects, &pObjects[i]);
    if (error)
        return error;
    struct private_CreateObjects a = {
        .count = cObjects, .objects = {.data = objects.data, .size = (uint32_t)objects.size}};
    error = object_ask(cluster, &private_op_CreateObjects, &a, &arena);
    if (error != ERR_RPC_S_PROCNUM_OUT_OF_RANGE)
        return error;
    reason_set("the service is of an older release; finish the upgrade first");
    return ERR_CLUSTER_INCOMPATIBLE_VERSIONS;
}
