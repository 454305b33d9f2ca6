/* SPDX-License-Identifier: MIT */
#include "replication/corosync/channel.h"

#include <errno.h>
#include <pthread.h>
#include <string.h>

#include "base/log.h"
#include "base/macro.h"
#include "replication/corosync/backlog.h"

#define GROUP_NAME "clusport"
#define REJOIN_USEC 200000u
#define SEND_AGAIN_USEC 1000u
#define ACCURACY_USEC 100u
#define PART_SIZE (256u << 10)
#define BULK_WINDOW (1u << 20) /* bytes that are on their way at a time */
#define MAX_MESSAGE (256u << 20)

/* Each part begins with a word of these flags. A member that has missed the first part skips the
 * rest, and all members drop incomplete messages when the members change. A receipt (backlog.h) is
 * an empty part that is neither first nor last, so it changes no message. */
enum { PART_FIRST = 1, PART_LAST = 2, PART_BULK = 4 };

struct outgoing {
    struct outgoing *next;
    struct buffer data;
    size_t sent;
};

struct send_queue {
    struct outgoing *first, **end;
    size_t on_way; /* bytes that have left and have not come back */
};

struct incoming {
    bool has_begun;
    struct buffer data;
};

struct channel {
    sd_event *loop;
    const struct group_methods *methods;
    struct channel_events events;
    pthread_mutex_t lock; /* protects the group and the first queue, for channel_send_now() */
    struct group *group;  /* NULL while not joined */
    sd_event_source *readable, *rejoin, *send_again;
    uint32_t self;
    bool is_on, is_lost, has_complained;
    struct send_queue queues[2];                  /* the second is for bulk messages */
    struct incoming incoming[GROUP_MAX_NODES][2]; /* indexed like `senders`, then like `queues` */
    uint32_t senders[GROUP_MAX_NODES];
    size_t sender_count;
    struct backlog backlog;
    bool owes_receipt;
};

/* ---- sending ---- */

static int send_receipt(struct channel *c)
{
    uint32_t word = 0;
    int r =
        c->methods->send(c->group, &(struct iovec){.iov_base = &word, .iov_len = sizeof(word)}, 1);
    c->owes_receipt = r < 0;
    return r;
}

static int send_next_part(struct channel *c, struct send_queue *q, bool is_bulk)
{
    struct outgoing *o = q->first;
    size_t size = MIN(o->data.size - o->sent, (size_t)PART_SIZE);
    uint64_t now = 0;
    sd_event_now(c->loop, CLOCK_MONOTONIC, &now);
    if (!backlog_admit(&c->backlog, q->on_way, size, now))
        return -EAGAIN;
    uint32_t word = (o->sent == 0 ? PART_FIRST : 0) | (is_bulk ? PART_BULK : 0) |
                    (o->sent + size == o->data.size ? PART_LAST : 0);
    word = htole32(word);
    const struct iovec parts[] = {
        {.iov_base = &word, .iov_len = sizeof(word)},
        {.iov_base = size > 0 ? o->data.data + o->sent : NULL, .iov_len = size}};
    int r = c->methods->send(c->group, parts, size > 0 ? 2 : 1);
    if (r < 0)
        return r;
    q->on_way += size;
    o->sent += size;
    if (o->sent < o->data.size)
        return 0;
    q->first = o->next;
    if (!q->first)
        q->end = &q->first;
    buffer_fini(&o->data);
    free(o);
    return 0;
}

static void send_queued_parts(struct channel *c)
{
    int r = 0;
    pthread_mutex_lock(&c->lock);
    if (c->group && !c->is_lost && c->owes_receipt)
        r = send_receipt(c);
    while (r == 0 && c->group && !c->is_lost && c->queues[0].first)
        r = send_next_part(c, &c->queues[0], false);
    while (r == 0 && c->group && !c->is_lost && c->queues[1].first &&
           c->queues[1].on_way < BULK_WINDOW)
        r = send_next_part(c, &c->queues[1], true);
    pthread_mutex_unlock(&c->lock);
    if (r == 0)
        return;
    if (r != -EAGAIN) {
        channel_rejoin(c);
        return;
    }
    sd_event_source_set_time_relative(c->send_again, SEND_AGAIN_USEC);
    sd_event_source_set_enabled(c->send_again, SD_EVENT_ONESHOT);
}

void channel_send(struct channel *c, struct buffer *message, bool is_bulk)
{
    struct send_queue *q = &c->queues[is_bulk];
    struct outgoing *o =
        c->group && !c->is_lost && !buffer_failed(message) ? calloc(1, sizeof(*o)) : NULL;
    if (!o) {
        buffer_fini(message);
        if (c->group)
            channel_rejoin(c); /* the others must not see a gap in the messages */
        return;
    }
    o->data = *message;
    *message = (struct buffer){0};
    pthread_mutex_lock(&c->lock);
    *q->end = o;
    q->end = &o->next;
    pthread_mutex_unlock(&c->lock);
    send_queued_parts(c);
}

