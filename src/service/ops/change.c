/* SPDX-License-Identifier: MIT */
#include "service/ops/change.h"

#include "engine/fixed_parameter.h"
#include "service/guard/judge.h"
#include "service/ops/reconfigure.h"
#include "service/setting_warnings.h"

/* ---- the commands of a change ---- */

struct expanded_change {
    struct request *request;
    const struct asked_change *asked;
    uint32_t flags;
    const struct object *object;
    struct model_command *commands; /* with room for one per node, and two more */
    size_t count;
};

static struct model_command *add_expanded_command(struct expanded_change *c, enum command_kind kind)
{
    struct model_command *command = &c->commands[c->count++];
    *command = (struct model_command){
        .kind = kind, .object_type = c->object->type, .object_id = c->object->id};
    return command;
}

static uint32_t expand_plain_change(struct expanded_change *c, enum command_kind kind)
{
    add_expanded_command(c, kind);
    return ERR_SUCCESS;
}

static uint32_t expand_change_with_other(struct expanded_change *c, enum command_kind kind)
{
    if (c->asked->other_ids.count != 1)
        return ERR_INVALID_PARAMETER;
    add_expanded_command(c, kind)->parent_id = c->asked->other_ids.items[0];
    return ERR_SUCCESS;
}

static uint32_t expand_expression(struct expanded_change *c, enum command_kind kind)
{
    struct model_command *command = add_expanded_command(c, kind);
    command->data = c->asked->expression;
    command->size = strlen(c->asked->expression);
    return ERR_SUCCESS;
}

static uint32_t expand_property_list(struct expanded_change *c, enum command_kind kind)
{
    const bool is_common = kind == COMMAND_SET_COMMON_PROPERTIES;
    const struct rpc_bytes *list = is_common ? &c->asked->common : &c->asked->private_;
    _cleanup_free_ char *reason = NULL;
    if (!list->data || list->size == 0)
        return ERR_SUCCESS;
    struct model_command *command = add_expanded_command(c, kind);
    command->data = list->data;
    command->size = list->size;
    uint32_t code = model_check_documented(request_model(c->request), c->object,
                                           is_common ? PROPERTIES_COMMON : PROPERTIES_PRIVATE,
                                           list->data, list->size, &reason);
    if (!code && !is_common)
        code = fixed_parameter_check(request_model(c->request), c->object, list->data, list->size,
                                     &reason);
    if (code && reason)
        request_explain(c->request, "%s", reason);
    return code;
}

static uint32_t expand_preferred_owners(struct expanded_change *c, enum command_kind kind)
{
    return request_prefer_owners(c->request, add_expanded_command(c, kind), c->object->id,
                                 &c->asked->other_ids);
}

static bool is_listed_owner(const struct rpc_texts *ids, const struct node *n)
{
    for (uint32_t i = 0; i < ids->count; i++)
        if (strcmp(ids->items[i], n->o.id) == 0)
            return true;
    return false;
}

static uint32_t expand_possible_owners(struct expanded_change *c, enum command_kind kind)
{
    const struct resource *resource = container_of(c->object, const struct resource, o);
    const struct map *nodes = model_objects(request_model(c->request), OBJECT_NODE);
    const struct rpc_texts *ids = &c->asked->other_ids;
    const bool adds = kind == COMMAND_ADD_POSSIBLE_OWNER;
    for (uint32_t i = 0; i < ids->count; i++)
        if (!map_get(nodes, ids->items[i]))
            return ERR_CLUSTER_NODE_NOT_FOUND;
    for (struct map_entry *e = map_first(nodes); e; e = map_next(nodes, e)) {
        const struct node *n = e->value;
        if (is_listed_owner(ids, n) == adds && resource_may_run_on(resource, n) != adds)
            add_expanded_command(c, kind)->parent_id = n->o.id;
    }
    return ERR_SUCCESS;
}

/* The other object is optional, and is the node to which the groups go. */
static uint32_t expand_state_change(struct expanded_change *c, enum command_kind kind)
{
    const struct rpc_texts *others = &c->asked->other_ids;
    struct model_command *command = add_expanded_command(c, kind);
    command->parent_id = others->count > 0 ? others->items[0] : NULL;
    if (kind == COMMAND_PAUSE_NODE)
        command->number = NODE_DRAIN_ALL;
    const bool is_own_target = command->parent_id && strcmp(command->parent_id, c->object->id) == 0;
    return others->count > 1 || is_own_target ? ERR_INVALID_PARAMETER : ERR_SUCCESS;
}

