/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/request.h"

#include <errno.h>
#include <glib.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/error.h"
#include "base/log.h"
#include "base/quote.h"
#include "base/text.h"
#include "pacemaker-adapter/forecast.h"
#include "pacemaker-adapter/obstacle/obstacle.h"
#include "pacemaker-adapter/plan/cleanup.h"
#include "pacemaker-adapter/plan/commands.h"
#include "pacemaker-adapter/plan/move.h"
#include "pacemaker-adapter/plan/node.h"
#include "pacemaker-adapter/plan/pause.h"
#include "pacemaker-adapter/plan/run.h"
#include "pacemaker-adapter/preview.h"
#include "pacemaker-adapter/report/text.h"
#include "pacemaker-adapter/upkeep.h"

/* A request runs in steps, each of which begins when the one before has succeeded: it runs programs, writes the changed parts
 * of the CIB, removes elements from it, and waits for a group that moves. */

#define MAX_ATTEMPTS 5
#define CLEANUP_MS 10000 /* longest wait for the effect of a cleanup */
#ifndef MOVE_IDLE_MS     /* the tests are less patient */
#define MOVE_IDLE_MS 10000
#endif

/* Between two steps a request may wait for one change of the state. request_runner_state_changed() ends the wait:
 *
 *   WAIT_NONE -> WAIT_RECOVERY, WAIT_CLEANUP or WAIT_STOP -> WAIT_NONE, and the next step follows
 *   WAIT_NONE -> WAIT_ARRIVAL or WAIT_EVICTION -> the answer
 *
 * Before its first step it may wait for the answers of other requests: WAIT_TURN. */
enum request_wait {
    WAIT_NONE,
    WAIT_TURN,     /* an earlier request switches the same objects */
    WAIT_RECOVERY, /* Pacemaker is about to respond to a failure */
    WAIT_CLEANUP,  /* the CIB still has failures that were cleaned up */
    WAIT_STOP,     /* resources must stop first */
    WAIT_ARRIVAL,  /* groups are moving */
    WAIT_EVICTION, /* the node is still in the cluster */
};

struct adapter_request {
    struct request_runner *runner;
    int64_t number;
    int64_t begun; /* seconds since 1970 */
    json_t *in;
    struct plan plan;
    unsigned attempts;
    bool has_changed; /* a part of the request is done */
    enum request_wait wait;
    guint timer;
    json_t *cleaned; /* cleanups whose effect is awaited, or NULL */
    bool is_cleanup_overdue;
    int errors;             /* standard error of the running program */
    struct buffer warnings; /* parts that pcs could not reach or clean up, and what to do */
    char *section;
    struct adapter_request *next;
};

struct request_runner {
    const struct cluster_snapshot *snapshot;
    struct cib_connection *connection;
    struct report_output *output;
    struct upkeep *upkeep;
    struct preview_runner *previews;
    struct adapter_request *newest; /* list of the requests without an answer yet */
};

static void advance_request(struct adapter_request *r);
static gboolean on_turn(gpointer context);

static void adapter_request_free(struct adapter_request *r)
{
    if (r->timer)
        g_source_remove(r->timer);
    plan_fini(&r->plan);
    json_decref(r->in);
    json_decref(r->cleaned);
    free(r->section);
    buffer_fini(&r->warnings);
    free(r);
}

/* `code` is a Win32 code of base/error_codes.def; `reason` is for people, and may be NULL. */
static void report_answer(const struct request_runner *runner, int64_t request, uint32_t code,
                          const char *reason)
{
    report_output_line(runner->output, json_pack("{s:s, s:I, s:I, s:s}", "report", "answer",
                                                 "request", (json_int_t)request, "code",
                                                 (json_int_t)code, "reason", reason ? reason : ""));
}

static void answer_request(struct adapter_request *r, uint32_t code, const char *reason)
{
    struct adapter_request **at = &r->runner->newest;
    while (*at && *at != r)
        at = &(*at)->next;
    *at = r->next;
    for (struct adapter_request *other = r->runner->newest; other; other = other->next)
        if (other->wait == WAIT_TURN && !other->timer)
            other->timer = g_idle_add(on_turn, other);
    report_answer(r->runner, r->number, r->has_changed ? error_once_begun(code) : code, reason);
    adapter_request_free(r);
}

