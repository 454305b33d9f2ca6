/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/guid.h"
#include "base/log.h"
#include "base/macro.h"
#include "base/map.h"
#include "base/paths.h"
#include "base/text.h"
#include "engine/pacemaker/adapter.h"
#include "engine/pacemaker/causes.h"
#include "engine/pacemaker/local_watch.h"
#include "engine/pacemaker/mirror.h"
#include "engine/pacemaker/properties.h"
#include "engine/pacemaker/request.h"
#include "engine/pacemaker/waits.h"
#include "engine/recorder.h"
#include "engine/transaction.h"
#include "engine/types.h"
#include "model/forecast.h"

/* The engine for clusters, where Pacemaker decides. The adapter reports what Pacemaker and Corosync say (adapter.c), the
 * mirror turns reports into changes of the model (mirror.c), and commands become requests to the adapter (request.c). A
 * request is answered when the model shows its effect. Data in which Pacemaker has no part, such as the registry, exists only
 * in the model. While the node leads, the adapter also reports the forecast, and the causes of incidents (causes.c). */

/* Says whether Pacemaker has the model's start order. One write is under way at a time. A change of the order during
 * the write makes that write outdated. */
enum start_order_state { ORDER_WRITTEN, ORDER_UNDER_WAY, ORDER_OUTDATED };
#define ORDER_REQUEST 0         /* number of the request that writes the start order */
#define HOLD_REQUEST UINT64_MAX /* number of the requests that hold a group */

struct pacemaker {
    struct engine e;
    const struct engine_options *options;
    struct adapter_process *adapter;
    struct map *pending; /* request number → struct pending_request */
    bool is_ready, is_available, model_is_broken;
    bool leads;
    /* Reports that are under way describe differences from an older model. */
    bool awaits_whole_report;
    bool has_adapter_reported; /* the current adapter process has sent a report */
    enum start_order_state order;
    struct watched_node *watched;
    uint64_t last_mark;
    struct local_watch *local;
    struct recorder recorder; /* is open while the node leads */
    struct adapter_waits waits;
    bool adapter_leads; /* the current adapter process knows that the node leads */
};

/* The adapter watches this node for its fencing. */
struct watched_node {
    struct watched_node *next;
    uint32_t node;
    uint64_t mark; /* distinguishes the reports of this watch from earlier ones */
    bool is_fenced;
};

struct pending_request {
    uint64_t number;
    struct change_actor *actor; /* the client; NULL if the request changes only the start order */
    struct buffer next;         /* request to send after this one has succeeded; may be empty */
    bool has_begun;             /* a part of the request is done */
    bool moves_members;         /* the start order must be rewritten afterwards */
    bool awaits_order;          /* only the start order remains to be written */
};

static struct pacemaker *pacemaker_of(struct engine *e)
{
    return container_of(e, struct pacemaker, e);
}

static void pending_request_free(struct pending_request *p)
{
    if (!p)
        return;
    buffer_fini(&p->next);
    free(p->actor);
    free(p);
}

/* Sends a command, whose reference it takes. Logs an error, and returns it as -errno. */
static int send_adapter_command(struct pacemaker *p, json_t *command)
{
    _cleanup_(buffer_fini) struct buffer line = {0};
    _cleanup_free_ char *text = command ? json_dumps(command, JSON_COMPACT) : NULL;
    json_decref(command);
    const int r =
        !text || buffer_printf(&line, "%s\n", text) < 0 ? -ENOMEM : adapter_send(p->adapter, &line);
    if (r < 0)
        log_warning("adapter_not_told command=%s", log_quote(text ? text : ""));
    return r;
}

/* ---- transactions ---- */

static void pacemaker_begin(struct pacemaker *p, const struct change_actor *actor,
                            struct model_output *out)
{
    engine_begin(p->options, actor, out);
    recorder_begin(&p->recorder);
}

static void pacemaker_end(struct pacemaker *p, struct model_output *out)
{
    recorder_end(&p->recorder, out);
    p->model_is_broken = !engine_end(p->options, out, NULL);
}

static uint32_t apply_in_transaction(struct pacemaker *p, const struct change_actor *actor,
                                     const struct model_command *in)
{
    struct model_output out = {0};
    if (p->model_is_broken)
        return ERR_NOT_ENOUGH_MEMORY;
    pacemaker_begin(p, actor, &out);
    uint32_t code = model_apply(p->options->model, in);
    pacemaker_end(p, &out);
    return p->model_is_broken ? ERR_NOT_ENOUGH_MEMORY : code;
}

