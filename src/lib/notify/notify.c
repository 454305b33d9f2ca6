/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/macro.h"
#include "change/control_translate.h"
#include "clusapi.h"
#include "lib/notify/name.h"
#include "lib/notify/port.h"
#include "windows/last_error.h"
#include "windows/wide.h"

/* The notification functions of Windows, versions 1 and 2. */

/* Implements CreateClusterNotifyPort and CreateClusterNotifyPortV2. Creates a port, or registers an
 * existing one for more events of the whole cluster. On failure it sets the last error and returns
 * NULL. */
static HCHANGE create_or_extend_port(HCHANGE hChange, HCLUSTER hCluster, enum port_version version,
                                     struct port_registration *registrations, size_t count)
{
    bool is_new = lib_handle_is_minus_one(hChange);
    bool has_cluster = !lib_handle_is_minus_one(hCluster);
    uint32_t error = 0;

    if (is_new)
        error = notify_port_create(version, &hChange);
    else if (!has_cluster)
        error = ERR_INVALID_PARAMETER;
    if (error == 0 && has_cluster) {
        _cleanup_(notify_port_unrefp) struct notify_port *p =
            notify_port_acquire(hChange, 1u << version);
        _cleanup_(object_unrefp) struct api_object *o =
            object_acquire(hCluster, LIB_HANDLE_CLUSTER);
        if (!p || !o)
            error = ERR_INVALID_HANDLE;
        else if (count > 0)
            error = registrations ? notify_port_register(p, o, registrations, count, NULL)
                                  : ERR_INVALID_PARAMETER;
        if (error != 0 && is_new)
            notify_port_close(hChange);
    }
    if (error == 0)
        return hChange;
    SetLastError(error);
    return NULL;
}

/* Implements RegisterClusterNotify and RegisterClusterNotifyV2, which register a port for the
 * events of one object. */
static DWORD register_port_for_object(HCHANGE hChange, HANDLE hObject, enum port_version version,
                                      struct port_registration r)
{
    _cleanup_(notify_port_unrefp) struct notify_port *p =
        notify_port_acquire(hChange, 1u << version);
    _cleanup_(object_unrefp) struct api_object *o = object_acquire(hObject, LIB_HANDLE_ANY);
    if (!p || !o)
        return ERR_INVALID_HANDLE;
    if (version == PORT_V1 && r.v1_flags == 0)
        return 0;
    r.handle_type = o->type;
    /* A resource type has no handle. The caller gives its name, or registers for all types. */
    if (r.v2_type != CLUSTER_OBJECT_TYPE_RESOURCE_TYPE)
        r.object_id = o->id;
    return notify_port_register(p, o, &r, 1, NULL);
}

/* Works like notify_port_wait_and_lock(). A loss whose event the program has not registered is an
 * error, once. */
static uint32_t wait_for_registered_event(struct notify_port *p, DWORD milliseconds,
                                          struct port_notification *ret)
{
    const uint32_t error = notify_port_wait_and_lock(p, milliseconds, ret);
    if (error == 0 && atomic_load_explicit(&shortcut_wants_events, memory_order_relaxed) &&
        ret->change.revision >= p->first_own_revision)
        shortcut_note_event(p->reader.feed, &ret->change);
    if (error != 0 || !ret->unasked)
        return error;
    notify_port_unlock(p, true);
    return ERR_INVALID_DATA;
}

/* ---- version 1 ---- */

HCHANGE WINAPI CreateClusterNotifyPort(HCHANGE hChange, HCLUSTER hCluster, DWORD dwFilter,
                                       DWORD_PTR dwNotifyKey)
{
    API_CALL;
    struct port_registration r = {.v1_flags = dwFilter, .key = dwNotifyKey};
    return create_or_extend_port(hChange, hCluster, PORT_V1, &r, dwFilter != 0);
}

DWORD WINAPI RegisterClusterNotify(HCHANGE hChange, DWORD dwFilterType, HANDLE hObject,
                                   DWORD_PTR dwNotifyKey)
{
    API_CALL;
    return register_port_for_object(
        hChange, hObject, PORT_V1,
        (struct port_registration){.v1_flags = dwFilterType, .key = dwNotifyKey});
}

