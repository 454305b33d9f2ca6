/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "base/text.h"
#include "journal/entries.h"
#include "journal/internal.h"
#include "journal/parts.h"

/* The parts of a copy fill tables of their own, each part in a transaction without sync. At the end
 * these tables replace those of the journal. If only the newest rows were copied, they are added to
 * the journal's tables. */

/* Number of changes that one statement inserts. A statement for each change would cost more than
 * the change itself. Only the first names its revision: SQLite gives the others the next ones
 * without searching for them. */
#define INSERTED_ROWS 64
#define NEXT ", (NULL, ?, ?, ?)"
#define SEVEN NEXT NEXT NEXT NEXT NEXT NEXT NEXT
static const char add_changes_sql[] = "INSERT INTO copy_change VALUES(?, ?, ?, ?)" SEVEN SEVEN SEVEN
    SEVEN SEVEN SEVEN SEVEN SEVEN SEVEN;

struct journal_import {
    uint64_t id;
    uint32_t next;            /* number of the next part */
    uint64_t after, revision; /* where the copy begins; 0, 0 if it has everything */
    struct journal_span span; /* span of the imported changes */
    sqlite3_stmt *add_change, *add_changes, *add_row, *add_deleted;
    struct buffer records[INSERTED_ROWS]; /* the changes that are inserted next */
    int log_fd;                           /* SQLite's log, or -1 */
};

static const char create_tables[] =
    "CREATE TABLE copy_object(type INTEGER NOT NULL, key TEXT NOT NULL, json TEXT NOT NULL,"
    " entry INTEGER NOT NULL DEFAULT 0, checksum INTEGER, PRIMARY KEY(type, key)) WITHOUT ROWID;"
    "CREATE TABLE copy_change(revision INTEGER PRIMARY KEY, size INTEGER NOT NULL,"
    " record BLOB NOT NULL, checksum INTEGER);"
    "CREATE TABLE copy_deleted(entry INTEGER NOT NULL, type INTEGER NOT NULL, key TEXT NOT NULL,"
    " PRIMARY KEY(entry, type, key)) WITHOUT ROWID;";

static const char drop_tables[] = "DROP TABLE IF EXISTS copy_object;"
                                  "DROP TABLE IF EXISTS copy_change;"
                                  "DROP TABLE IF EXISTS copy_deleted;";

static const char replace_tables[] = "DROP TABLE object; ALTER TABLE copy_object RENAME TO object;"
                                     "DROP TABLE change; ALTER TABLE copy_change RENAME TO change;"
                                     "DROP TABLE deleted;"
                                     "ALTER TABLE copy_deleted RENAME TO deleted;";

static const char add_to_tables[] =
    "DELETE FROM object WHERE (type, key) IN (SELECT type, key FROM copy_deleted);"
    "INSERT OR REPLACE INTO object SELECT * FROM copy_object;"
    "INSERT INTO change SELECT * FROM copy_change;"
    "INSERT OR IGNORE INTO deleted SELECT * FROM copy_deleted;";

/* The log is larger during an import, because fewer checkpoints mean fewer syncs. More pages would
 * not fit into the first index of the log: see journal_open_database(). */
#define LOG_PAGES_IMPORTING 4000

void journal_free_import(struct journal *j)
{
    struct journal_import *i = j->import;
    if (!i)
        return;
    sqlite3_wal_autocheckpoint(j->db, JOURNAL_LOG_PAGES);
    sqlite3_finalize(i->add_change);
    sqlite3_finalize(i->add_changes);
    sqlite3_finalize(i->add_row);
    sqlite3_finalize(i->add_deleted);
    for (size_t k = 0; k < INSERTED_ROWS; k++)
        buffer_fini(&i->records[k]);
    if (i->log_fd >= 0)
        close(i->log_fd);
    free(i);
    j->import = NULL;
}

