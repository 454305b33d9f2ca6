/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <sys/ioctl.h>

#include "base/error.h"
#include "base/macro.h"
#include "rpc/server_internal.h"
#include "rpc/verification_trailer.h"

struct rpc_call *call_create(struct connection *c, const struct pdu_header *h,
                             const struct pdu_stub *stub)
{
    struct rpc_call *call = calloc(1, sizeof(*call));

    if (!call)
        return NULL;
    call->association = association_ref(c->association);
    call->context = c->server->options.context;
    call->id = h->call_id;
    call->context_id = stub->context_id;
    call->opnum = stub->opnum;
    call->arena.limit = MAX_CALL_MEMORY;
    call->arena.quota = &call->association->account->of[RPC_MEMORY];
    call->reply_fd = -1;
    call->connection = c;
    call->next = c->calls;
    if (call->next)
        call->next->previous = call;
    c->calls = call;
    c->call_count++;
    return call;
}

static void call_detach(struct rpc_call *call)
{
    struct connection *c = call->connection;

    if (!c)
        return;
    if (call->previous)
        call->previous->next = call->next;
    else
        c->calls = call->next;
    if (call->next)
        call->next->previous = call->previous;
    call->previous = call->next = NULL;
    if (c->assembling == call)
        c->assembling = NULL;
    c->call_count--;
    call->connection = NULL;
    connection_update_events(c);
}

void call_free_stub(struct rpc_call *call)
{
    quota_give(call->arena.quota, call->stub.size);
    buffer_fini(&call->stub);
}

static void call_destroy(struct rpc_call *call)
{
    call_detach(call);
    for (unsigned i = 0; i < call->held_count; i++)
        handle_unref(call->held[i]);
    cleanup_close(&call->reply_fd);
    quota_give(&call->association->account->of[RPC_QUESTIONS], call->has_question);
    call_free_stub(call);
    rpc_arena_fini(&call->arena);
    association_unref(call->association);
    free(call);
}

void call_abandon(struct rpc_call *call)
{
    bool assembling = call->connection && call->connection->assembling == call;

    call_detach(call);
    if (assembling)
        call_destroy(call);
    else if (call->on_gone)
        call->on_gone(call, call->on_gone_data);
}

static bool resolve_contexts(struct rpc_call *call)
{
    for (unsigned i = 0; i < call->op->param_count; i++) {
        const struct rpc_param *p = &call->op->params[i];
        struct handle_object *o;

        if (!rpc_type_is_context(p->type) || !(p->direction & RPC_IN))
            continue;
        PRE(call->held_count < MAX_CONTEXTS_OF_OP);
        o = association_resolve(call->association, p->type,
                                (struct rpc_context *)((uint8_t *)call->args + p->offset));
        if (!o)
            return false;
        call->held[call->held_count++] = o;
    }
    return true;
}

/* Decodes the parameters, and checks the bytes behind them. Returns the fault for a bad request,
 * or 0. */
static uint32_t call_decode_stub(struct rpc_call *call)
{
    const struct buffer *stub = &call->stub;
    const struct verified_request request = {call->service->interface, call->id, call->opnum};
    size_t used;
    const int r = ndr_decode_and_measure(call->op, RPC_IN, stub->data, stub->size, &call->arena,
                                         call->args, &used);

    if (r < 0)
        return r == -ENOMEM ? NCA_REMOTE_NO_MEMORY : NCA_BAD_STUB_DATA;
    if (used < stub->size &&
        !verification_trailer_allows(stub->data + used, stub->size - used, &request))
        return NCA_ACCESS_DENIED;
    return 0;
}

/* Decodes the request. Returns the fault for a bad one, or 0. */
static uint32_t call_decode(struct rpc_call *call)
{
    if (!call->service)
        return NCA_UNKNOWN_INTERFACE;
    call->op = rpc_interface_op(call->service->interface, call->opnum);
    if (!call->op)
        return NCA_OP_RANGE_ERROR;
    call->args = rpc_arena_alloc(&call->arena, call->op->args_size);
    if (!call->args || call->is_too_long)
        return NCA_REMOTE_NO_MEMORY;
    const uint32_t fault = call_decode_stub(call);
    call_free_stub(call);
    if (fault != 0)
        return fault;
    return resolve_contexts(call) ? 0 : NCA_CONTEXT_MISMATCH;
}

void call_dispatch(struct rpc_call *call)
{
    uint32_t fault = call_decode(call);

    if (fault != 0) {
        rpc_fault(call, fault);
    } else if (!call->service->handlers[call->opnum]) {
        rpc_op_set_status(call->op, call->args, ERR_CALL_NOT_IMPLEMENTED);
        rpc_reply(call);
    } else {
        call->service->handlers[call->opnum](call, call->args);
    }
}

