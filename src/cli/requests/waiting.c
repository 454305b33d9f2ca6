/* SPDX-License-Identifier: MIT */
#include "cli/requests/waiting.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <jansson.h>

#include "base/macro.h"
#include "cli/objects/last_error.h"
#include "cli/objects/reading.h"
#include "cli/requests/deadline.h"
#include "cli/requests/reasons.h"
#include "cli/session/supervision.h"
#include "cli/text/diagnostics.h"
#include "cli/text/names.h"
#include "cli/text/output.h"
#include "cli/text/text.h"

/* This file tells the user about ClusportWait(): what it waits for, and how it has ended. */

#define FIRST_REPORT_MS 2000
#define CHECK_REASONS_MS 1000
#define REPORT_AGAIN_MS 5000 /* shortest interval between two reports */

static const struct {
    DWORD type, not_found;
} types[] = {
    [CLI_RESOURCE] = {CLUSTER_OBJECT_TYPE_RESOURCE, ERROR_RESOURCE_NOT_FOUND},
    [CLI_GROUP] = {CLUSTER_OBJECT_TYPE_GROUP, ERROR_GROUP_NOT_FOUND},
    [CLI_NODE] = {CLUSTER_OBJECT_TYPE_NODE, ERROR_CLUSTER_NODE_NOT_FOUND},
};

struct progress {
    struct cli *cli;
    const struct target *target;
    struct deadline next_report;
    char *reported;
};

/* Returns a malloc'ed text, which may be empty. Pacemaker gives an online resource its new
 * parameters only after the operations that are under way, so its group may have the reason. */
static char *explain_target(struct cli *cli, const struct target *t)
{
    char *text = explain_wait(cli, t->type, t->name);
    if (*text || t->type != CLI_RESOURCE || t->goal != ClusportGoalOnline)
        return text;
    json_auto_t *group =
        read_object_part(cli->cluster, CLUSTER_OBJECT_TYPE_RESOURCE, t->name, ClusportPartGroup);
    if (!json_is_string(group))
        return text;
    free(text);
    return explain_wait(cli, CLI_GROUP, json_string_value(group));
}

/* Prints what the wait is for, unless that is nothing or the same as the last time. */
static BOOL WINAPI on_wait_progress(const CLUSPORT_PROGRESS *now)
{
    struct progress *p = now->pContext;
    const DWORD status = now->dwStatus;
    if (status == ERROR_IO_PENDING && deadline_left(&p->next_report) > 0)
        return TRUE;
    p->next_report = deadline_after(CHECK_REASONS_MS);
    char *text =
        status == ERROR_IO_PENDING ? explain_target(p->cli, p->target) : error_text(status);
    if (*text && (!p->reported || strcmp(text, p->reported) != 0)) {
        cli_note(NULL, "still waiting: %s", text);
        p->next_report = deadline_after(REPORT_AGAIN_MS);
    }
    free(p->reported);
    p->reported = text;
    return TRUE;
}

static const char *name_of_goal(const struct target *t)
{
    return t->state ? t->state : t->goal == ClusportGoalExists ? "exists" : "deleted";
}

static void report_timeout_of_wait(struct cli *cli, const struct target *t, const char *why)
{
    const char *word = object_type_word(t->type);
    _cleanup_free_ char *doubt = fetch_doubt_about_states(cli->cluster);
    if (doubt) {
        cli_fail(cli, ERROR_SUCCESS,
                 "%s '%s': only its last state is known: %s; see 'clusport status'", word, t->name,
                 doubt);
        return;
    }
    cli_fail(cli, ERROR_SUCCESS, "%s '%s': not %s in time", word, t->name, name_of_goal(t));
    if (t->state && !print_wait_reasons(cli, t->type, t->name) &&
        !print_failure_reasons(cli, t->type, t->name) && *why)
        cli_fail(cli, ERROR_SUCCESS, "%s", why);
}

