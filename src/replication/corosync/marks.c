/* SPDX-License-Identifier: MIT */
#include <string.h>

#include "base/log.h"
#include "replication/corosync/internal.h"

/* Reads the changes by which nodes compare their journals. A change has its time in nanoseconds, so
 * two that were made apart differ. One that cannot be read proves nothing. */

/* FNV-1a. The result is sent to other nodes, and is never 0. */
static uint64_t checksum_of_change(const uint8_t *data, size_t size)
{
    uint64_t sum = UINT64_C(0xcbf29ce484222325);
    for (size_t i = 0; i < size; i++)
        sum = (sum ^ data[i]) * UINT64_C(0x100000001b3);
    return sum ? sum : 1;
}

static struct change_mark mark_of_change(const uint8_t *data)
{
    return (struct change_mark){.revision = change_peek_revision(data),
                                .checksum = checksum_of_change(data, change_size(data))};
}

/* Reads the first change from this revision on. */
static struct change_mark read_change_mark(struct journal *j, uint64_t from, uint64_t *ret_ns)
{
    _cleanup_(buffer_fini) struct buffer change = {0};
    size_t count = 0;
    if (journal_read(j, from, 1, &change, &count) < 0 || count == 0)
        return (struct change_mark){0};
    if (ret_ns)
        *ret_ns = (uint64_t)change_peek_time(change.data);
    return mark_of_change(change.data);
}

/* The node joins again without sending anything, because the others would trust its answer. */
static void withhold_answer(const struct corosync_replication *c, int error)
{
    log_warning("replication_interrupted error=%s", log_quote(strerror(-error)));
    channel_rejoin(c->channel);
}

/* A running job has the writer's journal. On failure, withholds the answer and returns NULL. */
static struct journal *borrow_journal(const struct corosync_replication *c)
{
    const struct journal_options options = {.read_only = true};
    struct journal *j = NULL;
    if (!has_running_job(c))
        return c->options.journal;
    int r = journal_open(c->journal_path, &options, &j, NULL);
    if (r == 0)
        return j;
    withhold_answer(c, r);
    return NULL;
}

static void return_journal(const struct corosync_replication *c, struct journal *j)
{
    if (j != c->options.journal)
        journal_close(j);
}

static struct journal_summary summarize_journal(void *context)
{
    struct corosync_replication *c = context;
    struct journal_summary s = {.applied = c->jobs.last_applied};
    if (s.applied < c->jobs.last_committed) {
        jobs_apply_now(c);
        return s;
    }
    struct journal *j = borrow_journal(c);
    if (!j)
        return s;
    read_change_mark(j, 0, &s.first_ns);
    s.last = read_change_mark(j, journal_last_revision(j), &s.last_ns);
    int r = journal_count_objects(j, OBJECT_REGISTRY, &s.key_count);
    if (r == 0)
        r = journal_count_objects(j, OBJECT_RESOURCE, &s.resource_count);
    if (r < 0 && r != -EUCLEAN) /* damage would last, and has its own repair */
        withhold_answer(c, r);
    return_journal(c, j);
    return s;
}

static uint64_t read_change_checksum(void *context, uint64_t revision)
{
    struct journal *j = borrow_journal(context);
    if (!j)
        return 0;
    const struct change_mark mark = read_change_mark(j, revision, NULL);
    return_journal(context, j);
    return mark.revision == revision ? mark.checksum : 0;
}

static struct change_mark mark_of_entry(const struct entry *e)
{
    _cleanup_(journal_batch_fini) struct journal_batch b = {0};
    if (e->batch.size == 0 || journal_batch_decode(e->batch.data, e->batch.size, &b) < 0 ||
        b.changes.size == 0)
        return (struct change_mark){0};
    const uint8_t *change = b.changes.data;
    while (change_peek_revision(change) < b.last_revision)
        change += change_size(change);
    return mark_of_change(change);
}

const struct replica_reader corosync_reader = {
    .summarize = summarize_journal, .checksum = read_change_checksum, .last_change = mark_of_entry};