/* ---- changes of the CIB ---- */

static void answer_pacemaker(struct adapter_request *r, int code)
{
    const char *text = pcmk_strerror(code);
    _cleanup_free_ char *reason = NULL;
    switch (abs(code)) {
    case ENOTCONN:
        answer_request(r, ERR_RPC_S_CALL_FAILED,
                       "the connection to Pacemaker broke; check whether the change was made");
        return;
    case EACCES:
    case EPERM:
        answer_request(
            r, ERR_ACCESS_DENIED,
            "Pacemaker's access rules refuse it; the service must run as root or in group "
            "haclient");
        return;
    case pcmk_err_no_quorum:
        answer_request(
            r, ERR_CLUSTER_NODE_NOT_READY,
            "this node has no quorum; 'corosync-quorumtool' shows which nodes are missing");
        return;
    case pcmk_err_schema_validation:
        answer_request(
            r, ERR_INVALID_PARAMETER,
            "the configuration would not be valid; 'crm_verify --live-check --verbose' says "
            "whether "
            "it is now");
        return;
    default:
        reason = text_format("Pacemaker refused the change: %s", text ? text : "unknown error");
        answer_request(r, code == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY : ERR_GEN_FAILURE, reason);
    }
}

static void plan_and_advance(struct adapter_request *r)
{
    const unsigned stage = r->plan.stage;
    plan_fini(&r->plan);
    r->plan = (struct plan){.snapshot = r->runner->snapshot, .in = r->in, .stage = stage};
    cib_edit_begin(&r->plan.edit, r->runner->snapshot->tree);
    plan_request(&r->plan);
    advance_request(r);
}

static void on_request_written(int code, void *context)
{
    struct adapter_request *r = context;
    /* Another node has created something with the same id. */
    bool is_taken = code == -ENXIO && r->plan.edit.new_id && !r->has_changed;
    if (is_taken && r->runner->snapshot->tree && ++r->attempts < MAX_ATTEMPTS) {
        plan_and_advance(r);
    } else if (code) {
        answer_pacemaker(r, code);
    } else {
        r->has_changed = true;
        advance_request(r);
    }
}

static void write_cib(struct adapter_request *r, enum cib_write_operation operation,
                      const xmlNode *data, int options)
{
    int error = r->section ? cib_connection_write(r->runner->connection, operation, r->section,
                                                  data, options, on_request_written, r)
                           : -ENOMEM;
    if (error < 0)
        answer_pacemaker(r, error);
}

/* Writes the whole update as one change of the CIB. */
static void write_update(struct adapter_request *r)
{
    struct cib_edit *e = &r->plan.edit;
    xmlDoc *doc = e->update->doc;
    const xmlNode *data = e->update;
    e->update = NULL;
    free(r->section);
    r->section = e->new_id ? text_format("/cib/configuration[not(.//*[@id='%s'])]", e->new_id)
                           : strdup("configuration");
    write_cib(r, CIB_WRITE_MODIFY, data, cib_can_create | (e->new_id ? cib_xpath : 0));
    xmlFreeDoc(doc);
}

static void remove_found(struct adapter_request *r)
{
    struct buffer *found = &r->plan.edit.remove;
    free(r->section);
    r->section = strndup((const char *)found->data, found->size);
    buffer_clear(found);
    write_cib(r, CIB_WRITE_REMOVE, NULL, cib_xpath | cib_multiple);
}

/* ---- programs: pcs, and crm_resource, which unlike the library is the same in all versions ---- */

/* Returns a malloc'ed copy of the rest of the first line with this word, or NULL if there is none. */
static char *said_after(const char *text, const char *word)
{
    const char *at = strstr(text, word);
    return at ? strndup(at + strlen(word), strcspn(at + strlen(word), "\n")) : NULL;
}