/* Runs record() in a transaction, if the node leads and its model shows the cluster. */
static void record_while_leading(struct pacemaker *p,
                                 void (*record)(struct pacemaker *p, const json_t *line),
                                 const json_t *line)
{
    const struct change_actor actor = engine_actor(p->options, REASON_ENGINE);
    struct model_output out = {0};
    if (!p->recorder.tracker || p->awaits_whole_report || p->model_is_broken)
        return;
    pacemaker_begin(p, &actor, &out);
    if (record)
        record(p, line);
    pacemaker_end(p, &out);
}

/* ---- forecasts and incidents ---- */

static void record_forecast(struct pacemaker *p, const json_t *line)
{
    forecast_record_report(p->options->model, p->options->node_name, line);
}

static void record_lost_forecast(struct pacemaker *p, _unused_ const json_t *line)
{
    forecast_record_outdated(p->options->model, p->options->node_name,
                             "the leading node has lost its connection to Pacemaker");
}

static void record_cause(struct pacemaker *p, const json_t *line)
{
    causes_apply_cause(p->recorder.tracker, line);
}

static void record_fencing(struct pacemaker *p, const json_t *line)
{
    causes_apply_fencing(p->recorder.tracker, line);
}

static void on_incident_question(void *engine, const struct incident_question *q)
{
    send_adapter_command(engine, causes_encode_question(q));
}

static void on_recorder_due(void *engine)
{
    record_while_leading(engine, NULL, NULL);
}

/* Lets the adapter compute forecasts and report fencings. Runs within the transaction of a whole report, before the first
 * question. */
static void begin_to_record(struct pacemaker *p)
{
    struct model *m = p->options->model;
    json_t *memory = NULL;
    if (p->adapter_leads)
        return;
    if (!p->recorder.tracker || forecast_read_memory(m, &memory) < 0) {
        model_fail(m);
        return;
    }
    p->adapter_leads = true;
    incidents_resume(p->recorder.tracker, p->options->recorded_until_ns);
    forecast_record_outdated(m, p->options->node_name, "it is being computed");
    json_t *lead =
        json_pack("{s:s, s:b, s:o*}", "command", "lead", "leads", true, "memory", memory);
    if (send_adapter_command(p, lead) == -ENOMEM)
        model_fail(m);
}

static bool has_change_of_kind(const struct buffer *changes, enum change_kind kind)
{
    for (size_t at = 0; at < changes->size; at += change_size(changes->data + at))
        if (change_peek_kind(changes->data + at) == kind)
            return true;
    return false;
}

/* ---- reports ---- */

static void apply_observation(void *engine, const struct model_command *in)
{
    struct pacemaker *p = engine;
    const struct change_actor actor = engine_actor(p->options, REASON_ENGINE);
    uint32_t code = apply_in_transaction(p, &actor, in);
    if (code && !p->model_is_broken)
        log_warning("report_refused kind=%s name=%s error=%s", command_name(in->kind),
                    log_quote(in->name), log_quote(error_sentence(code)));
}

/* The adapter derives the id from the cluster's name, so it is the same on every node. */
static void form_reported_cluster(struct pacemaker *p, const json_t *line)
{
    const char *name = reported_text(line, "cluster"), *id = reported_text(line, "cluster_id");
    char made[GUID_TEXT_SIZE];
    if (!*id && guid_make(made) == 0)
        id = made;
    apply_observation(p, &(struct model_command){.kind = COMMAND_FORM_CLUSTER,
                                                 .new_id = id,
                                                 .name = *name ? name : p->options->cluster_name,
                                                 .number = 1});
    if (types_report(p->options, apply_observation, p) < 0)
        log_error("types_not_read");
}

static void announce_readiness(struct pacemaker *p)
{
    if (!p->is_ready && !p->model_is_broken)
        p->options->host.ready(p->options->host.context);
    p->is_ready = true;
}

static void handle_quorum_report(const struct pacemaker *p, const json_t *line)
{
    const struct engine_host *host = &p->options->host;
    const json_t *quorate = json_object_get(line, "quorate");
    if (json_is_boolean(quorate))
        host->quorum(host->context, json_is_true(quorate));
}

static void announce_availability(struct pacemaker *p, bool is_available)
{
    const struct engine_host *host = &p->options->host;
    p->is_available = is_available;
    if (host->available)
        host->available(host->context, is_available);
}

