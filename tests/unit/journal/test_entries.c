/* SPDX-License-Identifier: MIT */

#include "check.h"
#include "fixture.h"
#include "journal/entries.h"
#include "support/test.h"

/* Entry `number` of these tests has the changes 2 * number - 1 and 2 * number and the row "last". */
static void make_entry(uint64_t number, struct buffer *out)
{
    _cleanup_(journal_batch_fini) struct journal_batch b = {0};
    char json[32];

    make_batch(&b, 2 * number - 1, 2, 40);
    snprintf(json, sizeof(json), "%llu", (unsigned long long)number);
    put_row(&b, OBJECT_CLUSTER, "last", json);
    assert_int_equal(journal_batch_encode(&b, out), 0);
}

static int append(struct journal *j, uint64_t number, uint64_t apply)
{
    _cleanup_(buffer_fini) struct buffer batch = {0};
    char head[32];

    make_entry(number, &batch);
    snprintf(head, sizeof(head), "head %llu", (unsigned long long)number);
    const struct journal_entry e = {number, head, strlen(head), batch.data, batch.size};
    const struct journal_write w = {.apply = apply, .entries = &e, .entry_count = 1, .sync = true};
    return journal_write(j, &w);
}

static void assert_place(struct journal *j, uint64_t applied, uint64_t last)
{
    _cleanup_(journal_place_fini) struct journal_place p = {0};
    char head[32] = "";

    assert_int_equal(journal_get_place(j, &p), 0);
    assert_true(p.applied == applied && p.last == last);
    if (applied > 0)
        snprintf(head, sizeof(head), "head %llu", (unsigned long long)applied);
    assert_int_equal(p.applied_head.size, strlen(head));
    if (applied > 0)
        assert_memory_equal(p.applied_head.data, head, p.applied_head.size);
    assert_true(journal_last_revision(j) == 2 * applied);
}

struct seen {
    uint64_t first, count;
};

static int see(void *context, uint64_t number, const void *head, size_t head_size,
               const void *batch, size_t batch_size)
{
    struct seen *s = context;
    _cleanup_(buffer_fini) struct buffer wanted = {0};

    if (s->count == 0)
        s->first = number;
    assert_true(number == s->first + s->count++);
    assert_true(head_size > 5 && memcmp(head, "head ", 5) == 0);
    make_entry(number, &wanted);
    assert_int_equal(batch_size, wanted.size);
    assert_memory_equal(batch, wanted.data, batch_size);
    return 0;
}

static void assert_tail(struct journal *j, uint64_t first, uint64_t count)
{
    struct seen s = {0};
    assert_int_equal(journal_read_tail(j, see, &s), 0);
    assert_true(s.first == first && s.count == count);
}

/* By the history programs know that they are at another journal, where revisions mean something else. */
static void test_new(void **state)
{
    struct journal *j = reopen_journal(*state, NULL),
                   *other = open_journal(beside(*state, "-other"), NULL);
    _cleanup_(journal_place_fini) struct journal_place p = {0};

    assert_place(j, 0, 0);
    assert_tail(j, 0, 0);
    assert_int_equal(journal_get_place(j, &p), 0);
    assert_true(p.history != journal_history(other) && p.journal != p.history);
    assert_true(p.promised == 0 && p.followed == 0);
    journal_close(other);
    assert_true(journal_history(reopen_journal(*state, NULL)) == p.history);
}

static void test_tail_and_apply(void **state)
{
    struct scratch *s = *state;
    struct journal *j = reopen_journal(s, NULL);

    for (uint64_t n = 1; n <= 3; n++)
        assert_int_equal(append(j, n, 0), 0);
    assert_place(j, 0, 3);
    assert_tail(j, 1, 3);
    assert_objects(j, "");
    assert_int_equal(apply_entries(j, 2), 0);
    assert_place(j, 2, 3);
    assert_tail(j, 3, 1);
    assert_objects(j, "1/last=2;");
    assert_int_equal(apply_entries(j, 1), 0); /* applied before */
    assert_int_equal(append(j, 4, 3), 0);
    j = reopen_journal(s, NULL);
    assert_place(j, 3, 4);
    assert_changes(j, 1, 6);
    assert_int_equal(apply_entries(j, 4), 0);
    assert_place(j, 4, 4); /* the head is still known */
    assert_tail(j, 0, 0);
    assert_int_equal(journal_check(j), 0);
}

