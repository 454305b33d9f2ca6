/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/macro.h"
#include "base/text.h"
#include "rpc/client_internal.h"
#include "rpc/ndr.h"

/* the most bytes that are allocated because the sender announces them */
#define MAX_HINT (1u << 20)
#define READ_AHEAD 1024 /* one read gets a usual answer */

const struct rpc_interface *const client_interfaces[CLIENT_INTERFACES] = {&rpc_cmrp, &rpc_private};

/* ---- time ---- */

int64_t client_deadline(unsigned timeout_ms)
{
    return timeout_ms != 0 ? clock_now_ms(CLOCK_MONOTONIC) + timeout_ms : INT64_MAX;
}

/* Rounds a future deadline up, so that no wait ends early. One that has passed stays in the
 * past. */
int64_t client_deadline_at(const struct timespec *time)
{
    if (!time)
        return INT64_MAX;
    if (timespec_to_ns(time) <= clock_now_ns(CLOCK_MONOTONIC))
        return 0;
    return (int64_t)time->tv_sec * 1000 + (time->tv_nsec + 999999) / 1000000;
}

bool client_is_past(int64_t deadline_ms)
{
    return client_ms_until(deadline_ms) == 0;
}

int client_ms_until(int64_t deadline_ms)
{
    if (deadline_ms == INT64_MAX)
        return -1;
    const int64_t left_ms = deadline_ms - clock_now_ms(CLOCK_MONOTONIC);
    return left_ms <= 0 ? 0 : (int)MIN(left_ms, INT_MAX);
}

void client_cond_init(pthread_cond_t *cond)
{
    pthread_condattr_t attributes;

    pthread_condattr_init(&attributes);
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    pthread_cond_init(cond, &attributes);
    pthread_condattr_destroy(&attributes);
}

void client_cond_wait(pthread_cond_t *cond, pthread_mutex_t *lock, int64_t deadline_ms)
{
    if (deadline_ms == INT64_MAX)
        pthread_cond_wait(cond, lock);
    else
        pthread_cond_timedwait(
            cond, lock, &(struct timespec){deadline_ms / 1000, deadline_ms % 1000 * 1000000});
}

/* ---- fragments ---- */

/* The transport limits each wait. The deadline also limits a peer that lets bytes trickle. */
static int send_before_deadline(struct client_connection *c, const uint8_t *data, size_t size,
                                int64_t deadline_ms, bool *ret_sent)
{
    for (size_t sent = 0; sent < size;) {
        ssize_t n = c->transport->methods->send(c->transport, data + sent, size - sent, -1);

        if (n < 0)
            return (int)n;
        sent += (size_t)n;
        *ret_sent = true;
        if (sent < size && client_is_past(deadline_ms))
            return -EAGAIN;
    }
    return 0;
}

int client_send(struct client_connection *c, struct buffer *fragments, int64_t deadline_ms,
                bool *ret_sent)
{
    const int r = rpc_transport_protect(c->transport, fragments);

    return r < 0 ? r
                 : send_before_deadline(c, fragments->data, fragments->size, deadline_ms, ret_sent);
}

/* Waits in poll(), because a thread that blocks in recvmsg() also wakes when the service reads the
 * request. */
int client_wait_for_input(const struct client_connection *c, int64_t deadline_ms, int cancel_fd)
{
    struct pollfd fds[] = {{.fd = c->fd, .events = POLLIN}, {.fd = cancel_fd, .events = POLLIN}};
    int n;

    if (c->input.size > 0)
        return 0;
    do
        n = poll(fds, ARRAY_SIZE(fds), client_ms_until(deadline_ms));
    while (n < 0 && errno == EINTR);
    if (n < 0)
        return -errno;
    if (n == 0)
        return -EAGAIN;
    return fds[1].revents ? -ECANCELED : 0;
}

/* Reads once, with room for `size` bytes in all. */
static int receive_once(struct client_connection *c, size_t size)
{
    if (buffer_reserve(&c->input, MAX(size, (size_t)READ_AHEAD) - c->input.size) < 0)
        return -ENOMEM;
    const ssize_t n = c->transport->methods->receive(c->transport, c->input.data + c->input.size,
                                                     c->input.capacity - c->input.size);
    if (n <= 0)
        return n < 0 ? (int)n : -ECONNRESET;
    c->input.size += (size_t)n;
    return 0;
}

/* Receives until the input has at least `size` bytes. */
static int receive_until(struct client_connection *c, size_t size, int64_t deadline_ms)
{
    while (c->input.size < size) {
        const int r = receive_once(c, size);

        if (r < 0)
            return r;
        if (c->input.size < size && client_is_past(deadline_ms))
            return -EAGAIN;
    }
    return 0;
}

