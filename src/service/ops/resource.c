/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "base/text.h"
#include "model/disk.h"
#include "model/shown_state.h"
#include "service/ops/codes.h"
#include "service/ops/control.h"
#include "service/request.h"

OPEN_AND_CLOSE(Resource, resource, RESOURCE, ERR_RESOURCE_NOT_FOUND)

OPERATION(CreateResource)
{
    if (!group_of(r, &a->group))
        return ERR_GROUP_NOT_AVAILABLE;
    command->parent_id = payload_of(&a->group)->id;
    command->name = a->name;
    command->type_name = a->type_name;
    command->number = a->flags;
    return request_create(r, command, COMMAND_CREATE_RESOURCE, RPC_CONTEXT_RESOURCE, &a->resource);
}

PRIVATE_OPERATION(CreateResourceWithProperties)
{
    _cleanup_(buffer_fini) struct buffer lists = {0};
    struct rpc_bytes copy = {0};
    if (a->common.size > 0 || a->private_.size > 0)
        buffer_append_u32(&lists, a->common.size);
    buffer_append(&lists, a->common.data, a->common.size);
    buffer_append(&lists, a->private_.data, a->private_.size);
    if (buffer_failed(&lists) || request_set_bytes(r, lists.data, lists.size, &copy))
        return ERR_NOT_ENOUGH_MEMORY;
    if (guid_make(r->new_id) < 0)
        return ERR_GEN_FAILURE;
    *command = (struct model_command){.kind = COMMAND_CREATE_RESOURCE,
                                      .new_id = r->new_id,
                                      .parent_id = a->group_id,
                                      .name = a->name,
                                      .type_name = a->type_name,
                                      .data = copy.data,
                                      .size = copy.size};
    return control_prepare_creation(r, command);
}

OPERATION(GetResourceState)
{
    const struct resource *res = resource_of(r, &a->resource);
    if (!res)
        return ERR_RESOURCE_NOT_AVAILABLE;
    const struct node *owner = resource_node(res);
    a->state = object_shown_state(&res->o);
    uint32_t code = request_check_states(r);
    if (!code)
        code = request_set_text(r, owner ? owner->o.name : "", &a->node_name);
    return code ? code : request_set_text(r, res->group->o.name, &a->group_name);
}

OPERATION(GetResourceId)
{
    const struct resource *res = resource_of(r, &a->resource);
    return res ? request_set_text(r, res->o.id, &a->id) : ERR_RESOURCE_NOT_AVAILABLE;
}

OPERATION(GetResourceType)
{
    const struct resource *res = resource_of(r, &a->resource);
    return res ? request_set_text(r, resource_shown_type(request_model(r), res)->o.name,
                                  &a->type_name)
               : ERR_RESOURCE_NOT_AVAILABLE;
}

static uint32_t resource_command(const struct request *r, const struct rpc_context *resource,
                                 enum command_kind kind, struct model_command *command)
{
    if (!resource_of(r, resource))
        return ERR_RESOURCE_NOT_AVAILABLE;
    command->kind = kind;
    command->object_id = payload_of(resource)->id;
    return ERR_SUCCESS;
}

#define RESOURCE_COMMAND(op, kind)                                                                 \
    OPERATION(op)                                                                                  \
    {                                                                                              \
        return resource_command(r, &a->resource, kind, command);                                   \
    }
RESOURCE_COMMAND(DeleteResource, COMMAND_DELETE_RESOURCE)
RESOURCE_COMMAND(FailResource, COMMAND_FAIL_RESOURCE)
RESOURCE_COMMAND(OnlineResource, COMMAND_ONLINE_RESOURCE)
RESOURCE_COMMAND(OfflineResource, COMMAND_OFFLINE_RESOURCE)
RESOURCE_COMMAND(RestartResource, COMMAND_RESTART_RESOURCE)

/* These flags are DO_NOT_UPDATE_PERSISTENT_STATE. */
#define ONLINE_FOR_NOW 2u
#define OFFLINE_FOR_NOW 4u

