/* SPDX-License-Identifier: MIT */
#include "cli/requests/drain.h"

#include <stdlib.h>
#include <string.h>

#include <clusport.h>

#include "base/macro.h"
#include "base/quote.h"
#include "cli/requests/deadline.h"
#include "cli/requests/reasons.h"
#include "cli/session/outages.h"
#include "cli/status/cluster_status.h"
#include "cli/text/diagnostics.h"
#include "cli/text/output.h"
#include "cli/text/text.h"

/* This file reports which resources still run on a node that is being drained, and whether its
 * groups arrive elsewhere. */

#define UNKNOWN_RESOURCES "cannot read which resources run on the node"
#define FIRST_REPORT_MS 1000
#define REPORT_AGAIN_MS 5000 /* shortest interval between two reports */

static bool is_one_of(const char *text, const char *const *all)
{
    while (*all && strcmp(*all, text) != 0)
        all++;
    return *all;
}

/* Returns the names of the rows with that owner that are in one of these states. */
static json_t *names_on_node(const struct status_rows *rows, const char *node,
                             const char *const *states)
{
    json_t *names = or_exit(json_array());
    STATUS_FOREACH (row, *rows) {
        /* A fence device runs on no node: a node only monitors it. */
        if (!status_is_fence_device(row) && strcmp(row->owner, node) == 0 &&
            is_one_of(status_actual_state(row), states))
            json_array_append_new(names, json_string(row->name));
    }
    return names;
}

static json_t *active_resources(const struct cluster_status *status, const char *node)
{
    static const char *const states[] = {"Online", "OnlinePending", "OfflinePending", NULL};
    return names_on_node(&status->resources, node, states);
}

struct cluster_status *read_drain_status(struct cli *cli)
{
    DWORD error = ERROR_SUCCESS;
    struct cluster_status *status = cluster_status(cli->cluster, &error);
    if (!status)
        cli_fail(cli, error, UNKNOWN_RESOURCES);
    return status;
}

static json_t *active_groups(const struct cluster_status *status, const char *node)
{
    static const char *const states[] = {"Online", "PartialOnline", "Pending", NULL};
    return names_on_node(&status->groups, node, states);
}

bool has_groups_to_drain(const struct cluster_status *status, const char *node)
{
    json_auto_t *groups = active_groups(status, node);
    return json_array_size(groups) > 0;
}

int print_paused_node(struct cli *cli, const char *node)
{
    struct cluster_status *status = read_drain_status(cli);
    if (!status)
        return EXIT_ERROR;
    json_t *names = active_resources(status, node);
    status_free(status);
    if (cli->json)
        return print_line(cli, or_exit(json_pack("{s:s, s:s, s:o}", "done", "paused", "name", node,
                                                 "running", names)));
    char *text = join_some(names, FEW_NAMES);
    json_decref(names);
    if (*text)
        cli_note(NULL, "still running there: %s", text);
    free(text);
    return print_done(cli, "paused", node);
}

/* ---- --wait ---- */

struct drain {
    const char *node;
    json_t *groups;    /* names of the groups that ran on the node, as keys */
    json_t *resources; /* names of the resources that ran there, as keys */
    json_t *failed;    /* names of those that have failed there */
    json_t *running;   /* names of the resources that still run there */
    json_t *pending;   /* names of groups that have left and not arrived */
    json_t *lost;      /* names of groups that run nowhere */
    json_t *bound;     /* names of groups with SingleNode that wait for the node */
    bool is_resumed;
    bool went_down; /* stays true if the node comes back */
};

/* Frees the names. */
static json_t *names_as_keys(json_t *names)
{
    json_t *keys = or_exit(json_object());
    for (size_t i = 0; i < json_array_size(names); i++)
        json_object_set_new(keys, json_string_value(json_array_get(names, i)), json_true());
    json_decref(names);
    return keys;
}

static bool is_node_in_state(const struct cluster_status *status, const char *node,
                             const char *state)
{
    STATUS_FOREACH (row, status->nodes) {
        if (strcmp(row->name, node) == 0)
            return strcmp(row->state, state) == 0;
    }
    return false;
}

static bool has_only_fence_devices(const struct status_row *group)
{
    const struct status_row *r = group->member;
    while (r && status_is_fence_device(r))
        r = r->member;
    return !r;
}

