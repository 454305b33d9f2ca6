/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/macro.h"
#include "base/text.h"
#include "clusport.h"
#include "lib/api.h"
#include "rpc/asked_change.h"
#include "rpc/listener_report.h"

/* The functions of clusport.h that say what would happen and what has happened, and the
 * remedies. */

#define LONGEST_REASON 1000
#define MAX_OTHERS 16384 /* a cluster has no more objects */

static uint32_t return_json(const void *json, size_t size, LPSTR *ret)
{
    char *copy = strndup(json ? json : "", size);
    if (!copy)
        return ERR_NOT_ENOUGH_MEMORY;
    *ret = copy;
    return ERR_SUCCESS;
}

/* ---- what would happen ---- */

static uint32_t get_forecast(HCLUSTER handle, DWORD max_wait, DWORD flags, LPSTR *ret)
{
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(handle, LIB_HANDLE_CLUSTER);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    if (!cluster)
        return ERR_INVALID_HANDLE;
    if (!ret || flags & ~(DWORD)(CLUSPORT_FORECAST_FOLDED | CLUSPORT_FORECAST_NO_SINGLE_GROUPS))
        return ERR_INVALID_PARAMETER;
    struct private_GetForecastEx a = {.max_wait = max_wait,
                                      .may_fold = !!(flags & CLUSPORT_FORECAST_FOLDED),
                                      .skips_single_groups =
                                          !!(flags & CLUSPORT_FORECAST_NO_SINGLE_GROUPS)};
    const uint32_t error = object_ask(cluster, &private_op_GetForecastEx, &a, &arena);
    return error != 0 ? error : return_json(a.forecast.data, a.forecast.size, ret);
}

DWORD WINAPI ClusportGetForecast(HCLUSTER hCluster, DWORD dwMilliseconds, LPSTR *ppszForecast)
{
    API_CALL;
    return get_forecast(hCluster, dwMilliseconds, 0, ppszForecast);
}

DWORD WINAPI ClusportGetForecastEx(HCLUSTER hCluster, DWORD dwMilliseconds, DWORD dwFlags,
                                   LPSTR *ppszForecast)
{
    API_CALL;
    return get_forecast(hCluster, dwMilliseconds, dwFlags, ppszForecast);
}

static bool takes_requests(const struct api_object *o)
{
    return o->type == OBJECT_GROUP || o->type == OBJECT_RESOURCE || o->type == OBJECT_NODE;
}

DWORD WINAPI ClusportPreviewRequest(HANDLE hObject, DWORD dwRequest, HNODE hNode,
                                    LPSTR *ppszPreview)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *o = object_acquire(hObject, LIB_HANDLE_ANY);
    _cleanup_(object_unrefp) struct api_object *node =
        hNode ? object_acquire(hNode, LIB_HANDLE_NODE) : NULL;
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    if (!o || !takes_requests(o) || (hNode && (!node || node->session != o->session)))
        return ERR_INVALID_HANDLE;
    if (!ppszPreview)
        return ERR_INVALID_PARAMETER;
    struct private_PreviewRequest a = {.request = dwRequest,
                                       .object_type = o->type,
                                       .object_id = o->id,
                                       .node_id = node ? node->id : ""};
    const uint32_t error = object_ask(o, &private_op_PreviewRequest, &a, &arena);
    return error != 0 ? error : return_json(a.preview.data, a.preview.size, ppszPreview);
}

static uint32_t list_other_ids(const struct api_object *o, const CLUSPORT_CHANGE *change,
                               struct rpc_arena *arena, struct rpc_texts *ret)
{
    if (change->cOthers > MAX_OTHERS || (change->cOthers > 0 && !change->phOthers))
        return ERR_INVALID_PARAMETER;
    char **ids = rpc_arena_alloc(arena, (change->cOthers + 1) * sizeof(*ids));
    if (!ids)
        return ERR_NOT_ENOUGH_MEMORY;
    for (DWORD i = 0; i < change->cOthers; i++) {
        _cleanup_(object_unrefp) struct api_object *other =
            object_acquire(change->phOthers[i], LIB_HANDLE_ANY);
        if (!other || !takes_requests(other) || other->session != o->session)
            return ERR_INVALID_HANDLE;
        ids[i] = rpc_arena_text(arena, other->id);
        if (!ids[i])
            return ERR_NOT_ENOUGH_MEMORY;
    }
    *ret = (struct rpc_texts){.items = ids, .count = change->cOthers};
    return ERR_SUCCESS;
}

/* ---- requests with flags ---- */

