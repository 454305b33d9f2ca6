/* SPDX-License-Identifier: MIT */
#include "replication/message.h"

#include <errno.h>

#define MAX_ENTRIES 1024 /* limit for one FOLLOW, which usually has one or two */
#define FLAG_FORMED 1u
#define FLAG_CAN_LEAD 2u
#define FLAG_MISSES_JOURNAL 4u
#define FLAG_SAYS_HELLO 8u
#define FLAG_HAS_SERVED 16u
#define FLAG_HAS_YIELDED 32u
#define FLAG_KEEPS_LEADER 64u

void entries_free(struct entry *e)
{
    while (e) {
        struct entry *next = e->next;
        buffer_fini(&e->batch);
        free(e);
        e = next;
    }
}

void message_fini(struct message *m)
{
    entries_free(TAKE_PTR(m->entries));
}

static void encode_voters(struct buffer *out, const struct voters *v)
{
    buffer_append_u64(out, v->since);
    buffer_append_u32(out, (uint32_t)v->count);
    for (size_t i = 0; i < v->count; i++) {
        buffer_append_u32(out, v->items[i].node);
        buffer_append_u32(out, v->items[i].format);
        buffer_append_u64(out, v->items[i].journal);
    }
}

static void decode_voters(struct reader *r, struct voters *ret)
{
    ret->since = reader_u64(r);
    uint32_t count = reader_u32(r);
    if (count > MAX_VOTERS)
        r->failed = true;
    for (uint32_t i = 0; i < count && !r->failed; i++) {
        struct voter *v = &ret->items[ret->count++];
        v->node = reader_u32(r);
        v->format = reader_u32(r);
        v->journal = reader_u64(r);
    }
}

int head_encode(const struct entry_head *h, struct buffer *out)
{
    buffer_append_u64(out, h->epoch);
    buffer_append_u32(out, h->format);
    encode_voters(out, &h->voters);
    return buffer_failed(out) ? -ENOMEM : 0;
}

static void decode_entry_head(struct reader *r, struct entry_head *ret)
{
    ret->epoch = reader_u64(r);
    ret->format = reader_u32(r);
    decode_voters(r, &ret->voters);
}

int head_decode(const void *data, size_t size, struct entry_head *ret)
{
    struct reader r = reader_over(data, size);
    *ret = (struct entry_head){0};
    decode_entry_head(&r, ret);
    return r.failed ? -EBADMSG : 0;
}

static void encode_entries(struct buffer *out, const struct entry *first)
{
    uint32_t count = 0;
    for (const struct entry *e = first; e; e = e->next)
        count++;
    buffer_append_u32(out, count);
    for (const struct entry *e = first; e; e = e->next) {
        head_encode(&e->head, out);
        buffer_append_u64(out, e->batch.size);
        buffer_append(out, e->batch.data, e->batch.size);
    }
}

/* Reads entries, and numbers them from `number` + 1 on. */
static int decode_entries(struct reader *r, uint64_t number, struct entry **ret)
{
    uint32_t count = reader_u32(r);
    if (count > MAX_ENTRIES)
        return -EBADMSG;
    for (; count > 0; count--) {
        struct entry *e = calloc(1, sizeof(*e));
        if (!e)
            return -ENOMEM;
        *ret = e;
        ret = &e->next;
        e->number = ++number;
        decode_entry_head(r, &e->head);
        uint64_t size = reader_u64(r);
        const void *batch = size <= reader_left(r) ? reader_bytes(r, (size_t)size) : NULL;
        if (!batch && size > 0)
            return -EBADMSG;
        if (buffer_append(&e->batch, batch, (size_t)size) < 0)
            return -ENOMEM;
    }
    return 0;
}

static void encode_summary(struct buffer *out, const struct journal_summary *s)
{
    buffer_append_u64(out, s->applied);
    buffer_append_u64(out, s->last.revision);
    buffer_append_u64(out, s->last.checksum);
    buffer_append_u64(out, s->first_ns);
    buffer_append_u64(out, s->last_ns);
    buffer_append_u64(out, s->key_count);
    buffer_append_u64(out, s->resource_count);
}

