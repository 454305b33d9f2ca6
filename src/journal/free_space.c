/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "base/macro.h"
#include "base/text.h"
#include "journal/cow_reserve.h"
#include "journal/internal.h"
#include "journal/log_index.h"

/* The reserve is within SQLite's own files, so that no other program can take it when the disk is
 * full:
 *
 * - The database file has blocks for every page that a commit adds, before that commit. So a
 *   checkpoint always succeeds, and the log can be used again from its beginning.
 * - The log file has blocks for all commits between two checkpoints.
 * - A row of RESERVE_SIZE bytes in the database. Without it there are free pages for new changes.
 *   Its key is the last one of the table `meta`, because SQLite copies the whole row whenever a
 *   search compares with it.
 *
 * journal/cow_reserve.h has the additional reserve for copy-on-write file systems. */

#define RESERVE_SIZE (256 << 10)
#define LOG_SIZE (6 << 20) /* holds more than JOURNAL_LOG_PAGES */
#define MAX_LOG_SIZE (64 << 20)
#define GROWTH_SIZE (256 << 10) /* step by which the files grow */

static sqlite3_file *sqlite_file_of(const struct journal *j, int pointer)
{
    sqlite3_file *f = NULL;
    sqlite3_file_control(j->db, "main", pointer, &f);
    return f && f->pMethods ? f : NULL;
}

/* Allocates blocks until the file has this size. */
static int allocate_file(const struct journal *j, int pointer, uint64_t size)
{
    sqlite3_file *f = sqlite_file_of(j, pointer);
    int step = GROWTH_SIZE;
    sqlite3_int64 wanted = (sqlite3_int64)size;
    if (!f)
        return -EIO;
    f->pMethods->xFileControl(f, SQLITE_FCNTL_CHUNK_SIZE, &step);
    return f->pMethods->xFileControl(f, SQLITE_FCNTL_SIZE_HINT, &wanted) == SQLITE_OK ? 0 : -ENOSPC;
}

/* Allocates the log and writes zeros to it. A commit to blocks that were never written takes twice
 * as long, because the file system also changes its own data. */
static int allocate_log_file(const struct journal *j)
{
    static const uint8_t zeros[64 << 10]; /* SQLite writes less than 128 KiB at a time */
    const int step = sizeof(zeros);
    sqlite3_file *log = sqlite_file_of(j, SQLITE_FCNTL_JOURNAL_POINTER);
    sqlite3_int64 size = 0;
    if (!log || log->pMethods->xFileSize(log, &size) != SQLITE_OK)
        return -EIO;
    int r = allocate_file(j, SQLITE_FCNTL_JOURNAL_POINTER, LOG_SIZE);
    for (; r == 0 && size < LOG_SIZE; size += step)
        if (log->pMethods->xWrite(log, zeros, (int)MIN(LOG_SIZE - size, step), size) != SQLITE_OK)
            r = -ENOSPC;
    return r;
}

int journal_allocate(struct journal *j, uint64_t more)
{
    uint64_t pages = 0, page_size = 0;
    int r = journal_run_number(j, STATEMENT_COUNT_PAGES, &pages);
    if (r == 0)
        r = journal_run_number(j, STATEMENT_PAGE_SIZE, &page_size);
    return r < 0 ? r : allocate_file(j, SQLITE_FCNTL_FILE_POINTER, pages * page_size + more);
}

void journal_use_reserve(struct journal *j)
{
    j->room = JOURNAL_DISK_IS_FULL;
    j->full_bytes = j->span.bytes;
}

int journal_release_reserve(struct journal *j)
{
    if (j->room != JOURNAL_DISK_IS_FULL)
        return 0;
    int r = journal_run(j, STATEMENT_DROP_RESERVE);
    if (r == 0 &&
        sqlite3_changes(j->db) > 0) /* the other half is for objects and half-full pages */
        j->full_bytes = j->span.bytes + RESERVE_SIZE / 2;
    return r;
}

