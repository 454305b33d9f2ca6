/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <signal.h>
#include <sqlite3.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "base/text.h"
#include "check.h"
#include "fixture.h"
#include "support/test.h"
#include "unseal.h"

static const struct journal_options reading = {.read_only = true};
static const struct journal_options writing = {.keep_changes = JOURNAL_KEEP_CHANGES};

static void execute(const char *path, const char *sql)
{
    sqlite3 *db = NULL;
    assert_int_equal(sqlite3_open(path, &db), SQLITE_OK);
    assert_int_equal(sqlite3_exec(db, sql, NULL, NULL, NULL), SQLITE_OK);
    sqlite3_close(db);
}

static void assert_refused(const char *path, const struct journal_options *options, int error,
                           const char *words)
{
    struct journal *j = NULL;
    _cleanup_free_ char *text = NULL;
    assert_int_equal(journal_open(path, options, &j, &text), error);
    assert_null(j);
    assert_non_null(text);
    if (!strstr(text, words) || !strstr(text, path))
        fail_msg("\"%s\" does not say \"%s\" of %s", text, words, path);
    assert_int_equal(journal_open(path, options, &j, NULL), error); /* the text is optional */
}

static uint64_t commit_five(struct journal *j)
{
    assert_int_equal(commit_changes(j, 5, 300), 0);
    return journal_last_revision(j);
}

static void test_killed_writer(void **state)
{
    const struct scratch *s = *state;
    for (int round = 1; round <= 5; round++) {
        const uint64_t reported = kill_writer(s->path, commit_five, 10 * round);
        struct journal *j = open_journal(s->path, NULL);
        assert_true(journal_last_revision(j) >= reported);
        assert_true(journal_last_revision(j) % 5 == 0); /* batches are complete */
        assert_changes(j, 1, journal_last_revision(j));
        assert_int_equal(journal_check(j), 0);
        journal_close(j);
    }
}

static void test_reader_beside_the_writer(void **state)
{
    const struct scratch *s = *state;
    struct journal *writer = open_journal(s->path, NULL);
    assert_int_equal(commit_changes(writer, 10, 100), 0);

    struct journal *reader = open_journal(s->path, &reading);
    assert_changes(reader, 1, 10);
    for (uint64_t n = 11; n <= 3000; n++) {
        assert_int_equal(commit_changes(writer, 1, 1000), 0); /* several checkpoints */
        if (n % 500 == 0) {
            assert_true(journal_last_revision(reader) == n);
            assert_changes(reader, 1, n);
        }
    }
    assert_int_equal(journal_check(reader), 0);
    journal_close(writer);
    assert_true(journal_last_revision(reader) == 3000);
    journal_close(reader);

    reader = open_journal(s->path, &reading); /* and without a writer */
    assert_changes(reader, 1, 3000);
    journal_close(reader);
}

static void require_root(void)
{
    if (geteuid() != 0) {
        print_message("skipped: becoming another user takes root\n");
        skip();
    }
}

/* A user who can read the files if their modes allow it, and write none. */
static void become_nobody(void)
{
    if (setgid(65534) < 0 || setuid(65534) < 0)
        _exit(2);
}

/* In a child: a read lock, for which reading is enough, on the byte of the -shm file by which
 * SQLite's writers exclude each other (sqlite.org/walformat.html). The child lives until the pipe
 * is closed. */
static pid_t lock_as_nobody(const struct scratch *s, int *ret_pipe)
{
    int held[2], over[2];
    char byte = 0;
    assert_int_equal(pipe2(held, O_CLOEXEC), 0);
    assert_int_equal(pipe2(over, O_CLOEXEC), 0);
    pid_t child = fork();
    if (child == 0) {
        close(over[1]);
        become_nobody();
        int fd = open(beside(s, "-shm"), O_RDONLY | O_CLOEXEC);
        struct flock lock = {.l_type = F_RDLCK, .l_whence = SEEK_SET, .l_start = 120, .l_len = 1};
        if (fd < 0 || fcntl(fd, F_OFD_SETLK, &lock) < 0)
            _exit(3);
        _exit(write(held[1], &byte, 1) == 1 && read(over[0], &byte, 1) == 0 ? 0 : 4);
    }
    close(held[1]);
    close(over[0]);
    assert_int_equal(read(held[0], &byte, 1), 1);
    close(held[0]);
    *ret_pipe = over[1];
    return child;
}

