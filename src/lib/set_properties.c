/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <string.h>

#include "base/error.h"
#include "base/text.h"
#include "change/control_translate.h"
#include "change/property_convert.h"
#include "clusport.h"
#include "lib/api.h"

/* ClusportSetProperties(). The service does the work, unless it is of release 1.9. */

/* ---- beside a service of release 1.9 ---- */

/* Returns the object's control code that has the same function as this one of a resource. */
static DWORD control_code_of_object(const struct api_object *o, DWORD resource_code)
{
    const DWORD object = o->type == OBJECT_CLUSTER ? CLUS_OBJECT_CLUSTER
                         : o->type == OBJECT_GROUP ? CLUS_OBJECT_GROUP
                                                   : CLUS_OBJECT_RESOURCE;
    return object << CLUSCTL_OBJECT_SHIFT | (resource_code & ((1u << CLUSCTL_OBJECT_SHIFT) - 1));
}

/* Appends the list in the form of the API, with the formats that the object's properties have. */
static uint32_t convert_list_for_object(struct api_object *o, const struct private_SetProperties *a,
                                        struct buffer *out)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {};
    _cleanup_(property_table_fini) struct property_table values = {};
    _cleanup_(property_table_fini) struct property_table present = {};
    _cleanup_(buffer_fini) struct buffer wire = {};
    struct rpc_bytes answer;
    const DWORD code = a->is_common ? CLUSCTL_RESOURCE_GET_COMMON_PROPERTIES
                                    : CLUSCTL_RESOURCE_GET_PRIVATE_PROPERTIES;
    const uint32_t error =
        api_read_control(o, NULL, control_code_of_object(o, code), &arena, &answer);
    if (error != 0)
        return error;
    int r = property_list_decode(answer.data, answer.size, &present);
    if (r == 0)
        r = property_list_decode(a->list.data, a->list.size, &values);
    if (r < 0)
        return r == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY : ERR_INVALID_DATA;
    const char *misfit = property_table_convert(&values, &present);
    if (misfit) {
        reason_printf("the value of '%s' does not fit the property's format", misfit);
        return ERR_INVALID_DATA;
    }
    if (property_list_encode(&values, &wire) < 0 ||
        translate_from_wire(SHAPE_PROPERTIES, wire.data, wire.size, out) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    return ERR_SUCCESS;
}

static uint32_t set_through_handle(const void *handle, const struct private_SetProperties *a)
{
    _cleanup_(object_unrefp) struct api_object *o = object_acquire(handle, LIB_HANDLE_ANY);
    _cleanup_(buffer_fini) struct buffer list = {};
    const uint32_t error = o ? convert_list_for_object(o, a, &list) : ERR_INVALID_HANDLE;
    if (error != 0)
        return error;
    const DWORD code = a->is_common ? CLUSCTL_RESOURCE_SET_COMMON_PROPERTIES
                                    : CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES;
    return api_control(handle, o->handle.kind, NULL, NULL, control_code_of_object(o, code),
                       list.data, (DWORD)list.size, NULL, 0, NULL);
}

static uint32_t set_with_control_codes(struct api_object *cluster,
                                       const struct private_SetProperties *a)
{
    if (a->only_declared && !a->is_common && a->object_type == OBJECT_RESOURCE) {
        reason_set("the service is of an older release, and cannot check the names");
        return ERR_CLUSTER_INCOMPATIBLE_VERSIONS;
    }
    if (a->object_type == OBJECT_CLUSTER)
        return set_through_handle(cluster->api_handle, a);
    const enum lib_handle_kind kind =
        a->object_type == OBJECT_GROUP ? LIB_HANDLE_GROUP : LIB_HANDLE_RESOURCE;
    void *handle = NULL;
    uint32_t error = object_open(cluster, kind, a->name, 0, &handle);
    if (error != 0)
        return error;
    error = set_through_handle(handle, a);
    object_close(handle, kind);
    return error;
}

/* ---- the function ---- */

static bool is_valid_target(DWORD type, const char *name)
{
    if (type == CLUSTER_OBJECT_TYPE_CLUSTER)
        return true;
    return (type == CLUSTER_OBJECT_TYPE_GROUP || type == CLUSTER_OBJECT_TYPE_RESOURCE) && name &&
           text_is_utf8(name, strlen(name));
}

DWORD WINAPI ClusportSetProperties(HCLUSTER hCluster, DWORD dwType, const char *pszName,
                                   DWORD dwFlags, const void *lpList, DWORD cbList)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {};
    _cleanup_(buffer_fini) struct buffer list = {};
    if (!cluster)
        return ERR_INVALID_HANDLE;
    if (!is_valid_target(dwType, pszName) || cbList == 0 ||
        dwFlags & ~(DWORD)(CLUSPORT_SET_COMMON | CLUSPORT_SET_ONLY_DECLARED))
        return ERR_INVALID_PARAMETER;
    uint32_t error = api_property_list(lpList, cbList, &list);
    if (error != 0)
        return error;
    struct private_SetProperties a = {
        .object_type = dwType,
        .name = dwType == CLUSTER_OBJECT_TYPE_CLUSTER ? "" : (char *)pszName,
        .is_common = !!(dwFlags & CLUSPORT_SET_COMMON),
        .only_declared = !!(dwFlags & CLUSPORT_SET_ONLY_DECLARED),
        .list = {.data = list.data, .size = (uint32_t)list.size}};
    error = object_ask(cluster, &private_op_SetProperties, &a, &arena);
    return error == ERR_RPC_S_PROCNUM_OUT_OF_RANGE ? set_with_control_codes(cluster, &a) : error;
}
