/* SPDX-License-Identifier: MIT */
#include "cli/why/lookup.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "cli/objects/object.h"
#include "cli/objects/reading.h"
#include "cli/session/answer.h"
#include "cli/status/risks.h"
#include "cli/text/quantity.h"
#include "cli/text/text.h"
#include "cli/text/times.h"
#include "cli/why/names.h"

#define FORECAST_WAIT_MS 2000

/* Sets e->incident to the newest match, if there is one. */
static DWORD read_newest_incident(struct explanation *e, HCLUSTER cluster, DWORD flags, uint64_t id,
                                  const char *name)
{
    const CLUSPORT_INCIDENT_FILTER filter = {
        .dwFlags = flags | CLUSPORT_INCIDENTS_STEPS, .ullId = id, .dwNewest = 1};
    DWORD error = ERROR_SUCCESS;
    json_t *found = fetch_incidents(cluster, filter, name, &error);
    e->incident = json_incref(json_array_get(found, 0));
    json_decref(found);
    return error;
}

static bool has_cluster_object(HCLUSTER cluster, enum cli_object_type type, const char *name)
{
    _cleanup_object_ struct cli_object o = cli_object_find(cluster, type, name);
    return o.handle;
}

/* A number is the id of an incident if there is one. A group comes before a node of the same
 * name. */
static DWORD read_incident_of(struct explanation *e, HCLUSTER cluster, const char *subject)
{
    uint64_t id;
    DWORD r = ERROR_SUCCESS;
    if (subject && parse_unsigned(subject, &id) && id > 0) {
        r = read_newest_incident(e, cluster, 0, id, NULL);
        if (r != ERROR_SUCCESS || e->incident)
            return r;
    } else if (subject && !has_cluster_object(cluster, CLI_GROUP, subject)) {
        r = read_newest_incident(e, cluster, CLUSPORT_INCIDENTS_NODES, 0, subject);
        e->is_about_node = e->incident || has_cluster_object(cluster, CLI_NODE, subject);
        if (r != ERROR_SUCCESS || e->is_about_node)
            return r;
    }
    return read_newest_incident(e, cluster, 0, 0, subject);
}

/* ---- the incidents around it ---- */

static DWORD read_affected_incidents(struct explanation *e, HCLUSTER cluster)
{
    const json_t *ids = json_object_get(e->incident, "affected");
    DWORD r = ERROR_SUCCESS;
    for (size_t i = 0; i < json_array_size(ids) && r == ERROR_SUCCESS; i++) {
        json_t *incident =
            fetch_incident_by_id(cluster, json_integer_value(json_array_get(ids, i)), &r);
        if (incident)
            json_array_append_new(e->related, incident);
    }
    return r;
}

static DWORD read_same_cause(struct explanation *e, HCLUSTER cluster)
{
    const CLUSPORT_INCIDENT_FILTER filter = {
        .dwFlags = CLUSPORT_INCIDENTS_SAME_CAUSE,
        .ullId = (ULONGLONG)json_number_field(e->incident, "cause_id")};
    DWORD r = ERROR_SUCCESS;
    json_auto_t *found = fetch_incidents(cluster, filter, NULL, &r);
    json_t *other;
    size_t i;
    json_array_foreach (found, i, other) {
        if (json_number_field(other, "id") != json_number_field(e->incident, "id"))
            json_array_append(e->related, other);
    }
    return r;
}

static DWORD read_succession(struct explanation *e, HCLUSTER cluster)
{
    DWORD r = ERROR_SUCCESS;
    int64_t began_ms = 0;
    e->earlier = fetch_incident_by_id(cluster, json_number_field(e->incident, "supersedes"), &r);
    if (r != ERROR_SUCCESS || strcmp(json_text_field(e->incident, "outcome"), "superseded") != 0)
        return r;
    parse_json_time(json_text_field(e->incident, "began"), &began_ms);
    json_auto_t *found =
        fetch_incidents(cluster, (CLUSPORT_INCIDENT_FILTER){.llSince = began_ms * NS_PER_MS},
                        json_text_field(e->incident, "group_id"), &r);
    json_t *other;
    size_t i;
    json_array_foreach (found, i, other) {
        if (!e->later &&
            json_number_field(other, "supersedes") == json_number_field(e->incident, "id"))
            e->later = json_incref(other);
    }
    return r;
}

