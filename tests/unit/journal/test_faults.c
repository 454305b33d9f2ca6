/* SPDX-License-Identifier: MIT */
/* Each statement, sync and allocation of the journal fails in turn. The caller must learn of it, and the journal must be as
 * it was. The tests also list the syncs, whose absence shows only after a power cut. */
#include <fcntl.h>
#include <sys/stat.h>

#include "base/macro.h"
#include "base/text.h"
#include "check.h"
#include "dump.h"
#include "fixture.h"
#include "journal/cow_reserve.h"
#include "journal/entries.h"
#include "journal/internal.h"
#include "support/count.h"
#include "support/no_memory.h"
#include "support/test.h"
#include "support/wrap.h"
#include "unseal.h"

static const struct scratch *scratch;
static struct journal *j;
static const struct journal_options options = {.keep_changes = 4, .reserve = true};

/* ---- faults ---- */

static unsigned calls_left; /* until one fails, or 0 */
static char failed[100];    /* the call that has failed */
static int commit_result;   /* of the next COMMIT, which SQLite then has rolled back; or 0 */
static char synced[500];    /* names of the files that were synced or renamed */
static bool is_copy_on_write;

bool disk_writes_in_place(const char *path);
bool disk_writes_in_place(const char *)
{
    return !is_copy_on_write;
}

/* A ROLLBACK does not fail: the journal would have no way left to end a transaction. */
static bool must_fail(const char *call)
{
    if (!call || strcmp(call, "ROLLBACK") == 0 || strstr(call, "journal_size_limit = -1") ||
        calls_left == 0 || --calls_left > 0)
        return false;
    snprintf(failed, sizeof(failed), "'%.90s'", call);
    errno = EIO;
    return true;
}

WRAP(int, sqlite3_step, sqlite3_stmt *s)
{
    if (commit_result && strcmp(sqlite3_sql(s), "COMMIT") == 0) {
        const int result = commit_result;
        commit_result = 0;
        sqlite3_exec(sqlite3_db_handle(s), "ROLLBACK", NULL, NULL, NULL);
        return result;
    }
    return must_fail(sqlite3_sql(s)) ? SQLITE_IOERR_READ : __real_sqlite3_step(s);
}

WRAP(int, sqlite3_exec, sqlite3 *db, const char *sql, int (*each)(void *, int, char **, char **),
     void *context, char **error)
{
    return must_fail(sql) ? SQLITE_IOERR_READ : __real_sqlite3_exec(db, sql, each, context, error);
}

WRAP(int, sqlite3_prepare_v2, sqlite3 *db, const char *sql, int size, sqlite3_stmt **ret,
     const char **rest)
{
    return must_fail(sql) ? SQLITE_IOERR_READ : __real_sqlite3_prepare_v2(db, sql, size, ret, rest);
}

WRAP(int, sqlite3_prepare_v3, sqlite3 *db, const char *sql, int size, unsigned flags,
     sqlite3_stmt **ret, const char **rest)
{
    return strcmp(sql, "COMMIT") == 0 && must_fail(sql)
               ? SQLITE_IOERR_READ
               : __real_sqlite3_prepare_v3(db, sql, size, flags, ret, rest);
}

static int note_sync(int fd)
{
    char link[32], path[200] = "";
    snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
    assert_true(readlink(link, path, sizeof(path) - 1) > 0);
    const char *name = strrchr(path, '/') + 1;
    name = strcmp(name, strrchr(scratch->folder, '/') + 1) == 0 ? "folder" : name;
    if (strlen(synced) < 300)
        strcat(strcat(synced, name), " ");
    return must_fail(name) ? -1 : 0;
}

WRAP(int, fsync, int fd)
{
    return note_sync(fd);
}

WRAP(int, fdatasync, int fd)
{
    return note_sync(fd);
}

WRAP(int, syncfs, int fd)
{
    return note_sync(fd);
}

WRAP(int, rename, const char *from, const char *to)
{
    if (strlen(synced) < 300)
        strcat(synced, "rename ");
    return must_fail("rename") ? -1 : __real_rename(from, to);
}

static void expect_synced(const char *names)
{
    assert_string_equal(synced, names);
    synced[0] = '\0';
}

/* Makes call number n fail, or that allocation. */
static void arm(bool is_memory, unsigned n)
{
    failed[0] = synced[0] = '\0';
    calls_left = is_memory ? 0 : n;
    fail_allocation(is_memory ? n : 0);
}

