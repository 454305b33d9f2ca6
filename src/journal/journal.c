/* SPDX-License-Identifier: MIT */
#include "journal/internal.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <linux/fs.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include "base/disk.h"
#include "base/text.h"
#include "journal/cow_reserve.h"
#include "journal/log_index.h"

#define LOG_CHUNK_SIZE (256 * 1024)

/* Step n migrates a file from schema n to n + 1; an empty file has schema 0. New steps are
 * appended. */
static const char *const schema_steps[] = {
    "CREATE TABLE meta(key TEXT PRIMARY KEY, value INTEGER NOT NULL) WITHOUT ROWID;"
    "CREATE TABLE object(type INTEGER NOT NULL, key TEXT NOT NULL, json TEXT NOT NULL,"
    " PRIMARY KEY(type, key)) WITHOUT ROWID;"
    "CREATE TABLE change(revision INTEGER PRIMARY KEY, size INTEGER NOT NULL,"
    " record BLOB NOT NULL);"
    "INSERT INTO meta(key, value) VALUES('schema', 0), ('change_bytes', 0);",
    "INSERT INTO meta(key, value) VALUES('history', random());",
    "ALTER TABLE object ADD COLUMN entry INTEGER NOT NULL DEFAULT 0;"
    "CREATE TABLE deleted(entry INTEGER NOT NULL, type INTEGER NOT NULL, key TEXT NOT NULL,"
    " PRIMARY KEY(entry, type, key)) WITHOUT ROWID;"
    "CREATE TABLE tail(number INTEGER PRIMARY KEY, head BLOB NOT NULL, batch BLOB NOT NULL);"
    "INSERT INTO meta(key, value) VALUES('journal', random()), ('file', 0), ('promised', 0),"
    " ('followed', 0), ('applied', 0), ('applied_head', x'');",
    /* This step changes no table. It marks files with rows for large registry keys, which older
     * versions do not know. */
    "",
    /* Changes and entries that exist stay without a checksum. journal_migrate() seals the rest. */
    "ALTER TABLE change ADD COLUMN checksum INTEGER;"
    "ALTER TABLE object ADD COLUMN checksum INTEGER;"
    "ALTER TABLE tail ADD COLUMN checksum INTEGER;"
    "INSERT INTO meta(key, value) VALUES('checksum', x'');"
    "INSERT OR IGNORE INTO meta SELECT 'has_runs', 1 WHERE NOT EXISTS (SELECT 1 FROM change);",
};
#define SCHEMA_READABLE 3 /* readers of this version can read the tables from this schema on */
#define SCHEMA_SEALED 5   /* the first schema with checksums */
#define SCHEMA_VERSION ((int)ARRAY_SIZE(schema_steps))

/* A reader cannot migrate a file, so it sees the tables of an older one through these. */
static const char views_without_checksums[] =
    "PRAGMA temp_store = MEMORY;"
    "CREATE TEMP VIEW change AS SELECT revision, record, NULL AS checksum FROM main.change;"
    "CREATE TEMP VIEW object AS SELECT type, key, json, entry, NULL AS checksum FROM main.object;"
    "CREATE TEMP VIEW tail AS SELECT number, head, batch, NULL AS checksum FROM main.tail;";

static const char *const statement_sql[STATEMENT_COUNT] = {
#define STATEMENT(name, sql) [STATEMENT_##name] = sql,
    READ_STATEMENTS WRITE_STATEMENTS
#undef STATEMENT
};

int journal_open_sqlite(const char *path, int access, sqlite3 **db)
{
    /* SQLITE_OPEN_EXRESCODE would do this in one call, but needs SQLite 3.37. */
    int result = sqlite3_open_v2(path, db, access | SQLITE_OPEN_NOMUTEX, NULL);
    if (result == SQLITE_OK)
        return sqlite3_extended_result_codes(*db, true);
    return *db ? sqlite3_extended_errcode(*db) : result;
}

