/* SPDX-License-Identifier: MIT */
#include "cli/commands/watch_alert.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cli/text/text.h"

/* ---- which operation has ended ---- */

/* A failed operation, as read from a detail like "promote on node1 failed: no peer (exit code 1)".
 * Events have no fields for it. */
struct failed_operation {
    const char *task; /* NULL if the detail names no operation */
    char node[256];   /* "" if the detail names no node */
    int result;
    bool is_timeout;
};

enum { OCF_GENERIC_ERROR = 1, OCF_NOT_RUNNING = 7 };

static bool begins_with_words(const char *text, const char *words)
{
    return strncmp(text, words, strlen(words)) == 0;
}

/* Returns what follows the words if the text has them before its first ": ", or else NULL. An
 * application's output always comes after such a colon. */
static const char *find_before_colon(const char *text, const char *words)
{
    const char *at = strstr(text, words), *colon = strstr(text, ": ");
    return at && (!colon || at < colon) ? at + strlen(words) : NULL;
}

/* Returns whether the note begins like "start on node1 failed", and then fills in `ret`. */
static bool read_operation_of_note(const char *note, struct failed_operation *ret)
{
    static const char *const tasks[][2] = {
        {"start", "start"},           {"stop", "stop"},
        {"promote", "promote"},       {"demote", "demote"},
        {"monitor", "monitor"},       {"asyncmon", "monitor"},
        {"migrate_to", "migrate_to"}, {"migrate_from", "migrate_from"}};
    for (size_t i = 0; i < sizeof(tasks) / sizeof(tasks[0]); i++) {
        struct failed_operation found = {.task = tasks[i][1]};
        int length = 0;
        if (!begins_with_words(note, tasks[i][0]))
            continue;
        const char *rest = note + strlen(tasks[i][0]);
        if (sscanf(rest, " on %255s%n", found.node, &length) != 1)
            continue;
        found.is_timeout = begins_with_words(rest + length, " timed out");
        if (found.is_timeout || begins_with_words(rest + length, " failed")) {
            *ret = found;
            return true;
        }
    }
    return false;
}

/* Returns the exit code that the words before the next colon name, or -1. */
static int exit_code_before_colon(const char *text)
{
    static const char *const phrases[] = {" with exit code ", " gave exit code ", "(exit code "};
    if (begins_with_words(text, "exit code "))
        return atoi(text + strlen("exit code "));
    for (size_t i = 0; i < sizeof(phrases) / sizeof(phrases[0]); i++) {
        const char *digits = find_before_colon(text, phrases[i]);
        if (digits)
            return atoi(digits);
    }
    return -1;
}

/* Returns the code in the last "(exit code 5)", which follows an agent's reason, or -1. */
static int exit_code_after_reason(const char *text)
{
    int code = -1;
    for (const char *at = text; (at = strstr(at, "exit code ")); at++) {
        char *end;
        const long number = strtol(at + strlen("exit code "), &end, 10);
        if (*end == ')')
            code = (int)number;
    }
    return code;
}

/* Returns the exit code of a failure such as "it did not start: it ended with exit code 3: OUTPUT".
 * It is never 0, which alert agents take for a success. An application that has exited with 0 has
 * failed because it no longer runs. */
static int result_of_failure(const char *failure, const char *task)
{
    int code = -1;
    const char *part = failure;
    /* The first part says what has failed, and the second how. CheckCommand adds a third. */
    for (int parts = 2; parts > 0 && part && code < 0; parts--) {
        /* After a signal, Pacemaker's monitor finds that the application does not run. */
        if (find_before_colon(part, "by signal "))
            return task && strcmp(task, "monitor") == 0 ? OCF_NOT_RUNNING : OCF_GENERIC_ERROR;
        if (find_before_colon(part, " did not finish within ") ||
            begins_with_words(part, "its program exited immediately"))
            return OCF_GENERIC_ERROR;
        code = exit_code_before_colon(part);
        parts += begins_with_words(part, "it was not ready within ");
        part = strstr(part, ": ");
        part = part ? part + strlen(": ") : NULL;
    }
    if (code < 0)
        code = exit_code_after_reason(failure);
    return code > 0 ? code : code == 0 ? OCF_NOT_RUNNING : OCF_GENERIC_ERROR;
}

static bool is_note_about_nodes(const char *note)
{
    return begins_with_words(note, "cannot run on ") ||
           begins_with_words(note, "waits for a node: ");
}

