/* SPDX-License-Identifier: MIT */
#include "cli/answer.h"

#include <stdlib.h>

#include "cli/utf8.h"

/* Parses and frees the answer of a call that has returned `error`. */
static json_t *parse_answer(DWORD error, char *answer, DWORD *ret_error)
{
    if (error != ERROR_SUCCESS) {
        *ret_error = error;
        return NULL;
    }
    json_t *whole = json_loads(answer, 0, NULL);
    LocalFree(answer);
    if (!whole)
        *ret_error = ERROR_INVALID_DATA;
    return whole;
}

/* Returns a field, and releases the object, which may be NULL. */
static json_t *take_field(json_t *object, const char *key)
{
    json_t *field = json_incref(json_object_get(object, key));
    json_decref(object);
    return field;
}

json_t *fetch_forecast(HCLUSTER cluster, DWORD timeout_ms, DWORD *ret_error)
{
    char *answer = NULL;
    const DWORD r = ClusportGetForecast(cluster, timeout_ms, &answer);
    return parse_answer(r, answer, ret_error);
}

json_t *fetch_preview(HANDLE object, CLUSPORT_REQUEST request, HNODE node, DWORD *ret_error)
{
    char *answer = NULL;
    const DWORD r = ClusportPreviewRequest(object, request, node, &answer);
    return take_field(parse_answer(r, answer, ret_error), "actions");
}

DWORD fetch_history_text(HCLUSTER cluster, CLUSPORT_INCIDENT_FILTER filter, const char *name,
                         char **ret)
{
    WCHAR *wide = wide_from_text(name);
    filter.cbSize = sizeof(filter);
    filter.pszName = wide;
    const DWORD r = ClusportGetIncidents(cluster, &filter, ret);
    free(wide);
    return r;
}

json_t *fetch_history(HCLUSTER cluster, CLUSPORT_INCIDENT_FILTER filter, const char *name,
                      DWORD *ret_error)
{
    char *answer = NULL;
    const DWORD r = fetch_history_text(cluster, filter, name, &answer);
    return parse_answer(r, answer, ret_error);
}

json_t *fetch_incidents(HCLUSTER cluster, CLUSPORT_INCIDENT_FILTER filter, const char *name,
                        DWORD *ret_error)
{
    return take_field(fetch_history(cluster, filter, name, ret_error), "incidents");
}
