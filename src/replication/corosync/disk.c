/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <sys/random.h>

#include "journal/entries.h"
#include "replication/corosync/internal.h"

/* ---- writing ---- */

int corosync_write(struct journal *j, uint64_t apply, const struct replica_write *w)
{
    struct journal_write out = {.apply = apply, .sync = w != NULL};
    _cleanup_(buffer_fini) struct buffer heads = {0};
    _cleanup_free_ struct journal_entry *entries = NULL;
    if (w) {
        out.promised = w->promised;
        out.followed = w->followed;
        out.cut = w->cut;
        for (const struct entry *e = w->entries; e; e = e->next)
            out.entry_count++;
        entries = calloc(out.entry_count + 1, sizeof(*entries));
        if (!entries)
            return -ENOMEM;
        size_t i = 0;
        for (const struct entry *e = w->entries; e; e = e->next, i++) {
            size_t before = heads.size;
            if (head_encode(&e->head, &heads) < 0)
                return -ENOMEM;
            entries[i] = (struct journal_entry){.number = e->number,
                                                .head_size = heads.size - before,
                                                .batch = e->batch.data,
                                                .batch_size = e->batch.size};
        }
        const uint8_t *head = heads.data;
        for (i = 0; i < out.entry_count; i++) {
            entries[i].head = head;
            head += entries[i].head_size;
        }
        out.entries = entries;
    }
    return journal_write(j, &out);
}

/* A disk that has only the reserve left counts as full: the node would soon interrupt the others
 * again. */
int corosync_test_disk(struct journal *j)
{
    int r = journal_test_disk(j);
    return r == 0 && journal_room(j) == JOURNAL_DISK_IS_FULL ? -ENOSPC : r;
}

/* ---- reading ---- */

struct tail_entries {
    struct entry *first, **end;
};

static int load_tail_entry(void *context, uint64_t number, const void *head, size_t head_size,
                           const void *batch, size_t batch_size)
{
    struct tail_entries *tail = context;
    struct entry *e = calloc(1, sizeof(*e));
    if (!e)
        return -ENOMEM;
    *tail->end = e;
    tail->end = &e->next;
    e->number = number;
    int r = head_decode(head, head_size, &e->head);
    return r < 0 ? r : buffer_append(&e->batch, batch, batch_size);
}

int corosync_read_disk(struct journal *j, struct replica_disk *ret)
{
    struct journal_place place = {0};
    int r = journal_get_place(j, &place);
    if (r < 0)
        return r;
    *ret = (struct replica_disk){.journal = place.journal,
                                 .history = place.history,
                                 .promised = place.promised,
                                 .followed = place.followed,
                                 .published = place.applied,
                                 .revision = journal_last_revision(j)};
    struct tail_entries tail = {.end = &tail.first};
    if (place.applied_head.size > 0)
        r = head_decode(place.applied_head.data, place.applied_head.size, &ret->head);
    if (r == 0)
        r = journal_read_tail(j, load_tail_entry, &tail);
    journal_place_fini(&place);
    if (r < 0)
        entries_free(tail.first);
    else
        ret->pending = tail.first;
    return r;
}

/* ---- recovery ---- */

int corosync_begin_history(struct journal *j, uint32_t self, uint64_t promised, uint64_t replaced)
{
    struct journal_place place = {0};
    _cleanup_(buffer_fini) struct buffer head = {0};
    uint64_t history = 0;
    int r = journal_get_place(j, &place);
    if (r == 0 && getrandom(&history, sizeof(history), 0) != sizeof(history))
        r = -EIO;
    if (r < 0)
        return r;
    const uint64_t family = (replaced ? replaced : place.history) & HISTORY_FAMILY;
    const uint64_t number = place.last + 1,
                   epoch = replica_epoch_after(MAX(place.promised, promised));
    const struct entry_head h = {
        .epoch = epoch,
        .format = REPLICATION_FORMAT,
        .voters = {
            .since = number,
            .count = 1,
            .items = {{.node = self, .format = REPLICATION_FORMAT, .journal = place.journal}}}};
    r = head_encode(&h, &head);
    const struct journal_entry entry = {
        .number = number, .head = head.data, .head_size = head.size, .batch = "", .batch_size = 0};
    const struct journal_write w = {.entries = &entry,
                                    .entry_count = 1,
                                    .promised = epoch,
                                    .followed = epoch,
                                    .history = (history & ~HISTORY_FAMILY) | family,
                                    .sync = true};
    journal_place_fini(&place);
    return r < 0 ? r : journal_write(j, &w);
}
