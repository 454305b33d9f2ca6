/* SPDX-License-Identifier: MIT */
/* The parts of a copy, written and read here by their description in journal/parts.h. */

#include "base/macro.h"
#include "fixture.h"
#include "journal/entries.h"
#include "journal/internal.h"
#include "journal/parts.h"
#include "support/count.h"
#include "support/test.h"

#define ID 77

/* The journal that imports, and the next part for it. */
struct import {
    struct scratch *scratch;
    struct journal *j;
    struct buffer part;
};

static int set_up(void **state)
{
    static struct import i;
    i = (struct import){0};
    scratch_setup((void **)&i.scratch);
    i.j = reopen_journal(i.scratch, NULL);
    *state = &i;
    return 0;
}

static int tear_down(void **state)
{
    struct import *i = *state;
    buffer_fini(&i->part);
    return scratch_teardown((void **)&i->scratch);
}

static struct buffer *new_part(struct import *i, uint32_t number, uint32_t kind)
{
    buffer_clear(&i->part);
    buffer_append_u64(&i->part, ID);
    buffer_append_u32(&i->part, number);
    buffer_append_u32(&i->part, kind);
    return &i->part;
}

static int send_part(struct import *i)
{
    return journal_copy_import(i->j, i->part.data, i->part.size);
}

/* Sends a part with two numbers, as the first and the last one have. */
static int send_numbers(struct import *i, uint32_t number, uint32_t kind, uint64_t a, uint64_t b)
{
    buffer_append_u64(new_part(i, number, kind), a);
    buffer_append_u64(&i->part, b);
    return send_part(i);
}

/* Appends a row whose key and JSON are the first two and the next two bytes of `texts`. */
static void put_copied_row(struct buffer *part, uint64_t entry, uint32_t type, const char texts[4])
{
    buffer_append_u64(part, entry);
    buffer_append_u32(part, type);
    buffer_append_u32(part, 2);
    buffer_append_u32(part, 2);
    buffer_append(part, texts, 4);
}

static void put_packed_changes(struct buffer *part, const uint64_t *revisions, size_t count)
{
    _cleanup_(buffer_fini) struct buffer before = {0};
    for (size_t k = 0; k < count; k++) {
        _cleanup_(journal_batch_fini) struct journal_batch b = {0};
        make_batch(&b, 1, 1, 0);
        change_put_revision(b.changes.data, revisions[k], revisions[k], true);
        assert_int_equal(journal_pack_change(part, b.changes.data, b.changes.size, &before), 0);
        buffer_clear(&before);
        buffer_append(&before, b.changes.data, b.changes.size);
    }
}

static void expect_no_import(struct import *i)
{
    assert_int_equal(
        query_number(i->j, "SELECT count(*) FROM sqlite_master WHERE name LIKE 'copy%'"), 0);
    assert_int_equal(query_number(i->j, "PRAGMA wal_autocheckpoint"), JOURNAL_LOG_PAGES);
    assert_null(i->j->import);
}

static void expect_applied(struct journal *j, uint64_t applied)
{
    _cleanup_(journal_place_fini) struct journal_place p = {0};
    assert_int_equal(journal_get_place(j, &p), 0);
    assert_int_equal(p.applied, applied);
}

static void test_only_the_next_part_is_taken(void **state)
{
    struct import *i = *state;
    assert_int_equal(send_numbers(i, 1, COPY_BEGIN, 0, 0), -EINVAL);
    assert_int_equal(send_numbers(i, 0, COPY_BEGIN, 0, 0), 0);
    assert_int_equal(journal_copy_import(i->j, i->part.data, COPY_HEAD_SIZE - 1), -EINVAL);
    assert_int_equal(send_numbers(i, 1, COPY_ENDED, 1, 2), -EINVAL);
    assert_int_equal(send_numbers(i, 2, COPY_END, 1, 2), -EINVAL);
    new_part(i, 1, COPY_ROWS)->data[0]++; /* a part of another copy */
    assert_int_equal(send_part(i), -EINVAL);
    assert_int_equal(send_numbers(i, 1, COPY_END, 1, 2), 1);
    expect_no_import(i);
}

