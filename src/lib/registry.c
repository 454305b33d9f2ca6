/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <string.h>

#include "base/error.h"
#include "base/text.h"
#include "change/control_translate.h"
#include "lib/api.h"
#include "lib/descriptor_size.h"
#include "windows/wide.h"

/* First capacity for a value, whose size is not known in advance. */
#define FIRST_CAPACITY 4096u
#define MAX_ATTEMPTS 8

/* ---- keys ---- */

HKEY WINAPI GetClusterKey(HCLUSTER hCluster, REGSAM samDesired)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    void *key = NULL;
    DWORD error =
        cluster ? object_open(cluster, LIB_HANDLE_KEY, "", samDesired, &key) : ERROR_INVALID_HANDLE;
    return api_handle(error, key);
}

static DWORD open_key_at(struct api_object *o, enum object_type type, const char *id, REGSAM access,
                         void **ret)
{
    _cleanup_free_ char *path = text_format("%s\\%s", object_folder(type), id);
    return path ? object_open(o->cluster ? o->cluster : o, LIB_HANDLE_KEY, path, access, ret)
                : ERROR_NOT_ENOUGH_MEMORY;
}

/* Opens the key of an object. The object is read first, because a deleted object and a missing key
 * have different errors. */
static HKEY open_key_of_object(const void *handle, enum lib_handle_kind kind, REGSAM access)
{
    _cleanup_(object_unrefp) struct api_object *o = object_acquire(handle, kind);
    _cleanup_free_ char *id = NULL;
    void *key = NULL;
    DWORD error = o ? object_kind(kind)->read_id(o, &id) : ERROR_INVALID_HANDLE;
    if (error == ERROR_SUCCESS)
        error = open_key_at(o, o->type, id, access, &key);
    return api_handle(error, key);
}

HKEY WINAPI GetClusterGroupKey(HGROUP hGroup, REGSAM samDesired)
{
    API_CALL;
    return open_key_of_object(hGroup, LIB_HANDLE_GROUP, samDesired);
}

HKEY WINAPI GetClusterResourceKey(HRESOURCE hResource, REGSAM samDesired)
{
    API_CALL;
    return open_key_of_object(hResource, LIB_HANDLE_RESOURCE, samDesired);
}

HKEY WINAPI GetClusterNodeKey(HNODE hNode, REGSAM samDesired)
{
    API_CALL;
    return open_key_of_object(hNode, LIB_HANDLE_NODE, samDesired);
}

HKEY WINAPI GetClusterNetworkKey(HNETWORK hNetwork, REGSAM samDesired)
{
    API_CALL;
    return open_key_of_object(hNetwork, LIB_HANDLE_NETWORK, samDesired);
}

HKEY WINAPI GetClusterNetInterfaceKey(HNETINTERFACE hNetInterface, REGSAM samDesired)
{
    API_CALL;
    return open_key_of_object(hNetInterface, LIB_HANDLE_NETINTERFACE, samDesired);
}

HKEY WINAPI GetClusterResourceTypeKey(HCLUSTER hCluster, LPCWSTR lpszTypeName, REGSAM samDesired)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *o = object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    char *name = NULL;
    void *key = NULL;
    DWORD error = o ? api_text(lpszTypeName, &name, &arena) : ERROR_INVALID_HANDLE;
    if (error == ERROR_SUCCESS)
        error = *name && !strchr(name, '\\')
                    ? open_key_at(o, OBJECT_RESOURCE_TYPE, name, samDesired, &key)
                    : ERROR_FILE_NOT_FOUND;
    return api_handle(error == ERROR_FILE_NOT_FOUND ? ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND : error,
                      key);
}

/* When this node has all changes committed in the cluster, it also has those of its own
 * programs. */
LONG WINAPI ClusterRegSyncDatabase(HCLUSTER hCluster, DWORD)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *o = object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_Sync a = {0};
    return o ? (LONG)session_ask(o->session, &private_op_Sync, &a, &arena) : ERROR_INVALID_HANDLE;
}

LONG WINAPI ClusterRegCloseKey(HKEY hKey)
{
    API_CALL;
    return (LONG)object_close(hKey, LIB_HANDLE_KEY);
}

LONG WINAPI ClusterRegOpenKey(HKEY hKey, LPCWSTR lpszSubKey, REGSAM samDesired, PHKEY phkResult)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *parent = object_acquire(hKey, LIB_HANDLE_KEY);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    char *subkey = NULL;
    void *key = NULL;
    if (!parent)
        return ERROR_INVALID_HANDLE;
    DWORD error = phkResult ? api_text(lpszSubKey, &subkey, &arena) : ERROR_INVALID_PARAMETER;
    struct cmrp_OpenKey a = {.subkey = subkey, .access = samDesired};
    if (error == ERROR_SUCCESS)
        error = object_open_subkey(parent, subkey, samDesired, &cmrp_op_OpenKey, &a, &a.key, &key);
    if (error == ERROR_SUCCESS)
        *phkResult = key;
    return (LONG)error;
}