/* ---- the present ---- */

static DWORD read_relevant_gaps(struct explanation *e, HCLUSTER cluster)
{
    const CLUSPORT_INCIDENT_FILTER endless = {
        .dwFlags = CLUSPORT_INCIDENTS_NODES, .llSince = INT64_MAX, .dwNewest = 1};
    DWORD r = ERROR_SUCCESS;
    json_auto_t *history = fetch_history(cluster, endless, NULL, &r);
    json_t *discarded =
        history && !e->incident ? fetch_discarded_gap(cluster, e->is_about_node) : NULL;
    if (discarded)
        json_array_append_new(e->gaps, discarded);
    json_array_extend(e->gaps, json_object_get(history, "gaps"));
    return r;
}

static bool has_forecast_state(const json_t *forecast, const char *state)
{
    return strcmp(json_text_field(forecast, "state"), state) == 0;
}

/* Returns whether the subject is this group, or one of its resources. */
static bool is_group_of_subject(HCLUSTER cluster, const char *group_id, const char *subject)
{
    json_auto_t *id = read_object_part(cluster, CLUSTER_OBJECT_TYPE_GROUP, subject, ClusportPartId);
    if (id)
        return strcmp(json_string_value(id), group_id) == 0;
    json_auto_t *name =
        read_object_part(cluster, CLUSTER_OBJECT_TYPE_RESOURCE, subject, ClusportPartName);
    json_auto_t *members =
        name ? read_object_part(cluster, CLUSTER_OBJECT_TYPE_GROUP, group_id, ClusportPartResources)
             : NULL;
    for (size_t i = 0; i < json_array_size(members); i++)
        if (json_equal(json_array_get(members, i), name))
            return true;
    return false;
}

/* Finds what keeps groups down: those of the subject and of an open incident, or all without a
 * subject. An error is no reason to withhold the history. */
static void read_down_groups(struct explanation *e, HCLUSTER cluster, const char *subject)
{
    const bool is_open = json_is_null(json_object_get(e->incident, "ended"));
    DWORD error;
    json_auto_t *forecast = fetch_forecast(cluster, 0, &error);
    if (has_forecast_state(forecast, "outdated")) {
        json_decref(forecast);
        forecast = fetch_forecast(cluster, FORECAST_WAIT_MS, &error);
    }
    json_t *group;
    size_t i;
    json_array_foreach (json_object_get(forecast, "groups"), i, group) {
        const char *id = json_text_field(group, "id");
        if (forecast_has_outcome(group, "down") &&
            (!subject || (is_open && strcmp(id, json_text_field(e->incident, "group_id")) == 0) ||
             is_group_of_subject(cluster, id, subject)))
            json_array_append(e->down, group);
    }
    if (forecast && !has_forecast_state(forecast, "current") &&
        (is_open || json_array_size(e->down) > 0))
        e->doubt = describe_forecast_doubt(forecast);
}

DWORD explanation_read(struct explanation *e, HCLUSTER cluster, const char *subject,
                       uint64_t outage_id)
{
    *e = (struct explanation){.is_about_node = outage_id > 0,
                              .related = or_exit(json_array()),
                              .gaps = or_exit(json_array()),
                              .down = or_exit(json_array())};
    DWORD r = outage_id > 0
                  ? read_newest_incident(e, cluster, CLUSPORT_INCIDENTS_NODES, outage_id, NULL)
                  : read_incident_of(e, cluster, subject);
    if (r == ERROR_SUCCESS && e->incident)
        r = e->is_about_node ? read_affected_incidents(e, cluster) : read_same_cause(e, cluster);
    if (r == ERROR_SUCCESS && e->incident && !e->is_about_node)
        r = read_succession(e, cluster);
    if (r == ERROR_SUCCESS)
        r = read_relevant_gaps(e, cluster);
    if (r == ERROR_SUCCESS && !e->is_about_node && !find_open_gap(e->gaps))
        read_down_groups(e, cluster, subject);
    return r;
}

void explanation_fini(struct explanation *e)
{
    json_decref(e->incident);
    json_decref(e->related);
    json_decref(e->earlier);
    json_decref(e->later);
    json_decref(e->gaps);
    json_decref(e->down);
    free(e->doubt);
}
