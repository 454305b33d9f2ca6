/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include <clusapi.h>
#include <jansson.h>

#include "cli/cli.h"
#include "cli/commands.h"
#include "cli/commands/status_summary.h"
#include "cli/objects/group_details.h"
#include "cli/options.h"
#include "cli/session/connection.h"
#include "cli/session/from.h"
#include "cli/session/reconstruction.h"
#include "cli/status/cluster_status.h"
#include "cli/text/diagnostics.h"
#include "cli/text/output.h"
#include "cli/text/text.h"

#define DEFAULT_STATE "/var/lib/clusport"

/* Keeps the problems of the whole cluster, those that concern one of the names, and the first one
 * if it says why the states are stale. */
static void filter_problems(const json_t *status, const json_t *names)
{
    json_t *problems = json_object_get(status, "problems");
    const size_t first = json_is_set(status, "stale") ? 1 : 0;
    for (size_t i = json_array_size(problems); i > first; i--) {
        const json_t *p = json_array_get(problems, i - 1);
        bool is_wanted = strncmp(json_text_field(p, "key"), "cluster:", strlen("cluster:")) == 0 ||
                         json_object_get(names, json_text_field(p, "name"));
        JSON_FOREACH (each, json_object_get(p, "affects"))
            is_wanted = is_wanted || json_object_get(names, json_text_field(each, "name"));
        if (!is_wanted)
            json_array_remove(problems, i - 1);
    }
}

/* Keeps only the objects with that name and those that belong to that group, node or network.
 * Returns 0 if none is left. */
static size_t filter_status(json_t *summary, const char *name)
{
    static const char *const parts[] = {"nodes", "networks", "interfaces", "groups", "resources"};
    static const char *const keys[] = {"name", "group", "owner", "network"};
    json_auto_t *kept = or_exit(json_object());
    for (size_t p = 0; p < sizeof(parts) / sizeof(parts[0]); p++) {
        json_t *rows = json_object_get(summary, parts[p]);
        for (size_t i = json_array_size(rows); i > 0; i--) {
            bool wanted = false;
            for (size_t k = 0; k < sizeof(keys) / sizeof(keys[0]) && !wanted; k++)
                wanted =
                    strcasecmp(json_text_field(json_array_get(rows, i - 1), keys[k]), name) == 0;
            if (!wanted)
                json_array_remove(rows, i - 1);
        }
        JSON_FOREACH (row, rows)
            json_put(kept, json_text_field(row, "name"), json_true());
    }
    JSON_FOREACH (row, json_object_get(summary, "resources"))
        json_put(kept, json_text_field(row, "group"), json_true());
    filter_problems(summary, kept);
    return json_object_size(kept);
}

static void print_status_table(struct cli *cli, json_t *summary, const char *key,
                               const struct column *columns)
{
    json_t *rows = json_object_get(summary, key);
    if (json_array_size(rows) == 0)
        return;
    putchar('\n');
    print_list(cli, key, json_incref(rows), columns);
}

/* Prints why there is no leader, and the journals of the nodes unless all are up-to-date voters. */
static void print_journals(struct cli *cli, const json_t *summary)
{
    const json_t *journals = json_object_get(summary, "journals"), *node;
    json_t *nodes = json_object_get(journals, "nodes");
    bool any_behind = false;
    size_t i;
    json_array_foreach (nodes, i, node)
        any_behind = any_behind || strcmp(json_text_field(node, "state"), "voter") != 0 ||
                     json_integer_value(json_object_get(node, "behind")) > 0;
    if (*json_text_field(journals, "away")) {
        char *away = escape_controls(json_text_field(journals, "away"), "");
        printf("away: %s\n", away);
        free(away);
    }
    if (!any_behind)
        return;
    putchar('\n');
    print_list(cli, "journals", json_incref(nodes),
               (struct column[]){
                   {"JOURNAL", "name"}, {"STATE", "state"}, {"BEHIND", "behind"}, {NULL, NULL}});
}

/* Prints a line if WatchResources is set. */
static void print_watching(const json_t *summary)
{
    char *names = escape_controls(json_text_field(summary, "watch_resources"), "");
    if (strcasecmp(names, "none") == 0)
        puts("failures are noticed at the next check only: 'clusport cluster unset "
             "WatchResources' changes it");
    else if (strcasecmp(names, "all") == 0)
        puts("immediate recovery is on for all resources");
    else if (*names)
        printf("immediate recovery is on only for these resources: %s\n", names);
    free(names);
}

/* Names the node whose view the status is, if the user has not chosen one. */
static void print_answering_node(const struct cli *cli)
{
    char *node = answering_node(cli), *safe = node ? escape_controls(node, "") : NULL;
    if (safe)
        printf("as seen by the node %s\n", safe);
    free(safe);
    free(node);
}

/* Prints the summary, the problems, and how current the status is. `only` is the NAME of the
 * command, or NULL. */