LONG WINAPI ClusterRegCreateKey(HKEY hKey, LPCWSTR lpszSubKey, DWORD dwOptions, REGSAM samDesired,
                                LPSECURITY_ATTRIBUTES, PHKEY phkResult, LPDWORD lpdwDisposition)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *parent = object_acquire(hKey, LIB_HANDLE_KEY);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    char *subkey = NULL;
    void *key = NULL;
    if (!parent)
        return ERROR_INVALID_HANDLE;
    DWORD error = phkResult ? api_text(lpszSubKey, &subkey, &arena) : ERROR_INVALID_PARAMETER;
    if (error != ERROR_SUCCESS)
        return (LONG)error;
    struct cmrp_CreateKey a = {.subkey = subkey, .options = dwOptions, .access = samDesired};
    error = object_open_subkey(parent, subkey, samDesired, &cmrp_op_CreateKey, &a, &a.key, &key);
    if (error != ERROR_SUCCESS)
        return (LONG)error;
    *phkResult = key;
    if (lpdwDisposition)
        *lpdwDisposition = a.disposition;
    return ERROR_SUCCESS;
}

static void set_optional_time(uint64_t time, PFILETIME out)
{
    if (!out)
        return;
    out->dwLowDateTime = (DWORD)time;
    out->dwHighDateTime = (DWORD)(time >> 32);
}

/* Enumerates the keys of this node's cluster, if the caller gives no key. */
static LONG enum_root_keys(DWORD index, LPWSTR name, LPDWORD cch, PFILETIME last_write)
{
    HCLUSTER cluster = OpenCluster(NULL);
    if (!cluster)
        return (LONG)GetLastError();
    HKEY root = GetClusterKey(cluster, KEY_READ);
    LONG error =
        root ? ClusterRegEnumKey(root, index, name, cch, last_write) : (LONG)GetLastError();
    CloseCluster(cluster);
    return error;
}

LONG WINAPI ClusterRegEnumKey(HKEY hKey, DWORD dwIndex, LPWSTR lpszName, LPDWORD lpcchName,
                              PFILETIME lpftLastWriteTime)
{
    API_CALL;
    if (!hKey)
        return enum_root_keys(dwIndex, lpszName, lpcchName, lpftLastWriteTime);
    _cleanup_(object_unrefp) struct api_object *key = object_acquire(hKey, LIB_HANDLE_KEY);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_EnumKey a = {.index = dwIndex};
    if (!key)
        return ERROR_INVALID_HANDLE;
    DWORD error = object_call(key, NULL, &cmrp_op_EnumKey, &a, &arena);
    if (error == ERROR_SUCCESS)
        error = wide_copy_to_caller(a.name, lpszName, lpcchName);
    if (error == ERROR_SUCCESS)
        set_optional_time(a.last_write, lpftLastWriteTime);
    return (LONG)error;
}

/* ---- values ---- */

static DWORD error_of_data(int r)
{
    if (r == 0)
        return ERROR_SUCCESS;
    return r == -ENOMEM ? ERROR_NOT_ENOUGH_MEMORY : ERROR_INVALID_PARAMETER;
}

DWORD WINAPI ClusterRegSetValue(HKEY hKey, LPCWSTR lpszValueName, DWORD dwType, const BYTE *lpData,
                                DWORD cbData)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *key = object_acquire(hKey, LIB_HANDLE_KEY);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    _cleanup_(buffer_fini) struct buffer data = {0};
    char *name = NULL;
    if (!key)
        return ERROR_INVALID_HANDLE;
    if (!lpData && cbData > 0)
        return ERROR_INVALID_PARAMETER;
    if (cbData > API_MAX_VALUE)
        return api_refuse_large_value();
    DWORD error = api_text(lpszValueName, &name, &arena);
    if (error == ERROR_SUCCESS)
        error = error_of_data(translate_to_wire(registry_shape(dwType), lpData, cbData, &data));
    if (error != ERROR_SUCCESS)
        return error;
    struct cmrp_SetValue a = {.value_name = name, .type = dwType};
    a.data = (struct rpc_bytes){.data = data.data, .size = (uint32_t)data.size};
    return object_call(key, NULL, &cmrp_op_SetValue, &a, &arena);
}

