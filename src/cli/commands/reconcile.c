/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <clusport.h>

#include "base/macro.h"
#include "cli/cli.h"
#include "cli/commands.h"
#include "cli/objects/objects_json.h"
#include "cli/objects/selection_options.h"
#include "cli/options.h"
#include "cli/requests/deadline.h"
#include "cli/session/connection.h"
#include "cli/text/diagnostics.h"
#include "cli/text/output.h"
#include "cli/text/quantity.h"
#include "cli/text/text.h"
#include "cli/watch/output.h"
#include "cli/watch/process.h"
#include "cli/watch/program.h"
#include "cli/watch/stop.h"

/* The library's state port decides when a state is due. This file prints it, or runs a command. */

constexpr DWORD DEFAULT_LIMIT_MS = 60000;
constexpr DWORD STOP_POLL_MS = 200;

struct reconciler {
    struct selection_options selection;
    CLUSPORT_STATE_OPTIONS options;
    const char *command; /* NULL if the states are printed */
    uint64_t count;      /* number of states to handle; 0 for no limit */
    DWORD timeout_ms;

    HCHANGE port;
    uint64_t handled;
    unsigned failures; /* since the last success */
    bool has_run;      /* the command's program has existed */
    bool has_hung;     /* the last call has exceeded the limit */
    bool is_waiting;   /* a message has said so */
};

static int parse_reconcile_options(struct cli *cli, int argc, char **argv, struct reconciler *r)
{
    *r = (struct reconciler){.options = {.cbSize = sizeof(r->options),
                                         .dwFlags = CLUSPORT_STATE_NOTICES,
                                         .dwLimitMs = DEFAULT_LIMIT_MS,
                                         .dwEveryMs = INFINITE},
                             .timeout_ms = INFINITE};
    const char *count = NULL;
    const struct option options[] = {SELECTION_OPTIONS(&r->selection),
                                     {.name = "--exec", .text = &r->command},
                                     {.name = "--once-per-cluster", .text = &r->options.pszReader},
                                     {.name = "--every", .duration_ms = &r->options.dwEveryMs},
                                     {.name = "--limit", .duration_ms = &r->options.dwLimitMs},
                                     {.name = "--count", .text = &count},
                                     {.name = "--timeout", .duration_ms = &r->timeout_ms},
                                     {}};
    const int exit_code = cli_take_options(cli, &argc, argv, options, 0);
    if (exit_code != 0)
        return exit_code;
    if (argc > 1)
        return cli_bad_argument(cli, argv[1]);
    if (selection_check_options(cli, &r->selection) != EXIT_DONE)
        return EXIT_USAGE;
    const char *missing = objects_json_find_missing_type(&r->selection);
    if (missing)
        return cli_usage(cli, "a state does not have the %s; 'clusport watch' has its events",
                         missing);
    if (count && (!parse_unsigned(count, &r->count) || r->count == 0))
        return cli_usage(cli, "--count must be a number of states, not '%s'", count);
    if (r->command && !r->command[strspn(r->command, " \t\n")])
        return cli_usage(cli, "--exec needs a command");
    if (r->options.dwEveryMs == 0 || r->timeout_ms == 0)
        return cli_usage(cli, "%s must be longer than 0", r->timeout_ms ? "--every" : "--timeout");
    if (r->options.dwLimitMs == 0 || r->options.dwLimitMs > INT32_MAX)
        return cli_usage(cli, "--limit must be longer than 0 and at most 24 days");
    return EXIT_DONE;
}

/* ---- one call of the command ---- */

static void set_number_variable(const char *name, ULONGLONG number)
{
    char digits[24];
    snprintf(digits, sizeof(digits), "%llu", (unsigned long long)number);
    setenv(name, digits, 1);
}

static pid_t start_reconcile_command(const char *command, const CLUSPORT_OBJECTS *state)
{
    size_t size;
    char *json = objects_json_write(state, false, &size);
    _cleanup_close_ int input = process_input_file(json, size);
    free(json); /* the fork need not copy its page tables */
    const pid_t pid = process_fork(input, -1);
    if (pid != 0)
        return pid;
    set_number_variable("CLUSPORT_REVISION", state->ullRevision);
    if (state->ullTurn != 0)
        set_number_variable("CLUSPORT_TURN", state->ullTurn);
    else
        unsetenv("CLUSPORT_TURN");
    process_exec_shell(command);
}

/* Returns whether the command ends within its limit. A stop waits for that, unless the last call
 * has hung. */