DWORD WINAPI GetClusterNotify(HCHANGE hChange, DWORD_PTR *lpdwNotifyKey, LPDWORD lpdwFilterType,
                              LPWSTR lpszName, LPDWORD lpcchName, DWORD dwMilliseconds)
{
    API_CALL;
    _cleanup_(notify_port_unrefp) struct notify_port *p = notify_port_acquire(hChange, NOTIFY_V1);
    struct port_notification n;
    if (!p)
        return ERR_INVALID_HANDLE;
    if (!lpdwNotifyKey || !lpdwFilterType || (lpszName && !lpcchName))
        return ERR_INVALID_PARAMETER;
    DWORD error = wait_for_registered_event(p, dwMilliseconds, &n);
    if (error != 0)
        return error;
    *lpdwNotifyKey = (DWORD_PTR)n.key;
    *lpdwFilterType = n.v1_flag;
    error = notify_name_copy(n.name, lpszName, lpcchName);
    notify_port_unlock(p, error == 0);
    return error;
}

BOOL WINAPI CloseClusterNotifyPort(HCHANGE hChange)
{
    API_CALL;
    notify_port_close(hChange);
    return TRUE;
}

DWORD WINAPI GetNotifyEventHandle(HCHANGE hChange, LPHANDLE lphTargetEvent)
{
    API_CALL;
    _cleanup_(notify_port_unrefp) struct notify_port *p =
        notify_port_acquire(hChange, NOTIFY_ANY | NOTIFY_STATES);
    if (!p)
        return ERR_INVALID_HANDLE;
    if (!lphTargetEvent)
        return ERR_INVALID_PARAMETER;
    return notify_event_get(p, NULL, lphTargetEvent);
}

/* ---- version 2 ---- */

HCHANGE WINAPI CreateClusterNotifyPortV2(HCHANGE hChange, HCLUSTER hCluster,
                                         NOTIFY_FILTER_AND_TYPE *Filters, DWORD dwFilterCount,
                                         DWORD_PTR dwNotifyKey)
{
    API_CALL;
    _cleanup_free_ struct port_registration *r = NULL;

    if (Filters && dwFilterCount > 0) {
        r = calloc(dwFilterCount, sizeof(*r));
        if (!r) {
            SetLastError(ERR_NOT_ENOUGH_MEMORY);
            return NULL;
        }
    }
    for (DWORD i = 0; r && i < dwFilterCount; i++)
        r[i] = (struct port_registration){.v2_type = Filters[i].dwObjectType,
                                          .v2_flags = Filters[i].FilterFlags,
                                          .key = dwNotifyKey};
    return create_or_extend_port(hChange, hCluster, PORT_V2, r, dwFilterCount);
}

DWORD WINAPI RegisterClusterNotifyV2(HCHANGE hChange, NOTIFY_FILTER_AND_TYPE Filter, HANDLE hObject,
                                     DWORD_PTR dwNotifyKey)
{
    API_CALL;
    return register_port_for_object(hChange, hObject, PORT_V2,
                                    (struct port_registration){.v2_type = Filter.dwObjectType,
                                                               .v2_flags = Filter.FilterFlags,
                                                               .key = dwNotifyKey});
}

DWORD WINAPI RegisterClusterResourceTypeNotifyV2(HCHANGE hChange, HCLUSTER hCluster, LONGLONG Flags,
                                                 LPCWSTR resTypeName, DWORD_PTR dwNotifyKey)
{
    API_CALL;
    _cleanup_free_ char *name = NULL;
    if (!resTypeName)
        return ERR_INVALID_PARAMETER;
    int e = wide_to_utf8(resTypeName, &name);
    if (e < 0)
        return error_from_errno(e);
    CLUS_RESOURCE_CLASS_INFO info; /* only an existing type has a class */
    DWORD error = ClusterResourceTypeControl(hCluster, resTypeName, NULL,
                                             CLUSCTL_RESOURCE_TYPE_GET_CLASS_INFO, NULL, 0, &info,
                                             sizeof(info), NULL);
    if (error != 0)
        return error;
    return register_port_for_object(
        hChange, hCluster, PORT_V2,
        (struct port_registration){.v2_type = CLUSTER_OBJECT_TYPE_RESOURCE_TYPE,
                                   .v2_flags = Flags,
                                   .object_id = name,
                                   .key = dwNotifyKey});
}

