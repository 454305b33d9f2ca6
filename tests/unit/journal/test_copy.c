/* SPDX-License-Identifier: MIT */
#include <signal.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "base/text.h"
#include "check.h"
#include "dump.h"
#include "fixture.h"
#include "journal/entries.h"
#include "support/test.h"

/* Two journals; `from` is always the one that is copied. */
struct pair {
    struct scratch *scratch;
    char other[128];
    struct journal *from, *to;
};

static int pair_setup(void **state)
{
    struct pair *p = calloc(1, sizeof(*p));
    assert_non_null(p);
    scratch_setup((void **)&p->scratch);
    snprintf(p->other, sizeof(p->other), "%s/other.db", p->scratch->folder);
    p->from = open_journal(p->scratch->path, NULL);
    p->to = open_journal(p->other, NULL);
    *state = p;
    return 0;
}

static int pair_teardown(void **state)
{
    struct pair *p = *state;
    _cleanup_free_ char *folder = text_format("%s/small", p->scratch->folder);
    journal_close(p->from);
    journal_close(p->to);
    umount2(folder, MNT_DETACH); /* of test_full_disk, when it failed */
    int r = scratch_teardown((void **)&p->scratch);
    free(p);
    return r;
}

/* Entry n has two changes, puts the row n and deletes the row n - 3. */
static void write_entry(struct journal *j, uint64_t n)
{
    _cleanup_(journal_batch_fini) struct journal_batch b = {0};
    _cleanup_(buffer_fini) struct buffer batch = {0};
    char key[32], old[32];

    snprintf(key, sizeof(key), "%llu", (unsigned long long)n);
    snprintf(old, sizeof(old), "%llu", (unsigned long long)n - 3);
    make_batch(&b, 2 * n - 1, 2, 40 + n % 7 * 50);
    put_row(&b, OBJECT_RESOURCE, key, "{}");
    put_row(&b, (enum object_type)JOURNAL_PROTOCOL_TYPES, "last", key);
    if (n > 3)
        put_row(&b, OBJECT_RESOURCE, old, NULL);
    assert_int_equal(journal_batch_encode(&b, &batch), 0);
    const struct journal_entry e = {n, key, strlen(key), batch.data, batch.size};
    assert_int_equal(
        journal_write(j, &(struct journal_write){.entries = &e, .entry_count = 1, .sync = true}),
        0);
}

static void write_entries(struct journal *j, uint64_t first, uint64_t last)
{
    for (uint64_t n = first; n <= last; n++) {
        write_entry(j, n);
        assert_int_equal(journal_write(j, &(struct journal_write){.apply = n}), 0);
    }
}

static struct journal_copy *open_copy(const struct pair *p, uint64_t after)
{
    struct journal_copy *c = NULL;
    assert_int_equal(journal_copy_open(p->scratch->path, after, 2 * after, &c), 0);
    return c;
}

/* Returns the result of the last import; *ret_after is the entry after which the copy began. */
static int copy_parts(struct journal_copy *c, struct journal *to, size_t max_bytes, int parts,
                      uint64_t *ret_after)
{
    int r = 0;

    while (r == 0 && parts-- > 0) {
        _cleanup_(buffer_fini) struct buffer part = {0};
        assert_int_equal(journal_copy_next(c, max_bytes, &part), 0);
        assert_true(part.size > 0);
        if (ret_after && part.data[8] == 0)
            *ret_after = part.data[16];
        r = journal_copy_import(to, part.data, part.size);
        if (r == 1) {
            buffer_clear(&part);
            assert_int_equal(journal_copy_next(c, max_bytes, &part), 0);
            assert_int_equal(part.size, 0);
        }
    }
    return r;
}

static void assert_same(struct journal *a, struct journal *b)
{
    _cleanup_(buffer_fini) struct buffer one = {0}, two = {0};
    const uint64_t from = MAX(journal_first_revision(a), journal_first_revision(b));

    assert_int_equal(journal_dump(a, from, &one), 0);
    assert_int_equal(journal_dump(b, from, &two), 0);
    assert_true(one.size > 0);
    buffer_append(&one, "", 1);
    buffer_append(&two, "", 1);
    assert_string_equal((char *)one.data, (char *)two.data);
    assert_true(journal_last_revision(a) == journal_last_revision(b));
    assert_true(journal_history(a) == journal_history(b));
    assert_int_equal(journal_check(b), 0);
}

