/* SPDX-License-Identifier: MIT */
#include <string.h>

#include "base/error.h"
#include "lib/api.h"
#include "windows/wide.h"

/* Contains the entries at the time when the program opened the enumeration. It needs no connection
 * to the cluster. */
struct enumeration {
    struct handle_object handle; /* the first field */
    struct entry {
        uint32_t type;
        void *data; /* a name or an item */
        size_t size;
    } *entries;
    uint32_t count;
};

static void enumeration_destroy(struct enumeration *e)
{
    for (uint32_t i = 0; i < e->count; i++)
        free(e->entries[i].data);
    free(e->entries);
    free(e);
}

void enumeration_destroyp(struct enumeration **e)
{
    if (*e)
        enumeration_destroy(*e);
}

static void enumeration_release(struct handle_object *h)
{
    enumeration_destroy(container_of(h, struct enumeration, handle));
}

struct enumeration *enumeration_new(uint32_t max)
{
    _cleanup_(enumeration_destroyp) struct enumeration *e = calloc(1, sizeof(*e));
    if (!e)
        return NULL;
    e->entries = calloc((size_t)max + 1, sizeof(*e->entries));
    return e->entries ? TAKE_PTR(e) : NULL;
}

DWORD enumeration_add(struct enumeration *e, uint32_t type, const void *data, size_t size)
{
    void *copy = malloc(size);
    if (!copy)
        return ERROR_NOT_ENOUGH_MEMORY;
    memcpy(copy, data, size);
    e->entries[e->count++] = (struct entry){.type = type, .data = copy, .size = size};
    return ERROR_SUCCESS;
}

DWORD enumeration_open(struct enumeration **e, enum lib_handle_kind kind, void **ret_handle)
{
    if (lib_handle_insert(&(*e)->handle, kind, enumeration_release, ret_handle) < 0)
        return ERROR_NOT_ENOUGH_MEMORY;
    *e = NULL;
    return ERROR_SUCCESS;
}

DWORD enumeration_create(const struct rpc_enum_list *list, enum lib_handle_kind kind,
                         void **ret_handle)
{
    _cleanup_(enumeration_destroyp) struct enumeration *e = enumeration_new(list->count);
    DWORD error = e ? ERROR_SUCCESS : ERROR_NOT_ENOUGH_MEMORY;
    for (uint32_t i = 0; i < list->count && error == ERROR_SUCCESS; i++) {
        const char *name = list->entries[i].name ? list->entries[i].name : "";
        error = enumeration_add(e, list->entries[i].type, name, strlen(name) + 1);
    }
    return error == ERROR_SUCCESS ? enumeration_open(&e, kind, ret_handle) : error;
}

DWORD enumeration_count(const void *handle, enum lib_handle_kind kind)
{
    struct handle_object *h = lib_handle_acquire(handle, kind);
    if (!h) {
        SetLastError(ERROR_INVALID_HANDLE);
        return 0;
    }
    DWORD count = container_of(h, struct enumeration, handle)->count;
    handle_unref(h);
    return count;
}

DWORD enumeration_get(const void *handle, enum lib_handle_kind kind, DWORD index, LPDWORD type,
                      LPWSTR name, LPDWORD cch)
{
    struct handle_object *h = lib_handle_acquire(handle, kind);
    if (!h)
        return ERROR_INVALID_HANDLE;
    const struct enumeration *e = container_of(h, struct enumeration, handle);
    DWORD error = ERROR_NO_MORE_ITEMS;
    if (index < e->count) {
        error = wide_copy_to_caller(e->entries[index].data, name, cch);
        if (type && (error == ERROR_SUCCESS || error == ERROR_MORE_DATA))
            *type = e->entries[index].type;
    }
    handle_unref(h);
    return error;
}

DWORD enumeration_get_item(const void *handle, enum lib_handle_kind kind, DWORD index, void *item,
                           LPDWORD size)
{
    struct handle_object *h = lib_handle_acquire(handle, kind);
    if (!h)
        return ERROR_INVALID_HANDLE;
    const struct enumeration *e = container_of(h, struct enumeration, handle);
    DWORD error = size ? ERROR_NO_MORE_ITEMS : ERROR_INVALID_PARAMETER;
    if (size && index < e->count) {
        const struct entry *entry = &e->entries[index];
        error = item && *size >= entry->size ? ERROR_SUCCESS : ERROR_MORE_DATA;
        if (error == ERROR_SUCCESS)
            memcpy(item, entry->data, entry->size);
        *size = (DWORD)entry->size;
    }
    handle_unref(h);
    return error;
}

DWORD enumeration_close(const void *handle, enum lib_handle_kind kind)
{
    struct handle_object *h = lib_handle_remove(handle, kind);
    if (!h)
        return ERROR_INVALID_HANDLE;
    handle_unref(h);
    return ERROR_SUCCESS;
}