static bool await_reconcile_command(const struct reconciler *r, pid_t pid, int *ret_status)
{
    const struct deadline limit = deadline_after(r->options.dwLimitMs);
    const DWORD step_ms = r->has_hung ? STOP_POLL_MS : INFINITE;
    while (!process_await_end(pid, (int)MIN(deadline_left(&limit), step_ms), ret_status))
        if (deadline_left(&limit) == 0 || stop_is_pending())
            return false;
    return true;
}

/* Returns NULL after a success, and otherwise a malloc'ed phrase such as "ends with signal 9". */
static char *describe_command_failure(const struct reconciler *r, int status)
{
    if (r->has_hung) {
        _cleanup_free_ char *limit = duration_text(r->options.dwLimitMs);
        return formatted_text("takes longer than %s", limit);
    }
    if (!WIFEXITED(status))
        return formatted_text("ends with signal %d", WTERMSIG(status));
    return status == 0 ? NULL : formatted_text("ends with exit code %d", WEXITSTATUS(status));
}

/* `failure` is NULL after a success. */
static void finish_reconcile_call(struct cli *cli, struct reconciler *r,
                                  const CLUSPORT_OBJECTS *state, const char *failure)
{
    /* The public report leaves out the command, which may have a password. */
    _cleanup_free_ char *report = failure ? join_two("its command", " ", failure) : NULL;
    ClusportFinishState(r->port, report);
    if (failure && !stop_is_pending())
        cli_note(cli, "'%s' %s at revision %llu; retrying with the newest state", r->command,
                 failure, (unsigned long long)state->ullRevision);
    else if (!failure && r->failures > 0)
        cli_note(cli, "'%s' has succeeded at attempt %u", r->command, r->failures + 1);
    r->failures = failure ? r->failures + 1 : 0;
    r->handled += !failure;
}

/* A program that is missing at the first call is a typo, or is not installed on this node. Then
 * the reconciler exits, so that another node can take over. Later it may just be in an upgrade. */
static int run_reconcile_command(struct cli *cli, struct reconciler *r,
                                 const CLUSPORT_OBJECTS *state)
{
    _cleanup_free_ char *failure = NULL;
    int status = 0;
    const pid_t pid = start_reconcile_command(r->command, state);
    if (pid < 0) {
        failure = formatted_text("cannot be started (%s)", strerror(errno));
    } else {
        r->has_hung = !await_reconcile_command(r, pid, &status);
        if (r->has_hung)
            process_terminate(pid, &status);
        const int code = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
        if (!r->has_run && (code == 126 || code == 127) && command_lacks_program(r->command))
            return process_report_unusable(cli, r->command);
        r->has_run = true;
        failure = describe_command_failure(r, status);
    }
    finish_reconcile_call(cli, r, state, failure);
    return EXIT_DONE;
}

/* ---- the loop ---- */

static int print_reconciled_state(struct reconciler *r, const CLUSPORT_OBJECTS *state)
{
    size_t size;
    _cleanup_free_ char *json = objects_json_write(state, false, &size);
    fwrite(json, 1, size, stdout);
    const int exit_code = flush_output();
    ClusportFinishState(r->port, NULL);
    r->handled++;
    return exit_code;
}

/* A stop waits for the command, and so never leaves its work half done. */
static int handle_reconciled_state(struct cli *cli, struct reconciler *r,
                                   const CLUSPORT_OBJECTS *state)
{
    sigset_t before;
    if (!r->command)
        return print_reconciled_state(r, state);
    stop_hold(&before);
    const int exit_code = run_reconcile_command(cli, r, state);
    stop_release(&before);
    return exit_code;
}

/* `reason` is "" if the states are the present ones. */
static void report_staleness(struct cli *cli, struct reconciler *r, const char *reason)
{
    if (strcmp(reason, "standby") == 0)
        cli_note(cli, "standing by for the turn of '%s'", r->options.pszReader);
    else if (*reason)
        cli_note(cli, "waiting, because the present state is unknown: %s", reason);
    else if (r->is_waiting && r->options.pszReader)
        cli_note(cli, "this copy has the turn of '%s'", r->options.pszReader);
    else if (r->is_waiting)
        cli_note(cli, "the present state is known");
    r->is_waiting = *reason;
}