static bool disarm(void)
{
    calls_left = 0;
    if (allocation_has_failed())
        strcpy(failed, "an allocation");
    return *failed;
}

/* ---- the state of a journal ---- */

static char *describe_journal(void)
{
    _cleanup_(journal_place_fini) struct journal_place p = {0};
    struct buffer text = {0};
    assert_true(sqlite3_get_autocommit(j->db));
    for (size_t i = 0; i < STATEMENT_COUNT; i++)
        assert_false(sqlite3_stmt_busy(j->statements[i]));
    assert_int_equal(journal_dump(j, 0, &text) | journal_get_place(j, &p), 0);
    buffer_printf(&text, "%d %d %d %d %d %d %d %d", (int)p.promised, (int)p.followed, (int)p.last,
                  (int)j->span.first, (int)j->span.last, (int)j->span.bytes,
                  (int)journal_history(j), (int)query_number(j, "SELECT count(*) FROM deleted"));
    buffer_append_zero(&text, 1);
    return (char *)text.data;
}

/* Lets each call or allocation of an action fail, until the action succeeds. Returns the number of failures. */
static unsigned fail_each(bool is_memory, int (*act)(void))
{
    _cleanup_free_ char *before = j ? describe_journal() : NULL;
    const size_t descriptors = count_descriptors();
    for (unsigned n = 1;; n++) {
        arm(is_memory, n);
        const int r = act();
        if (!disarm()) {
            assert_int_equal(r, 0);
            return n - 1;
        }
        if (r != (is_memory ? -ENOMEM : -EIO))
            fail_msg("the result is %d after a failure of %s", r, failed);
        _cleanup_free_ char *after = j ? describe_journal() : NULL;
        assert_true(text_equal(before, after));
        assert_int_equal(count_descriptors(), descriptors);
    }
}

static int set_up(void **state)
{
    scratch_setup(state);
    scratch = *state;
    j = open_journal(scratch->path, &options);
    return 0;
}

static int tear_down(void **state)
{
    disarm();
    journal_close(TAKE_PTR(j));
    is_copy_on_write = false;
    return scratch_teardown(state);
}

/* ---- writing and reading ---- */

static struct journal_batch batch;
static struct buffer encoded;
static uint64_t entry_number;

/* Makes the next batch. It has three changes, puts a row, and deletes that of the batch before. */
static void prepare_batch(uint64_t number)
{
    journal_batch_fini(&batch);
    buffer_fini(&encoded);
    entry_number = number;
    if (number == 0)
        return;
    make_batch(&batch, 3 * number - 2, 3, 10);
    put_row(&batch, OBJECT_GROUP, (char[]){(char)('a' + number), 0}, "{}");
    put_row(&batch, OBJECT_GROUP, (char[]){(char)('a' + number - 1), 0}, NULL);
    assert_int_equal(journal_batch_encode(&batch, &encoded), 0);
}

static int commit_batch(void)
{
    return journal_commit(j, &batch);
}

static int write_entry(void)
{
    const struct journal_entry e = {entry_number, "head", 4, encoded.data, encoded.size};
    return journal_write(j,
                         &(struct journal_write){entry_number - 1, true, &e, 1, entry_number + 10,
                                                 entry_number + 5, entry_number + 70, true});
}

static int accept_entry(void *context, uint64_t, const void *, size_t, const void *, size_t)
{
    return *(int *)context;
}

static int accept_row(void *context, enum object_type type, const char *, const char *, size_t)
{
    *(int *)context += (int)type;
    return 0;
}

static int read_all(void)
{
    _cleanup_(journal_place_fini) struct journal_place p = {0};
    _cleanup_(buffer_fini) struct buffer b = {0};
    struct journal_batch decoded = {0};
    int r = journal_get_place(j, &p);
    r = r < 0 ? r : journal_read(j, 0, SIZE_MAX, &b, &(size_t){0});
    r = r < 0 ? r : journal_read_tail(j, accept_entry, &(int){0});
    r = r < 0 ? r : journal_load(j, accept_row, &(int){0});
    r = r < 0 ? r : journal_refresh(j);
    r = r < 0 ? r : journal_batch_decode(encoded.data, encoded.size, &decoded);
    r = r < 0 ? r : journal_batch_put(&decoded, OBJECT_GROUP, "k", "{}", 2);
    buffer_fini(&b);
    r = r < 0 ? r : journal_batch_encode(&decoded, &b);
    assert_true(r == 0 || b.size == 0);
    journal_batch_fini(&decoded);
    return r;
}