int journal_drop_import(struct journal *j)
{
    journal_free_import(j);
    int r = journal_execute(j, drop_tables);
    if (r == -ENOSPC) { /* the log is full of imported rows; a checkpoint empties it */
        sqlite3_wal_checkpoint_v2(j->db, "main", SQLITE_CHECKPOINT_PASSIVE, NULL, NULL);
        r = journal_execute(j, drop_tables);
    }
    return r == -ENOSPC ? 0 : r; /* the next attempt may succeed */
}

static int import_execute(struct journal *j, const void *sql, struct journal_span *)
{
    return journal_execute(j, sql);
}

static int prepare_insert(struct journal *j, const char *sql, sqlite3_stmt **ret)
{
    return journal_errno(j->db, sqlite3_prepare_v2(j->db, sql, -1, ret, NULL));
}

static int import_open_log(const struct journal *j)
{
    _cleanup_free_ char *name = text_format("%s-wal", sqlite3_db_filename(j->db, "main"));
    return name ? open(name, O_RDWR | O_CLOEXEC | O_NOFOLLOW) : -1;
}

/* Starts writing the log to the disk while the next part is inserted, so that a checkpoint waits
 * less. */
static void import_flush_log(const struct journal *j)
{
    if (j->import && j->import->log_fd >= 0)
        sync_file_range(j->import->log_fd, 0, 0, SYNC_FILE_RANGE_WRITE);
}

/* Returns -ESTALE if the copy does not begin where the journal ends. */
static int import_check_place(struct journal *j)
{
    const struct journal_import *i = j->import;
    uint64_t applied = 0;

    if (i->after == 0)
        return 0;
    int r = journal_run_number(j, STATEMENT_GET_APPLIED, &applied);
    if (r == 0 && (applied != i->after || j->span.last != i->revision))
        r = -ESTALE;
    return r;
}

static int import_begin(struct journal *j, uint64_t id, struct reader *in)
{
    int r = journal_drop_import(j);
    if (r < 0)
        return r;
    j->import = calloc(1, sizeof(*j->import));
    if (!j->import)
        return -ENOMEM;
    sqlite3_wal_autocheckpoint(j->db, LOG_PAGES_IMPORTING);
    struct journal_import *i = j->import;
    i->log_fd = import_open_log(j);
    i->id = id;
    i->after = reader_u64(in);
    i->revision = reader_u64(in);
    if (in->failed || reader_left(in) > 0 || (i->after == 0 && i->revision > 0))
        return -EBADMSG;
    i->span.last = i->revision;
    r = import_check_place(j);
    if (r == 0)
        r = journal_try_transaction(j, false, import_execute, create_tables);
    if (r == 0)
        r = prepare_insert(j, "INSERT INTO copy_change VALUES(?1, ?2, ?3, ?4)", &i->add_change);
    if (r == 0)
        r = prepare_insert(j, add_changes_sql, &i->add_changes);
    if (r == 0)
        r = prepare_insert(j, "INSERT INTO copy_object VALUES(?1, ?2, ?3, ?4, ?5)", &i->add_row);
    if (r == 0)
        r = prepare_insert(j, "INSERT INTO copy_deleted VALUES(?1, ?2, ?3)", &i->add_deleted);
    return r;
}

/* Runs an insert. Returns -EBADMSG for a duplicate row, which makes the copy invalid. */
static int run_insert(struct journal *j, sqlite3_stmt *s)
{
    const int result = sqlite3_step(s);
    int r = (result & 0xFF) == SQLITE_CONSTRAINT ? -EBADMSG : journal_errno(j->db, result);
    sqlite3_reset(s);
    return r;
}