static uint32_t check_persistent(struct request *r, uint32_t flags, uint32_t for_now)
{
    if (!(flags & for_now))
        return ERR_SUCCESS;
    request_explain(r, "the persistent state always follows the request; call without this flag");
    return ERR_CALL_NOT_IMPLEMENTED;
}

OPERATION(OnlineResourceEx)
{
    r->ignores_resource_status = a->flags & IGNORE_RESOURCE_STATUS;
    uint32_t code = check_persistent(r, a->flags, ONLINE_FOR_NOW);
    return code ? code : resource_command(r, &a->resource, COMMAND_ONLINE_RESOURCE, command);
}

OPERATION(OfflineResourceEx)
{
    uint32_t code = check_persistent(r, a->flags, OFFLINE_FOR_NOW);
    return code ? code : resource_command(r, &a->resource, COMMAND_OFFLINE_RESOURCE, command);
}

OPERATION(SetResourceName)
{
    command->name = a->name;
    return resource_command(r, &a->resource, COMMAND_RENAME_RESOURCE, command);
}

/* ---- group, owners ---- */

static uint32_t change_group_command(const struct request *r, const struct rpc_context *resource,
                                     const struct rpc_context *group, struct model_command *command)
{
    if (!group_of(r, group))
        return ERR_GROUP_NOT_AVAILABLE;
    command->parent_id = payload_of(group)->id;
    return resource_command(r, resource, COMMAND_CHANGE_RESOURCE_GROUP, command);
}

OPERATION(ChangeResourceGroup)
{
    return change_group_command(r, &a->resource, &a->group, command);
}

/* The only flag asks for a shared volume. */
OPERATION(ChangeResourceGroupEx)
{
    return a->flags ? ERR_CALL_NOT_IMPLEMENTED
                    : change_group_command(r, &a->resource, &a->group, command);
}

static uint32_t owner_command(const struct request *r, const struct rpc_context *resource,
                              const struct rpc_context *node, enum command_kind kind,
                              struct model_command *command)
{
    if (!node_of(r, node))
        return ERR_CLUSTER_NODE_NOT_FOUND;
    command->parent_id = payload_of(node)->id;
    return resource_command(r, resource, kind, command);
}

OPERATION(AddResourceNode)
{
    return owner_command(r, &a->resource, &a->node, COMMAND_ADD_POSSIBLE_OWNER, command);
}

OPERATION(RemoveResourceNode)
{
    return owner_command(r, &a->resource, &a->node, COMMAND_REMOVE_POSSIBLE_OWNER, command);
}

/* ---- dependencies ---- */

static uint32_t dependency_command(const struct request *r, const struct rpc_context *resource,
                                   const struct rpc_context *provider, enum command_kind kind,
                                   struct model_command *command)
{
    if (!resource_of(r, provider))
        return ERR_RESOURCE_NOT_AVAILABLE;
    command->parent_id = payload_of(provider)->id;
    return resource_command(r, resource, kind, command);
}

OPERATION(AddResourceDependency)
{
    return dependency_command(r, &a->resource, &a->depends_on, COMMAND_ADD_DEPENDENCY, command);
}

OPERATION(RemoveResourceDependency)
{
    return dependency_command(r, &a->resource, &a->depends_on, COMMAND_REMOVE_DEPENDENCY, command);
}

/* Returns ERROR_DEPENDENCY_NOT_ALLOWED if `from` is `to` or depends on it, directly or not. It
 * visits each resource once, because there may be very many paths between two. */
