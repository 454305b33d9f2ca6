/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "base/error.h"
#include "change/control_translate.h"
#include "lib/api.h"
#include "windows/wide.h"

/* Enumerations of items. All items come in one answer of the service, so they show the cluster at
 * one point in time. An item is stored in the form that the program gets. Only its pointers are
 * still offsets from its beginning, until it is copied to the program's buffer. */

/* In bytes, for a list of property names; the service accepts no more. */
#define MAX_NAMES (64u << 10)

/* ---- creation of items ---- */

/* Begins a part of an item, and returns its offset. It is aligned, because a property list contains
 * numbers. */
static void *item_begin_part(struct buffer *item)
{
    buffer_align(item, sizeof(void *));
    return (void *)(uintptr_t)item->size;
}

static LPWSTR item_add_text(struct buffer *item, const char *text, DWORD *ret_size)
{
    void *at = item_begin_part(item);
    if (wide_append(item, text ? text : "", true) < 0)
        item->failed = true;
    *ret_size = (DWORD)(item->size - (uintptr_t)at);
    return at;
}

static void *item_add_properties(struct buffer *item, const struct rpc_bytes *list, DWORD *ret_size)
{
    void *at = item_begin_part(item);
    if (translate_from_wire(SHAPE_PROPERTIES, list->data, list->size, item) < 0)
        item->failed = true;
    *ret_size = (DWORD)(item->size - (uintptr_t)at);
    return at;
}

/* Copies the struct to the beginning of the item, which was reserved for it, and adds the item to
 * the enumeration. */
static DWORD item_finish(struct enumeration *e, struct buffer *item, const void *head, size_t size)
{
    if (buffer_failed(item))
        return ERROR_NOT_ENOUGH_MEMORY;
    memcpy(item->data, head, size);
    return enumeration_add(e, 0, item->data, item->size);
}

static DWORD add_object_item(struct enumeration *e, const struct rpc_enum_entry *id,
                             const struct rpc_enum_entry *name)
{
    _cleanup_(buffer_fini) struct buffer item = {0};
    CLUSTER_ENUM_ITEM head = {.dwVersion = CLUSTER_ENUM_ITEM_VERSION, .dwType = name->type};
    buffer_append_zero(&item, sizeof(head));
    head.lpszId = item_add_text(&item, id->name, &head.cbId);
    head.lpszName = item_add_text(&item, name->name, &head.cbName);
    return item_finish(e, &item, &head, sizeof(head));
}

static DWORD add_group_item(struct enumeration *e, const struct rpc_group_enum_entry *group)
{
    _cleanup_(buffer_fini) struct buffer item = {0};
    CLUSTER_GROUP_ENUM_ITEM head = {.dwVersion = CLUSTER_GROUP_ENUM_ITEM_VERSION,
                                    .state = (CLUSTER_GROUP_STATE)group->state,
                                    .dwFlags = group->flags};
    buffer_append_zero(&item, sizeof(head));
    head.lpszId = item_add_text(&item, group->id, &head.cbId);
    head.lpszName = item_add_text(&item, group->name, &head.cbName);
    head.lpszOwnerNode = item_add_text(&item, group->owner, &head.cbOwnerNode);
    head.pProperties = item_add_properties(&item, &group->properties, &head.cbProperties);
    head.pRoProperties = item_add_properties(&item, &group->ro_properties, &head.cbRoProperties);
    return item_finish(e, &item, &head, sizeof(head));
}

static DWORD add_resource_item(struct enumeration *e,
                               const struct rpc_resource_enum_entry *resource)
{
    _cleanup_(buffer_fini) struct buffer item = {0};
    CLUSTER_RESOURCE_ENUM_ITEM head = {.dwVersion = CLUSTER_RESOURCE_ENUM_ITEM_VERSION};
    buffer_append_zero(&item, sizeof(head));
    head.lpszId = item_add_text(&item, resource->id, &head.cbId);
    head.lpszName = item_add_text(&item, resource->name, &head.cbName);
    head.lpszOwnerGroupName = item_add_text(&item, resource->owner_name, &head.cbOwnerGroupName);
    head.lpszOwnerGroupId = item_add_text(&item, resource->owner_id, &head.cbOwnerGroupId);
    head.pProperties = item_add_properties(&item, &resource->properties, &head.cbProperties);
    head.pRoProperties = item_add_properties(&item, &resource->ro_properties, &head.cbRoProperties);
    return item_finish(e, &item, &head, sizeof(head));
}

