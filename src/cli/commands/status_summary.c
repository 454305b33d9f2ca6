/* SPDX-License-Identifier: MIT */
#include "cli/commands/status_summary.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <clusport.h>

#include "base/macro.h"
#include "cli/cli.h"
#include "cli/object.h"
#include "cli/output.h"
#include "cli/overtaken.h"
#include "cli/reconstruction.h"
#include "cli/risks.h"
#include "cli/text.h"
#include "cli/times.h"

/* This file prints the start of `clusport status`: the number of resources in each state, and the problems. */

#define MAX_PROBLEMS 10 /* the tables have the others */

static bool row_has_state(const json_t *row, const char *state)
{
    return strcmp(json_text_field(row, "state"), state) == 0;
}

char *status_counts(const json_t *status)
{
    static const char *const states[][2] = {
        {"Failed", "failed"},   {"OnlinePending", "starting"},    {"OfflinePending", "stopping"},
        {"Pending", "pending"}, {"Initializing", "initializing"}, {"Offline", "offline"},
        {"Online", "online"}};
    char *text = or_exit(strdup(""));
    for (size_t k = 0; k < ARRAY_SIZE(states); k++) {
        size_t i, count = 0;
        json_t *row;
        json_array_foreach(json_object_get(status, "resources"), i, row) count +=
            row_has_state(row, states[k][0]);
        char *piece = formatted_text("%zu %s", count, states[k][1]);
        if (count > 0)
            append_piece(&text, ", ", piece);
        free(piece);
    }
    if (!*text)
        append_piece(&text, "", "no resources");
    return text;
}

/* Returns an object that has the rows by the string in one of their fields; only those with this state, unless that is NULL. */
static json_t *index_status_rows(const json_t *rows, const char *key, const char *state)
{
    json_t *index = or_exit(json_object()), *row;
    size_t i;
    json_array_foreach(rows, i, row)
    {
        if (!state || row_has_state(row, state))
            or_exit(json_object_set(index, json_text_field(row, key), row) == 0 ? row : NULL);
    }
    return index;
}

/* A group that is whole or offline misses none of its stopped resources. */
static bool is_offline_by_design(const json_t *groups, const json_t *resource)
{
    const json_t *group = json_object_get(groups, json_text_field(resource, "group"));
    return group_has_health(group, "whole") || group_has_health(group, "offline");
}

static bool is_wanted_online(HCLUSTER cluster, enum cli_object_type type, const char *name)
{
    _cleanup_object_ struct cli_object o = cli_object_find(cluster, type, name);
    return has_persistent_state(&o, true);
}

/* Returns whether a resource with a note is online with a problem, or offline against the last request. */
static bool is_note_a_problem(HCLUSTER cluster, const json_t *groups, const json_t *row)
{
    const char *note = json_text_field(row, "detail");
    if (!cluster || !*note)
        return false;
    if (row_has_state(row, "Online")) {
        const json_int_t bits =
            read_number_property(cluster, CLI_RESOURCE, row, "StatusInformation");
        return bits > 0 &&
               bits & (json_int_t)(CLUSPORT_STATUS_DEGRADED | CLUSPORT_STATUS_NEEDS_RESTART);
    }
    return row_has_state(row, "Offline") && !is_offline_by_design(groups, row) &&
           is_wanted_online(cluster, CLI_RESOURCE, json_text_field(row, "name")) &&
           is_wanted_online(cluster, CLI_GROUP, json_text_field(row, "group"));
}

static void add_problem(json_t *problems, const json_t *status, const char *type, const json_t *row)
{
    const char *note = json_text_field(row, "detail");
    json_array_append_new(
        problems, or_exit(json_sprintf("%s '%s' is %s%s%s%s", type, json_text_field(row, "name"),
                                       json_text_field(row, "state"),
                                       json_is_true(json_object_get(status, "stale")) ? "?" : "",
                                       *note ? ": " : "", note)));
}

/* A failed resource implies that its group is down, unless that is called degraded.
 * A group that is on its way up is no problem, unless the forecast says that it is stuck. */
static void add_group_problem(json_t *problems, const json_t *status, const json_t *group,
                              const json_t *failures)
{
    const char *name = json_text_field(group, "name");
    const bool has_failure = json_object_get(failures, name);
    if (row_has_state(group, "Failed")) {
        if (!has_failure)
            add_problem(problems, status, "group", group);
    } else if (json_object_get(group, "down")) {
        json_array_append_new(
            problems,
            or_exit(json_sprintf("group '%s' is down%s: %s; see `clusport check%s`", name,
                                 status_has_doubtful_forecast(status) ? " (outdated)" : "",
                                 json_text_field(group, "down"), same_files())));
    } else if (!row_has_state(group, "Pending") &&
               ((group_has_health(group, "down") && !has_failure) ||
                group_has_health(group, "degraded"))) {
        json_array_append_new(problems, or_exit(json_sprintf("group '%s' is %s", name,
                                                             json_text_field(group, "health"))));
    }
}

static void add_risk_problem(json_t *problems, const json_t *status, const json_t *group)
{
    const char *risk = json_text_field(group, "risk");
    json_array_append_new(
        problems, or_exit(json_sprintf(
                      "group '%s' is at risk%s if its node fails%s%s; see `clusport check%s`",
                      json_text_field(group, "name"),
                      status_has_doubtful_forecast(status) ? " (outdated)" : "", *risk ? ": " : "",
                      risk, same_files())));
}

/* Returns a sentence for each problem, the worst ones first. */
static json_t *collect_problems(HCLUSTER cluster, const json_t *status)
{
    json_t *problems = or_exit(json_array()), *row;
    const json_t *resources = json_object_get(status, "resources");
    json_auto_t *groups = index_status_rows(json_object_get(status, "groups"), "name", NULL);
    json_auto_t *failures = index_status_rows(resources, "group", "Failed");
    size_t i;
    json_array_foreach(json_object_get(status, "nodes"), i, row)
    {
        if (!row_has_state(row, "Up"))
            add_problem(problems, status, "node", row);
    }
    json_array_foreach(resources, i, row)
    {
        if (row_has_state(row, "Failed"))
            add_problem(problems, status, "resource", row);
    }
    json_array_foreach(json_object_get(status, "groups"), i, row)
    {
        add_group_problem(problems, status, row, failures);
    }
    json_array_foreach(json_object_get(status, "groups"), i, row)
    {
        if (json_is_true(json_object_get(row, "at_risk")) && !json_object_get(row, "down"))
            add_risk_problem(problems, status, row);
    }
    json_array_foreach(resources, i, row)
    {
        if (is_note_a_problem(cluster, groups, row))
            add_problem(problems, status, "resource", row);
    }
    return problems;
}

void print_status_problems(HCLUSTER cluster, const json_t *status)
{
    json_t *problems = collect_problems(cluster, status);
    const size_t count = json_array_size(problems);
    for (size_t i = 0; i < MIN(count, (size_t)MAX_PROBLEMS); i++) {
        char *local = with_local_times(json_string_value(json_array_get(problems, i))),
             *safe = escape_controls(local, "");
        print_wrapped(safe, printf("  "), 4);
        putchar('\n');
        free(safe);
        free(local);
    }
    if (count > MAX_PROBLEMS)
        printf("  and %zu more\n", count - MAX_PROBLEMS);
    json_decref(problems);
}
