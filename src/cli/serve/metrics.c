/* SPDX-License-Identifier: MIT */
#include "cli/serve/metrics.h"

#include <poll.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <clusport.h>
#include <jansson.h>

#include "base/clock.h"
#include "base/macro.h"
#include "cli/cluster_status.h"
#include "cli/connection.h"
#include "cli/diagnostics.h"
#include "cli/names.h"
#include "cli/object.h"
#include "cli/outages.h"
#include "cli/risks.h"
#include "cli/text.h"

/* This file produces /metrics of `clusport serve`. It reads the states from the service for each request. A thread counts
 * all events from the start of the program. */

#define RETRY_MS 1000 /* pause between attempts to reach the service */

static pthread_t follower;
static const struct cli *command_line;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* guards the counters below */
static json_t *events;                                   /* number of events by kind */
static json_t *resources; /* by id: {"failures": ..., "restarts": ..., "failed": ...} */
static const double delay_limits[] = {0.0001, 0.001, 0.01, 0.1, 1, 10};
static uint64_t
    delays[ARRAY_SIZE(delay_limits) + 1]; /* events per bucket; the last one has no limit */
static double delay_sum;

/* ---- events ---- */

static void increment_counter(json_t *counters, const char *name)
{
    json_int_t before = json_integer_value(json_object_get(counters, name));
    if (json_object_set_new(counters, name, json_integer(before + 1)) < 0)
        or_exit(NULL);
}

static void count_resource_state(const CLUSPORT_NOTIFICATION *n)
{
    char *id = text_from_wide(n->pszObjectId);
    const char *state = state_name("resource", n->dwNewState);
    json_t *resource = json_object_get(resources, id);
    if (!resource) {
        resource = or_exit(json_object());
        json_object_set_new(resources, id, resource);
    }
    if (strcmp(state, "Failed") == 0) {
        increment_counter(resource, "failures");
        json_object_set_new(resource, "failed", json_true());
    } else if (strncmp(state, "Online", 6) == 0 && json_object_del(resource, "failed") == 0) {
        increment_counter(resource, "restarts");
    }
    free(id);
}

static void count_event(const CLUSPORT_NOTIFICATION *n, int64_t now)
{
    pthread_mutex_lock(&lock);
    increment_counter(events, n->pszKind);
    if (strcmp(n->pszKind, "resource.state") == 0) {
        count_resource_state(n);
    } else if (strcmp(n->pszKind, "resource.deleted") == 0) {
        char *id = text_from_wide(n->pszObjectId);
        json_object_del(resources, id);
        free(id);
    }
    if (n->ullRevision) {
        double delay = (double)MAX(now - n->llTime, 0) / 1e9; /* nodes' clocks differ */
        size_t i = 0;
        while (i < ARRAY_SIZE(delay_limits) && delay > delay_limits[i])
            i++;
        delays[i]++;
        delay_sum += delay;
    }
    pthread_mutex_unlock(&lock);
}

/* Counts events until the port or the program ends. */
static void count_port_events(HCHANGE port, int end)
{
    struct pollfd fds[] = {{.events = POLLIN}, {end, POLLIN, 0}};
    CLUSPORT_NOTIFICATION *n;
    DWORD r = ClusportGetFd(port, &fds[0].fd);
    while (r == ERROR_SUCCESS || r == WAIT_TIMEOUT) {
        if (r == WAIT_TIMEOUT)
            poll(fds, ARRAY_SIZE(fds), -1);
        if (fds[1].revents)
            return;
        r = ClusportGetNotification(port, 0, &n);
        if (r != ERROR_SUCCESS)
            continue;
        count_event(n, clock_now_ns(CLOCK_REALTIME));
        ClusportFreeNotification(n);
    }
}

/* Logs why a cluster cannot be opened by its name, once for each new reason. *last is the previous one. */
static void report_unreachable(HCLUSTER cluster, char **last)
{
    char *why = cluster || !command_line->name ? NULL : error_text(GetLastError());
    if (why && (!*last || strcmp(why, *last) != 0))
        cli_note(command_line, "waiting for the cluster '%s': %s", command_line->name, why);
    free(*last);
    *last = why;
}

