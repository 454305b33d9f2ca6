/* SPDX-License-Identifier: MIT */
/* The files of a journal: their modes, backups, and the index of the log on a copy-on-write disk. */
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>

#include "base/disk.h"
#include "base/macro.h"
#include "base/text.h"
#include "fixture.h"
#include "journal/entries.h"
#include "journal/internal.h"
#include "support/count.h"
#include "support/test.h"
#include "support/wrap.h"

static const char *const all_endings[] = {"", "-wal", "-lock", "-shm"};
static bool is_copy_on_write;

/* Replaces the function of src/base, so that the test needs no such file system. */
bool disk_writes_in_place(const char *)
{
    return !is_copy_on_write;
}

static unsigned slept_ms;
static int reader_to_end = -1; /* socket of a process that ends while the journal sleeps */

WRAP(int, nanosleep, const struct timespec *time, struct timespec *)
{
    slept_ms += (unsigned)(time->tv_nsec / 1000000);
    if (reader_to_end < 0)
        return 0;
    cleanup_close(&reader_to_end);
    return waitid(P_ALL, 0, &(siginfo_t){0}, WEXITED | WNOWAIT);
}

static struct stat stat_of(const char *path)
{
    struct stat st;
    assert_return_code(stat(path, &st), errno);
    return st;
}

static void create_empty(const char *path)
{
    assert_return_code(close(open(path, O_CREAT | O_WRONLY | O_CLOEXEC, 0644)), errno);
}

static uint64_t id_of_journal(const char *path)
{
    _cleanup_(journal_place_fini) struct journal_place p = {0};
    struct journal *j = open_journal(path, NULL);
    assert_int_equal(journal_get_place(j, &p), 0);
    journal_close(j);
    return p.journal;
}

static int back_up(const char *path, const char *copy)
{
    struct journal_backup made;
    const int r = journal_backup(path, copy, &made);
    free(made.damage);
    return r;
}

static void test_a_backup_replaces_the_old_one_only_when_it_is_whole(void **state)
{
    const struct scratch *s = *state;
    _cleanup_free_ char *copy = strdup(beside(s, ".copy"));
    const uint64_t id = id_of_journal(s->path);
    struct journal *j = open_journal(s->path, NULL);
    assert_int_equal(commit_changes(j, 3, 10), 0);
    create_empty(beside(s, ".copy-new"));
    create_empty(beside(s, ".copy-wal"));
    assert_int_equal(back_up(s->path, copy), 0);
    assert_int_equal(access(beside(s, ".copy-wal"), F_OK), -1);
    assert_int_equal(stat_of(copy).st_mode & 0777, 0600);

    assert_int_equal(back_up(beside(s, "-lock"), copy), -EUCLEAN);
    assert_int_equal(back_up(beside(s, ".none"), copy), -ENOENT);
    assert_int_equal(access(beside(s, ".copy-new"), F_OK), -1);
    assert_int_equal(back_up(s->path, beside(s, ".none/copy")), -ENOENT);
    assert_return_code(mkdir(beside(s, ".folder"), 0700), errno);
    assert_int_equal(back_up(s->path, beside(s, ".folder")), -EISDIR);
    assert_return_code(mkdir(beside(s, ".other-wal"), 0700), errno);
    assert_int_equal(back_up(s->path, beside(s, ".other")), -EISDIR);
    journal_close(j);

    assert_true(id_of_journal(s->path) == id);
    assert_true(id_of_journal(copy) != id);
    j = open_journal(copy, NULL);
    assert_int_equal(commit_changes(j, 1, 10), 0);
    assert_int_equal(journal_close_alone(j), 0);
    assert_int_equal(access(beside(s, ".copy-lock"), F_OK), -1);
    j = open_journal(copy, NULL);
    assert_changes(j, 1, 4);
    journal_close(j);
}

/* A file that is restored from a copy lacks the entries that the journal has confirmed since. */
static void test_a_copied_file_is_another_journal(void **state)
{
    const struct scratch *s = *state;
    const uint64_t own = id_of_journal(s->path);
    _cleanup_free_ char *command = text_format(
        "cd %s && cp -p journal.db journal.db.copy && cp -p journal.db-wal journal.db.copy-wal",
        s->folder);
    assert_int_equal(system(command), 0);
    const uint64_t other = id_of_journal(beside(s, ".copy"));
    assert_true(other != own && id_of_journal(beside(s, ".copy")) == other);
    assert_true(id_of_journal(s->path) == own);
}

static void assert_private(const struct scratch *s)
{
    for (size_t i = 0; i < ARRAY_SIZE(all_endings); i++)
        assert_int_equal(stat_of(beside(s, all_endings[i])).st_mode & 07777, 0600);
}

