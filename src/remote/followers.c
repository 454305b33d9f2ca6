/* SPDX-License-Identifier: MIT */
#include "remote/followers.h"

#include <errno.h>

#include "remote/connection.h"
#include "rpc/rpc_interface.h"

/* Ten thousand followers take a fifth of a second, and other calls do not wait for that. */
#define FOLLOWERS_PER_ROUND 128

static void follower_insert(struct follower *f, struct follower **list)
{
    f->next = *list;
    f->link = list;
    if (f->next)
        f->next->link = &f->next;
    *list = f;
}

void follower_unlink(struct follower *f)
{
    if (!f->link)
        return;
    *f->link = f->next;
    if (f->next)
        f->next->link = f->link;
    f->link = NULL;
}

static int decode_follow_request(const uint8_t *fragment, struct private_FollowJournal *ret)
{
    struct pdu_header h;
    struct pdu_stub stub;

    if (pdu_header_decode(fragment, &h) < 0 || h.type != PDU_REQUEST ||
        h.flags != (PDU_FIRST | PDU_LAST) || pdu_stub_decode(fragment, &h, &stub) < 0 ||
        stub.context_id != CONTEXT_PRIVATE || stub.opnum != PRIVATE_OPNUM_FollowJournal)
        return -ENOMSG;
    return ndr_decode(&private_op_FollowJournal, RPC_IN, stub.data, stub.size, NULL, ret);
}

bool followers_take_call(struct remote_connection *c, const uint8_t *fragment, uint32_t call_id)
{
    struct followers *all = &c->remote->followers;
    struct private_FollowJournal a = {0};

    if (c->follower.link || decode_follow_request(fragment, &a) < 0 ||
        a.max_wait < SHARED_WAIT_MS || a.max_bytes < SHARED_MAX_BYTES ||
        c->max_sent < PDU_MAX_FRAGMENT)
        return false;
    shared_call_open(c);
    if (all->state < SHARED_WAITING || (uint64_t)a.from != all->next ||
        a.quorate != all->has_quorum)
        return false;
    c->follower =
        (struct follower){.call_id = call_id, .credit = a.max_bytes, .has_quorum = all->has_quorum};
    follower_insert(&c->follower, &all->waiting);
    return true;
}

static int send_to_follower(struct remote_connection *c, const struct buffer *stub, bool is_last)
{
    _cleanup_(buffer_fini) struct buffer pdu = {0};

    if (pdu_response_encode(&pdu, PDU_MAX_FRAGMENT, c->follower.call_id, CONTEXT_PRIVATE,
                            stub->data, stub->size) < 0)
        return -ENOMEM;
    if (!is_last)
        pdu.data[PDU_FLAGS_OFFSET] |= PDU_ANOTHER_ANSWER;
    return seal_fragment(&c->seal, pdu.data, pdu.size, &c->client.output);
}

static int dismiss_follower(struct remote_connection *c)
{
    const struct private_FollowJournal nothing = {.quorate = c->follower.has_quorum};
    _cleanup_(buffer_fini) struct buffer stub = {0};
    const int r = ndr_encode(&private_op_FollowJournal, RPC_OUT, &nothing, &stub);

    return r < 0 ? r : send_to_follower(c, &stub, true);
}

/* The answer is the call's last one if the next may exceed its credit, or the client does not keep
 * up. */
static int answer_follower(struct followers *all, struct remote_connection *c)
{
    struct follower *f = &c->follower;

    f->credit -= MIN(f->credit, all->answer.size + PDU_MAX_PROTECTION);
    f->has_quorum = all->has_quorum;
    const bool is_last = f->credit < SHARED_MAX_BYTES || c->client.output.size > 0;
    if (!is_last)
        follower_insert(f, &all->waiting);
    return send_to_follower(c, &all->answer, is_last);
}

static int on_delivery_round(sd_event_source *source, void *userdata)
{
    struct remote *remote = userdata;
    struct followers *all = &remote->followers;

    for (unsigned i = 0; all->due && i < FOLLOWERS_PER_ROUND; i++) {
        struct remote_connection *c = container_of(all->due, struct remote_connection, follower);

        follower_unlink(&c->follower);
        if ((all->answer.size > 0 ? answer_follower(all, c) : dismiss_follower(c)) < 0)
            c->state = REMOTE_ENDED;
        c->resume(c);
    }
    if (all->due) {
        stream_set_serve(&remote->streams); /* the loop prefers this source while it is enabled */
        return 0;
    }
    sd_event_source_set_enabled(source, SD_EVENT_OFF);
    buffer_fini(&all->answer);
    if (all->state == SHARED_DELIVERING)
        shared_call_continue(remote);
    return 0;
}

static void followers_deliver(struct followers *all)
{
    while (all->waiting) {
        struct follower *f = all->waiting;

        follower_unlink(f);
        follower_insert(f, &all->due);
    }
    sd_event_source_set_enabled(all->delivery, SD_EVENT_ON);
}

int followers_init(struct remote *remote)
{
    struct followers *all = &remote->followers;
    const int r = sd_event_add_defer(remote->loop, &all->delivery, on_delivery_round, remote);

    all->deliver = followers_deliver;
    return MIN(r, 0);
}

void followers_fini(struct remote *remote)
{
    struct followers *all = &remote->followers;

    stream_close(&all->service);
    remote_association_leave(remote->associations, all->association);
    sd_event_source_disable_unref(all->delivery);
    buffer_fini(&all->answer);
}