static void *count_cluster_events(void *argument)
{
    struct pollfd end = {*(int *)argument, POLLIN, 0};
    char *reason = NULL;
    do {
        HCHANGE port;
        HCLUSTER cluster = OpenCluster(NULL);
        report_unreachable(cluster, &reason);
        if (cluster && ClusportCreatePort(cluster, NULL, 0, NULL, &port) == ERROR_SUCCESS) {
            struct outage_reports outages;
            outage_reports_start(&outages, cluster, "serve");
            count_port_events(port, end.fd);
            outage_reports_stop(&outages);
            CloseClusterNotifyPort(port);
        }
        CloseCluster(cluster);
    } while (poll(&end, 1, RETRY_MS) == 0);
    free(reason);
    return NULL;
}

bool metrics_start(const struct cli *cli, int end)
{
    static int end_fd;
    CLUSPORT_KIND kind;
    end_fd = end;
    command_line = cli;
    events = or_exit(json_object());
    resources = or_exit(json_object());
    for (DWORD i = 0; ClusportEnumKinds(i, &kind) == ERROR_SUCCESS; i++)
        json_object_set_new(events, kind.pszName, json_integer(0));
    return pthread_create(&follower, NULL, count_cluster_events, &end_fd) == 0;
}

void metrics_stop(void)
{
    pthread_join(follower, NULL);
    json_decref(events);
    json_decref(resources);
}

/* ---- text ---- */

struct metrics_page {
    FILE *out;
    bool is_openmetrics; /* otherwise Prometheus' older format */
};

/* Writes the HELP and TYPE lines. OpenMetrics names a counter without _total in them. */
static void put_metric_header(const struct metrics_page *p, const char *name, const char *type,
                              const char *help)
{
    bool is_counter = strcmp(type, "counter") == 0;
    int length = (int)(strlen(name) - (p->is_openmetrics && is_counter ? strlen("_total") : 0));
    fprintf(p->out, "# HELP %.*s %s\n# TYPE %.*s %s\n", length, name, help, length, name, type);
}

/* Writes a sample. The further arguments are pairs of a label and its value, then NULL. Labels with an empty value are
 * omitted. */
static void __attribute__((sentinel))
put_sample(const struct metrics_page *p, const char *name, double value, ...)
{
    char before = '{';
    va_list labels;
    fputs(name, p->out);
    va_start(labels, value);
    for (const char *label, *text; (label = va_arg(labels, const char *));) {
        text = va_arg(labels, const char *);
        if (!*text)
            continue;
        fprintf(p->out, "%c%s=\"", before, label);
        for (; *text; text++)
            if (*text == '\n')
                fputs("\\n", p->out);
            else
                fprintf(p->out, *text == '"' || *text == '\\' ? "\\%c" : "%c", *text);
        fputc('"', p->out);
        before = ',';
    }
    va_end(labels);
    fprintf(p->out, "%s %.15g\n", before == ',' ? "}" : "", value);
}

/* Writes a sample for each object and state: 1 for the current state, 0 for the others. */
static void put_state_metrics(const struct metrics_page *p, const char *object, const json_t *rows)
{
    char *metric = join_two("clusport_", object, "_state"),
         *help = join_two("Whether the ", object, " is in the state.");
    size_t i;
    json_t *row;
    put_metric_header(p, metric, "gauge", help);
    for (DWORD state = 0; state <= ClusterResourceOfflinePending; state++) {
        const char *name = state_name(object, state);
        if (strcmp(name, "Unknown") == 0)
            continue;
        json_array_foreach(rows, i, row)
            put_sample(p, metric, strcmp(json_text_field(row, "state"), name) == 0, object,
                       json_text_field(row, "name"), "group", json_text_field(row, "group"),
                       "state", name, NULL);
    }
    free(help);
    free(metric);
}

static void put_resource_counter(const struct metrics_page *p, const json_t *rows,
                                 const char *metric, const char *key, const char *help)
{
    size_t i;
    json_t *row;
    put_metric_header(p, metric, "counter", help);
    pthread_mutex_lock(&lock);
    json_array_foreach(rows, i, row) put_sample(
        p, metric,
        (double)json_integer_value(
            json_object_get(json_object_get(resources, json_text_field(row, "id")), key)),
        "resource", json_text_field(row, "name"), "group", json_text_field(row, "group"), NULL);
    pthread_mutex_unlock(&lock);
}

