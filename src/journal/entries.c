/* SPDX-License-Identifier: MIT */
#include "journal/entries.h"

#include <errno.h>
#include <inttypes.h>

#include "journal/internal.h"

void journal_place_fini(struct journal_place *p)
{
    buffer_fini(&p->applied_head);
}

int journal_get_place(struct journal *j, struct journal_place *ret)
{
    _cleanup_(journal_place_fini) struct journal_place p = {0};

    const int began = journal_begin_snapshot(j);
    int r = began < 0 ? began : journal_run_number(j, STATEMENT_GET_JOURNAL, &p.journal);
    if (r == 0)
        r = journal_run_number(j, STATEMENT_GET_HISTORY, &p.history);
    if (r == 0)
        r = journal_run_number(j, STATEMENT_GET_PROMISED, &p.promised);
    if (r == 0)
        r = journal_run_number(j, STATEMENT_GET_FOLLOWED, &p.followed);
    if (r == 0)
        r = journal_run_number(j, STATEMENT_GET_APPLIED, &p.applied);
    if (r == 0)
        r = journal_run_bytes(j, STATEMENT_GET_APPLIED_HEAD, &p.applied_head);
    if (r == 0)
        r = journal_run_number(j, STATEMENT_LAST_ENTRY, &p.last);
    journal_end_snapshot(j, began);
    if (r < 0)
        return r;
    *ret = p;
    p.applied_head = (struct buffer){0};
    return 0;
}

/* Returns the current row of READ_TAIL, which is valid until the next one, and must be the entry
 * with this number. */
static int read_tail_entry(struct journal *j, sqlite3_stmt *s, uint64_t number,
                           struct journal_entry *ret)
{
    *ret = (struct journal_entry){
        .number = (uint64_t)sqlite3_column_int64(s, 0),
        .head = sqlite3_column_blob(s, 1),
        .head_size = (size_t)sqlite3_column_bytes(s, 1),
        .batch = sqlite3_column_blob(s, 2),
        .batch_size = (size_t)sqlite3_column_bytes(s, 2),
    };
    if ((!ret->head && ret->head_size > 0) || (!ret->batch && ret->batch_size > 0))
        return -ENOMEM;
    return ret->number == number && journal_has_checksum(s, 3, journal_checksum_entry(ret))
               ? 0
               : journal_note_damage(j, "entry %" PRIu64 " is corrupt", number);
}

int journal_read_tail(struct journal *j,
                      int (*each)(void *context, uint64_t number, const void *head,
                                  size_t head_size, const void *batch, size_t batch_size),
                      void *context)
{
    sqlite3_stmt *s = j->statements[STATEMENT_READ_TAIL];
    struct journal_entry e;
    uint64_t number = 0;
    int result = SQLITE_DONE;

    const int began = journal_begin_snapshot(j);
    int r = began < 0 ? began : journal_run_number(j, STATEMENT_GET_APPLIED, &number);
    if (r == 0)
        r = journal_bind_number(j, STATEMENT_READ_TAIL, 1, INT64_MAX);
    while (r == 0 && (result = sqlite3_step(s)) == SQLITE_ROW) {
        r = read_tail_entry(j, s, ++number, &e);
        if (r == 0 && each)
            r = each(context, e.number, e.head, e.head_size, e.batch, e.batch_size);
    }
    if (r == 0)
        r = journal_errno(j->db, result);
    sqlite3_reset(s);
    journal_end_snapshot(j, began);
    return r;
}

int journal_run_with(struct journal *j, enum statement s, uint64_t number)
{
    int r = journal_bind_number(j, s, 1, number);
    return r < 0 ? r : journal_run(j, s);
}

int journal_set_applied(struct journal *j, uint64_t number, const void *head, size_t head_size)
{
    int r = journal_run_with(j, STATEMENT_SET_APPLIED, number);
    if (r == 0) /* an empty head must not become NULL */
        r = journal_bind_bytes(j, STATEMENT_SET_APPLIED_HEAD, 1, head ? head : "", head_size);
    if (r == 0)
        r = journal_run(j, STATEMENT_SET_APPLIED_HEAD);
    if (r < 0 || number <= JOURNAL_KEEP_DELETED)
        return r;
    r = journal_unseal_deleted(j, number - JOURNAL_KEEP_DELETED);
    return r < 0 ? r : journal_run_with(j, STATEMENT_FORGET_DELETED, number - JOURNAL_KEEP_DELETED);
}

