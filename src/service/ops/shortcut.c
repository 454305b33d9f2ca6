/* SPDX-License-Identifier: MIT */
#include <string.h>

#include "service/identity.h"
#include "service/ops/codes.h"
#include "service/request.h"

/* Serves the library's handles that have no context: lib/shortcut.h. */

static const struct {
    unsigned context;
    uint32_t not_found;
} named_types[] = {
    [OBJECT_NODE] = {RPC_CONTEXT_NODE, ERR_CLUSTER_NODE_NOT_FOUND},
    [OBJECT_GROUP] = {RPC_CONTEXT_GROUP, ERR_GROUP_NOT_FOUND},
    [OBJECT_RESOURCE] = {RPC_CONTEXT_RESOURCE, ERR_RESOURCE_NOT_FOUND},
    [OBJECT_NETWORK] = {RPC_CONTEXT_NETWORK, ERR_CLUSTER_NETWORK_NOT_FOUND},
    [OBJECT_NETWORK_INTERFACE] = {RPC_CONTEXT_NETINTERFACE, ERR_CLUSTER_NETINTERFACE_NOT_FOUND},
};

static bool is_named_type(uint32_t type)
{
    return type < ARRAY_SIZE(named_types) && named_types[type].context;
}

/* The handler of a plain question only reads the model, and returns at once. */
enum plainness {
    NOT_PLAIN,
    PLAIN_FOR_NOW, /* the answer can change without a transaction */
    PLAIN_AND_LASTING,
};

static enum plainness plainness_of_control(uint32_t code)
{
    switch (CODE_FUNCTION(code)) {
    case CONTROL_GET_CHARACTERISTICS:
    case CONTROL_GET_FLAGS:
    case CONTROL_GET_CLASS_INFO:
    case CONTROL_GET_REQUIRED_DEPENDENCIES:
    case CONTROL_GET_NAME:
    case CONTROL_GET_RESOURCE_TYPE:
    case CONTROL_GET_NODE:
    case CONTROL_GET_NETWORK:
    case CONTROL_GET_ID:
    case CONTROL_GET_COMMON_PROPERTIES:
    case CONTROL_GET_PRIVATE_PROPERTIES:
    case CONTROL_GET_NETWORK_NAME:
    case CONTROL_GET_DNS_NAME:
    case CONTROL_QUERY_MAINTENANCE_MODE:
    case CONTROL_GET_STATE_CHANGE_TIME:
    case CONTROL_GROUP_GET_PROVIDER_GROUPS:
    case CONTROL_GROUP_GET_PROVIDER_GROUPSETS:
        return PLAIN_AND_LASTING;
    case CONTROL_GET_FAILURE_INFO:
    case CONTROL_GET_RO_COMMON_PROPERTIES:
    case CONTROL_GET_RO_PRIVATE_PROPERTIES:
    case CONTROL_ENUM_COMMON_PROPERTIES:
    case CONTROL_ENUM_PRIVATE_PROPERTIES:
    case CONTROL_GET_COMMON_PROPERTY_FMTS:
    case CONTROL_GET_PRIVATE_PROPERTY_FMTS:
    case CONTROL_GET_REGISTRY_CHECKPOINTS:
    case CONTROL_GET_CRYPTO_CHECKPOINTS:
        return PLAIN_FOR_NOW;
    default:
        return NOT_PLAIN;
    }
}

#define PLAIN_QUERY(name) {&cmrp_op_##name, cmrp_run_##name}
#define PLAIN_CONTROL(name) {&cmrp_op_##name, cmrp_run_##name, offsetof(struct cmrp_##name, code)}