static int import_row(struct journal *j, struct reader *in)
{
    const uint64_t entry = reader_u64(in);
    const uint32_t type = reader_u32(in), key_size = reader_u32(in), json_size = reader_u32(in);
    const bool is_deleted = json_size == COPY_DELETED;
    const char *key = (const char *)reader_bytes(in, key_size);
    const char *json = (const char *)reader_bytes(in, is_deleted ? 0 : json_size);

    if (!key || !json || type > INT32_MAX || entry > INT64_MAX || memchr(key, 0, key_size) ||
        (!is_deleted && memchr(json, 0, json_size)))
        return -EBADMSG;
    if (is_deleted) {
        sqlite3_stmt *s = j->import->add_deleted;
        sqlite3_bind_int64(s, 1, (sqlite3_int64)entry);
        sqlite3_bind_int64(s, 2, type);
        sqlite3_bind_text64(s, 3, key, key_size, SQLITE_STATIC, SQLITE_UTF8);
        return run_insert(j, s);
    }
    sqlite3_stmt *s = j->import->add_row;
    sqlite3_bind_int64(s, 1, type);
    sqlite3_bind_text64(s, 2, key, key_size, SQLITE_STATIC, SQLITE_UTF8);
    sqlite3_bind_text64(s, 3, json, json_size, SQLITE_STATIC, SQLITE_UTF8);
    sqlite3_bind_int64(s, 4, (sqlite3_int64)entry);
    sqlite3_bind_int64(
        s, 5, (sqlite3_int64)journal_checksum_row(type, key, key_size, json, json_size, entry));
    return run_insert(j, s);
}

static int unpack_change(struct journal_import *i, struct reader *in, const struct buffer *before,
                         struct buffer *record)
{
    int r = journal_unpack_change(in, before, record);
    if (r < 0)
        return r;
    const uint64_t revision = change_peek_revision(record->data);
    if (revision == 0 || revision > INT64_MAX || (i->span.last > 0 && revision != i->span.last + 1))
        return -EBADMSG;
    i->span.first = i->span.first == 0 ? revision : i->span.first;
    i->span.last = revision;
    i->span.bytes += record->size;
    return 0;
}

/* Binds `count` changes with consecutive revisions, and inserts them. */
static int insert_records(struct journal *j, sqlite3_stmt *s, const struct buffer *records,
                          int count)
{
    sqlite3_bind_int64(s, 1, (sqlite3_int64)change_peek_revision(records->data));
    for (int k = 0; k < count; k++) {
        const struct buffer *b = &records[k];
        sqlite3_bind_int64(s, 3 * k + 2, (sqlite3_int64)b->size);
        sqlite3_bind_blob64(s, 3 * k + 3, b->data, b->size, SQLITE_STATIC);
        sqlite3_bind_int64(s, 3 * k + 4, (sqlite3_int64)journal_checksum_bytes(b->data, b->size));
    }
    return run_insert(j, s);
}

static int insert_changes(struct journal *j, int count)
{
    const struct journal_import *i = j->import;
    int r = 0;

    if (count == INSERTED_ROWS)
        return insert_records(j, i->add_changes, i->records, count);
    for (int k = 0; r == 0 && k < count; k++)
        r = insert_records(j, i->add_change, &i->records[k], 1);
    return r;
}

static int import_rows(struct journal *j, const void *what, struct journal_span *)
{
    struct reader in = *(const struct reader *)what;
    int r = 0;
    while (r == 0 && reader_left(&in) > 0)
        r = import_row(j, &in);
    return r;
}

static int import_changes(struct journal *j, const void *what, struct journal_span *)
{
    struct journal_import *i = j->import;
    struct reader in = *(const struct reader *)what;
    static const struct buffer none;
    const struct buffer *before = &none;
    int r = 0;
    while (r == 0 && reader_left(&in) > 0) {
        int count = 0;
        for (; r == 0 && count < INSERTED_ROWS && reader_left(&in) > 0; count++) {
            r = unpack_change(i, &in, before, &i->records[count]);
            before = &i->records[count];
            if (r == 0)
                r = journal_note_time(j, &i->span, before->data);
        }
        if (r == 0)
            r = insert_changes(j, count);
    }
    return r;
}

