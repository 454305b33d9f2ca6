/* SPDX-License-Identifier: MIT */
#ifndef CLI_SESSION_ANSWER_H
#define CLI_SESSION_ANSWER_H

#include <clusport.h>
#include <jansson.h>

/* These functions fetch the library's answers in JSON, and print nothing. clusport.h describes the
 * answers. On failure the result is NULL, and *ret_error is set. */

/* The lists "groups" and "health" of a forecast may be folded: folded.h. */
json_t *fetch_forecast(HCLUSTER cluster, DWORD timeout_ms, DWORD *ret_error);
/* Returns the stored forecast, or NULL. A single machine may leave out its "groups". */
json_t *fetch_brief_forecast(HCLUSTER cluster);
json_t *unfold_forecast(json_t *forecast); /* returns its argument, which may be NULL */
/* `node` may be NULL. */
json_t *fetch_preview(HANDLE object, CLUSPORT_REQUEST request, HNODE node, DWORD *ret_error);
json_t *fetch_change_preview(HANDLE object, CLUSPORT_CHANGE change, DWORD *ret_error);
/* Returns an object with "incidents" and "gaps". It also has "outages", unless the filter has an id
 * or CLUSPORT_INCIDENTS_NODES. `name` replaces filter.pszName, and may be NULL. */
json_t *fetch_history(HCLUSTER cluster, CLUSPORT_INCIDENT_FILTER filter, const char *name,
                      DWORD *ret_error);
/* Sets *ret to the same object as a malloc'ed string. Returns a Win32 code. */
DWORD fetch_history_text(HCLUSTER cluster, CLUSPORT_INCIDENT_FILTER filter, const char *name,
                         char **ret);
/* Works as fetch_history(), and returns only the array of incidents. */
json_t *fetch_incidents(HCLUSTER cluster, CLUSPORT_INCIDENT_FILTER filter, const char *name,
                        DWORD *ret_error);
/* Returns the incident without its steps. The result is also NULL if it is no longer kept. */
json_t *fetch_incident_by_id(HCLUSTER cluster, json_int_t id, DWORD *ret_error);
/* Returns the state of the nodes' journals, or JSON null if the service does not tell. */
json_t *fetch_journal_status(HCLUSTER cluster);
/* Returns the gap in the history that has not ended, or NULL if this node's view is up to date. */
const json_t *find_open_gap(const json_t *gaps);

#endif
