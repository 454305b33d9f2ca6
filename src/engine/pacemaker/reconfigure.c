/* SPDX-License-Identifier: MIT */
#include "base/error.h"
#include "base/text.h"
#include "engine/pacemaker/internal.h"
#include "engine/pacemaker/mismatch.h"
#include "engine/pacemaker/properties.h"
#include "model/reconfiguration.h"

/* Turns a RECONFIGURE into one request for the adapter. Each part is guarded as if it came
 * alone. */

/* Appends the request `set` for a part, unless there is nothing to do. */
static uint32_t encode_reconfigured_part(struct pacemaker *p, const struct model_command *part,
                                         json_t *requests, char **ret_reason)
{
    struct model *m = p->options->model;
    const struct resource *r = model_resource(m, part->object_id);
    json_auto_t *request = json_pack("{s:s, s:s}", "command", "set", "object", r->o.id);
    if (!request || mismatch_describe(m, part, ret_reason) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    if (*ret_reason)
        return ERR_INVALID_STATE;
    const uint32_t code =
        properties_to_set(m, &r->o, PROPERTIES_PRIVATE, part->data, part->size, request);
    if (code) {
        *ret_reason = text_format("resource '%s': %s", r->o.name, error_sentence(code));
        return code;
    }
    if (reconfiguration_retries(r) && json_object_set_new(request, "retry", json_true()) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    if (json_object_size(request) == 2)
        return ERR_SUCCESS;
    if (json_array_append(requests, request) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    return parking_guard_request(p, part, request, ret_reason);
}

/* The agents of all parts are asked at once. */
uint32_t reconfigure_encode(struct pacemaker *p, const struct model_command *in, json_t *requests,
                            char **ret_reason)
{
    json_auto_t *parts = json_array();
    const struct model_command *part;
    bool asks = false;
    uint32_t code = reconfiguration_check(p->options->model, in);
    if (code)
        return code;
    COMMAND_PARTS_FOREACH (part, in) {
        code = encode_reconfigured_part(p, part, parts, ret_reason);
        if (code && code != VALIDATOR_ASKS)
            return code;
        asks |= code == VALIDATOR_ASKS;
    }
    if (asks || json_array_size(parts) == 0)
        return asks ? VALIDATOR_ASKS : ERR_SUCCESS;
    json_t *request = json_pack("{s:s, s:O}", "command", "reconfigure", "parts", parts);
    return json_array_append_new(requests, request) < 0 ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}
