/* SPDX-License-Identifier: MIT */
#include "cli/serve/metrics_cluster.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <clusport.h>
#include <jansson.h>

#include "base/macro.h"
#include "cli/objects/properties.h"
#include "cli/serve/metrics_deleted.h"
#include "cli/serve/metrics_events.h"
#include "cli/serve/metrics_incidents.h"
#include "cli/session/connection.h"
#include "cli/status/cluster_status.h"
#include "cli/status/risks.h"
#include "cli/text/names.h"
#include "cli/text/text.h"

/* This file reads the cluster's states from the service, and writes them as metrics. */

/* Returns a property of the object in a row of the status, or -1 if it is unknown. */
static json_int_t number_of_row(const json_t *by_id, const json_t *row, const char *key)
{
    const json_t *value = json_object_get(json_object_get(by_id, json_text_field(row, "id")), key);
    return value ? json_integer_value(value) : -1;
}

/* Writes a sample for each object and state: 1 for the current state, 0 for the others. */
static void put_state_metrics(const struct metrics_page *p, const char *object, const json_t *rows)
{
    char *metric = join_two("clusport_", object, "_state"),
         *help = join_two("Whether the ", object, " is in the state.");
    size_t i;
    json_t *row;
    metrics_put_header(p, metric, "gauge", help);
    for (DWORD state = 0; state <= ClusterResourceOfflinePending; state++) {
        const char *name = state_name(object, state);
        if (strcmp(name, "Unknown") == 0)
            continue;
        json_array_foreach (rows, i, row)
            metrics_put_sample(p, metric, strcmp(json_text_field(row, "state"), name) == 0, object,
                               json_text_field(row, "name"), "group", json_text_field(row, "group"),
                               "state", name, NULL);
    }
    free(help);
    free(metric);
}

static void put_health_metrics(const struct metrics_page *p, const json_t *rows)
{
    static const char *const values[] = {"whole", "degraded", "down", "offline", "unknown"};
    size_t i;
    json_t *row;
    metrics_put_header(p, "clusport_group_health", "gauge", "Whether the group has this health.");
    for (size_t k = 0; k < ARRAY_SIZE(values); k++)
        json_array_foreach (rows, i, row)
            metrics_put_sample(p, "clusport_group_health", group_has_health(row, values[k]),
                               "group", json_text_field(row, "name"), "health", values[k], NULL);
}

static void put_group_metrics(const struct metrics_page *p, const json_t *properties,
                              const json_t *rows)
{
    size_t i;
    json_t *row;
    put_state_metrics(p, "group", rows);
    put_health_metrics(p, rows);
    metrics_put_header(p, "clusport_group_owner", "gauge",
                       "The node that has the group: always 1.");
    json_array_foreach (rows, i, row)
        metrics_put_sample(p, "clusport_group_owner", 1, "group", json_text_field(row, "name"),
                           "node", json_text_field(row, "owner"), NULL);
    metrics_put_header(p, "clusport_group_wanted_online", "gauge",
                       "Whether the group should be online (PersistentState).");
    json_array_foreach (rows, i, row) {
        json_int_t wanted = number_of_row(properties, row, "PersistentState");
        if (wanted >= 0)
            metrics_put_sample(p, "clusport_group_wanted_online", (double)wanted, "group",
                               json_text_field(row, "name"), NULL);
    }
}

