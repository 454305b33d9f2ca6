/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <string.h>
#include <sys/epoll.h>

#include "base/clock.h"
#include "base/macro.h"
#include "rpc/server_internal.h"

/* These limit the turn of one connection. */
#define FRAGMENTS_AT_A_TIME 16
#define LONGEST_TURN_NS 1000000u

#define READ_AHEAD 1024 /* one read() is enough for a usual request */

/* Returns whether to read from the client. No new request is read from one that does not read its
 * answers, but a request that has begun is read to its end. */
static bool wants_input(const struct connection *c)
{
    if (c->is_closing)
        return false;
    return c->assembling || (c->output_size <= PENDING_OUTPUT && c->call_count < MAX_CALLS);
}

static bool has_fragment(const struct connection *c)
{
    return c->has_header && c->input.size >= c->header.fragment_size;
}

/* Shuts the connection down. The loop sees the hang-up and destroys it, which nothing below
 * rpc_reply() may do. */
static void connection_break(struct connection *c)
{
    c->is_broken = true;
    c->transport->methods->shut_down(c->transport);
}

/* The kernel does not report a fragment that was read ahead, so the connection waits for EPOLLOUT,
 * which comes soon. */
void connection_update_events(struct connection *c)
{
    bool wants = wants_input(c);
    uint32_t events =
        (wants ? EPOLLIN : 0) | (c->output || (wants && has_fragment(c)) ? EPOLLOUT : 0);

    if (!c->is_broken && events != c->events && poller_update(&c->server->poller, c, events) < 0)
        connection_break(c);
}

static void connection_output_destroy(struct connection *c, struct output *o)
{
    quota_give(&c->account->of[RPC_MEMORY], o->charged);
    buffer_fini(&o->bytes);
    if (o->fd >= 0)
        quota_give(&c->account->of[RPC_DESCRIPTORS], 1);
    cleanup_close(&o->fd);
    free(o);
}

static void connection_flush(struct connection *c)
{
    while (c->output && !c->is_broken) {
        struct output *o = c->output;
        ssize_t n = c->transport->methods->send(c->transport, o->bytes.data + o->sent,
                                                o->bytes.size - o->sent, o->sent == 0 ? o->fd : -1);

        if (n == -EAGAIN)
            break;
        if (n < 0) {
            connection_break(c);
            return;
        }
        o->sent += (size_t)n;
        c->output_size -= (size_t)n;
        if (o->sent == o->bytes.size) {
            c->output = o->next;
            connection_output_destroy(c, o);
        }
    }
    connection_update_events(c);
}

/* Queues bytes that the account has already been charged for. */
static void connection_enqueue(struct connection *c, struct buffer *bytes, int fd)
{
    const size_t charged = bytes->size;
    struct output *o = calloc(1, sizeof(*o));
    bool idle = !c->output;

    if (!o || rpc_transport_protect(c->transport, bytes) < 0) {
        quota_give(&c->account->of[RPC_MEMORY], charged);
        cleanup_close(&fd);
        free(o);
        connection_break(c);
        return;
    }
    o->charged = charged;
    o->fd = fd;
    if (fd >= 0)
        quota_take_anyway(&c->account->of[RPC_DESCRIPTORS], 1);
    o->bytes = *bytes;
    *bytes = (struct buffer){0};
    if (idle)
        c->output = o;
    else
        c->output_last->next = o;
    c->output_last = o;
    c->output_size += o->bytes.size;
    if (idle)
        connection_flush(c);
    else
        connection_update_events(c);
}

bool connection_send(struct connection *c, struct buffer *bytes, int fd)
{
    if (c->is_broken) {
        cleanup_close(&fd);
        return true;
    }
    if (!quota_take(&c->account->of[RPC_MEMORY], bytes->size))
        return false;
    connection_enqueue(c, bytes, fd);
    return true;
}

/* Sends a short PDU that must arrive, even beyond the process's quota. If other output waits too,
 * the connection ends. */
static void send_anyway(struct connection *c, struct buffer *bytes)
{
    if (c->is_broken)
        return;
    if (buffer_failed(bytes)) {
        connection_break(c);
    } else if (!connection_send(c, bytes, -1)) {
        if (c->output) {
            connection_break(c);
            return;
        }
        quota_take_anyway(&c->account->of[RPC_MEMORY], bytes->size);
        connection_enqueue(c, bytes, -1);
    }
}

