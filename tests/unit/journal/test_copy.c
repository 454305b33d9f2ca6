/* SPDX-License-Identifier: MIT */
#include <sys/mount.h>

#include "check.h"
#include "dump.h"
#include "fixture.h"
#include "journal/entries.h"
#include "support/test.h"

/* Two journals; `from` is always the one that is copied. */
static struct scratch *scratch;
static char from_path[128], to_path[128];
static struct journal *from, *to;
static uint64_t began_after; /* the entry after which the last copy began */

static int pair_setup(void **state)
{
    scratch_setup(state);
    scratch = *state;
    from = open_journal(strcpy(from_path, beside(scratch, ".from")), NULL);
    to = open_journal(strcpy(to_path, beside(scratch, ".to")), NULL);
    return 0;
}

static int pair_teardown(void **state)
{
    journal_close(TAKE_PTR(from));
    journal_close(TAKE_PTR(to));
    return scratch_teardown(state);
}

/* Entry n has two changes, puts the row n and deletes the row n - 3. */
static void write_entry(struct journal *j, uint64_t n)
{
    _cleanup_(journal_batch_fini) struct journal_batch b = {0};
    char key[32], old[32];

    snprintf(key, sizeof(key), "%llu", (unsigned long long)n);
    snprintf(old, sizeof(old), "%llu", (unsigned long long)n - 3);
    make_batch(&b, 2 * n - 1, 2, 40 + n % 7 * 50);
    put_row(&b, OBJECT_RESOURCE, key, "{}");
    put_row(&b, (enum object_type)JOURNAL_PROTOCOL_TYPES, "last", key);
    if (n > 3)
        put_row(&b, OBJECT_RESOURCE, old, NULL);
    assert_int_equal(append_entry(j, n, key, &b, (struct journal_write){0}), 0);
}

static void write_entries(struct journal *j, uint64_t first, uint64_t last)
{
    for (uint64_t n = first; n <= last; n++) {
        write_entry(j, n);
        assert_int_equal(apply_entries(j, n), 0);
    }
}

static struct journal_copy *open_copy(uint64_t after)
{
    struct journal_copy *c = NULL;
    assert_int_equal(journal_copy_open(from_path, after, 2 * after, &c), 0);
    return c;
}

/* Returns the result of the last import. Sets began_after. */
static int copy_parts(struct journal_copy *c, struct journal *j, size_t max_bytes, int parts)
{
    int r = 0;

    while (r == 0 && parts-- > 0) {
        _cleanup_(buffer_fini) struct buffer part = {0};
        assert_int_equal(journal_copy_next(c, max_bytes, &part), 0);
        assert_true(part.size > 0);
        if (part.data[8] == 0)
            began_after = part.data[16];
        r = journal_copy_import(j, part.data, part.size);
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
    const uint64_t first = MAX(journal_first_revision(a), journal_first_revision(b));

    assert_int_equal(journal_dump(a, first, &one), 0);
    assert_int_equal(journal_dump(b, first, &two), 0);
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

/* Copies all that follows this entry, and checks that both journals are the same then. */
static void assert_copy(uint64_t after, size_t max_bytes)
{
    struct journal_copy *c = open_copy(after);
    assert_int_equal(copy_parts(c, to, max_bytes, 1000), 1);
    journal_copy_close(c);
    assert_same(from, to);
}

static void assert_unchanged(const struct buffer *old)
{
    _cleanup_(buffer_fini) struct buffer now = {0};
    assert_int_equal(journal_dump(to, 0, &now), 0);
    assert_int_equal(now.size, old->size);
    assert_memory_equal(now.data, old->data, old->size);
}

static void test_everything(void **)
{
    static const size_t sizes[] = {1, 700, 10000, SIZE_MAX};
    write_entries(from, 1, 60);
    write_entry(from, 61); /* is not committed */
    write_entries(to, 1, 3);
    write_entry(to, 4);
    for (size_t i = 0; i < ARRAY_SIZE(sizes); i++) {
        assert_copy(0, sizes[i]);
        assert_place(to, 60, 60);
    }
    assert_changes(to, 1, 120);
    write_entries(to, 61, 62); /* the journal accepts further entries */
    journal_close(to);
    to = open_journal(to_path, NULL);
    assert_place(to, 62, 62);
    assert_int_equal(journal_check(to), 0);
}

static void test_newest(void **)
{
    write_entries(from, 1, 10);
    assert_copy(0, 1000);
    assert_true(began_after == 0);

    write_entries(from, 11, 30); /* deletes rows that the other has */
    write_entry(to, 11);         /* a tail that no other journal has */
    assert_copy(10, 1000);
    assert_true(began_after == 10);
    assert_place(to, 30, 30);

    write_entry(to, 31);
    assert_copy(30, 1000); /* lacks nothing */
    assert_true(began_after == 30);
    assert_place(to, 30, 30);

    /* what was copied can be copied on, with the deleted keys */
    struct journal_copy *c = NULL;
    assert_int_equal(journal_copy_open(to_path, 28, 56, &c), 0);
    journal_close(from);
    from = open_journal(scratch->path, NULL);
    write_entries(from, 1, 28);
    assert_int_equal(copy_parts(c, from, 1000, 1000), 1);
    assert_true(began_after == 28);
    journal_copy_close(c);
    assert_same(to, from);
}

/* The source no longer has the changes that follow the other's last. */
static void test_gap(void **)
{
    const struct journal_options keep = {.keep_changes = 10};
    journal_close(from);
    from = open_journal(from_path, &keep);
    write_entries(from, 1, 30);
    write_entries(to, 1, 10);
    assert_copy(10, 1000);
    assert_true(began_after == 0);
    assert_true(journal_first_revision(to) == 51);

    struct journal_copy *c = open_copy(25); /* the next change is the first that there is */
    assert_int_equal(copy_parts(c, to, 1000, 1), -ESTALE);
    assert_true(began_after == 25);
    journal_copy_close(c);
}

static void test_interrupted(void **)
{
    _cleanup_(buffer_fini) struct buffer old = {0};
    write_entries(from, 1, 60);
    write_entries(to, 1, 3);
    assert_int_equal(journal_dump(to, 0, &old), 0);
    struct journal_copy *c = open_copy(0), *again = open_copy(3);
    assert_int_equal(copy_parts(c, to, 700, 12), 0);
    assert_unchanged(&old);

    assert_int_equal(copy_parts(again, to, 700, 5), 0); /* takes its place */
    assert_int_equal(copy_parts(c, to, 700, 1), -EINVAL);
    assert_int_equal(copy_parts(again, to, 700, 1), 0);
    journal_close(to);
    to = open_journal(to_path, NULL);
    assert_int_equal(copy_parts(again, to, 700, 1), -EINVAL);
    journal_copy_close(again);
    journal_copy_close(c);
    assert_unchanged(&old);

    c = open_copy(3);
    assert_int_equal(copy_parts(c, to, 700, 4), 0);
    write_entries(to, 4, 4); /* so the copy no longer fits */
    assert_int_equal(copy_parts(c, to, 700, 1000), -ESTALE);
    journal_copy_close(c);
    assert_copy(4, 700);
}

/* Any byte of any part changed, or its end missing: refused, or a valid journal; never half of it. */
static void test_hostile_parts(void **)
{
    struct buffer parts[64] = {0};
    size_t count = 0, refused = 0;
    write_entries(from, 1, 6);
    struct journal_copy *c = open_copy(0);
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
                r = journal_copy_import(to, copy, size);
            }
            assert_true(r == 1 || r == -EBADMSG || r == -EINVAL || r == -ESTALE);
            refused += r < 0;
        }
    assert_true(refused > 20);
    for (size_t i = 0; i < count; i++) {
        assert_int_equal(journal_copy_import(to, parts[i].data, parts[i].size), i + 1 == count);
        buffer_fini(&parts[i]);
    }
    assert_same(from, to);
}

