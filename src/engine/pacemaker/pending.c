/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/json_read.h"
#include "base/log.h"
#include "engine/pacemaker/internal.h"
#include "engine/pacemaker/request.h"
#include "engine/pacemaker/request_note.h"
#include "engine/transaction.h"
#include "model/disk.h"
#include "model/starts.h"

/* Follows requests until their answers, across the end of an adapter and the change of the leader.
 * The adapter announces each step with an intent, and takes it only when the journal has that. So a
 * request without an intent has changed nothing, and any adapter can continue one that has. */

#define ORDER_REQUEST 0      /* number of the request that writes the start order */
#define OWN_REQUEST_ID "own" /* id of that request, and of each OWN_ADAPTER_REQUEST */

#define TICK_USEC 1000000u
#define TICK_ACCURACY_USEC 10000u
#define PATIENCE_TICKS 10 /* time that a caller waits for an adapter that works */

/*   QUEUED ──► SENT ──► AWAITS_ORDER ──► the answer, which may also follow each earlier state
 *              ▲  │
 *              │  ▼  the adapter ends, or loses Pacemaker
 *           INTERRUPTED ◄── a new leader finds the note */
enum pending_state { PENDING_QUEUED, PENDING_SENT, PENDING_INTERRUPTED, PENDING_AWAITS_ORDER };

struct pending_request {
    uint64_t number;
    enum pending_state state;
    struct model_command in; /* borrows from `encoded` and `id` */
    struct buffer encoded;
    json_t *intent;         /* the adapter's last one, or NULL */
    unsigned stalled_ticks; /* time without an adapter that works */
    bool is_answered;       /* the caller has learnt that the outcome is unknown */
    char id[];
};

/* The body may remove the current request. */
#define PENDING_FOREACH(q, p)                                                                      \
    for (struct map_entry *e_ = map_first((p)->pending), *next_;                                   \
         e_ && (next_ = map_next((p)->pending, e_), (q) = e_->value); e_ = next_)

static void pending_request_free(struct pending_request *q)
{
    buffer_fini(&q->encoded);
    json_decref(q->intent);
    free(q);
}

/* Returns NULL if out of memory. */
static struct pending_request *pending_add(struct pacemaker *p, uint64_t number,
                                           const struct model_command *in, enum pending_state state)
{
    const char *id = in->request_id ? in->request_id : "";
    struct pending_request *q = calloc(1, sizeof(*q) + strlen(id) + 1);
    if (!q)
        return NULL;
    if (model_command_encode(in, &q->encoded) < 0 ||
        model_command_decode(q->encoded.data, q->encoded.size, &q->in) < 0 ||
        map_put_number(p->pending, number, q) < 0) {
        pending_request_free(q);
        return NULL;
    }
    q->number = number;
    q->state = state;
    q->in.request_id = memcpy(q->id, id, strlen(id) + 1);
    return q;
}

static void pending_remove(struct pacemaker *p, struct pending_request *q)
{
    recorder_end_request(&p->recorder, q->number);
    map_remove_number(p->pending, q->number);
    pending_request_free(q);
}

/* The answer and the removal of the note go into the same batch. */
static void pending_finish(struct pacemaker *p, struct pending_request *q, uint32_t code,
                           const char *reason)
{
    const struct engine_host *host = &p->options->host;
    struct model_output out = {0};
    if ((q->intent || q->state == PENDING_AWAITS_ORDER) && !p->model_is_broken) {
        engine_begin(p->options, &q->in.actor, &out);
        request_note_remove(p->options->model, q->id);
        p->model_is_broken = !engine_end(p->options, &out, NULL);
    }
    if (!q->is_answered)
        host->answer(host->context, q->number, code, reason);
    pending_remove(p, q);
}

static void pending_start_ticks(struct pacemaker *p)
{
    int is_on = 0;
    sd_event_source_get_enabled(p->tick, &is_on);
    if (is_on || (map_count(p->pending) == 0 && p->handover != HANDOVER_AT_TICK))
        return;
    sd_event_source_set_time_relative(p->tick, TICK_USEC);
    sd_event_source_set_enabled(p->tick, SD_EVENT_ONESHOT);
}

const struct change_actor *sole_requester(const struct pacemaker *p)
{
    const struct change_actor *found = NULL;
    const struct pending_request *q;
    PENDING_FOREACH (q, p) {
        const struct change_actor *a = &q->in.actor;
        if (q->state == PENDING_QUEUED)
            continue;
        if (!a->program || (found && (found->uid != a->uid || found->pid != a->pid ||
                                      strcmp(found->program, a->program) != 0)))
            return NULL;
        found = a;
    }
    return found;
}

