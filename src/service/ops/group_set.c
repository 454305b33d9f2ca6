/* SPDX-License-Identifier: MIT */
#include "base/text.h"
#include "service/ops/codes.h"
#include "service/ops/control.h"

/* Sets of groups, and the order in which groups start. MS-CMRP has these operations with context
 * handles. The library uses those of the private interface, which take ids. */

static const char *id_of_context(const struct rpc_context *c)
{
    return payload_of(c)->id;
}

static uint32_t set_command_ids(struct model_command *command, enum command_kind kind,
                                const char *object_id, const char *parent_id)
{
    command->kind = kind;
    command->object_id = object_id;
    command->parent_id = parent_id;
    return ERR_SUCCESS;
}

/* ---- sets ---- */

static const struct group_set *find_group_set(const struct request *r, const char *name)
{
    return model_group_set(request_model(r), name);
}

PRIVATE_OPERATION(FindGroupSet)
{
    const struct group_set *s = find_group_set(r, a->name);
    return s ? request_set_text(r, s->id, &a->id) : ERR_GROUPSET_NOT_FOUND;
}

OPERATION(OpenGroupSet)
{
    const struct group_set *s = find_group_set(r, a->name);
    return s ? request_open(r, RPC_CONTEXT_GROUP_SET, s->id, &a->set) : ERR_GROUPSET_NOT_FOUND;
}

OPERATION(CloseGroupSet)
{
    return request_close(r, &a->set);
}

static uint32_t list_group_sets(const struct request *r, struct rpc_enum_list *list)
{
    const struct cluster *c = model_cluster(request_model(r));
    uint32_t code = enum_begin(r, c->set_count, list);
    for (size_t i = 0; i < c->set_count && !code; i++)
        code = enum_add(r, list, 0, c->sets[i].name);
    return code;
}

PRIVATE_OPERATION(ListGroupSets)
{
    return list_group_sets(r, &a->list);
}

OPERATION(CreateGroupSetEnum)
{
    return list_group_sets(r, &a->list);
}

PRIVATE_OPERATION(CreateGroupSet)
{
    if (guid_make(r->new_id) < 0)
        return ERR_GEN_FAILURE;
    command->kind = COMMAND_CREATE_GROUP_SET;
    command->new_id = r->new_id;
    command->name = a->name;
    return ERR_SUCCESS;
}

OPERATION(CreateGroupSet)
{
    command->name = a->name;
    return request_create(r, command, COMMAND_CREATE_GROUP_SET, RPC_CONTEXT_GROUP_SET, &a->set);
}

PRIVATE_OPERATION(DeleteGroupSet)
{
    return set_command_ids(command, COMMAND_DELETE_GROUP_SET, a->set_id, NULL);
}

OPERATION(DeleteGroupSet)
{
    return set_command_ids(command, COMMAND_DELETE_GROUP_SET, id_of_context(&a->set), NULL);
}

/* ---- members ---- */

PRIVATE_OPERATION(JoinGroupSet)
{
    return set_command_ids(command, COMMAND_JOIN_GROUP_SET, a->group_id, a->set_id);
}

static uint32_t join_group_set(struct request *r, const struct rpc_context *group,
                               const struct rpc_context *set, struct model_command *command)
{
    if (!group_of(r, group))
        return ERR_GROUP_NOT_AVAILABLE;
    return set_command_ids(command, COMMAND_JOIN_GROUP_SET, id_of_context(group),
                           set ? id_of_context(set) : "");
}

OPERATION(AddGroupToGroupSet)
{
    return join_group_set(r, &a->group, &a->set, command);
}

OPERATION(AddGroupToGroupSetEx)
{
    if (!a->use_domains)
        return join_group_set(r, &a->group, &a->set, command);
    request_explain(r, "this cluster has no fault domains and no update domains");
    return ERR_NOT_SUPPORTED;
}

OPERATION(RemoveGroupFromGroupSet)
{
    return join_group_set(r, &a->group, NULL, command);
}

/* ERROR_GROUPSET_NOT_FOUND means that the group was in no set. */
static uint32_t join_after_leaving(struct request *r, uint32_t result)
{
    const struct cmrp_MoveGroupToGroupSet *a = r->args;
    struct model_command command = {0};
    if (result != ERR_SUCCESS && result != ERR_GROUPSET_NOT_FOUND)
        return result;
    r->finish = NULL;
    request_end(r, &command, join_group_set(r, &a->group, &a->set, &command));
    return REQUEST_PENDING;
}

/* [MS-CMRP] 3.1.4.2.152 defines it as two steps, so a group that cannot join the new set is in
 * none. */
OPERATION(MoveGroupToGroupSet)
{
    if (!find_group_set(r, id_of_context(&a->set)))
        return ERR_GROUPSET_NOT_FOUND;
    const uint32_t code = join_group_set(r, &a->group, NULL, command);
    r->finish = join_after_leaving;
    return code;
}

/* ---- the order of starts ---- */

PRIVATE_OPERATION(AddStartOrder)
{
    return set_command_ids(command, COMMAND_ADD_START_ORDER, a->id, a->provider_id);
}

PRIVATE_OPERATION(RemoveStartOrder)
{
    return set_command_ids(command, COMMAND_REMOVE_START_ORDER, a->id, a->provider_id);
}