static_assert(CLUSPORT_DRY_RUN == ASKED_DRY_RUN && CLUSPORT_SAFE == ASKED_SAFE &&
              CLUSPORT_ACCEPT_DATA_LOSS == ASKED_ACCEPT_DATA_LOSS &&
              CLUSPORT_NO_OTHER_GROUPS == ASKED_NO_OTHER_GROUPS &&
              CLUSPORT_BRIEF_WAIT == ASKED_BRIEF_WAIT && (int)ClusportChangeDrain == OF_DRAIN);

/* Asks for a dry run by the operations of ClusportPreview*(), which cannot change anything. */
static uint32_t ask_for_preview(struct api_object *o, const struct private_Request *asked,
                                struct rpc_arena *arena, struct rpc_bytes *ret)
{
    uint32_t error;
    if (asked->kind == OF_PARAMETERS) {
        struct private_PreviewReconfigure a = {.parts = asked->private_};
        error = object_ask(o, &private_op_PreviewReconfigure, &a, arena);
        *ret = a.preview;
    } else if (asked->kind >= OF_ONLINE) {
        struct private_PreviewRequest a = {
            .request = asked->kind - OF_ONLINE + 1,
            .object_type = asked->object_type,
            .object_id = asked->object_id,
            .node_id = asked->other_ids.count > 0 ? asked->other_ids.items[0] : ""};
        error = object_ask(o, &private_op_PreviewRequest, &a, arena);
        *ret = a.preview;
    } else {
        struct private_PreviewChange a = {.kind = asked->kind,
                                          .object_type = asked->object_type,
                                          .object_id = asked->object_id,
                                          .other_ids = asked->other_ids,
                                          .expression = asked->expression,
                                          .common = asked->common,
                                          .private_ = asked->private_};
        error = object_ask(o, &private_op_PreviewChange, &a, arena);
        *ret = a.preview;
    }
    return error;
}

/* `is_preview` says that the caller is one of ClusportPreview*(). `ret` may be NULL otherwise. */
static uint32_t send_asked_change(struct api_object *o, struct private_Request *a, bool is_preview,
                                  struct rpc_arena *arena, LPSTR *ret)
{
    a->object_type = o->type;
    a->object_id = o->type == OBJECT_CLUSTER ? "" : o->id;
    a->max_wait = api_longest_move_wait_ms(o->session);
    uint32_t error = is_preview ? ask_for_preview(o, a, arena, &a->effects)
                                : object_ask(o, &private_op_Request, a, arena);
    if (error == ERR_RPC_S_PROCNUM_OUT_OF_RANGE &&
        (a->flags & ~CLUSPORT_BRIEF_WAIT) == CLUSPORT_DRY_RUN) {
        error = ask_for_preview(o, a, arena, &a->effects);
    } else if (error == ERR_RPC_S_PROCNUM_OUT_OF_RANGE) {
        reason_set("the service is of an older release; finish the upgrade first");
        return ERR_CLUSTER_INCOMPATIBLE_VERSIONS;
    }
    if (!ret || a->effects.size == 0 || (is_preview && error != 0))
        return error;
    /* ERROR_NOT_ENOUGH_MEMORY would say that a request has changed nothing. */
    const uint32_t lack = return_json(a->effects.data, a->effects.size, ret);
    return error == 0 && (a->flags & CLUSPORT_DRY_RUN) ? lack : error;
}

static uint32_t ask_for_change(HANDLE handle, const CLUSPORT_CHANGE *change, DWORD flags,
                               bool is_preview, LPSTR *ret)
{
    _cleanup_(object_unrefp) struct api_object *o = object_acquire(handle, LIB_HANDLE_ANY);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    _cleanup_(buffer_fini) struct buffer common = {0};
    _cleanup_(buffer_fini) struct buffer private_ = {0};
    if (!o || (!takes_requests(o) && o->type != OBJECT_CLUSTER))
        return ERR_INVALID_HANDLE;
    if ((is_preview && !ret) || !change || change->cbSize < sizeof(*change) ||
        change->dwKind > (is_preview ? OF_EVICT : OF_DRAIN))
        return ERR_INVALID_PARAMETER;
    struct private_Request a = {.flags = flags, .kind = change->dwKind, .expression = ""};
    uint32_t error = list_other_ids(o, change, &arena, &a.other_ids);
    if (error == 0 && change->pszExpression)
        error = api_text(change->pszExpression, &a.expression, &arena);
    if (error == 0)
        error = api_property_list(change->lpCommon, change->cbCommon, &common);
    if (error == 0)
        error = api_property_list(change->lpPrivate, change->cbPrivate, &private_);
    if (error != 0)
        return error;
    a.common = (struct rpc_bytes){.data = common.data, .size = (uint32_t)common.size};
    a.private_ = (struct rpc_bytes){.data = private_.data, .size = (uint32_t)private_.size};
    return send_asked_change(o, &a, is_preview, &arena, ret);
}