/* Returns the size of the input's first fragment; that of a header if it is incomplete or
 * damaged. */
static size_t first_fragment_size(const struct client_connection *c)
{
    struct pdu_header h;

    return c->input.size >= PDU_HEADER_SIZE && pdu_header_decode(c->input.data, &h) == 0
               ? h.fragment_size
               : PDU_HEADER_SIZE;
}

int client_receive_some(struct client_connection *c)
{
    return receive_once(c, first_fragment_size(c));
}

bool client_has_whole_fragment(const struct client_connection *c)
{
    return c->input.size >= first_fragment_size(c);
}

int client_receive_fragment(struct client_connection *c, int64_t deadline_ms,
                            struct pdu_header *ret)
{
    int r = receive_until(c, PDU_HEADER_SIZE, deadline_ms);

    if (r == 0)
        r = pdu_header_decode(c->input.data, ret);
    if (r == 0 && ret->fragment_size > PDU_MAX_FRAGMENT)
        r = -EBADMSG;
    if (r != 0)
        return r;
    c->fragment_size = ret->fragment_size;
    r = receive_until(c, ret->fragment_size, deadline_ms);
    return r == 0 ? rpc_transport_unprotect(c->transport, c->input.data, ret) : r;
}

void client_drop_fragment(struct client_connection *c)
{
    buffer_drop(&c->input, c->fragment_size);
    if (c->input.size == 0 && c->input.capacity > READ_AHEAD)
        buffer_fini(&c->input);
}

/* ---- binding ---- */

static void offer_interface(struct pdu_bind *bind, const struct rpc_interface *interface)
{
    struct pdu_context *context = &bind->contexts[bind->count];

    context->id = bind->count++;
    memcpy(context->uuid, interface->uuid, sizeof(context->uuid));
    context->major = interface->major;
    context->minor = interface->minor;
}

void client_encode_bind(struct client_connection *c, uint32_t group, struct buffer *out)
{
    struct pdu_bind bind = {
        .max_sent = PDU_MAX_FRAGMENT, .max_received = PDU_MAX_FRAGMENT, .group = group};

    for (unsigned i = 0; i < CLIENT_INTERFACES; i++)
        offer_interface(&bind, client_interfaces[i]);
    pdu_bind_encode(out, ++c->last_call, &bind);
}

void client_copy_foreign_text(const char *text, size_t size, char *out, size_t out_size)
{
    size = MIN(size, out_size - 1);
    for (size_t i = 0; i < size; i++) {
        const unsigned char byte = (unsigned char)text[i];
        const bool begins_c1 = byte == 0xc2 && i + 1 < size && (unsigned char)text[i + 1] < 0xa0;

        out[i] = byte < ' ' || byte == 0x7f || begins_c1 ? ' ' : text[i];
    }
    out[size] = '\0';
    text_make_utf8(out);
}

uint32_t client_accept_bind_ack(struct client_connection *c, const struct pdu_header *h)
{
    struct pdu_bind_ack ack;

    if (h->type != PDU_BIND_ACK || pdu_bind_ack_decode(c->input.data, h, &ack) < 0 ||
        ack.max_received < PDU_MIN_FRAGMENT)
        return ERR_RPC_S_PROTOCOL_ERROR;
    c->max_sent = MIN(ack.max_received, PDU_MAX_FRAGMENT) - c->transport->methods->growth;
    c->group = ack.group;
    for (unsigned i = 0; i < MIN(ack.count, (unsigned)CLIENT_INTERFACES); i++)
        if (ack.results[i].result == PDU_ACCEPTED)
            c->accepted |= 1u << i;
    return c->accepted & 1 ? 0 : ERR_RPC_S_PROTOCOL_ERROR;
}

static bool has_answered(const struct client_connection *c)
{
    struct pollfd fd = {.fd = c->fd, .events = POLLIN};

    return poll(&fd, 1, 0) > 0 && (fd.revents & POLLIN);
}

