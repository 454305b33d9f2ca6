/* SPDX-License-Identifier: MIT */
#include "cli/watch/alert.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cli/text/text.h"
#include "cli/watch/failure.h"

/* ---- which operation has ended ---- */

/* Returns whether the resource stopped because its node was lost. No operation ends in that
 * case. */
static bool is_lost_with_node(const struct alert *a, const json_t *event)
{
    return json_object_get(a->lost, json_string_value(a->node)) ||
           strcmp(json_text_field(json_object_get(event, "actor"), "reason"), "failover") == 0;
}

static const char *task_of_failure(const struct alert *a, const json_t *event)
{
    const char *from = json_text_field(event, "old");
    const struct failed_operation failed = failed_operation_of(event, a->is_single_machine);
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
    return strcmp(to, "Failed") == 0     ? task_of_failure(a, event)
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

void alert_read_event(struct alert *a, json_t *event)
{
    const char *kind = json_text_field(event, "kind");
    a->online = a->online ? a->online : or_exit(json_object());
    a->lost = a->lost ? a->lost : or_exit(json_object());
    json_decref(a->node);
    a->node = or_exit(json_string(json_text_field(event, "owner")));
    json_decref(a->event);
    a->event = json_incref(event);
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
    json_decref(a->event);
    json_decref(a->node);
    *a = (struct alert){.is_single_machine = a->is_single_machine};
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
        failed = failed_operation_of(event, a->is_single_machine);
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
