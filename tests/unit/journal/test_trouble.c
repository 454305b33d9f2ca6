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

/* Runs in a child process: commits and reports the last revision through the pipe, until killed. */
static void commit_until_killed(const char *path, int to)
{
    struct journal *j = NULL;
    if (journal_open(path, &writing, &j, NULL) < 0)
        _exit(1);
    for (;;) {
        if (commit_changes(j, 5, 300) < 0)
            _exit(1);
        uint64_t last = journal_last_revision(j);
        if (write(to, &last, sizeof(last)) != sizeof(last))
            _exit(1);
    }
}

static void test_killed_writer(void **state)
{
    const struct scratch *s = *state;
    uint64_t reported = 0;

    for (int round = 1; round <= 5; round++) {
        int p[2];
        assert_int_equal(pipe2(p, O_CLOEXEC), 0);
        pid_t child = fork();
        assert_true(child >= 0);
        if (child == 0)
            commit_until_killed(s->path, p[1]);
        close(p[1]);
        for (int i = 0; i < 10 * round; i++)
            assert_int_equal(read(p[0], &reported, sizeof(reported)), sizeof(reported));
        assert_int_equal(kill(child, SIGKILL), 0);
        int status;
        assert_int_equal(waitpid(child, &status, 0), child);
        assert_true(WIFSIGNALED(status));
        uint64_t more;
        while (read(p[0], &more, sizeof(more)) == sizeof(more))
            reported = more;
        close(p[0]);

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

/* A user who can read the files if their modes allow it, and write none. */
static void become_nobody(void)
{
    if (setgid(65534) < 0 || setuid(65534) < 0)
        _exit(2);
}

static int read_as_nobody(const char *path)
{
    pid_t child = fork();
    if (child == 0) {
        struct journal *j = NULL;
        _cleanup_free_ char *text = NULL;
        become_nobody();
        int r = journal_open(path, &reading, &j, &text);
        _exit(r == -EACCES && strstr(text, "permission denied") ? 0 : 3);
    }
    int status;
    waitpid(child, &status, 0);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

static void set_modes(const struct scratch *s, mode_t mode)
{
    static const char *const endings[] = {"", "-wal", "-shm", "-lock"};
    for (size_t i = 0; i < ARRAY_SIZE(endings); i++) {
        char path[256];
        snprintf(path, sizeof(path), "%s%s", s->path, endings[i]);
        assert_return_code(chmod(path, mode), errno);
    }
}

static void assert_modes(const struct scratch *s)
{
    static const char *const endings[] = {"", "-wal", "-shm", "-lock"};
    for (size_t i = 0; i < ARRAY_SIZE(endings); i++) {
        char path[256];
        struct stat st;
        snprintf(path, sizeof(path), "%s%s", s->path, endings[i]);
        assert_return_code(stat(path, &st), errno);
        assert_int_equal(st.st_mode & 07777, 0600);
    }
}

/* The files are closed to others even if an earlier version left them readable for all. */
static void test_files_are_closed_to_other_users(void **state)
{
    const struct scratch *s = *state;
    const mode_t before = umask(0);
    assert_int_equal(chmod(s->folder, 0755), 0);
    journal_close(open_journal(s->path, NULL));
    assert_modes(s);
    set_modes(s, 0666);
    struct journal *j = open_journal(s->path, NULL);
    umask(before);
    assert_int_equal(commit_changes(j, 10, 100), 0);
    assert_modes(s);
    if (geteuid() == 0)
        assert_int_equal(read_as_nobody(s->path), 0);
    journal_close(j);
}

/* In a child: a read lock, for which reading is enough, on the byte of the -shm file by which
 * SQLite's writers exclude each other (sqlite.org/walformat.html). The child lives until the pipe
 * is closed. */
static pid_t lock_as_nobody(const struct scratch *s, int *ret_pipe)
{
    int held[2], over[2];
    char byte = 0, path[256];
    snprintf(path, sizeof(path), "%s-shm", s->path);
    assert_int_equal(pipe2(held, O_CLOEXEC), 0);
    assert_int_equal(pipe2(over, O_CLOEXEC), 0);
    pid_t child = fork();
    if (child == 0) {
        close(over[1]);
        become_nobody();
        int fd = open(path, O_RDONLY | O_CLOEXEC);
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
    if (geteuid() != 0) {
        print_message("skipped: becoming another user takes root\n");
        skip();
    }
    assert_int_equal(chmod(s->folder, 0755), 0);
    journal_close(open_journal(s->path, NULL));
    set_modes(s, 0644);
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
    assert_refused(s->path, &writing, -EBUSY, "running already");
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

    assert_refused(missing, &writing, -ENOENT, "no such file or folder");
    assert_refused(s->path, &reading, -ENOENT, "no such file or folder");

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
    _cleanup_free_ char *lock = text_format("%s-lock", s->path);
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
    assert_int_equal(unlink(lock), 0); /* as the message says */
    j = open_journal(s->path, NULL);
    assert_true(journal_last_revision(j) == 0);
    journal_close(j);
}

/* SQLite would delete the log of an empty database. */
static void test_log_of_an_emptied_journal_is_not_deleted(void **state)
{
    const struct scratch *s = *state;
    _cleanup_free_ char *log = text_format("%s-wal", s->path);
    struct stat before, after;
    fflush(NULL);
    pid_t child = fork();
    if (child == 0) {
        struct journal *j = open_journal(s->path, NULL);
        _exit(commit_changes(j, 3, 100) == 0 ? 0 : 1);
    }
    int status;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    assert_int_equal(stat(log, &before), 0);
    assert_true(before.st_size > 0);
    assert_int_equal(truncate(s->path, 0), 0);
    assert_refused(s->path, &writing, -ENOMEDIUM, "start over");
    assert_int_equal(stat(log, &after), 0);
    assert_int_equal(after.st_size, before.st_size);
}

static void test_file_removed_under_the_writer(void **state)
{
    const struct scratch *s = *state;
    struct journal *j = open_journal(s->path, NULL);
    assert_int_equal(commit_changes(j, 3, 1), 0);
    assert_int_equal(unlink(s->path), 0);
    assert_int_equal(commit_changes(j, 1, 1), -ENOENT);
    assert_changes(j, 1, 3);
    journal_close(j);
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
    _cleanup_free_ char *lock = text_format("%s-lock", s->path);
    assert_int_equal(unlink(lock), 0);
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

static void test_no_permission(void **state)
{
    const struct scratch *s = *state;
    if (geteuid() != 0) {
        print_message("skipped: becoming another user takes root\n");
        skip();
    }
    journal_close(open_journal(s->path, NULL));
    assert_int_equal(chmod(s->folder, 0700), 0);
    pid_t child = fork();
    if (child == 0) {
        if (setgid(65534) < 0 || setuid(65534) < 0)
            _exit(2);
        struct journal *j = NULL;
        _cleanup_free_ char *a = NULL, *b = NULL;
        int r = journal_open(s->path, &writing, &j, &a);
        int q = journal_open(s->path, &reading, &j, &b);
        _exit(r == -EACCES && q == -EACCES && a && strstr(a, "permission denied") && b &&
                      strstr(b, "permission denied")
                  ? 0
                  : 3);
    }
    int status;
    waitpid(child, &status, 0);
    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), 0);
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
    const struct scratch *s = *state;
    _cleanup_free_ char *folder = text_format("%s/small", s->folder);
    _cleanup_free_ char *path = text_format("%s/journal.db", folder);

    assert_int_equal(mkdir(folder, 0700), 0);
    if (mount("none", folder, "tmpfs", 0, "size=2m") < 0) {
        print_message("skipped: a small file system cannot be mounted here\n");
        skip();
    }
    mount_point = folder;
    fill_and_go_on(path, grow_mount, -ENOSPC);
    assert_int_equal(umount(folder), 0);
}

/* The commit must fail while the log is written, not later, when the -shm file has to grow. */
static void test_full_disk_with_a_large_log(void **state)
{
    const struct scratch *s = *state;
    _cleanup_free_ char *folder = text_format("%s/small", s->folder);
    _cleanup_free_ char *path = text_format("%s/journal.db", folder);
    _cleanup_free_ char *fill = text_format("cat /dev/zero >%s/filler 2>/dev/null", folder);
    int status, r = 0;

    assert_int_equal(mkdir(folder, 0700), 0);
    if (mount("none", folder, "tmpfs", 0, "size=80m") < 0) {
        print_message("skipped: a small file system cannot be mounted here\n");
        skip();
    }
    fflush(NULL);
    pid_t child = fork();
    if (child == 0) {
        struct journal *j = open_journal(path, NULL);
        _exit(commit_changes(j, 200, 100000) < 0 || commit_changes(j, 1, 1) < 0 ||
              commit_changes(j, 1, 1) < 0);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    assert_int_not_equal(system(fill), 0);

    struct journal *j = open_journal(path, NULL);
    while (r == 0)
        r = commit_changes(j, 1, 20000);
    assert_int_equal(r, -ENOSPC);
    assert_int_equal(commit_changes(j, 1, 20000), -ENOSPC);
    const uint64_t last = journal_last_revision(j);
    journal_close(j);
    j = open_journal(path, NULL);
    assert_true(journal_last_revision(j) == last);
    journal_close(j);
    assert_int_equal(umount(folder), 0);
}

static int full_disk_teardown(void **state)
{
    const struct scratch *s = *state;
    _cleanup_free_ char *folder = text_format("%s/small", s->folder);
    umount2(folder, MNT_DETACH); /* still mounted if the test failed */
    return scratch_teardown(state);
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

#define SCRATCH_TEST(f) cmocka_unit_test_setup_teardown(f, scratch_setup, scratch_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        SCRATCH_TEST(test_killed_writer),
        SCRATCH_TEST(test_reader_beside_the_writer),
        SCRATCH_TEST(test_files_are_closed_to_other_users),
        SCRATCH_TEST(test_lock_of_another_user_is_ineffective),
        SCRATCH_TEST(test_one_writer),
        SCRATCH_TEST(test_files_that_are_no_journal),
        SCRATCH_TEST(test_lost_journal_is_not_replaced_by_an_empty_one),
        SCRATCH_TEST(test_log_of_an_emptied_journal_is_not_deleted),
        SCRATCH_TEST(test_file_removed_under_the_writer),
        SCRATCH_TEST(test_newer_schema),
        SCRATCH_TEST(test_older_schema),
        SCRATCH_TEST(test_no_permission),
        cmocka_unit_test_setup_teardown(test_full_disk, scratch_setup, full_disk_teardown),
        cmocka_unit_test_setup_teardown(test_full_disk_with_a_large_log, scratch_setup,
                                        full_disk_teardown),
        SCRATCH_TEST(test_file_size_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