int journal_errno(sqlite3 *db, int result)
{
    switch (result & 0xFF) {
    case SQLITE_OK:
    case SQLITE_ROW:
    case SQLITE_DONE:
        return 0;
    case SQLITE_NOMEM:
        return -ENOMEM;
    case SQLITE_FULL:
        return -ENOSPC;
    case SQLITE_IOERR:
        if ((result == SQLITE_IOERR_SHMOPEN || result == SQLITE_IOERR_SHMSIZE ||
             result == SQLITE_IOERR_SHMMAP) &&
            sqlite3_system_errno(db) == ENOSPC)
            return -ENOSPC;
        if (result == SQLITE_IOERR_SHORT_READ || result == SQLITE_IOERR_CORRUPTFS) /* a cut file */
            return -EUCLEAN;
        return result == SQLITE_IOERR_NOMEM ? -ENOMEM : -EIO;
    case SQLITE_CANTOPEN:
        return sqlite3_system_errno(db) > 0 ? -sqlite3_system_errno(db) : -EIO;
    case SQLITE_PERM:
    case SQLITE_READONLY:
    case SQLITE_AUTH:
        return -EACCES;
    /* our statements are fixed, so the file has other tables than it was given */
    case SQLITE_ERROR:
    case SQLITE_NOTADB:
    case SQLITE_CORRUPT:
    case SQLITE_SCHEMA:
    case SQLITE_CONSTRAINT: /* a row has a key that was never given to it */
        return -EUCLEAN;
    case SQLITE_BUSY:
    case SQLITE_LOCKED:
        return -EBUSY;
    case SQLITE_TOOBIG:
        return -EMSGSIZE;
    default:
        return -EIO;
    }
}

int journal_bind_number(struct journal *j, enum statement s, int at, uint64_t number)
{
    return journal_errno(j->db, sqlite3_bind_int64(j->statements[s], at, (sqlite3_int64)number));
}

int journal_bind_text(struct journal *j, enum statement s, int at, const char *text)
{
    return journal_errno(j->db, sqlite3_bind_text64(j->statements[s], at, text, strlen(text),
                                                    SQLITE_STATIC, SQLITE_UTF8));
}

int journal_bind_bytes(struct journal *j, enum statement s, int at, const void *data, size_t size)
{
    return journal_errno(j->db,
                         sqlite3_bind_blob64(j->statements[s], at, data, size, SQLITE_STATIC));
}

int journal_run(struct journal *j, enum statement s)
{
    int result = sqlite3_step(j->statements[s]);
    int r = journal_errno(j->db, result);
    sqlite3_reset(j->statements[s]);
    return r;
}

int journal_run_number(struct journal *j, enum statement s, uint64_t *ret)
{
    int result = sqlite3_step(j->statements[s]);
    int r = journal_errno(j->db, result);
    if (result == SQLITE_ROW)
        *ret = (uint64_t)sqlite3_column_int64(j->statements[s], 0);
    else if (r == 0)
        r = -EUCLEAN;
    sqlite3_reset(j->statements[s]);
    return r;
}

int journal_run_bytes(struct journal *j, enum statement statement, struct buffer *out)
{
    sqlite3_stmt *s = j->statements[statement];
    const int result = sqlite3_step(s);
    int r = result == SQLITE_DONE ? -EUCLEAN : journal_errno(j->db, result);

    if (r == 0) {
        const void *data = sqlite3_column_blob(s, 0);
        const size_t size = (size_t)sqlite3_column_bytes(s, 0);
        if (data)
            r = buffer_append(out, data, size);
        else if (size > 0)
            r = -ENOMEM;
    }
    sqlite3_reset(s);
    return r;
}

int journal_execute(struct journal *j, const char *sql)
{
    return journal_errno(j->db, sqlite3_exec(j->db, sql, NULL, NULL, NULL));
}

int journal_begin_snapshot(struct journal *j)
{
    if (!sqlite3_get_autocommit(j->db))
        return 0;
    int r = journal_run(j, STATEMENT_BEGIN_READ);
    return r < 0 ? r : 1;
}

void journal_end_snapshot(struct journal *j, int began)
{
    if (began > 0)
        journal_run(j, STATEMENT_ROLLBACK);
}