void connection_send_fault(struct connection *c, uint32_t call_id, uint16_t context_id,
                           uint32_t status)
{
    _cleanup_(buffer_fini) struct buffer pdu = {0};

    pdu_fault_encode(&pdu, call_id, context_id, status);
    send_anyway(c, &pdu);
}

static void refuse_bind(struct connection *c, uint16_t reason)
{
    _cleanup_(buffer_fini) struct buffer pdu = {0};

    c->is_closing = true;
    pdu_bind_nak_encode(&pdu, c->header.call_id, reason, NULL);
    send_anyway(c, &pdu);
}

static const struct rpc_service *find_service(const struct rpc_server *s,
                                              const struct pdu_context *context)
{
    for (size_t i = 0; i < s->options.service_count; i++) {
        const struct rpc_interface *interface = s->options.services[i].interface;

        if (memcmp(interface->uuid, context->uuid, sizeof(context->uuid)) == 0 &&
            interface->major == context->major && interface->minor >= context->minor)
            return &s->options.services[i];
    }
    return NULL;
}

static bool add_context(struct connection *c, uint16_t id, const struct rpc_service *service)
{
    unsigned i = 0;

    while (i < c->context_count && c->contexts[i].id != id)
        i++;
    if (i == PDU_MAX_CONTEXTS)
        return false;
    c->contexts[i].id = id;
    c->contexts[i].service = service;
    c->context_count = MAX(c->context_count, i + 1);
    return true;
}

static void negotiate_contexts(struct connection *c, const struct pdu_bind *bind,
                               struct pdu_bind_ack *ack)
{
    ack->count = bind->count;
    for (unsigned i = 0; i < bind->count; i++) {
        const struct pdu_context *context = &bind->contexts[i];
        const struct rpc_service *service = find_service(c->server, context);

        if (context->transfer == PDU_TRANSFER_FEATURES) {
            ack->results[i].result = PDU_NEGOTIATED; /* the server supports none of the features */
        } else if (context->transfer != PDU_TRANSFER_NDR32) {
            ack->results[i].result = PDU_REJECTED;
            ack->results[i].reason = PDU_REASON_TRANSFER;
        } else if (!service || !add_context(c, context->id, service)) {
            ack->results[i].result = PDU_REJECTED;
            ack->results[i].reason = PDU_REASON_INTERFACE;
        } else if (service->interface == &rpc_private) {
            c->has_own_client = true;
            c->speaks_for_own_client |= context->minor > 0;
        }
    }
}

/* Handles a bind, or a later change of the presentation contexts. */
static void handle_bind(struct connection *c, bool first)
{
    _cleanup_(buffer_fini) struct buffer pdu = {0};
    struct pdu_bind bind;
    struct pdu_bind_ack ack = {0};

    if (first == (c->association != NULL) ||
        pdu_bind_decode(c->input.data, &c->header, &bind) < 0) {
        connection_break(c);
        return;
    }
    if (c->header.auth_size > 0) {
        refuse_bind(c, PDU_NAK_AUTHENTICATION_NOT_KNOWN);
        return;
    }
    if (first) {
        int r = bind.max_received < PDU_MIN_FRAGMENT - PDU_MAX_PROTECTION
                    ? -EINVAL
                    : association_join(c, bind.group);

        if (r == -ENOMEM) { /* a refusal would mean that the client may not connect */
            connection_break(c);
            return;
        }
        if (r < 0) {
            refuse_bind(c, PDU_NAK_REASON_NOT_SPECIFIED);
            return;
        }
        c->max_sent = MIN(bind.max_received, PDU_MAX_FRAGMENT);
    }
    ack.max_sent = c->max_sent;
    ack.max_received = MIN(bind.max_sent, PDU_MAX_FRAGMENT);
    ack.group = c->association->group;
    negotiate_contexts(c, &bind, &ack);
    pdu_bind_ack_encode(&pdu, first ? PDU_BIND_ACK : PDU_ALTER_CONTEXT_RESPONSE, c->header.call_id,
                        &ack);
    send_anyway(c, &pdu);
}

uint16_t connection_max_fragment(const struct connection *c)
{
    return c->max_sent - c->transport->methods->growth;
}

