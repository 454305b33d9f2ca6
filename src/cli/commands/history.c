/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include <clusport.h>
#include <jansson.h>

#include "base/macro.h"
#include "cli/answer.h"
#include "cli/cli.h"
#include "cli/commands.h"
#include "cli/commands/history_names.h"
#include "cli/connection.h"
#include "cli/diagnostics.h"
#include "cli/incident_text.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/quantity.h"
#include "cli/text.h"
#include "cli/times.h"

static void print_history_totals(const json_t *incidents)
{
    size_t i, unplanned = 0;
    int64_t downtime_ms = 0;
    bool has_gap = false;
    const json_t *incident;
    json_array_foreach(incidents, i, incident)
    {
        unplanned += !json_is_true(json_object_get(incident, "planned"));
        downtime_ms += json_number_field(incident, "downtime_ms");
        has_gap = has_gap || json_is_true(json_object_get(incident, "has_gap"));
    }
    const size_t count = json_array_size(incidents);
    char *downtime = duration_text(downtime_ms);
    printf("%zu %s, %zu unplanned, %s down\n", count, count == 1 ? "incident" : "incidents",
           unplanned, downtime);
    free(downtime);
    if (has_gap)
        puts("A time with a '?' has a gap in its record: `clusport why ID` shows where.");
}

static int print_history(struct cli *cli, json_t *history, const char *name, bool is_limited)
{
    json_t *incidents = json_object_get(history, "incidents"),
           *gaps = json_object_get(history, "gaps");
    if (json_array_size(incidents) + json_array_size(gaps) > 0)
        print_list(cli, "incidents", incident_rows(incidents, gaps),
                   (struct column[]){{"ID", "id"},
                                     {"WHEN", "when"},
                                     {"GROUP", "group"},
                                     {"WHAT", "what"},
                                     {"DOWN", "down"},
                                     {"WHY", "why"},
                                     {NULL, NULL}});
    if (json_array_size(incidents) > 0) {
        print_history_totals(incidents);
    } else {
        char *text = formatted_text("%s%sno incidents%s", name ? name : "", name ? " has " : "",
                                    is_limited ? " in that time" : "");
        print_sentence(text, 0, 2);
        free(text);
    }
    return EXIT_DONE;
}

/* Prints the library's JSON on one line. Parsing and indenting the steps would take several times as long as the search. */
static int print_history_json(struct cli *cli, CLUSPORT_INCIDENT_FILTER filter, const char *name)
{
    static const char empty[] = "{\"incidents\":[]";
    char *answer = NULL;
    const DWORD error = fetch_history_text(cli->cluster, filter, name, &answer);
    if (error != ERROR_SUCCESS)
        return cli_fail_new_call(cli, error, "cannot read the history");
    int exit_code =
        name && strncmp(answer, empty, strlen(empty)) == 0 ? check_history_name(cli, name) : 0;
    if (exit_code == 0) {
        char *safe = escape_controls(answer + 1, "");
        fputs("{\"version\":1,", stdout);
        exit_code = puts(safe) < 0 || fflush(stdout) != 0 ? EXIT_ERROR : EXIT_DONE;
        free(safe);
    }
    LocalFree(answer);
    return exit_code;
}

/* Reads the value of an option as the start of a second, in nanoseconds. Returns 0 or an exit code. */
static int parse_history_time(struct cli *cli, const char *option, const char *text, LONGLONG *ret)
{
    const int64_t latest = INT64_MAX / 1000000000 - 1;
    time_t at;
    if (!parse_point_in_time(text, time(NULL), &at))
        return cli_usage(cli,
                         "%s must be a time such as 30d, '2h ago', 18:00, 'yesterday 18:00' or "
                         "'2026-12-24 18:00', not '%s'",
                         option, text);
    *ret = MIN(MAX((int64_t)at, 0), latest) * 1000000000;
    return 0;
}

/* `since` and `until` may be NULL. Returns 0 or an exit code. */
static int parse_history_times(struct cli *cli, const char *since, const char *until,
                               CLUSPORT_INCIDENT_FILTER *filter)
{
    if ((since && parse_history_time(cli, "--since", since, &filter->llSince) != 0) ||
        (until && parse_history_time(cli, "--until", until, &filter->llUntil) != 0))
        return EXIT_USAGE;
    if (filter->llSince / 1000000000 > time(NULL))
        return cli_usage(cli, "--since: '%s' is in the future", since);
    if (until && filter->llUntil < filter->llSince)
        return cli_usage(cli, "--until '%s' is before --since '%s'", until, since);
    if (until) /* its whole second counts, because the table shows whole seconds */
        filter->llUntil += 999999999;
    return 0;
}

static int verb_history(struct cli *cli, int argc, char **argv)
{
    const char *since = NULL, *until = NULL;
    const struct option options[] = {
        {.name = "--since", .text = &since}, {.name = "--until", .text = &until}, {0}};
    CLUSPORT_INCIDENT_FILTER filter = {.dwFlags = cli->json ? CLUSPORT_INCIDENTS_STEPS : 0};
    int exit_code = cli_take_options(cli, &argc, argv, options, 0);
    if (exit_code == 0 && argc > 2)
        exit_code = cli_bad_argument(cli, argv[2]);
    if (exit_code == 0 && argc == 2 && !*argv[1])
        exit_code = cli_usage(cli, "NAME is empty");
    if (exit_code == 0)
        exit_code = parse_history_times(cli, since, until, &filter);
    if (exit_code == 0)
        exit_code = cli_open(cli);
    if (exit_code != 0)
        return exit_code;

    const char *name = argc == 2 ? argv[1] : NULL;
    if (cli->json)
        return print_history_json(cli, filter, name);
    DWORD error = ERROR_SUCCESS;
    json_t *history = fetch_history(cli->cluster, filter, name, &error);
    if (!history)
        return cli_fail_new_call(cli, error, "cannot read the history");
    if (name && json_array_size(json_object_get(history, "incidents")) == 0)
        exit_code = check_history_name(cli, name);
    if (exit_code == 0)
        exit_code = print_history(cli, history, name, since || until);
    json_decref(history);
    return exit_code;
}

const struct command command_history = {
    .name = "history",
    .arguments = "[NAME] [--since TIME] [--until TIME]",
    .summary = "list failovers and outages, with their causes",
    .help = "Lists incidents, oldest first. An incident begins when a group stops being fully\n"
            "online, or changes its node or its promoted instance. NAME is a group, resource\n"
            "or node, even a deleted one. `clusport why ID` explains one incident.\n"
            "\n"
            "--since, --until  a time such as 30d, '2h ago', 18:00, 'yesterday 18:00' or\n"
            "                  '2026-12-24 18:00'",
    .run = verb_history,
};