int wait_for_target(struct cli *cli, const struct target *t, DWORD timeout_ms)
{
    struct progress progress = {cli, t, .next_report = deadline_after(FIRST_REPORT_MS)};
    const CLUSPORT_WAIT wait = {.cbSize = sizeof(wait),
                                .dwType = types[t->type].type,
                                .pszName = t->id ? t->id : t->name,
                                .dwGoal = t->goal,
                                .pszState = t->state,
                                .pfnProgress = on_wait_progress,
                                .pContext = &progress};
    const DWORD r = ClusportWait(cli->cluster, &wait, timeout_ms);
    const bool is_gone = r == types[t->type].not_found;
    const char *word = object_type_word(t->type);
    _cleanup_free_ char *why = or_exit(strdup(ClusportGetReason()));
    free(progress.reported);
    if (r == ERROR_SUCCESS || (is_gone && t->may_be_gone))
        return EXIT_DONE;
    if (r == WAIT_TIMEOUT) {
        report_timeout_of_wait(cli, t, why);
        return EXIT_TIMED_OUT;
    }
    if (is_gone && t->goal == ClusportGoalState) {
        _cleanup_free_ char *other = describe_other_kind(cli, r, t->name);
        cli_fail(cli, ERROR_SUCCESS, "%s '%s' does not exist%s", word, t->name, other);
    } else if (is_gone || r == ERROR_CANCELLED) {
        cli_fail(cli, ERROR_SUCCESS, "%s '%s' is not %s: %s", word, t->name, t->state,
                 is_gone ? "overtaken by a later request to delete it" : why);
    } else if (r != ERROR_RESOURCE_FAILED) {
        return cli_fail(cli, r, "cannot wait");
    } else if (!print_failure_reasons(cli, t->type, t->name)) {
        cli_fail(cli, ERROR_SUCCESS, "%s", why);
    }
    return EXIT_FALSE;
}

/* The user may have written the state in any case. */
static const char *spell_awaited_state(const struct target *t)
{
    for (DWORD state = 0; state <= ClusterResourceOfflinePending; state++)
        if (strcasecmp(state_name(object_type_word(t->type), state), t->state) == 0)
            return state_name(object_type_word(t->type), state);
    return t->state;
}

static int print_met_goal(struct cli *cli, const struct target *t)
{
    if (!cli->json || !t->state)
        return print_done(cli, name_of_goal(t), t->name);
    return print_line(cli, or_exit(json_pack("{s:s, s:s, s:s}", "type", object_type_word(t->type),
                                             "name", t->name, "state", spell_awaited_state(t))));
}

int wait_for_condition(struct cli *cli, const struct target *t, DWORD timeout_ms)
{
    const int exit_code = wait_for_target(cli, t, timeout_ms);
    return exit_code == EXIT_DONE ? print_met_goal(cli, t) : exit_code;
}

int wait_for_state_silently(struct cli *cli, const struct cli_object *o, const char *state,
                            DWORD timeout_ms)
{
    const struct target t = {.type = o->type,
                             .name = o->name,
                             .id = *o->id ? o->id : NULL,
                             .goal = strcmp(state, "Online") == 0 ? ClusportGoalOnline
                                                                  : ClusportGoalOffline,
                             .state = state};
    return wait_for_target(cli, &t, timeout_ms);
}

int print_reached_state(struct cli *cli, const struct cli_object *o, const char *state)
{
    /* A disk that went offline may have ended programs. */
    if (strcmp(state, "Offline") == 0)
        print_wait_reasons(cli, o->type, o->name);
    else
        warn_of_unmonitored(cli, o->type, o->name);
    return print_met_goal(cli, &(struct target){.type = o->type, .name = o->name, .state = state});
}

int wait_for_state(struct cli *cli, const struct cli_object *o, const char *state, DWORD timeout_ms)
{
    const int exit_code = wait_for_state_silently(cli, o, state, timeout_ms);
    return exit_code == EXIT_DONE ? print_reached_state(cli, o, state) : exit_code;
}