/* Closes the handles that a call has opened, when its answer does not reach the client. */
static void close_opened_contexts(struct rpc_call *call)
{
    for (unsigned i = 0; call->op && call->args && i < call->op->param_count; i++) {
        const struct rpc_param *p = &call->op->params[i];

        if (rpc_type_is_context(p->type) && p->direction == RPC_OUT)
            rpc_context_close(call->association,
                              (struct rpc_context *)((uint8_t *)call->args + p->offset));
    }
}

static uint32_t fault_of_shortage(const struct rpc_call *call)
{
    return call->has_changed ? NCA_UNSPECIFIED : NCA_REMOTE_NO_MEMORY;
}

/* Encodes the whole response. Returns the fault to send instead, or 0. */
static uint32_t call_encode(struct rpc_call *call, struct buffer *pdus)
{
    _cleanup_(buffer_fini) struct buffer stub = {0};
    int r = ndr_encode(call->op, RPC_OUT, call->args, &stub);

    if (r == 0 && call->reason && rpc_call_has_own_client(call))
        r = ndr_append_reason(&stub, call->reason);
    if (r == 0 && stub.size > RPC_MAX_REPLY)
        r = -ENOMEM;
    if (r == 0)
        r = pdu_response_encode(pdus, connection_max_fragment(call->connection), call->id,
                                call->context_id, stub.data, stub.size);
    return r == 0 ? 0 : r == -ENOMEM ? fault_of_shortage(call) : NCA_UNSPECIFIED;
}

uint32_t rpc_try_reply(struct rpc_call *call)
{
    _cleanup_(buffer_fini) struct buffer pdus = {0};
    uint32_t fault;

    if (!call->connection || call->connection->is_broken)
        return NCA_UNSPECIFIED;
    fault = call->is_reply_fd_lost ? fault_of_shortage(call) : call_encode(call, &pdus);
    if (fault == 0 && !connection_send(call->connection, &pdus, call->reply_fd))
        fault = fault_of_shortage(call);
    if (fault != 0)
        return fault;
    call->reply_fd = -1;
    call_destroy(call);
    return 0;
}

void rpc_reply(struct rpc_call *call)
{
    uint32_t fault = rpc_try_reply(call);

    if (fault != 0)
        rpc_fault(call, fault);
}

void rpc_fault(struct rpc_call *call, uint32_t nca_status)
{
    close_opened_contexts(call);
    if (call->connection)
        connection_send_fault(call->connection, call->id, call->context_id, nca_status);
    call_destroy(call);
}

void *rpc_call_context(struct rpc_call *call)
{
    return call->context;
}

const struct rpc_op *rpc_call_op(const struct rpc_call *call)
{
    return call->op;
}

const struct principal *rpc_call_principal(const struct rpc_call *call)
{
    return call->association->principal;
}

bool rpc_call_has_own_client(const struct rpc_call *call)
{
    return call->connection && call->connection->has_own_client;
}

void rpc_call_explain(struct rpc_call *call, const char *reason)
{
    call->reason = reason && *reason ? rpc_arena_text(&call->arena, reason) : NULL;
}

const char *rpc_call_reason(const struct rpc_call *call)
{
    return call->reason;
}

void rpc_call_changed(struct rpc_call *call)
{
    call->has_changed = true;
}

struct rpc_arena *rpc_call_arena(struct rpc_call *call)
{
    return &call->arena;
}

struct rpc_association *rpc_call_association(struct rpc_call *call)
{
    return call->association;
}

static bool connection_may_have_unread_fds(const struct connection *c)
{
    int unread = 0;

    for (const struct rpc_call *call = c->calls; call; call = call->next)
        if (call->reply_fd >= 0)
            return true;
    return c->output || ioctl(c->transport->methods->fd(c->transport), TIOCOUTQ, &unread) < 0 ||
           unread > 0;
}

bool rpc_call_may_have_unread_fds(const struct rpc_call *call)
{
    if (!call->connection || connection_may_have_unread_fds(call->connection))
        return true;
    for (const struct connection *c = call->connection->server->connections; c; c = c->next)
        if (c->association == call->association && connection_may_have_unread_fds(c))
            return true;
    return false;
}

void rpc_reply_fd(struct rpc_call *call, int fd)
{
    if (!call->association->principal->local)
        return;
    cleanup_close(&call->reply_fd);
    /* The descriptors of replies that a client does not read stay in the service. */
    if (quota_take(&call->association->account->of[RPC_DESCRIPTORS], 0))
        call->reply_fd = fcntl(fd, F_DUPFD_CLOEXEC, 0);
    call->is_reply_fd_lost = call->reply_fd < 0;
}

bool rpc_call_take_question(struct rpc_call *call)
{
    if (!call->has_question)
        call->has_question = quota_take(&call->association->account->of[RPC_QUESTIONS], 1);
    return call->has_question;
}

void rpc_call_on_gone(struct rpc_call *call, void (*on_gone)(struct rpc_call *c, void *data),
                      void *data)
{
    call->on_gone = on_gone;
    call->on_gone_data = data;
}