int journal_query_number(struct journal *j, const char *sql, uint64_t *ret)
{
    sqlite3_stmt *s = NULL;
    int result = sqlite3_prepare_v2(j->db, sql, -1, &s, NULL);
    if (result == SQLITE_OK)
        result = sqlite3_step(s);
    if (result == SQLITE_ROW)
        *ret = (uint64_t)sqlite3_column_int64(s, 0);
    int r = result == SQLITE_DONE ? -ENODATA : journal_errno(j->db, result);
    sqlite3_finalize(s);
    return r;
}

int journal_sync_folder(const char *path)
{
    _cleanup_free_ char *copy = strdup(path);
    if (!copy)
        return -ENOMEM;
    _cleanup_close_ int fd = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd < 0 || fsync(fd) < 0 ? -errno : 0;
}

/* ---- the schema ---- */

/* Reads the schema, which is 0 for an empty file. Returns -EMEDIUMTYPE if the database is not a
 * journal. */
static int journal_read_schema(struct journal *j, int *ret)
{
    uint64_t tables = 0, ours = 0, schema = 0;

    int r = journal_query_number(j, "SELECT count(*) FROM sqlite_master", &tables);
    if (r < 0)
        return r;
    if (tables == 0) {
        *ret = 0;
        return 0;
    }
    r = journal_query_number(j,
                             "SELECT count(*) FROM sqlite_master WHERE type = 'table'"
                             " AND name IN ('meta', 'object', 'change')",
                             &ours);
    if (r < 0)
        return r;
    if (ours < 3)
        return -EMEDIUMTYPE;
    r = journal_query_number(j, "SELECT value FROM meta WHERE key = 'schema'", &schema);
    *ret = (int)schema;
    return r == -ENODATA ? -EMEDIUMTYPE : r;
}

static int journal_prepare_statements(struct journal *j)
{
    int r = journal_define_archive_filter(j);
    if (r == 0)
        r = journal_define_change_scan(j);
    if (r < 0)
        return r;
    for (size_t i = 0; i < (j->options.read_only ? READ_STATEMENT_COUNT : STATEMENT_COUNT); i++) {
        int result = sqlite3_prepare_v3(j->db, statement_sql[i], -1, SQLITE_PREPARE_PERSISTENT,
                                        &j->statements[i], NULL);
        if (result != SQLITE_OK)
            return journal_errno(j->db, result);
    }
    return 0;
}

static int journal_seal_migrated(struct journal *j)
{
    struct journal_span span = {0};
    int r =
        journal_query_number(j, "SELECT value FROM meta WHERE key = 'change_bytes'", &span.bytes);
    if (r == 0)
        r = journal_execute(j, "DELETE FROM meta WHERE key = 'change_bytes'");
    if (r == 0)
        r = journal_seal_all(j, NULL, &span);
    return r < 0 ? r : journal_store_seal(j, &span);
}

/* Migrates the file in one transaction, and prepares the statements. */
static int journal_migrate(struct journal *j, int from)
{
    _cleanup_free_ char *set =
        text_format("UPDATE meta SET value = %d WHERE key = 'schema'", SCHEMA_VERSION);
    int r = set ? journal_execute(j, "BEGIN IMMEDIATE") : -ENOMEM;
    for (int step = from; r == 0 && step < SCHEMA_VERSION; step++)
        r = journal_execute(j, schema_steps[step]);
    if (r == 0)
        r = journal_execute(j, set);
    if (r == 0)
        r = journal_prepare_statements(j);
    if (r == 0 && from < SCHEMA_SEALED)
        r = journal_seal_migrated(j);
    if (r == 0)
        r = journal_execute(j, "COMMIT");
    if (!sqlite3_get_autocommit(j->db))
        journal_execute(j, "ROLLBACK");
    return r;
}

/* Makes the statements work on the file. Returns -EPROTONOSUPPORT if its schema is newer, or too
 * old and the file is read-only. */