static void keep_warnings(struct adapter_request *r, const char *text)
{
    static const char word[] = "Warning: ";
    while ((text = strstr(text, word))) {
        text += strlen(word);
        buffer_printf(&r->warnings, "%s%.*s", r->warnings.size ? "; " : "",
                      (int)strcspn(text, "\n"), text);
    }
}

static void on_exit_of_tool(GPid pid, gint status, gpointer context)
{
    struct adapter_request *r = context;
    char text[8192];
    ssize_t size = read(r->errors, text, sizeof(text) - 1);
    close(r->errors);
    g_spawn_close_pid(pid);
    text[MAX(size, 0)] = '\0';
    if (status == 0) {
        cib_connection_update(r->runner->connection); /* patches may have come while the tool ran */
        r->has_changed = true;
        if (r->plan.evicts)
            keep_warnings(r, text);
        advance_request(r);
    } else {
        _cleanup_free_ char *error = said_after(text, r->plan.evicts ? "Error: " : "");
        _cleanup_free_ char *reason = text_format(
            "%s failed: %s", r->plan.evicts ? "pcs" : "crm_resource", error ? error : text);
        answer_request(r, ERR_GEN_FAILURE, reason);
    }
}

static void run_tool(struct adapter_request *r)
{
    const json_t *arguments = json_array_get(r->plan.tools, 0);
    const char *argv[10] = {0};
    GError *error = NULL;
    GPid pid;
    for (size_t i = 0; i < json_array_size(arguments) && i < ARRAY_SIZE(argv) - 1; i++)
        argv[i] = json_string_value(json_array_get(arguments, i));
    gboolean started = g_spawn_async_with_pipes(NULL, (gchar **)argv, NULL,
                                                G_SPAWN_SEARCH_PATH | G_SPAWN_DO_NOT_REAP_CHILD |
                                                    G_SPAWN_STDOUT_TO_DEV_NULL,
                                                NULL, NULL, &pid, NULL, NULL, &r->errors, &error);
    if (started) {
        json_array_remove(r->plan.tools, 0);
        g_child_watch_add(pid, on_exit_of_tool, r);
        return;
    }
    _cleanup_free_ char *reason = text_format(
        "%s%s", error->message,
        r->plan.evicts ? "; install pcs and set it up with 'pcs host auth' and the names of all "
                         "nodes. Where crmsh manages the cluster: 'crm cluster remove NODE'"
                       : "");
    g_error_free(error);
    answer_request(r, ERR_GEN_FAILURE, reason);
}

/* Returns the id of the resource that the next program cleans up, or NULL if it does something else. */
static const char *next_cleanup(const struct adapter_request *r)
{
    const json_t *run = json_array_get(r->plan.tools, 0);
    const bool erases = strcmp(json_string_value(json_array_get(run, 1)), "--cleanup") == 0;
    return erases ? json_string_value(json_array_get(run, 3)) : NULL;
}

/* Each run of pcs writes the whole list of nodes. */
static bool is_evicting(const struct adapter_request *r)
{
    const struct adapter_request *other = r->runner->newest;
    while (other && (other == r || !other->plan.evicts))
        other = other->next;
    return other != NULL;
}

static void run_next_tool(struct adapter_request *r)
{
    if (r->plan.evicts && is_evicting(r)) {
        answer_request(r, ERR_SHARING_VIOLATION,
                       "a node is being evicted; try again when that has finished");
        return;
    }
    const char *cleaned = next_cleanup(r);
    /* The first run decides for all nodes. After it, an instance of a clone may already start on its node. */
    const bool is_first = cleaned && !json_object_get(r->cleaned, cleaned);
    /* A standby lasts until the cleanup, even if the resource starts on another node. */
    const enum recovery recovery = is_first && !r->plan.ends_standby
                                       ? cleanup_recovery_of(r->runner->snapshot, cleaned)
                                       : RECOVERY_NONE;
    switch (recovery != RECOVERY_NONE && r->plan.must_clean_up ? RECOVERY_EXPECTED : recovery) {
    case RECOVERY_NONE:
        if (is_first)
            cleanup_note(r->runner->snapshot, cleaned, &r->cleaned);
        run_tool(r);
        break;
    case RECOVERY_EXPECTED:
        r->wait = WAIT_RECOVERY;
        break;
    case RECOVERY_UNDER_WAY: /* the end of the start shows a new failure, if there is one */
        json_array_remove(r->plan.tools, 0);
        advance_request(r);
        break;
    }
}