bool channel_send_now(struct channel *c, const struct buffer *message)
{
    uint32_t word = htole32(PART_FIRST | PART_LAST);
    const struct iovec parts[] = {{.iov_base = &word, .iov_len = sizeof(word)},
                                  {.iov_base = message->data, .iov_len = message->size}};
    PRE(message->size <= PART_SIZE);
    pthread_mutex_lock(&c->lock);
    bool is_sent = c->group && !c->queues[0].first && c->methods->send(c->group, parts, 2) == 0;
    pthread_mutex_unlock(&c->lock);
    return is_sent;
}

void channel_probe(struct channel *c)
{
    c->owes_receipt = true;
    send_queued_parts(c);
}

bool channel_has_bulk(const struct channel *c)
{
    return c->queues[1].first != NULL;
}

static int on_send_again(sd_event_source *, uint64_t, void *context)
{
    send_queued_parts(context);
    return 0;
}

/* ---- receiving ---- */

static void drop_incomplete(struct channel *c)
{
    for (size_t i = 0; i < c->sender_count; i++)
        for (int bulk = 0; bulk < 2; bulk++) {
            buffer_fini(&c->incoming[i][bulk].data);
            c->incoming[i][bulk] = (struct incoming){0};
        }
    c->sender_count = 0;
}

static void on_channel_members(void *context, const uint32_t *nodes, size_t count,
                               const uint32_t *ended, size_t ended_count)
{
    struct channel *c = context;
    drop_incomplete(c);
    memcpy(c->senders, nodes, count * sizeof(*nodes));
    c->sender_count = count;
    backlog_set_members(&c->backlog, nodes, count);
    c->events.members(c->events.context, nodes, count, ended, ended_count);
}

static void on_channel_ring(void *context, const uint32_t *nodes, size_t count)
{
    struct channel *c = context;
    c->events.ring(c->events.context, nodes, count);
}

static void note_own_part(struct channel *c, size_t size, bool is_bulk)
{
    struct send_queue *q = &c->queues[is_bulk];
    q->on_way -= MIN(q->on_way, size);
    if (!is_bulk)
        return;
    send_queued_parts(c);
    if (!q->first && q->on_way < BULK_WINDOW)
        c->events.drained(c->events.context);
}

static void on_channel_part(void *context, uint32_t node, const void *data, size_t size)
{
    struct channel *c = context;
    uint32_t word;
    size_t place = 0;
    if (size < sizeof(word) || !c->group)
        return;
    memcpy(&word, data, sizeof(word));
    word = le32toh(word);
    const uint8_t *part = (const uint8_t *)data + sizeof(word);
    size -= sizeof(word);
    while (place < c->sender_count && c->senders[place] != node)
        place++;
    if (place == c->sender_count)
        return;
    backlog_note_delivery(&c->backlog, node, size);
    if (backlog_take_receipt(&c->backlog, c->self))
        channel_probe(c);
    if (c->events.delivered)
        c->events.delivered(c->events.context);
    struct incoming *in = &c->incoming[place][word & PART_BULK ? 1 : 0];
    if (word & PART_FIRST) {
        buffer_clear(&in->data);
        in->has_begun = true;
    }
    const bool is_whole = (word & PART_FIRST) && (word & PART_LAST);
    if (is_whole) {
        in->has_begun = false;
        c->events.message(c->events.context, node, part, size);
    } else if (in->has_begun) {
        if (size > MAX_MESSAGE - in->data.size || buffer_append(&in->data, part, size) < 0) {
            channel_rejoin(c);
            return;
        }
        if (word & PART_LAST) {
            struct buffer message = in->data;
            *in = (struct incoming){0};
            c->events.message(c->events.context, node, message.data, message.size);
            buffer_fini(&message);
        }
    }
    if (node == c->self)
        note_own_part(c, size, word & PART_BULK);
}

/* ---- the group ---- */

static void drop_outgoing(struct channel *c)
{
    for (int bulk = 0; bulk < 2; bulk++) {
        struct send_queue *q = &c->queues[bulk];
        while (q->first) {
            struct outgoing *o = q->first;
            q->first = o->next;
            buffer_fini(&o->data);
            free(o);
        }
        q->end = &q->first;
        q->on_way = 0;
    }
}