/* Returns the list that a group belongs in, or NULL if it has arrived. Between two operations of a
 * transition, a group is Offline and a clone lacks its primary. Only the forecast tells whether
 * Pacemaker is about to change that. */
static json_t *choose_drain_list(const struct drain *d, const struct cluster_status *status,
                                 const struct status_row *group)
{
    const char *state = status_actual_state(group),
               *forecast = status->has_forecast ? json_text_field(status->forecast, "state") : "";
    const bool is_offline = strcmp(state, "Offline") == 0;
    if (strcmp(state, "Pending") == 0)
        return d->pending;
    if (strcmp(state, "Failed") == 0)
        return d->lost;
    if (group->awaited_node && strcmp(group->awaited_node, d->node) == 0)
        return d->bound;
    if (!is_offline && strcmp(group->health, "down") != 0)
        return NULL;
    /* The forecast leaves out fence devices, which may have no other node, and empty groups. */
    if (has_only_fence_devices(group))
        return is_offline && !group->member ? d->lost : NULL;
    if (strcmp(group->health, "offline") == 0)
        return d->lost;
    if (strcmp(forecast, "current") == 0)
        return group->down ? d->lost : d->pending;
    return strcmp(forecast, "outdated") == 0 ? d->pending : is_offline ? d->lost : NULL;
}

static void drain_free_lists(struct drain *d)
{
    json_decref(d->failed);
    json_decref(d->running);
    json_decref(d->pending);
    json_decref(d->lost);
    json_decref(d->bound);
}

static DWORD drain_refresh(struct cli *cli, struct drain *d)
{
    DWORD error = ERROR_SUCCESS;
    struct cluster_status *status = cluster_status(cli->cluster, &error);
    if (!status)
        return error;
    drain_free_lists(d);
    d->running = active_resources(status, d->node);
    d->pending = or_exit(json_array());
    d->lost = or_exit(json_array());
    d->bound = or_exit(json_array());
    STATUS_FOREACH (row, status->groups) {
        const bool was_there = json_object_get(d->groups, row->name);
        json_t *into = was_there ? choose_drain_list(d, status, row) : NULL;
        if (into)
            json_push(into, json_string(row->name));
    }
    d->failed = names_on_node(&status->resources, d->node, (const char *const[]){"Failed", NULL});
    for (size_t i = json_array_size(d->failed); i > 0; i--)
        if (!json_object_get(d->resources, json_string_value(json_array_get(d->failed, i - 1))))
            json_array_remove(d->failed, i - 1);
    d->is_resumed = is_node_in_state(status, d->node, "Up");
    d->went_down |= is_node_in_state(status, d->node, "Down");
    status_free(status);
    return ERROR_SUCCESS;
}

static char *describe_drain(const struct drain *d)
{
    const bool is_empty = json_array_size(d->running) == 0;
    char *names = join_some(is_empty ? d->pending : d->running, FEW_NAMES);
    char *text =
        join_two(is_empty ? "not yet running elsewhere" : "still running there", ": ", names);
    free(names);
    return text;
}

/* Returns how many of the names get a message of their own. */
static size_t count_reported_names(const struct cli *cli, const json_t *names)
{
    const size_t count = json_array_size(names);
    return cli->json ? count : MIN(count, (size_t)FEW_NAMES);
}

static void report_failed_on_node(struct cli *cli, const struct drain *d)
{
    const size_t count = count_reported_names(cli, d->failed);
    for (size_t i = 0; i < count; i++)
        cli_fail(cli, ERROR_SUCCESS,
                 "resource '%s' has failed on '%s' and may still run there; see `clusport status`",
                 json_string_value(json_array_get(d->failed, i)), d->node);
    if (count < json_array_size(d->failed))
        cli_fail(cli, ERROR_SUCCESS, "in all, %zu resources have failed there",
                 json_array_size(d->failed));
}

static void report_lost_groups(struct cli *cli, const struct drain *d)
{
    const size_t count = count_reported_names(cli, d->lost);
    for (size_t i = 0; i < count; i++) {
        const char *group = json_string_value(json_array_get(d->lost, i));
        cli_fail(cli, ERROR_SUCCESS, "group '%s' has left '%s' and runs nowhere", group, d->node);
        if (!print_failure_reasons(cli, CLI_GROUP, group))
            print_wait_reasons(cli, CLI_GROUP, group);
    }
    if (count < json_array_size(d->lost))
        cli_fail(cli, ERROR_SUCCESS, "in all, %zu groups run nowhere; see `clusport status`",
                 json_array_size(d->lost));
}