/* ---- the order in which groups start ----
 *
 * The model owns the order, and Pacemaker gets constraints that follow from it. They are written
 * after each change, and after each whole report, because an earlier leader may not have written
 * them. */

static void finish_requests_for_order(struct pacemaker *p, uint32_t code, const char *reason)
{
    struct pending_request *q;
    if (code)
        log_warning("start_order_not_written reason=%s",
                    log_quote(reason && *reason ? reason : error_sentence(code)));
    PENDING_FOREACH (q, p) {
        if (q->state == PENDING_AWAITS_ORDER) /* the model has its change in any case */
            pending_finish(p, q, code ? ERR_RPC_S_CALL_FAILED : ERR_SUCCESS, reason);
    }
}

static void send_start_order(struct pacemaker *p)
{
    _cleanup_(buffer_fini) struct buffer line = {0};
    if (p->order != ORDER_WRITTEN)
        p->order = ORDER_OUTDATED;
    else if (request_start_order(p->options->model, ORDER_REQUEST, &line) ||
             adapter_send(p->adapter, &line) < 0)
        finish_requests_for_order(p, ERR_NOT_ENOUGH_MEMORY, NULL);
    else
        p->order = ORDER_UNDER_WAY;
}

static void on_order_written(struct pacemaker *p, uint32_t code, const char *reason)
{
    const enum start_order_state before = p->order;
    p->order = ORDER_WRITTEN;
    if (before == ORDER_OUTDATED)
        send_start_order(p);
    else if (before == ORDER_UNDER_WAY)
        finish_requests_for_order(p, code, reason);
}

uint32_t pending_change_order(struct pacemaker *p, uint64_t number, const struct model_command *in)
{
    struct model_output out = {0};
    struct pending_request *q =
        p->model_is_broken ? NULL : pending_add(p, number, in, PENDING_AWAITS_ORDER);
    if (!q)
        return ERR_NOT_ENOUGH_MEMORY;
    pacemaker_begin(p, &in->actor, &out);
    const uint32_t code = model_apply(p->options->model, in);
    if (!code)
        request_note_store(p->options->model, &q->in, NULL);
    pacemaker_end(p, &out);
    if (code || p->model_is_broken) {
        pending_remove(p, q);
        return code ? code : ERR_NOT_ENOUGH_MEMORY;
    }
    send_start_order(p);
    return ENGINE_ANSWERS_LATER;
}

/* ---- groups that have failed over as often as they may ---- */

void hold_groups(struct pacemaker *p, const json_t *report)
{
    _cleanup_(buffer_fini) struct buffer lines = {0};
    uint32_t code = request_hold(p->options->model, OWN_ADAPTER_REQUEST, report, &lines);
    if (!code && lines.size > 0 && adapter_send(p->adapter, &lines) < 0)
        code = ERR_CLUSTER_NODE_NOT_READY;
    if (code)
        log_warning("groups_not_held reason=%s", log_quote(error_sentence(code)));
}

/* Resets a group's count of failovers when a program starts or moves the group. */
static void reset_failover_count(struct pacemaker *p, const struct model_command *in)
{
    const struct model *m = p->options->model;
    const struct group *g = in->kind == COMMAND_MOVE_GROUP ? model_group(m, in->object_id)
                                                           : command_find_started_group(m, in);
    struct model_output out = {0};
    if (!g || g->failover_count == 0)
        return;
    pacemaker_begin(p, &in->actor, &out);
    model_forget_failovers(p->options->model, g);
    pacemaker_end(p, &out);
}

/* ---- the queue ---- */

/* The model checks these commands against the configuration: whether a name is free, or a
 * dependency circular. So each waits until the model shows the one before. */
