/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/guid.h"
#include "base/json_read.h"
#include "base/log.h"
#include "base/paths.h"
#include "engine/pacemaker/causes.h"
#include "engine/pacemaker/internal.h"
#include "engine/pacemaker/mirror.h"
#include "engine/pacemaker/mismatch.h"
#include "engine/transaction.h"
#include "engine/types.h"
#include "engine/unused_state.h"
#include "model/forecast.h"

/* The engine for clusters, where Pacemaker decides. The adapter reports what Pacemaker and Corosync
 * say (adapter.c), the mirror turns reports into changes of the model (mirror.c), and commands
 * become requests to the adapter (request.c). A request is answered when the model shows its
 * effect. Data in which Pacemaker has no part, such as the registry, exists only in the model.
 * While the node leads, the adapter also reports the forecast, and the causes of incidents
 * (causes.c). */

#define NOTE_REPORTED_NAME "reported-name" /* the cluster's last name in corosync.conf */

/* The adapter watches this node for its fencing. */
struct watched_node {
    struct watched_node *next;
    uint32_t node;
    uint64_t mark; /* distinguishes the reports of this watch from earlier ones */
    bool is_fenced;
};

/* ---- reports ---- */

/* The adapter derives the id from the cluster's name, so it is the same on every node. */
static void form_reported_cluster(struct pacemaker *p, const json_t *line)
{
    const char *name = json_text_field(line, "cluster"), *id = json_text_field(line, "cluster_id");
    char made[GUID_TEXT_SIZE];
    if (!*id && guid_make(made) == 0)
        id = made;
    apply_observation(p, &(struct model_command){.kind = COMMAND_FORM_CLUSTER,
                                                 .new_id = id,
                                                 .name = *name ? name : p->options->cluster_name,
                                                 .number = FORM_AS_MIRROR | FORM_SHOWING_DISKS});
    if (types_report(p->options, apply_observation, p) < 0)
        log_error("types_not_read");
}

/* The cluster follows its name in corosync.conf, unless a program has given it another one. */
static void follow_reported_name(struct model *m, const json_t *line)
{
    const char *name = json_text_field(line, "cluster");
    const struct cluster *cluster = model_cluster(m);
    json_auto_t *former = NULL;
    if (!*name || !cluster)
        return;
    json_auto_t *note = json_pack("{s:s}", "name", name);
    if (!note || model_parse_note(m, NOTE_REPORTED_NAME, &former) < 0) {
        model_fail(m);
        return;
    }
    const struct model_command in = {.kind = COMMAND_SET_CLUSTER_NAME, .name = name};
    const bool follows = strcmp(cluster->o.name, json_text_field(former, "name")) == 0;
    if (follows && model_apply(m, &in) != ERR_RESOURCE_PROPERTIES_STORED)
        return;
    model_record_json_note(m, NOTE_REPORTED_NAME, note);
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

static bool has_change_of_kind(const struct buffer *changes, enum change_kind kind)
{
    for (size_t at = 0; at < changes->size; at += change_size(changes->data + at))
        if (change_peek_kind(changes->data + at) == kind)
            return true;
    return false;
}

static void record_doubt(struct pacemaker *p, const char *note)
{
    const struct change_actor actor = engine_actor(p->options, REASON_ENGINE);
    struct model_output out = {0};
    pacemaker_begin(p, &actor, &out);
    mirror_doubt_states(p->options->model, note);
    pacemaker_end(p, &out);
}

/* The journal counts nodes and not votes, so a leader can be cut off from the quorum. It then keeps
 * the last states, like a node without a leader. So it does while its Pacemaker waits for the nodes
 * to join a DC. Returns whether the report is to be skipped. */
static bool skip_while_blind(struct pacemaker *p, const json_t *line)
{
    const bool was_blind = p->is_blind;
    if (json_object_get(line, "quorate"))
        p->is_blind = json_is_true(json_object_get(line, "cut_off")) || p->is_probing;
    if (!p->leads || !model_cluster(p->options->model))
        return false;
    if (!p->is_blind) {
        if (was_blind)
            send_adapter_command(p, json_pack("{s:s}", "command", "report"));
        return false;
    }
    p->awaits_whole_report = true;
    if (!p->is_suspended)
        record_lost_view(p);
    if (!p->model_is_broken && json_is_true(json_object_get(line, "probing")))
        record_doubt(p, "last known state: Pacemaker is starting");
    if (!p->model_is_broken) /* without quorum the adapter refuses the requests that wait */
        pending_take_report(p, json_is_true(json_object_get(line, "whole")),
                            json_is_true(json_object_get(line, "joining")));
    announce_readiness(p);
    return true;
}

static void handle_state_report(struct pacemaker *p, const json_t *line)
{
    const json_t *by = json_object_get(line, "actor");
    bool is_whole = json_is_true(json_object_get(line, "whole"));
    const bool is_joining = json_is_true(json_object_get(line, "joining"));
    handle_quorum_report(p, line);
    p->is_pacemaker_down = false;
    if (json_object_get(line, "quorate"))
        p->is_probing = json_is_true(json_object_get(line, "probing"));
    /* After a quick reboot the CIB is empty for some seconds, while the other nodes know better. */
    if (!p->is_available && !((is_joining || p->is_probing) && model_cluster(p->options->model)))
        announce_availability(p, true);
    if (parking_read_report(p, line) < 0 || timeouts_read_report(p, line) < 0) {
        p->model_is_broken = true;
        p->options->host.fail(p->options->host.context);
        return;
    }
    if (skip_while_blind(p, line) || !p->leads || (p->awaits_whole_report && !is_whole))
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
    } else if (*json_text_field(by, "program")) {
        actor.node = json_text_field(by, "node");
        actor.program = json_text_field(by, "program");
        actor.pid = 0;
    }
    pacemaker_begin(p, &actor, &out);
    if (model_cluster(p->options->model))
        begin_to_record(p, line);
    follow_reported_name(p->options->model, line);
    const bool is_renumbered = mismatch_remove_renumbered(p->options->model, line);
    mirror_apply(p->options->model, line);
    if (!is_whole)
        awaited_take_stops(p, line);
    if (is_whole || has_change_of_kind(&out.changes, CHANGE_RESOURCE_PRIVATE_PROPERTY))
        awaited_resume(p, is_whole);
    /* Only a whole report has the objects that the model has missed, or that belong to a renumbered
     * node. */
    if ((mismatch_record(p->options->model, line) || is_renumbered) && !is_whole)
        send_adapter_command(p, json_pack("{s:s}", "command", "report"));
    if (has_change_of_kind(&out.changes, CHANGE_GROUP_PRIVATE_PROPERTY))
        forecast_record_risks(p->options->model);
    if (p->recorder.tracker)
        causes_apply_state(p->recorder.tracker, line);
    pacemaker_end(p, &out);
    if (!p->model_is_broken)
        pending_take_report(p, is_whole, is_joining);
    if (!p->model_is_broken)
        hold_groups(p, line);
    announce_readiness(p);
}