static enum shape shape_of_change(const struct change *c)
{
    const struct change_kind_info *info = change_kind_info(c->kind);
    if (info->buffer == BUFFER_PARENT || info->buffer == BUFFER_NODE)
        return SHAPE_TEXT;
    const struct change_value *v = info->buffer == BUFFER_OLD ? &c->old_value : &c->new_value;
    switch (v->kind) {
    case VALUE_TEXT:
    case VALUE_TEXT_LIST:
        return SHAPE_TEXT;
    case VALUE_PROPERTIES:
        return SHAPE_PROPERTIES;
    default:
        return SHAPE_BYTES;
    }
}

/* Copies the change's data to the caller's buffer. *ret_size is the size of the data in bytes. */
static uint32_t copy_change_data(const struct change *c, void *buffer, DWORD capacity,
                                 DWORD *ret_size)
{
    _cleanup_(buffer_fini) struct buffer wire = {0}, native = {0};
    int e = c->kind != CHANGE_NONE ? change_v2_buffer(c, &wire) : 0;
    if (e == 0 && wire.size > 0)
        e = translate_from_wire(shape_of_change(c), wire.data, wire.size, &native);
    if (e < 0)
        return error_from_errno(e);
    *ret_size = (DWORD)native.size;
    if (!buffer || native.size == 0)
        return 0;
    if (native.size > capacity)
        return ERR_MORE_DATA;
    memcpy(buffer, native.data, native.size);
    return 0;
}

/* Returns the size of a text or of the data. If something does not fit, programs enlarge that
 * buffer and call again with the same size variables. So in that case the variables of the buffers
 * that are large enough keep their capacity. */
static void set_needed_size(DWORD *size, bool has_buffer, DWORD needed, bool again)
{
    if (size && !(again && has_buffer && needed <= *size))
        *size = needed;
}

DWORD WINAPI GetClusterNotifyV2(HCHANGE hChange, DWORD_PTR *lpdwNotifyKey,
                                PNOTIFY_FILTER_AND_TYPE pFilterAndType, LPBYTE buffer,
                                LPDWORD lpbBufferSize, LPWSTR lpszObjectId, LPDWORD lpcchObjectId,
                                LPWSTR lpszParentId, LPDWORD lpcchParentId, LPWSTR lpszName,
                                LPDWORD lpcchName, LPWSTR lpszType, LPDWORD lpcchType,
                                DWORD dwMilliseconds)
{
    API_CALL;
    _cleanup_(notify_port_unrefp) struct notify_port *p = notify_port_acquire(hChange, NOTIFY_V2);
    struct port_notification n;
    if (!p)
        return ERR_INVALID_HANDLE;
    if (!lpdwNotifyKey || (buffer && !lpbBufferSize) || (lpszObjectId && !lpcchObjectId) ||
        (lpszParentId && !lpcchParentId) || (lpszName && !lpcchName) || (lpszType && !lpcchType))
        return ERR_INVALID_PARAMETER;
    DWORD error = wait_for_registered_event(p, dwMilliseconds, &n);
    if (error != 0)
        return error;

    const struct {
        const char *text;
        WCHAR *to;
        DWORD *length;
    } texts[] = {{n.object_id, lpszObjectId, lpcchObjectId},
                 {n.parent_id, lpszParentId, lpcchParentId},
                 {n.name, lpszName, lpcchName},
                 {n.type_name, lpszType, lpcchType}};
    DWORD text_sizes[ARRAY_SIZE(texts)], buffer_size = 0;

    *lpdwNotifyKey = (DWORD_PTR)n.key;
    if (pFilterAndType)
        *pFilterAndType = (NOTIFY_FILTER_AND_TYPE){n.v2_type, n.v2_flag};
    if (lpbBufferSize)
        error = copy_change_data(&n.change, buffer, *lpbBufferSize, &buffer_size);
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
        DWORD length = texts[i].length ? *texts[i].length : 0;
        DWORD e = wide_copy_to_caller(texts[i].text, texts[i].to, texts[i].length ? &length : NULL);
        text_sizes[i] = length + 1; /* includes the NUL */
        if (error == 0 || (error == ERR_MORE_DATA && e != 0))
            error = e;
    }
    if (error == 0 || error == ERR_MORE_DATA) {
        set_needed_size(lpbBufferSize, buffer, buffer_size, error != 0);
        for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
            set_needed_size(texts[i].length, texts[i].to, text_sizes[i], error != 0);
    }
    notify_port_unlock(p, error == 0);
    return error;
}
