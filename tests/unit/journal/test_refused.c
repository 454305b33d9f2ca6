/* SPDX-License-Identifier: MIT */
#include <limits.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "base/text.h"
#include "check.h"
#include "fixture.h"
#include "support/test.h"

/* A commit whose write or sync fails, and the process that opens the journal next. SQLite and the
 * journal call these two instead of libc's. */

static unsigned writes_left; /* then the disk is full */
static unsigned fail_after;
static bool last_write_is_torn, sync_fails;
static size_t written, synced;

__attribute__((visibility("default"))) ssize_t pwrite64(int fd, const void *data, size_t size,
                                                        off64_t at)
{
    if (writes_left == 0) {
        errno = fail_after % 2 ? EDQUOT : ENOSPC; /* an exceeded quota counts as a full disk */
        return -1;
    }
    if (--writes_left == 0 && last_write_is_torn)
        size = (size + 1) / 2;
    written += size;
    return syscall(SYS_pwrite64, fd, data, size, at);
}

__attribute__((visibility("default"))) int fdatasync(int fd)
{
    if (sync_fails) {
        errno = EIO;
        return -1;
    }
    synced = written;
    return (int)syscall(SYS_fdatasync, fd);
}

static int healthy_disk(void **state)
{
    writes_left = UINT_MAX;
    last_write_is_torn = sync_fails = false;
    return scratch_setup(state);
}

enum { REFUSED, KEPT, WRONG };

static int commit_on_a_full_disk(const char *path)
{
    struct journal *j = open_journal(path, NULL);
    if (commit_changes(j, 5, 500) < 0)
        return WRONG;
    writes_left = fail_after;
    int r = commit_changes(j, 60, 500);
    return r == 0 ? KEPT : r == -ENOSPC ? REFUSED : WRONG;
}

/* Whichever write fails, also when it is the last. */
static void refused_commit_is_never_found(void **state)
{
    const struct scratch *s = *state;
    uint64_t last = 0;
    int outcome = REFUSED;
    for (fail_after = 0; outcome == REFUSED; fail_after += last_write_is_torn) {
        last_write_is_torn = !last_write_is_torn;
        outcome = run_in_child(commit_on_a_full_disk, s->path);
        assert_int_not_equal(outcome, WRONG);
        last += outcome == KEPT ? 65 : 5;
        struct journal *j = open_journal(s->path, NULL);
        assert_true(journal_last_revision(j) == last);
        assert_int_equal(journal_check(j), 0);
        journal_close(j);
    }
    assert_true(fail_after > 10);
}

/* The journal continues, also when SQLite restarts its log with the refused commit. */
static void journal_goes_on_after_a_refusal(void **state)
{
    struct scratch *s = *state;
    struct journal *j = reopen_journal(s, NULL);
    uint64_t last = 0;
    for (unsigned round = 0; round < 120; round++) {
        assert_int_equal(commit_changes(j, 4, 20000), 0); /* some checkpoints on the way */
        last += 4;
        writes_left = round % 8;
        assert_int_equal(commit_changes(j, 1, 20000), -ENOSPC);
        writes_left = UINT_MAX;
        if (round % 20 != 0)
            continue;
        _cleanup_free_ char *copy = text_format("cp -r %s %s.copy", s->folder, s->folder);
        _cleanup_free_ char *path = text_format("%s.copy/journal.db", s->folder);
        _cleanup_free_ char *removal = text_format("rm -r %s.copy", s->folder);
        assert_int_equal(system(copy), 0);
        struct journal *found = open_journal(path, NULL);
        assert_true(journal_last_revision(found) == last);
        assert_int_equal(journal_check(found), 0);
        journal_close(found);
        assert_int_equal(system(removal), 0);
    }
    assert_true(journal_last_revision(j) == last);
    assert_int_equal(journal_check(j), 0);
}

static int commit_with_a_failing_sync(const char *path)
{
    struct journal *j = open_journal(path, NULL);
    if (commit_changes(j, 3, 100) < 0)
        return WRONG;
    sync_fails = true;
    return commit_changes(j, 20, 500) == -ENOTRECOVERABLE ? REFUSED : WRONG;
}

static void commit_with_a_failed_sync_is_found_whole_or_not_at_all(void **state)
{
    struct scratch *s = *state;
    assert_int_equal(run_in_child(commit_with_a_failing_sync, s->path), REFUSED);
    struct journal *j = reopen_journal(s, NULL);
    const uint64_t last = journal_last_revision(j);
    assert_true(last == 3 || last == 23);
    assert_int_equal(journal_check(j), 0);
    assert_int_equal(commit_changes(j, 1, 100), 0);
    assert_changes(j, 1, last + 1);
}

static int commit_some(const char *path)
{
    return commit_changes(open_journal(path, NULL), 50, 1000) == 0 ? KEPT : WRONG;
}

/* Linux takes a page for clean after a sync that failed: only writing it again brings it to disk. */
static void log_of_a_killed_writer_is_written_again(void **state)
{
    const struct scratch *s = *state;
    struct stat st;
    assert_int_equal(run_in_child(commit_some, s->path), KEPT);
    assert_int_equal(stat(beside(s, "-wal"), &st), 0);
    assert_true(st.st_size > 50000);
    written = synced = 0;
    struct journal *j = open_journal(s->path, NULL);
    assert_true(synced >= (size_t)st.st_size);
    assert_changes(j, 1, 50);
    journal_close(j);

    assert_int_equal(run_in_child(commit_some, s->path), KEPT);
    sync_fails = true;
    const struct journal_options writing = {0};
    assert_int_equal(journal_open(s->path, &writing, &j, NULL), -EIO);
}

/* Whichever write fails. */
static void open_on_a_full_disk_fails_and_can_be_repeated(void **state)
{
    const struct scratch *s = *state;
    struct journal *j = NULL;
    unsigned writes = 0;
    for (; !j; writes += 3) {
        writes_left = writes;
        int r = journal_open(s->path, &(struct journal_options){0}, &j, NULL);
        assert_true(j ? r == 0
                      : r == -ENOSPC || r == -EIO); /* EIO for a write to the log's index */
    }
    assert_true(writes > 3);
    writes_left = UINT_MAX;
    assert_int_equal(commit_changes(j, 1, 500), 0);
    assert_int_equal(journal_check(j), 0);
    journal_close(j);
}

#define DISK_TEST(f) cmocka_unit_test_setup_teardown(f, healthy_disk, scratch_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        DISK_TEST(refused_commit_is_never_found),
        DISK_TEST(open_on_a_full_disk_fails_and_can_be_repeated),
        DISK_TEST(journal_goes_on_after_a_refusal),
        DISK_TEST(commit_with_a_failed_sync_is_found_whole_or_not_at_all),
        DISK_TEST(log_of_a_killed_writer_is_written_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
