/* SPDX-License-Identifier: MIT */
#include "cli/serve/metrics_events.h"

#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include <clusport.h>

#include "base/clock.h"
#include "base/macro.h"
#include "base/map.h"
#include "cli/serve/metrics_deleted.h"
#include "cli/serve/metrics_incidents.h"
#include "cli/serve/service_users.h"
#include "cli/session/outages.h"
#include "cli/text/diagnostics.h"
#include "cli/text/names.h"
#include "cli/text/text.h"

#define RETRY_MS 1000 /* pause between attempts to reach the service */

enum resource_counter { RESOURCE_FAILURES, RESOURCE_RESTARTS, RESOURCE_COUNTERS };

struct resource_tally {
    int64_t counts[RESOURCE_COUNTERS];
    bool is_failed;  /* its next start is a restart */
    bool is_deleted; /* only in the copy of a scrape */
};

static pthread_t follower;
static const struct cli *command_line;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* guards the counters below */
static json_t *events;                                   /* number of events by kind */
static struct map *resources;               /* by id, the tallies of those that have ever failed */
static json_t *fencings, *fencing_failures; /* numbers by the id of the node */
static const double delay_limits[] = {0.0001, 0.001, 0.01, 0.1, 1, 10};
static uint64_t
    delays[ARRAY_SIZE(delay_limits) + 1]; /* events per bucket; the last one has no limit */
static double delay_sum;

/* ---- counting ---- */

static void increment_counter(json_t *counters, const char *name)
{
    json_int_t before = json_integer_value(json_object_get(counters, name));
    if (json_object_set_new(counters, name, json_integer(before + 1)) < 0)
        or_exit(NULL);
}

static void count_resource_state(const CLUSPORT_NOTIFICATION *n)
{
    _cleanup_free_ char *id = text_from_wide(n->pszObjectId);
    const char *state = state_name("resource", n->dwNewState);
    struct resource_tally *t = map_get(resources, id);
    if (strcmp(state, "Failed") == 0) {
        if (!t && map_put(resources, id, t = or_exit(calloc(1, sizeof(*t)))) < 0)
            or_exit(NULL);
        t->counts[RESOURCE_FAILURES]++;
        t->is_failed = true;
    } else if (strncmp(state, "Online", 6) == 0 && t && t->is_failed) {
        t->counts[RESOURCE_RESTARTS]++;
        t->is_failed = false;
    }
}

static void count_for_object(json_t *counters, const CLUSPORT_NOTIFICATION *n)
{
    char *id = text_from_wide(n->pszObjectId);
    increment_counter(counters, id);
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
        metrics_deleted_add(id);
        free(map_remove(resources, id));
        free(id);
    } else if (strcmp(n->pszKind, "node.fenced") == 0) {
        count_for_object(fencings, n);
    } else if (strcmp(n->pszKind, "node.fencing-failed") == 0) {
        count_for_object(fencing_failures, n);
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
static void count_port_events(HCLUSTER cluster, HCHANGE port, int end)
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
        const int64_t received_ns = clock_now_ns(CLOCK_REALTIME);
        if (*n->pszHistory)
            metrics_incidents_begin(cluster);
        metrics_incidents_count(n);
        count_event(n, received_ns);
        ClusportFreeNotification(n);
    }
}

/* Logs why a cluster cannot be opened by its name, once for each new reason. *last is the previous
 * one. */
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
            /* A service that has restarted may have other options. */
            outage_reports_start(&outages, cluster, "serve", service_users_ask);
            service_users_ask(cluster);
            metrics_incidents_begin(cluster);
            count_port_events(cluster, port, end.fd);
            outage_reports_stop(&outages);
            CloseClusterNotifyPort(port);
        }
        CloseCluster(cluster);
    } while (poll(&end, 1, RETRY_MS) == 0);
    free(reason);
    return NULL;
}

