/* SPDX-License-Identifier: MIT */
#include "base/text.h"
#include "service/ops/codes.h"
#include "service/request.h"

OPEN_AND_CLOSE(Network, network, NETWORK, ERR_CLUSTER_NETWORK_NOT_FOUND)

OPERATION(SetNetworkName)
{
    const struct network *n = network_of(r, &a->network);
    if (!n)
        return ERR_CLUSTER_NETWORK_NOT_FOUND;
    command->kind = COMMAND_RENAME_NETWORK;
    command->object_id = n->o.id;
    command->name = a->name;
    return ERR_SUCCESS;
}

OPERATION(GetNetworkState)
{
    const struct network *n = network_of(r, &a->network);
    if (!n)
        return ERR_CLUSTER_NETWORK_NOT_FOUND;
    a->state = n->o.state;
    return request_check_states(r);
}

OPERATION(GetNetworkId)
{
    const struct network *n = network_of(r, &a->network);
    return n ? request_set_text(r, n->o.id, &a->id) : ERR_CLUSTER_NETWORK_NOT_FOUND;
}

/* Ignores unknown bits of the type, as Windows does. */
OPERATION(CreateNetworkEnum)
{
    const struct network *n = network_of(r, &a->network);
    if (!n)
        return ERR_CLUSTER_NETWORK_NOT_FOUND;
    uint32_t code = enum_begin(r, n->interfaces.count, &a->list);
    bool wanted = a->type & NETWORK_ENUM_NETINTERFACES;
    for (size_t i = 0; wanted && i < n->interfaces.count && !code; i++) {
        const struct netinterface *interface = n->interfaces.items[i];
        code = enum_add(r, &a->list, NETWORK_ENUM_NETINTERFACES, interface->o.name);
    }
    return code;
}

/* ---- interfaces ---- */

OPEN_AND_CLOSE(NetInterface, netinterface, NETINTERFACE, ERR_CLUSTER_NETINTERFACE_NOT_FOUND)

OPERATION(GetNetInterfaceState)
{
    const struct netinterface *i = netinterface_of(r, &a->netinterface);
    if (!i)
        return ERR_CLUSTER_NETINTERFACE_NOT_FOUND;
    a->state = i->o.state;
    return request_check_states(r);
}

OPERATION(GetNetInterfaceId)
{
    const struct netinterface *i = netinterface_of(r, &a->netinterface);
    return i ? request_set_text(r, i->o.id, &a->id) : ERR_CLUSTER_NETINTERFACE_NOT_FOUND;
}

OPERATION(GetNetInterface)
{
    const struct model *m = request_model(r);
    const struct node *node = model_node(m, a->node_name);
    const struct network *network = model_network(m, a->network_name);
    for (size_t i = 0; node && network && i < network->interfaces.count; i++) {
        const struct netinterface *interface = network->interfaces.items[i];
        if (interface->node == node)
            return request_set_text(r, interface->o.name, &a->name);
    }
    return ERR_CLUSTER_NETINTERFACE_NOT_FOUND;
}