static void channel_join_later(struct channel *c)
{
    if (!c->is_on)
        return;
    sd_event_source_set_time_relative(c->rejoin, REJOIN_USEC);
    sd_event_source_set_enabled(c->rejoin, SD_EVENT_ONESHOT);
}

/* Leaves the group. It must not be called within a callback of the group. */
static void channel_leave(struct channel *c)
{
    bool was_there = c->group;
    c->readable = sd_event_source_disable_unref(c->readable);
    pthread_mutex_lock(&c->lock);
    c->methods->leave(TAKE_PTR(c->group));
    drop_outgoing(c);
    pthread_mutex_unlock(&c->lock);
    drop_incomplete(c);
    backlog_set_members(&c->backlog, NULL, 0);
    c->is_lost = c->owes_receipt = false;
    if (was_there)
        c->events.members(c->events.context, NULL, 0, NULL, 0);
}

static void on_corosync_lost(void *context)
{
    struct channel *c = context;
    log_warning("corosync_lost consequence=%s",
                log_quote("the service tries again until Corosync answers"));
    c->is_lost = true;
}

void channel_rejoin(struct channel *c)
{
    c->is_lost = true;
    channel_join_later(c);
}

static int on_group_readable(sd_event_source *, int, uint32_t, void *context)
{
    struct channel *c = context;
    c->methods->dispatch(c->group);
    if (c->is_lost) {
        channel_leave(c);
        channel_join_later(c);
    }
    return 0;
}

static void channel_join(struct channel *c)
{
    static const struct group_events events = {.members = on_channel_members,
                                               .ring = on_channel_ring,
                                               .message = on_channel_part,
                                               .lost = on_corosync_lost};
    pthread_mutex_lock(&c->lock);
    int r = c->methods->join(GROUP_NAME, &events, c, &c->group);
    pthread_mutex_unlock(&c->lock);
    if (r == 0) {
        c->self = c->methods->self(c->group);
        c->has_complained = false;
        r = sd_event_add_io(c->loop, &c->readable, c->methods->fd(c->group), EPOLLIN,
                            on_group_readable, c);
    }
    if (r >= 0)
        return;
    if (!c->has_complained && r != -EAGAIN) {
        log_warning("corosync_unavailable error=%s consequence=%s", log_quote(strerror(-r)),
                    log_quote("the service tries again until Corosync answers"));
        c->has_complained = true;
    }
    channel_leave(c);
    channel_join_later(c);
}

static int on_rejoin_timer(sd_event_source *, uint64_t, void *context)
{
    struct channel *c = context;
    channel_leave(c);
    if (c->is_on)
        channel_join(c);
    return 0;
}

void channel_set_on(struct channel *c, bool is_on)
{
    if (c->is_on == is_on)
        return;
    c->is_on = is_on;
    sd_event_source_set_time_relative(c->rejoin, 0);
    sd_event_source_set_enabled(c->rejoin, SD_EVENT_ONESHOT);
}

bool channel_reaches_corosync(const struct channel *c)
{
    return c->is_on && !c->has_complained;
}

uint32_t channel_self(const struct channel *c)
{
    return c->self;
}

int channel_configured(struct channel *c, struct group_node *nodes, size_t max)
{
    return c->group ? c->methods->configured(c->group, nodes, max) : -ENOTCONN;
}

int channel_create(sd_event *loop, const struct group_methods *methods,
                   const struct channel_events *events, struct channel **ret)
{
    struct channel *c = calloc(1, sizeof(*c));
    if (!c)
        return -ENOMEM;
    c->loop = loop;
    c->methods = methods;
    c->events = *events;
    c->is_on = true;
    pthread_mutex_init(&c->lock, NULL);
    drop_outgoing(c); /* makes empty queues */
    int r = sd_event_add_time_relative(loop, &c->rejoin, CLOCK_MONOTONIC, 0, ACCURACY_USEC,
                                       on_rejoin_timer, c);
    if (r >= 0)
        r = sd_event_add_time_relative(loop, &c->send_again, CLOCK_MONOTONIC, 0, ACCURACY_USEC,
                                       on_send_again, c);
    if (r >= 0)
        r = sd_event_source_set_enabled(c->send_again, SD_EVENT_OFF);
    if (r < 0) {
        channel_destroy(c);
        return r;
    }
    *ret = c;
    return 0;
}

void channel_destroy(struct channel *c)
{
    if (!c)
        return;
    sd_event_source_disable_unref(c->readable);
    sd_event_source_disable_unref(c->rejoin);
    sd_event_source_disable_unref(c->send_again);
    c->methods->leave(c->group);
    drop_outgoing(c);
    drop_incomplete(c);
    pthread_mutex_destroy(&c->lock);
    free(c);
}