/* A whole value of any size, with the caller's WCHARs. */
struct registry_value {
    char *name; /* in the arena */
    uint32_t type;
    struct buffer data;
};

static void registry_value_fini(struct registry_value *v)
{
    buffer_fini(&v->data);
}

static DWORD translate_value(struct registry_value *v, const void *data, uint32_t size)
{
    int r = translate_from_wire(registry_shape(v->type), data, size, &v->data);
    return r == -EBADMSG ? ERROR_INVALID_DATA : error_of_data(r);
}

static DWORD query_value(struct api_object *key, char *name, struct rpc_arena *arena,
                         struct registry_value *v)
{
    uint32_t capacity = FIRST_CAPACITY;
    for (unsigned i = 0; i < MAX_ATTEMPTS; i++) {
        struct cmrp_QueryValue a = {.value_name = name, .data.capacity = capacity};
        DWORD error = object_call(key, NULL, &cmrp_op_QueryValue, &a, arena);
        if (error == ERROR_SUCCESS) {
            v->type = a.type;
            return translate_value(v, a.data.data, MIN(a.required, a.data.size));
        }
        if (error != ERROR_MORE_DATA || a.required <= capacity)
            return error;
        capacity = a.required;
    }
    return ERROR_MORE_DATA;
}

static DWORD enum_value(struct api_object *key, uint32_t index, struct rpc_arena *arena,
                        struct registry_value *v)
{
    uint32_t capacity = FIRST_CAPACITY;
    for (unsigned i = 0; i < MAX_ATTEMPTS; i++) {
        struct cmrp_EnumValue a = {.index = index, .data.capacity = capacity};
        DWORD error = object_call(key, NULL, &cmrp_op_EnumValue, &a, arena);
        if (error == ERROR_SUCCESS) {
            v->name = a.value_name;
            v->type = a.type;
            return translate_value(v, a.data.data, a.data.size);
        }
        if (error != ERROR_MORE_DATA || a.total_size <= capacity)
            return error;
        capacity = a.total_size;
    }
    return ERROR_MORE_DATA;
}

static DWORD copy_value_to_caller(const struct registry_value *v, LPDWORD type, LPBYTE data,
                                  LPDWORD size)
{
    if (type)
        *type = v->type;
    if (!size)
        return ERROR_SUCCESS;
    DWORD capacity = data ? *size : 0;
    *size = (DWORD)v->data.size;
    if (!data)
        return ERROR_SUCCESS;
    if (v->data.size > capacity)
        return ERROR_MORE_DATA;
    if (v->data.size > 0)
        memcpy(data, v->data.data, v->data.size);
    return ERROR_SUCCESS;
}

LONG WINAPI ClusterRegQueryValue(HKEY hKey, LPCWSTR lpszValueName, LPDWORD lpdwValueType,
                                 LPBYTE lpData, LPDWORD lpcbData)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *key = object_acquire(hKey, LIB_HANDLE_KEY);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    _cleanup_(registry_value_fini) struct registry_value v = {0};
    char *name = NULL;
    if (!key)
        return ERROR_INVALID_HANDLE;
    if (lpData && !lpcbData)
        return ERROR_INVALID_PARAMETER;
    DWORD error = api_text(lpszValueName, &name, &arena);
    if (error == ERROR_SUCCESS)
        error = query_value(key, name, &arena, &v);
    if (error == ERROR_SUCCESS)
        error = copy_value_to_caller(&v, lpdwValueType, lpData, lpcbData);
    return (LONG)error;
}

DWORD WINAPI ClusterRegEnumValue(HKEY hKey, DWORD dwIndex, LPWSTR lpszValueName,
                                 LPDWORD lpcchValueName, LPDWORD lpdwType, LPBYTE lpData,
                                 LPDWORD lpcbData)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *key = object_acquire(hKey, LIB_HANDLE_KEY);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    _cleanup_(registry_value_fini) struct registry_value v = {0};
    if (!key)
        return ERROR_INVALID_HANDLE;
    if (lpData && !lpcbData)
        return ERROR_INVALID_PARAMETER;
    DWORD data_size = lpcbData ? *lpcbData : 0;
    DWORD error = enum_value(key, dwIndex, &arena, &v);
    if (error == ERROR_SUCCESS)
        error = wide_copy_to_caller(v.name, lpszValueName, lpcchValueName);
    if (!v.name || (error != ERROR_SUCCESS && error != ERROR_MORE_DATA))
        return error;
    DWORD data_error = copy_value_to_caller(&v, lpdwType, lpData, lpcbData ? &data_size : NULL);
    set_second_size(lpcchValueName, lpcbData, data_size);
    return error != ERROR_SUCCESS ? error : data_error;
}

