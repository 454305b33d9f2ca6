/* SPDX-License-Identifier: MIT */
#include <libgen.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/inotify.h>
#include <unistd.h>

#include <clusapi.h>

#include "base/macro.h"
#include "cli/cli.h"
#include "cli/commands.h"
#include "cli/objects/object.h"
#include "cli/options.h"
#include "cli/requests/deadline.h"
#include "cli/requests/waiting.h"
#include "cli/session/connection.h"
#include "cli/text/diagnostics.h"
#include "cli/text/names.h"
#include "cli/text/output.h"
#include "cli/text/suggest.h"
#include "cli/text/text.h"

/* ---- the service itself ---- */

#define MAX_ATTEMPT_S 60u
#define FIRST_REPORT_MS 2000
#define SOCKET_RETRY_MS 100 /* a socket may exist before it answers */
#define NAME_RETRY_MS 1000 /* each attempt to reach a cluster by its name may ask DNS and the KDC */

/* Returns an inotify descriptor for the folders of the sockets, or -1. A service creates its socket
 * when it starts. */
static int watch_sockets(void)
{
    char *sockets = or_exit(strdup(cli_socket())), *rest = NULL;
    int events = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
    for (char *s = strtok_r(sockets, ":", &rest); s; s = strtok_r(NULL, ":", &rest))
        inotify_add_watch(events, dirname(s), IN_CREATE | IN_MOVED_TO | IN_ATTRIB);
    free(sockets);
    return events;
}

/* Returns what the wait is for, malloc'ed. For a name it includes why the last attempt has failed:
 * the name may be mistyped. */
static char *describe_missing_service(const struct cli *cli, DWORD error)
{
    if (!cli->name)
        return formatted_text("a service at %s", cli->host ? cli->host : cli_socket());
    char *why = error_text(error), *text = formatted_text("the cluster '%s': %s", cli->name, why);
    free(why);
    return text;
}

/* A socket may accept a connection long before its service answers. The library would wait a minute
 * for that. */
static HCLUSTER open_cluster_until(const struct deadline *deadline)
{
    if (!deadline->none) {
        char *text = formatted_text("%u", MIN(deadline_left(deadline) / 1000 + 1, MAX_ATTEMPT_S));
        setenv("CLUSPORT_CALL_TIMEOUT", text, true);
        free(text);
    }
    return OpenCluster(NULL);
}

static int wait_for_service(struct cli *cli, DWORD timeout_ms)
{
    const struct deadline deadline = deadline_after(timeout_ms),
                          report = deadline_after(FIRST_REPORT_MS);
    const DWORD pause = cli->name ? NAME_RETRY_MS : SOCKET_RETRY_MS;
    bool is_reported = false;
    int events = watch_sockets();

    int exit_code = EXIT_DONE;
    while (!(cli->cluster = open_cluster_until(&deadline))) {
        const DWORD left = deadline_left(&deadline), error = GetLastError();
        if (error != RPC_S_SERVER_UNAVAILABLE && error != ERROR_TIMEOUT) {
            exit_code = cli_fail(cli, error, "cannot reach the service");
            break;
        }
        if (left == 0) {
            cli_fail(NULL, cli->name ? error : ERROR_SUCCESS, "the service does not answer");
            exit_code = EXIT_TIMED_OUT;
            break;
        }
        if (!is_reported && deadline_left(&report) == 0) {
            char *missing = describe_missing_service(cli, error);
            cli_note(NULL, "still waiting for %s", missing);
            free(missing);
            is_reported = true;
        }
        struct pollfd p = {.fd = events, .events = POLLIN};
        char dropped[4096];
        if (poll(&p, 1, (int)MIN(left, pause)) > 0)
            while (read(events, dropped, sizeof(dropped)) > 0)
                ;
    }
    if (events >= 0)
        close(events);
    return exit_code == EXIT_DONE ? print_done(cli, "answers", "service") : exit_code;
}

/* ---- the command ---- */

static bool parse_object_type(const char *word, enum cli_object_type *ret)
{
    for (enum cli_object_type type = CLI_GROUP; type <= CLI_NODE; type++)
        if (strcmp(object_type_word(type), word) == 0) {
            *ret = type;
            return true;
        }
    return false;
}

/* Returns 0 if the target's type has the state. */
static int refuse_state(const struct cli *cli, const struct target *t, const char *goal)
{
    struct suggestion s = {.given = t->state};
    for (DWORD state = 0; state <= 130; state++) {
        const char *known = state_name(object_type_word(t->type), state);
        if (strcmp(known, "Unknown") == 0)
            continue;
        if (strcasecmp(known, t->state) == 0)
            return 0;
        suggestion_consider(&s, known);
    }
    char *suggested = suggestion_text(&s);
    int exit_code =
        t->state == goal
            ? cli_usage(cli, "--for must be state=STATE, exists, deleted or service, not '%s'%s",
                        goal, suggested)
            : cli_usage(cli, "a %s has no state '%s'%s", object_type_word(t->type), t->state,
                        suggested);
    free(suggested);
    return exit_code;
}

static int verb_wait(struct cli *cli, int argc, char **argv)
{
    const char *goal = NULL;
    struct target t = {0};
    DWORD timeout = INFINITE;
    const struct option options[] = {
        {.name = "--for", .text = &goal}, {.name = "--timeout", .duration_ms = &timeout}, {0}};
    int exit_code = cli_take_options(cli, &argc, argv, options, 0);
    if (exit_code == 0 && argc > 3)
        exit_code = cli_bad_argument(cli, argv[3]);
    if (exit_code != 0)
        return exit_code;
    t.name = argc > 2 ? argv[2] : NULL;
    if (!goal)
        return cli_usage(cli, "--for is missing; it takes state=STATE, exists, deleted or service");
    if (strcmp(goal, "service") == 0)
        return argc > 1 ? cli_usage(cli, "--for service takes no object")
                        : wait_for_service(cli, timeout);
    if (argc < 2 || !parse_object_type(argv[1], &t.type))
        return cli_usage(cli, "the kind of object must be resource, group or node");
    if (!t.name)
        return cli_usage(cli, "the name of the %s is missing", argv[1]);

    if (strncmp(goal, "state=", 6) == 0) {
        t.goal = ClusportGoalState;
        t.state = goal + 6;
    } else if (strcmp(goal, "exists") == 0 || strcmp(goal, "deleted") == 0) {
        t.goal = goal[0] == 'e' ? ClusportGoalExists : ClusportGoalDeleted;
    } else {
        t.goal = ClusportGoalState;
        t.state = goal;
    }
    if (t.goal == ClusportGoalState && refuse_state(cli, &t, goal) != 0)
        return EXIT_USAGE;

    exit_code = cli_open(cli);
    return exit_code == EXIT_DONE ? wait_for_condition(cli, &t, timeout) : exit_code;
}

const struct command command_wait = {
    .name = "wait",
    .arguments = "--for state=STATE|exists|deleted resource|group|node NAME [--timeout DURATION]\n"
                 "       clusport wait --for service [--timeout DURATION]",
    .summary = "wait until a condition is true",
    .help = "Checks every change, so even a short-lived state counts. The exit code is 0 if\n"
            "the condition is true, 3 if it cannot become true (the object does not exist),\n"
            "and 124 on timeout.",
    .run = verb_wait,
};
