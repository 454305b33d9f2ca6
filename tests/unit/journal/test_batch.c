/* SPDX-License-Identifier: MIT */
#include "fixture.h"
#include "support/test.h"

static void assert_same(const struct journal_batch *a, const struct journal_batch *b)
{
    assert_true(a->first_revision == b->first_revision && a->last_revision == b->last_revision);
    assert_int_equal(a->changes.size, b->changes.size);
    if (a->changes.size > 0)
        assert_memory_equal(a->changes.data, b->changes.data, a->changes.size);
    assert_int_equal(a->row_count, b->row_count);
    for (size_t i = 0; i < a->row_count; i++) {
        assert_int_equal(a->rows[i].type, b->rows[i].type);
        assert_string_equal(a->rows[i].key, b->rows[i].key);
        assert_int_equal(!a->rows[i].json, !b->rows[i].json);
        if (a->rows[i].json)
            assert_string_equal(a->rows[i].json, b->rows[i].json);
    }
}

static void fill(struct journal_batch *b, uint64_t changes, size_t rows)
{
    if (changes > 0)
        make_batch(b, 7, changes, 300);
    for (size_t i = 0; i < rows; i++) {
        char key[32];
        snprintf(key, sizeof(key), "key %zu", i);
        put_row(b, OBJECT_RESOURCE, key, i % 3 == 0 ? NULL : i % 3 == 1 ? "" : "{\"a\":1}");
    }
}

static void test_round_trip(void **)
{
    for (unsigned i = 0; i < 16; i++) {
        _cleanup_(journal_batch_fini) struct journal_batch b = {0}, back = {0};
        _cleanup_(buffer_fini) struct buffer out = {0};

        fill(&b, (i & 3) * 5, i / 4 * 4);
        buffer_append(&out, "before", 6);
        assert_int_equal(journal_batch_encode(&b, &out), 0);
        assert_memory_equal(out.data, "before", 6);
        assert_int_equal(journal_batch_decode(out.data + 6, out.size - 6, &back), 0);
        assert_same(&b, &back);
    }
}

/* Each beginning, and each batch with something behind it, is refused. */
static void test_other_sizes(void **)
{
    _cleanup_(journal_batch_fini) struct journal_batch b = {0};
    _cleanup_(buffer_fini) struct buffer out = {0};
    struct journal_batch back;

    fill(&b, 2, 3);
    assert_int_equal(journal_batch_encode(&b, &out), 0);
    for (size_t size = 0; size < out.size; size++) {
        _cleanup_free_ uint8_t *copy = malloc(size + 1);
        assert_non_null(copy);
        memcpy(copy, out.data, size);
        assert_int_equal(journal_batch_decode(copy, size, &back), -EBADMSG);
    }
    buffer_append(&out, "", 1);
    assert_int_equal(journal_batch_decode(out.data, out.size, &back), -EBADMSG);
}

static void refuse(const struct buffer *good, size_t at, uint32_t value)
{
    _cleanup_(buffer_fini) struct buffer bad = {0};
    struct journal_batch back;

    buffer_append(&bad, good->data, good->size);
    buffer_put_u32(&bad, at, value);
    assert_int_equal(journal_batch_decode(bad.data, bad.size, &back), -EBADMSG);
}

static void test_hostile_bytes(void **)
{
    _cleanup_(journal_batch_fini) struct journal_batch b = {0};
    _cleanup_(buffer_fini) struct buffer out = {0};

    fill(&b, 2, 3);
    assert_int_equal(journal_batch_encode(&b, &out), 0);
    const size_t rows = 24 + b.changes.size;
    refuse(&out, 0, 8);                  /* another first revision */
    refuse(&out, 0, 0);                  /* none */
    refuse(&out, 8, 9);                  /* more changes than there are */
    refuse(&out, 16, UINT32_MAX);        /* changes beyond the end */
    refuse(&out, 20, UINT32_MAX);        /* too many rows to allocate */
    refuse(&out, 20, 4);                 /* one row more */
    refuse(&out, 24, 0);                 /* a change without a size */
    refuse(&out, 24, 1 << 20);           /* a change beyond the others */
    refuse(&out, rows, UINT32_MAX);      /* no type */
    refuse(&out, rows + 4, 1 << 30);     /* a key beyond the end */
    refuse(&out, rows + 8, 1 << 30);     /* a JSON beyond the end */
    refuse(&out, rows + 12, 0x00414141); /* a key with a NUL */
}

static void test_changes_have_the_revisions_of_their_batch(void **)
{
    static const struct {
        uint64_t first, last, revisions[2];
        size_t size; /* of the block; each of the two changes has 192 bytes */
        int result;
    } cases[] = {
        {5, 6, {5, 6}, 384, 0},
        {5, 6, {5, 7}, 384, -EBADMSG},
        {0, 1, {0, 1}, 384, -EBADMSG},
        {5, 6, {5, 6}, 320, -EBADMSG},
        {5, 6, {5, 6}, 256, -EBADMSG},
        {INT64_MAX - 1, INT64_MAX, {INT64_MAX - 1, INT64_MAX}, 384, 0},
        {INT64_MAX, 1ull << 63, {INT64_MAX, 1ull << 63}, 384, -EBADMSG},
        {1, 0, {0}, 0, -EBADMSG},
        {0, 1, {0}, 0, -EBADMSG},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        _cleanup_(journal_batch_fini) struct journal_batch b = {0}, decoded = {0};
        _cleanup_(buffer_fini) struct buffer out = {0};
        make_batch(&b, 1, 2, 0);
        for (size_t k = 0; k < 2; k++)
            change_put_revision(b.changes.data + 192 * k, cases[i].revisions[k], 1, true);
        b.first_revision = cases[i].first;
        b.last_revision = cases[i].last;
        b.changes.size = cases[i].size;
        assert_int_equal(journal_batch_encode(&b, &out), 0);
        assert_int_equal(journal_batch_decode(out.data, out.size, &decoded), cases[i].result);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_round_trip),
        cmocka_unit_test(test_other_sizes),
        cmocka_unit_test(test_hostile_bytes),
        cmocka_unit_test(test_changes_have_the_revisions_of_their_batch),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