/* ---- the order in which groups start ----
 *
 * The model owns the order, and Pacemaker gets constraints that follow from it. They are written after each change, and after
 * each whole report, because an earlier leader may not have written them. */

static uint32_t send_start_order(struct pacemaker *p)
{
    _cleanup_(buffer_fini) struct buffer line = {0};
    if (p->order != ORDER_WRITTEN) {
        p->order = ORDER_OUTDATED;
        return ERR_SUCCESS;
    }
    uint32_t code = request_start_order(p->options->model, ORDER_REQUEST, &line);
    if (!code && adapter_send(p->adapter, &line) < 0)
        code = ERR_CLUSTER_NODE_NOT_READY;
    p->order = code ? ORDER_WRITTEN : ORDER_UNDER_WAY;
    return code;
}

static struct pending_request *next_awaiting_order(const struct pacemaker *p)
{
    for (struct map_entry *e = map_first(p->pending); e; e = map_next(p->pending, e))
        if (((struct pending_request *)e->value)->awaits_order)
            return e->value;
    return NULL;
}

static void on_order_written(struct pacemaker *p, uint32_t code, const char *reason)
{
    const struct engine_host *host = &p->options->host;
    const bool again = p->order == ORDER_OUTDATED && p->leads;
    p->order = ORDER_WRITTEN;
    if (again)
        code = send_start_order(p);
    if (again && !code)
        return;
    if (code)
        log_warning("start_order_not_written reason=%s",
                    log_quote(reason && *reason ? reason : error_sentence(code)));
    for (struct pending_request *each; (each = next_awaiting_order(p));) {
        const uint64_t number = each->number;
        map_remove_number(p->pending, number);
        pending_request_free(each);
        recorder_end_request(&p->recorder, number);
        host->answer(host->context, number, error_once_begun(code), reason);
    }
}

/* ---- groups that have failed over as often as they may ---- */

static void hold_groups(struct pacemaker *p, const json_t *report)
{
    _cleanup_(buffer_fini) struct buffer lines = {0};
    uint32_t code = request_hold(p->options->model, HOLD_REQUEST, report, &lines);
    if (!code && lines.size > 0 && adapter_send(p->adapter, &lines) < 0)
        code = ERR_CLUSTER_NODE_NOT_READY;
    if (code)
        log_warning("groups_not_held reason=%s", log_quote(error_sentence(code)));
}

/* Resets a group's count of failovers when a program starts or moves the group. */
static void reset_failover_count(struct pacemaker *p, const struct model_command *in)
{
    const struct model *m = p->options->model;
    const struct resource *r =
        in->kind == COMMAND_ONLINE_RESOURCE ? model_resource(m, in->object_id) : NULL;
    const struct group *g = in->kind == COMMAND_ONLINE_GROUP || in->kind == COMMAND_MOVE_GROUP
                                ? model_group(m, in->object_id)
                            : r ? r->group
                                : NULL;
    struct model_output out = {0};
    if (!g || g->failover_count == 0)
        return;
    pacemaker_begin(p, &in->actor, &out);
    model_forget_failovers(p->options->model, g);
    pacemaker_end(p, &out);
}

/* Returns the client that waits for the adapter, or NULL if there is none or several. A report does not name its request. */
static const struct change_actor *sole_requester(const struct pacemaker *p)
{
    const struct change_actor *found = NULL;
    for (struct map_entry *e = map_first(p->pending); e; e = map_next(p->pending, e)) {
        const struct change_actor *a = ((struct pending_request *)e->value)->actor;
        if (!a || (found && (found->uid != a->uid || found->pid != a->pid ||
                             strcmp(found->program, a->program) != 0)))
            return NULL;
        found = a;
    }
    return found;
}

