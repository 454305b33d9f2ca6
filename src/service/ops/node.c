/* SPDX-License-Identifier: MIT */
#include <arpa/inet.h>
#include <string.h>

#include "base/text.h"
#include "model/drain.h"
#include "service/identity.h"
#include "service/ops/codes.h"
#include "service/request.h"

static uint32_t open_node(struct request *r, const char *name, struct rpc_context *ret)
{
    const struct node *n = identity_find_node(r->service->options, request_model(r), name);
    return n ? request_open(r, RPC_CONTEXT_NODE, n->o.id, ret) : ERR_CLUSTER_NODE_NOT_FOUND;
}

OPEN_AND_CLOSE_OPERATIONS(Node, node)

OPERATION(GetNodeState)
{
    const struct node *n = node_of(r, &a->node);
    if (!n)
        return ERR_CLUSTER_NODE_NOT_FOUND;
    a->state = n->o.state;
    return request_check_states(r);
}

OPERATION(GetNodeId)
{
    const struct node *n = node_of(r, &a->node);
    return n ? request_set_text(r, n->o.id, &a->id) : ERR_CLUSTER_NODE_NOT_FOUND;
}

#define NODE_COMMAND(op, input)                                                                    \
    OPERATION(op)                                                                                  \
    {                                                                                              \
        command->kind = (input);                                                                   \
        command->object_id = payload_of(&a->node)->id;                                             \
        return ERR_SUCCESS;                                                                        \
    }
NODE_COMMAND(PauseNode, COMMAND_PAUSE_NODE)
NODE_COMMAND(ResumeNode, COMMAND_RESUME_NODE)

/* ApiEvictNode has only one code for success. Our library needs the other for
 * EvictClusterNodeEx(). */
static uint32_t finish_eviction(struct request *r, uint32_t result)
{
    const bool lacks_cleanup = result == ERR_CLUSTER_EVICT_WITHOUT_CLEANUP;
    return lacks_cleanup && !rpc_call_has_own_client(r->call) ? ERR_SUCCESS : result;
}

OPERATION(EvictNode)
{
    command->kind = COMMAND_EVICT_NODE;
    command->object_id = payload_of(&a->node)->id;
    r->finish = finish_eviction;
    return ERR_SUCCESS;
}

uint32_t request_finish_drain(const struct request *r, const char *node_id, uint32_t result)
{
    const struct node *n = result == ERR_SUCCESS ? model_node(request_model(r), node_id) : NULL;
    return n && drain_is_unfinished(request_model(r), n) ? ERR_IO_PENDING : result;
}

static uint32_t finish_pause(struct request *r, uint32_t result)
{
    const struct cmrp_PauseNodeEx *a = r->args;
    return a->drain ? request_finish_drain(r, payload_of(&a->node)->id, result) : result;
}

OPERATION(PauseNodeEx)
{
    command->kind = COMMAND_PAUSE_NODE;
    command->object_id = payload_of(&a->node)->id;
    command->number = a->drain ? NODE_DRAIN_ALL : NODE_DRAIN_NONE;
    r->finish = finish_pause;
    return ERR_SUCCESS;
}

static uint32_t finish_pause_with_target(struct request *r, uint32_t result)
{
    const struct cmrp_PauseNodeWithDrainTarget *a = r->args;
    return request_finish_drain(r, payload_of(&a->node)->id, result);
}

OPERATION(PauseNodeWithDrainTarget)
{
    const struct node *target = node_of(r, &a->target);
    if (!target)
        return ERR_CLUSTER_NODE_NOT_FOUND;
    if (target == node_of(r, &a->node))
        return ERR_INVALID_PARAMETER;
    command->kind = COMMAND_PAUSE_NODE;
    command->object_id = payload_of(&a->node)->id;
    command->parent_id = payload_of(&a->target)->id;
    command->number = NODE_DRAIN_ALL;
    r->finish = finish_pause_with_target;
    return ERR_SUCCESS;
}

OPERATION(ResumeNodeEx)
{
    if (a->failback_type > NODE_FAILBACK_POLICY)
        return ERR_INVALID_PARAMETER;
    command->kind = COMMAND_RESUME_NODE;
    command->object_id = payload_of(&a->node)->id;
    command->number = a->failback_type;
    return ERR_SUCCESS;
}