/* ---- the outcome ---- */

static gboolean on_cleanup_overdue(gpointer context)
{
    struct adapter_request *r = context;
    r->timer = 0;
    r->wait = WAIT_NONE;
    r->is_cleanup_overdue = true;
    cib_connection_update(r->runner->connection);
    advance_request(r);
    return G_SOURCE_REMOVE;
}

/* Takes the next step when the failures have left the CIB. A resource that is wanted before that is reported as failed, and
 * Pacemaker avoids the nodes where it has failed. */
static void check_cleanup(struct adapter_request *r)
{
    const char *pending = cleanup_pending(r->runner->snapshot, r->cleaned);
    if (pending && !r->is_cleanup_overdue) {
        r->wait = WAIT_CLEANUP;
        if (!r->timer)
            r->timer = g_timeout_add(CLEANUP_MS, on_cleanup_overdue, r);
        return;
    }
    if (pending && r->plan.must_clean_up) {
        answer_request(
            r, ERR_GEN_FAILURE,
            "Pacemaker still has the failures; 'crm_mon --one-shot --failcounts' shows them");
        return;
    }
    if (pending)
        log_warning("failure_not_erased resource=%s seconds=%d", log_quote(pending),
                    CLEANUP_MS / 1000);
    g_clear_handle_id(&r->timer, g_source_remove);
    g_clear_pointer(&r->cleaned, json_decref);
    advance_request(r);
}

/* Returns whether all objects of the request are in the wanted state. */
static bool is_switched(const struct adapter_request *r, enum cib_condition wanted)
{
    const json_t *id;
    size_t i;
    json_array_foreach(json_object_get(r->in, "groups"), i, id)
    {
        const struct cib_object *o =
            cluster_snapshot_find(r->runner->snapshot, json_string_value(id));
        if (o && o->group && !o->group->has_anchor && o->group->condition != wanted)
            return false;
    }
    json_array_foreach(json_object_get(r->in, "objects"), i, id)
    {
        const struct cib_object *o =
            cluster_snapshot_find(r->runner->snapshot, json_string_value(id));
        if (!o && wanted == CIB_ONLINE) /* it was deleted meanwhile */
            return false;
        if (o && o->resource && o->resource->condition != wanted)
            return false;
    }
    return true;
}

static void finish_request(struct adapter_request *r)
{
    const char *command = json_string_value(json_object_get(r->in, "command"));
    bool is_start = strcmp(command, "online") == 0 || strcmp(command, "restart") == 0;
    bool is_pending = (is_start && !is_switched(r, CIB_ONLINE)) ||
                      (strcmp(command, "offline") == 0 && !is_switched(r, CIB_OFFLINE));
    answer_request(r, is_pending ? ERR_IO_PENDING : ERR_SUCCESS, NULL);
}

/* Begins the next stage when none of the request's resources runs. */
static void check_stop(struct adapter_request *r)
{
    struct plan now = {.snapshot = r->runner->snapshot, .in = r->in};
    cib_edit_begin(&now.edit, r->runner->snapshot->tree);
    r->wait = WAIT_STOP;
    if (plan_has_stopped(&now)) {
        r->wait = WAIT_NONE;
        r->plan.stage = 1;
        plan_and_advance(r);
    } else if (now.edit.code) {
        answer_request(r, now.edit.code, now.edit.reason);
    }
    cib_edit_fini(&now.edit);
}

static void check_eviction(struct adapter_request *r)
{
    r->wait = WAIT_EVICTION;
    if (cluster_snapshot_find(r->runner->snapshot,
                              json_string_value(json_object_get(r->in, "node"))))
        return;
    const bool is_clean = r->warnings.size == 0;
    buffer_append(&r->warnings, "", 1);
    answer_request(r, is_clean ? ERR_SUCCESS : ERR_CLUSTER_EVICT_WITHOUT_CLEANUP,
                   (const char *)r->warnings.data);
}