static void handle_state_report(struct pacemaker *p, const json_t *line)
{
    const json_t *by = json_object_get(line, "actor");
    bool is_whole = json_is_true(json_object_get(line, "whole"));
    handle_quorum_report(p, line);
    if (!p->is_available)
        announce_availability(p, true);
    if (!p->leads || (p->awaits_whole_report && !is_whole))
        return;
    p->awaits_whole_report = false;
    struct change_actor actor = engine_actor(p->options, mirror_reason(line));
    struct model_output out = {0};
    if (!model_cluster(p->options->model))
        form_reported_cluster(p, line);
    if (p->model_is_broken)
        return;
    const struct change_actor *client = actor.reason == REASON_REQUEST ? sole_requester(p) : NULL;
    if (client) {
        actor = *client;
    } else if (*reported_text(by, "program")) {
        actor.node = reported_text(by, "node");
        actor.program = reported_text(by, "program");
        actor.pid = 0;
    }
    pacemaker_begin(p, &actor, &out);
    if (model_cluster(p->options->model))
        begin_to_record(p);
    mirror_apply(p->options->model, line);
    if (has_change_of_kind(&out.changes, CHANGE_GROUP_PRIVATE_PROPERTY))
        forecast_record_risks(p->options->model);
    if (p->recorder.tracker)
        incidents_review(p->recorder.tracker);
    pacemaker_end(p, &out);
    if (is_whole && !p->model_is_broken && model_has_start_order(p->options->model))
        send_start_order(p);
    if (!p->model_is_broken)
        hold_groups(p, line);
    announce_readiness(p);
}

/* The state of the cluster is unknown. The last known state stays, and this node counts as down. */
static void handle_unavailable_report(struct pacemaker *p, const char *detail)
{
    log_warning("pacemaker_unavailable reason=%s", log_quote(detail));
    announce_availability(p, false);
    if (!p->leads || !model_cluster(p->options->model))
        return;
    record_while_leading(p, record_lost_forecast, NULL);
    const struct node *own = model_node(p->options->model, p->options->node_name);
    if (own)
        apply_observation(p, &(struct model_command){.kind = COMMAND_NODE_SEEN,
                                                     .object_id = own->o.id,
                                                     .name = own->o.name,
                                                     .number = NODE_DOWN,
                                                     .detail = detail});
    announce_readiness(p);
}

static void finish_pending_request(struct pacemaker *p, uint64_t number, uint32_t code,
                                   const char *reason)
{
    struct pending_request *pending = map_get_number(p->pending, number);
    const struct engine_host *host = &p->options->host;
    if (!pending)
        return;
    if (!code && pending->next.size > 0) {
        const int r = adapter_send(p->adapter, &pending->next);
        buffer_clear(&pending->next);
        pending->has_begun = true;
        if (r == 0)
            return;
        code = ERR_RPC_S_CALL_FAILED;
        reason = "only the first half of the request has reached Pacemaker; ask again";
    }
    if (!code && pending->moves_members && model_has_start_order(p->options->model)) {
        pending->has_begun = pending->awaits_order = true;
        code = send_start_order(p);
        if (!code)
            return;
    }
    if (pending->has_begun)
        code = error_once_begun(code);
    recorder_end_request(&p->recorder, number);
    map_remove_number(p->pending, number);
    pending_request_free(pending);
    host->answer(host->context, number, code, reason);
}

static void on_adapter_answer(struct pacemaker *p, const json_t *line)
{
    const uint64_t number = (uint64_t)json_integer_value(json_object_get(line, "request"));
    const uint32_t code = (uint32_t)json_integer_value(json_object_get(line, "code"));
    const char *reason = reported_text(line, "reason");
    if (waits_take_answer(&p->waits, &p->options->host, line))
        return;
    if (number == ORDER_REQUEST)
        on_order_written(p, code, reason);
    else if (number == HOLD_REQUEST && code)
        log_warning("group_not_held reason=%s", log_quote(reason));
    else
        finish_pending_request(p, number, code, reason);
}

/* ---- whether other nodes are off ---- */

static void send_mark(struct pacemaker *p, const struct watched_node *w)
{
    char node[16];
    snprintf(node, sizeof(node), "%" PRIu32, w->node);
    send_adapter_command(p, json_pack("{s:s, s:s, s:I}", "command", "mark", "node", node, "mark",
                                      (json_int_t)w->mark));
}

static void handle_fencing_report(const struct pacemaker *p, const json_t *line)
{
    const struct engine_host *host = &p->options->host;
    uint64_t mark = (uint64_t)json_integer_value(json_object_get(line, "mark"));
    bool is_fenced = json_is_true(json_object_get(line, "fenced"));
    for (struct watched_node *w = p->watched; w; w = w->next) {
        if (w->mark != mark || w->is_fenced == is_fenced)
            continue;
        w->is_fenced = is_fenced;
        if (host->fenced)
            host->fenced(host->context, w->node, is_fenced);
    }
}

/* ---- what runs on this node ---- */

static void on_local_watch_command(void *engine, json_t *command)
{
    send_adapter_command(engine, command);
}