/* An older leader can make the usual online, which is the same for a group that follows none. */
static uint32_t expand_online(struct expanded_change *c, enum command_kind kind)
{
    _cleanup_(start_order_fini) struct start_order before = {};
    const struct model *m = request_model(c->request);
    const uint32_t code = expand_state_change(c, kind);
    if (code || !(c->flags & ASKED_NO_OTHER_GROUPS))
        return code;
    if (start_order_closure(m, command_find_started_group(m, c->commands), &before) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    if (before.groups.count > 0) {
        c->commands->number = ONLINE_ALONE;
        c->request->finish = request_explain_older_leader;
    }
    return ERR_SUCCESS;
}

static uint32_t delete_stopped_resource(struct request *r, uint32_t result)
{
    const struct private_Request *a = r->args;
    if (result)
        return result;
    r->finish = NULL;
    request_end(r,
                &(struct model_command){.kind = COMMAND_DELETE_RESOURCE, .object_id = a->object_id},
                ERR_SUCCESS);
    return REQUEST_PENDING;
}

/* The preview of a deletion includes the stop, which is a command of its own in a request. */
static uint32_t expand_resource_deletion(struct expanded_change *c, enum command_kind kind)
{
    if ((c->flags & ASKED_DRY_RUN) || c->object->state == RESOURCE_OFFLINE)
        return expand_plain_change(c, kind);
    c->request->finish = delete_stopped_resource;
    return expand_plain_change(c, COMMAND_OFFLINE_RESOURCE);
}

static uint32_t expand_group_deletion(struct expanded_change *c, enum command_kind kind)
{
    if (container_of(c->object, const struct group, o)->is_core)
        return ERR_CORE_RESOURCE;
    return expand_plain_change(c, kind);
}

static uint32_t expand_parameters(struct expanded_change *c, enum command_kind)
{
    return reconfigure_make_command(c->request, &c->asked->private_, &c->commands[c->count++]);
}

/* The cluster's command has the mode as its number, and a resource's as a BOOL in its data. */
static uint32_t expand_maintenance(struct expanded_change *c, enum command_kind kind)
{
    static const uint8_t modes[2][4] = {{0}, {1}};
    struct model_command *command = add_expanded_command(c, kind);
    const bool is_on = c->asked->kind == OF_MAINTENANCE_ON;
    command->number = is_on ? MAINTENANCE_MODE_ON : MAINTENANCE_MODE_OFF;
    command->data = modes[is_on];
    command->size = sizeof(modes[0]);
    return ERR_SUCCESS;
}

/* A change becomes the commands of all its rows, in this order. */
static const struct {
    enum change_request_kind kind;
    enum object_type type;
    enum command_kind command;
    uint32_t (*expand)(struct expanded_change *c, enum command_kind kind);
} expansions[] = {
    {OF_PROPERTIES, OBJECT_GROUP, COMMAND_SET_COMMON_PROPERTIES, expand_property_list},
    {OF_PROPERTIES, OBJECT_GROUP, COMMAND_SET_PRIVATE_PROPERTIES, expand_property_list},
    {OF_PROPERTIES, OBJECT_RESOURCE, COMMAND_SET_COMMON_PROPERTIES, expand_property_list},
    {OF_PROPERTIES, OBJECT_RESOURCE, COMMAND_SET_PRIVATE_PROPERTIES, expand_property_list},
    {OF_OWNERS, OBJECT_GROUP, COMMAND_SET_LIST, expand_preferred_owners},
    {OF_OWNERS, OBJECT_RESOURCE, COMMAND_ADD_POSSIBLE_OWNER, expand_possible_owners},
    {OF_OWNERS, OBJECT_RESOURCE, COMMAND_REMOVE_POSSIBLE_OWNER, expand_possible_owners},
    {OF_DEPEND, OBJECT_RESOURCE, COMMAND_ADD_DEPENDENCY, expand_change_with_other},
    {OF_UNDEPEND, OBJECT_RESOURCE, COMMAND_REMOVE_DEPENDENCY, expand_change_with_other},
    {OF_DEPENDENCIES, OBJECT_RESOURCE, COMMAND_SET_DEPENDENCIES, expand_expression},
    {OF_GROUP, OBJECT_RESOURCE, COMMAND_CHANGE_RESOURCE_GROUP, expand_change_with_other},
    {OF_MAINTENANCE_ON, OBJECT_CLUSTER, COMMAND_SET_MAINTENANCE_MODE, expand_maintenance},
    {OF_MAINTENANCE_ON, OBJECT_RESOURCE, COMMAND_SET_MAINTENANCE, expand_maintenance},
    {OF_MAINTENANCE_OFF, OBJECT_CLUSTER, COMMAND_SET_MAINTENANCE_MODE, expand_maintenance},
    {OF_MAINTENANCE_OFF, OBJECT_RESOURCE, COMMAND_SET_MAINTENANCE, expand_maintenance},
    {OF_CLEAN_UP, OBJECT_RESOURCE, COMMAND_CLEAN_UP_RESOURCE, expand_plain_change},
    {OF_FAIL, OBJECT_RESOURCE, COMMAND_FAIL_RESOURCE, expand_plain_change},
    {OF_PAUSE, OBJECT_NODE, COMMAND_PAUSE_NODE, expand_plain_change},
    {OF_RESUME, OBJECT_NODE, COMMAND_RESUME_NODE, expand_plain_change},
    {OF_EVICT, OBJECT_NODE, COMMAND_EVICT_NODE, expand_plain_change},
    {OF_ONLINE, OBJECT_GROUP, COMMAND_ONLINE_GROUP, expand_online},
    {OF_ONLINE, OBJECT_RESOURCE, COMMAND_ONLINE_RESOURCE, expand_online},
    {OF_OFFLINE, OBJECT_GROUP, COMMAND_OFFLINE_GROUP, expand_plain_change},
    {OF_OFFLINE, OBJECT_RESOURCE, COMMAND_OFFLINE_RESOURCE, expand_plain_change},
    {OF_MOVE, OBJECT_GROUP, COMMAND_MOVE_GROUP, expand_state_change},
    {OF_RESTART, OBJECT_RESOURCE, COMMAND_RESTART_RESOURCE, expand_plain_change},
    {OF_DELETE, OBJECT_GROUP, COMMAND_DESTROY_GROUP, expand_group_deletion},
    {OF_DELETE, OBJECT_RESOURCE, COMMAND_DELETE_RESOURCE, expand_resource_deletion},
    {OF_DRAIN, OBJECT_NODE, COMMAND_PAUSE_NODE, expand_state_change},
    {OF_PARAMETERS, OBJECT_CLUSTER, COMMAND_RECONFIGURE, expand_parameters},
};

static uint32_t expand_change(struct expanded_change *c)
{
    uint32_t code = ERR_INVALID_PARAMETER;
    for (size_t i = 0; i < ARRAY_SIZE(expansions); i++) {
        if (expansions[i].kind != c->asked->kind || expansions[i].type != c->object->type)
            continue;
        code = expansions[i].expand(c, expansions[i].command);
        if (code)
            break;
    }
    return code;
}

/* ---- the call ---- */

static uint32_t error_of_missing_object(uint32_t type)
{
    switch (type) {
    case OBJECT_GROUP:
        return ERR_GROUP_NOT_FOUND;
    case OBJECT_RESOURCE:
        return ERR_RESOURCE_NOT_FOUND;
    case OBJECT_NODE:
        return ERR_CLUSTER_NODE_NOT_FOUND;
    default:
        return ERR_INVALID_PARAMETER;
    }
}

/* An operator gets no preview of properties: it would tell whether a guessed secret is right. */
uint32_t change_check_access(const struct request *r, uint32_t kind)
{
    const bool operates = kind == OF_CLEAN_UP || kind == OF_PAUSE || kind == OF_RESUME ||
                          (kind >= OF_ONLINE && kind <= OF_RESTART) || kind == OF_DRAIN;
    return request_check_access(r, operates ? ACCESS_OPERATE : ACCESS_ALL);
}

uint32_t change_serve(struct request *r, const struct asked_change *asked, uint32_t flags,
                      struct rpc_bytes *answer)
{
    const size_t capacity = map_count(model_objects(request_model(r), OBJECT_NODE)) + 2;
    struct expanded_change c = {.request = r,
                                .asked = asked,
                                .flags = flags,
                                .object = find_object(r, asked->object_type, asked->object_id),
                                .commands =
                                    request_alloc(r, capacity * sizeof(struct model_command))};
    if (!c.object)
        return error_of_missing_object(asked->object_type);
    uint32_t code = c.commands ? expand_change(&c) : ERR_NOT_ENOUGH_MEMORY;
    if (!code && (flags & (ASKED_DRY_RUN | ASKED_SAFE)))
        code = request_check_states(r);
    for (size_t i = 0; !code && i < c.count; i++)
        code = setting_warnings_prepare(r, &c.commands[i]);
    if (code)
        return code;
    request_judge(r, c.commands, c.count, flags, answer);
    return REQUEST_PENDING;
}

static uint32_t finish_asked_drain(struct request *r, uint32_t result)
{
    const struct private_Request *a = r->args;
    return request_finish_drain(r, a->object_id, result);
}

PRIVATE_OPERATION(Request)
{
    const struct asked_change asked = {.kind = a->kind,
                                       .object_type = (enum object_type)a->object_type,
                                       .object_id = a->object_id,
                                       .other_ids = a->other_ids,
                                       .expression = a->expression,
                                       .common = a->common,
                                       .private_ = a->private_};
    const uint32_t code = change_check_access(r, a->kind);
    if (code || (a->flags & ~(uint32_t)ASKED_ALL_FLAGS))
        return code ? code : ERR_INVALID_PARAMETER;
    if (a->kind == OF_MOVE)
        request_limit_wait(r, a->max_wait);
    if (a->kind == OF_DRAIN)
        r->finish = finish_asked_drain;
    return change_serve(r, &asked, a->flags, &a->effects);
}
