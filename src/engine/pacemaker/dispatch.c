/* SPDX-License-Identifier: MIT */
#include "base/error.h"
#include "engine/pacemaker/internal.h"
#include "engine/pacemaker/mismatch.h"
#include "engine/pacemaker/properties.h"
#include "engine/pacemaker/request.h"
#include "engine/types.h"

/* Decides where a command goes: to the model, to the adapter, or into the queue of pending.c. */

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

static uint32_t send_to_adapter(struct pacemaker *p, uint64_t number,
                                const struct model_command *in)
{
    _cleanup_(buffer_fini) struct buffer line = {0};
    uint32_t code = in->kind == COMMAND_CREATE_RESOURCE
                        ? types_define_agent(p->options, in->type_name, apply_observation, p)
                        : ERR_SUCCESS;
    if (!code)
        code = request_encode(p->options->model, number, in, &line, NULL);
    /* A move to the owner overtakes one that a slow Pacemaker has not begun yet. */
    const struct group *g =
        in->kind == COMMAND_MOVE_GROUP ? model_group(p->options->model, in->object_id) : NULL;
    if (!code && line.size == 0 && g && pending_moves_group(p, g))
        code = request_encode_move(g, g->owner, 0, number, &line);
    if (!code && line.size > 0)
        code = pending_send(p, number, in, &line);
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
    if (p->is_pacemaker_down)
        return ERR_CLUSTER_NODE_NOT_READY;
    if (pending_must_queue(p, in->kind))
        return pending_queue(p, number, in);
    _cleanup_free_ char *mismatch = NULL;
    if (mismatch_describe(p->options->model, in, &mismatch) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    if (mismatch) {
        p->options->host.explain(p->options->host.context, mismatch);
        return ERR_INVALID_STATE;
    }
    if (is_for_order(in->kind))
        return pending_change_order(p, number, in);
    if (in->kind == COMMAND_AWAIT_FORECAST)
        return waits_send_await_forecast(&p->waits, p->adapter, number);
    return send_to_adapter(p, number, in);
}

uint32_t pacemaker_preview(struct engine *e, const struct model_command *in, size_t count,
                           struct engine_preview *preview)
{
    struct pacemaker *p = pacemaker_of(e);
    return p->is_available && p->adapter && !p->model_is_broken
               ? waits_send_preview(&p->waits, p->adapter, p->options->model, in, count, preview)
               : ERR_CLUSTER_NODE_NOT_READY;
}
