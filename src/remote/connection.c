/* SPDX-License-Identifier: MIT */
#include "remote/connection.h"

#include <errno.h>

#include "remote/log_limit.h"
#include "remote/mapper.h"

#define MAX_UNREAD_OUTPUT (16u << 10) /* beyond this, reading from the client pauses */

static void release_service_side(struct remote_connection *c)
{
    admission_cancel_lookup(c);
    follower_unlink(&c->follower);
    stream_close(&c->service);
    remote_association_leave(c->remote->associations, TAKE_PTR(c->association));
}

void remote_connection_destroy(struct remote_connection *c)
{
    release_service_side(c);
    stream_close(&c->client);
    sd_event_source_disable_unref(c->timer);
    unauthenticated_remove(&c->remote->unauthenticated, &c->unauthenticated);
    map_remove_number(c->remote->connections, (uintptr_t)c);
    seal_fini(&c->seal);
    buffer_fini(&c->mechanisms);
    buffer_fini(&c->welcome);
    free(c->user);
    free(c->local_name);
    free(c);
}

static int answer_as_mapper(struct remote_connection *c, const uint8_t *fragment,
                            const struct pdu_header *h)
{
    struct mapped_endpoint endpoint = {.port = c->remote->port};
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } own = {.v6 = {0}};
    socklen_t size = sizeof(own);

    if (getsockname(c->client.fd, &own.any, &size) < 0)
        return -errno;
    if (own.any.sa_family == AF_INET)
        endpoint.address = own.v4.sin_addr;
    else if (own.any.sa_family == AF_INET6 && IN6_IS_ADDR_V4MAPPED(&own.v6.sin6_addr))
        endpoint.address.s_addr = own.v6.sin6_addr.s6_addr32[3];
    return mapper_answer(&endpoint, fragment, h, &c->client.output);
}

static int dispatch_client_fragment(struct remote_connection *c, uint8_t *fragment,
                                    struct pdu_header *h)
{
    switch (c->state) {
    case REMOTE_MAPPING:
        return answer_as_mapper(c, fragment, h);
    case REMOTE_UNBOUND:
        return login_handle_bind(c, fragment, h);
    case REMOTE_LOGIN:
        return login_handle_leg(c, fragment, h);
    case REMOTE_REFUSED:
        remote_connection_fail_call(c, h->call_id, c->refusal_status, NULL);
        return 0;
    default:
        INVARIANT(c->state == REMOTE_OPEN);
        return h->type == PDU_ALTER_CONTEXT ? login_handle_later_alter(c, fragment, h)
                                            : relay_to_service(c, fragment, h);
    }
}

static int dispatch_service_fragment(struct remote_connection *c, uint8_t *fragment,
                                     struct pdu_header *h)
{
    return c->state == REMOTE_OPEN ? relay_to_client(c, fragment, h)
                                   : admission_handle_answer(c, fragment, h);
}

static bool waits_for_admission(const struct remote_connection *c)
{
    return c->state == REMOTE_LOOKING_UP || c->state == REMOTE_ADMITTING;
}

static bool takes_fragments_of(const struct remote_connection *c, const struct stream *s)
{
    if (s == &c->service)
        return c->state == REMOTE_ADMITTING || c->state == REMOTE_OPEN;
    return !waits_for_admission(c) && c->state != REMOTE_CLOSING && c->state != REMOTE_ENDED;
}

static void handle_whole_fragments(struct remote_connection *c, struct stream *s)
{
    size_t used = 0;
    int r = 0;

    while (r == 0 && takes_fragments_of(c, s) && s->input.size - used >= PDU_HEADER_SIZE) {
        uint8_t *fragment = s->input.data + used;
        struct pdu_header h;

        r = pdu_header_decode(fragment, &h);
        if (r == -EPROTO && c->state == REMOTE_UNBOUND) {
            pdu_bind_nak_encode(&c->client.output, h.call_id, PDU_NAK_REASON_NOT_SPECIFIED, NULL);
            remote_connection_enter(c, REMOTE_CLOSING);
        }
        if (r < 0 || h.fragment_size > s->input.size - used)
            break;
        used += h.fragment_size;
        r = s == &c->client ? dispatch_client_fragment(c, fragment, &h)
                            : dispatch_service_fragment(c, fragment, &h);
    }
    stream_drop_input(s, used);
    if (r == 0)
        return;
    log_limited(
        "connection_dropped client=%s reason=%s", c->peer,
        log_quote(r == -EPROTO    ? "the client does not send little-endian data"
                  : r != -EBADMSG ? strerror(-r)
                  : s == &c->client
                      ? "the client has sent something that is not DCE/RPC, or is out of sequence"
                      : "clusportd has sent something unexpected"));
    if (c->state != REMOTE_CLOSING)
        c->state = REMOTE_ENDED;
}

