/* SPDX-License-Identifier: MIT */
#include "cli/serve/metrics_cluster.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <clusport.h>
#include <jansson.h>

#include "base/macro.h"
#include "cli/serve/metrics_deleted.h"
#include "cli/serve/metrics_events.h"
#include "cli/serve/metrics_incidents.h"
#include "cli/session/connection.h"
#include "cli/status/cluster_status.h"
#include "cli/text/names.h"
#include "cli/text/text.h"

/* This file reads the cluster's states from the service, and writes them as metrics. */

/* Each object has one of a few values of a label, such as its state. */
struct metric_choice {
    const char *label;
    const char *(*read)(const struct status_row *row);
    const char *const *values;
    size_t count;
};

static const char *read_row_state(const struct status_row *row)
{
    return row->state;
}

static const char *read_row_health(const struct status_row *row)
{
    return row->health;
}

/* Returns the index of the value, or `count`. Neighbours mostly have the same one. */
static size_t find_choice(const struct metric_choice *c, const char *value, size_t previous)
{
    if (previous < c->count && strcmp(c->values[previous], value) == 0)
        return previous;
    size_t k = 0;
    while (k < c->count && strcmp(c->values[k], value) != 0)
        k++;
    return k;
}

/* Writes a sample for each object and value: 1 for its current value, 0 for the others. */
static void put_choice_samples(const struct metrics_page *p, const char *metric,
                               const struct labelled_rows *l, const struct metric_choice *choice)
{
    _cleanup_free_ size_t *chosen = or_exit(calloc(l->rows.count + 1, sizeof(*chosen)));
    for (size_t i = 0, k = 0; i < l->rows.count; i++)
        chosen[i] = k = find_choice(choice, choice->read(&l->rows.items[i]), k);
    for (size_t k = 0; k < choice->count; k++) {
        const struct metrics_column c =
            metrics_column_make(p, metric, l, choice->label, choice->values[k]);
        for (size_t i = 0; i < l->rows.count; i++)
            metrics_put_row(&c, &l->rows.items[i], chosen[i] == k);
    }
}

static void put_state_metrics(const struct metrics_page *p, const char *object,
                              const struct labelled_rows *l)
{
    _cleanup_free_ char *metric = join_two("clusport_", object, "_state");
    _cleanup_free_ char *help = join_two("Whether the ", object, " is in the state.");
    const char *names[ClusterResourceOfflinePending + 1];
    struct metric_choice states = {"state", read_row_state, names};
    for (DWORD state = 0; state < ARRAY_SIZE(names); state++)
        if (strcmp(state_name(object, state), "Unknown") != 0)
            names[states.count++] = state_name(object, state);
    metrics_put_header(p, metric, "gauge", help);
    put_choice_samples(p, metric, l, &states);
}

static void put_health_metrics(const struct metrics_page *p, const struct labelled_rows *l)
{
    static const char *const values[] = {"whole", "degraded", "down", "offline", "unknown"};
    static const struct metric_choice health = {"health", read_row_health, values,
                                                ARRAY_SIZE(values)};
    metrics_put_header(p, "clusport_group_health", "gauge", "Whether the group has this health.");
    put_choice_samples(p, "clusport_group_health", l, &health);
}

static void put_group_metrics(const struct metrics_page *p, const struct labelled_rows *l)
{
    put_state_metrics(p, "group", l);
    put_health_metrics(p, l);
    metrics_put_header(p, "clusport_group_owner", "gauge",
                       "The node that has the group: always 1.");
    STATUS_FOREACH (row, l->rows)
        metrics_put_sample(p, "clusport_group_owner", 1, "group", row->name, "node", row->owner,
                           NULL);
    const struct metrics_column wanted =
        metrics_column_make(p, "clusport_group_wanted_online", l, NULL, NULL);
    metrics_put_header(p, wanted.name, "gauge",
                       "Whether the group should be online (PersistentState).");
    STATUS_FOREACH (row, l->rows) {
        if (row->is_wanted != NOT_KNOWN)
            metrics_put_row(&wanted, row, row->is_wanted == KNOWN_TRUE);
    }
}

