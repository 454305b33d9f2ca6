/* SPDX-License-Identifier: MIT */
#include "lib/api.h"
#include "windows/wide.h"

/* Defines the API functions that consist of one call, from functions.def. */

#define OPEN(family, function, handle_type, kind, ...)                                             \
    handle_type WINAPI function(HCLUSTER cluster, LPCWSTR name)                                    \
    {                                                                                              \
        API_CALL;                                                                                  \
        void *handle = NULL;                                                                       \
        DWORD error = api_open(cluster, LIB_HANDLE_##kind, name, 0, &handle);                      \
        return api_handle(error, handle);                                                          \
    }

#define OPEN_EX(family, function, handle_type, kind, ...)                                          \
    handle_type WINAPI function(HCLUSTER cluster, LPCWSTR name, DWORD desired, DWORD *granted)     \
    {                                                                                              \
        API_CALL;                                                                                  \
        void *handle = NULL;                                                                       \
        DWORD access = 0, error = api_grant(cluster, desired, &access);                            \
        if (error == ERROR_SUCCESS)                                                                \
            error = api_open(cluster, LIB_HANDLE_##kind, name, access, &handle);                   \
        if (error == ERROR_SUCCESS && granted)                                                     \
            *granted = access;                                                                     \
        return api_handle(error, handle);                                                          \
    }

#define CLOSE(family, function, handle_type, kind)                                                 \
    BOOL WINAPI function(handle_type handle)                                                       \
    {                                                                                              \
        API_CALL;                                                                                  \
        return api_bool(object_close(handle, LIB_HANDLE_##kind));                                  \
    }

#define CLUSTER_OF(family, function, handle_type, kind)                                            \
    HCLUSTER WINAPI function(handle_type handle)                                                   \
    {                                                                                              \
        API_CALL;                                                                                  \
        void *cluster = NULL;                                                                      \
        DWORD error = api_open_cluster_of(handle, LIB_HANDLE_##kind, &cluster);                    \
        return api_handle(error, cluster);                                                         \
    }

#define CALL(family, function, handle_type, kind, operation)                                       \
    DWORD WINAPI function(handle_type handle)                                                      \
    {                                                                                              \
        API_CALL;                                                                                  \
        _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};                                    \
        struct cmrp_##operation a = {0};                                                           \
        return api_call(handle, LIB_HANDLE_##kind, &cmrp_op_##operation, &a, &arena);              \
    }

#define CALL_FLAGS(family, function, handle_type, kind, operation)                                 \
    DWORD WINAPI function(handle_type handle, DWORD flags)                                         \
    {                                                                                              \
        API_CALL;                                                                                  \
        _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};                                    \
        struct cmrp_##operation a = {.flags = flags};                                              \
        return api_call(handle, LIB_HANDLE_##kind, &cmrp_op_##operation, &a, &arena);              \
    }

/* `input` contains instructions for the resources. No agent supports them, so the library ignores
 * them. */
#define CALL_INPUT(family, function, handle_type, kind, operation)                                 \
    DWORD WINAPI function(handle_type handle, DWORD flags, PBYTE input, DWORD input_size)          \
    {                                                                                              \
        API_CALL;                                                                                  \
        _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};                                    \
        struct cmrp_##operation a = {.flags = flags};                                              \
        return input || input_size == 0                                                            \
                   ? api_call(handle, LIB_HANDLE_##kind, &cmrp_op_##operation, &a, &arena)         \
                   : ERROR_INVALID_PARAMETER;                                                      \
    }

#define CALL_WITH(family, function, handle_type, kind, other_type, other_kind, operation)          \
    DWORD WINAPI function(handle_type handle, other_type other)                                    \
    {                                                                                              \
        API_CALL;                                                                                  \
        _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};                                    \
        struct cmrp_##operation a = {0};                                                           \
        return api_call_with(handle, LIB_HANDLE_##kind, other, LIB_HANDLE_##other_kind,            \
                             &cmrp_op_##operation, &a, &arena);                                    \
    }

#define SET_TEXT(family, function, returned, handle_type, kind, operation, field, ...)             \
    returned WINAPI function(handle_type handle, LPCWSTR text)                                     \
    {                                                                                              \
        API_CALL;                                                                                  \
        _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};                                    \
        struct cmrp_##operation a = {0};                                                           \
        DWORD error = api_text(text, &a.field, &arena);                                            \
        if (error == ERROR_SUCCESS)                                                                \
            error = api_call(handle, LIB_HANDLE_##kind, &cmrp_op_##operation, &a, &arena);         \
        return (returned)error;                                                                    \
    }

#define SET_LIST(family, function, handle_type, kind, listed_type, listed_kind, operation, field)  \
    DWORD WINAPI function(handle_type handle, DWORD count, listed_type list[])                     \
    {                                                                                              \
        API_CALL;                                                                                  \
        _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};                                    \
        struct cmrp_##operation a = {0};                                                           \
        DWORD error = api_read_ids(handle, LIB_HANDLE_##kind, (void *const *)list, count,          \
                                   LIB_HANDLE_##listed_kind, &a.field, &arena);                    \
        if (error == ERROR_SUCCESS)                                                                \
            error = api_call(handle, LIB_HANDLE_##kind, &cmrp_op_##operation, &a, &arena);         \
        return error;                                                                              \
    }

#define GET_TEXT(family, function, handle_type, kind, operation, field)                            \
    DWORD WINAPI function(handle_type handle, LPWSTR text, LPDWORD cch)                            \
    {                                                                                              \
        API_CALL;                                                                                  \
        _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};                                    \
        struct cmrp_##operation a = {0};                                                           \
        DWORD error = api_call(handle, LIB_HANDLE_##kind, &cmrp_op_##operation, &a, &arena);       \
        return error == ERROR_SUCCESS ? wide_copy_to_caller(a.field, text, cch) : error;           \
    }

#define GET_STATE(family, function, returned, handle_type, kind, operation)                        \
    returned WINAPI function(handle_type handle)                                                   \
    {                                                                                              \
        API_CALL;                                                                                  \
        _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};                                    \
        struct cmrp_##operation a = {0};                                                           \
        DWORD error = api_call(handle, LIB_HANDLE_##kind, &cmrp_op_##operation, &a, &arena);       \
        return api_state(error, a.state);                                                          \
    }

#define CONTROL(family, function, handle_type, kind, ...)                                          \
    DWORD WINAPI function(handle_type handle, HNODE host_node, DWORD code, LPVOID in,              \
                          DWORD in_size, LPVOID out, DWORD out_size, LPDWORD returned)             \
    {                                                                                              \
        API_CALL;                                                                                  \
        return api_control(handle, LIB_HANDLE_##kind, NULL, host_node, code, in, in_size, out,     \
                           out_size, returned);                                                    \
    }

#define ENUM_OPEN(family, function, handle_type, kind, object_type, object_kind, operation, ...)   \
    handle_type WINAPI function(object_type handle, DWORD flags)                                   \
    {                                                                                              \
        API_CALL;                                                                                  \
        _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};                                    \
        struct cmrp_##operation a = {.type = flags};                                               \
        void *entries = NULL;                                                                      \
        DWORD error =                                                                              \
            api_call(handle, LIB_HANDLE_##object_kind, &cmrp_op_##operation, &a, &arena);          \
        if (error == ERROR_SUCCESS)                                                                \
            error = enumeration_create(&a.list, LIB_HANDLE_##kind, &entries);                      \
        return api_handle(error, entries);                                                         \
    }

#define ENUM_COUNT(family, function, handle_type, kind)                                            \
    DWORD WINAPI function(handle_type handle)                                                      \
    {                                                                                              \
        API_CALL;                                                                                  \
        return enumeration_count(handle, LIB_HANDLE_##kind);                                       \
    }

#define ENUM_GET(family, function, handle_type, kind)                                              \
    DWORD WINAPI function(handle_type handle, DWORD index, LPDWORD flag, LPWSTR name, LPDWORD cch) \
    {                                                                                              \
        API_CALL;                                                                                  \
        return enumeration_get(handle, LIB_HANDLE_##kind, index, flag, name, cch);                 \
    }

#define ENUM_CLOSE(family, function, handle_type, kind)                                            \
    DWORD WINAPI function(handle_type handle)                                                      \
    {                                                                                              \
        API_CALL;                                                                                  \
        return enumeration_close(handle, LIB_HANDLE_##kind);                                       \
    }

#define WRITTEN(family, function, ...)
#define UNTESTED(family, function)

/* A function that is only declared. Programs that use it can be built and run, and learn at run
 * time that it is not implemented. */
#define NOT_BUILT(family, function, returned, returns, parameters)                                 \
    returned WINAPI function parameters                                                            \
    {                                                                                              \
        API_CALL;                                                                                  \
        reason_set(#function " is not built");                                                     \
        return NOT_BUILT_##returns;                                                                \
    }
#define NOT_BUILT_CODE ERROR_CALL_NOT_IMPLEMENTED
#define NOT_BUILT_HANDLE api_handle(ERROR_CALL_NOT_IMPLEMENTED, NULL)
#define NOT_BUILT_BOOLEAN api_bool(ERROR_CALL_NOT_IMPLEMENTED)
#define NOT_BUILT_COUNT (SetLastError(ERROR_CALL_NOT_IMPLEMENTED), 0)
#pragma GCC diagnostic ignored "-Wunused-parameter"

#include "lib/functions.def"