/* Prints the result of a finished drain. Returns an exit code: EXIT_FALSE unless all went well, so
 * that a script does not go on to restart the node. */
static int report_drain(struct cli *cli, const struct drain *d)
{
    _cleanup_free_ char *bound = join_some(d->bound, FEW_NAMES);
    if (*bound)
        cli_note(NULL, "stopped until the node is resumed (SingleNode): %s", bound);
    if (d->went_down)
        cli_fail(cli, ERROR_SUCCESS,
                 "'%s' went down during the drain, so its resources may not have stopped cleanly; "
                 "see `clusport why %s`",
                 d->node, shell_escaped_name(d->node));
    report_failed_on_node(cli, d);
    report_lost_groups(cli, d);
    return d->went_down || json_array_size(d->failed) > 0 || json_array_size(d->lost) > 0
               ? EXIT_FALSE
               : print_done(cli, "drained", d->node);
}

/* Waits for an event, and discards those that wait behind it: one reading of the status serves them
 * all. */
static DWORD await_drain_events(HCHANGE port, DWORD timeout_ms)
{
    CLUSPORT_NOTIFICATION *n = NULL;
    DWORD r = ClusportGetNotification(port, timeout_ms, &n);
    for (; r == ERROR_SUCCESS; r = ClusportGetNotification(port, 0, &n))
        ClusportFreeNotification(n);
    return r == WAIT_TIMEOUT ? ERROR_SUCCESS : r;
}

int wait_for_drain(struct cli *cli, const char *node, const struct cluster_status *before,
                   DWORD timeout_ms)
{
    struct deadline deadline = deadline_after(timeout_ms),
                    next_report = deadline_after(FIRST_REPORT_MS);
    struct drain d = {.node = node,
                      .groups = names_as_keys(active_groups(before, node)),
                      .resources = names_as_keys(active_resources(before, node))};
    CLUSPORT_FILTER filter = {.cbSize = sizeof(filter),
                              .pszKinds = "node.state,resource.state,group.state"};
    HCHANGE port = NULL;
    char *reported = or_exit(strdup(""));
    DWORD r = ClusportCreatePort(cli->cluster, &filter, 1, NULL, &port);
    int exit_code = r == ERROR_SUCCESS ? -1 : cli_fail(cli, r, "cannot wait");
    while (exit_code < 0) {
        r = drain_refresh(cli, &d);
        if (r != ERROR_SUCCESS && !is_outage(cli, r)) {
            exit_code = cli_fail(cli, r, UNKNOWN_RESOURCES);
            break;
        }
        if (r == ERROR_SUCCESS && json_array_size(d.running) == 0 &&
            json_array_size(d.pending) == 0) {
            exit_code = report_drain(cli, &d);
            break;
        }
        if (r == ERROR_SUCCESS && d.is_resumed) {
            cli_fail(cli, ERROR_SUCCESS,
                     "'%s' is not drained: overtaken by a later request to resume it", node);
            exit_code = EXIT_FALSE;
            break;
        }
        char *now = r == ERROR_SUCCESS ? describe_drain(&d) : error_text(r);
        const DWORD left = deadline_left(&deadline);
        if (left == 0) {
            cli_fail(cli, ERROR_SUCCESS, "'%s' is not drained in time; %s", node, now);
            exit_code = EXIT_TIMED_OUT;
        } else if (deadline_left(&next_report) == 0 && strcmp(now, reported) != 0) {
            cli_note(NULL, "%s", now);
            next_report = deadline_after(REPORT_AGAIN_MS);
            free(reported);
            reported = or_exit(strdup(now));
        }
        free(now);
        r = exit_code < 0 ? await_drain_events(port, MIN(left, (DWORD)FIRST_REPORT_MS))
                          : ERROR_SUCCESS;
        if (r != ERROR_SUCCESS)
            exit_code = cli_fail(cli, r, "cannot continue waiting");
    }
    drain_free_lists(&d);
    json_decref(d.groups);
    json_decref(d.resources);
    free(reported);
    if (port)
        CloseClusterNotifyPort(port);
    return exit_code;
}