static void decode_summary(struct reader *r, struct journal_summary *ret)
{
    ret->applied = reader_u64(r);
    ret->last.revision = reader_u64(r);
    ret->last.checksum = reader_u64(r);
    ret->first_ns = reader_u64(r);
    ret->last_ns = reader_u64(r);
    ret->key_count = reader_u64(r);
    ret->resource_count = reader_u64(r);
}

int message_encode(const struct message *m, struct buffer *out)
{
    buffer_append_u32(out, (uint32_t)m->type);
    buffer_append_u64(out, m->epoch);
    buffer_append_u64(out, m->number);
    buffer_append_u64(out, m->followed);
    buffer_append_u32(out, m->format);
    if (m->type == MESSAGE_STATE || m->type == MESSAGE_HELLO) {
        buffer_append_u64(out, m->journal);
        buffer_append_u64(out, m->history);
        buffer_append_u64(out, m->revision);
        buffer_append_u32(out, (m->formed ? FLAG_FORMED : 0) | (m->can_lead ? FLAG_CAN_LEAD : 0) |
                                   (m->misses_journal ? FLAG_MISSES_JOURNAL : 0) |
                                   (m->says_hello ? FLAG_SAYS_HELLO : 0) |
                                   (m->has_served ? FLAG_HAS_SERVED : 0) |
                                   (m->has_yielded ? FLAG_HAS_YIELDED : 0) |
                                   (m->keeps_leader ? FLAG_KEEPS_LEADER : 0));
        encode_voters(out, &m->voters);
    }
    if (m->type == MESSAGE_HELLO)
        encode_summary(out, &m->summary);
    if (m->type == MESSAGE_HELLO && m->release.own) {
        buffer_append_u32(out, m->release.own);
        buffer_append_u32(out, m->release.oldest);
    }
    if (m->type == MESSAGE_FOLLOW || m->type == MESSAGE_ENTRY)
        encode_entries(out, m->entries);
    return buffer_failed(out) ? -ENOMEM : 0;
}

int message_decode(const void *data, size_t size, struct message *ret)
{
    struct reader r = reader_over(data, size);
    struct message m = {.type = (enum message_type)reader_u32(&r)};
    int e = 0;
    m.epoch = reader_u64(&r);
    m.number = reader_u64(&r);
    m.followed = reader_u64(&r);
    m.format = reader_u32(&r);
    if (m.type == MESSAGE_STATE || m.type == MESSAGE_HELLO) {
        m.journal = reader_u64(&r);
        m.history = reader_u64(&r);
        m.revision = reader_u64(&r);
        uint32_t flags = reader_u32(&r);
        m.formed = flags & FLAG_FORMED;
        m.can_lead = flags & FLAG_CAN_LEAD;
        m.misses_journal = flags & FLAG_MISSES_JOURNAL;
        m.says_hello = flags & FLAG_SAYS_HELLO;
        m.has_served = flags & FLAG_HAS_SERVED;
        m.has_yielded = flags & FLAG_HAS_YIELDED;
        m.keeps_leader = flags & FLAG_KEEPS_LEADER;
        decode_voters(&r, &m.voters);
    }
    if (m.type == MESSAGE_HELLO)
        decode_summary(&r, &m.summary);
    if (m.type == MESSAGE_HELLO && reader_left(&r) > 0) {
        m.release.own = reader_u32(&r);
        m.release.oldest = reader_u32(&r);
    }
    if (m.type == MESSAGE_FOLLOW || m.type == MESSAGE_ENTRY)
        e = decode_entries(&r, m.number, &m.entries);
    if (e == 0 && (r.failed || m.type < MESSAGE_STATE || m.type >= MESSAGE_OTHER))
        e = -EBADMSG;
    if (e < 0) {
        message_fini(&m);
        return e;
    }
    *ret = m;
    return 0;
}