static const struct rpc_service *service_of_context(const struct connection *c, uint16_t id)
{
    for (unsigned i = 0; i < c->context_count; i++)
        if (c->contexts[i].id == id)
            return c->contexts[i].service;
    return NULL;
}

static void append_stub(struct rpc_call *call, const struct pdu_stub *stub)
{
    size_t size = call->stub.size + stub->size;

    if (call->is_too_long)
        return;
    if (size > RPC_MAX_REQUEST || !quota_take(call->arena.quota, stub->size)) {
        call->is_too_long = true;
    } else if (buffer_append(&call->stub, stub->data, stub->size) < 0) {
        quota_give(call->arena.quota, stub->size);
        call->is_too_long = true;
    }
    if (call->is_too_long)
        call_free_stub(call);
}

static void handle_request(struct connection *c)
{
    struct rpc_call *call = c->assembling;
    struct pdu_stub stub;
    bool first = c->header.flags & PDU_FIRST;

    if (!c->association || first == (call != NULL) || (call && call->id != c->header.call_id) ||
        pdu_stub_decode(c->input.data, &c->header, &stub) < 0) {
        connection_break(c);
        return;
    }
    if (first) {
        call = call_create(c, &c->header, &stub);
        if (!call) {
            connection_break(c);
            return;
        }
        call->service = service_of_context(c, stub.context_id);
        c->assembling = call;
    }
    append_stub(call, &stub);
    if (c->header.flags & PDU_LAST) {
        c->assembling = NULL;
        connection_update_events(c);
        call_dispatch(call);
    }
}

static void handle_orphaned(struct connection *c)
{
    struct rpc_call *call = c->calls;

    while (call && call->id != c->header.call_id)
        call = call->next;
    if (call)
        call_abandon(call);
}

static void handle_fragment(struct connection *c)
{
    switch ((enum pdu_type)c->header.type) {
    case PDU_BIND:
        handle_bind(c, true);
        break;
    case PDU_ALTER_CONTEXT:
        handle_bind(c, false);
        break;
    case PDU_REQUEST:
        handle_request(c);
        break;
    case PDU_ORPHANED:
        handle_orphaned(c);
        break;
    case PDU_CANCEL: /* the protocol lets a server ignore it */
    case PDU_AUTH3:
        break;
    default:
        connection_break(c);
        break;
    }
}

static void refuse_representation(struct connection *c)
{
    if (c->header.type == PDU_BIND) {
        refuse_bind(c, PDU_NAK_REASON_NOT_SPECIFIED);
    } else {
        c->is_closing = true;
        connection_send_fault(c, c->header.call_id, 0, NCA_UNSPECIFIED);
    }
}

static void connection_parse_header(struct connection *c)
{
    int r;

    if (c->input.size < PDU_HEADER_SIZE)
        return;
    r = pdu_header_decode(c->input.data, &c->header);
    if (r == -EPROTO)
        refuse_representation(c);
    else if (r < 0 || c->header.fragment_size > PDU_MAX_FRAGMENT)
        connection_break(c);
    else
        c->has_header = true;
}

static void next_fragment(struct connection *c)
{
    const uint16_t size = c->header.fragment_size;

    c->has_header = false; /* the fragment no longer counts as waiting */
    if (rpc_transport_unprotect(c->transport, c->input.data, &c->header) < 0)
        connection_break(c);
    else
        handle_fragment(c);
    buffer_drop(&c->input, size);
    if (!c->is_broken && !c->is_closing)
        connection_parse_header(c);
}

/* Reads once from the connection. Returns whether more may be read. */
static bool connection_read(struct connection *c)
{
    const struct rpc_transport_methods *transport = c->transport->methods;
    size_t want = c->has_header ? c->header.fragment_size - c->input.size : READ_AHEAD;
    uint8_t *to;
    ssize_t n;

    if (buffer_reserve(&c->input, want) < 0) {
        connection_break(c);
        return false;
    }
    to = c->input.data + c->input.size;
    n = dispose_is_behind(c->account) ? transport->receive_plain(c->transport, to, want)
                                      : transport->receive(c->transport, to, want);
    if (n == -EAGAIN)
        return false;
    if (n <= 0) {
        connection_break(c);
        return false;
    }
    c->input.size += (size_t)n;
    if (!c->has_header)
        connection_parse_header(c);
    return !c->is_broken && !c->is_closing;
}