static void test_refused(void **state)
{
    struct journal *j = reopen_journal(*state, NULL);
    const struct journal_entry bad = {2, "head 2", 6, "no batch", 8};
    _cleanup_(buffer_fini) struct buffer gap = {0};

    assert_int_equal(append(j, 2, 0), -EINVAL);
    assert_int_equal(append(j, 1, 0), 0);
    assert_int_equal(append(j, 1, 0), -EINVAL);
    assert_int_equal(append(j, 3, 1), -EINVAL);
    assert_place(j, 0, 1); /* it was not applied either */
    assert_int_equal(apply_entries(j, 2), -EINVAL);
    assert_place(j, 0, 1);

    const struct journal_write w = {.entries = &bad, .entry_count = 1, .sync = true};
    assert_int_equal(journal_write(j, &w), 0);
    assert_int_equal(apply_entries(j, 2), -EBADMSG);
    assert_place(j, 0, 2);
    assert_objects(j, "");

    make_entry(3, &gap); /* changes 5 and 6 after 1 and 2 */
    const struct journal_entry e = {2, "head 2", 6, gap.data, gap.size};
    const struct journal_write v = {
        .apply = 1, .cut = true, .entries = &e, .entry_count = 1, .sync = true};
    assert_int_equal(journal_write(j, &v), 0);
    assert_int_equal(apply_entries(j, 2), -EBADMSG);
    assert_place(j, 1, 2);
}

static void test_cut_and_epochs(void **state)
{
    struct scratch *s = *state;
    struct journal *j = reopen_journal(s, NULL);
    _cleanup_(journal_place_fini) struct journal_place p = {0};

    for (uint64_t n = 1; n <= 4; n++)
        assert_int_equal(append(j, n, 0), 0);
    const struct journal_write w = {
        .apply = 2, .cut = true, .promised = 9, .followed = 8, .history = 77, .sync = true};
    assert_int_equal(journal_write(j, &w), 0);
    assert_place(j, 2, 2);
    assert_tail(j, 0, 0);
    assert_true(journal_history(j) == 77);
    assert_int_equal(append(j, 3, 0), 0);
    j = reopen_journal(s, NULL);
    assert_int_equal(journal_get_place(j, &p), 0);
    assert_true(p.promised == 9 && p.followed == 8 && p.history == 77 && p.last == 3);
}

static uint64_t append_next(struct journal *j)
{
    _cleanup_(journal_place_fini) struct journal_place p = {0};
    assert_int_equal(journal_get_place(j, &p), 0);
    assert_int_equal(append(j, p.last + 1, p.last), 0);
    return p.last + 1;
}

/* A child that is killed while it writes: what it reported is there, and nothing is half done. */
static void test_killed(void **state)
{
    const struct scratch *s = *state;
    for (int round = 0; round < 10; round++) {
        _cleanup_(journal_place_fini) struct journal_place p = {0};
        const uint64_t known = kill_writer(s->path, append_next, 5 + round);
        struct journal *j = open_journal(s->path, NULL);
        assert_int_equal(journal_get_place(j, &p), 0);
        assert_in_range(p.last, known, known + 1);
        assert_place(j, p.last - 1, p.last);
        assert_tail(j, p.last, 1);
        assert_changes(j, 1, 2 * p.applied);
        assert_int_equal(journal_check(j), 0);
        journal_close(j);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SCRATCH_TEST(test_new),     SCRATCH_TEST(test_tail_and_apply),
        SCRATCH_TEST(test_refused), SCRATCH_TEST(test_cut_and_epochs),
        SCRATCH_TEST(test_killed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
