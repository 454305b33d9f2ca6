/* SPDX-License-Identifier: MIT */
#include "service/ops/reconfigure.h"

#include "base/log.h"
#include "base/text.h"
#include "engine/fixed_parameter.h"
#include "model/reconfiguration.h"
#include "service/explain.h"

/* The operation that changes the private properties of several resources. */

static uint32_t check_asked_part(struct request *r, const struct resource *resource,
                                 const struct model_command *part)
{
    const struct model *m = request_model(r);
    const struct object *o = &resource->o;
    _cleanup_free_ char *unusual = NULL, *reason = NULL;
    uint32_t code =
        model_check_documented(m, o, PROPERTIES_PRIVATE, part->data, part->size, &unusual);
    if (code)
        reason = TAKE_PTR(unusual);
    else
        code = fixed_parameter_check(m, o, part->data, part->size, &reason);
    if (!code &&
        (code = model_validate_properties(m, o, PROPERTIES_PRIVATE, part->data, part->size)))
        reason = explain_refusal(m, part, code);
    if (code)
        request_explain(r, "resource '%s': %s", o->name, reason ? reason : error_sentence(code));
    else if (unusual && rpc_op_is_command(r->op, r->args))
        log_warning("unusual_value name=%s reason=%s", log_quote(o->name), log_quote(unusual));
    return code;
}

/* Appends the part with the resource's id, and the resource to `named`. */
static uint32_t take_asked_part(struct request *r, const struct model_command *asked,
                                struct pointer_list *named, struct buffer *data)
{
    static const uint8_t empty_list[8] = {};
    const struct resource *resource = model_resource(request_model(r), asked->object_id);
    if (!resource) {
        request_explain(r, "there is no resource '%s'", asked->object_id);
        return ERR_RESOURCE_NOT_FOUND;
    }
    if (list_contains(named, resource)) {
        request_explain(r, "resource '%s' is named twice", resource->o.name);
        return ERR_INVALID_PARAMETER;
    }
    struct model_command part = *asked;
    part.object_id = resource->o.id;
    part.data = asked->size > 0 ? asked->data : empty_list;
    part.size = asked->size > 0 ? asked->size : sizeof(empty_list);
    if (list_append_once(named, (void *)resource) < 0 ||
        reconfiguration_append_part(data, part.object_id, part.data, part.size) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    return check_asked_part(r, resource, &part);
}

/* A bad value may have made a dependent fail. That gets a part without properties, so that the
 * guards and the engine see its new try. */
static uint32_t take_failed_dependents(struct request *r, struct pointer_list *named,
                                       struct buffer *data)
{
    uint32_t code = ERR_SUCCESS;
    for (size_t i = 0; i < named->count && !code; i++) {
        const struct pointer_list *dependents = &((struct resource *)named->items[i])->dependents;
        for (size_t k = 0; k < dependents->count && !code; k++) {
            struct resource *d = dependents->items[k];
            const struct model_command part = {.object_id = d->o.id};
            if (reconfiguration_retries(d) && !list_contains(named, d))
                code = take_asked_part(r, &part, named, data);
            else if (list_append_once(named, d) < 0)
                code = ERR_NOT_ENOUGH_MEMORY;
        }
    }
    return code;
}

uint32_t reconfigure_make_command(struct request *r, const struct rpc_bytes *asked,
                                  struct model_command *ret)
{
    _cleanup_(list_fini) struct pointer_list named = {};
    _cleanup_(buffer_fini) struct buffer data = {};
    const struct model_command whole = {
        .kind = COMMAND_RECONFIGURE, .data = asked->data, .size = asked->data ? asked->size : 0};
    struct command_parts parts = command_parts_of(&whole);
    struct rpc_bytes copy = {};
    uint32_t code = ERR_SUCCESS;
    for (const struct model_command *part; !code && (part = command_parts_next(&parts));)
        code = take_asked_part(r, part, &named, &data);
    if (!code)
        code = parts.rest.failed ? ERR_INVALID_DATA : take_failed_dependents(r, &named, &data);
    if (!code && data.size > MAX_RECONFIGURATION) {
        request_explain(r,
                        "one request changes at most %zu MiB of properties, with strings in "
                        "UTF-16",
                        MAX_RECONFIGURATION >> 20);
        code = ERR_NOT_ENOUGH_QUOTA;
    }
    if (!code)
        code = request_set_bytes(r, data.data, data.size, &copy);
    *ret =
        (struct model_command){.kind = COMMAND_RECONFIGURE, .data = copy.data, .size = copy.size};
    return code;
}

PRIVATE_OPERATION(Reconfigure)
{
    return reconfigure_make_command(r, &a->parts, command);
}
