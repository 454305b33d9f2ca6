/* SPDX-License-Identifier: MIT */
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "model/shown_state.h"
#include "service/ops/codes.h"
#include "service/request.h"

OPEN_AND_CLOSE(Group, group, GROUP, ERR_GROUP_NOT_FOUND)

OPERATION(CreateGroup)
{
    command->name = a->name;
    return request_create(r, command, COMMAND_CREATE_GROUP, RPC_CONTEXT_GROUP, &a->group);
}

#define GROUP_INFO_VERSION 1 /* CLUSTER_CREATE_GROUP_INFO_VERSION */

OPERATION(CreateGroupEx)
{
    if (a->info && a->info->version != GROUP_INFO_VERSION)
        return ERR_INVALID_PARAMETER;
    command->number = a->info ? a->info->group_type : 0;
    command->name = a->name;
    return request_create(r, command, COMMAND_CREATE_GROUP, RPC_CONTEXT_GROUP, &a->group);
}

OPERATION(GetGroupState)
{
    const struct group *g = group_of(r, &a->group);
    if (!g)
        return ERR_GROUP_NOT_AVAILABLE;
    a->state = object_shown_state(&g->o);
    uint32_t code = request_check_states(r);
    return code ? code : request_set_text(r, g->owner ? g->owner->o.name : "", &a->node_name);
}

OPERATION(GetGroupId)
{
    const struct group *g = group_of(r, &a->group);
    return g ? request_set_text(r, g->o.id, &a->id) : ERR_GROUP_NOT_AVAILABLE;
}

#define DEFAULT_MOVE_WAIT_MS 59000 /* as long as our library waits by default */
#define PREVIEW_VALID_MS 5000      /* rules with dates can change the outcome of a move */

static uint32_t group_command(const struct request *r, const struct rpc_context *group,
                              enum command_kind kind, struct model_command *command)
{
    if (!group_of(r, group))
        return ERR_GROUP_NOT_AVAILABLE;
    if (kind == COMMAND_MOVE_GROUP &&
        clock_now_ms(CLOCK_MONOTONIC) - r->client->preview_ms < PREVIEW_VALID_MS)
        command->revision = r->client->preview_token;
    command->kind = kind;
    command->object_id = payload_of(group)->id;
    return ERR_SUCCESS;
}

/* Most flags of the Ex forms have no effect: no resource locks itself, and no move waits in a
 * queue. */
#define GROUP_COMMAND(op, kind)                                                                    \
    OPERATION(op)                                                                                  \
    {                                                                                              \
        return group_command(r, &a->group, kind, command);                                         \
    }
GROUP_COMMAND(OnlineGroup, COMMAND_ONLINE_GROUP)
GROUP_COMMAND(OfflineGroup, COMMAND_OFFLINE_GROUP)
GROUP_COMMAND(OfflineGroupEx, COMMAND_OFFLINE_GROUP)

OPERATION(OnlineGroupEx)
{
    r->ignores_resource_status = a->flags & IGNORE_RESOURCE_STATUS;
    return group_command(r, &a->group, COMMAND_ONLINE_GROUP, command);
}

void request_limit_wait(struct request *r, uint64_t wait_ms)
{
    if (!r->pending_usec)
        r->pending_usec = ((uint64_t)clock_now_ms(CLOCK_MONOTONIC) + wait_ms) * 1000;
}

/* Sets the time at which a move is answered with ERROR_IO_PENDING. `input` may be NULL. Anything
 * but CMRP_MOVE_MAX_WAIT is ignored there, even if it is no property list. */
static void read_longest_wait(struct request *r, const struct rpc_bytes *input)
{
    _cleanup_(property_table_fini) struct property_table table = {0};
    const bool has_list = input && property_list_decode(input->data, input->size, &table) >= 0;
    const struct property *wait = has_list ? property_find(&table, CMRP_MOVE_MAX_WAIT) : NULL;
    request_limit_wait(r, wait && wait->format == PROPERTY_DWORD ? wait->number
                                                                 : DEFAULT_MOVE_WAIT_MS);
}

OPERATION(MoveGroup)
{
    read_longest_wait(r, NULL);
    return group_command(r, &a->group, COMMAND_MOVE_GROUP, command);
}

OPERATION(MoveGroupEx)
{
    r->ignores_resource_status = a->flags & IGNORE_RESOURCE_STATUS;
    read_longest_wait(r, &a->input);
    return group_command(r, &a->group, COMMAND_MOVE_GROUP, command);
}