static void put_group_metrics(const struct metrics_page *p, HCLUSTER cluster, const json_t *rows)
{
    size_t i;
    json_t *row;
    put_state_metrics(p, "group", rows);
    put_metric_header(p, "clusport_group_owner", "gauge", "The node that has the group: always 1.");
    json_array_foreach(rows, i, row)
        put_sample(p, "clusport_group_owner", 1, "group", json_text_field(row, "name"), "node",
                   json_text_field(row, "owner"), NULL);
    put_metric_header(p, "clusport_group_wanted_online", "gauge",
                      "Whether the group should be online (PersistentState).");
    json_array_foreach(rows, i, row)
    {
        json_int_t wanted = read_number_property(cluster, CLI_GROUP, row, "PersistentState");
        if (wanted >= 0)
            put_sample(p, "clusport_group_wanted_online", (double)wanted, "group",
                       json_text_field(row, "name"), NULL);
    }
}

static void put_risk_metrics(const struct metrics_page *p, const json_t *status)
{
    size_t i;
    json_t *row;
    put_metric_header(p, "clusport_forecast_current", "gauge",
                      "Whether the failover forecast is current, and not outdated or unknown.");
    if (json_object_get(status, "forecast"))
        put_sample(p, "clusport_forecast_current", !status_has_doubtful_forecast(status), NULL);
    put_metric_header(p, "clusport_group_at_risk", "gauge",
                      "Whether the group would not survive the loss of its node.");
    json_array_foreach(json_object_get(status, "groups"), i, row)
    {
        const json_t *at_risk = json_object_get(row, "at_risk");
        if (json_is_boolean(at_risk))
            put_sample(p, "clusport_group_at_risk", json_is_true(at_risk), "group",
                       json_text_field(row, "name"), NULL);
    }
}

static void put_resource_metrics(const struct metrics_page *p, HCLUSTER cluster, const json_t *rows)
{
    size_t i;
    json_t *row;
    put_state_metrics(p, "resource", rows);
    put_resource_counter(p, rows, "clusport_resource_failures_total", "failures",
                         "How often the resource failed.");
    put_resource_counter(p, rows, "clusport_resource_restarts_total", "restarts",
                         "How often the resource was started again after a failure.");
    put_metric_header(p, "clusport_resource_last_check_timestamp_seconds", "gauge",
                      "When the resource was last checked.");
    json_array_foreach(rows, i, row)
    {
        json_int_t checked_ms = read_number_property(cluster, CLI_RESOURCE, row, "LastCheck");
        if (checked_ms > 0)
            put_sample(p, "clusport_resource_last_check_timestamp_seconds",
                       (double)checked_ms / 1000, "resource", json_text_field(row, "name"), "group",
                       json_text_field(row, "group"), NULL);
    }
}

/* Writes a sample for each promoted instance and none for the others, as clusport_group_owner does for nodes. */
static void put_promoted(const struct metrics_page *p, HCLUSTER cluster, const json_t *rows)
{
    size_t i;
    json_t *row;
    put_metric_header(p, "clusport_resource_promoted", "gauge",
                      "The node where an instance of a promotable clone is promoted: always 1.");
    json_array_foreach(rows, i, row)
    {
        if (strncmp(json_text_field(row, "detail"), "promoted", 8) != 0)
            continue; /* saves a query for most resources */
        const json_int_t status =
            read_number_property(cluster, CLI_RESOURCE, row, "StatusInformation");
        if (status > 0 && status & (json_int_t)CLUSPORT_STATUS_PROMOTED)
            put_sample(p, "clusport_resource_promoted", 1, "resource", json_text_field(row, "name"),
                       "group", json_text_field(row, "group"), "node",
                       json_text_field(row, "owner"), NULL);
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
        put_metric_header(p, metrics[m][0], metrics[m][1], metrics[m][2]);
        for (DWORD i = 0; i < count; i++) {
            if (is_local &&
                ports[i].dwPid == (DWORD)getpid()) /* the ports of /events are short-lived */
                continue;
            const ULONGLONG values[] = {ports[i].ullLag, ports[i].ullDelivered, ports[i].ullLost};
            char pid[16], id[24];
            snprintf(pid, sizeof(pid), "%u", (unsigned)ports[i].dwPid);
            snprintf(id, sizeof(id), "%llu", (unsigned long long)ports[i].ullId);
            put_sample(p, metrics[m][0], (double)values[m], "program", ports[i].pszProgram, "pid",
                       pid, "port", id, NULL);
        }
    }
    ClusportFreePorts(ports);
}