static int handle_states(struct cli *cli, struct reconciler *r)
{
    const struct deadline end = deadline_after(r->timeout_ms);
    int exit_code = EXIT_DONE;
    while (exit_code == EXIT_DONE && (r->count == 0 || r->handled < r->count)) {
        CLUSPORT_OBJECTS *state;
        const DWORD left_ms = deadline_left(&end);
        const DWORD error = left_ms > 0 ? ClusportGetState(r->port, left_ms, &state) : WAIT_TIMEOUT;
        if (error == ERROR_SUCCESS) {
            report_staleness(cli, r, "");
            exit_code = handle_reconciled_state(cli, r, state);
            LocalFree(state);
        } else if (error == ERROR_IO_PENDING) {
            report_staleness(cli, r, ClusportGetReason());
        } else if (error == WAIT_TIMEOUT) {
            exit_code = EXIT_TIMED_OUT;
        } else {
            stop_yield();
            exit_code = cli_fail(cli, error, "cannot read the state");
        }
    }
    return exit_code;
}

static void append_selection_words(char **text, const char *option, const struct value_list *values)
{
    for (int i = 0; i < values->count; i++) {
        append_piece(text, " ", option);
        append_piece(text, " ", values->items[i]);
    }
}

/* Returns the malloc'ed name by which `status` calls this listener. */
static char *name_reconciler(const struct reconciler *r)
{
    char *name = or_exit(strdup(r->options.pszReader ?: "reconcile"));
    if (!r->options.pszReader) {
        append_selection_words(&name, "--object", &r->selection.objects);
        append_selection_words(&name, "--group", &r->selection.groups);
        append_selection_words(&name, "--type", &r->selection.types);
    }
    return name;
}

static int open_reconciler_port(struct cli *cli, struct reconciler *r)
{
    _cleanup_free_ char *name = name_reconciler(r);
    const CLUSPORT_QUERY query = objects_json_query(selection_from_options(&r->selection));
    CLUSPORT_STATE_OPTIONS options = r->options;
    options.pszName = name;
    const DWORD error = ClusportCreateStatePort(cli->cluster, &query, &options, &r->port);
    if (error != ERROR_SUCCESS && options.pszReader)
        return cli_fail(cli, error, "cannot claim the name '%s' of --once-per-cluster", name);
    if (error != ERROR_SUCCESS)
        return cli_fail(cli, error, "cannot read the state");
    if (*ClusportGetReason())
        cli_note(cli, "%s", ClusportGetReason());
    return EXIT_DONE;
}

static int verb_reconcile(struct cli *cli, int argc, char **argv)
{
    struct reconciler r;
    int exit_code = parse_reconcile_options(cli, argc, argv, &r);
    if (exit_code == EXIT_DONE)
        exit_code = cli_open(cli);
    if (exit_code == EXIT_DONE)
        exit_code = open_reconciler_port(cli, &r);
    if (exit_code != EXIT_DONE)
        return exit_code;
    if (r.options.pszReader)
        stop_guard_port(r.port);
    if (r.command) {
        complain_without_waiting();
        signal(SIGPIPE, SIG_IGN);
    } else {
        watch_output_end_with_reader();
    }
    exit_code = handle_states(cli, &r);
    stop_close_port(r.port);
    return exit_code;
}

const struct command command_reconcile = {
    .name = "reconcile",
    .arguments = "[--object TYPE[/NAME]]... [--group NAME]...\n"
                 "                          [--type NAME]... [--exec COMMAND] [--limit DURATION]\n"
                 "                          [--once-per-cluster NAME] [--every DURATION]\n"
                 "                          [--count N] [--timeout DURATION]",
    .summary = "keep something outside equal to the cluster's state",
    .help = "--object TYPE    select objects of this type, or by name: 'resource/web-*'\n"
            "--group NAME     select this group and its resources; NAME may be a pattern\n"
            "--type NAME      select this resource type and its resources, likewise\n"
            "--exec COMMAND   run COMMAND with sh at the start, and whenever the selected\n"
            "                 objects differ from those that it has last handled. It reads\n"
            "                 them as JSON from standard input. After any failure it is run\n"
            "                 again, with the newest state\n"
            "--limit T        time limit for one run of COMMAND (default: 60s)\n"
            "--once-per-cluster NAME\n"
            "                 keep only one copy with this NAME active in the cluster; when\n"
            "                 it exits, another takes over, with a higher $CLUSPORT_TURN\n"
            "--every T        repeat the call after this time, even without a change\n"
            "--count N        exit after N handled states (exit code 0)\n"
            "--timeout T      exit after this time (exit code 124)\n"
            "Without --exec, each new state is printed as one line of JSON. So --count 1\n"
            "reads the present objects once, with their properties.",
    .run = verb_reconcile,
};