/* Refuses a move that Pacemaker gave up after a failure, or never began. */
static void refuse_move(struct adapter_request *r)
{
    const struct cib_object *o = cluster_snapshot_find(
        r->runner->snapshot, json_string_value(json_object_get(r->in, "group")));
    const struct cib_resource *failed = NULL;
    RESOURCES_FOREACH(one, r->runner->snapshot)
    {
        if (o && o->group && one->in == o->group && one->failed_operation &&
            one->failed_time >= r->begun)
            failed = one;
    }
    const struct cib_node *lost = obstacle_unfenced_node(r->runner->snapshot->state);
    g_autofree char *failure = failed ? text_of_failure(failed) : NULL;
    _cleanup_free_ char *reason = NULL;
    if (failure)
        reason = text_format("%s was not moved: %s", failed->name, failure);
    else if (lost)
        reason = text_format("%s is lost and not fenced yet, so Pacemaker starts nothing; wait for "
                             "that, or if it is off: "
                             "'stonith_admin --confirm %s'",
                             lost->name, shell_escaped(lost->name));
    answer_request(
        r, ERR_NODE_CANT_HOST_RESOURCE,
        reason ? reason
               : "Pacemaker does not move it; 'crm_simulate --live-check --show-scores' says why");
}

/* Answers a move or drain that has ended. Its constraint is then abandoned, and upkeep.c removes it. */
static void check_move(struct adapter_request *r, bool is_last)
{
    struct plan now = {.snapshot = r->runner->snapshot,
                       .in = r->in,
                       .move = r->plan.move,
                       .moves_from = r->plan.moves_from,
                       .was_active = is_last ? 0 : r->plan.was_active};
    const bool is_drain = !json_object_get(r->in, "group");
    cib_edit_begin(&now.edit, r->runner->snapshot->tree);
    bool has_arrived = is_drain ? plan_has_drained(&now) : plan_has_arrived(&now);
    if (now.edit.code)
        answer_request(r, now.edit.code, now.edit.reason);
    else if (has_arrived)
        answer_request(r, ERR_SUCCESS, NULL);
    else if (is_last && is_drain)
        answer_request(r, ERR_IO_PENDING, NULL);
    else if (is_last)
        refuse_move(r);
    cib_edit_fini(&now.edit);
}

/* Gives a move up when no operation is pending. Operations of all resources count, because Pacemaker ends one transition
 * before it plans the next. */
static gboolean on_move_idle(gpointer context)
{
    struct adapter_request *r = context;
    struct request_runner *runner = r->runner;
    if (!cib_connection_is_current(runner->connection)) /* the next report derives it again */
        return G_SOURCE_CONTINUE;
    RESOURCES_FOREACH(one, runner->snapshot)
    {
        if (one->pending_operation)
            return G_SOURCE_CONTINUE;
    }
    r->timer = 0;
    check_move(r, true); /* the answer frees r */
    request_runner_state_changed(runner);
    return G_SOURCE_REMOVE;
}

/* Ends all other moves of the group. */
static bool end_moves(const struct adapter_request *r, const char *reason)
{
    const json_t *group = json_object_get(r->in, "group");
    bool found = false;
    for (struct adapter_request *other = r->runner->newest, *next; other; other = next) {
        next = other->next;
        if (other != r && other->wait == WAIT_ARRIVAL &&
            json_equal(group, json_object_get(other->in, "group"))) {
            answer_request(other, ERR_CANCELLED, reason);
            found = true;
        }
    }
    return found;
}

static void await_arrival(struct adapter_request *r)
{
    r->wait = WAIT_ARRIVAL;
    r->timer = g_timeout_add(MOVE_IDLE_MS, on_move_idle, r);
    const struct cib_object *to =
        cluster_snapshot_find(r->runner->snapshot, json_field_text(r->in, "node"));
    g_autofree char *reason = g_strdup_printf("overtaken by a later request to move it to %s",
                                              to && to->node ? to->node->name : "another node");
    end_moves(r, reason);
}