/* Returns the size of the largest value with the caller's WCHARs. The service's answer has the size
 * of UTF-16 texts. */
static DWORD find_largest_value(struct api_object *key, uint32_t *ret)
{
    uint32_t largest = 0;
    for (uint32_t i = 0;; i++) {
        _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
        _cleanup_(registry_value_fini) struct registry_value v = {0};
        DWORD error = enum_value(key, i, &arena, &v);
        if (error == ERROR_NO_MORE_ITEMS)
            break;
        if (error != ERROR_SUCCESS)
            return error;
        largest = MAX(largest, (uint32_t)v.data.size);
    }
    *ret = largest;
    return ERROR_SUCCESS;
}

static void set_optional_number(DWORD number, LPDWORD out)
{
    if (out)
        *out = number;
}

LONG WINAPI ClusterRegQueryInfoKey(HKEY hKey, LPDWORD lpcSubKeys, LPDWORD lpcchMaxSubKeyLen,
                                   LPDWORD lpcValues, LPDWORD lpcchMaxValueNameLen,
                                   LPDWORD lpcbMaxValueLen, LPDWORD lpcbSecurityDescriptor,
                                   PFILETIME lpftLastWriteTime)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *key = object_acquire(hKey, LIB_HANDLE_KEY);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_QueryInfoKey a = {0};
    if (!key)
        return ERROR_INVALID_HANDLE;
    DWORD error = object_call(key, NULL, &cmrp_op_QueryInfoKey, &a, &arena);
    if (error == ERROR_SUCCESS && lpcbMaxValueLen && sizeof(WCHAR) != 2)
        error = find_largest_value(key, &a.max_value_length);
    if (error != ERROR_SUCCESS)
        return (LONG)error;
    set_optional_number(a.subkeys, lpcSubKeys);
    set_optional_number(a.max_subkey_length, lpcchMaxSubKeyLen);
    set_optional_number(a.values, lpcValues);
    set_optional_number(a.max_value_name_length, lpcchMaxValueNameLen);
    set_optional_number(a.max_value_length, lpcbMaxValueLen);
    set_optional_number(a.security_descriptor_size, lpcbSecurityDescriptor);
    set_optional_time(a.last_write, lpftLastWriteTime);
    return ERROR_SUCCESS;
}

/* ---- security ---- */

LONG WINAPI ClusterRegGetKeySecurity(HKEY hKey, SECURITY_INFORMATION RequestedInformation,
                                     PSECURITY_DESCRIPTOR pSecurityDescriptor,
                                     LPDWORD lpcbSecurityDescriptor)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *key = object_acquire(hKey, LIB_HANDLE_KEY);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    if (!key)
        return ERROR_INVALID_HANDLE;
    if (!lpcbSecurityDescriptor)
        return ERROR_INVALID_PARAMETER;
    DWORD capacity = pSecurityDescriptor ? *lpcbSecurityDescriptor : 0;
    struct cmrp_GetKeySecurity a = {.security_information = RequestedInformation,
                                    .descriptor.capacity = capacity};
    DWORD error = object_call(key, NULL, &cmrp_op_GetKeySecurity, &a, &arena);
    bool fits = pSecurityDescriptor && a.descriptor.data && a.descriptor.size <= capacity;
    if (error == ERROR_SUCCESS && !fits)
        error = ERROR_INSUFFICIENT_BUFFER;
    if (error == ERROR_SUCCESS)
        memcpy(pSecurityDescriptor, a.descriptor.data, a.descriptor.size);
    if (error == ERROR_SUCCESS || error == ERROR_INSUFFICIENT_BUFFER)
        *lpcbSecurityDescriptor = a.descriptor.size;
    return (LONG)error;
}

LONG WINAPI ClusterRegSetKeySecurity(HKEY hKey, SECURITY_INFORMATION SecurityInformation,
                                     PSECURITY_DESCRIPTOR pSecurityDescriptor)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *key = object_acquire(hKey, LIB_HANDLE_KEY);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_SetKeySecurity a = {.security_information = SecurityInformation,
                                    .descriptor.data = pSecurityDescriptor};
    if (!key)
        return ERROR_INVALID_HANDLE;
    if (!pSecurityDescriptor || !descriptor_size(pSecurityDescriptor, &a.descriptor.size))
        return ERROR_INVALID_PARAMETER;
    a.descriptor.capacity = a.descriptor.size;
    return (LONG)object_call(key, NULL, &cmrp_op_SetKeySecurity, &a, &arena);
}
