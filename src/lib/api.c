/* SPDX-License-Identifier: MIT */
#include "lib/api.h"

#include "base/error.h"
#include "windows/wide.h"

void *api_handle(DWORD error, void *handle)
{
    if (error == ERROR_SUCCESS)
        return handle;
    SetLastError(error);
    return NULL;
}

int api_state(DWORD error, uint32_t state)
{
    if (error == ERROR_SUCCESS)
        return (int)state;
    SetLastError(error);
    return -1;
}

BOOL api_bool(DWORD error)
{
    if (error != ERROR_SUCCESS)
        SetLastError(error);
    return error == ERROR_SUCCESS;
}

DWORD api_call(const void *handle, enum lib_handle_kind kind, const struct rpc_op *op, void *a,
               struct rpc_arena *arena)
{
    _cleanup_(object_unrefp) struct api_object *o = object_acquire(handle, kind);
    return o ? object_call(o, NULL, op, a, arena) : ERROR_INVALID_HANDLE;
}

DWORD api_call_with(const void *handle, enum lib_handle_kind kind, const void *other,
                    enum lib_handle_kind other_kind, const struct rpc_op *op, void *a,
                    struct rpc_arena *arena)
{
    _cleanup_(object_unrefp) struct api_object *first = object_acquire(handle, kind);
    _cleanup_(object_unrefp) struct api_object *second = object_acquire(other, other_kind);
    return first && second ? object_call(first, second, op, a, arena) : ERROR_INVALID_HANDLE;
}

DWORD api_text(LPCWSTR text, char **ret, struct rpc_arena *arena)
{
    _cleanup_free_ char *utf8 = NULL;
    if (!text)
        return ERROR_INVALID_PARAMETER;
    int r = wide_to_utf8(text, &utf8);
    if (r < 0)
        return error_from_errno(r);
    *ret = rpc_arena_text(arena, utf8);
    return *ret ? ERROR_SUCCESS : ERROR_NOT_ENOUGH_MEMORY;
}

DWORD api_read_ids(const void *handle, enum lib_handle_kind kind, void *const *list, DWORD count,
                   enum lib_handle_kind listed_kind, struct rpc_texts *ret, struct rpc_arena *arena)
{
    _cleanup_(object_unrefp) struct api_object *o = object_acquire(handle, kind);
    if (!o)
        return ERROR_INVALID_HANDLE;
    if ((!list && count > 0) || count > RPC_MAX_ENTRIES)
        return ERROR_INVALID_PARAMETER;
    ret->items = rpc_arena_alloc(arena, count * sizeof(*ret->items));
    if (!ret->items)
        return ERROR_NOT_ENOUGH_MEMORY;
    for (; ret->count < count; ret->count++) {
        _cleanup_(object_unrefp) struct api_object *each =
            object_acquire(list[ret->count], listed_kind);
        if (!each || each->session != o->session)
            return ERROR_INVALID_HANDLE;
        ret->items[ret->count] = rpc_arena_text(arena, each->id);
        if (!ret->items[ret->count])
            return ERROR_NOT_ENOUGH_MEMORY;
    }
    return ERROR_SUCCESS;
}

DWORD api_grant(const void *cluster, DWORD desired, DWORD *ret_access)
{
    _cleanup_(object_unrefp) struct api_object *o = object_acquire(cluster, LIB_HANDLE_CLUSTER);
    return o ? object_grant(o->session, desired, ret_access) : ERROR_INVALID_HANDLE;
}

DWORD api_open(const void *cluster, enum lib_handle_kind kind, LPCWSTR name, DWORD access,
               void **ret_handle)
{
    _cleanup_(object_unrefp) struct api_object *o = object_acquire(cluster, LIB_HANDLE_CLUSTER);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    char *text = NULL;
    DWORD error = o ? api_text(name, &text, &arena) : ERROR_INVALID_HANDLE;
    return error == ERROR_SUCCESS ? object_open(o, kind, text, access, ret_handle) : error;
}

DWORD api_open_cluster_of(const void *handle, enum lib_handle_kind kind, void **ret_handle)
{
    _cleanup_(object_unrefp) struct api_object *o = object_acquire(handle, kind);
    return o ? object_open_cluster(session_ref(o->session), o->cluster->access, ret_handle)
             : ERROR_INVALID_HANDLE;
}

DWORD api_copy_two_texts(const char *first, LPWSTR first_buffer, LPDWORD first_cch,
                         const char *second, LPWSTR second_buffer, LPDWORD second_cch)
{
    if ((first_buffer && !first_cch) || (second_buffer && !second_cch))
        return ERROR_INVALID_PARAMETER; /* checked before the function writes to either buffer */
    DWORD second_length = second_cch ? *second_cch : 0;
    DWORD error = wide_copy_to_caller(first, first_buffer, first_cch);
    if (error != ERROR_SUCCESS && error != ERROR_MORE_DATA)
        return error;
    DWORD second_error =
        wide_copy_to_caller(second, second_buffer, second_cch ? &second_length : NULL);
    set_second_size(first_cch, second_cch, second_length);
    return second_error != ERROR_SUCCESS ? second_error : error;
}

DWORD api_refuse_large_value(void)
{
    reason_set("a value has at most 1 MiB, with strings in UTF-16");
    return ERROR_INVALID_PARAMETER;
}