/* ---- opening ---- */

/* Creates an enumeration from two lists, which contain the same objects in the same order. */
static DWORD open_object_items(const struct rpc_enum_list *ids, const struct rpc_enum_list *names,
                               enum lib_handle_kind kind, void **ret_handle)
{
    if (ids->count != names->count)
        return ERROR_INVALID_DATA;
    _cleanup_(enumeration_destroyp) struct enumeration *e = enumeration_new(names->count);
    DWORD error = e ? ERROR_SUCCESS : ERROR_NOT_ENOUGH_MEMORY;
    for (uint32_t i = 0; i < names->count && error == ERROR_SUCCESS; i++)
        error = add_object_item(e, &ids->entries[i], &names->entries[i]);
    return error == ERROR_SUCCESS ? enumeration_open(&e, kind, ret_handle) : error;
}

HCLUSENUMEX WINAPI ClusterOpenEnumEx(HCLUSTER hCluster, DWORD dwType, PVOID pOptions)
{
    API_CALL;
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_CreateEnumEx a = {.type = dwType};
    void *handle = NULL;
    DWORD error = pOptions
                      ? ERROR_INVALID_PARAMETER
                      : api_call(hCluster, LIB_HANDLE_CLUSTER, &cmrp_op_CreateEnumEx, &a, &arena);
    if (error == ERROR_SUCCESS)
        error = open_object_items(&a.ids, &a.names, LIB_HANDLE_CLUSTER_ENUM_EX, &handle);
    return api_handle(error, handle);
}

HNODEENUMEX WINAPI ClusterNodeOpenEnumEx(HNODE hNode, DWORD dwType, PVOID pOptions)
{
    API_CALL;
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_CreateNodeEnumEx a = {.type = dwType};
    void *handle = NULL;
    DWORD error = pOptions
                      ? ERROR_INVALID_PARAMETER
                      : api_call(hNode, LIB_HANDLE_NODE, &cmrp_op_CreateNodeEnumEx, &a, &arena);
    if (error == ERROR_SUCCESS)
        error = open_object_items(&a.ids, &a.names, LIB_HANDLE_NODE_ENUM_EX, &handle);
    return api_handle(error, handle);
}

/* Converts a caller's MULTI_SZ to the form of the wire. Its bytes are in `wire`. */
static DWORD convert_property_names(LPCWSTR names, DWORD size, struct buffer *wire,
                                    struct rpc_bytes *ret)
{
    if ((!names && size > 0) || size > MAX_NAMES)
        return ERROR_INVALID_PARAMETER;
    int r = translate_to_wire(SHAPE_TEXT, names, size, wire);
    if (r < 0)
        return r == -ENOMEM ? ERROR_NOT_ENOUGH_MEMORY : ERROR_INVALID_PARAMETER;
    *ret = (struct rpc_bytes){.data = wire->data, .size = (uint32_t)wire->size};
    return ERROR_SUCCESS;
}