DWORD WINAPI ClusportPreviewChange(HANDLE hObject, const CLUSPORT_CHANGE *pChange,
                                   LPSTR *ppszPreview)
{
    API_CALL;
    return ask_for_change(hObject, pChange, CLUSPORT_DRY_RUN, true, ppszPreview);
}

DWORD WINAPI ClusportRequest(HANDLE hObject, const CLUSPORT_CHANGE *pChange, DWORD dwFlags,
                             LPSTR *ppszEffects)
{
    API_CALL;
    if (ppszEffects)
        *ppszEffects = NULL;
    return ask_for_change(hObject, pChange, dwFlags, false, ppszEffects);
}

/* ---- the private properties of several resources ---- */

/* Encodes the parts of model/reconfiguration.h, with names in place of ids. */
static uint32_t encode_asked_parameters(const CLUSPORT_PARAMETERS *all, DWORD count,
                                        struct buffer *out)
{
    if (count > 0 && !all)
        return ERR_INVALID_PARAMETER;
    for (const CLUSPORT_PARAMETERS *p = all; count > 0; p++, count--) {
        _cleanup_(buffer_fini) struct buffer list = {};
        if (!p->pszResource || !text_is_utf8(p->pszResource, strlen(p->pszResource)))
            return ERR_INVALID_PARAMETER;
        const uint32_t error = api_property_list(p->lpPrivate, p->cbPrivate, &list);
        if (error != 0)
            return error;
        buffer_append_u32(out, (uint32_t)strlen(p->pszResource) + 1);
        buffer_append(out, p->pszResource, strlen(p->pszResource) + 1);
        buffer_append_u32(out, (uint32_t)list.size);
        buffer_append(out, list.data, list.size);
        if (out->size > RPC_MAX_REQUEST / 2) { /* the service would not even read it */
            reason_set("the properties are far too large for one request");
            return ERR_NOT_ENOUGH_QUOTA;
        }
    }
    return buffer_failed(out) ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}

static uint32_t ask_to_reconfigure(HCLUSTER handle, const CLUSPORT_PARAMETERS *all, DWORD count,
                                   DWORD flags, bool is_preview, LPSTR *ret)
{
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(handle, LIB_HANDLE_CLUSTER);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {};
    _cleanup_(buffer_fini) struct buffer encoded = {};
    if (!cluster)
        return ERR_INVALID_HANDLE;
    const uint32_t error =
        is_preview && !ret ? ERR_INVALID_PARAMETER : encode_asked_parameters(all, count, &encoded);
    if (error != 0)
        return error;
    const struct rpc_bytes parts = {.data = encoded.data, .size = (uint32_t)encoded.size};
    if (!flags)
        return object_ask(cluster, &private_op_Reconfigure,
                          &(struct private_Reconfigure){.parts = parts}, &arena);
    struct private_Request a = {
        .flags = flags, .kind = OF_PARAMETERS, .expression = "", .private_ = parts};
    return send_asked_change(cluster, &a, is_preview, &arena, ret);
}

DWORD WINAPI ClusportReconfigure(HCLUSTER hCluster, const CLUSPORT_PARAMETERS *pParameters,
                                 DWORD cParameters)
{
    API_CALL;
    return ask_to_reconfigure(hCluster, pParameters, cParameters, 0, false, NULL);
}

DWORD WINAPI ClusportReconfigureEx(HCLUSTER hCluster, const CLUSPORT_PARAMETERS *pParameters,
                                   DWORD cParameters, DWORD dwFlags, LPSTR *ppszEffects)
{
    API_CALL;
    if (ppszEffects)
        *ppszEffects = NULL;
    return ask_to_reconfigure(hCluster, pParameters, cParameters, dwFlags, false, ppszEffects);
}

DWORD WINAPI ClusportPreviewReconfigure(HCLUSTER hCluster, const CLUSPORT_PARAMETERS *pParameters,
                                        DWORD cParameters, LPSTR *ppszPreview)
{
    API_CALL;
    return ask_to_reconfigure(hCluster, pParameters, cParameters, CLUSPORT_DRY_RUN, true,
                              ppszPreview);
}

/* ---- what happened ---- */

static size_t count_lines(const struct rpc_bytes *text)
{
    size_t count = 0;
    const char *at = text->data, *end = at ? at + text->size : NULL;
    for (; at && (at = memchr(at, '\n', (size_t)(end - at))); at++)
        count++;
    return count;
}

/* Collects a line for each incident, the newest first, and the JSON of the times without a
 * record. */