/* Cancels a move. Without its constraint the group stays where it is by now. */
static void cancel_move(struct adapter_request *r)
{
    struct request_runner *runner = r->runner;
    if (end_moves(r, "the move was cancelled")) {
        answer_request(r, ERR_SUCCESS, NULL);
        request_runner_state_changed(runner);
    } else {
        plan_and_advance(r); /* another node may have begun the move */
    }
}

/* ---- what becomes of a move ---- */

static void on_forecast(xmlDoc *after, void *context)
{
    struct adapter_request *r = context;
    /* A patch during the forecast may have ended the state into which the objects point. */
    cib_connection_update(r->runner->connection);
    if (after && r->runner->snapshot->tree && plan_check_forecast(&r->plan, after) &&
        forecast_start(after, on_forecast, r) == 0)
        return;
    advance_request(r);
}

/* Without a forecast the move is tried. */
static void foresee_move(struct adapter_request *r)
{
    xmlDoc *preview = plan_preview_move(&r->plan);
    r->plan.has_forecast = true;
    if (!preview || forecast_start(preview, on_forecast, r) < 0)
        advance_request(r);
    xmlFreeDoc(preview);
}

static void advance_request(struct adapter_request *r)
{
    const struct cib_edit *e = &r->plan.edit;
    if (e->code)
        answer_request(r, e->code, e->reason);
    else if (!r->runner->snapshot->tree)
        answer_request(r, ERR_RPC_S_CALL_FAILED, "Pacemaker exited during the request");
    else if (json_array_size(r->plan.tools) > 0)
        run_next_tool(r);
    else if (r->cleaned)
        check_cleanup(r);
    else if (r->plan.evicts)
        check_eviction(r);
    else if (r->plan.move && !r->plan.has_forecast && json_object_get(r->in, "group"))
        foresee_move(r);
    else if (cib_edit_has_update(e))
        write_update(r);
    else if (e->remove.size > 0)
        remove_found(r);
    else if (r->plan.move)
        await_arrival(r);
    else if (r->plan.awaits_stop)
        check_stop(r);
    else if (r->plan.is_part)
        plan_and_advance(r);
    else
        finish_request(r);
}

/* ---- the order of requests ---- */

static bool is_switch_request(const struct adapter_request *r)
{
    const char *command = json_field_text(r->in, "command");
    return strcmp(command, "online") == 0 || strcmp(command, "offline") == 0 ||
           strcmp(command, "restart") == 0;
}

static bool share_an_id(const json_t *one, const json_t *other, const char *list)
{
    const json_t *a, *b;
    size_t i, k;
    json_array_foreach(json_object_get(one, list), i, a)
    {
        json_array_foreach(json_object_get(other, list), k, b)
        {
            if (json_equal(a, b))
                return true;
        }
    }
    return false;
}

/* A start writes its role only after its cleanups or its stop. It would undo an `offline` that came meanwhile. */
static bool follows_other_switch(const struct adapter_request *r)
{
    for (const struct adapter_request *earlier = r->next; earlier; earlier = earlier->next)
        if (is_switch_request(r) && is_switch_request(earlier) &&
            (share_an_id(r->in, earlier->in, "objects") ||
             share_an_id(r->in, earlier->in, "groups")))
            return true;
    return false;
}

static gboolean on_turn(gpointer context)
{
    struct adapter_request *r = context;
    cib_connection_update(r->runner->connection);
    r->timer = 0;
    if (follows_other_switch(r))
        return G_SOURCE_REMOVE;
    r->wait = WAIT_NONE;
    if (r->runner->snapshot->tree)
        plan_and_advance(r);
    else
        answer_request(r, ERR_RPC_S_CALL_FAILED, "Pacemaker exited during the request");
    return G_SOURCE_REMOVE;
}

/* ---- from the other parts ---- */

