/* SPDX-License-Identifier: MIT */
#include <jansson.h>
#include <string.h>

#include "agent/agent.h"
#include "model/disk.h"
#include "service/ops/codes.h"
#include "service/request.h"

/* Takes the name of an agent where Windows takes that of a DLL: "ocf:PROVIDER:AGENT" or
 * "systemd:UNIT". */
static json_t *make_type_definition(const struct cmrp_CreateResourceType *a)
{
    json_t *definition = json_pack("{s:s, s:s, s:s}", "name", a->type_name, "display_name",
                                   a->display_name, "agent", a->dll_name);
    if (definition && a->looks_alive)
        json_object_set_new(definition, "looks_alive_ms", json_integer(a->looks_alive));
    if (definition && a->is_alive)
        json_object_set_new(definition, "is_alive_ms", json_integer(a->is_alive));
    return definition;
}

OPERATION(CreateResourceType)
{
    const struct agent_options agents = {.ocf_path = r->service->options->ocf_path};
    if (!*a->type_name || !*a->dll_name)
        return ERR_INVALID_PARAMETER;
    if (model_resource_type(request_model(r), a->type_name))
        return ERR_ALREADY_EXISTS;
    json_t *definition = make_type_definition(a);
    char *text = definition && agent_add_secrets(&agents, definition) == 0
                     ? json_dumps(definition, JSON_COMPACT)
                     : NULL;
    json_decref(definition);
    char *copy = request_text(r, text);
    free(text);
    if (!copy)
        return ERR_NOT_ENOUGH_MEMORY;
    command->kind = COMMAND_DEFINE_TYPE;
    command->data = copy;
    command->size = strlen(copy);
    return ERR_SUCCESS;
}

OPERATION(DeleteResourceType)
{
    if (!model_resource_type(request_model(r), a->type_name))
        return ERR_CLUSTER_RESOURCE_TYPE_NOT_FOUND;
    command->kind = COMMAND_REMOVE_TYPE;
    command->name = a->type_name;
    return ERR_SUCCESS;
}

/* Ignores unknown bits of the type, as Windows does. */
OPERATION(CreateResTypeEnum)
{
    const struct model *m = request_model(r);
    const struct resource_type *type = model_resource_type(m, a->type_name);
    if (!type)
        return ERR_CLUSTER_RESOURCE_TYPE_NOT_FOUND;
    const struct map *nodes = model_objects(m, OBJECT_NODE);
    const struct map *resources = model_objects(m, OBJECT_RESOURCE);
    uint32_t code = enum_begin(r, map_count(nodes) + map_count(resources), &a->list);
    if (a->type & TYPE_ENUM_NODES)
        for (struct map_entry *e = map_first(nodes); e && !code; e = map_next(nodes, e))
            code = enum_add(r, &a->list, TYPE_ENUM_NODES, ((const struct object *)e->value)->name);
    for (struct map_entry *e = map_first(resources); e && !code; e = map_next(resources, e)) {
        const struct resource *resource = e->value;
        if ((a->type & TYPE_ENUM_RESOURCES) && resource_shown_type(m, resource) == type)
            code = enum_add(r, &a->list, TYPE_ENUM_RESOURCES, resource->o.name);
    }
    return code;
}