static void test_commits(void **)
{
    for (uint64_t n = 1; n <= 2; n++) {
        prepare_batch(n);
        assert_true(fail_each(false, commit_batch) > 8);
    }
    assert_objects(j, "2/c={};");
    assert_changes(j, 3, 6);
    assert_int_equal(query_number(j, "SELECT count(*) FROM deleted"),
                     0); /* only copies need them */
    assert_int_equal(journal_check(j), 0);

    /* After these results the commit is certainly not on disk. */
    static const int results[][2] = {{SQLITE_IOERR_WRITE, EIO},
                                     {SQLITE_IOERR_FSYNC, ENOTRECOVERABLE},
                                     {SQLITE_NOMEM, ENOTRECOVERABLE}};
    prepare_batch(3);
    for (size_t i = 0; i < ARRAY_SIZE(results); i++) {
        commit_result = results[i][0];
        assert_int_equal(commit_batch(), -results[i][1]);
    }
    batch.changes.failed = true;
    assert_int_equal(commit_batch(), -ENOMEM);
    assert_int_equal(journal_batch_encode(&batch, &encoded), -ENOMEM);
    prepare_batch(0);
}

static void test_entries(void **)
{
    _cleanup_(journal_place_fini) struct journal_place p = {0};
    int sum = 0;
    for (uint64_t n = 1; n <= 4; n++) {
        prepare_batch(n);
        fail_each(n == 4, write_entry);
    }
    assert_true(fail_each(false, read_all) > 15 && fail_each(true, read_all) > 5);
    assert_int_equal(journal_read_tail(j, accept_entry, &(int){7}), 7);
    assert_int_equal(journal_get_place(j, &p), 0);
    assert_true(p.applied == 3 && p.last == 4 && p.promised == 14 && p.followed == 9);
    assert_int_equal(query_number(j, "SELECT sum(entry) FROM deleted"), 2 + 3);
    assert_int_equal(journal_check(j), 0);

    prepare_batch(0);
    put_row(&batch, 99, "", "");
    put_row(&batch, 100, "", "");
    assert_int_equal(commit_batch(), 0);
    assert_int_equal(journal_load(j, accept_row, &sum), 0);
    assert_int_equal(sum, OBJECT_GROUP + 99);
    assert_int_equal(journal_load_protocol(j, accept_row, &sum), 0);
    assert_int_equal(sum, OBJECT_GROUP + 99 + 100);
    assert_int_equal(journal_execute(j, "UPDATE tail SET number = 5"), 0);
    assert_int_equal(journal_write(j, &(struct journal_write){.apply = 5}), -EUCLEAN);
    assert_int_equal(journal_execute(j, "DELETE FROM meta WHERE key = 'applied_head'"), 0);
    assert_int_equal(journal_get_place(j, &p), -EUCLEAN);
    assert_int_equal(journal_execute(j, "DELETE FROM meta WHERE key = 'promised'"), 0);
    assert_int_equal(journal_test_disk(j), -EUCLEAN);
    prepare_batch(0);
}

/* ---- copies ---- */

static struct buffer parts[5];
static uint64_t copy_after;

static int export_parts(void)
{
    struct journal_copy *c = NULL;
    int r = journal_copy_open(beside(scratch, ".source"), copy_after, 3 * copy_after, &c);
    for (size_t i = 0; i < ARRAY_SIZE(parts); i++) {
        buffer_fini(&parts[i]);
        r = r < 0 ? r : journal_copy_next(c, SIZE_MAX, &parts[i]);
        assert_true(r == 0 || parts[i].size == 0);
    }
    journal_copy_close(c);
    return r;
}

static int import_parts(void)
{
    int r = 0;
    for (size_t i = 0; r == 0; i++)
        r = journal_copy_import(j, parts[i].data, parts[i].size);
    assert_null(j->import);
    return MIN(r, 0);
}