OPERATION(DeleteGroup)
{
    return group_command(r, &a->group, a->force ? COMMAND_DESTROY_GROUP : COMMAND_DELETE_GROUP,
                         command);
}

OPERATION(CancelClusterGroupOperation)
{
    return a->flags ? ERR_INVALID_PARAMETER
                    : group_command(r, &a->group, COMMAND_CANCEL_MOVE, command);
}

OPERATION(SetGroupName)
{
    command->name = a->name;
    return group_command(r, &a->group, COMMAND_RENAME_GROUP, command);
}

static uint32_t move_group_command(const struct request *r, const struct rpc_context *group,
                                   const struct rpc_context *node, struct model_command *command)
{
    if (!node_of(r, node))
        return ERR_HOST_NODE_NOT_AVAILABLE;
    command->parent_id = payload_of(node)->id;
    return group_command(r, group, COMMAND_MOVE_GROUP, command);
}

OPERATION(MoveGroupToNode)
{
    read_longest_wait(r, NULL);
    return move_group_command(r, &a->group, &a->node, command);
}

OPERATION(MoveGroupToNodeEx)
{
    r->ignores_resource_status = a->flags & IGNORE_RESOURCE_STATUS;
    read_longest_wait(r, &a->input);
    return move_group_command(r, &a->group, &a->node, command);
}

static void add_id_once(struct buffer *ids, const char *id)
{
    if (!id_list_has(&(struct property){.data = ids->data, .size = ids->size}, id))
        buffer_append(ids, id, strlen(id) + 1);
}

/* Nodes that the client does not list follow those that it lists: [MS-CMRP] 3.1.4.2.55. An empty
 * list stays empty: on Pacemaker a list of all nodes would draw the group to the first one. */
uint32_t request_prefer_owners(const struct request *r, struct model_command *command,
                               const char *group_id, const struct rpc_texts *node_ids)
{
    const struct map *nodes = model_objects(request_model(r), OBJECT_NODE);
    _cleanup_(buffer_fini) struct buffer ids = {0};
    for (uint32_t i = 0; i < node_ids->count; i++) {
        const struct object *node = map_get(nodes, node_ids->items[i]);
        if (!node)
            return ERR_ASSERTION_FAILURE;
        add_id_once(&ids, node->id);
    }
    for (struct map_entry *e = map_first(nodes); e && ids.size > 0; e = map_next(nodes, e))
        add_id_once(&ids, ((const struct object *)e->value)->id);
    return request_set_list(r, command, OBJECT_GROUP, group_id, PREFERRED_OWNERS, &ids);
}

OPERATION(SetGroupNodeList)
{
    if (!group_of(r, &a->group))
        return ERR_GROUP_NOT_AVAILABLE;
    return request_prefer_owners(r, command, payload_of(&a->group)->id, &a->nodes);
}

static uint32_t add_preferred_owners(const struct request *r, const struct group *g,
                                     struct rpc_enum_list *list)
{
    const struct map *nodes = model_objects(request_model(r), OBJECT_NODE);
    const struct property *owners = property_find(&g->o.common, PREFERRED_OWNERS);
    owners = owners && owners->size > 0 ? owners : NULL;
    uint32_t code = ERR_SUCCESS;
    for (struct map_entry *e = owners ? NULL : map_first(nodes); e && !code; e = map_next(nodes, e))
        code = enum_add(r, list, GROUP_ENUM_NODES, ((const struct object *)e->value)->name);
    for (const char *id = NULL; !code && (id = id_list_next(owners, id));) {
        const struct object *node = map_get(nodes, id);
        if (node)
            code = enum_add(r, list, GROUP_ENUM_NODES, node->name);
    }
    return code;
}

/* Ignores unknown bits of the type, as Windows does. */
OPERATION(CreateGroupResourceEnum)
{
    const struct group *g = group_of(r, &a->group);
    if (!g)
        return ERR_GROUP_NOT_AVAILABLE;
    const struct map *nodes = model_objects(request_model(r), OBJECT_NODE);
    uint32_t code = enum_begin(r, g->resources.count + map_count(nodes), &a->list);
    for (size_t i = 0; (a->type & GROUP_ENUM_CONTAINS) && i < g->resources.count && !code; i++) {
        const struct resource *resource = g->resources.items[i];
        code = enum_add(r, &a->list, GROUP_ENUM_CONTAINS, resource->o.name);
    }
    if ((a->type & GROUP_ENUM_NODES) && !code)
        code = add_preferred_owners(r, g, &a->list);
    return code;
}
