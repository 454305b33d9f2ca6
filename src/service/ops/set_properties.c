/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <string.h>

#include "agent/agent.h"
#include "base/json_read.h"
#include "base/json_text.h"
#include "change/property_convert.h"
#include "service/ops/control.h"

/* The operation of ClusportSetProperties(). It does what a client would otherwise need further
 * calls for, and then continues as the control code that sets properties. */

/* Returns the definition with the parameters of the type's agent, or NULL if out of memory. */
static json_t *read_described_type(const struct request *r, const struct resource_type *type)
{
    const struct agent_options agents = {.ocf_path = r->service->options->ocf_path};
    json_auto_t *definition = NULL;
    json_text_parse(type->definition, strlen(type->definition), NULL, &definition);
    return definition && agent_add_parameters(&agents, definition) == 0 ? json_incref(definition)
                                                                        : NULL;
}

/* A type that lists no properties takes any. An agent gets the names as they are spelled. */
static bool is_property_described(const json_t *definition, const char *name)
{
    const json_t *listed = json_object_get(definition, "properties");
    for (size_t i = 0; i < json_array_size(listed); i++)
        if (strcmp(json_text_field(json_array_get(listed, i), "name"), name) == 0)
            return true;
    return !listed;
}

static uint32_t check_names_declared(struct request *r, const struct resource_type *type,
                                     const struct property_table *values)
{
    json_auto_t *definition = NULL;
    for (size_t i = 0; i < values->count; i++) {
        const struct property *p = &values->items[i];
        if (property_asks_for_default(p) || property_find_same(&type->schema, p))
            continue;
        if (!definition && !(definition = read_described_type(r, type)))
            return ERR_NOT_ENOUGH_MEMORY;
        if (!is_property_described(definition, p->name)) {
            request_explain(r, "type '%s' has no property '%s'", type->o.name, p->name);
            return ERR_NOT_FOUND;
        }
    }
    return ERR_SUCCESS;
}

/* Makes the list for the control code. A list that cannot be decoded is passed on as it is, so that
 * it gets that code's error. */
static uint32_t convert_asked_list(struct request *r, const struct private_SetProperties *a,
                                   const struct object *o, struct rpc_bytes *ret)
{
    _cleanup_(property_table_fini) struct property_table values = {};
    _cleanup_(property_table_fini) struct property_table present = {};
    _cleanup_(buffer_fini) struct buffer list = {};
    const enum property_scope scope = a->is_common ? PROPERTIES_COMMON : PROPERTIES_PRIVATE;
    *ret = a->list;
    if (!a->list.data)
        return ERR_INVALID_PARAMETER;
    const int decoded = property_list_decode(a->list.data, a->list.size, &values);
    if (decoded < 0)
        return decoded == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
    if (a->only_declared && !a->is_common && o->type == OBJECT_RESOURCE) {
        const uint32_t code =
            check_names_declared(r, container_of(o, struct resource, o)->resource_type, &values);
        if (code)
            return code;
    }
    if (model_properties(request_model(r), o, scope, &present) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    const char *misfit = property_table_convert(&values, &present);
    if (misfit) {
        request_explain(r, "the value of '%s' does not fit the property's format", misfit);
        return ERR_INVALID_DATA;
    }
    if (property_list_encode(&values, &list) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    return request_set_bytes(r, list.data, list.size, ret);
}

PRIVATE_OPERATION(SetProperties)
{
    const enum object_type type = (enum object_type)a->object_type;
    if (type != OBJECT_CLUSTER && type != OBJECT_GROUP && type != OBJECT_RESOURCE)
        return ERR_INVALID_PARAMETER;
    const struct object *o = find_object(r, type, a->name);
    if (!o)
        return type == OBJECT_GROUP ? ERR_GROUP_NOT_FOUND : ERR_RESOURCE_NOT_FOUND;
    struct rpc_bytes list;
    const uint32_t code = convert_asked_list(r, a, o, &list);
    return code ? code : control_set_properties(r, o, a->is_common, &list, command);
}
