/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <sqlite3.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "support/history/recorder.h"

/* Records the service's commits: the records of each, when it began and when the disk had it. The bytes go unchanged
 * to a file of their own, one after the other.
 *
 * In a journal that is the same on every node a record is durable with its entry in the tail. It is not taken a
 * second time when the entry is applied. A copy from another node is in tables of its own until its last commit. */

#define EXPORTED __attribute__((visibility("default")))
#define NEXT(function)                                                                             \
    static typeof(&function) next;                                                                 \
    if (!next)                                                                                     \
    next = (typeof(&function))find_next(#function)

struct bytes {
    int fd;
    uint64_t written, start;
};

/* Only the committer's thread uses these, except for the history, which other threads read from the journal too. */
static struct bytes records = {.fd = -1}, copied = {.fd = -1};
static struct {
    uint64_t drop;    /* the first revision that is kept */
    uint64_t gap;     /* the first revision that a restore leaves out, or 0 */
    uint64_t applied; /* the last revision of the tail that went to the changes */
    uint64_t history; /* 0: as before */
    bool is_applying, is_tail, cuts, ends_copy;
} transaction;
static _Atomic uint64_t history;
static uint64_t journal_inode;

void record_service_start(void)
{
    char arguments[4096];
    struct line l;
    int fd = open("/proc/self/cmdline", O_RDONLY | O_CLOEXEC);
    ssize_t size = fd < 0 ? 0 : read(fd, arguments, sizeof(arguments) - 1);
    if (fd >= 0)
        close(fd);
    arguments[size > 0 ? size : 0] = '\0';
    records.fd = open_history("records");
    line_begin(&l, "service");
    for (char *at = arguments; at < arguments + size; at += strlen(at) + 1)
        if (strcmp(at, "--socket") == 0 || strcmp(at, "--state") == 0)
            put_plain(&l, at + 2, at + strlen(at) + 1);
    line_write(&l);
}

static bool is_statement(sqlite3_stmt *s, const char *start)
{
    const char *sql = records.fd < 0 ? NULL : sqlite3_sql(s);
    return sql && strncmp(sql, start, strlen(start)) == 0;
}

static void take(struct bytes *b, const void *data, uint64_t size)
{
    write_whole(b->fd, data, size);
    b->written += size;
}

static uint64_t number_at(const uint8_t *data, size_t size)
{
    uint64_t number = 0;
    while (size-- > 0)
        number = number << 8 | data[size];
    return number;
}

/* First and last revision, the size of the changes and the number of rows; then the changes. */
static void take_entry(const uint8_t *batch, uint64_t size)
{
    const uint64_t head = 24, changes = size < head ? 0 : number_at(batch + 16, 4);
    transaction.is_tail = true;
    if (changes > 0 && changes <= size - head)
        take(&records, batch + head, changes);
}

static void take_blob(sqlite3_stmt *s, int at, const void *data, uint64_t size)
{
    if (size == 0)
        return;
    if (is_statement(s, "INSERT INTO change(")) {
        if (transaction.is_applying)
            transaction.applied = number_at((const uint8_t *)data + 8, 8);
        else
            take(&records, data, size);
    } else if (at == 3 && is_statement(s, "INSERT INTO tail(")) {
        take_entry(data, size);
    } else if (is_statement(s, "INSERT INTO copy_change ")) {
        take(&copied, data, size);
    }
}

EXPORTED int sqlite3_bind_blob(sqlite3_stmt *s, int at, const void *data, int size,
                               void (*destroy)(void *))
{
    NEXT(sqlite3_bind_blob);
    take_blob(s, at, data, size > 0 ? (uint64_t)size : 0);
    return next(s, at, data, size, destroy);
}

EXPORTED int sqlite3_bind_blob64(sqlite3_stmt *s, int at, const void *data, sqlite3_uint64 size,
                                 void (*destroy)(void *))
{
    NEXT(sqlite3_bind_blob64);
    take_blob(s, at, data, size);
    return next(s, at, data, size, destroy);
}

EXPORTED int sqlite3_bind_int64(sqlite3_stmt *s, int at, sqlite3_int64 value)
{
    NEXT(sqlite3_bind_int64);
    if (is_statement(s, "DELETE FROM change WHERE revision <"))
        transaction.drop = (uint64_t)value;
    else if (value == INT64_MAX && is_statement(s, "DELETE FROM tail "))
        transaction.cuts = true;
    else if (is_statement(s, "UPDATE meta SET value = ?1 WHERE key = 'history'"))
        transaction.history = (uint64_t)value;
    return next(s, at, value);
}

EXPORTED sqlite3_int64 sqlite3_column_int64(sqlite3_stmt *s, int at)
{
    NEXT(sqlite3_column_int64);
    sqlite3_int64 value = next(s, at);
    if (is_statement(s, "SELECT value FROM meta WHERE key = 'history'"))
        atomic_store_explicit(&history, (uint64_t)value, memory_order_relaxed);
    return value;
}

EXPORTED int sqlite3_exec(sqlite3 *db, const char *sql, int (*each)(void *, int, char **, char **),
                          void *context, char **error)
{
    NEXT(sqlite3_exec);
    if (records.fd >= 0 && strstr(sql, "CREATE TABLE copy_change(")) {
        if (copied.fd < 0)
            copied.fd = open_history("copied");
        copied.start = copied.written;
    } else if (records.fd >= 0 && (strstr(sql, "copy_change RENAME TO change") ||
                                   strstr(sql, "INTO change SELECT * FROM copy_change"))) {
        transaction.ends_copy = true;
    } else if (records.fd >= 0 && strstr(sql, "INTO meta VALUES('gap ")) {
        transaction.gap = strtoull(strrchr(sql, ' '), NULL, 10);
    }
    return next(db, sql, each, context, error);
}

/* A journal that was put in the place of another is another file, though it may have its number. */
static void note_journal(sqlite3_stmt *s)
{
    struct statx st;
    struct line l;
    const char *path = sqlite3_db_filename(sqlite3_db_handle(s), "main");
    if (!path || statx(AT_FDCWD, path, 0, STATX_INO | STATX_BTIME, &st) < 0 ||
        st.stx_ino == journal_inode)
        return;
    journal_inode = st.stx_ino;
    line_begin(&l, "journal");
    put_plain(&l, "path", path);
    put_number(&l, "inode", st.stx_ino);
    put_number(&l, "born_s", (uint64_t)st.stx_btime.tv_sec);
    put_number(&l, "born_ns", st.stx_btime.tv_nsec);
    line_write(&l);
}

/* The disk has a commit at the end of the first sync after its last write to SQLite's log. Other
 * connections see it from then on, though COMMIT may return much later: it can go on with a
 * checkpoint, which syncs the log again. */
static thread_local struct {
    const sqlite3_io_methods *real;
    uint64_t synced_ns;
} wal;

static int on_wal_write(sqlite3_file *file, const void *data, int size, sqlite3_int64 at)
{
    wal.synced_ns = 0;
    return wal.real->xWrite(file, data, size, at);
}

static int on_wal_sync(sqlite3_file *file, int flags)
{
    const int result = wal.real->xSync(file, flags);
    if (result == SQLITE_OK && wal.synced_ns == 0)
        wal.synced_ns = recorder_now_ns();
    return result;
}

/* Sets *ret_synced_ns only if there was such a sync. */
static int step_and_watch_wal(sqlite3_stmt *s, int (*next)(sqlite3_stmt *), uint64_t *ret_synced_ns)
{
    sqlite3_file *file = NULL;
    sqlite3_file_control(sqlite3_db_handle(s), "main", SQLITE_FCNTL_JOURNAL_POINTER, &file);
    if (!file || !file->pMethods)
        return next(s);
    sqlite3_io_methods watched = *file->pMethods;
    watched.xWrite = on_wal_write;
    watched.xSync = on_wal_sync;
    wal.real = file->pMethods;
    wal.synced_ns = 0;
    file->pMethods = &watched;
    const int result = next(s);
    if (file->pMethods == &watched) { /* a rollback journal is closed by now */
        file->pMethods = wal.real;
        *ret_synced_ns = wal.synced_ns;
    }
    return result;
}

static int commit(sqlite3_stmt *s, int (*next)(sqlite3_stmt *))
{
    struct line l;
    uint64_t belongs_to = transaction.history;
    if (belongs_to == 0)
        belongs_to = atomic_load_explicit(&history, memory_order_relaxed);
    line_begin(&l, "commit");
    put_number(&l, "from", records.start);
    put_number(&l, "to", records.written);
    put_number(&l, "drop", transaction.drop);
    put_number(&l, "history", belongs_to);
    put_number(&l, "tail", transaction.is_tail);
    put_number(&l, "applied", transaction.applied);
    put_number(&l, "cut", transaction.cuts);
    if (transaction.gap)
        put_number(&l, "gap", transaction.gap);
    if (transaction.ends_copy) {
        put_number(&l, "copied_from", copied.start);
        put_number(&l, "copied_to", copied.written);
    }
    line_write(&l);
    uint64_t synced_ns = 0;
    int result = step_and_watch_wal(s, next, &synced_ns);
    if (result == SQLITE_DONE)
        atomic_store_explicit(&history, belongs_to, memory_order_relaxed);
    line_end(&l, (uint64_t)result);
    put_number(&l, "synced", synced_ns);
    line_write(&l);
    return result;
}

EXPORTED int sqlite3_step(sqlite3_stmt *s)
{
    NEXT(sqlite3_step);
    if (is_statement(s, "BEGIN IMMEDIATE")) {
        note_journal(s);
        records.start = records.written;
        memset(&transaction, 0, sizeof(transaction));
    } else if (is_statement(s, "SELECT number, head, batch")) {
        transaction.is_applying = true;
    } else if (is_statement(s, "COMMIT")) {
        return commit(s, next);
    }
    return next(s);
}
