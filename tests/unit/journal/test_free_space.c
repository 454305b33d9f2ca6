/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <signal.h>
#include <sqlite3.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "base/disk.h"
#include "base/text.h"
#include "check.h"
#include "fixture.h"
#include "journal/cow_reserve.h"
#include "support/test.h"

/* These tests check how much the engine can still store on a full disk, and how far SQLite's log grows. */

static const struct journal_options with_reserve = {
    .keep_changes = JOURNAL_KEEP_CHANGES, .keep_bytes = JOURNAL_KEEP_BYTES, .reserve = true};

#define ENGINE_COMMITS 500 /* several checkpoints */
#define SLOW_COMMITS 15    /* btrfs looks for room before it gives up each write */

/* As when an application fails: three changes and its object. */
static int commit_as_engine(struct journal *j, size_t bytes)
{
    static unsigned count;
    _cleanup_(journal_batch_fini) struct journal_batch b = {0};
    char json[600];
    memset(json, 'x', sizeof(json));
    json[0] = (char)('a' + ++count % 26);
    make_batch(&b, journal_last_revision(j) + 1, 3, bytes);
    assert_int_equal(journal_batch_put(&b, 3, "resource", json, sizeof(json)), 0);
    return journal_commit(j, &b);
}

static void fill(const char *path)
{
    static const char zeroes[4096];
    int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (fd < 0)
        fail_msg("%s: %s", path, strerror(errno));
    /* Counts sizes in a row for which there was no room: btrfs takes long to say so. */
    unsigned failed = 0;
    for (size_t size = sizeof(zeroes); size > 0 && failed < 2; size /= 2, failed++)
        while (write(fd, zeroes, size) > 0)
            failed = 0;
    assert_int_equal(errno, ENOSPC);
    close(fd);
}

static void commit_on_full_disk(struct journal *j, const char *filler, unsigned commits)
{
    for (unsigned i = 0; i < commits; i++) {
        if (i % (commits / 5) == 0)
            fill(filler); /* others take every block that is free */
        int r = commit_as_engine(j, commits == SLOW_COMMITS ? 20000 : 1000);
        if (r < 0)
            fail_msg("commit %u: %s", i, strerror(-r));
    }
    assert_int_equal(journal_room(j), JOURNAL_DISK_IS_FULL);
}

static void use_disk(const char *folder, const char *filesystem, unsigned commits)
{
    _cleanup_free_ char *path = text_format("%s/journal.db", folder);
    _cleanup_free_ char *filler = text_format("%s/filler", folder);
    struct journal *j = open_journal(path, &with_reserve);
    print_message("%s\n", filesystem);
    assert_int_equal(journal_room(j), JOURNAL_HAS_ROOM);
    assert_int_equal(commit_changes(j, 10, 100), 0);
    commit_on_full_disk(j, filler, commits);
    assert_int_equal(journal_make_room(j), 0);
    assert_int_equal(journal_room(j), JOURNAL_DISK_IS_FULL);
    journal_close(j);

    fill(filler);
    j = open_journal(path, &with_reserve);
    assert_int_equal(journal_room(j), JOURNAL_DISK_IS_FULL);
    /* A new change takes the place of old ones, and of no more. */
    const uint64_t first = journal_first_revision(j);
    assert_int_equal(commit_as_engine(j, 1000), 0);
    assert_in_range(journal_first_revision(j), first, first + 100);
    commit_on_full_disk(j, filler, commits);
    const uint64_t last = journal_last_revision(j);
    assert_true(last == 10 + 3 * (2 * commits + 1));
    assert_changes(j, journal_first_revision(j), last);

    assert_int_equal(truncate(filler, 0), 0);
    assert_int_equal(journal_make_room(j), 0);
    assert_int_equal(journal_room(j), JOURNAL_HAS_ROOM);
    assert_int_equal(commit_changes(j, 20, 20000), 0);
    assert_int_equal(journal_room(j), JOURNAL_HAS_ROOM);
    assert_int_equal(journal_check(j), 0);
    commit_on_full_disk(j, filler, commits);
    assert_int_equal(journal_check(j), 0);
    journal_close(j);
}