/* A reader beside it sees the old journal, then the new one. */
static void test_reader(void **)
{
    struct journal *reader = open_journal(to_path, &(struct journal_options){.read_only = true});
    write_entries(from, 1, 30);
    write_entries(to, 1, 3);
    struct journal_copy *c = open_copy(0);
    assert_int_equal(copy_parts(c, to, 700, 12), 0);
    assert_true(journal_last_revision(reader) == 6);
    assert_changes(reader, 1, 6);
    assert_int_equal(copy_parts(c, to, 700, 1000), 1);
    assert_true(journal_last_revision(reader) == 60);
    assert_changes(reader, 1, 60);
    journal_copy_close(c);
    journal_close(reader);
}

/* Imports the next part, and starts over after the last one. */
static uint64_t import_next_part(struct journal *j)
{
    static struct journal_copy *c;
    c = c ? c : open_copy(0);
    const int r = copy_parts(c, j, 3000, 1);
    assert_true(r >= 0);
    if (r == 1)
        journal_copy_close(TAKE_PTR(c));
    return 0;
}

/* A child imports everything again and again, and is killed at any moment. */
static void test_killed(void **)
{
    write_entries(from, 1, 40);
    for (int parts = 1; parts <= 30; parts++) {
        journal_close(TAKE_PTR(to));
        kill_writer(to_path, import_next_part, parts);
        to = open_journal(to_path, NULL);
        assert_int_equal(journal_check(to), 0);
        if (journal_last_revision(to) > 0)
            assert_same(from, to);
        else
            assert_place(to, 0, 0);
    }
    assert_true(journal_last_revision(to) == 80);
}

static void test_full_disk(void **state)
{
    const char *folder = use_tmpfs(*state, "size=30m");
    const struct journal_options options = {.keep_changes = JOURNAL_KEEP_CHANGES, .reserve = true};
    _cleanup_(buffer_fini) struct buffer old = {0};

    for (int i = 0; i < 40; i++)
        assert_int_equal(commit_changes(from, 1, 1000000), 0);
    journal_close(TAKE_PTR(to));
    to = open_journal(scratch->path, &options);
    write_entries(to, 1, 3);
    assert_int_equal(journal_dump(to, 0, &old), 0);

    struct journal_copy *c = open_copy(0);
    assert_int_equal(copy_parts(c, to, 1000000, 1000), -ENOSPC);
    journal_copy_close(c);
    assert_unchanged(&old);
    write_entries(to, 4, 20); /* the journal is as usable as before */

    assert_int_equal(mount("none", folder, "tmpfs", MS_REMOUNT, "size=200m"), 0);
    assert_int_equal(journal_make_room(to), 0);
    assert_int_equal(journal_room(to), JOURNAL_HAS_ROOM);
    assert_copy(0, 1000000);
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