static void begin_request(struct request_runner *runner, const char *line)
{
    json_error_t error;
    json_t *in = json_loads(line, JSON_REJECT_DUPLICATES, &error);
    const json_t *number = json_object_get(in, "request");
    if (json_is_integer(number) && strcmp(json_field_text(in, "command"), "preview") == 0) {
        preview_runner_handle(runner->previews, in);
        json_decref(in);
        return;
    }
    struct adapter_request *r = json_is_integer(number) ? calloc(1, sizeof(*r)) : NULL;
    if (!r) {
        log_error("request_not_understood reason=%s",
                  log_quote(in ? "it has no number" : error.text));
        json_decref(in);
        return;
    }
    *r = (struct adapter_request){.runner = runner, .in = in, .next = runner->newest};
    r->number = json_integer_value(number);
    r->begun = time(NULL);
    runner->newest = r;
    const struct cib_object *o =
        cluster_snapshot_find(runner->snapshot, json_field_text(in, "object"));
    if (o && o->group && !o->group->has_anchor && cib_is(o->group->xml, "primitive"))
        properties_translate_for_lone_group(in);
    properties_translate_request(in, o && o->group && o->group->has_anchor);
    const char *command = json_string_value(json_object_get(in, "command"));
    plan_note_owner(runner->snapshot, in);
    if (command && strcmp(command, "cancel") == 0)
        cancel_move(r);
    else if (follows_other_switch(r))
        r->wait = WAIT_TURN;
    else
        plan_and_advance(r);
}

void request_runner_handle(struct request_runner *runner, const char *line)
{
    cib_connection_update(runner->connection);
    if (runner->snapshot->tree) {
        begin_request(runner, line);
        return;
    }
    json_auto_t *in = json_loads(line, 0, NULL);
    report_answer(runner, json_integer_value(json_object_get(in, "request")),
                  ERR_CLUSTER_NODE_NOT_READY, cib_connection_trouble(runner->connection));
}

static bool is_move_of_request(const char *id, void *context)
{
    const struct request_runner *runner = context;
    for (const struct adapter_request *r = runner->newest; r; r = r->next)
        if (r->plan.move && strcmp(r->plan.move, id) == 0)
            return true;
    return false;
}

void request_runner_state_changed(struct request_runner *runner)
{
    const struct cluster_snapshot *snapshot = runner->snapshot;
    for (struct adapter_request *r = runner->newest, *next; r; r = next) {
        next = r->next;
        if (r->wait == WAIT_ARRIVAL && !snapshot->tree)
            answer_request(r, ERR_RPC_S_CALL_FAILED, "Pacemaker exited before the group had moved");
        else if (r->wait == WAIT_ARRIVAL)
            check_move(r, false);
        else if (r->wait == WAIT_STOP && !snapshot->tree)
            answer_request(r, ERR_RPC_S_CALL_FAILED,
                           "Pacemaker exited before all resources had stopped");
        else if (r->wait == WAIT_STOP)
            check_stop(r);
        else if (r->wait == WAIT_EVICTION && !snapshot->tree)
            answer_request(r, ERR_RPC_S_CALL_FAILED,
                           "Pacemaker exited before the node was removed");
        else if (r->wait == WAIT_EVICTION)
            check_eviction(r);
        else if (r->wait == WAIT_RECOVERY || r->wait == WAIT_CLEANUP) {
            r->wait = WAIT_NONE;
            advance_request(r);
        }
    }
    if (snapshot->tree)
        upkeep_constraints(runner->upkeep);
}

static void on_constraint_removed(void *context)
{
    request_runner_state_changed(context);
}

struct request_runner *request_runner_create(const struct cluster_snapshot *snapshot,
                                             struct cib_connection *connection,
                                             struct report_output *output)
{
    struct request_runner *runner = g_new0(struct request_runner, 1);
    const struct upkeep_events events = {
        .is_known = is_move_of_request, .removed = on_constraint_removed, .context = runner};
    *runner =
        (struct request_runner){.snapshot = snapshot, .connection = connection, .output = output};
    runner->upkeep = upkeep_create(snapshot, connection, &events);
    runner->previews = preview_runner_create(snapshot, connection, output);
    return runner;
}

void request_runner_destroy(struct request_runner *runner)
{
    while (runner->newest) {
        struct adapter_request *r = runner->newest;
        runner->newest = r->next;
        adapter_request_free(r);
    }
    preview_runner_destroy(runner->previews);
    upkeep_destroy(runner->upkeep);
    g_free(runner);
}