/* ---- enumeration ---- */

static uint32_t enum_add_object(const struct request *r, uint32_t bit, const struct object *o,
                                struct rpc_enum_list *names, struct rpc_enum_list *ids)
{
    uint32_t code = enum_add(r, names, bit, o->name);
    return code || !ids ? code : enum_add(r, ids, bit, o->id);
}

static uint32_t enumerate_node(const struct request *r, const struct rpc_context *node,
                               uint32_t bits, struct rpc_enum_list *names,
                               struct rpc_enum_list *ids)
{
    const struct model *m = request_model(r);
    const struct node *n = node_of(r, node);
    if (!n)
        return ERR_CLUSTER_NODE_NOT_FOUND;
    const struct map *interfaces = model_objects(m, OBJECT_NETWORK_INTERFACE);
    size_t max = map_count(interfaces) + n->groups.count;
    uint32_t code = enum_begin(r, max, names);
    if (!code && ids)
        code = enum_begin(r, max, ids);
    for (struct map_entry *e = map_first(interfaces); e && !code; e = map_next(interfaces, e)) {
        const struct netinterface *i = e->value;
        if ((bits & NODE_ENUM_NETINTERFACES) && i->node == n)
            code = enum_add_object(r, NODE_ENUM_NETINTERFACES, &i->o, names, ids);
    }
    for (size_t i = 0; i < n->groups.count && !code && (bits & NODE_ENUM_GROUPS); i++) {
        const struct group *g = n->groups.items[i];
        code = enum_add_object(r, NODE_ENUM_GROUPS, &g->o, names, ids);
    }
    return code;
}

/* Ignores unknown bits of the type. CreateNodeEnumEx refuses them. */
OPERATION(CreateNodeEnum)
{
    return enumerate_node(r, &a->node, a->type, &a->list, NULL);
}

OPERATION(CreateNodeEnumEx)
{
    if (a->type & ~NODE_ENUM_ALL)
        return ERR_INVALID_PARAMETER;
    return enumerate_node(r, &a->node, a->type, &a->names, &a->ids);
}

/* ---- addresses ---- */

/* Returns whether the text is an address that is neither loopback nor link-local. */
static bool is_routable_address(const char *text)
{
    struct in6_addr v6;
    uint8_t v4[4];
    if (inet_pton(AF_INET, text, v4) == 1)
        return v4[0] != 127 && !(v4[0] == 169 && v4[1] == 254);
    return inet_pton(AF_INET6, text, &v6) == 1 && !IN6_IS_ADDR_LOOPBACK(&v6) &&
           !IN6_IS_ADDR_LINKLOCAL(&v6);
}

static void append_node_addresses(const struct model *m, const char *node_name, struct buffer *out)
{
    const struct map *interfaces = model_objects(m, OBJECT_NETWORK_INTERFACE);
    buffer_printf(out, "%s", node_name);
    for (struct map_entry *e = map_first(interfaces); e; e = map_next(interfaces, e)) {
        const struct netinterface *i = e->value;
        if (i->node && text_equal(i->node->o.name, node_name) && is_routable_address(i->address))
            buffer_printf(out, " %s", i->address);
    }
    buffer_printf(out, "\n");
}

PRIVATE_OPERATION(ListNodeAddresses)
{
    const struct model *m = request_model(r);
    const struct map *nodes = model_objects(m, OBJECT_NODE);
    /* Clients log in to hosts, so the first line names this machine even if the cluster has another
     * name for it. */
    const char *own_name = r->service->options->machine_name;
    _cleanup_(buffer_fini) struct buffer lines = {0};
    append_node_addresses(m, own_name, &lines);
    for (struct map_entry *e = map_first(nodes); e; e = map_next(nodes, e)) {
        const struct object *n = e->value;
        /* Pacemaker's remote nodes have no number, and run no service. */
        if (!n->id[strspn(n->id, "0123456789")] && !text_equal(n->name, own_name))
            append_node_addresses(m, n->name, &lines);
    }
    buffer_append(&lines, "", 1);
    request_reply(r, buffer_failed(&lines) ? ERR_NOT_ENOUGH_MEMORY
                                           : request_set_text(r, (char *)lines.data, &a->nodes));
    return REQUEST_PENDING;
}
