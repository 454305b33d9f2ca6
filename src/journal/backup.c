/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "journal/cow_reserve.h"
#include "journal/entries.h"
#include "journal/internal.h"

/* Copies the database in one read transaction, without the pages of deleted rows. */
static int copy_database(const char *from, const char *to)
{
    sqlite3 *db = NULL;
    sqlite3_stmt *s = NULL;
    int result = journal_open_sqlite(from, SQLITE_OPEN_READONLY, &db);
    if (result == SQLITE_OK)
        result = sqlite3_busy_timeout(db, JOURNAL_BUSY_TIMEOUT_MS);
    if (result == SQLITE_OK)
        result = sqlite3_prepare_v2(db, "VACUUM INTO ?1", -1, &s, NULL);
    if (result == SQLITE_OK)
        result = sqlite3_bind_text(s, 1, to, -1, SQLITE_STATIC);
    if (result == SQLITE_OK)
        result = sqlite3_step(s);
    int r = journal_errno(db, result);
    sqlite3_finalize(s);
    sqlite3_close(db);
    return r;
}

/* Creates the empty file into which SQLite writes. Only its owner can read it, because it will
 * contain passwords. */
static int create_private_file(const char *path)
{
    if (unlink(path) < 0 && errno != ENOENT)
        return -1;
    return open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, S_IRUSR | S_IWUSR);
}

int journal_remove_others(const char *path)
{
    static const char *const others[] = {"-wal", "-shm", "-journal", "-lock"};
    for (size_t i = 0; i < ARRAY_SIZE(others); i++) {
        _cleanup_free_ char *other = text_format("%s%s", path, others[i]);
        if (!other)
            return -ENOMEM;
        if (unlink(other) < 0 && errno != ENOENT)
            return -errno;
    }
    return cow_reserve_remove(path);
}

int journal_check_all(struct journal *j, uint64_t *ret_lost)
{
    uint64_t first = 0;
    int r = journal_check_objects(j);
    if (r == 0)
        r = journal_read_tail(j, NULL, NULL);
    if (r == 0)
        r = journal_find_sound_changes(j, &first);
    if (r == 0)
        *ret_lost = first > j->span.first ? first - 1 : 0;
    return r;
}

int journal_check_pages(struct journal *j)
{
    uint64_t is_sound = 0;
    int r = journal_query_number(j, "SELECT quick_check = 'ok' FROM pragma_quick_check", &is_sound);
    return r == 0 && !is_sound ? -EUCLEAN : r;
}

static int drop_lost_changes(struct journal *j, const void *lost, struct journal_span *span)
{
    span->first = *(const uint64_t *)lost + 1;
    int r = journal_run_with(j, STATEMENT_DROP_CHANGES, span->first);
    return r < 0 ? r : journal_query_number(j, "SELECT sum(size) FROM change", &span->bytes);
}

/* Makes a copy begin after its damaged changes. Otherwise no backup could be restored until the
 * retention has removed them. */
static int trim_copy(const char *path, uint64_t lost)
{
    struct journal *j = NULL;
    int r = journal_open(path, &(struct journal_options){0}, &j, NULL);
    if (r < 0)
        return r;
    r = journal_try_transaction(j, true, drop_lost_changes, &lost);
    if (r == 0)
        r = journal_check_all(j, &lost);
    const int closed = journal_close_alone(j);
    return r < 0 ? r : lost > 0 ? -EUCLEAN : closed;
}

static int check_copy(const char *path, struct journal_backup *ret)
{
    struct journal *j = NULL;
    int r = journal_open(path, &(struct journal_options){.read_only = true}, &j, NULL);
    if (r == -EPROTONOSUPPORT) /* a writer will migrate it, or say that it is too new */
        return 0;
    if (r == 0)
        r = journal_check_all(j, &ret->lost);
    if (r == -EUCLEAN && j)
        ret->damage = strdup(journal_damage(j));
    journal_close(j);
    if (r == 0 && ret->lost > 0)
        r = trim_copy(path, ret->lost);
    return r == -ENODATA || r == -EMEDIUMTYPE ? -EUCLEAN : r;
}

bool journal_is_foreign_file(const char *path)
{
    struct stat st;
    sqlite3 *db = NULL;
    if (lstat(path, &st) < 0 || !S_ISREG(st.st_mode) || st.st_size == 0)
        return false;
    int result = journal_open_sqlite(path, SQLITE_OPEN_READONLY, &db);
    if (result == SQLITE_OK)
        result = sqlite3_exec(db, "SELECT 1 FROM meta, object, change LIMIT 0", NULL, NULL, NULL);
    sqlite3_close(db);
    return result == SQLITE_NOTADB || result == SQLITE_ERROR;
}

int journal_backup(const char *path, const char *copy, struct journal_backup *ret)
{
    _cleanup_free_ char *new = text_format("%s-new", copy);
    *ret = (struct journal_backup){0};
    int r = new ? journal_remove_others(new) : -ENOMEM;
    if (r < 0)
        return r;
    _cleanup_close_ int fd = create_private_file(new);
    if (fd < 0)
        return -errno;
    r = copy_database(path, new);
    if (r == 0)
        r = check_copy(new, ret);
    if (r == 0 && fsync(fd) < 0)
        r = -errno;
    if (r == 0)
        r = journal_remove_others(copy);
    if (r == 0 && rename(new, copy) < 0)
        r = -errno;
    if (r < 0)
        unlink(new);
    return r < 0 ? r : journal_sync_folder(copy);
}

int journal_close_alone(struct journal *j)
{
    _cleanup_free_ char *path = strdup(sqlite3_db_filename(j->db, "main"));
    int r = path ? journal_execute(j, "PRAGMA journal_mode = DELETE") : -ENOMEM;
    journal_close(j);
    return r < 0 ? r : journal_remove_others(path);
}