static void test_copies(void **)
{
    struct journal *source = open_journal(beside(scratch, ".source"), NULL), *target = j;
    for (copy_after = 0; copy_after <= 2; copy_after += 2) {
        j = source;
        for (uint64_t n = copy_after ? 4 : 1; n <= copy_after + 3; n++) {
            prepare_batch(n);
            assert_int_equal(write_entry(), 0);
        }
        j = NULL;
        /* SQLite keeps the descriptor of a closed connection while this process has locks on the file. */
        assert_int_equal(export_parts(), 0);
        for (int is_memory = 0; is_memory < 2 && copy_after == 0; is_memory++)
            assert_true(fail_each(is_memory, export_parts) > 5);
        j = target;
        assert_true(fail_each(false, import_parts) > 15);
        assert_int_equal(journal_last_revision(j), journal_last_revision(source));
        assert_objects(j, copy_after ? "2/e={};" : "2/c={};");
        assert_int_equal(query_number(j, "SELECT sum(entry) FROM deleted"),
                         copy_after ? 2 + 3 + 4 : 2);
        assert_int_equal(journal_check(j), 0);
    }

    /* The engine needs the room of an import. */
    copy_after = 0;
    assert_int_equal(export_parts() | journal_copy_import(j, parts[0].data, parts[0].size), 0);
    assert_int_equal(query_number(j, "PRAGMA wal_autocheckpoint"), 4000);
    commit_result = SQLITE_FULL;
    assert_int_equal(write_entry(), 0);
    assert_null(j->import);
    assert_int_equal(query_number(j, "SELECT count(*) FROM sqlite_master WHERE name LIKE 'copy%'"),
                     0);
    for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
        buffer_fini(&parts[i]);
    journal_close(source);
    prepare_batch(0);
}

/* ---- files ---- */

static int open_and_close(void)
{
    struct journal *opened = NULL;
    const int r = journal_open(scratch->path, &(struct journal_options){0}, &opened, NULL);
    journal_close(opened);
    return r;
}

static int back_up(void)
{
    const int r =
        journal_backup(scratch->path, beside(scratch, ".copy"), &(struct journal_backup){0});
    assert_int_equal(access(beside(scratch, ".copy-new"), F_OK), -1);
    return r;
}

static void test_opening_and_backups(void **)
{
    assert_int_equal(commit_changes(j, 3, 10), 0);
    assert_int_equal(query_number(j, "PRAGMA page_size"), 8192);
    assert_int_equal(query_number(j, "PRAGMA wal_autocheckpoint"), 500);
    assert_int_equal(query_number(j, "PRAGMA synchronous"), 2);
    assert_int_equal(query_number(j, "PRAGMA journal_size_limit"), 16000000);
    assert_int_equal(query_number(j, "PRAGMA busy_timeout"), 5000);
    assert_int_equal(query_number(j, "SELECT value FROM meta WHERE key = 'schema'"), 5);
    assert_int_equal(journal_execute(j,
                                     UNSEAL_SQL "UPDATE meta SET value = 1 WHERE key = 'file';"
                                                "UPDATE meta SET value = 3 WHERE key = 'schema'"),
                     0);
    journal_close(TAKE_PTR(j));
    assert_int_equal(truncate(beside(scratch, "-lock"), 1), 0); /* that version wrote no mark */
    journal_close(open_journal(scratch->path, &(struct journal_options){.read_only = true}));
    assert_true(fail_each(false, open_and_close) > 15);
    expect_synced("journal.db-wal ");
    for (unsigned n = 1; n < 20; n++) {
        arm(true, n);
        const int r = open_and_close();
        assert_int_equal(r, disarm() ? -ENOMEM : 0);
    }
    fail_each(true, back_up);
    fail_each(false, back_up);
    expect_synced("journal.db.copy-new rename folder ");
    j = open_journal(beside(scratch, ".copy"), NULL);
    expect_synced("journal.db.copy-lock folder ");
    assert_changes(j, 1, 3);
    assert_int_equal(commit_changes(j, 1, 10), 0);
    arm(false, 1);
    assert_int_equal(journal_close_alone(TAKE_PTR(j)), -EIO);
    assert_int_equal(access(beside(scratch, ".copy-lock"), F_OK),
                     0); /* its log may still be needed */
}

static void test_the_other_files_of_a_journal_are_removed(void **)
{
    static const char *const endings[] = {".x-wal", ".x-shm", ".x-journal", ".x-lock",
                                          ".x-spare/blocks"};
    assert_int_equal(mkdir(beside(scratch, ".x-spare"), 0700), 0);
    for (size_t i = 0; i < ARRAY_SIZE(endings); i++)
        assert_int_equal(close(open(beside(scratch, endings[i]), O_CREAT | O_WRONLY, 0600)), 0);
    assert_int_equal(journal_remove_others(beside(scratch, ".x")), 0);
    for (size_t i = 0; i < ARRAY_SIZE(endings); i++)
        assert_int_equal(access(beside(scratch, endings[i]), F_OK), -1);
    assert_int_equal(mkdir(beside(scratch, ".x-spare"), 0700) |
                         mkdir(beside(scratch, ".x-spare/other"), 0700),
                     0);
    assert_int_equal(journal_remove_others(beside(scratch, ".x")), -ENOTEMPTY);
}

