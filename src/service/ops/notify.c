/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "base/macro.h"
#include "port/filter.h"
#include "service/ops/rpc_port.h"

#define NOTIFICATIONS_VERSION_2 2

/* A client's library makes these events; a server never sends them. */
#define CLIENT_MADE_V1 (V1_CLUSTER_STATE | V1_HANDLE_CLOSE)
#define CLIENT_MADE_V2_CLUSTER (V2_CLUSTER_RECONNECT | V2_CLUSTER_STATE)

static struct rpc_port *port_of_context(const struct rpc_context *c)
{
    return c->object;
}

static void close_port_context(void *object)
{
    rpc_port_close(object);
}

static uint32_t open_port_context(struct request *r, enum port_version version,
                                  struct rpc_context *ret)
{
    struct rpc_port *p;
    struct rpc_association *a = rpc_call_association(r->call);
    if (rpc_port_create(r->service, version, a, rpc_call_principal(r->call), &p) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    if (rpc_context_open(a, RPC_CONTEXT_NOTIFY, p, close_port_context, ret) < 0) {
        rpc_port_close(p);
        return ERR_NOT_ENOUGH_MEMORY;
    }
    ret->object = p;
    return ERR_SUCCESS;
}

OPERATION(CreateNotify)
{
    return open_port_context(r, PORT_V1, &a->notify);
}

OPERATION(CreateNotifyV2)
{
    return open_port_context(r, PORT_V2, &a->notify);
}

/* Ends the calls that wait first, because they hold the handle. */
OPERATION(CloseNotify)
{
    rpc_port_end_calls(port_of_context(&a->notify), ERR_NO_MORE_ITEMS);
    return request_close(r, &a->notify);
}

OPERATION(UnblockGetNotifyCall)
{
    rpc_port_unblock(port_of_context(&a->notify));
    return ERR_SUCCESS;
}

/* ---- registrations ---- */

static uint32_t error_of_registration(int r)
{
    switch (r) {
    case 0:
        return ERR_SUCCESS;
    case -EINVAL:
        return ERR_INVALID_PARAMETER;
    case -EBADF:
        return ERR_INVALID_HANDLE;
    default:
        return ERR_NOT_ENOUGH_MEMORY;
    }
}

/* Adds a registration that ends when the handle `t` is closed. Without a handle it ends with the
 * port. */
static uint32_t add_registration(struct rpc_port *p, struct handle_payload *t,
                                 struct port_registration r)
{
    if (!rpc_port_has_room(p))
        return ERR_NOT_ENOUGH_MEMORY;
    if (t) {
        t->has_registrations = true;
        r.owner = t->handle_id;
    }
    r.from = rpc_port_next_revision(p);
    return error_of_registration(port_add(p->port, &r, 1));
}

/* Adds a registration of version 1: for the handle's object if it is `targeted`, else for the whole
 * cluster. */
static uint32_t add_registration_v1(const struct rpc_context *notify, uint32_t flags,
                                    struct handle_payload *t, bool targeted, uint32_t key)
{
    struct rpc_port *p = port_of_context(notify);
    if (p->port->version != PORT_V1)
        return ERR_INVALID_HANDLE;
    const uint32_t code =
        add_registration(p, t,
                         (struct port_registration){.v1_flags = flags,
                                                    .handle_type = targeted ? t->type : OBJECT_NONE,
                                                    .object_id = targeted ? t->id : NULL,
                                                    .key = key});
    if (code == ERR_SUCCESS && targeted)
        rpc_port_report_losses(p, key);
    return code;
}

/* Adds RECONNECT to the filter, so that the port can report a loss. */
OPERATION(AddNotifyCluster)
{
    uint32_t flags = (a->filter & ~CLIENT_MADE_V1) | V1_CLUSTER_RECONNECT;
    return add_registration_v1(&a->notify, flags, payload_of(&a->cluster), false, a->notify_key);
}

OPERATION(AddNotifyKey)
{
    struct handle_payload *t = payload_of(&a->key);
    uint32_t flags = a->filter & ~CLIENT_MADE_V1;
    if (a->watch_subtree)
        flags |= V1_REGISTRY_SUBTREE;
    return add_registration_v1(&a->notify, flags, t, true, a->notify_key);
}

static uint32_t watch_object(const struct request *r, const struct rpc_context *notify,
                             const struct rpc_context *object, uint32_t filter, uint32_t key,
                             uint32_t *ret_sequence)
{
    struct handle_payload *t = payload_of(object);
    const struct object *o = object_of_handle(r, object);
    *ret_sequence = o ? o->state_sequence : 0;
    return add_registration_v1(notify, filter & ~CLIENT_MADE_V1, t, true, key);
}

/* Returns the flag for a change of state of this type of object. */
static uint32_t state_flag(enum object_type type)
{
    switch (type) {
    case OBJECT_NODE:
        return change_kind_info(CHANGE_NODE_STATE)->v1;
    case OBJECT_GROUP:
        return change_kind_info(CHANGE_GROUP_STATE)->v1;
    case OBJECT_RESOURCE:
        return change_kind_info(CHANGE_RESOURCE_STATE)->v1;
    case OBJECT_NETWORK:
        return change_kind_info(CHANGE_NETWORK_STATE)->v1;
    default:
        return change_kind_info(CHANGE_NETINTERFACE_STATE)->v1;
    }
}

/* Registers again after the client was disconnected. If the state has changed meanwhile, the port
 * reports that. */
static uint32_t watch_object_again(const struct request *r, const struct rpc_context *notify,
                                   const struct rpc_context *object, uint32_t filter, uint32_t key,
                                   uint32_t sequence)
{
    uint32_t now;
    uint32_t code = watch_object(r, notify, object, filter, key, &now);
    const struct object *o = object_of_handle(r, object);
    if (code || !o || now == sequence)
        return code;
    return error_of_registration(
        rpc_port_put_state(port_of_context(notify), key, state_flag(o->type), now, o->name));
}

#define ADD_NOTIFY(op, field)                                                                      \
    OPERATION(op)                                                                                  \
    {                                                                                              \
        return watch_object(r, &a->notify, &a->field, a->filter, a->notify_key,                    \
                            &a->state_sequence);                                                   \
    }
ADD_NOTIFY(AddNotifyNode, node)
ADD_NOTIFY(AddNotifyGroup, group)
ADD_NOTIFY(AddNotifyResource, resource)
ADD_NOTIFY(AddNotifyNetwork, network)
ADD_NOTIFY(AddNotifyNetInterface, netinterface)

#define READD_NOTIFY(op, field)                                                                    \
    OPERATION(op)                                                                                  \
    {                                                                                              \
        return watch_object_again(r, &a->notify, &a->field, a->filter, a->notify_key,              \
                                  a->state_sequence);                                              \
    }
READD_NOTIFY(ReAddNotifyNode, node)
READD_NOTIFY(ReAddNotifyGroup, group)
READD_NOTIFY(ReAddNotifyResource, resource)
READD_NOTIFY(ReAddNotifyNetwork, network)
READD_NOTIFY(ReAddNotifyNetInterface, netinterface)

static uint32_t check_port_v2(const struct rpc_context *notify, uint32_t version)
{
    if (port_of_context(notify)->port->version != PORT_V2)
        return ERR_INVALID_HANDLE;
    return version == NOTIFICATIONS_VERSION_2 ? ERR_SUCCESS : ERR_INVALID_PARAMETER;
}

/* The cluster's handle also stands for the objects that have none: resource types and the
 * quorum. */
OPERATION(AddNotifyV2)
{
    const bool is_cluster = a->object.kind == RPC_CONTEXT_CLUSTER;
    if (a->object.kind == RPC_CONTEXT_NOTIFY)
        return ERR_INVALID_HANDLE;
    const uint32_t code = check_port_v2(&a->notify, a->version);
    if (code)
        return code;
    if (a->object.kind == RPC_CONTEXT_GROUP_SET) {
        request_explain(r, "group sets have no events");
        return ERR_CALL_NOT_IMPLEMENTED;
    }
    struct handle_payload *t = payload_of(&a->object);
    int64_t flags = a->filter.flags & ~filter_v2_handle_close(a->filter.object_type);
    if (a->filter.object_type == OBJECT_CLUSTER)
        flags &= ~(int64_t)CLIENT_MADE_V2_CLUSTER;
    return add_registration(
        port_of_context(&a->notify), t,
        (struct port_registration){.v2_type = a->filter.object_type,
                                   .v2_flags = flags,
                                   .handle_type = a->targeted ? t->type : OBJECT_NONE,
                                   .object_id = a->targeted && !is_cluster ? t->id : NULL,
                                   .key = a->notify_key});
}

OPERATION(AddNotifyResourceTypeV2)
{
    const struct resource_type *type = model_resource_type(request_model(r), a->type_name);
    const uint32_t code = check_port_v2(&a->notify, a->version);
    if (code || !type)
        return code ? code : ERR_CLUSTER_RESOURCE_TYPE_NOT_FOUND;
    return add_registration(port_of_context(&a->notify), NULL,
                            (struct port_registration){.v2_type = OBJECT_RESOURCE_TYPE,
                                                       .v2_flags = a->filter,
                                                       .object_id = type->o.name,
                                                       .key = a->notify_key});
}

/* ---- waiting ---- */

static uint32_t wait_for_notification(struct request *r, const struct rpc_context *notify,
                                      enum rpc_port_form form)
{
    if ((form == FORM_MANY_V2) != (port_of_context(notify)->port->version == PORT_V2))
        return ERR_INVALID_HANDLE;
    rpc_port_wait(port_of_context(notify), r, form);
    return REQUEST_PENDING;
}

OPERATION(GetNotify)
{
    return wait_for_notification(r, &a->notify, FORM_ONE);
}

OPERATION(GetNotifyAsync)
{
    return wait_for_notification(r, &a->notify, FORM_MANY);
}

OPERATION(GetNotifyV2)
{
    return wait_for_notification(r, &a->notify, FORM_MANY_V2);
}