static void put_event_metrics(const struct metrics_page *p)
{
    const char *kind;
    json_t *number;
    uint64_t total = 0;
    pthread_mutex_lock(&lock);
    put_metric_header(p, "clusport_events_total", "counter", "Events since this program started.");
    json_object_foreach(events, kind, number) put_sample(
        p, "clusport_events_total", (double)json_integer_value(number), "kind", kind, NULL);
    put_metric_header(p, "clusport_delivery_delay_seconds", "histogram",
                      "Time from an event until this program received it.");
    for (size_t i = 0; i < ARRAY_SIZE(delays); i++) {
        char limit[16] = "+Inf";
        if (i < ARRAY_SIZE(delay_limits))
            snprintf(limit, sizeof(limit), delay_limits[i] < 1 ? "%g" : "%.1f", delay_limits[i]);
        total += delays[i];
        put_sample(p, "clusport_delivery_delay_seconds_bucket", (double)total, "le", limit, NULL);
    }
    put_sample(p, "clusport_delivery_delay_seconds_sum", delay_sum, NULL);
    put_sample(p, "clusport_delivery_delay_seconds_count", (double)total, NULL);
    pthread_mutex_unlock(&lock);
}

char *metrics_text(bool is_openmetrics)
{
    char *text = NULL;
    size_t size;
    struct metrics_page p = {or_exit(open_memstream(&text, &size)), is_openmetrics};
    DWORD error;
    HCLUSTER cluster = OpenCluster(NULL);
    json_t *status = cluster ? cluster_status(cluster, &error) : NULL;
    put_metric_header(&p, "clusport_up", "gauge", "Whether the cluster service answers.");
    put_sample(&p, "clusport_up", status != NULL, NULL);
    if (status) {
        const json_t *quorate = json_object_get(status, "quorate");
        put_metric_header(&p, "clusport_revision", "gauge",
                          "The number of the cluster's last change.");
        put_sample(&p, "clusport_revision",
                   (double)json_integer_value(json_object_get(status, "revision")), NULL);
        if (json_is_boolean(quorate)) {
            put_metric_header(&p, "clusport_quorate", "gauge", "Whether this node has quorum.");
            put_sample(&p, "clusport_quorate", json_is_true(quorate), NULL);
        }
        const bool is_stale = json_is_true(json_object_get(status, "stale"));
        put_metric_header(&p, "clusport_stale", "gauge",
                          "Whether this node knows only the last states; then they are omitted.");
        put_sample(&p, "clusport_stale", is_stale, NULL);
        put_metric_header(&p, "clusport_maintenance", "gauge",
                          "Whether the whole cluster is in maintenance mode.");
        put_sample(&p, "clusport_maintenance", json_is_true(json_object_get(status, "maintenance")),
                   NULL);
        if (!is_stale) {
            put_state_metrics(&p, "node", json_object_get(status, "nodes"));
            put_group_metrics(&p, cluster, json_object_get(status, "groups"));
            put_risk_metrics(&p, status);
            put_resource_metrics(&p, cluster, json_object_get(status, "resources"));
            put_promoted(&p, cluster, json_object_get(status, "resources"));
        }
        put_port_metrics(&p, cluster);
    }
    put_event_metrics(&p);
    if (is_openmetrics)
        fputs("# EOF\n", p.out);
    json_decref(status);
    CloseCluster(cluster);
    or_exit(fclose(p.out) == 0 ? text : NULL);
    return text;
}
