/* SPDX-License-Identifier: MIT */
#include <string.h>

#include "base/error.h"
#include "base/log.h"
#include "engine/pacemaker/internal.h"
#include "engine/pacemaker/properties.h"
#include "engine/pacemaker/request.h"
#include "engine/types.h"

/* Sends requests to the adapter, and follows them until their answers. */

#define ORDER_REQUEST 0         /* number of the request that writes the start order */
#define HOLD_REQUEST UINT64_MAX /* number of the requests that hold a group */

struct pending_request {
    uint64_t number;
    struct change_actor *actor; /* the client; NULL if the request changes only the start order */
    struct buffer next;         /* request to send after this one has succeeded; may be empty */
    bool has_begun;             /* a part of the request is done */
    bool moves_members;         /* the start order must be rewritten afterwards */
    bool awaits_order;          /* only the start order remains to be written */
};

static void pending_request_free(struct pending_request *p)
{
    if (!p)
        return;
    buffer_fini(&p->next);
    free(p->actor);
    free(p);
}

/* ---- the order in which groups start ----
 *
 * The model owns the order, and Pacemaker gets constraints that follow from it. They are written after each change, and after
 * each whole report, because an earlier leader may not have written them. */

uint32_t send_start_order(struct pacemaker *p)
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

void hold_groups(struct pacemaker *p, const json_t *report)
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

const struct change_actor *sole_requester(const struct pacemaker *p)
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

/* ---- answers ---- */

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

void on_adapter_answer(struct pacemaker *p, const json_t *line)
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

void fail_pending_requests(struct pacemaker *p)
{
    const struct engine_host *host = &p->options->host;
    struct map_entry *e;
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

void forget_pending_requests(struct pacemaker *p)
{
    struct map_entry *e;
    while ((e = map_first(p->pending))) {
        struct pending_request *pending = e->value;
        map_remove_number(p->pending, pending->number);
        pending_request_free(pending);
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

uint32_t pacemaker_request(struct engine *e, uint64_t number, const struct model_command *in)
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

uint32_t pacemaker_preview(struct engine *e, const struct model_command *in,
                           struct engine_preview *preview)
{
    struct pacemaker *p = pacemaker_of(e);
    return p->is_available && p->adapter && !p->model_is_broken
               ? waits_send_preview(&p->waits, p->adapter, p->options->model, in, preview)
               : ERR_CLUSTER_NODE_NOT_READY;
}