static bool edits_configuration(const struct model_command *in)
{
    switch (in->kind) {
    case COMMAND_CREATE_GROUP:
    case COMMAND_DELETE_GROUP:
    case COMMAND_RENAME_GROUP:
    case COMMAND_CREATE_RESOURCE:
    case COMMAND_CREATE_OBJECTS:
    case COMMAND_DELETE_RESOURCE:
    case COMMAND_RENAME_RESOURCE:
    case COMMAND_CHANGE_RESOURCE_GROUP:
    case COMMAND_ADD_DEPENDENCY:
    case COMMAND_REMOVE_DEPENDENCY:
    case COMMAND_SET_DEPENDENCIES:
    case COMMAND_ADD_POSSIBLE_OWNER:
    case COMMAND_REMOVE_POSSIBLE_OWNER:
    case COMMAND_SET_COMMON_PROPERTIES:
    case COMMAND_SET_PRIVATE_PROPERTIES:
    case COMMAND_RECONFIGURE:
    case COMMAND_RESUME_NODE:
        return true;
    default:
        return command_has_rivals(in);
    }
}

static bool is_edit_under_way(const struct pacemaker *p)
{
    const struct pending_request *q;
    PENDING_FOREACH (q, p) {
        if (q->state == PENDING_SENT && edits_configuration(&q->in))
            return true;
    }
    return false;
}

/* A start waits too, because parking.c must see the parameters that it will have. */
static bool waits_for_edits(const struct pacemaker *p, const struct model_command *in)
{
    return edits_configuration(in) || command_find_started_group(p->options->model, in);
}

bool pending_must_queue(const struct pacemaker *p, const struct model_command *in)
{
    return p->handover != HANDOVER_DONE || (waits_for_edits(p, in) && is_edit_under_way(p));
}

uint32_t pending_queue(struct pacemaker *p, uint64_t number, const struct model_command *in)
{
    if (!pending_add(p, number, in, PENDING_QUEUED))
        return ERR_NOT_ENOUGH_MEMORY;
    if (p->handover != HANDOVER_DONE)
        pending_start_ticks(p);
    return ENGINE_ANSWERS_LATER;
}

static struct pending_request *find_request_to_dequeue(const struct pacemaker *p)
{
    const bool may_edit = !is_edit_under_way(p);
    struct pending_request *q;
    PENDING_FOREACH (q, p) {
        if (q->state == PENDING_QUEUED && (may_edit || !waits_for_edits(p, &q->in)))
            return q;
    }
    return NULL;
}

static void execute_queued_requests(struct pacemaker *p)
{
    const struct engine_host *host = &p->options->host;
    struct pending_request *q;
    while (p->handover == HANDOVER_DONE && !p->model_is_broken &&
           (q = find_request_to_dequeue(p))) {
        map_remove_number(p->pending, q->number);
        host->execute(host->context, q->number, &q->in);
        pending_request_free(q);
    }
}

/* ---- requests that the adapter has ---- */

bool pending_moves_group(const struct pacemaker *p, const struct group *g)
{
    const struct pending_request *q;
    PENDING_FOREACH (q, p) {
        if (q->state == PENDING_SENT && q->in.kind == COMMAND_MOVE_GROUP &&
            strcmp(q->in.object_id, g->o.id) == 0)
            return true;
    }
    return false;
}

/* A restart that is under way counts in any state of its resource, which it changes. */
static const struct group *find_started_group(const struct model *m, const struct model_command *in)
{
    if (in->kind != COMMAND_RESTART_RESOURCE)
        return command_find_started_group(m, in);
    const struct resource *r = model_resource(m, in->object_id);
    return r ? r->group : NULL;
}

bool pending_starts_group(const struct pacemaker *p, const struct group *g)
{
    const struct pending_request *q;
    PENDING_FOREACH (q, p) {
        if (q->state != PENDING_QUEUED && find_started_group(p->options->model, &q->in) == g)
            return true;
    }
    return false;
}

uint32_t pending_send(struct pacemaker *p, uint64_t number, const struct model_command *in,
                      const struct buffer *line)
{
    struct pending_request *q = pending_add(p, number, in, PENDING_SENT);
    if (q && recorder_note_request(&p->recorder, number, in) == 0 &&
        adapter_send(p->adapter, line) == 0)
        return ENGINE_ANSWERS_LATER;
    if (q)
        pending_remove(p, q);
    return ERR_NOT_ENOUGH_MEMORY;
}

static uint64_t reported_request_number(const json_t *line)
{
    return (uint64_t)json_integer_value(json_object_get(line, "request"));
}