static uint32_t read_incident_lines(struct api_object *cluster, struct private_ReadIncidents asked,
                                    struct buffer *lines, struct buffer *gaps)
{
    for (;;) {
        _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
        struct private_ReadIncidents a = asked;
        const uint32_t error = object_ask(cluster, &private_op_ReadIncidents, &a, &arena);
        if (error != 0)
            return error;
        buffer_clear(gaps);
        if (buffer_append(lines, a.incidents.data, a.incidents.size) < 0 ||
            buffer_append(gaps, a.gaps.data, a.gaps.size) < 0)
            return ERR_NOT_ENOUGH_MEMORY;
        const size_t count = asked.max_count ? count_lines(&a.incidents) : 0;
        if (a.next <= 0 || (asked.before && a.next >= asked.before) ||
            (asked.max_count && count >= asked.max_count))
            return ERR_SUCCESS;
        asked.before = a.next;
        asked.max_count -= (uint32_t)count;
    }
}

static void append_lines_reversed(const struct buffer *lines, struct buffer *out)
{
    for (size_t end = lines->size; end > 0;) {
        const uint8_t *newline = memrchr(lines->data, '\n', end - 1);
        const size_t begin = newline ? (size_t)(newline - lines->data) + 1 : 0;
        buffer_append(out, lines->data + begin, end - 1 - begin);
        if (begin > 0)
            buffer_append(out, ",", 1);
        end = begin;
    }
}

DWORD WINAPI ClusportGetIncidents(HCLUSTER hCluster, const CLUSPORT_INCIDENT_FILTER *pFilter,
                                  LPSTR *ppszIncidents)
{
    API_CALL;
    static const CLUSPORT_INCIDENT_FILTER all = {.cbSize = sizeof(all),
                                                 .dwFlags = CLUSPORT_INCIDENTS_STEPS};
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    _cleanup_(buffer_fini) struct buffer lines = {0};
    _cleanup_(buffer_fini) struct buffer gaps = {0};
    _cleanup_(buffer_fini) struct buffer json = {0};
    const CLUSPORT_INCIDENT_FILTER *f = pFilter ? pFilter : &all;
    if (!cluster)
        return ERR_INVALID_HANDLE;
    if (!ppszIncidents || f->cbSize < sizeof(*f))
        return ERR_INVALID_PARAMETER;
    struct private_ReadIncidents a = {.flags = f->dwFlags,
                                      .name = "",
                                      .id = (int64_t)MIN(f->ullId, (ULONGLONG)INT64_MAX),
                                      .since = f->llSince,
                                      .until = f->llUntil,
                                      .max_count = f->dwNewest};
    uint32_t error = f->pszName ? api_text(f->pszName, &a.name, &arena) : ERR_SUCCESS;
    if (error == 0)
        error = read_incident_lines(cluster, a, &lines, &gaps);
    if (error != 0)
        return error;
    buffer_reserve(&json, lines.size + gaps.size + 32);
    buffer_printf(&json, "{\"incidents\":[");
    append_lines_reversed(&lines, &json);
    buffer_printf(&json, "],\"gaps\":");
    buffer_append(&json, gaps.data, gaps.size);
    if (buffer_append(&json, "}", 2) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    *ppszIncidents = (LPSTR)buffer_take(&json, &(size_t){0});
    return ERR_SUCCESS;
}

DWORD WINAPI ClusportSetRequestReason(HCLUSTER hCluster, LPCWSTR lpszReason)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    char *reason = "";
    if (!cluster)
        return ERR_INVALID_HANDLE;
    const uint32_t error = lpszReason ? api_text(lpszReason, &reason, &arena) : ERR_SUCCESS;
    if (error != 0)
        return error;
    return utf16_length(reason) > LONGEST_REASON
               ? ERR_INVALID_PARAMETER
               : session_set_request_reason(cluster->session, reason);
}

static_assert(CLUSPORT_FAILING_MS == LISTENER_FAILING_MS);

DWORD WINAPI ClusportReportListener(HCLUSTER hCluster, const char *pszName, const char *pszFailure,
                                    DWORD dwFailingMs)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    if (!cluster)
        return ERR_INVALID_HANDLE;
    if (!pszName || !*pszName || (pszFailure && !*pszFailure))
        return ERR_INVALID_PARAMETER;
    return session_report_listener(cluster->session, pszName, pszFailure, dwFailingMs);
}

/* ---- remedies ---- */

DWORD WINAPI ClusportCleanUpResource(HRESOURCE hResource)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *resource =
        object_acquire(hResource, LIB_HANDLE_RESOURCE);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    if (!resource)
        return ERR_INVALID_HANDLE;
    struct private_CleanUpResource a = {.resource_id = resource->id};
    return object_ask(resource, &private_op_CleanUpResource, &a, &arena);
}

DWORD WINAPI ClusportSetMaintenanceMode(HCLUSTER hCluster, BOOL fOn)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_SetMaintenanceMode a = {.is_on = fOn != FALSE};
    return cluster ? object_ask(cluster, &private_op_SetMaintenanceMode, &a, &arena)
                   : ERR_INVALID_HANDLE;
}