static int journal_adopt_schema(struct journal *j, int *ret_schema)
{
    int r = journal_read_schema(j, ret_schema);
    if (r < 0)
        return r;
    if (*ret_schema > SCHEMA_VERSION || *ret_schema < 0)
        return -EPROTONOSUPPORT;
    if (*ret_schema == 0 && j->was_created)
        return -ENOMEDIUM;
    if (!j->options.read_only && *ret_schema < SCHEMA_VERSION)
        return journal_migrate(j, *ret_schema);
    if (*ret_schema < SCHEMA_READABLE)
        return *ret_schema == 0 ? -ENODATA : -EPROTONOSUPPORT;
    j->is_unsealed = *ret_schema < SCHEMA_SEALED;
    r = j->is_unsealed ? journal_execute(j, views_without_checksums) : 0;
    return r < 0 ? r : journal_prepare_statements(j);
}

/* ---- opening ---- */

/* Makes durable what a killed writer left in SQLite's log. A sync alone is not enough: after a
 * failed sync Linux marks pages as clean that never reached the disk. So the log is written again
 * first. */
static int make_log_durable(const char *path)
{
    _cleanup_free_ char *name = text_format("%s-wal", path), *chunk = malloc(LOG_CHUNK_SIZE);
    if (!name || !chunk)
        return -ENOMEM;
    _cleanup_close_ int fd = open(name, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0)
        return errno == ENOENT ? 0 : -errno;
    ssize_t size;
    for (off_t at = 0; (size = pread(fd, chunk, LOG_CHUNK_SIZE, at)) > 0; at += size) {
        const ssize_t written = pwrite(fd, chunk, (size_t)size, at);
        if (written != size)
            return written >= 0 || errno == ENOSPC || errno == EDQUOT ? -ENOSPC : -EIO;
    }
    return size < 0 || fdatasync(fd) < 0 ? -errno : 0;
}

/* Makes btrfs overwrite the files of the folder in place. It does so for files that get this flag
 * from their folder when they are created. Then the blocks of a file are sufficient, unless a
 * snapshot shares them. Such files have no checksums of btrfs; SQLite's log has its own. */
static void make_btrfs_write_in_place(const char *path)
{
    int flags = 0;
    _cleanup_free_ char *copy = strdup(path);
    const char *folder = copy ? dirname(copy) : "";
    if (disk_writes_in_place(folder))
        return;
    _cleanup_close_ int fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0 || ioctl(fd, FS_IOC_GETFLAGS, &flags) < 0)
        return;
    flags |= FS_NOCOW_FL;
    ioctl(fd, FS_IOC_SETFLAGS, &flags); /* other file systems refuse it */
}

/* Restricts the journal's files to their owner. SQLite creates -wal and -shm with the mode of the
 * database. A process that can read the -shm file can lock it and so block all commits. If other
 * users had access to it, it is replaced, which makes their locks ineffective. */
static int restrict_files(const char *path)
{
    _cleanup_free_ char *log = text_format("%s-wal", path), *index = text_format("%s-shm", path);
    struct stat st;
    if (!log || !index)
        return -ENOMEM;
    int fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, JOURNAL_FILE_MODE);
    if (fd >= 0)
        close(fd);
    else if (errno != EEXIST)
        return -errno;
    int r = journal_restrict_mode(path);
    if (r == 0)
        r = journal_restrict_mode(log);
    if (r < 0)
        return r;
    if (stat(index, &st) == 0 && (st.st_mode & (S_IRWXG | S_IRWXO)) != 0 && unlink(index) < 0)
        return -errno;
    return 0;
}

static bool is_empty_file(const char *path)
{
    struct stat st;
    return stat(path, &st) < 0 ? errno == ENOENT : st.st_size == 0;
}