/* On a disk in memory: a full btrfs syncs for each write. */
static bool mount_btrfs(const char *folder)
{
    _cleanup_free_ char *make =
        text_format("mount -t tmpfs none %s && truncate -s 160M %s/disk && "
                    "mkfs.btrfs -q -m single %s/disk >/dev/null 2>&1 && mount -o loop %s/disk %s",
                    folder, folder, folder, folder, folder);
    if (system(make) == 0)
        return true;
    print_message(
        "skipped on btrfs: btrfs-progs, loop devices or the file system are missing here\n");
    return false;
}

static void test_engine_goes_on_when_the_disk_is_full(void **state)
{
    struct scratch *s = *state;
    const char *folder = use_tmpfs(s, "size=16m");
    _cleanup_free_ char *make =
        text_format("truncate -s 24M %s/disk && mkfs.ext4 -q %s/disk && mount -o loop %s/disk %s",
                    s->folder, s->folder, s->folder, folder);
    use_disk(folder, "tmpfs", ENGINE_COMMITS);
    assert_int_equal(umount(folder), 0);
    if (system(make) != 0) {
        print_message("skipped on ext4: there are no loop devices here\n");
        return;
    }
    use_disk(folder, "ext4", ENGINE_COMMITS);
    assert_int_equal(umount(folder), 0);
    if (!mount_btrfs(folder))
        return;
    use_disk(folder, "btrfs", SLOW_COMMITS);
}

/* As ZFS, and as btrfs after a snapshot: each overwritten block needs a new one. */
static void test_engine_goes_on_when_each_write_needs_a_block(void **state)
{
    const char *folder = use_mount_point(*state);
    _cleanup_free_ char *journals = text_format("%s/state", folder);
    _cleanup_free_ char *path = text_format("%s/journal.db", journals);
    _cleanup_free_ char *filler = text_format("%s/filler", folder);
    _cleanup_free_ char *snapshot =
        text_format("btrfs -q subvolume snapshot %s %s/snapshot", journals, folder);
    _cleanup_free_ char *create = text_format("btrfs -q subvolume create %s", journals);
    if (!mount_btrfs(folder))
        skip();
    assert_int_equal(system(create), 0);
    struct journal *j = open_journal(path, &with_reserve);
    assert_int_equal(commit_changes(j, 10, 100), 0);
    assert_int_equal(system(snapshot), 0);
    fill(filler);
    for (unsigned i = 0; i < SLOW_COMMITS; i++)
        assert_int_equal(commit_as_engine(j, 20000), 0);
    assert_int_equal(journal_room(j), JOURNAL_DISK_IS_FULL);
    assert_int_equal(journal_check(j), 0);
    journal_close(j);
}

static void use_small_blocks(struct scratch *s, const char *filesystem, unsigned mib)
{
    _cleanup_free_ char *make = text_format(
        "cd %s && truncate -s %uM disk && mkfs.%s -q -b 1024 disk && mount -o loop disk %s",
        s->folder, mib, filesystem, use_mount_point(s));
    if (system(make) != 0) {
        print_message("skipped: there are no loop devices or no %s here\n", filesystem);
        skip();
    }
}

/* SQLite gives its index one block in each 4 KiB. With smaller blocks the rest are holes, and a write to them through the
 * mapping would end the process. */
static void start_on_nearly_full_disk(const struct scratch *s)
{
    const char *path = s->path, *filler = beside(s, ".filler");
    struct journal *j;
    struct stat st;
    fill(filler);
    assert_int_equal(journal_open(path, &with_reserve, &j, NULL), -ENOSPC);
    assert_return_code(stat(filler, &st), errno);
    assert_return_code(truncate(filler, st.st_size - (16 << 10)), errno);
    assert_int_equal(journal_open(path, &with_reserve, &j, NULL), -ENOSPC);

    assert_return_code(truncate(filler, 0), errno);
    j = open_journal(path, &with_reserve);
    assert_changes(j, 1, 10);
    journal_close(j);
}