bool metrics_events_start(const struct cli *cli, int end)
{
    static int end_fd;
    CLUSPORT_KIND kind;
    end_fd = end;
    command_line = cli;
    events = or_exit(json_object());
    resources = or_exit(map_create());
    fencings = or_exit(json_object());
    fencing_failures = or_exit(json_object());
    for (DWORD i = 0; ClusportEnumKinds(i, &kind) == ERROR_SUCCESS; i++)
        json_object_set_new(events, kind.pszName, json_integer(0));
    return pthread_create(&follower, NULL, count_cluster_events, &end_fd) == 0;
}

/* The counters stay, because a thread that waits for a hung service may still write them. */
void metrics_events_stop(void)
{
    pthread_join(follower, NULL);
}

/* ---- writing ---- */

static void put_resource_counter(const struct metrics_page *p, const struct labelled_rows *l,
                                 const struct resource_tally *tallies, enum resource_counter which,
                                 const char *metric, const char *help)
{
    const struct metrics_column c = metrics_column_make(p, metric, l, NULL, NULL);
    metrics_put_header(p, metric, "counter", help);
    for (size_t i = 0; i < l->rows.count; i++)
        if (!tallies[i].is_deleted)
            metrics_put_row(&c, &l->rows.items[i], (double)tallies[i].counts[which]);
}

void metrics_put_failures(const struct metrics_page *p, const struct labelled_rows *resource_rows)
{
    const struct status_rows *rows = &resource_rows->rows;
    _cleanup_free_ struct resource_tally *tallies =
        or_exit(calloc(rows->count + 1, sizeof(*tallies)));
    pthread_mutex_lock(&lock);
    for (size_t i = 0; i < rows->count; i++) {
        const struct resource_tally *t = map_get(resources, rows->items[i].id);
        if (t)
            tallies[i] = *t;
        tallies[i].is_deleted = metrics_deleted_has(p, rows->items[i].id);
    }
    pthread_mutex_unlock(&lock);
    put_resource_counter(p, resource_rows, tallies, RESOURCE_FAILURES,
                         "clusport_resource_failures_total", "How often the resource failed.");
    put_resource_counter(p, resource_rows, tallies, RESOURCE_RESTARTS,
                         "clusport_resource_restarts_total",
                         "How often the resource was started again after a failure.");
}

static void put_node_counter(const struct metrics_page *p, const struct status_rows *rows,
                             const char *metric, const json_t *counters, const char *help)
{
    metrics_put_header(p, metric, "counter", help);
    pthread_mutex_lock(&lock);
    STATUS_FOREACH (row, *rows) {
        const json_int_t count = json_number_field(counters, row->id);
        metrics_put_sample(p, metric, (double)count, "node", row->name, NULL);
    }
    pthread_mutex_unlock(&lock);
}

void metrics_put_fencings(const struct metrics_page *p, const struct status_rows *node_rows)
{
    put_node_counter(p, node_rows, "clusport_node_fencings_total", fencings,
                     "How often the node was fenced.");
    put_node_counter(p, node_rows, "clusport_node_fencing_failures_total", fencing_failures,
                     "How often an attempt to fence the node failed.");
}

void metrics_put_events(const struct metrics_page *p)
{
    const char *kind;
    json_t *number;
    uint64_t total = 0;
    pthread_mutex_lock(&lock);
    metrics_put_header(p, "clusport_events_total", "counter", "Events since this program started.");
    json_object_foreach (events, kind, number)
        metrics_put_sample(p, "clusport_events_total", (double)json_integer_value(number), "kind",
                           kind, NULL);
    metrics_put_header(p, "clusport_delivery_delay_seconds", "histogram",
                       "Time from an event until this program received it.");
    for (size_t i = 0; i < ARRAY_SIZE(delays); i++) {
        char limit[16] = "+Inf";
        if (i < ARRAY_SIZE(delay_limits))
            snprintf(limit, sizeof(limit), delay_limits[i] < 1 ? "%g" : "%.1f", delay_limits[i]);
        total += delays[i];
        metrics_put_sample(p, "clusport_delivery_delay_seconds_bucket", (double)total, "le", limit,
                           NULL);
    }
    metrics_put_sample(p, "clusport_delivery_delay_seconds_sum", delay_sum, NULL);
    metrics_put_sample(p, "clusport_delivery_delay_seconds_count", (double)total, NULL);
    pthread_mutex_unlock(&lock);
}