static void test_wrong_numbers_at_the_ends(void **state)
{
    struct import *i = *state;
    assert_int_equal(send_numbers(i, 0, COPY_BEGIN, 0, 1), -EBADMSG);
    for (size_t size = 15; size <= 17; size += 2) {
        buffer_append_zero(new_part(i, 0, COPY_BEGIN), size);
        assert_int_equal(send_part(i), -EBADMSG);
    }
    assert_int_equal(send_numbers(i, 0, COPY_BEGIN, 0, 0), 0);
    assert_int_equal(send_numbers(i, 1, COPY_END, 1ull << 63, 2), -EBADMSG);
    assert_int_equal(send_numbers(i, 0, COPY_BEGIN, 0, 0), 0);
    buffer_append_zero(new_part(i, 1, COPY_END), 15);
    assert_int_equal(send_part(i), -EBADMSG);
    expect_no_import(i);
}

static void test_rows_that_cannot_be(void **state)
{
    static const struct {
        uint64_t entry;
        uint32_t type;
        const char *texts;
        size_t cut;
        int result;
    } cases[] = {
        {INT64_MAX, INT32_MAX, "k1{}", 0, 0}, {1ull << 63, 1, "k1{}", 0, -EBADMSG},
        {1, 1u << 31, "k1{}", 0, -EBADMSG},   {1, 1, "k\0{}", 0, -EBADMSG},
        {1, 1, "k1{\0", 0, -EBADMSG},         {1, 1, "k1{}", 1, -EBADMSG},
        {1, 1, "k0{}", 0, -EBADMSG}, /* the key of the row before */
    };
    struct import *i = *state;
    for (size_t k = 0; k < ARRAY_SIZE(cases); k++) {
        assert_int_equal(send_numbers(i, 0, COPY_BEGIN, 0, 0), 0);
        put_copied_row(new_part(i, 1, COPY_ROWS), 1, 1, "k0{}");
        put_copied_row(&i->part, cases[k].entry, cases[k].type, cases[k].texts);
        i->part.size -= cases[k].cut;
        assert_int_equal(send_part(i), cases[k].result);
    }
    expect_no_import(i);
}

static void test_changes_that_cannot_be(void **state)
{
    static const uint64_t revisions[][2] = {{0, 1}, {1, 3}, {INT64_MAX, 1ull << 63}};
    struct import *i = *state;
    for (size_t k = 0; k < ARRAY_SIZE(revisions); k++) {
        assert_int_equal(send_numbers(i, 0, COPY_BEGIN, 0, 0), 0);
        put_packed_changes(new_part(i, 1, COPY_CHANGES), revisions[k], 2);
        assert_int_equal(send_part(i), -EBADMSG);
    }

    _cleanup_(buffer_fini) struct buffer packed = {0}, record = {0}, none = {0};
    put_packed_changes(&packed, (uint64_t[]){1}, 1);
    const size_t one = packed.size;
    for (size_t size = 0; size <= one; size++) {
        struct reader in = reader_over(packed.data, size);
        assert_int_equal(journal_unpack_change(&in, &none, &record), size < one ? -EBADMSG : 0);
    }
    struct reader zeroes = reader_over("", 1);
    assert_int_equal(journal_unpack_change(&zeroes, &none, &record), -EBADMSG);

    /* A change that equals the one before needs only one byte for each line. */
    buffer_clear(&packed);
    put_packed_changes(&packed, (uint64_t[]){1, 1}, 2);
    assert_int_equal(packed.size, one + 3);
}