void on_adapter_intent(struct pacemaker *p, const json_t *line)
{
    static const struct model_command own = {.kind = COMMAND_SET_START_ORDER,
                                             .request_id = OWN_REQUEST_ID};
    const uint64_t number = reported_request_number(line);
    const struct change_actor actor = engine_actor(p->options, REASON_ENGINE);
    struct pending_request *q = map_get_number(p->pending, number);
    json_t *intent = json_object_get(line, "intent");
    struct model *m = p->options->model;
    struct model_output out = {0};
    if (!p->adapter_leads || !(q || number == ORDER_REQUEST || number == OWN_ADAPTER_REQUEST))
        return;
    if (q && !q->intent)
        reset_failover_count(p, &q->in);
    if (p->model_is_broken)
        return;
    engine_begin(p->options, &actor, &out);
    request_note_store(m, q ? &q->in : &own, intent);
    if (q) {
        json_decref(q->intent);
        q->intent = json_incref(intent);
    } else {
        /* The next leader derives such a request again, so the commit only proves that this node
         * still leads. */
        request_note_remove(m, OWN_REQUEST_ID);
    }
    struct engine_action *proceed = defer_adapter_command(
        json_pack("{s:s, s:s}", "command", "proceed", "step", json_text_field(intent, "step")));
    if (!proceed)
        model_fail(m);
    p->model_is_broken = !engine_end(p->options, &out, proceed);
}

static bool changes_members_of_groups(enum command_kind kind)
{
    return kind == COMMAND_CREATE_RESOURCE || kind == COMMAND_CREATE_OBJECTS ||
           kind == COMMAND_CHANGE_RESOURCE_GROUP;
}

void on_adapter_answer(struct pacemaker *p, const json_t *line)
{
    const uint64_t number = reported_request_number(line);
    const uint32_t code = (uint32_t)json_integer_value(json_object_get(line, "code"));
    const char *reason = json_text_field(line, "reason");
    struct pending_request *q = map_get_number(p->pending, number);
    if (waits_take_answer(&p->waits, &p->options->host, line))
        return;
    if (q && !q->intent && (!code || code == ERR_IO_PENDING)) /* it has needed no step */
        reset_failover_count(p, &q->in);
    if (number == ORDER_REQUEST) {
        on_order_written(p, code, reason);
    } else if (number == OWN_ADAPTER_REQUEST && code) {
        log_warning("own_request_failed reason=%s", log_quote(reason));
    } else if (q && !code && changes_members_of_groups(q->in.kind) &&
               model_has_start_order(p->options->model)) {
        q->state = PENDING_AWAITS_ORDER;
        send_start_order(p);
    } else if (q) {
        pending_finish(p, q, awaited_take_answer(p, &q->in, code), reason);
    }
    execute_queued_requests(p);
}

/* ---- interruptions ---- */

/* After RPC_S_SERVER_UNAVAILABLE the library repeats the call. */
static void pending_interrupt(struct pacemaker *p, struct pending_request *q)
{
    if (q->state == PENDING_SENT && q->intent)
        q->state = PENDING_INTERRUPTED;
    else if (q->state == PENDING_SENT)
        pending_finish(p, q, ERR_RPC_S_SERVER_UNAVAILABLE,
                       "the connection to Pacemaker broke before the request began; try again");
}

void on_adapter_interruption(struct pacemaker *p, const json_t *line)
{
    const uint64_t number = reported_request_number(line);
    struct pending_request *q = map_get_number(p->pending, number);
    if (q)
        pending_interrupt(p, q);
    if (number == ORDER_REQUEST)
        p->order = ORDER_WRITTEN;
    if (p->handover == HANDOVER_DONE)
        p->handover = HANDOVER_AT_TICK;
    pending_start_ticks(p);
}

void pending_await_report(struct pacemaker *p)
{
    p->handover = HANDOVER_AT_REPORT;
    pending_start_ticks(p);
}

void pending_interrupt_all(struct pacemaker *p)
{
    struct pending_request *q;
    PENDING_FOREACH (q, p) {
        pending_interrupt(p, q);
    }
    p->order = ORDER_WRITTEN;
    pending_await_report(p);
}

static int send_interrupted_requests(struct pacemaker *p)
{
    json_auto_t *open = json_array();
    const struct pending_request *q;
    PENDING_FOREACH (q, p) {
        if (q->state == PENDING_INTERRUPTED &&
            json_array_append_new(open, json_pack("{s:I, s:O}", "request", (json_int_t)q->number,
                                                  "intent", q->intent)) < 0)
            return -ENOMEM;
    }
    return send_adapter_command(p,
                                json_pack("{s:s, s:O}", "command", "take-over", "requests", open));
}