/* Repeats the marks for a new adapter process. */
static void greet_adapter(struct pacemaker *p)
{
    p->has_adapter_reported = true;
    for (const struct watched_node *w = p->watched; w; w = w->next)
        send_mark(p, w);
}

static void on_adapter_line(void *context, const json_t *line)
{
    struct pacemaker *p = context;
    const char *kind = reported_text(line, "report");
    if (p->model_is_broken)
        return;
    if (!p->has_adapter_reported)
        greet_adapter(p);
    if (strcmp(kind, "state") == 0)
        handle_state_report(p, line);
    else if (strcmp(kind, "quorum") == 0)
        handle_quorum_report(p, line);
    else if (strcmp(kind, "fencing") == 0)
        handle_fencing_report(p, line);
    else if (strcmp(kind, "unavailable") == 0)
        handle_unavailable_report(p, reported_text(line, "detail"));
    else if (strcmp(kind, "answer") == 0)
        on_adapter_answer(p, line);
    else if (strcmp(kind, "forecast") == 0)
        record_while_leading(p, record_forecast, line);
    else if (strcmp(kind, "cause") == 0)
        record_while_leading(p, record_cause, line);
    else if (strcmp(kind, "fenced") == 0)
        record_while_leading(p, record_fencing, line);
    else if (!local_watch_handle(p->local, line))
        log_debug("report_unknown kind=%s", log_quote(kind));
}

/* The pending requests may or may not have been carried out. */
static void on_end_of_adapter(void *context)
{
    struct pacemaker *p = context;
    const struct engine_host *host = &p->options->host;
    struct map_entry *e;
    p->has_adapter_reported = p->adapter_leads = false;
    waits_end_all(&p->waits, host, ERR_CAN_NOT_COMPLETE, "clusport-pacemaker has ended");
    record_while_leading(p, record_lost_forecast, NULL);
    local_watch_forget_all(p->local);
    p->order = ORDER_WRITTEN; /* the next adapter begins with a whole report */
    for (struct watched_node *w = p->watched; w; w = w->next) {
        if (w->is_fenced && host->fenced)
            host->fenced(host->context, w->node, false);
        w->is_fenced = false;
    }
    while ((e = map_first(p->pending))) {
        struct pending_request *pending = e->value;
        uint64_t number = pending->number;
        map_remove_number(p->pending, number);
        pending_request_free(pending);
        recorder_end_request(&p->recorder, number);
        host->answer(
            host->context, number, ERR_RPC_S_CALL_FAILED,
            "clusport-pacemaker ended during the request; check whether the change was made");
    }
}

/* ---- requests ---- */

/* Returns whether a command concerns only the model, and not Pacemaker. */
static bool is_for_model(const struct model_command *in)
{
    switch (in->kind) {
    case COMMAND_SET_COMMON_PROPERTIES:
    case COMMAND_SET_PRIVATE_PROPERTIES:
        return properties_are_model_only(in->object_type);
    case COMMAND_SET_CLUSTER_NAME:
    case COMMAND_RENAME_NETWORK:
    case COMMAND_CREATE_KEY:
    case COMMAND_DELETE_KEY:
    case COMMAND_SET_KEY_SECURITY:
    case COMMAND_SET_VALUE:
    case COMMAND_DELETE_VALUE:
    case COMMAND_EXECUTE_BATCH:
    case COMMAND_DEFINE_TYPE:
    case COMMAND_REMOVE_TYPE:
    case COMMAND_CLAIM_READER:
    case COMMAND_SAVE_READER:
    case COMMAND_END_READER:
    case COMMAND_DESCRIBE_NODE:
    case COMMAND_NOTE_LOSSES:
        return true;
    default:
        return false;
    }
}

static bool is_for_order(enum command_kind kind)
{
    switch (kind) {
    case COMMAND_CREATE_GROUP_SET:
    case COMMAND_DELETE_GROUP_SET:
    case COMMAND_SET_GROUP_SET:
    case COMMAND_JOIN_GROUP_SET:
    case COMMAND_ADD_START_ORDER:
    case COMMAND_REMOVE_START_ORDER:
    case COMMAND_SET_START_ORDER:
        return true;
    default:
        return false;
    }
}

