/* SPDX-License-Identifier: MIT */
#include "cli/requests/waiting.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <clusport.h>
#include <jansson.h>

#include "base/macro.h"
#include "cli/objects/last_error.h"
#include "cli/objects/members.h"
#include "cli/requests/deadline.h"
#include "cli/requests/reasons.h"
#include "cli/session/answer.h"
#include "cli/session/outages.h"
#include "cli/text/diagnostics.h"
#include "cli/text/names.h"
#include "cli/text/output.h"
#include "cli/text/text.h"
#include "cli/text/utf8.h"

/* This file waits until a group, resource or node meets a condition, and says why if it does
 * not. */

/* Some conditions are polled at this interval: a check that confirms a state causes no event. */
#define CHECK_AGAIN_MS 100

/* ---- the condition ---- */

/* Returns the name or id by which the target is found. */
static const char *target_key(const struct target *t)
{
    return t->request ? sent_request_id(t->request) : t->name;
}

static const struct {
    DWORD not_found;
    const char *kinds; /* kinds of the events that matter */
} types[] = {
    [CLI_RESOURCE] = {ERROR_RESOURCE_NOT_FOUND, "quorum.state,resource.*"},
    [CLI_GROUP] = {ERROR_GROUP_NOT_FOUND, "quorum.state,group.*"},
    [CLI_NODE] = {ERROR_CLUSTER_NODE_NOT_FOUND, "quorum.state,node.*"},
};

/* Reads the number of the target's state. Returns a Win32 error code. */
static DWORD read_target_state(struct cli *cli, const struct target *t, DWORD *ret_state)
{
    _cleanup_object_ struct cli_object o = cli_object_find(cli->cluster, t->type, target_key(t));
    *ret_state = o.handle ? cli_object_state(&o) : NO_STATE;
    return *ret_state == NO_STATE ? GetLastError() : ERROR_SUCCESS;
}

/* Returns the bits of StatusInformation. A group has those of all its resources, and a node has
 * none. */
static uint64_t read_status_bits(struct cli *cli, enum cli_object_type type, const char *name)
{
    _cleanup_members_ struct members all = members_read(cli, type, name);
    uint64_t status = 0;
    for (size_t i = 0; i < all.count; i++)
        status |= all.items[i].status;
    return status;
}

enum {
    NOT_YET = -1,
    CHECK_AGAIN = -2, /* an event may never come */
    UNREACHABLE = -3, /* GetLastError() says why */
    OVERTAKEN = 256,  /* the wait has ended, and has printed why */
};

/* Returns whether the states are current. Without quorum they are only the last known ones. */
static bool knows_states(const struct cli *cli)
{
    BOOL has_quorum;
    return ClusportGetQuorum(cli->cluster, &has_quorum) != ERROR_SUCCESS || has_quorum;
}

/* Checks the condition. Returns EXIT_DONE, EXIT_FALSE, EXIT_ERROR or one of the values above. */
static int check_target(struct cli *cli, const struct target *t)
{
    if (!knows_states(cli))
        return NOT_YET;
    DWORD state, error = read_target_state(cli, t, &state);
    if (error == ERROR_CLUSTER_NODE_NOT_READY) /* quorum was lost meanwhile */
        return NOT_YET;
    if (is_outage(cli, error))
        return UNREACHABLE;
    bool gone = error == types[t->type].not_found || error == ERROR_RESOURCE_NOT_AVAILABLE ||
                error == ERROR_GROUP_NOT_AVAILABLE;
    if (error != ERROR_SUCCESS && !gone)
        return cli_fail(cli, error, "cannot read the state of %s '%s'", object_type_word(t->type),
                        t->name);
    if (t->goal == GOAL_DELETED)
        return gone ? EXIT_DONE : NOT_YET;
    if (gone)
        return t->goal == GOAL_EXISTS ? NOT_YET : EXIT_FALSE;
    if (t->goal == GOAL_EXISTS)
        return EXIT_DONE;
    const char *name = state_name(object_type_word(t->type), state);
    bool is_reached = strcasecmp(name, t->state) == 0;
    bool has_failed = t->ends_at_failure && strcmp(name, "Failed") == 0;
    if (!is_reached && !has_failed)
        return NOT_YET;
    const uint64_t status = read_status_bits(cli, t->type, target_key(t));
    _cleanup_free_ char *doubt = fetch_doubt_about_states(cli->cluster);
    if (doubt || status & CLUSPORT_STATUS_BEING_CHECKED)
        return CHECK_AGAIN;
    if (is_reached)
        return EXIT_DONE;
    DWORD now; /* the cluster may have restarted the object before the status was read */
    const bool has_changed = read_target_state(cli, t, &now) != ERROR_SUCCESS || now != state;
    return has_changed || status & CLUSPORT_STATUS_RESTARTS ? CHECK_AGAIN : EXIT_FALSE;
}

/* Returns whether the event reports the wanted state, so that a state counts even if it has already
 * ended. */