static uint32_t check_no_dependency_path(const struct resource *from, const struct resource *to)
{
    _cleanup_(map_destroyp) struct map *seen = map_create();
    int error = seen ? map_put(seen, from->o.id, (void *)from) : -ENOMEM;
    if (error < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    for (struct map_entry *e = map_first(seen); e; e = map_next(seen, e)) {
        const struct resource *each = e->value;
        if (each == to)
            return ERR_DEPENDENCY_NOT_ALLOWED;
        for (size_t i = 0; i < each->providers.count; i++) {
            struct resource *provider = each->providers.items[i];
            if (map_put(seen, provider->o.id, provider) == -ENOMEM)
                return ERR_NOT_ENOUGH_MEMORY;
        }
    }
    return ERR_SUCCESS;
}

OPERATION(CanResourceBeDependent)
{
    /* By Microsoft's page the question is whether hResource could depend on hResourceDependent. */
    const struct resource *dependent = resource_of(r, &a->resource);
    const struct resource *provider = resource_of(r, &a->dependent);
    if (!provider || !dependent)
        return ERR_RESOURCE_NOT_AVAILABLE;
    return provider->group == dependent->group ? check_no_dependency_path(provider, dependent)
                                               : ERR_DEPENDENCY_NOT_ALLOWED;
}

OPERATION(GetResourceDependencyExpression)
{
    const struct resource *res = resource_of(r, &a->resource);
    if (!res)
        return ERR_RESOURCE_NOT_AVAILABLE;
    _cleanup_free_ char *text = dependency_expression(res);
    return text ? request_set_text(r, text, &a->expression) : ERR_NOT_ENOUGH_MEMORY;
}

OPERATION(SetResourceDependencyExpression)
{
    command->data = a->expression;
    command->size = a->expression ? strlen(a->expression) : 0;
    return resource_command(r, &a->resource, COMMAND_SET_DEPENDENCIES, command);
}

/* ---- enumeration ---- */

static uint32_t enum_add_resources(const struct request *r, uint32_t bit,
                                   const struct pointer_list *resources, struct rpc_enum_list *list)
{
    uint32_t code = ERR_SUCCESS;
    for (size_t i = 0; i < resources->count && !code; i++)
        code = enum_add(r, list, bit, ((const struct resource *)resources->items[i])->o.name);
    return code;
}

/* Ignores unknown bits of the type, as Windows does. */
OPERATION(CreateResEnum)
{
    const struct resource *res = resource_of(r, &a->resource);
    if (!res)
        return ERR_RESOURCE_NOT_AVAILABLE;
    const struct map *nodes = model_objects(request_model(r), OBJECT_NODE);
    size_t max = res->providers.count + res->dependents.count + map_count(nodes);
    uint32_t code = enum_begin(r, max, &a->list);
    if (!code && (a->type & RESOURCE_ENUM_DEPENDS))
        code = enum_add_resources(r, RESOURCE_ENUM_DEPENDS, &res->providers, &a->list);
    if (!code && (a->type & RESOURCE_ENUM_PROVIDES))
        code = enum_add_resources(r, RESOURCE_ENUM_PROVIDES, &res->dependents, &a->list);
    if (a->type & RESOURCE_ENUM_NODES)
        for (struct map_entry *e = map_first(nodes); e && !code; e = map_next(nodes, e)) {
            const struct node *n = e->value;
            if (resource_may_run_on(res, n))
                code = enum_add(r, &a->list, RESOURCE_ENUM_NODES, n->o.name);
        }
    return code;
}

/* Finds a Network Name that the resource depends on, directly or not. */
OPERATION(GetResourceNetworkName)
{
    const struct resource *res = resource_of(r, &a->resource);
    _cleanup_(list_fini) struct pointer_list needed = {0};
    if (!res)
        return ERR_RESOURCE_NOT_AVAILABLE;
    if (dependency_closure(res, PROVIDERS, &needed) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    for (size_t i = 0; i < needed.count; i++) {
        const struct resource *each = needed.items[i];
        const struct property *name = property_find(&each->o.private_, "Name");
        if (text_equal(each->resource_type->o.name, "Network Name") && name &&
            name->format == PROPERTY_SZ)
            return request_set_text(r, name->data, &a->name);
    }
    return ERR_DEPENDENCY_NOT_FOUND;
}
