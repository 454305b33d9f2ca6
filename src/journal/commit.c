/* SPDX-License-Identifier: MIT */
#include "journal/internal.h"

#include <errno.h>
#include <string.h>

#include "journal/cow_reserve.h"

/* One commit removes up to this number of old changes, plus twice the number that it adds. So the
 * journal shrinks after its limit was lowered, and no commit takes noticeably longer. */
#define MAX_DROP 1024

static int journal_add_changes(struct journal *j, const struct journal_batch *b,
                               struct journal_span *span)
{
    uint64_t revision = b->first_revision;

    for (size_t at = 0; at < b->changes.size; revision++) {
        const uint8_t *record = b->changes.data + at;
        const size_t size = change_size(record);
        PRE(size > 0 && change_peek_revision(record) == revision);

        int r = journal_bind_number(j, STATEMENT_ADD_CHANGE, 1, revision);
        if (r == 0)
            r = journal_bind_number(j, STATEMENT_ADD_CHANGE, 2, size);
        if (r == 0)
            r = journal_bind_bytes(j, STATEMENT_ADD_CHANGE, 3, record, size);
        if (r == 0)
            r = journal_bind_number(j, STATEMENT_ADD_CHANGE, 4,
                                    journal_checksum_bytes(record, size));
        if (r == 0)
            r = journal_run(j, STATEMENT_ADD_CHANGE);
        if (r == 0)
            r = journal_note_time(j, span, record);
        if (r < 0)
            return r;
        at += size;
    }
    PRE(revision == b->last_revision + 1);
    return 0;
}

/* Notes a deleted row, so that journal_copy_open() can report it to a journal that still has it. */
static int journal_note_deleted(struct journal *j, const struct journal_row *row, uint64_t entry)
{
    int r = journal_bind_number(j, STATEMENT_ADD_DELETED, 1, entry);
    if (r == 0)
        r = journal_bind_number(j, STATEMENT_ADD_DELETED, 2, (uint64_t)row->type);
    if (r == 0)
        r = journal_bind_text(j, STATEMENT_ADD_DELETED, 3, row->key);
    if (r == 0)
        r = journal_run(j, STATEMENT_ADD_DELETED);
    if (r == 0 && sqlite3_changes(j->db) > 0)
        j->next_seal.objects +=
            journal_checksum_row((uint64_t)row->type, row->key, strlen(row->key), "", 0, entry);
    return r;
}

static int journal_bind_key(struct journal *j, enum statement s, const struct journal_row *row)
{
    int r = journal_bind_number(j, s, 1, (uint64_t)row->type);
    return r < 0 ? r : journal_bind_text(j, s, 2, row->key);
}

/* Takes the stored version of a row out of the seal. */
static int journal_unseal_row(struct journal *j, const struct journal_row *row)
{
    sqlite3_stmt *s = j->statements[STATEMENT_GET_CHECKSUM];
    int r = journal_bind_key(j, STATEMENT_GET_CHECKSUM, row);
    if (r < 0)
        return r;
    const int result = sqlite3_step(s);
    if (result == SQLITE_ROW)
        j->next_seal.objects -= (uint64_t)sqlite3_column_int64(s, 0);
    r = journal_errno(j->db, result);
    sqlite3_reset(s);
    return r;
}

static int journal_put_row(struct journal *j, const struct journal_row *row, uint64_t entry)
{
    const uint64_t checksum = journal_checksum_row((uint64_t)row->type, row->key, strlen(row->key),
                                                   row->json, strlen(row->json), entry);
    j->next_seal.objects += checksum;
    int r = journal_bind_key(j, STATEMENT_PUT_OBJECT, row);
    if (r == 0)
        r = journal_bind_text(j, STATEMENT_PUT_OBJECT, 3, row->json);
    if (r == 0)
        r = journal_bind_number(j, STATEMENT_PUT_OBJECT, 4, entry);
    if (r == 0)
        r = journal_bind_number(j, STATEMENT_PUT_OBJECT, 5, checksum);
    return r < 0 ? r : journal_run(j, STATEMENT_PUT_OBJECT);
}

static int journal_drop_row(struct journal *j, const struct journal_row *row, uint64_t entry)
{
    int r = journal_bind_key(j, STATEMENT_DROP_OBJECT, row);
    if (r == 0)
        r = journal_run(j, STATEMENT_DROP_OBJECT);
    return r == 0 && entry > 0 && sqlite3_changes(j->db) > 0 ? journal_note_deleted(j, row, entry)
                                                             : r;
}

static int journal_write_objects(struct journal *j, const struct journal_batch *b, uint64_t entry)
{
    int r = 0;
    for (size_t i = 0; r == 0 && i < b->row_count; i++) {
        const struct journal_row *row = &b->rows[i];
        r = journal_unseal_row(j, row);
        if (r == 0)
            r = row->json ? journal_put_row(j, row, entry) : journal_drop_row(j, row, entry);
    }
    return r;
}

static bool journal_exceeds_limits(const struct journal *j, const struct journal_span *s)
{
    const struct journal_options *o = &j->options;
    return (o->keep_changes > 0 && s->last - s->first >= o->keep_changes) ||
           (o->keep_bytes > 0 && s->bytes > o->keep_bytes) ||
           (j->room == JOURNAL_DISK_IS_FULL && s->bytes > j->full_bytes);
}