static bool is_reached_by(const struct target *t, const CLUSPORT_NOTIFICATION *n)
{
    if (t->goal != GOAL_STATE || n->dwNewState == NO_STATE ||
        strcmp(n->pszObject, object_type_word(t->type)) != 0 ||
        strcasecmp(state_name(object_type_word(t->type), n->dwNewState), t->state) != 0)
        return false;
    WCHAR *name = wide_from_text(target_key(t));
    bool same = lstrcmpiW(name, n->pszName) == 0 || lstrcmpiW(name, n->pszObjectId) == 0;
    free(name);
    return same;
}

/* ---- progress reports ---- */

#define CHECK_REASONS_MS 1000
#define REPORT_AGAIN_MS 5000 /* shortest interval between two reports */

/* A long wait reports what it waits for, and ends if it cannot succeed. */
struct progress {
    struct deadline next_check, next_report;
    bool was_in_vain, was_overtaken;
    char *reported;
};

/* Takes the text, and prints it unless it is empty or the same as the last one. */
static void report_progress(struct progress *p, char *text)
{
    if (*text && (!p->reported || strcmp(text, p->reported) != 0)) {
        cli_note(NULL, "still waiting: %s", text);
        p->next_report = deadline_after(REPORT_AGAIN_MS);
    }
    free(p->reported);
    p->reported = text;
}

/* The port continues when the cluster is back, so the wait does too. */
static void report_outage_of_wait(struct progress *p)
{
    p->next_check = deadline_after(CHECK_REASONS_MS);
    p->was_in_vain = p->was_overtaken = false;
    report_progress(p, error_text(GetLastError()));
}

static void report_overtaken(struct cli *cli, const struct target *t, const char *later)
{
    cli_fail(cli, ERROR_SUCCESS, "%s '%s' is not %s: overtaken by a later request to %s",
             object_type_word(t->type), t->name, t->state, later);
}

/* Returns whether a later request has overtaken the target's, and prints that. Two checks must
 * agree, because a restart on Pacemaker looks like a request for offline for a moment. */
static bool check_overtaken(struct cli *cli, const struct target *t, struct progress *p)
{
    char *later = t->request && knows_states(cli) ? sent_request_find_later(cli, t->request) : NULL;
    const bool ends = later && p->was_overtaken;
    p->was_overtaken = later != NULL;
    if (ends)
        report_overtaken(cli, t, later);
    free(later);
    return ends;
}

/* Reports the progress. Returns OVERTAKEN, or EXIT_FALSE if the wait is in vain because a provider
 * stays down, or else the given verdict. Two checks must agree: at the first one the request may
 * not have reached Pacemaker. */
static int check_wait_progress(struct cli *cli, const struct target *t, struct progress *p,
                               int verdict)
{
    p->next_check = deadline_after(CHECK_REASONS_MS);
    if (check_overtaken(cli, t, p))
        return OVERTAKEN;
    if (p->was_overtaken)
        return verdict;
    const bool is_in_vain = t->ends_at_failure && strcasecmp(t->state, "Online") == 0 &&
                            t->type == CLI_RESOURCE && lacks_provider(cli, target_key(t));
    const bool ends = is_in_vain && p->was_in_vain;
    p->was_in_vain = is_in_vain;
    if (!ends && deadline_left(&p->next_report) == 0)
        report_progress(p, explain_wait(cli, t->type, t->name));
    return ends ? EXIT_FALSE : verdict;
}

/* Waits for the condition. The port is created before the first check, so that no change is
 * missed. */
static int wait_for_target(struct cli *cli, const struct target *t, DWORD timeout_ms)
{
    struct deadline deadline = deadline_after(timeout_ms);
    struct progress progress = {.next_check = deadline_after(CHECK_REASONS_MS),
                                .next_report = deadline_after(2 * CHECK_REASONS_MS)};
    CLUSPORT_FILTER filter = {.cbSize = sizeof(filter), .pszKinds = types[t->type].kinds};
    HCHANGE port = NULL;
    DWORD r = ClusportCreatePort(cli->cluster, &filter, 1, NULL, &port);
    if (r != ERROR_SUCCESS)
        return cli_fail(cli, r, "cannot wait");

    int verdict = check_target(cli, t);
    if (verdict < 0)
        check_overtaken(cli, t, &progress);
    while (verdict < 0) {
        CLUSPORT_NOTIFICATION *n = NULL;
        DWORD left = deadline_left(&deadline), until_check = deadline_left(&progress.next_check);
        if (verdict == CHECK_AGAIN && until_check > CHECK_AGAIN_MS)
            until_check = CHECK_AGAIN_MS;
        bool is_part = left > until_check;
        r = ClusportGetNotification(port, is_part ? until_check : left, &n);
        if (r == ERROR_SUCCESS && is_reached_by(t, n))
            verdict = EXIT_DONE;
        else if (r == ERROR_SUCCESS || (r == WAIT_TIMEOUT && is_part))
            verdict = check_target(cli, t);
        else
            verdict =
                r == WAIT_TIMEOUT ? EXIT_TIMED_OUT : cli_fail(cli, r, "cannot continue waiting");
        ClusportFreeNotification(n);
        if (verdict == UNREACHABLE)
            report_outage_of_wait(&progress);
        else if (verdict < 0 && deadline_left(&progress.next_check) == 0)
            verdict = check_wait_progress(cli, t, &progress, verdict);
    }
    free(progress.reported);
    CloseClusterNotifyPort(port);
    return verdict;
}