static void put_risk_metrics(const struct metrics_page *p, const struct cluster_status *s)
{
    metrics_put_header(p, "clusport_forecast_current", "gauge",
                       "Whether the failover forecast is current, and not outdated or unknown.");
    if (s->has_forecast)
        metrics_put_sample(p, "clusport_forecast_current",
                           json_has_text(s->forecast, "state", "current"), NULL);
    metrics_put_header(p, "clusport_group_at_risk", "gauge",
                       "Whether the group would not survive the loss of its node.");
    STATUS_FOREACH (row, s->groups) {
        if (row->is_at_risk != NOT_KNOWN)
            metrics_put_sample(p, "clusport_group_at_risk", row->is_at_risk == KNOWN_TRUE, "group",
                               row->name, NULL);
    }
}

static void put_condition_metrics(const struct metrics_page *p, const json_t *problems)
{
    metrics_put_header(p, "clusport_condition", "gauge", "A condition of a problem: always 1.");
    JSON_FOREACH (problem, problems) {
        JSON_FOREACH (c, json_object_get(problem, "conditions"))
            metrics_put_sample(p, "clusport_condition", 1, "key", json_text_field(problem, "key"),
                               "kind", json_text_field(c, "kind"), "node",
                               json_text_field(c, "node"), "subject", json_text_field(c, "subject"),
                               "lasting", json_text_field(c, "lasting"), NULL);
    }
}

static void put_problem_metrics(const struct metrics_page *p, const struct cluster_status *s)
{
    const json_t *problems = s->problems;
    metrics_put_header(p, "clusport_problems", "gauge", "The number of problems.");
    metrics_put_sample(p, "clusport_problems", (double)json_array_size(problems), NULL);
    metrics_put_header(p, "clusport_problem", "gauge", "Something that is wrong now: always 1.");
    JSON_FOREACH (each, problems)
        metrics_put_sample(p, "clusport_problem", 1, "key", json_text_field(each, "key"), "kind",
                           json_text_field(each, "kind"), "severity",
                           json_text_field(each, "severity"), "lasting",
                           json_text_field(each, "lasting"), "urgent",
                           json_is_set(each, "urgent") ? "true" : "false", NULL);
    metrics_put_header(p, "clusport_problem_group", "gauge",
                       "A problem's effect on a group: always 1.");
    JSON_FOREACH (each, s->is_stale ? NULL : problems) {
        JSON_FOREACH (o, json_object_get(each, "affects")) {
            if (json_has_text(o, "type", "group"))
                metrics_put_sample(
                    p, "clusport_problem_group", 1, "key", json_text_field(each, "key"), "group",
                    json_text_field(o, "name"), "effect", json_text_field(o, "effect"), NULL);
        }
    }
}

static void put_resource_metrics(const struct metrics_page *p, const struct status_rows *rows)
{
    _cleanup_(labelled_rows_fini) struct labelled_rows l = labelled_rows_make(rows, "resource");
    put_state_metrics(p, "resource", &l);
    metrics_put_failures(p, &l);
    const struct metrics_column checks =
        metrics_column_make(p, "clusport_resource_last_check_timestamp_seconds", &l, NULL, NULL);
    metrics_put_header(p, checks.name, "gauge", "When the resource was last checked.");
    STATUS_FOREACH (row, *rows) {
        if (row->last_check_ms > 0)
            metrics_put_row(&checks, row, (double)row->last_check_ms / 1000);
    }
}

/* Writes a sample for each promoted instance and none for the others, as clusport_group_owner does
 * for nodes. */
static void put_promoted(const struct metrics_page *p, const struct status_rows *rows)
{
    metrics_put_header(p, "clusport_resource_promoted", "gauge",
                       "The node where an instance of a promotable clone is promoted: always 1.");
    STATUS_FOREACH (row, *rows) {
        if (row->status_information & CLUSPORT_STATUS_PROMOTED)
            metrics_put_sample(p, "clusport_resource_promoted", 1, "resource", row->name, "group",
                               row->parent, "node", row->owner, NULL);
    }
}