int journal_check_log(struct journal *j)
{
    sqlite3_file *log = sqlite_file_of(j, SQLITE_FCNTL_JOURNAL_POINTER);
    sqlite3_int64 size = 0;
    if (j->room != JOURNAL_HAS_ROOM || !log || log->pMethods->xFileSize(log, &size) != SQLITE_OK ||
        size <= MAX_LOG_SIZE)
        return 0;
    j->room = JOURNAL_LOG_IS_HELD;
    return journal_make_room(j); /* one large commit makes such a log without any reader */
}

enum journal_room journal_room(const struct journal *j)
{
    return j->room;
}

/* Empties SQLite's log. Returns false if a reader prevents that. */
static bool truncate_log(struct journal *j)
{
    sqlite3_busy_timeout(j->db, 0);
    int result = sqlite3_wal_checkpoint_v2(j->db, "main", SQLITE_CHECKPOINT_TRUNCATE, NULL, NULL);
    sqlite3_busy_timeout(j->db, JOURNAL_BUSY_TIMEOUT_MS);
    return result == SQLITE_OK;
}

static int store_reserve(struct journal *j)
{
    int r = journal_run(j, STATEMENT_BEGIN);
    if (r == 0) /* release 1.0.0 has this key */
        r = journal_execute(j, "DELETE FROM meta WHERE key = 'reserve'");
    if (r == 0)
        r = journal_bind_number(j, STATEMENT_PUT_RESERVE, 1, RESERVE_SIZE);
    if (r == 0)
        r = journal_run(j, STATEMENT_PUT_RESERVE);
    if (r == 0)
        r = journal_allocate(j, 0);
    if (r == 0)
        r = journal_commit_transaction(j);
    if (r < 0 && !sqlite3_get_autocommit(j->db))
        journal_run(j, STATEMENT_ROLLBACK);
    return r;
}

int journal_make_room(struct journal *j)
{
    if (!j->options.reserve || j->room == JOURNAL_HAS_ROOM)
        return 0;
    if (j->room == JOURNAL_LOG_IS_HELD) {
        if (!truncate_log(j))
            return 0;
        journal_use_reserve(j); /* until the log has its blocks again */
    }
    /* This allocates more than the reserve. Otherwise a disk with little space would be full again
     * at once. */
    int r = allocate_log_file(j);
    if (r == 0)
        r = journal_allocate(j, 2 * RESERVE_SIZE);
    if (r == 0)
        r = store_reserve(j);
    if (r == 0)
        r = cow_reserve_fill(sqlite3_db_filename(j->db, "main"));
    if (r == 0)
        j->room = JOURNAL_HAS_ROOM;
    return r == -ENOTRECOVERABLE ? r : 0;
}

/* SQLite's readers have a shared lock on one of these bytes of the -shm file during a transaction
 * (sqlite.org/walformat.html). Opening the file here would end this process's own locks on it. */
#define FIRST_READ_LOCK 123
#define LAST_READ_LOCK 127

pid_t journal_find_reader(const char *path)
{
    _cleanup_free_ char *name = text_format("%s-shm", path);
    struct stat st;
    char line[256];
    pid_t found = 0;
    if (!name || log_index_stat(name, &st) < 0)
        return 0;
    FILE *locks = fopen("/proc/locks", "re");
    while (locks && found == 0 && fgets(line, sizeof(line), locks)) {
        int32_t pid;
        unsigned major, minor;
        uint64_t inode, first;
        if (sscanf(line, "%*d: %*s %*s READ %" SCNd32 " %x:%x:%" SCNu64 " %" SCNu64, &pid, &major,
                   &minor, &inode, &first) == 5 &&
            inode == st.st_ino && major == major(st.st_dev) && minor == minor(st.st_dev) &&
            first >= FIRST_READ_LOCK && first <= LAST_READ_LOCK && pid != getpid())
            found = pid;
    }
    if (locks)
        fclose(locks);
    return found;
}