static uint32_t request_order_change(struct pacemaker *p, uint64_t number,
                                     const struct model_command *in)
{
    struct pending_request *pending = calloc(1, sizeof(*pending));
    if (!pending || map_put_number(p->pending, number, pending) < 0) {
        free(pending);
        return ERR_NOT_ENOUGH_MEMORY;
    }
    *pending = (struct pending_request){.number = number, .awaits_order = true};
    uint32_t code =
        p->is_available ? apply_in_transaction(p, &in->actor, in) : ERR_CLUSTER_NODE_NOT_READY;
    if (!code)
        code = error_once_begun(send_start_order(p));
    if (!code)
        return ENGINE_ANSWERS_LATER;
    map_remove_number(p->pending, number);
    pending_request_free(pending);
    return code;
}

static uint32_t pacemaker_request(struct engine *e, uint64_t number, const struct model_command *in)
{
    struct pacemaker *p = pacemaker_of(e);
    if (!p->leads)
        return ERR_CLUSTER_NODE_NOT_READY;
    if (is_for_model(in)) {
        uint32_t code = in->kind == COMMAND_SET_PRIVATE_PROPERTIES
                            ? properties_check_model_only(in->data, in->size)
                            : ERR_SUCCESS;
        return code ? code : apply_in_transaction(p, &in->actor, in);
    }
    if (is_for_order(in->kind))
        return request_order_change(p, number, in);
    if (in->kind == COMMAND_AWAIT_FORECAST)
        return p->is_available ? waits_send_await_forecast(&p->waits, p->adapter, number)
                               : ERR_CLUSTER_NODE_NOT_READY;
    struct pending_request *pending = calloc(1, sizeof(*pending));
    _cleanup_(buffer_fini) struct buffer line = {0};
    if (pending)
        pending->actor = model_copy_actor(&in->actor);
    uint32_t code = pending && pending->actor ? ERR_SUCCESS : ERR_NOT_ENOUGH_MEMORY;
    if (!code && !p->is_available)
        code = ERR_CLUSTER_NODE_NOT_READY;
    if (!code && in->kind == COMMAND_CREATE_RESOURCE)
        code = types_define_agent(p->options, in->type_name, apply_observation, p);
    if (!code)
        code = request_encode(p->options->model, number, in, &line, &pending->next);
    if (!code && line.size > 0) {
        pending->number = number;
        pending->moves_members =
            in->kind == COMMAND_CREATE_RESOURCE || in->kind == COMMAND_CHANGE_RESOURCE_GROUP;
        if (recorder_note_request(&p->recorder, number, in) < 0 ||
            map_put_number(p->pending, number, pending) < 0) {
            code = ERR_NOT_ENOUGH_MEMORY;
        } else if (adapter_send(p->adapter, &line) == 0) {
            reset_failover_count(p, in);
            return ENGINE_ANSWERS_LATER;
        } else {
            map_remove_number(p->pending, number);
            code = ERR_CLUSTER_NODE_NOT_READY;
        }
        recorder_end_request(&p->recorder, number);
    }
    pending_request_free(pending);
    return code;
}

static uint32_t pacemaker_preview(struct engine *e, const struct model_command *in,
                                  struct engine_preview *preview)
{
    struct pacemaker *p = pacemaker_of(e);
    return p->is_available && p->adapter && !p->model_is_broken
               ? waits_send_preview(&p->waits, p->adapter, p->options->model, in, preview)
               : ERR_CLUSTER_NODE_NOT_READY;
}

/* ---- beginning and end ---- */

static int pacemaker_start(struct engine *e, const struct engine_options *options)
{
    const struct adapter_events events = {
        .line = on_adapter_line, .ended = on_end_of_adapter, .context = e};
    const struct cluster *cluster = model_cluster(options->model);
    struct pacemaker *p = pacemaker_of(e);
    const char *program = options->adapter ? options->adapter : DEFAULT_ADAPTER;
    p->options = options;
    p->leads = !options->follows;
    if (cluster && !cluster->is_mirror) {
        log_error(
            "wrong_state_folder state_dir=%s reason=%s", log_quote(options->state_dir),
            log_quote(
                "it holds a cluster of the embedded engine; choose another folder with --state"));
        return -EEXIST;
    }
    model_report_group_states(options->model);
    p->pending = map_create();
    int r =
        p->pending ? local_watch_create(options, on_local_watch_command, p, &p->local) : -ENOMEM;
    p->recorder =
        (struct recorder){.ask = on_incident_question, .due = on_recorder_due, .context = p};
    if (r == 0 && p->leads)
        r = recorder_open(&p->recorder, options);
    if (r == 0)
        r = adapter_create(options->loop, program, &events, &p->adapter);
    if (r == -ENOENT)
        log_error("adapter_missing program=%s reason=%s", log_quote(program),
                  log_quote("install the package clusport-pacemaker"));
    return r;
}