/* The first parameter of each is its only context handle. */
static const struct plain_op {
    const struct rpc_op *op;
    request_handler *run;
    size_t code; /* offset of the control code, or 0 if each answer is lasting */
} plain_ops[] = {
    PLAIN_CONTROL(ResourceControl),
    PLAIN_QUERY(GetResourceState),
    PLAIN_QUERY(GetResourceType),
    PLAIN_QUERY(CreateResEnum),
    PLAIN_QUERY(GetResourceDependencyExpression),
    PLAIN_QUERY(GetResourceNetworkName),
    PLAIN_CONTROL(GroupControl),
    PLAIN_QUERY(GetGroupState),
    PLAIN_QUERY(CreateGroupResourceEnum),
    PLAIN_CONTROL(NodeControl),
    PLAIN_QUERY(GetNodeState),
    PLAIN_QUERY(GetNodeId),
    PLAIN_QUERY(CreateNodeEnum),
    PLAIN_QUERY(CreateNodeEnumEx),
    PLAIN_CONTROL(NetworkControl),
    PLAIN_QUERY(GetNetworkState),
    PLAIN_QUERY(GetNetworkId),
    PLAIN_QUERY(CreateNetworkEnum),
    PLAIN_CONTROL(NetInterfaceControl),
    PLAIN_QUERY(GetNetInterfaceState),
};

static const struct plain_op *find_plain_op(enum object_type type, uint32_t opnum)
{
    for (const struct plain_op *p = plain_ops; p < plain_ops + ARRAY_SIZE(plain_ops); p++)
        if (p->op->opnum == opnum && p->op->params[0].type == named_types[type].context)
            return p;
    return NULL;
}

static enum plainness plainness_of_call(const struct plain_op *p, const char *args)
{
    return p->code ? plainness_of_control(*(const uint32_t *)(args + p->code)) : PLAIN_AND_LASTING;
}

/* Runs the question's own handler for this client, with a handle that lasts for the call. *ret gets
 * no bytes if the question is less plain than `least`, or if memory is short. Returns the Win32
 * code in the answer, or 0. */
static uint32_t answer_plain_question(struct request *r, enum object_type type, const char *id,
                                      uint32_t opnum, const struct rpc_bytes *question,
                                      enum plainness least, struct rpc_bytes *ret)
{
    _cleanup_(buffer_fini) struct buffer stub = {0};
    const struct plain_op *p = find_plain_op(type, opnum);
    const size_t id_size = strlen(id) + 1;
    char *args = p ? request_alloc(r, p->op->args_size) : NULL;
    struct handle_payload *payload = args ? request_alloc(r, sizeof(*payload) + id_size) : NULL;
    if (!payload ||
        ndr_decode(p->op, RPC_IN, question->data, question->size, rpc_call_arena(r->call), args) ||
        plainness_of_call(p, args) < least)
        return ERR_SUCCESS;
    *payload = (struct handle_payload){.type = type, .client = r->client};
    memcpy(payload->id, id, id_size);
    *(struct rpc_context *)args = (struct rpc_context){.object = payload};

    struct request inner = *r;
    inner.op = p->op;
    inner.args = args;
    const uint32_t code = p->run(&inner, &(struct model_command){0});
    INVARIANT(code != REQUEST_PENDING);
    rpc_op_set_status(p->op, args, code);
    if (ndr_encode(p->op, RPC_OUT, args, &stub) == 0)
        request_set_bytes(r, stub.data, stub.size, ret);
    return code;
}

PRIVATE_OPERATION(FindObject)
{
    if (!is_named_type(a->type))
        return ERR_INVALID_PARAMETER;
    const struct object *o =
        a->type == OBJECT_NODE
            ? (const void *)identity_find_node(r->service->options, request_model(r), a->name)
            : find_object(r, a->type, a->name);
    if (!o)
        return named_types[a->type].not_found;
    pipeline_vouch(r->service->pipeline);
    if (answer_plain_question(r, a->type, o->id, a->opnum, &a->question, PLAIN_AND_LASTING,
                              &a->answer)) {
        a->answer = (struct rpc_bytes){0}; /* the program may never ask this */
        rpc_call_explain(r->call, NULL);
    }
    return request_set_text(r, o->id, &a->id);
}

PRIVATE_OPERATION(AskObject)
{
    if (!is_named_type(a->type))
        return ERR_INVALID_PARAMETER;
    answer_plain_question(r, a->type, a->id, a->opnum, &a->question, PLAIN_FOR_NOW, &a->answer);
    return ERR_SUCCESS;
}

PRIVATE_OPERATION(OpenObject)
{
    if (!is_named_type(a->type))
        return ERR_INVALID_PARAMETER;
    const struct object *o = find_object(r, a->type, a->id);
    return request_open(r, named_types[a->type].context, o ? o->id : a->id, &a->object);
}