static void assert_place(struct journal *j, uint64_t applied, uint64_t last)
{
    _cleanup_(journal_place_fini) struct journal_place p = {0};
    assert_int_equal(journal_get_place(j, &p), 0);
    assert_true(p.applied == applied && p.last == last);
}

static void test_everything(void **state)
{
    struct pair *p = *state;
    static const size_t sizes[] = {1, 700, 10000, SIZE_MAX};

    write_entries(p->from, 1, 60);
    write_entry(p->from, 61); /* is not committed */
    write_entries(p->to, 1, 3);
    write_entry(p->to, 4);
    for (size_t i = 0; i < ARRAY_SIZE(sizes); i++) {
        struct journal_copy *c = open_copy(p, 0);
        assert_int_equal(copy_parts(c, p->to, sizes[i], 1000, NULL), 1);
        journal_copy_close(c);
        assert_same(p->from, p->to);
        assert_place(p->to, 60, 60);
    }
    assert_changes(p->to, 1, 120);
    write_entries(p->to, 61, 62); /* the journal accepts further entries */
    journal_close(p->to);
    p->to = open_journal(p->other, NULL);
    assert_place(p->to, 62, 62);
    assert_int_equal(journal_check(p->to), 0);
}

static void test_newest(void **state)
{
    struct pair *p = *state;
    uint64_t after = 99;
    struct journal_copy *c;

    write_entries(p->from, 1, 10);
    c = open_copy(p, 0);
    assert_int_equal(copy_parts(c, p->to, 1000, 1000, &after), 1);
    assert_true(after == 0);
    journal_copy_close(c);

    write_entries(p->from, 11, 30); /* deletes rows that the other has */
    write_entry(p->to, 11);         /* a tail that no other journal has */
    c = open_copy(p, 10);
    assert_int_equal(copy_parts(c, p->to, 1000, 1000, &after), 1);
    assert_true(after == 10);
    journal_copy_close(c);
    assert_same(p->from, p->to);
    assert_place(p->to, 30, 30);

    write_entry(p->to, 31);
    c = open_copy(p, 30); /* lacks nothing */
    assert_int_equal(copy_parts(c, p->to, 1000, 1000, &after), 1);
    assert_true(after == 30);
    journal_copy_close(c);
    assert_same(p->from, p->to);
    assert_place(p->to, 30, 30);

    /* what was copied can be copied on, with the deleted keys */
    c = NULL;
    assert_int_equal(journal_copy_open(p->other, 28, 56, &c), 0);
    journal_close(p->from);
    _cleanup_free_ char *third = text_format("%s-third", p->other);
    p->from = open_journal(third, NULL);
    write_entries(p->from, 1, 28);
    assert_int_equal(copy_parts(c, p->from, 1000, 1000, &after), 1);
    assert_true(after == 28);
    journal_copy_close(c);
    assert_same(p->to, p->from);
}

/* The source no longer has the changes that follow the other's last. */
static void test_gap(void **state)
{
    struct pair *p = *state;
    const struct journal_options keep = {.keep_changes = 10};
    uint64_t after = 99;

    journal_close(p->from);
    p->from = open_journal(p->scratch->path, &keep);
    write_entries(p->from, 1, 30);
    write_entries(p->to, 1, 10);
    struct journal_copy *c = open_copy(p, 10);
    assert_int_equal(copy_parts(c, p->to, 1000, 1000, &after), 1);
    journal_copy_close(c);
    assert_true(after == 0);
    assert_true(journal_first_revision(p->to) == 51);
    assert_same(p->from, p->to);

    c = open_copy(p, 25); /* the next change is the first that there is */
    assert_int_equal(copy_parts(c, p->to, 1000, 1, &after), -ESTALE);
    assert_true(after == 25);
    journal_copy_close(c);
}