static bool is_deleted_group(const struct request *r, const struct rpc_context *c)
{
    return c->kind == RPC_CONTEXT_GROUP && !group_of(r, c);
}

#define START_ORDER_COMMAND(op, kind)                                                              \
    OPERATION(op)                                                                                  \
    {                                                                                              \
        if (is_deleted_group(r, &a->dependent) || is_deleted_group(r, &a->provider))               \
            return ERR_GROUP_NOT_AVAILABLE;                                                        \
        return set_command_ids(command, kind, id_of_context(&a->dependent),                        \
                               id_of_context(&a->provider));                                       \
    }
START_ORDER_COMMAND(AddGroupSetDependency, COMMAND_ADD_START_ORDER)
START_ORDER_COMMAND(AddGroupToGroupSetDependency, COMMAND_ADD_START_ORDER)
START_ORDER_COMMAND(RemoveGroupSetDependency, COMMAND_REMOVE_START_ORDER)
START_ORDER_COMMAND(RemoveClusterGroupToGroupSetDependency, COMMAND_REMOVE_START_ORDER)
START_ORDER_COMMAND(RemoveClusterGroupDependency, COMMAND_REMOVE_START_ORDER)

static uint32_t set_start_order(struct model_command *command, const char *id,
                                const char *expression)
{
    command->data = expression;
    command->size = strlen(expression);
    return set_command_ids(command, COMMAND_SET_START_ORDER, id, NULL);
}

PRIVATE_OPERATION(SetStartOrder)
{
    return set_start_order(command, a->id, a->expression);
}

OPERATION(SetGroupSetDependencyExpression)
{
    return set_start_order(command, id_of_context(&a->dependent), a->expression);
}

OPERATION(SetGroupDependencyExpression)
{
    if (is_deleted_group(r, &a->dependent))
        return ERR_GROUP_NOT_AVAILABLE;
    return set_start_order(command, id_of_context(&a->dependent), a->expression);
}

/* ---- control codes ---- */

uint32_t put_order_names(const struct model *m, const struct property *ids, bool sets,
                         struct buffer *out)
{
    for (const char *id = NULL; (id = id_list_next(ids, id));) {
        const struct group *g = sets ? NULL : model_group(m, id);
        const struct group_set *s = sets ? model_group_set(m, id) : NULL;
        if (g || s)
            utf16_append(out, g ? g->o.name : s->name, true);
    }
    utf16_append(out, "", true);
    return buffer_failed(out) ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}

static uint32_t put_group_set_properties(const struct group_set *s, bool read_only,
                                         struct buffer *out)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    int e = read_only ? property_set_text(&t, "Name", s->name) : group_set_properties(s, &t);
    if (e == 0)
        e = property_list_encode(&t, out);
    return e < 0 ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}

static uint32_t query_group_set(const struct model *m, const struct group_set *s, uint32_t function,
                                struct buffer *out)
{
    switch (function) {
    case CONTROL_GET_NAME:
        return utf16_append(out, s->name, true) < 0 ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
    case CONTROL_GET_ID:
        return utf16_append(out, s->id, true) < 0 ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
    case CONTROL_GET_RO_COMMON_PROPERTIES:
        return put_group_set_properties(s, true, out);
    case CONTROL_GET_COMMON_PROPERTIES:
        return put_group_set_properties(s, false, out);
    case CONTROL_GROUPSET_GET_GROUPS:
        return put_order_names(m, group_set_members(s), false, out);
    case CONTROL_GROUPSET_GET_PROVIDER_GROUPS:
        return put_order_names(m, group_set_starts_after(s), false, out);
    case CONTROL_GROUPSET_GET_PROVIDER_GROUPSETS:
        return put_order_names(m, group_set_starts_after(s), true, out);
    default:
        return ERR_INVALID_FUNCTION;
    }
}

static uint32_t control_group_set(struct control *c, const char *set_id,
                                  struct model_command *command)
{
    const struct group_set *s = find_group_set(c->request, set_id);
    _cleanup_(buffer_fini) struct buffer out = {0};
    if (!s)
        return ERR_GROUPSET_NOT_FOUND;
    if (CODE_OBJECT(c->code) != ON_GROUP_SET)
        return ERR_INVALID_FUNCTION;
    if (CODE_FUNCTION(c->code) == CONTROL_SET_COMMON_PROPERTIES) {
        command->data = c->input->data;
        command->size = c->input->size;
        return c->input->data ? set_command_ids(command, COMMAND_SET_GROUP_SET, set_id, NULL)
                              : ERR_RPC_X_BAD_STUB_DATA;
    }
    uint32_t code = query_group_set(c->model, s, CODE_FUNCTION(c->code), &out);
    return code ? code : control_return(c->request, out.data, out.size, c->output, c->required);
}

PRIVATE_OPERATION(GroupSetControl)
{
    return control_group_set(&CONTROL_OF(r, a), a->set_id, command);
}

OPERATION(GroupSetControl)
{
    return control_group_set(&CONTROL_OF(r, a), id_of_context(&a->set), command);
}

/* Every node has the same answer. */
OPERATION(NodeGroupSetControl)
{
    return control_group_set(&CONTROL_OF(r, a), id_of_context(&a->set), command);
}