static void pacemaker_perform(struct engine *e, struct engine_action *a)
{
    (void)e;
    a->free(a);
}

static void pacemaker_reload(struct engine *e)
{
    struct pacemaker *p = pacemaker_of(e);
    if (p->leads && model_cluster(p->options->model) &&
        types_report(p->options, apply_observation, p) < 0)
        log_error("types_not_read");
}

static char *pacemaker_describe_watch(const struct engine *e, const char *resource_id)
{
    const struct pacemaker *p = container_of(e, const struct pacemaker, e);
    return local_watch_describe(p->local, resource_id);
}

static void forget_pending_requests(struct pacemaker *p)
{
    struct map_entry *e;
    while ((e = map_first(p->pending))) {
        struct pending_request *pending = e->value;
        map_remove_number(p->pending, pending->number);
        pending_request_free(pending);
    }
}

static void pacemaker_lead(struct engine *e, bool leads)
{
    struct pacemaker *p = pacemaker_of(e);
    if (leads == p->leads)
        return;
    p->leads = leads;
    p->is_ready = false;
    forget_pending_requests(p);
    waits_end_all(&p->waits, NULL, ERR_CAN_NOT_COMPLETE, "the cluster is changing its leader");
    recorder_close(&p->recorder);
    if (p->adapter_leads)
        send_adapter_command(p, json_pack("{s:s, s:b}", "command", "lead", "leads", false));
    p->adapter_leads = false;
    if (!leads)
        return;
    recorder_open(&p->recorder, p->options); /* begin_to_record() notices a failure */
    model_report_group_states(p->options->model);
    pacemaker_reload(e);
    p->awaits_whole_report = true;
    if (p->has_adapter_reported) /* otherwise the adapter's first report is whole anyway */
        send_adapter_command(p, json_pack("{s:s}", "command", "report"));
}

static void pacemaker_watch_node(struct engine *e, uint32_t node)
{
    struct pacemaker *p = pacemaker_of(e);
    struct watched_node *w = p->watched;
    while (w && w->node != node)
        w = w->next;
    if (!w) {
        w = calloc(1, sizeof(*w));
        if (!w) { /* the node's fencing will never be proved */
            log_error("node_not_watched node=%" PRIu32, node);
            return;
        }
        w->next = p->watched;
        p->watched = w;
    }
    *w = (struct watched_node){.next = w->next, .node = node, .mark = ++p->last_mark};
    if (p->has_adapter_reported)
        send_mark(p, w);
}

/* The node keeps its state, because Pacemaker keeps running. */
static void pacemaker_stop(struct engine *e)
{
    struct pacemaker *p = pacemaker_of(e);
    recorder_close(&p->recorder);
    adapter_destroy(p->adapter);
    p->adapter = NULL;
}

static void pacemaker_free(struct engine *e)
{
    struct pacemaker *p = pacemaker_of(e);
    adapter_destroy(p->adapter);
    waits_end_all(&p->waits, NULL, ERR_CLUSTER_NODE_SHUTTING_DOWN, NULL);
    recorder_close(&p->recorder);
    local_watch_destroy(p->local);
    for (struct map_entry *i = p->pending ? map_first(p->pending) : NULL; i;
         i = map_next(p->pending, i))
        pending_request_free(i->value);
    map_destroy(p->pending);
    while (p->watched) {
        struct watched_node *w = p->watched;
        p->watched = w->next;
        free(w);
    }
    free(p);
}

static const struct engine_methods methods = {
    .start = pacemaker_start,
    .request = pacemaker_request,
    .preview = pacemaker_preview,
    .perform = pacemaker_perform,
    .stop = pacemaker_stop,
    .free = pacemaker_free,
    .describe_watch = pacemaker_describe_watch,
    .reload = pacemaker_reload,
    .lead = pacemaker_lead,
    .watch_node = pacemaker_watch_node,
};

int engine_pacemaker_create(struct engine **ret)
{
    struct pacemaker *p = calloc(1, sizeof(*p));
    if (!p)
        return -ENOMEM;
    p->e.methods = &methods;
    *ret = &p->e;
    return 0;
}