/* Returns whether another read is worthwhile. Few clients send a request before they have the last
 * answer. The loop reports those, and the others cost no read that finds nothing. */
static bool may_be_more(const struct connection *c)
{
    return c->assembling || c->input.size > 0;
}

static void read_fragments(struct connection *c)
{
    const int64_t begun = clock_now_ns(CLOCK_MONOTONIC);
    int64_t now = begun;
    unsigned count = 0;

    while (count < FRAGMENTS_AT_A_TIME && now - begun < LONGEST_TURN_NS && wants_input(c)) {
        if (!has_fragment(c)) {
            if ((count > 0 && !may_be_more(c)) || !connection_read(c))
                break;
            continue;
        }
        next_fragment(c);
        count++;
        now = clock_now_ns(CLOCK_MONOTONIC);
        if (c->is_broken)
            break;
    }
    account_add_time(c->account, begun, now);
    c->served_ns = now;
}

void connection_serve(struct connection *c, uint32_t events)
{
    if ((events & EPOLLOUT) && !c->is_broken)
        connection_flush(c);
    if (((events & EPOLLIN) || has_fragment(c)) && wants_input(c) && !c->is_broken)
        read_fragments(c);
    else if (events & (EPOLLHUP | EPOLLERR))
        c->is_broken = true;
    if (c->is_broken || (c->is_closing && !c->output))
        server_connection_destroy(c);
    else
        connection_update_events(c);
}

int connection_create(struct rpc_server *s, struct rpc_transport *t, struct principal *principal,
                      struct account *account)
{
    struct connection *c = calloc(1, sizeof(*c));
    int r = -ENOMEM;

    if (c) {
        c->server = s;
        c->transport = t;
        c->principal = principal;
        c->account = t->account = account;
        c->events = EPOLLIN;
        c->max_sent = PDU_MIN_FRAGMENT;
        r = poller_add(&s->poller, c);
    }
    if (r < 0) {
        quota_give(&account->of[RPC_CONNECTIONS], 1);
        free(c);
        t->methods->destroy(t);
        return r;
    }
    account_ref(account);
    principal_ref(principal);
    c->next = s->connections;
    if (c->next)
        c->next->previous = c;
    s->connections = c;
    return 0;
}

/* The connection's calls and output count against the speaker's account, so there must be no
 * others. */
int rpc_call_speak_for(struct rpc_call *call, struct principal *client, uint32_t number)
{
    struct connection *c = call->connection;
    struct rpc_association *a;
    struct account *account;
    int r;

    if (!c || c->is_broken)
        return -ENOTCONN;
    if (c->output || c->call_count > 1)
        return -EBUSY;
    account = account_of_process(c->server->account, client, c->server->options.trusted,
                                 c->server->options.context);
    if (!account)
        return -ENOMEM;
    if (!quota_take(&account->of[RPC_CONNECTIONS], 1)) {
        account_unref(account);
        return -ENOSPC;
    }
    r = association_of_remote(c->server, client, account, number, &a);
    if (r < 0) {
        quota_give(&account->of[RPC_CONNECTIONS], 1);
        account_unref(account);
        return r;
    }
    a->connections++;
    c->has_own_client = c->speaks_for_own_client;
    association_leave(c->association);
    c->association = association_ref(a);
    quota_give(&c->account->of[RPC_CONNECTIONS], 1);
    account_unref(c->account);
    c->account = c->transport->account = account;
    principal_unref(c->principal);
    c->principal = principal_ref(client);
    return 0;
}

void server_connection_destroy(struct connection *c)
{
    struct output *next;

    c->is_broken = true; /* calls that are answered from here on send nothing */
    poller_remove(&c->server->poller, c);
    while (c->calls)
        call_abandon(c->calls);
    if (c->previous)
        c->previous->next = c->next;
    else
        c->server->connections = c->next;
    if (c->next)
        c->next->previous = c->previous;
    if (c->association)
        association_leave(c->association);
    for (struct output *o = c->output; o; o = next) {
        next = o->next;
        connection_output_destroy(c, o);
    }
    buffer_fini(&c->input);
    c->transport->methods->destroy(c->transport);
    quota_give(&c->account->of[RPC_CONNECTIONS], 1);
    account_unref(c->account);
    principal_unref(c->principal);
    free(c);
}