static void test_files_that_others_could_open_are_restricted(void **state)
{
    const struct scratch *s = *state;
    const mode_t before = umask(0);
    journal_close(open_journal(s->path, NULL));
    assert_private(s);
    for (mode_t mode = 0604; mode <= 0640; mode += 034) {
        _cleanup_close_ int old_index = open(beside(s, "-shm"), O_RDONLY | O_CLOEXEC);
        struct stat old;
        assert_return_code(truncate(beside(s, "-wal"), 1), errno); /* SQLite mends an empty one */
        for (size_t i = 0; i < ARRAY_SIZE(all_endings); i++)
            assert_return_code(chmod(beside(s, all_endings[i]), mode), errno);
        journal_close(open_journal(s->path, NULL));
        assert_private(s);
        assert_return_code(fstat(old_index, &old), errno);
        assert_int_equal(old.st_nlink, 0);
    }
    umask(before);
}

static void test_no_link_is_followed_and_no_file_inherited(void **state)
{
    static const char *const endings[] = {"-lock", "-wal"};
    const struct scratch *s = *state;
    struct journal *j = NULL;
    create_empty(beside(s, ".target"));
    for (size_t i = 0; i < ARRAY_SIZE(endings); i++) {
        assert_return_code(symlink("journal.db.target", beside(s, endings[i])), errno);
        assert_int_equal(journal_open(s->path, &(struct journal_options){0}, &j, NULL), -ELOOP);
        assert_return_code(unlink(beside(s, endings[i])), errno);
    }
    j = open_journal(s->path, NULL);
    assert_int_equal(fcntl(j->lock_fd, F_GETFD), FD_CLOEXEC);
    journal_close(j);
}

static void test_results_of_sqlite_become_error_numbers(void **)
{
    static const int cases[][2] = {
        {SQLITE_READONLY, EACCES}, {SQLITE_BUSY, EBUSY},     {SQLITE_LOCKED, EBUSY},
        {SQLITE_TOOBIG, EMSGSIZE}, {SQLITE_MISUSE, EIO},     {SQLITE_IOERR_NOMEM, ENOMEM},
        {SQLITE_IOERR_READ, EIO},  {SQLITE_NOMEM, ENOMEM},   {SQLITE_PERM, EACCES},
        {SQLITE_AUTH, EACCES},     {SQLITE_SCHEMA, EUCLEAN}, {SQLITE_CORRUPT, EUCLEAN}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_int_equal(journal_errno(NULL, cases[i][0]), -cases[i][1]);
}

static void test_a_reader_sees_the_retention_and_each_damage(void **state)
{
    static const char *const damages[] = {
        "UPDATE change SET record = substr(record, 1, 128) WHERE revision = 3",
        "UPDATE change SET record=(SELECT record FROM change WHERE revision=4) WHERE revision=3",
        "UPDATE change SET record = x'00' WHERE revision = 3",
    };
    struct scratch *s = *state;
    struct journal *j = reopen_journal(s, &(struct journal_options){.keep_bytes = 2 * 192});
    struct journal *reader = open_journal(s->path, &(struct journal_options){.read_only = true});
    assert_int_equal(commit_changes(j, 4, 0), 0);
    assert_int_equal(journal_first_revision(reader), 3);
    for (size_t i = 0; i < ARRAY_SIZE(damages); i++) {
        _cleanup_(buffer_fini) struct buffer out = {0};
        assert_int_equal(journal_execute(j, damages[i]), 0);
        assert_int_equal(journal_read(reader, 3, 1, &out, &(size_t){0}), 0);
        assert_int_equal(change_peek_revision(out.data), 4);
        assert_int_equal(journal_damaged_change(reader), 3);
    }
    journal_close(reader);
}

static void test_a_gap_hides_no_damage_and_leaves_with_the_retention(void **state)
{
    struct journal *j = reopen_journal(*state, &(struct journal_options){.keep_changes = 20});
    _cleanup_(journal_batch_fini) struct journal_batch b = {0};
    uint64_t found = 0;
    assert_int_equal(commit_changes(j, 3, 0), 0);
    make_batch(&b, 15, 2, 0);
    assert_int_equal(journal_commit_after_gap(j, &b), 0);
    assert_int_equal(journal_find_time(j, change_peek_time(b.changes.data) + 1, &found), 0);
    assert_true(found >= 15);
    assert_int_equal(
        journal_execute(j, "UPDATE change SET checksum = ~checksum WHERE revision = 3"), 0);
    assert_int_equal(journal_check_all(j, &found), 0);
    assert_int_equal(found, 14);
    assert_int_equal(
        journal_execute(j, "UPDATE change SET checksum = ~checksum WHERE revision = 3"), 0);
    while (journal_last_revision(j) < 40) {
        assert_int_equal(commit_changes(j, 1, 0), 0);
        assert_int_equal(journal_check_all(j, &found), 0);
        assert_int_equal(found, 0);
        assert_int_equal(j->span.bytes, query_number(j, "SELECT sum(size) FROM change"));
    }
    assert_int_equal(journal_first_revision(j), 21);
}

/* Waits for a byte, reads the journal in a transaction, answers, and ends after the next byte. */
static int read_in_other_process(const char *path, int peer)
{
    struct journal *j = NULL;
    char byte;
    if (read(peer, &byte, 1) != 1 ||
        journal_open(path, &(struct journal_options){.read_only = true}, &j, NULL) < 0 ||
        journal_run(j, STATEMENT_BEGIN_READ) < 0)
        return 1;
    byte = (char)journal_last_revision(j);
    return write(peer, &byte, 1) != 1 || read(peer, &byte, 1) < 0;
}

static void test_another_process_reads_beside_the_writer(void **state)
{
    const struct scratch *s = *state;
    for (int round = 0; round < 2; round++) {
        int peers[2], status = -1;
        char byte = 0;
        is_copy_on_write = round == 1;
        assert_return_code(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, peers), errno);
        const pid_t child =
            fork(); /* before SQLite has open files, which a child must not inherit */
        if (child == 0)
            _exit(close(peers[0]) || read_in_other_process(s->path, peers[1]));
        close(peers[1]);
        unlink(beside(s, "-shm"));
        struct journal *j = open_journal(s->path, NULL);
        assert_int_equal(commit_changes(j, 2, 10), 0);
        assert_int_equal(stat_of(beside(s, "-shm")).st_size == 0, is_copy_on_write);
        assert_int_equal(journal_run(j, STATEMENT_BEGIN_READ) | journal_refresh(j), 0);
        assert_int_equal(journal_find_reader(s->path), 0); /* the own process does not count */
        assert_int_equal(journal_run(j, STATEMENT_ROLLBACK), 0);

        assert_int_equal(write(peers[0], &byte, 1), 1);
        assert_int_equal(read(peers[0], &byte, 1), 1);
        assert_int_equal(byte, 2 * (round + 1));
        assert_int_equal(journal_find_reader(s->path), child);
        close(peers[0]);
        assert_int_equal(waitpid(child, &status, 0), child);
        assert_int_equal(status, 0);
        assert_int_equal(journal_find_reader(s->path), 0);
        journal_close(j);
    }
    is_copy_on_write = false;
    assert_int_equal(journal_find_reader(beside(s, ".none")), 0);
}