static void put_port_metrics(const struct metrics_page *p, HCLUSTER cluster)
{
    static const char *const metrics[][3] = {
        {"clusport_port_lag_changes", "gauge", "Changes that the program has not read yet."},
        {"clusport_port_delivered_total", "counter", "Notifications that the program got."},
        {"clusport_port_lost_total", "counter",
         "Changes that were gone before the program read them."}};
    const bool is_local = !is_reached_by_tcp(cluster);
    CLUSPORT_PORT *ports;
    DWORD count;
    if (ClusportListPorts(cluster, &ports, &count) != ERROR_SUCCESS)
        return;
    for (size_t m = 0; m < ARRAY_SIZE(metrics); m++) {
        metrics_put_header(p, metrics[m][0], metrics[m][1], metrics[m][2]);
        for (DWORD i = 0; i < count; i++) {
            if (is_local &&
                ports[i].dwPid == (DWORD)getpid()) /* the ports of streams are short-lived */
                continue;
            const ULONGLONG values[] = {ports[i].ullLag, ports[i].ullDelivered, ports[i].ullLost};
            char pid[16], id[24];
            snprintf(pid, sizeof(pid), "%u", (unsigned)ports[i].dwPid);
            snprintf(id, sizeof(id), "%llu", (unsigned long long)ports[i].ullId);
            metrics_put_sample(p, metrics[m][0], (double)values[m], "program", ports[i].pszProgram,
                               "pid", pid, "port", id, NULL);
        }
    }
    ClusportFreePorts(ports);
}

static void put_status_metrics(const struct metrics_page *p, HCLUSTER cluster,
                               const struct cluster_status *s)
{
    _cleanup_(labelled_rows_fini) struct labelled_rows nodes =
        labelled_rows_make(&s->nodes, "node");
    _cleanup_(labelled_rows_fini) struct labelled_rows groups =
        labelled_rows_make(&s->groups, "group");
    metrics_put_header(p, "clusport_revision", "gauge", "The number of the cluster's last change.");
    metrics_put_sample(p, "clusport_revision", (double)s->revision, NULL);
    if (s->has_quorum != NOT_KNOWN) {
        metrics_put_header(p, "clusport_quorate", "gauge", "Whether this node has quorum.");
        metrics_put_sample(p, "clusport_quorate", s->has_quorum == KNOWN_TRUE, NULL);
    }
    metrics_put_header(p, "clusport_stale", "gauge",
                       "Whether this node knows only the last states; then they are omitted.");
    metrics_put_sample(p, "clusport_stale", *s->stale_reason != 0, NULL);
    metrics_put_header(p, "clusport_maintenance", "gauge",
                       "Whether the whole cluster is in maintenance mode.");
    metrics_put_sample(p, "clusport_maintenance", s->is_in_maintenance == KNOWN_TRUE, NULL);
    put_problem_metrics(p, s);
    put_condition_metrics(p, s->problems);
    if (!s->is_stale) {
        put_state_metrics(p, "node", &nodes);
        metrics_put_outages(p, cluster, &s->nodes);
        put_group_metrics(p, &groups);
        put_risk_metrics(p, s);
        put_resource_metrics(p, &s->resources);
        put_promoted(p, &s->resources);
    }
    metrics_put_incidents(p, cluster, s, &groups);
    metrics_put_fencings(p, &s->nodes);
    put_port_metrics(p, cluster);
}

void metrics_put_up(const struct metrics_page *p, bool is_up)
{
    metrics_put_header(p, "clusport_up", "gauge", "Whether the cluster service answers.");
    metrics_put_sample(p, "clusport_up", is_up, NULL);
}

void metrics_put_cluster(const struct metrics_page *p)
{
    DWORD error;
    metrics_deleted_begin(p);
    HCLUSTER cluster = OpenCluster(NULL);
    struct cluster_status *status = cluster ? cluster_status(cluster, &error) : NULL;
    metrics_put_up(p, status != NULL);
    if (status)
        put_status_metrics(p, cluster, status);
    status_free(status);
    CloseCluster(cluster);
    metrics_deleted_end(p);
}
