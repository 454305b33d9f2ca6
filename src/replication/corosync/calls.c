/* SPDX-License-Identifier: MIT */
#include "replication/corosync/calls.h"

#include <errno.h>
#include <string.h>
#include <sys/random.h>

#include "base/error.h"
#include "base/macro.h"
#include "replication/corosync/group.h"

#define CALL_TIMEOUT_USEC 10000000u
#define ACCURACY_USEC 100000u
#define MAX_WAITING 256

struct calls {
    struct calls_options options;
    uint32_t self;
    uint32_t members[GROUP_MAX_NODES];
    size_t member_count;
    uint32_t last_token; /* initially random, so that answers to an earlier run match no call */
    struct replication_call *first, **end; /* the oldest first */
    size_t waiting;
    sd_event_source *timeout; /* time limit of the oldest call */
};

/* ---- questions of this node ---- */

static void calls_finish(struct calls *c, struct replication_call **at, uint32_t code,
                         const void *answer, size_t size)
{
    struct replication_call *q = *at;
    *at = q->next;
    if (!q->next)
        c->end = at;
    c->waiting--;
    q->answered(q, code, answer, size);
}

static void set_call_timeout(struct calls *c)
{
    if (c->first)
        sd_event_source_set_time(c->timeout, c->first->end_usec);
    sd_event_source_set_enabled(c->timeout, c->first ? SD_EVENT_ONESHOT : SD_EVENT_OFF);
}

static int on_call_timeout(sd_event_source *, uint64_t usec, void *context)
{
    struct calls *c = context;
    while (c->first && c->first->end_usec <= usec)
        calls_finish(c, &c->first, ERR_TIMEOUT, NULL, 0);
    set_call_timeout(c);
    return 0;
}

uint32_t calls_ask(struct calls *c, uint32_t node, const void *question, size_t size,
                   struct replication_call *q)
{
    struct buffer message = {0};
    uint64_t now;
    if (!group_lists_node(c->members, c->member_count, node))
        return ERR_HOST_NODE_NOT_AVAILABLE;
    if (size > REPLICATION_CALL_MAX || c->waiting == MAX_WAITING)
        return ERR_NOT_ENOUGH_QUOTA;
    sd_event_now(c->options.loop, CLOCK_MONOTONIC, &now);
    q->node = node;
    q->token = ++c->last_token;
    q->end_usec = now + CALL_TIMEOUT_USEC;
    q->next = NULL;
    buffer_append_u32(&message, c->options.question_type);
    buffer_append_u32(&message, node);
    buffer_append_u32(&message, q->token);
    buffer_append(&message, question, size);
    if (buffer_failed(&message)) {
        buffer_fini(&message);
        return ERR_NOT_ENOUGH_MEMORY;
    }
    *c->end = q;
    c->end = &q->next;
    c->waiting++;
    set_call_timeout(c);
    c->options.send(c->options.context, &message);
    return ERR_SUCCESS;
}

uint64_t calls_oldest_usec(const struct calls *c, uint32_t node)
{
    uint64_t now;
    sd_event_now(c->options.loop, CLOCK_MONOTONIC, &now);
    for (const struct replication_call *q = c->first; q; q = q->next)
        if (q->node == node)
            return now + CALL_TIMEOUT_USEC - q->end_usec;
    return 0;
}

static void take_call_answer(struct calls *c, uint32_t node, struct reader *in)
{
    const uint32_t token = reader_u32(in), code = reader_u32(in);
    struct replication_call **at = &c->first;
    while (*at && ((*at)->token != token || (*at)->node != node))
        at = &(*at)->next;
    if (*at && !in->failed)
        calls_finish(c, at, code, in->data + in->at, reader_left(in));
    set_call_timeout(c);
}

/* ---- questions of other nodes; a number is the node and its token ---- */

void calls_reply(struct calls *c, uint64_t number, uint32_t code, const void *answer, size_t size)
{
    struct buffer message = {0};
    if (size > REPLICATION_CALL_MAX) {
        code = ERR_NOT_ENOUGH_QUOTA;
        size = 0;
    }
    buffer_append_u32(&message, c->options.answer_type);
    buffer_append_u32(&message, (uint32_t)(number >> 32));
    buffer_append_u32(&message, (uint32_t)number);
    buffer_append_u32(&message, code);
    buffer_append(&message, answer, size);
    if (!buffer_failed(&message)) /* otherwise the question times out */
        c->options.send(c->options.context, &message);
    buffer_fini(&message);
}

bool calls_receive(struct calls *c, uint32_t node, const void *message, size_t size)
{
    struct reader in = reader_over(message, size);
    const uint32_t type = reader_u32(&in);
    if (type != c->options.question_type && type != c->options.answer_type)
        return false;
    if (reader_u32(&in) != c->self || in.failed)
        return true;
    if (type == c->options.answer_type) {
        take_call_answer(c, node, &in);
        return true;
    }
    const uint64_t number = (uint64_t)node << 32 | reader_u32(&in);
    if (!in.failed)
        c->options.host->serve(c->options.host->context, number, in.data + in.at, reader_left(&in));
    return true;
}

/* ---- beginning and end ---- */

void calls_members(struct calls *c, uint32_t self, const uint32_t *nodes, size_t count)
{
    c->self = self;
    c->member_count = MIN(count, (size_t)GROUP_MAX_NODES);
    memcpy(c->members, nodes, c->member_count * sizeof(*nodes));
    for (struct replication_call **at = &c->first; *at;)
        if (group_lists_node(c->members, c->member_count, (*at)->node))
            at = &(*at)->next;
        else
            calls_finish(c, at, ERR_HOST_NODE_NOT_AVAILABLE, NULL, 0);
    set_call_timeout(c);
}

int calls_create(const struct calls_options *options, struct calls **ret)
{
    struct calls *c = calloc(1, sizeof(*c));
    if (!c)
        return -ENOMEM;
    c->options = *options;
    c->end = &c->first;
    int r = getrandom(&c->last_token, sizeof(c->last_token), 0) == sizeof(c->last_token) ? 0 : -EIO;
    if (r == 0)
        r = sd_event_add_time(options->loop, &c->timeout, CLOCK_MONOTONIC, 0, ACCURACY_USEC,
                              on_call_timeout, c);
    if (r >= 0)
        r = sd_event_source_set_enabled(c->timeout, SD_EVENT_OFF);
    if (r < 0) {
        calls_destroy(c);
        return r;
    }
    *ret = c;
    return 0;
}

void calls_destroy(struct calls *c)
{
    if (!c)
        return;
    c->member_count = 0; /* callbacks cannot start new calls */
    while (c->first)
        calls_finish(c, &c->first, ERR_CLUSTER_NODE_SHUTTING_DOWN, NULL, 0);
    sd_event_source_disable_unref(c->timeout);
    free(c);
}