static void pending_hand_over(struct pacemaker *p)
{
    bool needs_order = model_has_start_order(p->options->model);
    struct pending_request *q;
    if (send_interrupted_requests(p) < 0) {
        p->handover = HANDOVER_AT_TICK;
        pending_start_ticks(p);
        return;
    }
    p->handover = HANDOVER_DONE;
    PENDING_FOREACH (q, p) {
        if (q->state == PENDING_INTERRUPTED)
            q->state = PENDING_SENT;
        needs_order = needs_order || q->state == PENDING_AWAITS_ORDER;
    }
    if (needs_order)
        send_start_order(p);
    execute_queued_requests(p);
}

static bool has_interrupted_request(const struct pacemaker *p)
{
    const struct pending_request *q;
    PENDING_FOREACH (q, p) {
        if (q->state == PENDING_INTERRUPTED)
            return true;
    }
    return false;
}

/* After a power failure, this node's CIB may lack a step that another node's has. */
void pending_take_report(struct pacemaker *p, bool is_whole, bool is_joining)
{
    if (!is_whole && p->handover != HANDOVER_AT_JOIN)
        return;
    if (is_joining && has_interrupted_request(p))
        p->handover = HANDOVER_AT_JOIN;
    else
        pending_hand_over(p);
}

/* Lets a caller go that has waited too long. A request that has begun stays open. */
static void pending_give_up(struct pacemaker *p, struct pending_request *q)
{
    const struct engine_host *host = &p->options->host;
    if (q->state == PENDING_QUEUED) {
        pending_finish(p, q, ERR_CLUSTER_NODE_NOT_READY,
                       "the leading node has no connection to Pacemaker");
        return;
    }
    q->is_answered = true;
    host->answer(host->context, q->number, ERR_RPC_S_CALL_FAILED,
                 "it continues as soon as Pacemaker accepts changes again");
}

static int on_pending_tick(sd_event_source *, uint64_t, void *engine)
{
    struct pacemaker *p = engine;
    struct pending_request *q;
    if (p->handover == HANDOVER_DONE || p->model_is_broken)
        return 0;
    PENDING_FOREACH (q, p) {
        if (q->state != PENDING_SENT && ++q->stalled_ticks == PATIENCE_TICKS)
            pending_give_up(p, q);
    }
    if (p->handover == HANDOVER_AT_TICK)
        pending_hand_over(p);
    else
        pending_start_ticks(p);
    return 0;
}

/* ---- beginning and end ---- */

static int on_request_note(void *engine, const struct model_command *in, json_t *intent)
{
    struct pacemaker *p = engine;
    const struct engine_host *host = &p->options->host;
    const uint64_t number = host->adopt(host->context, in->request_id);
    struct pending_request *q =
        number ? pending_add(p, number, in, intent ? PENDING_INTERRUPTED : PENDING_AWAITS_ORDER)
               : NULL;
    if (!q)
        return -ENOMEM;
    q->intent = json_incref(intent);
    const int r = recorder_note_request(&p->recorder, number, in);
    const json_t *begun = json_object_get(intent, "begun");
    if (begun && p->recorder.tracker)
        incidents_backdate_request(p->recorder.tracker, number,
                                   clock_now_ms(CLOCK_REALTIME) - 1000 * json_integer_value(begun));
    return r;
}

void pending_inherit(struct pacemaker *p)
{
    if (request_notes_read(p->options->model, on_request_note, p) < 0) {
        p->model_is_broken = true;
        p->options->host.fail(p->options->host.context);
    }
    pending_await_report(p);
}

void pending_forget_all(struct pacemaker *p)
{
    struct pending_request *q;
    PENDING_FOREACH (q, p) {
        map_remove_number(p->pending, q->number);
        pending_request_free(q);
    }
    p->order = ORDER_WRITTEN;
    p->handover = HANDOVER_AT_REPORT;
}

int pending_init(struct pacemaker *p)
{
    p->pending = map_create();
    int r = p->pending ? sd_event_add_time_relative(p->options->loop, &p->tick, CLOCK_MONOTONIC, 0,
                                                    TICK_ACCURACY_USEC, on_pending_tick, p)
                       : -ENOMEM;
    if (r >= 0)
        r = sd_event_source_set_enabled(p->tick, SD_EVENT_OFF);
    return r < 0 ? r : 0;
}

void pending_fini(struct pacemaker *p)
{
    if (p->pending)
        pending_forget_all(p);
    map_destroy(p->pending);
    sd_event_source_disable_unref(p->tick);
}