static int journal_open_database(struct journal *j, const char *path, struct journal_mark *ret_mark)
{
    const bool read_only = j->options.read_only;
    if (j->options.reserve)
        make_btrfs_write_in_place(path);
    if (!read_only && (j->lock_fd = journal_lock(path)) < 0)
        return j->lock_fd;
    int r = journal_read_mark(j, path, ret_mark);
    /* SQLite would delete the log of an empty database, which may have the last changes. */
    if (r == 0 && j->was_created && is_empty_file(path))
        r = -ENOMEDIUM;
    if (r == 0 && !read_only)
        r = restrict_files(path);
    if (r == 0 && !read_only)
        r = make_log_durable(path);
    if (r < 0)
        return r;

    const int access =
        read_only ? SQLITE_OPEN_READONLY : SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE;
    int result = journal_open_sqlite(path, access, &j->db);
    if (result == SQLITE_OK)
        result = sqlite3_busy_timeout(j->db, JOURNAL_BUSY_TIMEOUT_MS);
    if (result != SQLITE_OK || read_only)
        return journal_errno(j->db, result);

    /* Keep the -wal and -shm files after the last close: a reader may not be able to create
     * them. */
    int persist = 1;
    sqlite3_file_control(j->db, "main", SQLITE_FCNTL_PERSIST_WAL, &persist);
    sqlite3_wal_autocheckpoint(j->db, JOURNAL_LOG_PAGES);
    /* After a checkpoint SQLite reuses the space of the log, also on a full disk. With more than
     * about 4,000 pages in it the -shm file would have to grow after a commit was written, and
     * could not. */
    return journal_execute(
        j, "PRAGMA page_size = 8192;" /* for a new file; imports are faster than with 4096 */
           "PRAGMA journal_mode = WAL;"
           "PRAGMA synchronous = FULL;"
           "PRAGMA journal_size_limit = 16000000;"
           "PRAGMA secure_delete = FAST;"); /* does not write pages only to erase them */
}

/* Returns a number that identifies this file, and that a copy of it does not have. */
static int read_file_identity(const char *path, uint64_t *ret)
{
    struct statx st;
    if (statx(AT_FDCWD, path, 0, STATX_INO | STATX_BTIME, &st) < 0)
        return -errno;
    const uint64_t born_ns = (uint64_t)st.stx_btime.tv_sec * 1000000000 + st.stx_btime.tv_nsec;
    *ret = (st.stx_ino << 32 | st.stx_ino >> 32) ^ born_ns ^ 1;
    return 0;
}

static int store_file_identity(struct journal *j, const void *file, struct journal_span *)
{
    uint64_t known = 0;
    int r = journal_run_number(j, STATEMENT_GET_FILE, &known);
    if (r == 0)
        r = journal_run_with(j, STATEMENT_SET_FILE, *(const uint64_t *)file);
    if (r == 0 && known != 0)
        r = journal_run(j, STATEMENT_NEW_JOURNAL);
    return r < 0 ? r : journal_seal_place(j);
}

/* Gives a journal that was restored from a copy a new id. It lacks entries that it has confirmed to
 * other nodes since, so they must take it for a different journal. */
static int renew_id_of_copy(struct journal *j, const char *path)
{
    uint64_t known = 0, file = 0;
    int r = read_file_identity(path, &file);
    if (r == 0)
        r = journal_run_number(j, STATEMENT_GET_FILE, &known);
    return r < 0 || known == file ? r
                                  : journal_try_transaction(j, true, store_file_identity, &file);
}

static int journal_begin_writing(struct journal *j, const char *path)
{
    int r = journal_drop_import(j);
    if (r == 0)
        r = renew_id_of_copy(j, path);
    if (r == 0)
        r = journal_note_created(j, path);
    if (r < 0)
        return r;
    /* Without the index a search by time is only slow, and the next start tries again. */
    r = journal_index_times(j);
    if (r < 0 && r != -ENOSPC && r != -EDQUOT)
        return r;
    journal_write_mark(j);
    if (!j->options.reserve)
        return 0;
    journal_use_reserve(j); /* until the reserve is known to exist */
    return journal_make_room(j);
}