static void put_risk_metrics(const struct metrics_page *p, const json_t *status)
{
    size_t i;
    json_t *row;
    metrics_put_header(p, "clusport_forecast_current", "gauge",
                       "Whether the failover forecast is current, and not outdated or unknown.");
    if (json_object_get(status, "forecast"))
        metrics_put_sample(p, "clusport_forecast_current", !status_has_doubtful_forecast(status),
                           NULL);
    metrics_put_header(p, "clusport_group_at_risk", "gauge",
                       "Whether the group would not survive the loss of its node.");
    json_array_foreach (json_object_get(status, "groups"), i, row) {
        const json_t *at_risk = json_object_get(row, "at_risk");
        if (json_is_boolean(at_risk))
            metrics_put_sample(p, "clusport_group_at_risk", json_is_true(at_risk), "group",
                               json_text_field(row, "name"), NULL);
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

static void put_problem_metrics(const struct metrics_page *p, const json_t *status)
{
    const json_t *problems = json_object_get(status, "problems");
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
    JSON_FOREACH (each, json_is_set(status, "stale") ? NULL : problems) {
        JSON_FOREACH (o, json_object_get(each, "affects")) {
            if (json_has_text(o, "type", "group"))
                metrics_put_sample(
                    p, "clusport_problem_group", 1, "key", json_text_field(each, "key"), "group",
                    json_text_field(o, "name"), "effect", json_text_field(o, "effect"), NULL);
        }
    }
}

static void put_resource_metrics(const struct metrics_page *p, const json_t *properties,
                                 const json_t *rows)
{
    size_t i;
    json_t *row;
    put_state_metrics(p, "resource", rows);
    metrics_put_failures(p, rows);
    metrics_put_header(p, "clusport_resource_last_check_timestamp_seconds", "gauge",
                       "When the resource was last checked.");
    json_array_foreach (rows, i, row) {
        json_int_t checked_ms = number_of_row(properties, row, "LastCheck");
        if (checked_ms > 0)
            metrics_put_sample(p, "clusport_resource_last_check_timestamp_seconds",
                               (double)checked_ms / 1000, "resource", json_text_field(row, "name"),
                               "group", json_text_field(row, "group"), NULL);
    }
}

/* Writes a sample for each promoted instance and none for the others, as clusport_group_owner does
 * for nodes. */
static void put_promoted(const struct metrics_page *p, const json_t *properties, const json_t *rows)
{
    size_t i;
    json_t *row;
    metrics_put_header(p, "clusport_resource_promoted", "gauge",
                       "The node where an instance of a promotable clone is promoted: always 1.");
    json_array_foreach (rows, i, row) {
        const json_int_t status = number_of_row(properties, row, "StatusInformation");
        if (status > 0 && status & (json_int_t)CLUSPORT_STATUS_PROMOTED)
            metrics_put_sample(p, "clusport_resource_promoted", 1, "resource",
                               json_text_field(row, "name"), "group", json_text_field(row, "group"),
                               "node", json_text_field(row, "owner"), NULL);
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

static void put_status_metrics(const struct metrics_page *p, HCLUSTER cluster, const json_t *status)
{
    const json_t *quorate = json_object_get(status, "quorate");
    metrics_put_header(p, "clusport_revision", "gauge", "The number of the cluster's last change.");
    metrics_put_sample(p, "clusport_revision",
                       (double)json_integer_value(json_object_get(status, "revision")), NULL);
    if (json_is_boolean(quorate)) {
        metrics_put_header(p, "clusport_quorate", "gauge", "Whether this node has quorum.");
        metrics_put_sample(p, "clusport_quorate", json_is_true(quorate), NULL);
    }
    const bool is_stale = json_is_true(json_object_get(status, "stale"));
    metrics_put_header(p, "clusport_stale", "gauge",
                       "Whether this node knows only the last states; then they are omitted.");
    metrics_put_sample(p, "clusport_stale", is_stale, NULL);
    metrics_put_header(p, "clusport_maintenance", "gauge",
                       "Whether the whole cluster is in maintenance mode.");
    metrics_put_sample(p, "clusport_maintenance",
                       json_is_true(json_object_get(status, "maintenance")), NULL);
    put_problem_metrics(p, status);
    put_condition_metrics(p, json_object_get(status, "problems"));
    if (!is_stale) {
        json_auto_t *properties = read_status_properties(cluster);
        put_state_metrics(p, "node", json_object_get(status, "nodes"));
        metrics_put_outages(p, cluster, json_object_get(status, "nodes"));
        put_group_metrics(p, properties, json_object_get(status, "groups"));
        put_risk_metrics(p, status);
        put_resource_metrics(p, properties, json_object_get(status, "resources"));
        put_promoted(p, properties, json_object_get(status, "resources"));
    }
    metrics_put_incidents(p, cluster, json_object_get(status, "groups"), is_stale);
    metrics_put_fencings(p, json_object_get(status, "nodes"));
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
    json_t *status = cluster ? cluster_status(cluster, &error) : NULL;
    metrics_put_up(p, status != NULL);
    if (status)
        put_status_metrics(p, cluster, status);
    json_decref(status);
    CloseCluster(cluster);
    metrics_deleted_end(p);
}