static void test_interrupted(void **state)
{
    struct pair *p = *state;
    _cleanup_(buffer_fini) struct buffer old = {0}, now = {0};

    write_entries(p->from, 1, 60);
    write_entries(p->to, 1, 3);
    assert_int_equal(journal_dump(p->to, 0, &old), 0);
    struct journal_copy *c = open_copy(p, 0), *again = open_copy(p, 3);
    assert_int_equal(copy_parts(c, p->to, 700, 12, NULL), 0);
    assert_int_equal(journal_dump(p->to, 0, &now), 0);
    assert_true(now.size == old.size && memcmp(now.data, old.data, old.size) == 0);

    assert_int_equal(copy_parts(again, p->to, 700, 5, NULL), 0); /* takes its place */
    assert_int_equal(copy_parts(c, p->to, 700, 1, NULL), -EINVAL);
    assert_int_equal(copy_parts(again, p->to, 700, 1, NULL), 0);
    journal_close(p->to);
    p->to = open_journal(p->other, NULL);
    assert_int_equal(copy_parts(again, p->to, 700, 1, NULL), -EINVAL);
    journal_copy_close(again);
    journal_copy_close(c);
    buffer_clear(&now);
    assert_int_equal(journal_dump(p->to, 0, &now), 0);
    assert_true(now.size == old.size && memcmp(now.data, old.data, old.size) == 0);

    c = open_copy(p, 3);
    assert_int_equal(copy_parts(c, p->to, 700, 4, NULL), 0);
    write_entries(p->to, 4, 4); /* so the copy no longer fits */
    assert_int_equal(copy_parts(c, p->to, 700, 1000, NULL), -ESTALE);
    journal_copy_close(c);
    c = open_copy(p, 4);
    assert_int_equal(copy_parts(c, p->to, 700, 1000, NULL), 1);
    journal_copy_close(c);
    assert_same(p->from, p->to);
}

/* Any byte of any part changed, or its end missing: refused, or a valid journal; never half of it. */
static void test_hostile_parts(void **state)
{
    struct pair *p = *state;
    struct buffer parts[64] = {0};
    size_t count = 0, refused = 0;

    write_entries(p->from, 1, 6);
    struct journal_copy *c = open_copy(p, 0);
    do
        assert_int_equal(journal_copy_next(c, 1200, &parts[count]), 0);
    while (parts[count++].size > 0 && count < ARRAY_SIZE(parts));
    journal_copy_close(c);
    count--;
    assert_true(count >= 4);
    for (size_t bad = 0; bad < count; bad++)
        for (size_t at = 0; at < parts[bad].size; at += 13) {
            int r = 0;
            for (size_t i = 0; r == 0 && i < count; i++) {
                size_t size = parts[i].size;
                _cleanup_free_ uint8_t *copy = malloc(size + 1);
                assert_non_null(copy);
                memcpy(copy, parts[i].data, size);
                if (i == bad && at % 2)
                    copy[at] ^= (uint8_t)(1 << at % 8);
                else if (i == bad)
                    size = at;
                r = journal_copy_import(p->to, copy, size);
            }
            assert_true(r == 1 || r == -EBADMSG || r == -EINVAL || r == -ESTALE);
            refused += r < 0;
        }
    assert_true(refused > 20);
    for (size_t i = 0; i < count; i++) {
        assert_int_equal(journal_copy_import(p->to, parts[i].data, parts[i].size), i + 1 == count);
        buffer_fini(&parts[i]);
    }
    assert_same(p->from, p->to);
}

/* A reader beside it sees the old journal, then the new one. */
static void test_reader(void **state)
{
    struct pair *p = *state;
    struct journal *reader = open_journal(p->other, &(struct journal_options){.read_only = true});

    write_entries(p->from, 1, 30);
    write_entries(p->to, 1, 3);
    struct journal_copy *c = open_copy(p, 0);
    assert_int_equal(copy_parts(c, p->to, 700, 12, NULL), 0);
    assert_true(journal_last_revision(reader) == 6);
    assert_changes(reader, 1, 6);
    assert_int_equal(copy_parts(c, p->to, 700, 1000, NULL), 1);
    assert_true(journal_last_revision(reader) == 60);
    assert_changes(reader, 1, 60);
    journal_copy_close(c);
    journal_close(reader);
}