static char *describe_open_error(const struct journal *j, const char *path, int error, int schema)
{
    const bool read_only = j->options.read_only;
    switch (-error) {
    case EACCES:
    case EPERM:
    case EROFS:
        return text_format(
            read_only ? "%s: permission denied; while the service is stopped, only root and "
                        "the service's user can read its state"
                      : "%s: permission denied; the user of the service must own the "
                        "state directory and be able to write to it",
            path);
    case ENOENT:
        return text_format("%s: no such file or directory", path);
    case ENODATA:
        return text_format("%s: the journal is empty; start the service first", path);
    case EBUSY:
        return text_format("%s: another process uses the journal; is the service already running?",
                           path);
    case EUCLEAN:
        return text_format("%s is damaged: %s", path, journal_damage(j));
    case ENOMEDIUM:
        return text_format("%s: there was a journal here, and now it is missing or empty; to start "
                           "over, remove %s-lock too",
                           path, path);
    case EMEDIUMTYPE:
        return text_format(
            "%s: a database, but not a ClusPort journal; specify another state directory", path);
    case EPROTONOSUPPORT:
        return text_format("%s: the journal has schema %d, this version knows %d; run the version "
                           "that wrote it, or a later one",
                           path, schema, SCHEMA_VERSION);
    case ENOSPC:
        return text_format("%s: the disk is full; free some space and start again", path);
    default:
        return text_format("%s: %s", path, strerror(-error));
    }
}

static int journal_open_once(const char *path, const struct journal_options *options,
                             struct journal **ret, char **ret_error)
{
    struct journal_mark mark = {0};
    int schema = 0;
    struct journal *j = calloc(1, sizeof(*j));
    if (!j)
        return -ENOMEM;

    j->options = *options;
    j->lock_fd = -1;
    int r = journal_open_database(j, path, &mark);
    if (r == 0)
        r = journal_adopt_schema(j, &schema);
    if (r == -EMEDIUMTYPE && mark.commits > 0)
        r = journal_note_damage(j, "its tables are missing");
    /* A reader uses most pages once. Few buffers for them stay in the processor's cache. */
    if (r == 0 && options->read_only)
        r = journal_execute(j, "PRAGMA cache_size = 32");
    if (r == 0)
        r = options->is_unchecked ? journal_guess_span(j) : journal_refresh(j);
    if (r == 0 && !options->is_unchecked)
        r = journal_check_mark(j, &mark);
    if (r == 0 && !options->read_only)
        r = journal_begin_writing(j, path);
    if (r == -EDQUOT)
        r = -ENOSPC;
    if (r < 0) {
        *ret_error = describe_open_error(j, path, r, schema);
        if (r == -EUCLEAN &&
            j->db) /* a checkpoint would empty the log, which may have the missing changes */
            sqlite3_db_config(j->db, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
        journal_close(j);
        return r;
    }
    *ret = j;
    return 0;
}

int journal_open(const char *path, const struct journal_options *options, struct journal **ret,
                 char **ret_error)
{
    _cleanup_free_ char *error = NULL;
    int r = log_index_init();
    if (r < 0)
        return r;
    log_index_set_writer(!options->read_only);
    r = journal_open_once(path, options, ret, &error);
    while (r == -ENOSPC && options->reserve && cow_reserve_release(path)) {
        free(TAKE_PTR(error));
        r = journal_open_once(path, options, ret, &error);
    }
    log_index_set_writer(false);
    if (r < 0 && ret_error)
        *ret_error = TAKE_PTR(error);
    return r;
}

static int write_nothing(struct journal *, const void *, struct journal_span *)
{
    return 0;
}

/* Makes the database alone the whole journal. The log keeps its blocks, and with them old pages:
 * damage in it would let those before it hide the newer ones of the database. The first commit
 * after a complete checkpoint makes them all invalid. */
static void journal_retire_log(struct journal *j)
{
    sqlite3_busy_timeout(j->db, 0);
    if (sqlite3_wal_checkpoint_v2(j->db, "main", SQLITE_CHECKPOINT_RESTART, NULL, NULL) ==
        SQLITE_OK)
        journal_try_transaction(j, false, write_nothing, NULL);
}

void journal_close(struct journal *j)
{
    if (!j)
        return;
    journal_free_import(j);
    if (j->options.reserve && j->has_committed)
        journal_retire_log(j);
    for (size_t i = 0; i < STATEMENT_COUNT; i++)
        sqlite3_finalize(j->statements[i]);
    if (j->options.reserve && j->db) /* so the log keeps its blocks for the next start */
        journal_execute(j, "PRAGMA journal_size_limit = -1");
    sqlite3_close(j->db);
    if (j->lock_fd >= 0)
        close(j->lock_fd);
    free(j);
}