static void test_a_partial_copy_continues_where_the_journal_ends(void **state)
{
    struct import *i = *state;
    assert_int_equal(send_numbers(i, 0, COPY_BEGIN, 0, 0), 0);
    assert_int_equal(send_numbers(i, 1, COPY_END, 5, 9), 1);
    assert_int_equal(send_numbers(i, 0, COPY_BEGIN, 4, 0), -ESTALE);
    assert_int_equal(send_numbers(i, 0, COPY_BEGIN, 5, 1), -ESTALE);
    for (uint64_t last = 0; last < 2; last++) {
        assert_int_equal(send_numbers(i, 0, COPY_BEGIN, 5 + last, last), 0);
        put_packed_changes(new_part(i, 1, COPY_CHANGES), (uint64_t[]){last + 1}, 1);
        assert_int_equal(send_part(i), 0);
        assert_int_equal(send_numbers(i, 2, COPY_END, 6 + last, 9), 1);
        assert_int_equal(journal_first_revision(i->j), 1);
    }
    expect_no_import(i);
    assert_int_equal(send_numbers(i, 0, COPY_BEGIN, 7, 2), 0);
    put_packed_changes(new_part(i, 1, COPY_CHANGES), (uint64_t[]){4}, 1);
    assert_int_equal(send_part(i), -EBADMSG);

    assert_int_equal(send_numbers(i, 0, COPY_BEGIN, 7, 2), 0);
    assert_int_equal(send_numbers(i, 1, COPY_END, 6, 9), 1); /* from a journal that is behind */
    expect_applied(i->j, 7);
    assert_int_equal(journal_last_revision(i->j), 2);
    assert_int_equal(send_numbers(i, 0, COPY_BEGIN, 0, 0), 0);
    assert_int_equal(send_numbers(i, 1, COPY_END, 0, 9), 1); /* from an empty journal */
    expect_applied(i->j, 0);
}

static void test_an_unfinished_import_leaves_nothing(void **state)
{
    struct import *i = *state;
    const size_t descriptors = count_descriptors();
    assert_int_equal(send_numbers(i, 0, COPY_BEGIN, 0, 0), 0);
    assert_int_equal(send_numbers(i, 0, COPY_BEGIN, 0, 0), 0);
    /* A reader leaves the import alone. */
    journal_close(open_journal(i->scratch->path, &(struct journal_options){.read_only = true}));
    i->j = reopen_journal(i->scratch, NULL);
    expect_no_import(i);
    assert_int_equal(count_descriptors(), descriptors);

    assert_int_equal(send_numbers(i, 0, COPY_BEGIN, 0, 0), 0);
    journal_use_reserve(i->j);
    assert_int_equal(send_numbers(i, 1, COPY_END, 1, 2), -ENOSPC);
    expect_no_import(i);
}

static bool was_synced(struct import *i)
{
    return query_number(i->j, "PRAGMA synchronous") == 2; /* FULL */
}

static void test_only_what_must_be_durable_is_synced(void **state)
{
    struct import *i = *state;
    assert_int_equal(send_numbers(i, 0, COPY_BEGIN, 0, 0), 0);
    assert_false(was_synced(i));
    put_copied_row(new_part(i, 1, COPY_ROWS), 1, 1, "k0{}");
    assert_int_equal(send_part(i), 0);
    assert_false(was_synced(i));
    assert_int_equal(send_numbers(i, 2, COPY_END, 1, 2), 1);
    assert_true(was_synced(i));
    assert_int_equal(apply_entries(i->j, 1), 0);
    assert_false(was_synced(i));
    assert_int_equal(
        journal_write(i->j, &(struct journal_write){.promised = 3, .followed = 2, .sync = true}),
        0);
    assert_true(was_synced(i));

    /* The test of a disk must write something new, and leaves the other epoch alone. */
    _cleanup_(journal_place_fini) struct journal_place p = {0};
    assert_int_equal(journal_test_disk(i->j), 0);
    assert_int_equal(journal_write(i->j, &(struct journal_write){.history = 4, .sync = true}), 0);
    assert_int_equal(journal_get_place(i->j, &p), 0);
    assert_true(p.promised == 4 && p.followed == 2 && p.history == 4);
}