/* The state of the cluster is unknown. The last known state stays, and this node counts as down. */
static void handle_unavailable_report(struct pacemaker *p, const char *detail)
{
    log_warning("pacemaker_unavailable reason=%s", log_quote(detail));
    p->is_pacemaker_down = true;
    p->is_probing = false;
    pending_await_report(p);
    announce_availability(p, false);
    if (!p->leads || !model_cluster(p->options->model))
        return;
    record_lost_view(p);
    if (!p->model_is_broken)
        record_doubt(p, "last known state: Pacemaker does not answer");
    const struct node *own = model_node(p->options->model, p->options->node_name);
    if (own)
        apply_observation(p, &(struct model_command){.kind = COMMAND_NODE_SEEN,
                                                     .object_id = own->o.id,
                                                     .name = own->o.name,
                                                     .number = NODE_DOWN,
                                                     .detail = detail});
    announce_readiness(p);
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

static void handle_unproven_fencing(const struct pacemaker *p, const json_t *line)
{
    const struct engine_host *host = &p->options->host;
    const uint64_t mark = (uint64_t)json_integer_value(json_object_get(line, "mark"));
    for (const struct watched_node *w = p->watched; w; w = w->next)
        if (w->mark == mark && host->fenced_without_proof)
            host->fenced_without_proof(host->context, w->node);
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
    const char *kind = json_text_field(line, "report");
    if (p->model_is_broken)
        return;
    if (!p->has_adapter_reported)
        greet_adapter(p);
    own_record_read_report(p->record, line);
    if (strcmp(kind, "state") == 0)
        handle_state_report(p, line);
    else if (strcmp(kind, "quorum") == 0)
        handle_quorum_report(p, line);
    else if (strcmp(kind, "fencing") == 0)
        handle_fencing_report(p, line);
    else if (strcmp(kind, "fencing-unproven") == 0)
        handle_unproven_fencing(p, line);
    else if (strcmp(kind, "unavailable") == 0)
        handle_unavailable_report(p, json_text_field(line, "detail"));
    else if (strcmp(kind, "answer") == 0)
        on_adapter_answer(p, line);
    else if (strcmp(kind, "intent") == 0)
        on_adapter_intent(p, line);
    else if (strcmp(kind, "interrupted") == 0)
        on_adapter_interruption(p, line);
    else if (strcmp(kind, "forecast") == 0)
        record_while_leading(p, record_forecast, line);
    else if (strcmp(kind, "idle") == 0 || strcmp(kind, "busy") == 0)
        record_while_leading(p, record_idleness, line);
    else if (strcmp(kind, "cause") == 0)
        record_while_leading(p, record_cause, line);
    else if (strcmp(kind, "fenced") == 0)
        record_while_leading(p, record_fencing, line);
    else if (!local_watch_handle(p->local, line))
        log_debug("report_unknown kind=%s", log_quote(kind));
    parking_release_wanted(&p->e);
}

static void on_adapter_lag(void *context, bool lags)
{
    struct pacemaker *p = context;
    const struct engine_host *host = &p->options->host;
    p->adapter_lags = lags;
    if (host->lags)
        host->lags(host->context, lags);
}

static void on_end_of_adapter(void *context)
{
    struct pacemaker *p = context;
    const struct engine_host *host = &p->options->host;
    p->has_adapter_reported = p->adapter_leads = false;
    if (p->adapter_lags) /* the next adapter may hang too, so another node should lead */
        announce_availability(p, false);
    waits_end_all(&p->waits, host, ERR_CAN_NOT_COMPLETE, "clusport-pacemaker has ended");
    record_lost_view(p);
    local_watch_forget_all(p->local);
    for (struct watched_node *w = p->watched; w; w = w->next) {
        if (w->is_fenced && host->fenced)
            host->fenced(host->context, w->node, false);
        w->is_fenced = false;
    }
    pending_interrupt_all(p);
}

/* ---- beginning and end ---- */

static int pacemaker_start(struct engine *e, const struct engine_options *options)
{
    const struct adapter_events events = {
        .line = on_adapter_line, .ended = on_end_of_adapter, .lags = on_adapter_lag, .context = e};
    const struct cluster *cluster = model_cluster(options->model);
    struct pacemaker *p = pacemaker_of(e);
    const char *program = options->adapter ? options->adapter : DEFAULT_ADAPTER;
    p->options = options;
    p->leads = !options->follows;
    if (is_unused_embedded_state(options->model))
        return ENGINE_UNUSED_STATE;
    if (cluster && !cluster->is_mirror) {
        log_error("wrong_state_folder state_dir=%s reason=%s", log_quote(options->state_dir),
                  log_quote("it holds a cluster of the embedded engine; choose another directory "
                            "with --state"));
        return -EEXIST;
    }
    model_report_group_states(options->model);
    p->parked = map_create();
    p->timeouts = json_object();
    p->validator = validator_create(e, options, COMPLETE_FOR_PACEMAKER, parking_release_wanted);
    int r = p->parked && p->timeouts && p->validator ? pending_init(p) : -ENOMEM;
    if (r == 0)
        r = local_watch_create(options, on_local_watch_command, p, &p->local);
    if (r == 0 && options->keeps_record)
        r = own_record_create(options, record_pause, p, &p->record);
    if (r == 0 && p->leads)
        r = open_pacemaker_recorder(p);
    if (r == 0)
        r = adapter_create(options->loop, program, &events, &p->adapter);
    if (r == -ENOENT)
        log_error("adapter_missing program=%s reason=%s", log_quote(program),
                  log_quote("install the package clusport-pacemaker"));
    return r;
}

static void pacemaker_reload(struct engine *e)
{
    struct pacemaker *p = pacemaker_of(e);
    if (p->leads && model_cluster(p->options->model) &&
        types_report(p->options, apply_observation, p) < 0)
        log_error("types_not_read");
}

static bool pacemaker_awaits_probe(const struct engine *e, const char *resource_id)
{
    const struct pacemaker *p = container_of(e, const struct pacemaker, e);
    return map_get(p->parked, resource_id) != NULL;
}

static char *pacemaker_describe_watch(const struct engine *e, const char *resource_id)
{
    const struct pacemaker *p = container_of(e, const struct pacemaker, e);
    return local_watch_describe(p->local, resource_id);
}

static bool pacemaker_follows_crash(const struct engine *e)
{
    return own_record_follows_crash(container_of(e, const struct pacemaker, e)->record);
}

static void pacemaker_lead(struct engine *e, bool leads)
{
    struct pacemaker *p = pacemaker_of(e);
    if (leads == p->leads)
        return;
    p->leads = leads;
    own_record_offer(p->record);
    p->is_ready = false;
    pending_forget_all(p);
    validator_forget_deferred(p->validator);
    waits_end_all(&p->waits, NULL, ERR_CAN_NOT_COMPLETE, "the cluster is changing its leader");
    recorder_close(&p->recorder);
    if (p->adapter_leads)
        send_adapter_command(p, json_pack("{s:s, s:b}", "command", "lead", "leads", false));
    p->adapter_leads = false;
    if (!leads)
        return;
    open_pacemaker_recorder(p); /* begin_to_record() notices a failure */
    model_report_group_states(p->options->model);
    pacemaker_reload(e);
    pending_inherit(p);
    p->awaits_whole_report = true;
    if (p->has_adapter_reported) /* otherwise the adapter's first report is whole anyway */
        send_adapter_command(p, json_pack("{s:s}", "command", "report"));
}

static void pacemaker_watch_node(struct engine *e, uint32_t node)
{
    struct pacemaker *p = pacemaker_of(e);
    struct watched_node *w = p->watched;
    own_record_offer(p->record);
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
    pending_forget_all(p);
    validator_forget_deferred(p->validator);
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
    own_record_destroy(p->record);
    pending_fini(p);
    validator_destroy(p->validator);
    map_destroy(p->parked);
    json_decref(p->timeouts);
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
    .awaits_probe = pacemaker_awaits_probe,
    .find_timeouts = pacemaker_find_timeouts,
    .reload = pacemaker_reload,
    .lead = pacemaker_lead,
    .watch_node = pacemaker_watch_node,
    .follows_crash = pacemaker_follows_crash,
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