/* Removes the oldest changes while the limits are exceeded, but never the newest. */
static int journal_drop_old_changes(struct journal *j, uint64_t added, struct journal_span *span)
{
    if (!journal_exceeds_limits(j, span))
        return 0;

    sqlite3_stmt *sizes = j->statements[STATEMENT_OLDEST_SIZES];
    int r = journal_bind_number(j, STATEMENT_OLDEST_SIZES, 1, 2 * added + MAX_DROP);
    if (r < 0)
        return r;
    int result = SQLITE_ROW;
    while (span->first < span->last && journal_exceeds_limits(j, span) &&
           (result = sqlite3_step(sizes)) == SQLITE_ROW) {
        const uint64_t revision = (uint64_t)sqlite3_column_int64(sizes, 1);
        if (revision > span->first && revision <= span->last) { /* a gap goes as a whole */
            span->first = revision;
            if (revision == span->last || !journal_exceeds_limits(j, span))
                break;
        }
        span->bytes -= MIN(span->bytes, (uint64_t)sqlite3_column_int64(sizes, 0));
        span->first++;
    }
    r = journal_errno(j->db, result);
    sqlite3_reset(sizes);
    if (r == 0)
        r = journal_bind_number(j, STATEMENT_DROP_CHANGES, 1, span->first);
    return r < 0 ? r : journal_run(j, STATEMENT_DROP_CHANGES);
}

int journal_store(struct journal *j, const struct journal_batch *b, uint64_t entry,
                  struct journal_span *span)
{
    int r = 0;

    if (b->changes.size > 0) {
        span->first = span->first == 0 ? b->first_revision : span->first;
        span->last = b->last_revision;
        span->bytes += b->changes.size;
        r = journal_add_changes(j, b, span);
        if (r == 0)
            r = journal_drop_old_changes(j, b->last_revision - b->first_revision + 1, span);
    }
    return r < 0 ? r : journal_write_objects(j, b, entry);
}

/* Returns whether the journal's file still exists: a write to a removed file succeeds, but is
 * lost. */
static bool journal_file_exists(const struct journal *j)
{
    int has_moved = 0;
    int result = sqlite3_file_control(j->db, "main", SQLITE_FCNTL_HAS_MOVED, &has_moved);
    return result != SQLITE_OK || !has_moved;
}

/* COMMIT writes the transaction to SQLite's log, its commit mark last, and then syncs the log. When
 * a write fails the mark is missing, and SQLite ignores such a transaction. After any other error
 * the next process that opens the journal may find it (sqlite.org/fileformat2.html, section 4). */
int journal_commit_transaction(struct journal *j)
{
    int result = sqlite3_step(j->statements[STATEMENT_COMMIT]);
    sqlite3_reset(j->statements[STATEMENT_COMMIT]);
    const bool is_open = !sqlite3_get_autocommit(j->db); /* COMMIT has not even begun */
    if (result == SQLITE_DONE || is_open || result == SQLITE_FULL || result == SQLITE_IOERR_WRITE)
        return journal_errno(j->db, result);
    return -ENOTRECOVERABLE;
}

static int journal_run_transaction(struct journal *j, journal_write_fn write, const void *what)
{
    struct journal_span span = j->span;

    j->next_seal = j->seal;
    int r = journal_run(j, STATEMENT_BEGIN);
    if (r == 0)
        r = journal_release_reserve(j);
    if (r == 0)
        r = write(j, what, &span);
    if (r == 0)
        r = journal_store_seal(j, &span);
    if (r == 0 && j->options.reserve)
        r = journal_allocate(j, 0);
    if (r == 0)
        r = journal_commit_transaction(j);
    j->has_committed = r == 0;
    if (r < 0) {
        if (!sqlite3_get_autocommit(j->db))
            journal_run(j, STATEMENT_ROLLBACK);
        return r;
    }
    j->span = span;
    j->seal = j->next_seal;
    if (!j->is_sync_off)
        journal_write_mark(j);
    return 0;
}

static int journal_set_sync(struct journal *j, bool sync)
{
    if (sync != j->is_sync_off)
        return 0;
    int r = journal_execute(j, sync ? "PRAGMA synchronous = FULL" : "PRAGMA synchronous = NORMAL");
    if (r == 0)
        j->is_sync_off = !sync;
    return r;
}

int journal_try_transaction(struct journal *j, bool sync, journal_write_fn write, const void *what)
{
    int r = journal_set_sync(j, sync);
    if (r < 0)
        return r;
    return journal_file_exists(j) ? journal_run_transaction(j, write, what) : -ENOENT;
}

int journal_transact(struct journal *j, bool sync, journal_write_fn write, const void *what)
{
    int r = journal_try_transaction(j, sync, write, what);
    if (!j->options.reserve)
        return r;
    if (r == -ENOSPC && j->room != JOURNAL_DISK_IS_FULL) {
        if (j->import) /* the engine needs its space too */
            journal_drop_import(j);
        journal_use_reserve(j);
        r = journal_run_transaction(j, write, what);
    }
    while (r == -ENOSPC && cow_reserve_release(sqlite3_db_filename(j->db, "main")))
        r = journal_run_transaction(j, write, what);
    return r == 0 ? journal_check_log(j) : r;
}

static int journal_write_batch(struct journal *j, const void *what, struct journal_span *span)
{
    return journal_store(j, what, 0, span);
}

int journal_commit(struct journal *j, const struct journal_batch *b)
{
    PRE(!j->options.read_only);
    PRE(b->changes.size == 0 || (b->first_revision > 0 && b->last_revision >= b->first_revision));
    PRE(b->changes.size == 0 || j->span.last == 0 || b->first_revision == j->span.last + 1);
    if (buffer_failed(&b->changes))
        return -ENOMEM;
    if (b->changes.size == 0 && b->row_count == 0)
        return 0;
    return journal_transact(j, true, journal_write_batch, b);
}