/* On a copy-on-write disk a reader without a writer has an index of its own, which a writer would make wrong. */
static void test_a_writer_waits_for_a_reader_that_is_alone(void **state)
{
    const struct scratch *s = *state;
    int peers[2], status = -1;
    char byte = 0;
    is_copy_on_write = true;
    struct journal *j = open_journal(s->path, NULL);
    assert_int_equal(commit_changes(j, 2, 10), 0);
    journal_close(j);
    assert_return_code(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, peers), errno);
    const pid_t child = fork();
    if (child == 0)
        _exit(close(peers[0]) || read_in_other_process(s->path, peers[1]));
    close(peers[1]);
    assert_int_equal(write(peers[0], &byte, 1), 1);
    assert_int_equal(read(peers[0], &byte, 1), 1);
    assert_int_equal(byte, 2);

    const size_t descriptors = count_descriptors();
    assert_int_equal(journal_open(s->path, &(struct journal_options){0}, &j, NULL), -EBUSY);
    assert_true(slept_ms >= 5000);
    assert_int_equal(count_descriptors(), descriptors);
    reader_to_end = peers[0];
    j = open_journal(s->path, NULL);
    assert_int_equal(reader_to_end, -1);
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    journal_close(j);
    assert_int_equal(count_descriptors(), descriptors - 1);
    is_copy_on_write = false;
}

static void test_a_journal_without_one_of_its_tables_is_refused(void **state)
{
    const struct scratch *s = *state;
    struct journal *j = open_journal(s->path, NULL);
    assert_int_equal(journal_execute(j, "DROP TABLE tail"), 0);
    journal_close(j);
    assert_int_equal(journal_open(s->path, &(struct journal_options){0}, &j, NULL), -EUCLEAN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SCRATCH_TEST(test_a_backup_replaces_the_old_one_only_when_it_is_whole),
        SCRATCH_TEST(test_a_copied_file_is_another_journal),
        SCRATCH_TEST(test_files_that_others_could_open_are_restricted),
        SCRATCH_TEST(test_no_link_is_followed_and_no_file_inherited),
        SCRATCH_TEST(test_results_of_sqlite_become_error_numbers),
        SCRATCH_TEST(test_a_reader_sees_the_retention_and_each_damage),
        SCRATCH_TEST(test_a_gap_hides_no_damage_and_leaves_with_the_retention),
        SCRATCH_TEST(test_another_process_reads_beside_the_writer),
        SCRATCH_TEST(test_a_writer_waits_for_a_reader_that_is_alone),
        SCRATCH_TEST(test_a_journal_without_one_of_its_tables_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