static void print_status_head(const json_t *summary, const char *only)
{
    const json_t *quorate = json_object_get(summary, "quorate");
    const bool is_stale = json_is_true(json_object_get(summary, "stale"));
    char *subject =
        join_two(json_text_field(summary, "cluster"), only ? ", " : "", only ? only : "");
    char *name = escape_controls(subject, ""), *counts = status_counts(summary);
    free(subject);
    printf("Cluster %s: %s%s", name, counts, is_stale ? " (last known)" : "");
    if (json_is_false(quorate))
        printf("; %s", status_name_lack(summary));
    putchar('\n');
    free(counts);
    free(name);
    print_status_problems(summary);
    if (reconstruction() && json_is_true(quorate))
        puts("with quorum");
    if (!reconstruction())
        printf("at revision %lld%s\n",
               (long long)json_integer_value(json_object_get(summary, "revision")),
               json_is_true(quorate) ? ", with quorum"
               : is_stale && !json_is_false(quorate)
                   ? ", as it was when the service last ran (stale)"
                   : "");
    if (is_stale)
        puts("States with a '?' are the last known ones.");
}

/* Removes the core group while it has no resources: it is then always Offline, which looks like a
 * problem. */
static void hide_empty_core_group(json_t *summary)
{
    json_t *groups = json_object_get(summary, "groups"), *row;
    size_t i;
    json_array_foreach (json_object_get(summary, "resources"), i, row) {
        if (strcmp(json_text_field(row, "group"), CORE_GROUP) == 0)
            return;
    }
    json_array_foreach (groups, i, row) {
        if (strcmp(json_text_field(row, "name"), CORE_GROUP) == 0)
            json_array_remove(groups, i);
    }
}

static int print_summary(struct cli *cli, json_t *summary, const char *only)
{
    if (cli->json)
        return print_object(cli, with_reconstruction(summary));
    print_status_head(summary, only);
    mark_stale_states(summary);
    print_answering_node(cli);
    if (!reconstruction())
        print_watching(summary);
    print_journals(cli, summary);
    print_status_table(
        cli, summary, "nodes",
        (struct column[]){{"NODE", "name"}, {"STATE", "state"}, {"NOTE", "detail"}, {NULL, NULL}});
    print_status_table(cli, summary, "groups",
                       (struct column[]){{"GROUP", "name"},
                                         {"STATE", "state"},
                                         {"OWNER", "owner"},
                                         {"NOTE", "detail"},
                                         {NULL, NULL}});
    print_status_table(cli, summary, "resources",
                       (struct column[]){{"RESOURCE", "name"},
                                         {"STATE", "state"},
                                         {"TYPE", "type"},
                                         {"GROUP", "group"},
                                         {"NOTE", "detail"},
                                         {NULL, NULL}});
    print_status_table(
        cli, summary, "interfaces",
        (struct column[]){
            {"INTERFACE", "name"}, {"STATE", "state"}, {"NETWORK", "network"}, {NULL, NULL}});
    json_decref(summary);
    return flush_output();
}

/* Returns whether the default state folder applies. It belongs to the default socket: another
 * socket or a name may lead to another cluster. */
static bool has_default_state(const struct cli *cli)
{
    return !cli->host && !cli->name && !cli->files && strcmp(cli_socket(), DEFAULT_SOCKET) == 0 &&
           access(DEFAULT_STATE, F_OK) == 0;
}

static int verb_status(struct cli *cli, int argc, char **argv)
{
    int exit_code = cli_take_options(cli, &argc, argv, (struct option[]){{0}}, 0);
    if (exit_code == 0 && argc > 2)
        exit_code = cli_bad_argument(cli, argv[2]);
    if (exit_code != 0)
        return exit_code;
    int connected = cli_open_selection(
        cli, &(struct from_selection){.since_ns = INT64_MAX, .has_forecast = true});
    if (connected != EXIT_DONE && GetLastError() == ERROR_ACCESS_DENIED)
        return connected; /* a service runs, and this user cannot read its files either */
    if (connected != EXIT_DONE && !cli->state && !has_default_state(cli))
        return connected;
    print_reconstruction(cli, false);
    DWORD error = ERROR_SUCCESS;
    json_t *summary = connected == EXIT_DONE
                          ? cluster_status(cli->cluster, &error)
                          : stored_cluster_status(cli->state ? cli->state : DEFAULT_STATE);
    if (error)
        return cli_fail(cli, error, "cannot read the status");
    if (!summary)
        return EXIT_ERROR;
    if (!cli->json && (argc < 2 || strcasecmp(argv[1], CORE_GROUP) != 0))
        hide_empty_core_group(summary);
    if (argc == 2 && filter_status(summary, argv[1]) == 0) {
        json_decref(summary);
        return cli_fail(cli, 0, "there is no group, resource, node or network '%s'", argv[1]);
    }
    exit_code = print_summary(cli, summary, argc == 2 ? argv[1] : NULL);
    return connected == EXIT_DONE ? exit_code : EXIT_ERROR;
}

const struct command command_status = {
    .name = "status",
    .arguments = "[NAME] [--state DIR] " FROM_USAGE,
    .summary = "show the state of the cluster",
    .help = "Begins with the number of resources in each state, and with the problems. Then\n"
            "it shows all objects at one revision, or only the one with this NAME and those\n"
            "that belong to it. Without quorum the states are the last known ones, and are\n"
            "marked with '?'. If the service does not answer, they come from the database in\n"
            "DIR, are marked in the same way, and the exit code is 1. For the default socket\n"
            "DIR is " DEFAULT_STATE ".\n"
            "\n"
            "--from  show the last state in Pacemaker's files: a CIB, scheduler inputs, a\n"
            "        directory, a support report, or - for standard input",
    .reads_files = true,
    .run = verb_status,
};