/* One side is read only while the other takes its output. So a connection holds only a few
 * fragments. */
static int send_and_watch(struct remote_connection *c)
{
    /* A service that refuses a connection closes it at once, and its reason is still to be read. */
    if (stream_send(&c->service) == -ENOMEM)
        return -ENOMEM;
    int r = stream_send(&c->client);
    if (r == 0 && c->state == REMOTE_CLOSING && c->client.output.size == 0)
        shutdown(c->client.fd, SHUT_WR);
    if (r == 0)
        r = stream_watch(&c->client, !waits_for_admission(c) && c->service.output.size == 0 &&
                                         c->client.output.size <= MAX_UNREAD_OUTPUT);
    return r < 0 ? r : stream_watch(&c->service, c->client.output.size == 0);
}

/* The kernel reports its timeout to whichever call comes first, receiving or sending. */
static void end_broken_connection(struct remote_connection *c, int error)
{
    if (error == -ETIMEDOUT)
        log_limited("client_lost client=%s user=%s reason=%s", c->peer, log_quote(c->user),
                    log_quote("the client has stopped reading, or cannot be reached"));
    c->state = REMOTE_ENDED;
}

static void remote_connection_continue(struct remote_connection *c)
{
    handle_whole_fragments(c, &c->service);
    handle_whole_fragments(c, &c->client);
    if (c->state == REMOTE_REFUSED || c->state == REMOTE_CLOSING)
        release_service_side(c);
    if (c->state == REMOTE_CLOSING)
        stream_drop_input(&c->client, c->client.input.size);
    const int r = c->state != REMOTE_ENDED ? send_and_watch(c) : 0;
    if (r < 0)
        end_broken_connection(c, r);
    if (c->state == REMOTE_ENDED)
        remote_connection_destroy(c);
}

static void on_client_ready(struct stream *s, bool has_input)
{
    struct remote_connection *c = container_of(s, struct remote_connection, client);
    const int r = has_input ? stream_receive(s) : 0;

    if (r < 0)
        end_broken_connection(c, r);
    remote_connection_continue(c);
}

static int on_state_timeout(sd_event_source *, uint64_t, void *userdata)
{
    struct remote_connection *c = userdata;
    const unsigned seconds = c->remote->options.login_timeout_s;

    if (c->state == REMOTE_LOOKING_UP) {
        admission_refuse(c, KERBEROS_FAULT_UNAVAILABLE,
                         "the node has not found the user's local name and reached clusportd "
                         "within %u s; check its directory service",
                         seconds);
    } else if (c->state == REMOTE_ADMITTING) {
        admission_refuse(c, KERBEROS_FAULT_UNAVAILABLE,
                         "clusportd has not found the user's groups within %u s; check it and the "
                         "node's directory service",
                         seconds);
    } else if (c->state == REMOTE_OPEN) {
        /* Kerberos would continue to seal with the keys of a ticket that has ended. */
        log_limited("ticket_ended client=%s user=%s consequence=%s", c->peer, log_quote(c->user),
                    log_quote("the connection is closed; the client needs a new ticket"));
        remote_connection_enter(c, REMOTE_CLOSING);
    } else {
        if (c->state == REMOTE_UNBOUND || c->state == REMOTE_LOGIN)
            log_limited("login_timed_out client=%s seconds=%u", c->peer, seconds);
        c->state = REMOTE_ENDED;
    }
    remote_connection_continue(c);
    return 0;
}

int remote_connection_create(struct remote *remote, int fd, const struct in6_addr *address,
                             enum remote_state state)
{
    struct remote_connection *c = calloc(1, sizeof(*c));

    if (!c) {
        close(fd);
        return -ENOMEM;
    }
    c->remote = remote;
    c->resume = remote_connection_continue;
    c->address = *address;
    if (IN6_IS_ADDR_V4MAPPED(address))
        inet_ntop(AF_INET, &address->s6_addr32[3], c->peer, sizeof(c->peer));
    else
        inet_ntop(AF_INET6, address, c->peer, sizeof(c->peer));
    int r = stream_open(&c->client, &remote->streams, fd, on_client_ready);
    if (r >= 0)
        r = map_put_number(remote->connections, (uintptr_t)c, c);
    if (r >= 0)
        r = sd_event_add_time(remote->loop, &c->timer, CLOCK_MONOTONIC, UINT64_MAX, 0,
                              on_state_timeout, c);
    if (r >= 0)
        remote_connection_enter(c, state);
    if (r >= 0 && c->state != REMOTE_ENDED)
        return 0;
    remote_connection_destroy(c);
    return r < 0 ? r : -ENOMEM;
}
