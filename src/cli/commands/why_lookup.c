/* SPDX-License-Identifier: MIT */
#include "cli/commands/why_lookup.h"

#include <string.h>

#include "cli/answer.h"
#include "cli/object.h"
#include "cli/quantity.h"
#include "cli/text.h"
#include "cli/times.h"

#define NS_PER_MS 1000000
#define SLACK_MS 1000
#define SHUTDOWN_MS 600000 /* groups may leave this long before their node shuts down */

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

/* A number is the id of an incident if there is one. A group comes before a node of the same name. */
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

static bool has_same_field(const json_t *a, const json_t *b, const char *key)
{
    return json_equal(json_object_get(a, key), json_object_get(b, key));
}

static bool is_related_incident(const struct explanation *e, const json_t *other)
{
    if (!e->is_about_node)
        return !has_same_field(e->incident, other, "id");
    const char *cause = json_text_field(other, "cause");
    return strcmp(json_text_field(other, "from"), json_text_field(e->incident, "node")) == 0 &&
           (has_same_field(e->incident, other, "cause") || strcmp(cause, "node-lost") == 0 ||
            strcmp(cause, "fenced") == 0 || strcmp(cause, "quorum-lost") == 0);
}

/* Returns a filter for the incidents that have the same cause as this one, or that overlap this outage. */
static CLUSPORT_INCIDENT_FILTER filter_for_related(const struct explanation *e)
{
    const json_t *incident = e->incident;
    if (!e->is_about_node)
        return (CLUSPORT_INCIDENT_FILTER){.dwFlags = CLUSPORT_INCIDENTS_SAME_CAUSE,
                                          .ullId =
                                              (ULONGLONG)json_number_field(incident, "cause_id")};
    const bool is_shutdown = strcmp(json_text_field(incident, "cause"), "standby") == 0;
    int64_t began_ms = 0, ended_ms = 0;
    parse_json_time(json_text_field(incident, "began"), &began_ms);
    const bool has_ended = parse_json_time(json_text_field(incident, "ended"), &ended_ms);
    return (CLUSPORT_INCIDENT_FILTER){
        .llSince = (began_ms - (is_shutdown ? SHUTDOWN_MS : SLACK_MS)) * NS_PER_MS,
        .llUntil = has_ended ? (ended_ms + SLACK_MS) * NS_PER_MS : 0};
}

DWORD explanation_read(struct explanation *e, HCLUSTER cluster, const char *subject)
{
    *e = (struct explanation){.related = or_exit(json_array())};
    DWORD r = read_incident_of(e, cluster, subject);
    if (r != ERROR_SUCCESS || !e->incident)
        return r;
    const char *node = e->is_about_node ? json_text_field(e->incident, "node") : NULL;
    json_t *candidates = fetch_incidents(cluster, filter_for_related(e), node, &r), *other;
    size_t i;
    json_array_foreach(candidates, i, other)
    {
        if (is_related_incident(e, other))
            json_array_append(e->related, other);
    }
    json_decref(candidates);
    return r;
}

void explanation_fini(struct explanation *e)
{
    json_decref(e->incident);
    json_decref(e->related);
}