static void start_without_room_for_the_index(struct scratch *s, const char *filesystem)
{
    use_small_blocks(s, filesystem, 12);
    struct journal *j = open_journal(s->path, &with_reserve);
    assert_int_equal(commit_changes(j, 10, 100), 0);
    journal_close(j);
    assert_return_code(truncate(beside(s, "-shm"), 0), errno);
    start_on_nearly_full_disk(s);
}

static void test_too_little_room_for_the_index_is_an_error(void **state)
{
    start_without_room_for_the_index(*state, "ext4");
}

static void test_the_same_without_fallocate(void **state)
{
    start_without_room_for_the_index(*state, "ext3");
}

/* Blocks that the index gave up at a start could be another program's a moment later. Its old contents must not count. */
static void test_index_keeps_its_blocks_but_not_its_contents(void **state)
{
    static char old[64 << 10], now[sizeof(old)];
    const struct scratch *s = *state;
    if (!disk_writes_in_place(s->folder)) {
        print_message("skipped: on this file system the index is in memory\n");
        skip();
    }
    struct journal *j = open_journal(s->path, &with_reserve);
    assert_int_equal(commit_changes(j, 10, 100), 0);
    journal_close(j);
    _cleanup_close_ int fd = open(beside(s, "-shm"), O_RDWR | O_CLOEXEC);
    memset(old, 1, sizeof(old));
    assert_int_equal(write(fd, old, sizeof(old)), sizeof(old));

    j = open_journal(s->path, &with_reserve);
    assert_changes(j, 1, 10);
    assert_int_equal(pread(fd, now, sizeof(now), 0), sizeof(now));
    assert_null(memchr(now + sizeof(now) / 2, 1, sizeof(now) / 2));
    journal_close(j);
}

/* As a backup that hangs: another process with an open read transaction. */
static pid_t begin_reading(const char *path)
{
    int begun[2];
    char byte = 0;
    assert_int_equal(pipe2(begun, O_CLOEXEC), 0);
    pid_t child = fork();
    if (child == 0) {
        sqlite3 *db = NULL;
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        if (sqlite3_open_v2(path, &db, SQLITE_OPEN_READONLY, NULL) != SQLITE_OK ||
            sqlite3_exec(db, "BEGIN; SELECT count(*) FROM change", NULL, NULL, NULL) != SQLITE_OK ||
            write(begun[1], &byte, 1) != 1)
            _exit(1);
        for (;;)
            pause();
    }
    close(begun[1]);
    assert_int_equal(read(begun[0], &byte, 1), 1);
    close(begun[0]);
    return child;
}

static off_t log_size(const struct scratch *s)
{
    struct stat st;
    assert_int_equal(stat(beside(s, "-wal"), &st), 0);
    return st.st_size;
}

static void test_long_reader_cannot_fill_the_disk(void **state)
{
    struct scratch *s = *state;
    struct journal *j = reopen_journal(s, &with_reserve);
    assert_int_equal(commit_changes(j, 10, 100), 0);
    assert_int_equal(journal_find_reader(s->path), 0);
    pid_t reader = begin_reading(s->path);
    assert_int_equal(journal_find_reader(s->path), reader);
    for (int i = 0; i < 200 && journal_room(j) == JOURNAL_HAS_ROOM; i++)
        assert_int_equal(commit_changes(j, 10, 100000), 0);
    assert_int_equal(journal_room(j), JOURNAL_LOG_IS_HELD);
    assert_true(log_size(s) < 70 << 20);
    assert_int_equal(journal_make_room(j), 0);
    assert_int_equal(journal_room(j), JOURNAL_LOG_IS_HELD);
    assert_int_equal(commit_as_engine(j, 1000), 0);

    kill(reader, SIGKILL);
    waitpid(reader, NULL, 0);
    assert_int_equal(journal_make_room(j), 0);
    assert_int_equal(journal_room(j), JOURNAL_HAS_ROOM);
    assert_int_equal(commit_as_engine(j, 1000), 0);
    assert_int_equal(journal_room(j), JOURNAL_HAS_ROOM);
    assert_true(log_size(s) < 17 << 20);
}