uint32_t client_bind(struct client_connection *c, uint32_t group, int64_t deadline_ms,
                     int cancel_fd, char *refusal)
{
    _cleanup_(buffer_fini) struct buffer pdu = {0};
    struct pdu_header h;
    bool sent;

    client_encode_bind(c, group, &pdu);
    if (buffer_failed(&pdu))
        return ERR_NOT_ENOUGH_MEMORY;
    c->fd = c->transport->methods->fd(c->transport);
    int r = client_send(c, &pdu, deadline_ms, &sent);
    /* A service that refuses this process closes the connection at once, so sending may fail. */
    if (r == 0)
        r = client_wait_for_input(c, deadline_ms, cancel_fd);
    else if (has_answered(c))
        r = 0;
    if (r == 0)
        r = client_receive_fragment(c, deadline_ms, &h);
    if (r != 0)
        return r == -EAGAIN   ? ERR_TIMEOUT
               : r == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY
                              : ERR_RPC_S_SERVER_UNAVAILABLE;
    if (h.type == PDU_BIND_NAK && refusal) {
        const char *text = NULL;
        const size_t size = pdu_bind_nak_text(c->input.data, &h, &text);

        client_copy_foreign_text(text, size, refusal, RPC_REFUSAL_SIZE);
    }
    const uint32_t error =
        h.type == PDU_BIND_NAK ? ERR_ACCESS_DENIED : client_accept_bind_ack(c, &h);
    client_drop_fragment(c);
    return error;
}

/* ---- calls ---- */

/* Gives each fragment the time limit of a call. */
static int send_each_fragment(struct client_connection *c, struct buffer *fragments, bool *ret_sent)
{
    struct pdu_header h = {};
    int r = rpc_transport_protect(c->transport, fragments);

    for (size_t at = 0; r == 0 && at < fragments->size; at += h.fragment_size) {
        r = pdu_header_decode(fragments->data + at, &h);
        if (r == 0)
            r = send_before_deadline(c, fragments->data + at, h.fragment_size,
                                     client_deadline(c->timeout_ms), ret_sent);
    }
    return r;
}

uint32_t client_send_request(struct client_connection *c, const struct client_request *request,
                             bool *ret_sent)
{
    _cleanup_(buffer_fini) struct buffer pdus = {0};

    *ret_sent = false;
    if (pdu_request_encode(&pdus, c->max_sent, c->last_call, request->context_id, request->opnum,
                           request->stub->data, request->stub->size) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    const int r = send_each_fragment(c, &pdus, ret_sent);
    if (r == -EAGAIN)
        return ERR_TIMEOUT;
    if (r < 0)
        return *ret_sent ? ERR_RPC_S_CALL_FAILED : ERR_RPC_S_SERVER_UNAVAILABLE;
    return 0;
}

int client_add_fragment(struct client_connection *c, const struct pdu_header *h,
                        struct client_answer *answer)
{
    struct pdu_stub stub;
    bool first = answer->stub.size == 0;

    if ((h->type != PDU_RESPONSE && h->type != PDU_FAULT) || (first && !(h->flags & PDU_FIRST)) ||
        pdu_stub_decode(c->input.data, h, &stub) < 0)
        return -EBADMSG;
    if (h->type == PDU_FAULT) {
        answer->fault = stub.status != 0 ? stub.status : NCA_UNSPECIFIED;
        return 1;
    }
    if (answer->fd < 0)
        answer->fd = c->transport->methods->take_descriptor(c->transport);
    /* Each fragment renews the time limit, so empty ones would hold a call for ever. */
    if (stub.size > RPC_MAX_REPLY - answer->stub.size || (stub.size == 0 && !(h->flags & PDU_LAST)))
        return -EBADMSG;
    if (first && stub.hint <= MAX_HINT && buffer_reserve(&answer->stub, stub.hint) < 0)
        return -ENOMEM;
    if (buffer_append(&answer->stub, stub.data, stub.size) < 0)
        return -ENOMEM;
    return (h->flags & PDU_LAST) ? 1 : 0;
}

static int receive_answer(struct client_connection *c, struct client_answer *answer)
{
    struct pdu_header h;
    int r;

    do {
        const int64_t deadline_ms = client_deadline(c->timeout_ms);

        r = client_wait_for_input(c, deadline_ms, -1);
        if (r == 0)
            r = client_receive_fragment(c, deadline_ms, &h);
        if (r == 0) {
            r = h.call_id == c->last_call ? client_add_fragment(c, &h, answer) : -EBADMSG;
            client_drop_fragment(c);
        }
    } while (r == 0);
    return r < 0 ? r : 0;
}

uint32_t client_exchange(struct client_connection *c, const struct client_request *request,
                         struct client_answer *answer, bool *ret_sent)
{
    c->last_call++;
    const uint32_t error = client_send_request(c, request, ret_sent);
    if (error != 0)
        return error;
    const int r = receive_answer(c, answer);
    if (r == -EAGAIN)
        return ERR_TIMEOUT;
    if (r == -EBADMSG || r == -EPROTO)
        return ERR_RPC_S_PROTOCOL_ERROR;
    return r < 0 ? ERR_RPC_S_CALL_FAILED : 0;
}