/* ---- the reserve ---- */

static uint64_t reserve(void)
{
    return query_number(j, "SELECT sum(length(value)) FROM meta WHERE key GLOB '*reserve'");
}

static uint64_t size_of(const char *ending)
{
    struct stat st;
    return stat(beside(scratch, ending), &st) == 0 ? (uint64_t)st.st_size : 0;
}

static void test_the_reserve_is_used_and_restored(void **)
{
    /* It replaces that of release 1.0.0. */
    assert_int_equal(journal_execute(j, "INSERT INTO meta VALUES('reserve', zeroblob(1000))"), 0);
    journal_close(j);
    j = open_journal(scratch->path, &(struct journal_options){.reserve = true});
    assert_int_equal(reserve(), 256 << 10);
    assert_int_equal(size_of("-wal"), 6 << 20);
    assert_true(size_of("") >= query_number(j, "PRAGMA page_count") * 8192 + (256 << 10));
    assert_int_equal(commit_changes(j, 10, 100000), 0);
    assert_true(size_of("") >= query_number(j, "PRAGMA page_count") * 8192);

    /* Half of the reserve is for new changes. Then they replace the oldest. */
    const uint64_t bytes = j->span.bytes;
    commit_result = SQLITE_FULL;
    for (unsigned i = 1; i <= 3; i++) {
        assert_int_equal(commit_changes(j, 1, 50000), 0);
        assert_int_equal(journal_first_revision(j), i < 3 ? 1 : 2);
        assert_int_equal(j->full_bytes, bytes + (128 << 10));
    }
    assert_int_equal(reserve(), 0);
    commit_result = SQLITE_FULL;
    assert_int_equal(commit_changes(j, 1, 10), -ENOSPC);

    commit_result = SQLITE_IOERR_FSYNC;
    assert_int_equal(journal_test_disk(j), -ENOTRECOVERABLE);
    for (unsigned n = 1; journal_room(j) == JOURNAL_DISK_IS_FULL; n++) {
        assert_int_equal(reserve(), 0);
        arm(false, n);
        assert_int_equal(journal_make_room(j), 0);
        assert_int_equal(journal_room(j), disarm() ? JOURNAL_DISK_IS_FULL : JOURNAL_HAS_ROOM);
        assert_true(sqlite3_get_autocommit(j->db));
    }
    assert_int_equal(reserve(), 256 << 10);

    j->room = JOURNAL_LOG_IS_HELD;
    commit_result = SQLITE_FULL;
    assert_int_equal(journal_make_room(j), 0);
    assert_int_equal(journal_room(j), JOURNAL_DISK_IS_FULL); /* the reader is no longer the cause */

    j->room = JOURNAL_LOG_IS_HELD;
    assert_int_equal(journal_make_room(j), 0);
    assert_int_equal(size_of("-wal"), 6 << 20);
    assert_int_equal(query_number(j, "PRAGMA busy_timeout"), 5000);
}

static void test_spare_blocks_are_given_up_and_restored(void **)
{
    assert_int_equal(size_of("-spare"), 0);
    is_copy_on_write = true;
    journal_use_reserve(j);
    arm(false, 0);
    assert_int_equal(journal_make_room(j), 0);
    expect_synced("blocks ");
    assert_int_equal(cow_reserve_fill(scratch->path), 0);
    expect_synced("");

    journal_use_reserve(j);
    commit_result = SQLITE_FULL;
    assert_int_equal(commit_changes(j, 1, 10), 0);
    assert_int_equal(size_of("-spare/blocks"), 14 << 20);
    expect_synced("blocks ");
    arm(false, 1);
    assert_int_equal(cow_reserve_fill(scratch->path), -EIO);
    assert_int_equal(size_of("-spare/blocks"), 16 << 20);

    /* A journal opens on a full disk too. This one has to store that it is a copy. */
    assert_int_equal(journal_execute(j, "UPDATE meta SET value = 1 WHERE key = 'file'"), 0);
    journal_close(j);
    commit_result = SQLITE_FULL;
    j = open_journal(scratch->path, &options);
    assert_int_equal(commit_result, 0);
}

#define CASE(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_commits),
        CASE(test_entries),
        CASE(test_copies),
        CASE(test_opening_and_backups),
        CASE(test_the_other_files_of_a_journal_are_removed),
        CASE(test_the_reserve_is_used_and_restored),
        CASE(test_spare_blocks_are_given_up_and_restored),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
