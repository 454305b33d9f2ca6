/* SPDX-License-Identifier: MIT */
#include "engine/rehearsal.h"

#include "base/error.h"
#include "base/text.h"
#include "engine/types.h"
#include "engine/validator.h"
#include "model/copy.h"
#include "model/reconfiguration.h"

static uint32_t define_agents_of_parts(const struct creation_rehearsal *h,
                                       const struct model_command *in)
{
    struct command_parts parts = command_parts_of(in);
    uint32_t code = ERR_SUCCESS;
    for (const struct model_command *part; !code && (part = command_parts_next(&parts));)
        if (part->kind == COMMAND_CREATE_RESOURCE)
            code = types_define_agent(h->options, part->type_name, h->report, h->engine);
    return parts.rest.failed ? ERR_INVALID_DATA : code;
}

static uint32_t apply_part_to_copy(struct model *copy, const struct model_command *part)
{
    _cleanup_(model_output_fini) struct model_output out = {};
    model_begin(copy, model_time(copy), &part->actor, &out);
    const uint32_t code = model_apply(copy, part);
    return model_end(copy) < 0 ? ERR_NOT_ENOUGH_MEMORY : code;
}

static uint32_t rehearse_parts(const struct creation_rehearsal *h, struct model *copy,
                               const struct model_command *in, char **ret_reason)
{
    const struct model_command *part;
    bool asks = false;
    COMMAND_PARTS_FOREACH (part, in) {
        uint32_t code = h->take_part(h->context, copy, part);
        asks |= code == VALIDATOR_ASKS;
        if (!code || code == VALIDATOR_ASKS)
            code = apply_part_to_copy(copy, part);
        if (code) {
            *ret_reason = text_format("'%s': %s", part->name, error_sentence(code));
            return code;
        }
    }
    return asks ? VALIDATOR_ASKS : ERR_SUCCESS;
}

uint32_t rehearse_creations(const struct creation_rehearsal *h, const struct model_command *in,
                            char **ret_reason)
{
    if (!model_cluster(h->options->model))
        return ERR_CLUSTER_NODE_NOT_READY;
    uint32_t code = define_agents_of_parts(h, in);
    if (code)
        return code;
    struct model *copy = model_copy(h->options->model);
    code = copy ? rehearse_parts(h, copy, in, ret_reason) : ERR_NOT_ENOUGH_MEMORY;
    model_destroy(copy);
    return code;
}