/* A detail is a list of notes with "; " between them. The first colon begins the failure's reason,
 * unless it only says why the resource cannot run on some node. */
static void read_failed_operation(const char *detail, struct failed_operation *ret)
{
    *ret = (struct failed_operation){0};
    const char *note = detail;
    while (!read_operation_of_note(note, ret)) {
        const char *end = strstr(note, "; ");
        if (!end || (!find_before_colon(note, "; ") && !is_note_about_nodes(note)))
            break;
        note = end + strlen("; ");
    }
    ret->result = ret->is_timeout ? OCF_GENERIC_ERROR : result_of_failure(note, ret->task);
}

/* Returns whether the resource stopped because its node was lost. No operation ends in that
 * case. */
static bool is_lost_with_node(const struct alert *a, const json_t *event)
{
    return json_object_get(a->lost, json_string_value(a->node)) ||
           strcmp(json_text_field(json_object_get(event, "actor"), "reason"), "failover") == 0;
}

static const char *task_of_failure(const json_t *event)
{
    const char *from = json_text_field(event, "old");
    struct failed_operation failed;
    read_failed_operation(json_text_field(event, "detail"), &failed);
    return failed.task                           ? failed.task
           : strcmp(from, "OnlinePending") == 0  ? "start"
           : strcmp(from, "OfflinePending") == 0 ? "stop"
                                                 : "monitor";
}

static const char *task_of_state(struct alert *a, const json_t *event)
{
    const char *to = json_text_field(event, "new"), *id = json_text_field(event, "id");
    json_t *before = json_object_get(a->online, id);
    const char *from = json_text_field(event, "old");
    if (strcmp(to, "Online") == 0) {
        const bool is_promotion = strncmp(json_text_field(event, "detail"), "promoted", 8) == 0;
        const bool has_run_there =
            before ? json_equal(before, a->node) : strcmp(from, "OfflinePending") == 0;
        json_object_set(a->online, id, a->node);
        return has_run_there || is_promotion ? NULL : "start";
    }
    if (strcmp(from, to) == 0)
        return NULL;
    if (strcmp(to, "Offline") != 0 && strcmp(to, "Failed") != 0)
        return NULL;
    if (before) { /* the event may already name the group's next node */
        json_decref(a->node);
        a->node = json_incref(before);
        json_object_del(a->online, id);
    }
    return strcmp(to, "Failed") == 0     ? task_of_failure(event)
           : is_lost_with_node(a, event) ? NULL
                                         : "stop";
}

static void track_node_state(struct alert *a, const json_t *event)
{
    if (strcmp(json_text_field(event, "new"), "Down") == 0)
        json_object_set_new(a->lost, json_text_field(event, "name"), json_true());
    else
        json_object_del(a->lost, json_text_field(event, "name"));
}

void alert_read_event(struct alert *a, const json_t *event)
{
    const char *kind = json_text_field(event, "kind");
    a->online = a->online ? a->online : or_exit(json_object());
    a->lost = a->lost ? a->lost : or_exit(json_object());
    json_decref(a->node);
    a->node = or_exit(json_string(json_text_field(event, "owner")));
    a->task = NULL;
    if (strcmp(kind, "node.state") == 0)
        track_node_state(a, event);
    else if (strcmp(kind, "resource.state") == 0)
        a->task = task_of_state(a, event);
    else if (strcmp(kind, "resource.role") == 0 &&
             strcmp(json_text_field(event, "new"), "Promoted") == 0)
        a->task = "promote";
    else if (strcmp(kind, "resource.role") == 0 && !is_lost_with_node(a, event))
        a->task = "demote";
}

void alert_fini(struct alert *a)
{
    json_decref(a->online);
    json_decref(a->lost);
    json_decref(a->node);
    *a = (struct alert){0};
}

/* ---- the variables ---- */

static void setenv_number(const char *name, json_int_t value)
{
    char text[32];
    snprintf(text, sizeof(text), "%lld", (long long)value);
    setenv(name, text, 1);
}