static void report_missing_target(struct cli *cli, const struct target *t)
{
    _cleanup_free_ char *other = describe_other_kind(cli, types[t->type].not_found, t->name);
    cli_fail(cli, ERROR_SUCCESS, "%s '%s' does not exist%s", object_type_word(t->type), t->name,
             other);
}

static int report_wait_result(struct cli *cli, const struct target *t, int verdict)
{
    const char *reached = t->goal == GOAL_STATE    ? t->state
                          : t->goal == GOAL_EXISTS ? "exists"
                                                   : "deleted";
    DWORD state;
    if (verdict == EXIT_DONE && cli->json && t->goal == GOAL_STATE)
        return print_line(cli,
                          or_exit(json_pack("{s:s, s:s, s:s}", "type", object_type_word(t->type),
                                            "name", t->name, "state",
                                            read_target_state(cli, t, &state) == ERROR_SUCCESS
                                                ? state_name(object_type_word(t->type), state)
                                                : reached)));
    if (verdict == EXIT_DONE)
        return print_done(cli, reached, t->name);
    _cleanup_free_ char *doubt =
        verdict == EXIT_TIMED_OUT ? fetch_doubt_about_states(cli->cluster) : NULL;
    if (verdict == EXIT_TIMED_OUT && !knows_states(cli)) {
        cli_fail(cli, ERROR_SUCCESS,
                 "%s '%s': this node has no quorum or no ClusPort leader, so it knows only the "
                 "last states; "
                 "'clusport status' says why",
                 object_type_word(t->type), t->name);
    } else if (doubt) {
        cli_fail(cli, ERROR_SUCCESS,
                 "%s '%s': only its last state is known: %s; see 'clusport status'",
                 object_type_word(t->type), t->name, doubt);
    } else if (verdict == EXIT_TIMED_OUT) {
        cli_fail(cli, ERROR_SUCCESS, "%s '%s': not %s in time", object_type_word(t->type), t->name,
                 reached);
        if (t->goal == GOAL_STATE && !print_wait_reasons(cli, t->type, t->name))
            print_failure_reasons(cli, t->type, t->name);
    }
    const bool is_gone =
        verdict == EXIT_FALSE && read_target_state(cli, t, &state) != ERROR_SUCCESS;
    if (is_gone && t->request)
        report_overtaken(cli, t, "delete it");
    else if (is_gone)
        report_missing_target(cli, t);
    else if (verdict == EXIT_FALSE &&
             !print_failure_reasons(cli, t->type, t->name)) /* the object was restarted meanwhile */
        cli_fail(cli, ERROR_SUCCESS, "%s '%s' failed", object_type_word(t->type), t->name);
    return verdict == OVERTAKEN ? EXIT_FALSE : verdict;
}

int wait_for_condition(struct cli *cli, const struct target *t, DWORD timeout_ms)
{
    return report_wait_result(cli, t, wait_for_target(cli, t, timeout_ms));
}

int wait_for_state_silently(struct cli *cli, const struct cli_object *o, const char *state,
                            DWORD timeout_ms)
{
    _cleanup_(sent_request_fini) struct sent_request request =
        sent_request_begin(o, strcasecmp(state, "Online") == 0);
    const struct target t = {.type = o->type,
                             .name = o->name,
                             .goal = GOAL_STATE,
                             .state = state,
                             .ends_at_failure = true,
                             .request = &request};
    int verdict = wait_for_target(cli, &t, timeout_ms);
    return verdict == EXIT_DONE ? verdict : report_wait_result(cli, &t, verdict);
}

int print_reached_state(struct cli *cli, const struct cli_object *o, const char *state)
{
    const struct target t = {.type = o->type, .name = o->name, .goal = GOAL_STATE, .state = state};
    /* A disk that went offline may have ended programs. */
    if (strcasecmp(state, "Offline") == 0)
        print_wait_reasons(cli, o->type, o->name);
    else if (strcasecmp(state, "Online") == 0)
        warn_of_unmonitored(cli, o->type, o->name);
    return report_wait_result(cli, &t, EXIT_DONE);
}

int wait_for_state(struct cli *cli, const struct cli_object *o, const char *state, DWORD timeout_ms)
{
    const int exit_code = wait_for_state_silently(cli, o, state, timeout_ms);
    return exit_code == EXIT_DONE ? print_reached_state(cli, o, state) : exit_code;
}
