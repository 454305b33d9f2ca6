/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdio.h>
#include <sys/un.h>

#include "base/error.h"
#include "change/change.h"
#include "remote/connection.h"
#include "remote/log_limit.h"
#include "rpc/rpc_interface.h"

/* The connection on which clusport-remote follows the journal for all. Its own account may read
 * nothing, so it speaks for the user who needed it first. Each admitted user may read the same
 * changes. */

#define RETRY_US 1000000u
#define HEAD_CALL_ID (SPEAK_FOR_CALL_ID + 1)
#define FOLLOW_CALL_ID (SPEAK_FOR_CALL_ID + 2)

static void shared_call_close(struct remote *remote, int reason)
{
    struct followers *all = &remote->followers;

    log_debug("sharing_ended reason=%s", log_quote(strerror(-reason)));
    stream_close(&all->service);
    remote_association_leave(remote->associations, TAKE_PTR(all->association));
    all->state = SHARED_CLOSED;
    buffer_fini(&all->answer);
    all->deliver(all);
}

static int queue_shared_request(struct followers *all, uint32_t call_id, const struct rpc_op *op,
                                const void *args)
{
    _cleanup_(buffer_fini) struct buffer stub = {0};
    const int r = ndr_encode(op, RPC_IN, args, &stub);

    return r < 0 ? r
                 : pdu_request_encode(&all->service.output, PDU_MAX_FRAGMENT, call_id,
                                      CONTEXT_PRIVATE, op->opnum, stub.data, stub.size);
}

static int queue_follow_request(struct followers *all)
{
    const struct private_FollowJournal a = {.from = (int64_t)all->next,
                                            .max_bytes = SHARED_MAX_BYTES,
                                            .max_wait = SHARED_WAIT_MS,
                                            .quorate = all->has_quorum};

    all->state = SHARED_WAITING;
    return queue_shared_request(all, FOLLOW_CALL_ID, &private_op_FollowJournal, &a);
}

/* Sends the output, unless `r` is an error already. Any error closes the connection. */
static void send_or_close(struct remote *remote, int r)
{
    struct stream *service = &remote->followers.service;

    if (r >= 0)
        r = stream_send(service);
    if (r >= 0)
        r = stream_watch(service, true);
    if (r < 0)
        shared_call_close(remote, r);
}

void shared_call_continue(struct remote *remote)
{
    send_or_close(remote, map_count(remote->connections) > 0
                              ? queue_follow_request(&remote->followers)
                              : -ENOTCONN);
}

static int decode_shared_answer(const struct rpc_op *op, const struct pdu_stub *stub, void *args)
{
    const int r = ndr_decode(op, RPC_OUT, stub->data, stub->size, NULL, args);

    return r == 0 && rpc_op_status(op, args) != ERR_SUCCESS ? -EREMOTEIO : r;
}

/* Moves `next` behind the changes. Returns -ERANGE after a gap, which each client must find for
 * itself. */
static int count_shared_changes(struct followers *all, const struct rpc_bytes *changes)
{
    const uint8_t *data = changes->data;

    for (size_t at = 0, size; at < changes->size; at += size, all->next++) {
        size = changes->size - at >= CHANGE_ALIGNMENT ? change_size(data + at) : 0;
        if (size == 0 || size > changes->size - at)
            return -EBADMSG;
        if (change_peek_revision(data + at) != all->next)
            return -ERANGE;
    }
    return 0;
}

static int share_answer(struct followers *all, const struct pdu_stub *stub)
{
    struct private_FollowJournal a = {0};
    int r = decode_shared_answer(&private_op_FollowJournal, stub, &a);

    if (r == 0)
        r = a.changes.size <= SHARED_MAX_BYTES ? count_shared_changes(all, &a.changes) : -EMSGSIZE;
    if (r == 0)
        r = ndr_encode(&private_op_FollowJournal, RPC_OUT, &a, &all->answer);
    if (r < 0)
        return r;
    all->has_quorum = a.quorate;
    all->state = SHARED_DELIVERING;
    all->deliver(all);
    return 0;
}

static int handle_shared_fragment(struct followers *all, const struct pdu_header *h)
{
    struct private_FeedHead head = {0};
    struct pdu_stub stub;
    int r;

    if (h->type == PDU_BIND_ACK)
        return 0;
    if (h->type != PDU_RESPONSE || pdu_stub_decode(all->service.input.data, h, &stub) < 0)
        return -EBADMSG;
    if (!(h->flags & PDU_LAST))
        return -EMSGSIZE;
    if (all->state == SHARED_WAITING)
        return share_answer(all, &stub);
    if (all->state != SHARED_OPENING)
        return -EBADMSG;
    if (h->call_id == SPEAK_FOR_CALL_ID) {
        r = decode_shared_answer(&private_op_SpeakFor, &stub, &(struct private_SpeakFor){0});
        return r < 0 ? r : queue_shared_request(all, HEAD_CALL_ID, &private_op_FeedHead, &head);
    }
    r = decode_shared_answer(&private_op_FeedHead, &stub, &head);
    all->next = (uint64_t)head.revision + 1;
    all->has_quorum = head.quorate;
    return r < 0 ? r : queue_follow_request(all);
}

static void on_shared_service_ready(struct stream *s, bool has_input)
{
    struct remote *remote = container_of(s, struct remote, followers.service);
    int r = has_input ? stream_receive(s) : 0;

    while (r == 0 && s->input.size >= PDU_HEADER_SIZE) {
        struct pdu_header h;

        r = pdu_header_decode(s->input.data, &h);
        if (r < 0 || h.fragment_size > s->input.size)
            break;
        r = handle_shared_fragment(&remote->followers, &h);
        stream_drop_input(s, h.fragment_size);
    }
    send_or_close(remote, r);
}

/* Does not wait if the service's queue is full, because a later call tries again. */
static int connect_shared_stream(struct remote *remote)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    _cleanup_close_ int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

    snprintf(address.sun_path, sizeof(address.sun_path), "%s", remote->options.socket_path);
    if (fd < 0 || connect(fd, (const struct sockaddr *)&address, sizeof(address)) < 0)
        return -errno;
    return stream_open(&remote->followers.service, &remote->streams, TAKE_FD(fd),
                       on_shared_service_ready);
}

void shared_call_open(const struct remote_connection *c)
{
    struct remote *remote = c->remote;
    struct followers *all = &remote->followers;
    uint64_t now_us = 0;

    sd_event_now(remote->loop, CLOCK_MONOTONIC, &now_us);
    /* Followers that are still to be dismissed must not get a later answer. */
    if (all->state != SHARED_CLOSED || all->due || now_us < all->retry_us)
        return;
    all->retry_us = now_us + RETRY_US;
    all->state = SHARED_OPENING;
    all->association = remote_association_create(remote->associations);
    int r = all->association ? connect_shared_stream(remote) : -ENOMEM;
    if (r == 0)
        r = admission_encode_request(c, all->association->number, &all->service.output);
    send_or_close(remote, r);
}