static void setenv_alert_time(const char *time_text)
{
    char text[64];
    struct tm tm = {0};
    const char *rest = strptime(time_text, "%Y-%m-%dT%H:%M:%S", &tm);
    time_t seconds = timegm(&tm);
    if (!rest)
        return;
    setenv_number("CRM_alert_timestamp_epoch", seconds);
    snprintf(text, sizeof(text), "%.6s", rest + (*rest == '.'));
    setenv("CRM_alert_timestamp_usec", text, 1);
    char clock[16];
    strftime(clock, sizeof(clock), "%H:%M:%S", localtime_r(&seconds, &tm));
    snprintf(text, sizeof(text), "%s%.7s", clock, rest);
    setenv("CRM_alert_timestamp", text, 1);
}

/* An instance of a clone is "db@node1" here, and "db" in Pacemaker. */
static void setenv_alert_resource(const char *name, const char *node)
{
    const char *at = strrchr(name, '@');
    char *own = or_exit(at && strcmp(at + 1, node) == 0 ? strndup(name, (size_t)(at - name))
                                                        : strdup(name));
    setenv("CRM_alert_rsc", own, 1);
    free(own);
}

static void set_resource_alert(const struct alert *a, const json_t *event)
{
    const char *node = json_string_value(a->node), *detail = json_text_field(event, "detail");
    const bool has_failed = strcmp(json_text_field(event, "new"), "Failed") == 0;
    struct failed_operation failed = {0};
    if (has_failed)
        read_failed_operation(detail, &failed);
    setenv("CRM_alert_kind", "resource", 1);
    setenv_alert_resource(json_text_field(event, "name"), node);
    setenv("CRM_alert_node", *failed.node ? failed.node : node, 1);
    setenv("CRM_alert_task", a->task, 1);
    setenv("CRM_alert_desc", has_failed ? detail : "ok", 1);
    setenv_number("CRM_alert_rc", failed.result);
    setenv("CRM_alert_status", !has_failed ? "0" : failed.is_timeout ? "2" : "4", 1);
    setenv("CRM_alert_target_rc", "0", 1);
    setenv("CRM_alert_interval", "0", 1);
    setenv("CRM_alert_exec_time", "0", 1);
}

static const char *fencing_fact_or(const json_t *event, const char *key, const char *otherwise)
{
    const char *text = json_text_field(json_object_get(event, "new"), key);
    return *text ? text : otherwise;
}

/* Agents search the description for the action and the result, so it has Pacemaker's form. The task
 * is the same for all actions. Events have no number for an error, so each failure has Pacemaker's
 * generic one. */
static void set_fencing_alert(const json_t *event, bool has_succeeded)
{
    const char *node = json_text_field(event, "name");
    char *description = formatted_text(
        "Operation %s of %s by %s for %s@%s: %s (ref=%lld)",
        fencing_fact_or(event, "action", "fence"), node,
        fencing_fact_or(event, "executor", "the cluster"),
        fencing_fact_or(event, "client", "a client"), fencing_fact_or(event, "origin", "a node"),
        has_succeeded ? "OK" : fencing_fact_or(event, "error", "error"),
        (long long)json_number_field(event, "revision"));
    setenv("CRM_alert_kind", "fencing", 1);
    setenv("CRM_alert_node", node, 1);
    setenv("CRM_alert_task", "st_notify_fence", 1);
    setenv("CRM_alert_desc", description, 1);
    setenv("CRM_alert_rc", has_succeeded ? "0" : "-201", 1);
    free(description);
}

void alert_set_variables(const struct alert *a, const json_t *event)
{
    const char *kind = json_text_field(event, "kind"), *to = json_text_field(event, "new");
    const bool is_up = strcmp(to, "Up") == 0, is_fenced = strcmp(kind, "node.fenced") == 0;
    if (a->task) {
        set_resource_alert(a, event);
    } else if (is_fenced || strcmp(kind, "node.fencing-failed") == 0) {
        set_fencing_alert(event, is_fenced);
    } else if (strcmp(kind, "node.state") == 0 && (is_up || strcmp(to, "Down") == 0)) {
        setenv("CRM_alert_kind", "node", 1);
        setenv("CRM_alert_node", json_text_field(event, "name"), 1);
        setenv("CRM_alert_nodeid", json_text_field(event, "id"), 1);
        setenv("CRM_alert_desc", is_up ? "member" : "lost", 1);
    } else {
        return;
    }
    /* This is Pacemaker's version: alert agents require at least 1.1.15. */
    setenv("CRM_alert_version", "2.1.5", 1);
    setenv_number("CRM_alert_node_sequence",
                  json_integer_value(json_object_get(event, "revision")));
    setenv_alert_time(json_text_field(event, "time"));
}