static int import_gap(struct journal *j, const void *what, struct journal_span *)
{
    struct reader in = *(const struct reader *)what;
    const uint64_t first = j->import->span.last + 1, next = reader_u64(&in);
    if (in.failed || reader_left(&in) > 0 || next <= first || next > INT64_MAX)
        return -EBADMSG;
    j->import->span.last = next - 1;
    return journal_note_gap(j, first, next);
}

struct import_last_part {
    uint64_t applied, history;
    const void *head;
    size_t head_size;
};

static int import_install_tables(struct journal *j, const void *what, struct journal_span *span)
{
    const struct journal_import *i = j->import;
    const struct import_last_part *e = what;

    if (i->after == 0) {
        *span = i->span;
    } else if (i->span.first > 0) {
        span->first = span->first == 0 ? i->span.first : span->first;
        span->last = i->span.last;
        span->bytes += i->span.bytes;
        span->last_ns = i->span.last_ns;
    }
    int r = journal_execute(j, i->after == 0 ? replace_tables : add_to_tables);
    if (r == 0 && i->after > 0)
        r = journal_execute(j, drop_tables);
    if (r == 0)
        r = journal_run_with(j, STATEMENT_DROP_TAIL, INT64_MAX);
    if (r == 0)
        r = journal_seal_objects(j);
    if (r == 0 &&
        (i->after == 0 || e->applied > i->after)) /* otherwise the copy has no newer entry */
        r = journal_set_applied(j, e->applied, e->head, e->head_size);
    if (r == 0)
        r = journal_run_with(j, STATEMENT_SET_HISTORY, e->history);
    return r < 0 ? r : journal_seal_place(j);
}

static int import_end(struct journal *j, struct reader *in)
{
    struct import_last_part e = {.applied = reader_u64(in), .history = reader_u64(in)};
    e.head_size = reader_left(in);
    e.head = reader_bytes(in, e.head_size);

    if (!e.head || e.applied > INT64_MAX)
        return -EBADMSG;
    int r = import_check_place(j);
    if (r == 0 &&
        j->import->after > 0) /* the new seal must not cover a loss among the rows that stay */
        r = journal_check_objects(j);
    if (r < 0)
        return r;
    sqlite3_finalize(j->import->add_changes);
    sqlite3_finalize(j->import->add_change); /* a table that is in use cannot be renamed */
    sqlite3_finalize(j->import->add_row);
    sqlite3_finalize(j->import->add_deleted);
    j->import->add_change = j->import->add_changes = NULL;
    j->import->add_row = j->import->add_deleted = NULL;
    r = journal_try_transaction(j, true, import_install_tables, &e);
    if (r < 0)
        return r;
    journal_free_import(j);
    return 1;
}

int journal_copy_import(struct journal *j, const void *part, size_t size)
{
    struct reader in = reader_over(part, size);
    const uint64_t id = reader_u64(&in);
    const uint32_t number = reader_u32(&in), kind = reader_u32(&in);
    struct reader rest = reader_over((const uint8_t *)part + in.at, reader_left(&in));
    int r;

    PRE(!j->options.read_only);
    if (in.failed || (kind == COPY_BEGIN) != (number == 0) || (kind > COPY_END && kind != COPY_GAP))
        return -EINVAL;
    if (kind != COPY_BEGIN && (!j->import || id != j->import->id || number != j->import->next))
        return -EINVAL;
    if (j->room == JOURNAL_DISK_IS_FULL)
        r = -ENOSPC; /* the engine needs the remaining space */
    else if (kind == COPY_BEGIN)
        r = import_begin(j, id, &rest);
    else if (kind == COPY_END)
        r = import_end(j, &rest);
    else if (kind == COPY_GAP)
        r = journal_try_transaction(j, false, import_gap, &rest);
    else
        r = journal_try_transaction(j, false, kind == COPY_ROWS ? import_rows : import_changes,
                                    &rest);
    import_flush_log(j);
    if (r == 0)
        j->import->next++;
    else if (r < 0 && r != -ENOTRECOVERABLE)
        journal_drop_import(j);
    return r;
}