/* Applies an entry with one change, which puts a row or deletes it. */
static void apply_entry(struct journal *j, uint64_t number, const char *key, const char *json)
{
    _cleanup_(journal_batch_fini) struct journal_batch b = {0};
    make_batch(&b, journal_last_revision(j) + 1, 1, 0);
    put_row(&b, OBJECT_GROUP, key, json);
    assert_int_equal(append_entry(j, number, NULL, &b, (struct journal_write){0}), 0);
    assert_int_equal(apply_entries(j, number), 0);
}

/* Describes each part of a copy by the first letter of its kind and its size. The first one has its entry instead. */
static void expect_copy(struct import *i, uint64_t after, uint64_t revision, size_t max_bytes,
                        const char *expected)
{
    _cleanup_(buffer_fini) struct buffer said = {0}, all = {0};
    struct journal_copy *c = NULL;
    assert_int_equal(journal_copy_open(i->scratch->path, after, revision, &c), 0);
    for (size_t at = 0; journal_copy_next(c, max_bytes, &all) == 0 && all.size > at;
         at = all.size) {
        struct reader in = reader_over(all.data + at + 12, 12);
        const uint32_t kind = reader_u32(&in);
        if (kind == COPY_BEGIN || kind == COPY_ROWS)
            buffer_printf(&said, "%c%zu ", "BR"[kind],
                          kind == COPY_BEGIN ? (size_t)reader_u64(&in) : all.size - at);
        else
            buffer_printf(&said, kind == COPY_END ? "E" : "C ");
    }
    journal_copy_close(c);
    buffer_append_zero(&said, 1);
    assert_string_equal((char *)said.data, expected);
}

static void test_a_copy_has_what_the_other_journal_lacks(void **state)
{
    struct import *i = *state;
    apply_entry(i->j, 1, "k1", "{}");
    apply_entry(i->j, 2, "k2", "{}");
    apply_entry(i->j, 3, "k0", NULL); /* there is no such row, so the copy need not say it */
    /* A part has a head of 16 bytes, and each row 24. */
    expect_copy(i, 0, 0, SIZE_MAX, "B0 R64 C E");
    expect_copy(i, 1, 1, SIZE_MAX, "B1 R40 C E");
    expect_copy(i, 2, 3, SIZE_MAX, "B2 E");
    expect_copy(i, 2, 4, SIZE_MAX, "B0 R64 C E");
    expect_copy(i, 3, 9, SIZE_MAX, "B3 E");
    expect_copy(i, 0, 0, 64, "B0 R64 C C C E");
    expect_copy(i, 0, 0, 63, "B0 R40 R40 C C C E");
}

static void test_deleted_rows_are_remembered_for_a_number_of_entries(void **state)
{
    struct import *i = *state;
    apply_entry(i->j, 1, "k1", "{}");
    apply_entry(i->j, 2, "k1", NULL);
    assert_int_equal(journal_execute(i->j, "UPDATE meta SET value = 100000 WHERE key = 'applied'"),
                     0);
    apply_entry(i->j, 100001, "k0", NULL);
    expect_copy(i, 1, 1, SIZE_MAX, "B1 R38 C E");
    apply_entry(i->j, 100002, "k0", NULL);
    expect_copy(i, 1, 1, SIZE_MAX, "B0 C E");
    assert_int_equal(query_number(i->j, "SELECT count(*) FROM deleted"), 0);
}

#define CASE(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_only_the_next_part_is_taken),
        CASE(test_wrong_numbers_at_the_ends),
        CASE(test_rows_that_cannot_be),
        CASE(test_changes_that_cannot_be),
        CASE(test_a_partial_copy_continues_where_the_journal_ends),
        CASE(test_an_unfinished_import_leaves_nothing),
        CASE(test_only_what_must_be_durable_is_synced),
        CASE(test_a_copy_has_what_the_other_journal_lacks),
        CASE(test_deleted_rows_are_remembered_for_a_number_of_entries),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