/* A child imports everything again and again, and is killed at any moment. */
static void test_killed(void **state)
{
    struct pair *p = *state;

    write_entries(p->from, 1, 40);
    for (int round = 0; round < 30; round++) {
        int reports[2];
        char byte;
        journal_close(p->to);
        p->to = NULL;
        assert_int_equal(pipe(reports), 0);
        const pid_t pid = fork();
        assert_true(pid >= 0);
        if (pid == 0) {
            struct journal *to = open_journal(p->other, NULL);
            for (;;) {
                struct journal_copy *c = open_copy(p, 0);
                for (int r = 0; r == 0;) {
                    r = copy_parts(c, to, 3000, 1, NULL);
                    if (r < 0 || write(reports[1], "", 1) != 1)
                        _exit(1);
                }
                journal_copy_close(c);
            }
        }
        close(reports[1]);
        for (int i = 0; i <= round; i++)
            assert_int_equal(read(reports[0], &byte, 1), 1);
        kill(pid, SIGKILL);
        close(reports[0]);
        int status;
        assert_int_equal(waitpid(pid, &status, 0), pid);
        assert_true(WIFSIGNALED(status));

        p->to = open_journal(p->other, NULL);
        assert_int_equal(journal_check(p->to), 0);
        if (journal_last_revision(p->to) > 0)
            assert_same(p->from, p->to);
        else
            assert_place(p->to, 0, 0);
    }
    assert_true(journal_last_revision(p->to) == 80);
}

static void test_full_disk(void **state)
{
    struct pair *p = *state;
    _cleanup_free_ char *folder = text_format("%s/small", p->scratch->folder);
    _cleanup_free_ char *path = text_format("%s/journal.db", folder);
    const struct journal_options options = {.keep_changes = JOURNAL_KEEP_CHANGES, .reserve = true};
    _cleanup_(buffer_fini) struct buffer old = {0}, now = {0};

    assert_int_equal(mkdir(folder, 0700), 0);
    if (mount("none", folder, "tmpfs", 0, "size=30m") < 0) {
        print_message("skipped: a small file system cannot be mounted here\n");
        skip();
    }
    for (int i = 0; i < 40; i++)
        assert_int_equal(commit_changes(p->from, 1, 1000000), 0);
    struct journal *j = open_journal(path, &options);
    write_entries(j, 1, 3);
    assert_int_equal(journal_dump(j, 0, &old), 0);

    struct journal_copy *c = open_copy(p, 0);
    assert_int_equal(copy_parts(c, j, 1000000, 1000, NULL), -ENOSPC);
    journal_copy_close(c);
    assert_int_equal(journal_dump(j, 0, &now), 0);
    assert_true(now.size == old.size && memcmp(now.data, old.data, old.size) == 0);
    write_entries(j, 4, 20); /* the journal is as usable as before */

    assert_int_equal(mount("none", folder, "tmpfs", MS_REMOUNT, "size=200m"), 0);
    assert_int_equal(journal_make_room(j), 0);
    assert_int_equal(journal_room(j), JOURNAL_HAS_ROOM);
    c = open_copy(p, 0);
    assert_int_equal(copy_parts(c, j, 1000000, 1000, NULL), 1);
    journal_copy_close(c);
    assert_same(p->from, j);
    journal_close(j);
    assert_int_equal(umount(folder), 0);
}

#define PAIR_TEST(f) cmocka_unit_test_setup_teardown(f, pair_setup, pair_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        PAIR_TEST(test_everything),  PAIR_TEST(test_newest),        PAIR_TEST(test_gap),
        PAIR_TEST(test_interrupted), PAIR_TEST(test_hostile_parts), PAIR_TEST(test_reader),
        PAIR_TEST(test_killed),      PAIR_TEST(test_full_disk),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
