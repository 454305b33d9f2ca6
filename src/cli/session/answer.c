/* SPDX-License-Identifier: MIT */
#include "cli/session/answer.h"

#include <stdlib.h>
#include <string.h>

#include "base/json_text.h"
#include "cli/session/folded.h"
#include "cli/session/reconstruction.h"
#include "cli/text/text.h"
#include "cli/text/times.h"
#include "cli/text/utf8.h"

/* Parses and frees the answer of a call that has returned `error`. */
static json_t *parse_answer(DWORD error, char *answer, DWORD *ret_error)
{
    if (error != ERROR_SUCCESS) {
        *ret_error = error;
        return NULL;
    }
    json_t *whole = NULL; /* json_loads() takes three times as long */
    json_text_parse(answer, strlen(answer), NULL, &whole);
    LocalFree(answer);
    if (!whole)
        *ret_error = ERROR_INVALID_DATA;
    drop_live_advice(whole);
    return whole;
}

/* Returns a field, and releases the object, which may be NULL. */
static json_t *take_field(json_t *object, const char *key)
{
    json_t *field = json_incref(json_object_get(object, key));
    json_decref(object);
    return field;
}

json_t *fetch_incident_by_id(HCLUSTER cluster, json_int_t id, DWORD *ret_error)
{
    const CLUSPORT_INCIDENT_FILTER filter = {.ullId = (ULONGLONG)id};
    json_auto_t *found = id > 0 ? fetch_incidents(cluster, filter, NULL, ret_error) : NULL;
    return json_incref(json_array_get(found, 0));
}

json_t *fetch_journal_status(HCLUSTER cluster)
{
    json_t *journals = NULL;
    char *text = NULL;
    DWORD size = 4096, r = ERROR_MORE_DATA;
    while (r == ERROR_MORE_DATA) { /* the text may grow between two calls */
        free(text);
        text = or_exit(malloc(size));
        r = ClusportGetJournalStatus(cluster, text, &size);
        if (r == ERROR_SUCCESS) {
            journals = json_loads(text, 0, NULL);
            break;
        }
    }
    free(text);
    return journals ? journals : json_null();
}

static void unfold_forecast_list(json_t *forecast, const char *key)
{
    const json_t *folded = json_object_get(forecast, key);
    if (!folded)
        return;
    json_t *plain = or_exit(json_array());
    JSON_FOREACH (entry, folded) {
        for (size_t i = 0, count = json_fold_count(entry); i < count; i++) {
            json_t *one = or_exit(json_copy(entry));
            json_put(one, "name", json_incref(json_fold_get(entry, "name", i)));
            json_put(one, "id", json_incref(json_fold_get(entry, "id", i)));
            json_push(plain, one);
        }
    }
    json_put(forecast, key, plain);
}

json_t *unfold_forecast(json_t *forecast)
{
    unfold_forecast_list(forecast, "groups");
    unfold_forecast_list(forecast, "health");
    return forecast;
}

json_t *fetch_forecast(HCLUSTER cluster, DWORD timeout_ms, DWORD *ret_error)
{
    char *answer = NULL;
    const DWORD r = ClusportGetForecastEx(cluster, timeout_ms, CLUSPORT_FORECAST_FOLDED, &answer);
    return parse_answer(r, answer, ret_error);
}

json_t *fetch_brief_forecast(HCLUSTER cluster)
{
    char *answer = NULL;
    DWORD r = ClusportGetForecastEx(
        cluster, 0, CLUSPORT_FORECAST_FOLDED | CLUSPORT_FORECAST_NO_SINGLE_GROUPS, &answer);
    return parse_answer(r, answer, &r);
}

json_t *fetch_preview(HANDLE object, CLUSPORT_REQUEST request, HNODE node, DWORD *ret_error)
{
    char *answer = NULL;
    const DWORD r = ClusportPreviewRequest(object, request, node, &answer);
    return parse_answer(r, answer, ret_error);
}

json_t *fetch_change_preview(HANDLE object, CLUSPORT_CHANGE change, DWORD *ret_error)
{
    char *answer = NULL;
    change.cbSize = sizeof(change);
    const DWORD r = ClusportPreviewChange(object, &change, &answer);
    return parse_answer(r, answer, ret_error);
}

static DWORD ask_for_incidents(HCLUSTER cluster, CLUSPORT_INCIDENT_FILTER filter, const char *name,
                               char **ret)
{
    WCHAR *wide = wide_from_text(name);
    filter.cbSize = sizeof(filter);
    filter.pszName = wide;
    const DWORD r = ClusportGetIncidents(cluster, &filter, ret);
    free(wide);
    return r;
}

/* Cuts an answer after its incidents, and returns its gaps. Within a string the quotes of the key
 * would be escaped. */
static json_t *cut_off_gaps(char *answer)
{
    static const char key[] = ",\"gaps\":";
    char *found = strstr(answer, key);
    json_t *gaps = found ? json_loads(found + strlen(key), JSON_DISABLE_EOF_CHECK, NULL) : NULL;
    if (gaps)
        *found = '\0';
    return gaps;
}

const json_t *find_open_gap(const json_t *gaps)
{
    const json_t *last = json_array_get(gaps, json_array_size(gaps) - 1);
    return json_is_null(json_object_get(last, "ended")) ? last : NULL;
}

/* The incidents stay text: parsed, 10,000 of them would take ten times the memory, and several
 * times as long as the search. */
DWORD fetch_history_text(HCLUSTER cluster, CLUSPORT_INCIDENT_FILTER filter, const char *name,
                         char **ret)
{
    const bool has_outages = !(filter.dwFlags & CLUSPORT_INCIDENTS_NODES) && filter.ullId == 0;
    char *incidents = NULL, *outages = NULL;
    DWORD r = ask_for_incidents(cluster, filter, name, &incidents);
    filter.dwFlags |= CLUSPORT_INCIDENTS_NODES;
    if (r == ERROR_SUCCESS && has_outages)
        r = ask_for_incidents(cluster, filter, name, &outages);
    json_auto_t *gaps = incidents ? cut_off_gaps(incidents) : NULL;
    json_auto_t *same_gaps = outages ? cut_off_gaps(outages) : NULL;
    if (r == ERROR_SUCCESS && (!gaps || (outages && !same_gaps)))
        r = ERROR_INVALID_DATA;
    if (r == ERROR_SUCCESS) {
        char *gap_text = or_exit(json_dumps(gaps, JSON_COMPACT));
        *ret = formatted_text("%s%s%s,\"gaps\":%s}", incidents, outages ? ",\"outages\":" : "",
                              outages ? outages + strlen("{\"incidents\":") : "", gap_text);
        free(gap_text);
    }
    LocalFree(outages);
    LocalFree(incidents);
    return r;
}

json_t *fetch_history(HCLUSTER cluster, CLUSPORT_INCIDENT_FILTER filter, const char *name,
                      DWORD *ret_error)
{
    char *text = NULL;
    const DWORD r = fetch_history_text(cluster, filter, name, &text);
    json_t *history = NULL;
    if (text) /* json_loads() takes three times as long */
        json_text_parse(text, strlen(text), NULL, &history);
    free(text);
    if (!history)
        *ret_error = r != ERROR_SUCCESS ? r : ERROR_INVALID_DATA;
    drop_live_advice(history);
    return history;
}

json_t *fetch_incidents(HCLUSTER cluster, CLUSPORT_INCIDENT_FILTER filter, const char *name,
                        DWORD *ret_error)
{
    char *answer = NULL;
    const DWORD r = ask_for_incidents(cluster, filter, name, &answer);
    return take_field(parse_answer(r, answer, ret_error), "incidents");
}