/* Defines ClusterGroupOpenEnumEx and ClusterResourceOpenEnumEx. */
#define OPEN_ALL(function, handle_type, kind, operation, add)                                      \
    handle_type WINAPI function(HCLUSTER hCluster, LPCWSTR lpszProperties, DWORD cbProperties,     \
                                LPCWSTR lpszRoProperties, DWORD cbRoProperties, DWORD dwFlags)     \
    {                                                                                              \
        API_CALL;                                                                                  \
        _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};                                    \
        _cleanup_(buffer_fini) struct buffer names = {0}, ro_names = {0};                          \
        _cleanup_(enumeration_destroyp) struct enumeration *e = NULL;                              \
        struct cmrp_##operation a = {0};                                                           \
        void *handle = NULL;                                                                       \
        DWORD error = dwFlags == 0 ? ERROR_SUCCESS : ERROR_INVALID_PARAMETER;                      \
        if (error == ERROR_SUCCESS)                                                                \
            error = convert_property_names(lpszProperties, cbProperties, &names, &a.properties);   \
        if (error == ERROR_SUCCESS)                                                                \
            error = convert_property_names(lpszRoProperties, cbRoProperties, &ro_names,            \
                                           &a.ro_properties);                                      \
        if (error == ERROR_SUCCESS)                                                                \
            error = api_call(hCluster, LIB_HANDLE_CLUSTER, &cmrp_op_##operation, &a, &arena);      \
        if (error == ERROR_SUCCESS && !(e = enumeration_new(a.list.count)))                        \
            error = ERROR_NOT_ENOUGH_MEMORY;                                                       \
        for (uint32_t i = 0; i < a.list.count && error == ERROR_SUCCESS; i++)                      \
            error = add(e, &a.list.entries[i]);                                                    \
        if (error == ERROR_SUCCESS)                                                                \
            error = enumeration_open(&e, LIB_HANDLE_##kind, &handle);                              \
        return api_handle(error, handle);                                                          \
    }

OPEN_ALL(ClusterGroupOpenEnumEx, HGROUPENUMEX, GROUP_ENUM_EX, CreateGroupEnum, add_group_item)
OPEN_ALL(ClusterResourceOpenEnumEx, HRESENUMEX, RESOURCE_ENUM_EX, CreateResourceEnum,
         add_resource_item)

/* ---- output of items ---- */

/* Replaces an offset by the address in the program's buffer. */
#define LOCATE(item, field) ((item)->field = (void *)((uintptr_t)(item) + (uintptr_t)(item)->field))

static DWORD get_object_item(const void *handle, enum lib_handle_kind kind, DWORD index,
                             PCLUSTER_ENUM_ITEM item, LPDWORD size)
{
    DWORD error = enumeration_get_item(handle, kind, index, item, size);
    if (error != ERROR_SUCCESS)
        return error;
    LOCATE(item, lpszId);
    LOCATE(item, lpszName);
    return ERROR_SUCCESS;
}

DWORD WINAPI ClusterEnumEx(HCLUSENUMEX hClusterEnum, DWORD dwIndex, PCLUSTER_ENUM_ITEM pItem,
                           LPDWORD cbItem)
{
    API_CALL;
    return get_object_item(hClusterEnum, LIB_HANDLE_CLUSTER_ENUM_EX, dwIndex, pItem, cbItem);
}

DWORD WINAPI ClusterNodeEnumEx(HNODEENUMEX hNodeEnum, DWORD dwIndex, PCLUSTER_ENUM_ITEM pItem,
                               LPDWORD cbItem)
{
    API_CALL;
    return get_object_item(hNodeEnum, LIB_HANDLE_NODE_ENUM_EX, dwIndex, pItem, cbItem);
}

DWORD WINAPI ClusterGroupEnumEx(HGROUPENUMEX hGroupEnumEx, DWORD dwIndex,
                                PCLUSTER_GROUP_ENUM_ITEM pItem, LPDWORD cbItem)
{
    API_CALL;
    DWORD error =
        enumeration_get_item(hGroupEnumEx, LIB_HANDLE_GROUP_ENUM_EX, dwIndex, pItem, cbItem);
    if (error != ERROR_SUCCESS)
        return error;
    LOCATE(pItem, lpszId);
    LOCATE(pItem, lpszName);
    LOCATE(pItem, lpszOwnerNode);
    LOCATE(pItem, pProperties);
    LOCATE(pItem, pRoProperties);
    return ERROR_SUCCESS;
}

DWORD WINAPI ClusterResourceEnumEx(HRESENUMEX hResourceEnumEx, DWORD dwIndex,
                                   PCLUSTER_RESOURCE_ENUM_ITEM pItem, LPDWORD cbItem)
{
    API_CALL;
    DWORD error =
        enumeration_get_item(hResourceEnumEx, LIB_HANDLE_RESOURCE_ENUM_EX, dwIndex, pItem, cbItem);
    if (error != ERROR_SUCCESS)
        return error;
    LOCATE(pItem, lpszId);
    LOCATE(pItem, lpszName);
    LOCATE(pItem, lpszOwnerGroupName);
    LOCATE(pItem, lpszOwnerGroupId);
    LOCATE(pItem, pProperties);
    LOCATE(pItem, pRoProperties);
    return ERROR_SUCCESS;
}