static void test_large_commit_is_no_long_reader(void **state)
{
    struct scratch *s = *state;
    struct journal *j = reopen_journal(s, &with_reserve);
    assert_int_equal(commit_changes(j, 700, 100000), 0);
    assert_int_equal(journal_room(j), JOURNAL_HAS_ROOM);
    assert_true(log_size(s) < 17 << 20);
}

/* A long log needs more of an index than the first 32 KiB, which a start writes itself. */
static void test_too_little_room_for_a_larger_index_is_an_error(void **state)
{
    struct scratch *s = *state;
    struct stat st;
    use_small_blocks(s, "ext4", 96);
    struct journal *j = open_journal(s->path, &with_reserve);
    const pid_t reader = begin_reading(s->path);
    while (stat(beside(s, "-shm"), &st) == 0 && st.st_size <= 32 << 10)
        assert_int_equal(commit_changes(j, 10, 100000), 0);
    journal_close(j);
    kill(reader, SIGKILL);
    waitpid(reader, NULL, 0);
    assert_return_code(truncate(beside(s, "-shm"), 32 << 10), errno);
    start_on_nearly_full_disk(s);
}

/* The file system of a journal that does not exist is unknown, and counts as copy-on-write. */
static void test_spare_blocks_are_in_a_private_folder(void **state)
{
    const struct scratch *s = *state;
    const char *folder = beside(s, "-spare"), *name = beside(s, "-spare/blocks");
    struct stat st;
    for (int round = 0; round < 2; round++) {
        assert_int_equal(cow_reserve_fill(s->path), 0);
        assert_return_code(stat(name, &st), errno);
        assert_int_equal(st.st_size, 16 << 20);
        assert_int_equal(st.st_mode & 0777, 0600);
        assert_true(cow_reserve_release(s->path));
    }
    assert_return_code(stat(folder, &st), errno);
    assert_int_equal(st.st_mode & 0777, 0700);
    assert_int_equal(cow_reserve_remove(s->path), 0);
}

/* The blocks that a journal has in reserve last for several full disks. */
static void test_spare_blocks_go_piece_by_piece(void **state)
{
    static const off_t mib = 1 << 20, left[] = {3, 1, 0};
    const struct scratch *s = *state;
    const char *folder = beside(s, "-spare"), *name = beside(s, "-spare/blocks");
    struct stat st;
    assert_false(cow_reserve_release(s->path));
    assert_return_code(mkdir(folder, 0700), errno);
    _cleanup_close_ int fd = open(name, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    assert_return_code(ftruncate(fd, 5 * mib), errno);
    for (size_t i = 0; i < ARRAY_SIZE(left); i++) {
        assert_true(cow_reserve_release(s->path));
        assert_return_code(fstat(fd, &st), errno);
        assert_int_equal(st.st_size, left[i] * mib);
    }
    assert_false(cow_reserve_release(s->path));
    assert_int_equal(cow_reserve_remove(s->path), 0);
    assert_int_equal(access(folder, F_OK), -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SCRATCH_TEST(test_engine_goes_on_when_the_disk_is_full),
        SCRATCH_TEST(test_engine_goes_on_when_each_write_needs_a_block),
        SCRATCH_TEST(test_too_little_room_for_the_index_is_an_error),
        SCRATCH_TEST(test_the_same_without_fallocate),
        SCRATCH_TEST(test_index_keeps_its_blocks_but_not_its_contents),
        SCRATCH_TEST(test_too_little_room_for_a_larger_index_is_an_error),
        SCRATCH_TEST(test_spare_blocks_go_piece_by_piece),
        SCRATCH_TEST(test_long_reader_cannot_fill_the_disk),
        SCRATCH_TEST(test_large_commit_is_no_long_reader),
        SCRATCH_TEST(test_spare_blocks_are_in_a_private_folder),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