static void test_lock_of_another_user_is_ineffective(void **state)
{
    const struct scratch *s = *state;
    int pipe, status;
    require_root();
    assert_int_equal(chmod(s->folder, 0755), 0);
    journal_close(open_journal(s->path, NULL));
    assert_return_code(chmod(beside(s, "-shm"), 0644), errno);
    pid_t child = lock_as_nobody(s, &pipe);
    struct journal *j = open_journal(s->path, NULL);
    assert_int_equal(commit_changes(j, 10, 100), 0);
    journal_close(j);
    close(pipe);
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

static void test_one_writer(void **state)
{
    const struct scratch *s = *state;
    struct journal *j = open_journal(s->path, NULL);
    assert_refused(s->path, &writing, -EBUSY, "already running");
    assert_int_equal(commit_changes(j, 1, 1), 0);
    journal_close(j);
    journal_close(open_journal(s->path, NULL));
}

static void test_files_that_are_no_journal(void **state)
{
    const struct scratch *s = *state;
    _cleanup_free_ char *missing = text_format("%s/no/such/journal.db", s->folder);
    _cleanup_free_ char *text = text_format("%s/text", s->folder);
    _cleanup_free_ char *other = text_format("%s/other.db", s->folder);
    _cleanup_free_ char *empty = text_format("%s/empty.db", s->folder);

    assert_refused(missing, &writing, -ENOENT, "no such file or directory");
    assert_refused(s->path, &reading, -ENOENT, "no such file or directory");

    FILE *f = fopen(text, "we");
    for (int i = 0; i < 1000; i++)
        fputs("not a database\n", f);
    fclose(f);
    assert_refused(text, &writing, -EUCLEAN, "is damaged");
    assert_refused(text, &reading, -EUCLEAN, "is damaged");

    execute(other, "CREATE TABLE meta(a); CREATE TABLE b(c)");
    assert_refused(other, &writing, -EMEDIUMTYPE, "not a ClusPort journal");
    assert_refused(other, &reading, -EMEDIUMTYPE, "not a ClusPort journal");

    fclose(fopen(empty, "we"));
    assert_refused(empty, &reading, -ENODATA, "start the service");
    journal_close(open_journal(empty, NULL)); /* a writer creates the journal in it */
}

/* The lock file records that a journal existed. */
static void test_lost_journal_is_not_replaced_by_an_empty_one(void **state)
{
    const struct scratch *s = *state;
    struct stat st;
    struct journal *j = open_journal(s->path, NULL);
    assert_int_equal(commit_changes(j, 300, 300), 0);
    journal_close(j);
    assert_int_equal(stat(s->path, &st), 0);

    const off_t page = 8192;
    for (off_t size = st.st_size - page; size >= page; size = size * 3 / 4) { /* truncated */
        assert_int_equal(truncate(s->path, size), 0);
        assert_refused(s->path, &writing, -EUCLEAN, "is damaged");
        assert_refused(s->path, &reading, -EUCLEAN, "is damaged");
        assert_int_equal(stat(s->path, &st), 0);
        assert_int_equal(st.st_size, size);
    }
    for (off_t size = page - 1; size > 0; size /= 3) { /* what SQLite makes of these differs */
        assert_int_equal(truncate(s->path, size), 0);
        struct journal *none = NULL;
        int r = journal_open(s->path, &writing, &none, NULL);
        assert_true(r == -EUCLEAN || r == -ENOMEDIUM);
    }
    assert_int_equal(truncate(s->path, 0), 0);
    assert_refused(s->path, &writing, -ENOMEDIUM, "start over");
    assert_refused(s->path, &reading, -ENOMEDIUM, "start over");
    assert_int_equal(unlink(s->path), 0);
    assert_refused(s->path, &writing, -ENOMEDIUM, "start over");
    assert_refused(s->path, &reading, -ENOMEDIUM, "start over");
    execute(s->path, "PRAGMA journal_mode = WAL; VACUUM"); /* a database with nothing in it */
    assert_refused(s->path, &writing, -ENOMEDIUM, "start over");
    assert_int_equal(unlink(s->path), 0);
    assert_int_equal(unlink(beside(s, "-lock")), 0); /* as the message says */
    j = open_journal(s->path, NULL);
    assert_true(journal_last_revision(j) == 0);
    journal_close(j);
}

static int commit_three(const char *path)
{
    return commit_changes(open_journal(path, NULL), 3, 100) < 0;
}

/* SQLite would delete the log of an empty database. */
static void test_log_of_an_emptied_journal_is_not_deleted(void **state)
{
    const struct scratch *s = *state;
    _cleanup_free_ char *log = text_format("%s-wal", s->path);
    struct stat before, after;
    assert_int_equal(run_in_child(commit_three, s->path), 0);
    assert_int_equal(stat(log, &before), 0);
    assert_true(before.st_size > 0);
    assert_int_equal(truncate(s->path, 0), 0);
    assert_refused(s->path, &writing, -ENOMEDIUM, "start over");
    assert_int_equal(stat(log, &after), 0);
    assert_int_equal(after.st_size, before.st_size);
}

static void test_file_removed_under_the_writer(void **state)
{
    struct scratch *s = *state;
    struct journal *j = reopen_journal(s, NULL);
    assert_int_equal(commit_changes(j, 3, 1), 0);
    assert_int_equal(unlink(s->path), 0);
    assert_int_equal(commit_changes(j, 1, 1), -ENOENT);
    assert_changes(j, 1, 3);
}

static void test_newer_schema(void **state)
{
    const struct scratch *s = *state;
    struct journal *j = open_journal(s->path, NULL);
    assert_int_equal(commit_changes(j, 3, 1), 0);
    journal_close(j);
    execute(s->path, "UPDATE meta SET value = 99 WHERE key = 'schema'");
    assert_refused(s->path, &writing, -EPROTONOSUPPORT, "schema 99");
    assert_refused(s->path, &reading, -EPROTONOSUPPORT, "schema 99");
    execute(s->path, "UPDATE meta SET value = 5 WHERE key = 'schema'");
    j = open_journal(s->path, NULL);
    assert_changes(j, 1, 3);
    journal_close(j);
}

/* A file of version 0.2.0 keeps everything. */
static void test_older_schema(void **state)
{
    const struct scratch *s = *state;
    struct journal *j = open_journal(s->path, NULL);
    const uint64_t history = journal_history(j);
    _cleanup_(journal_batch_fini) struct journal_batch b = {0};

    make_batch(&b, 1, 3, 1);
    put_row(&b, OBJECT_GROUP, "g", "{}");
    assert_int_equal(journal_commit(j, &b), 0);
    journal_close(j);
    assert_int_equal(unlink(beside(s, "-lock")), 0);
    execute(s->path, UNSEAL_SQL
            "DROP TABLE tail; DROP TABLE deleted; ALTER TABLE object RENAME TO newer;"
            "CREATE TABLE object(type INTEGER NOT NULL, key TEXT NOT NULL, json TEXT NOT NULL,"
            " PRIMARY KEY(type, key)) WITHOUT ROWID;"
            "INSERT INTO object SELECT type, key, json FROM newer; DROP TABLE newer;"
            "DELETE FROM meta WHERE key NOT IN ('schema', 'change_bytes', 'history');"
            "UPDATE meta SET value = 2 WHERE key = 'schema'");
    assert_refused(s->path, &reading, -EPROTONOSUPPORT, "schema 2");
    j = open_journal(s->path, NULL);
    assert_true(journal_history(j) == history);
    assert_changes(j, 1, 3);
    assert_objects(j, "2/g={};");
    assert_int_equal(commit_changes(j, 1, 1), 0);
    journal_close(j);
}

static int open_as_nobody(const char *path)
{
    become_nobody();
    for (int reads = 0; reads <= 1; reads++) {
        struct journal *j = NULL;
        _cleanup_free_ char *text = NULL;
        if (journal_open(path, reads ? &reading : &writing, &j, &text) != -EACCES ||
            !strstr(text, "permission denied"))
            return 1;
    }
    return 0;
}

/* The files are closed to others even if their directory is not. */
static void test_no_permission(void **state)
{
    const struct scratch *s = *state;
    require_root();
    journal_close(open_journal(s->path, NULL));
    assert_int_equal(run_in_child(open_as_nobody, s->path), 0);
    assert_return_code(chmod(s->folder, 0755), errno);
    assert_int_equal(run_in_child(open_as_nobody, s->path), 0);
}

/* Fills the disk, checks that nothing of the failed batch is stored, frees space and continues. */
static void fill_and_go_on(const char *path, int (*free_space)(void), int error)
{
    struct journal *j = open_journal(path, NULL);
    uint64_t kept = 0;
    int r = 0;

    for (int i = 0; i < 1000 && r == 0; i++) {
        kept = journal_last_revision(j);
        r = commit_changes(j, 20, 2000);
    }
    assert_int_equal(r, error);
    assert_true(kept > 0);
    assert_true(journal_last_revision(j) == kept);
    assert_changes(j, 1, kept);
    assert_int_equal(commit_changes(j, 20, 2000), error);

    assert_int_equal(free_space(), 0);
    assert_int_equal(commit_changes(j, 20, 2000), 0);
    assert_true(journal_last_revision(j) == kept + 20);
    assert_changes(j, 1, kept + 20);
    assert_int_equal(journal_check(j), 0);
    journal_close(j);
    j = open_journal(path, NULL);
    assert_changes(j, 1, kept + 20);
    journal_close(j);
}

static const char *mount_point;

static int grow_mount(void)
{
    return mount("none", mount_point, NULL, MS_REMOUNT, "size=64m");
}

static void test_full_disk(void **state)
{
    struct scratch *s = *state;
    mount_point = use_tmpfs(s, "size=2m");
    fill_and_go_on(s->path, grow_mount, -ENOSPC);
}

static int leave_a_large_log(const char *path)
{
    struct journal *j = open_journal(path, NULL);
    return commit_changes(j, 200, 100000) < 0 || commit_changes(j, 1, 1) < 0 ||
           commit_changes(j, 1, 1) < 0;
}

/* The commit must fail while the log is written, not later, when the -shm file has to grow. */
static void test_full_disk_with_a_large_log(void **state)
{
    struct scratch *s = *state;
    _cleanup_free_ char *fill =
        text_format("cat /dev/zero >%s/filler 2>/dev/null", use_tmpfs(s, "size=80m"));
    int r = 0;
    assert_int_equal(run_in_child(leave_a_large_log, s->path), 0);
    assert_int_not_equal(system(fill), 0);

    struct journal *j = reopen_journal(s, NULL);
    while (r == 0)
        r = commit_changes(j, 1, 20000);
    assert_int_equal(r, -ENOSPC);
    assert_int_equal(commit_changes(j, 1, 20000), -ENOSPC);
    const uint64_t last = journal_last_revision(j);
    assert_true(journal_last_revision(reopen_journal(s, NULL)) == last);
}

static int lift_limit(void)
{
    struct rlimit limit;
    getrlimit(RLIMIT_FSIZE, &limit);
    limit.rlim_cur = limit.rlim_max;
    return setrlimit(RLIMIT_FSIZE, &limit);
}

static void test_file_size_limit(void **state)
{
    const struct scratch *s = *state;
    struct rlimit limit;

    signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &limit), 0);
    limit.rlim_cur = 2 << 20;
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &limit), 0);
    fill_and_go_on(s->path, lift_limit, -EIO);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SCRATCH_TEST(test_killed_writer),
        SCRATCH_TEST(test_reader_beside_the_writer),
        SCRATCH_TEST(test_lock_of_another_user_is_ineffective),
        SCRATCH_TEST(test_one_writer),
        SCRATCH_TEST(test_files_that_are_no_journal),
        SCRATCH_TEST(test_lost_journal_is_not_replaced_by_an_empty_one),
        SCRATCH_TEST(test_log_of_an_emptied_journal_is_not_deleted),
        SCRATCH_TEST(test_file_removed_under_the_writer),
        SCRATCH_TEST(test_newer_schema),
        SCRATCH_TEST(test_older_schema),
        SCRATCH_TEST(test_no_permission),
        SCRATCH_TEST(test_full_disk),
        SCRATCH_TEST(test_full_disk_with_a_large_log),
        SCRATCH_TEST(test_file_size_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
