/* SPDX-License-Identifier: MIT */
#include "replication/corosync/copy.h"

#include <errno.h>
#include <string.h>
#include <zstd.h>

#include "base/log.h"
#include "base/macro.h"
#include "journal/entries.h"

#define PART_SIZE (256u << 10)
#define MAX_RAW_SIZE (64u << 20) /* a part has at least one change or row, however large */
#define LEVEL 1                  /* the fastest level of compression */
#define MAX_PARTS_AHEAD 16       /* sent parts that the node has not stored yet */

struct copy_wish {
    uint32_t node, number;
    uint64_t after, revision;
};

struct copy {
    struct channel *channel;
    char *journal_path;
    uint32_t message_type;
    void (*damaged)(void *context);
    void *context;
    struct worker *worker;
    struct worker_job job;
    bool is_reading;
    struct copy_wish wishes[GROUP_MAX_NODES]; /* the first is being served */
    size_t wish_count;
    unsigned parts_ahead;
    /* The worker owns these fields while it reads. */
    struct journal_copy *source;
    struct copy_wish source_wish;
    struct buffer raw, part; /* a part before and after compression */
    int result;
    bool is_stale; /* the part that is being read is no longer wanted */
};

/* Compresses a part. All nodes receive it, and Corosync's work for that costs more than the
 * compression. */
static int compress_part(const struct buffer *raw, struct buffer *part)
{
    const size_t room = ZSTD_compressBound(raw->size);
    buffer_append_u32(part, (uint32_t)raw->size);
    if (buffer_reserve(part, room) < 0)
        return -ENOMEM;
    const size_t size = ZSTD_compress(part->data + part->size, room, raw->data, raw->size, LEVEL);
    if (ZSTD_isError(size))
        return -ENOMEM;
    part->size += size;
    return 0;
}

int copy_expand(const void *part, size_t size, struct buffer *ret)
{
    struct reader in = reader_over(part, size);
    const uint32_t raw_size = reader_u32(&in);
    if (in.failed || raw_size == 0 || raw_size > MAX_RAW_SIZE ||
        ZSTD_getFrameContentSize(in.data + in.at, reader_left(&in)) != raw_size)
        return -EBADMSG;
    if (buffer_reserve(ret, raw_size) < 0)
        return -ENOMEM;
    const size_t found =
        ZSTD_decompress(ret->data + ret->size, raw_size, in.data + in.at, reader_left(&in));
    if (ZSTD_isError(found) || found != raw_size)
        return -EBADMSG;
    ret->size += found;
    return 0;
}

static void read_copy_part(struct worker_job *job)
{
    struct copy *c = container_of(job, struct copy, job);
    c->result = c->source ? 0
                          : journal_copy_open(c->journal_path, c->source_wish.after,
                                              c->source_wish.revision, &c->source);
    buffer_clear(&c->raw);
    if (c->result == 0)
        c->result = journal_copy_next(c->source, PART_SIZE, &c->raw);
    if (c->result == 0 && c->raw.size > 0)
        c->result = compress_part(&c->raw, &c->part);
}

static void close_copy_source(struct copy *c)
{
    journal_copy_close(TAKE_PTR(c->source));
    buffer_clear(&c->part);
    c->parts_ahead = 0;
}

static void start_next_copy(struct copy *c)
{
    close_copy_source(c);
    if (c->wish_count == 0)
        return;
    c->wish_count--;
    memmove(c->wishes, c->wishes + 1, c->wish_count * sizeof(*c->wishes));
}

void copy_step(struct copy *c)
{
    if (c->is_reading || c->wish_count == 0 || c->parts_ahead >= MAX_PARTS_AHEAD ||
        channel_has_bulk(c->channel))
        return;
    c->source_wish = c->wishes[0];
    c->is_reading = true;
    c->is_stale = false;
    buffer_clear(&c->part);
    buffer_append_u32(&c->part, c->message_type);
    buffer_append_u32(&c->part, c->source_wish.node);
    buffer_append_u32(&c->part, c->source_wish.number);
    worker_submit(c->worker, &c->job);
}

static void on_copy_part_read(struct worker_job *job)
{
    struct copy *c = container_of(job, struct copy, job);
    c->is_reading = false;
    if (c->is_stale) {
        close_copy_source(c);
    } else if (c->result < 0) {
        log_error("copy_failed error=%s", log_quote(strerror(-c->result)));
        start_next_copy(c); /* the receiver asks again when the members change */
        if (c->result == -EUCLEAN)
            c->damaged(c->context);
    } else if (c->raw.size == 0) {
        start_next_copy(c);
    } else {
        c->parts_ahead++;
        channel_send(c->channel, &c->part, true);
        c->part = (struct buffer){0};
    }
    copy_step(c);
}

/* Abandons the current copy. */
static void abandon_copy(struct copy *c)
{
    c->is_stale = true;
    if (!c->is_reading)
        close_copy_source(c);
}

void copy_ask(struct copy *c, uint32_t node, uint32_t number, uint64_t after, uint64_t revision)
{
    size_t i = 0;
    while (i < c->wish_count && c->wishes[i].node != node)
        i++;
    if (i == GROUP_MAX_NODES)
        return;
    if (i == 0)
        abandon_copy(c);
    c->wish_count = MAX(c->wish_count, i + 1);
    c->wishes[i] =
        (struct copy_wish){.node = node, .number = number, .after = after, .revision = revision};
    copy_step(c);
}

void copy_taken(struct copy *c, uint32_t node)
{
    if (c->wish_count == 0 || c->wishes[0].node != node || c->parts_ahead == 0)
        return;
    c->parts_ahead--;
    copy_step(c);
}

void copy_stop(struct copy *c)
{
    c->wish_count = 0;
    abandon_copy(c);
}

int copy_create(sd_event *loop, const char *journal_path, struct channel *channel,
                uint32_t message_type, void (*damaged)(void *context), void *context,
                struct copy **ret)
{
    struct copy *c = calloc(1, sizeof(*c));
    if (!c)
        return -ENOMEM;
    c->channel = channel;
    c->message_type = message_type;
    c->damaged = damaged;
    c->context = context;
    c->job = (struct worker_job){.run = read_copy_part, .done = on_copy_part_read};
    c->journal_path = strdup(journal_path);
    int r = c->journal_path ? worker_create(loop, "copier", 1, &c->worker) : -ENOMEM;
    if (r < 0) {
        copy_destroy(c);
        return r;
    }
    *ret = c;
    return 0;
}

void copy_destroy(struct copy *c)
{
    if (!c)
        return;
    c->wish_count = 0;
    c->is_stale = true;
    worker_destroy(c->worker);
    close_copy_source(c);
    buffer_fini(&c->part);
    buffer_fini(&c->raw);
    free(c->journal_path);
    free(c);
}