static int apply_entry(struct journal *j, const struct journal_entry *e, struct journal_span *span)
{
    _cleanup_(journal_batch_fini) struct journal_batch b = {0};

    int r = e->batch_size > 0 ? journal_batch_decode(e->batch, e->batch_size, &b) : 0;
    if (r < 0)
        return r;
    if (b.changes.size > 0 && span->last > 0 && b.first_revision != span->last + 1)
        return -EBADMSG;
    r = journal_store(j, &b, e->number, span);
    return r < 0 ? r : journal_set_applied(j, e->number, e->head, e->head_size);
}

static int apply_tail(struct journal *j, uint64_t up_to, struct journal_span *span)
{
    sqlite3_stmt *s = j->statements[STATEMENT_READ_TAIL];
    struct journal_entry e;
    uint64_t applied = 0;
    int result = SQLITE_DONE;

    int r = journal_run_number(j, STATEMENT_GET_APPLIED, &applied);
    if (r < 0 || up_to <= applied)
        return r;
    r = journal_bind_number(j, STATEMENT_READ_TAIL, 1, up_to);
    while (r == 0 && (result = sqlite3_step(s)) == SQLITE_ROW) {
        r = read_tail_entry(j, s, ++applied, &e);
        if (r == 0)
            r = apply_entry(j, &e, span);
    }
    if (r == 0)
        r = journal_errno(j->db, result);
    sqlite3_reset(s);
    if (r == 0 && applied != up_to)
        r = -EINVAL;
    return r < 0 ? r : journal_run_with(j, STATEMENT_DROP_TAIL, up_to);
}

static int append_entries(struct journal *j, const struct journal_entry *entries, size_t count)
{
    uint64_t last = 0;

    int r = count > 0 ? journal_run_number(j, STATEMENT_LAST_ENTRY, &last) : 0;
    for (size_t i = 0; r == 0 && i < count; i++) {
        const struct journal_entry *e = &entries[i];
        if (e->number != ++last)
            return -EINVAL;
        r = journal_bind_number(j, STATEMENT_ADD_TAIL, 1, e->number);
        if (r == 0)
            r = journal_bind_bytes(j, STATEMENT_ADD_TAIL, 2, e->head ? e->head : "", e->head_size);
        if (r == 0)
            r = journal_bind_bytes(j, STATEMENT_ADD_TAIL, 3, e->batch ? e->batch : "",
                                   e->batch_size);
        if (r == 0)
            r = journal_bind_number(j, STATEMENT_ADD_TAIL, 4, journal_checksum_entry(e));
        if (r == 0)
            r = journal_run(j, STATEMENT_ADD_TAIL);
    }
    return r;
}

static int journal_write_entries(struct journal *j, const void *what, struct journal_span *span)
{
    const struct journal_write *w = what;

    int r = apply_tail(j, w->apply, span);
    if (r == 0 && w->cut)
        r = journal_run_with(j, STATEMENT_DROP_TAIL, INT64_MAX);
    if (r == 0)
        r = append_entries(j, w->entries, w->entry_count);
    if (r == 0 && w->promised > 0)
        r = journal_run_with(j, STATEMENT_SET_PROMISED, w->promised);
    if (r == 0 && w->followed > 0)
        r = journal_run_with(j, STATEMENT_SET_FOLLOWED, w->followed);
    if (r == 0 && w->history > 0)
        r = journal_run_with(j, STATEMENT_SET_HISTORY, w->history);
    return r < 0 ? r : journal_seal_place(j);
}

int journal_write(struct journal *j, const struct journal_write *w)
{
    PRE(!j->options.read_only);
    PRE(w->sync || (!w->cut && w->entry_count == 0 && !w->promised && !w->followed && !w->history));

    return journal_transact(j, w->sync, journal_write_entries, w);
}

/* SQLite does not write an unchanged value. A promise of a later epoch does no harm, so it is the
 * test. */
int journal_test_disk(struct journal *j)
{
    uint64_t promised = 0;
    int r = journal_make_room(j);
    if (r == 0)
        r = journal_run_number(j, STATEMENT_GET_PROMISED, &promised);
    const struct journal_write test = {.promised = promised + 1, .sync = true};
    return r < 0 ? r : journal_write(j, &test);
}
