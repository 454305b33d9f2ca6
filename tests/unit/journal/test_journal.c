/* SPDX-License-Identifier: MIT */
#include "check.h"
#include "fixture.h"
#include "journal/entries.h"
#include "journal/internal.h"
#include "support/test.h"
#include "unseal.h"

static void test_empty(void **state)
{
    const struct scratch *s = *state;
    struct journal *j = open_journal(s->path, NULL);
    struct buffer out = {0};
    size_t count = 99;
    const struct journal_batch nothing = {0};

    assert_true(journal_first_revision(j) == 0 && journal_last_revision(j) == 0);
    assert_int_equal(journal_read(j, 0, 1000, &out, &count), 0);
    assert_int_equal(count, 0);
    assert_int_equal(journal_commit(j, &nothing), 0);
    assert_objects(j, "");
    assert_int_equal(journal_check(j), 0);
    journal_close(j);
    journal_close(NULL);
}

static void test_objects_and_changes_stay(void **state)
{
    struct scratch *s = *state;
    struct journal *j = reopen_journal(s, NULL);
    _cleanup_(journal_batch_fini) struct journal_batch one = {0}, two = {0};

    make_batch(&one, 1, 3, 100);
    put_row(&one, OBJECT_GROUP, "g1", "{\"name\":\"Größe\"}");
    put_row(&one, OBJECT_RESOURCE, "r1", "{}");
    put_row(&one, OBJECT_RESOURCE, "r2", "{}");
    put_row(&one, OBJECT_RESOURCE, "r2", "{\"later\":1}");
    assert_int_equal(journal_commit(j, &one), 0);

    put_row(&two, OBJECT_RESOURCE, "r1", NULL);
    put_row(&two, OBJECT_RESOURCE, "absent", NULL);
    put_row(&two, OBJECT_GROUP, "g1", "{\"name\":\"new\"}");
    assert_int_equal(journal_commit(j, &two), 0); /* objects alone */
    assert_true(journal_last_revision(j) == 3);
    j = reopen_journal(s, NULL);
    assert_objects(j, "2/g1={\"name\":\"new\"};3/r2={\"later\":1};");
    assert_true(journal_first_revision(j) == 1 && journal_last_revision(j) == 3);
    assert_changes(j, 1, 3);
    assert_int_equal(commit_changes(j, 2, 0), 0);
    assert_changes(j, 1, 5);
    assert_int_equal(journal_check(j), 0);
}

static int refuse_second(void *context, enum object_type, const char *, const char *, size_t)
{
    int *calls = context;
    return ++*calls == 2 ? -ECANCELED : 0;
}

static void test_load_stops_at_an_error_of_the_callback(void **state)
{
    struct journal *j = reopen_journal(*state, NULL);
    _cleanup_(journal_batch_fini) struct journal_batch b = {0};
    int calls = 0;

    put_row(&b, OBJECT_GROUP, "a", "{}");
    put_row(&b, OBJECT_GROUP, "b", "{}");
    put_row(&b, OBJECT_GROUP, "c", "{}");
    assert_int_equal(journal_commit(j, &b), 0);
    assert_int_equal(journal_load(j, refuse_second, &calls), -ECANCELED);
    assert_int_equal(calls, 2);
    assert_objects(j, "2/a={};2/b={};2/c={};"); /* and can be started again */
}

static void test_reading_in_chunks(void **state)
{
    struct journal *j = reopen_journal(*state, NULL);
    _cleanup_(buffer_fini) struct buffer out = {0};
    size_t count = 99;

    assert_int_equal(commit_changes(j, 10, 1000), 0);
    assert_int_equal(journal_read(j, 4, 1, &out, &count), 0); /* at least one */
    assert_int_equal(count, 1);
    const size_t record = out.size;
    assert_true(change_peek_revision(out.data) == 4);
    assert_int_equal(journal_read(j, 5, 3 * record, &out, &count), 0); /* appends */
    assert_int_equal(count, 3);
    assert_int_equal(out.size, 4 * record);
    buffer_clear(&out);
    assert_int_equal(journal_read(j, 5, 3 * record - 1, &out, &count), 0);
    assert_int_equal(count, 2);
    assert_int_equal(journal_read(j, 11, 1000, &out, &count), 0);
    assert_int_equal(count, 0);
    assert_int_equal(journal_read(j, UINT64_MAX, 1000, &out, &count), 0);
    assert_int_equal(count, 0);
}

static void test_retention_by_count(void **state)
{
    struct scratch *s = *state;
    const struct journal_options keep = {.keep_changes = 100};
    struct journal *j = reopen_journal(s, &keep);

    for (int i = 1; i <= 60; i++) {
        assert_int_equal(commit_changes(j, 7, 50), 0);
        const uint64_t last = journal_last_revision(j);
        assert_true(last == (uint64_t)i * 7);
        assert_true(journal_first_revision(j) == (last > 100 ? last - 99 : 1));
    }
    assert_changes(j, journal_first_revision(j), journal_last_revision(j));

    /* reading removed changes begins at the oldest one that exists */
    _cleanup_(buffer_fini) struct buffer out = {0};
    size_t count;
    assert_int_equal(journal_read(j, 1, 1, &out, &count), 0);
    assert_true(change_peek_revision(out.data) == journal_first_revision(j));

    assert_int_equal(commit_changes(j, 500, 50), 0); /* more than the limit at once */
    assert_true(journal_last_revision(j) - journal_first_revision(j) == 99);
    assert_int_equal(journal_check(j), 0);
    j = reopen_journal(s, &keep);
    assert_true(journal_last_revision(j) == 920 && journal_first_revision(j) == 821);
}

static void test_retention_by_bytes(void **state)
{
    const struct journal_options keep = {.keep_bytes = 100 * 1024};
    struct journal *j = reopen_journal(*state, &keep);
    _cleanup_(buffer_fini) struct buffer out = {0};
    size_t count;

    for (int i = 0; i < 50; i++)
        assert_int_equal(commit_changes(j, 10, 900), 0);
    assert_int_equal(journal_read(j, 1, SIZE_MAX, &out, &count), 0);
    assert_true(out.size <= 100 * 1024 && out.size > 98 * 1024);
    assert_true(count == journal_last_revision(j) - journal_first_revision(j) + 1);

    /* a change larger than the limit is the only one that is kept */
    assert_int_equal(commit_changes(j, 1, 200 * 1024), 0);
    assert_true(journal_first_revision(j) == 501 && journal_last_revision(j) == 501);
    assert_int_equal(commit_changes(j, 1, 10), 0);
    assert_true(journal_first_revision(j) == 502 && journal_last_revision(j) == 502);
    assert_int_equal(journal_check(j), 0);
}

/* After the limit was lowered, each commit removes a limited number of changes. */
static void test_retention_is_bounded(void **state)
{
    struct scratch *s = *state;
    struct journal *j = reopen_journal(s, NULL);
    assert_int_equal(commit_changes(j, 5000, 0), 0);
    j = reopen_journal(s, &(struct journal_options){.keep_changes = 10});
    uint64_t first = journal_first_revision(j);
    int commits = 0;
    assert_true(first == 1);
    while (journal_last_revision(j) - journal_first_revision(j) >= 10) {
        assert_int_equal(commit_changes(j, 1, 0), 0);
        assert_true(journal_first_revision(j) > first);
        assert_true(journal_first_revision(j) - first <= 1026);
        first = journal_first_revision(j);
        commits++;
    }
    assert_int_equal(commits, 5);
    assert_int_equal(journal_check(j), 0);
}

#define TIMED_CHANGES 60

/* The clock is set back twice, and stands still in between. */
static int64_t time_of_change(uint64_t revision)
{
    return (int64_t)(revision <= 20   ? 100 + revision
                     : revision <= 45 ? 90 + revision / 2 * 2
                                      : 2 * revision + 30);
}

static void assert_times_are_found(struct journal *j)
{
    const uint64_t first = journal_first_revision(j);
    for (int64_t time_ns = 99; time_ns < 153; time_ns++) {
        uint64_t newer = first, found = 99;
        while (newer <= TIMED_CHANGES && time_of_change(newer) < time_ns)
            newer++;
        assert_int_equal(journal_find_time(j, time_ns, &found), 0);
        assert_int_equal(found, newer == first ? 0 : newer - 1);
    }
}

/* Finds times in a journal that has dropped old changes, in its copy on another node, and after a migration. */
static void test_finding_times(void **state)
{
    const struct scratch *s = *state;
    const struct journal_options options = {.keep_changes = 50};
    struct journal *j = open_journal(s->path, &options);
    for (uint64_t revision = 1; revision <= TIMED_CHANGES; revision++) {
        _cleanup_(journal_batch_fini) struct journal_batch b = {.first_revision = revision,
                                                                .last_revision = revision};
        const struct change c = {.revision = revision,
                                 .transaction = revision,
                                 .last = true,
                                 .time_ns = time_of_change(revision),
                                 .kind = CHANGE_CLUSTER_MEMBERSHIP};
        assert_int_equal(change_encode(&c, &b.changes), 0);
        assert_int_equal(journal_commit(j, &b), 0);
        if (revision == 20) {
            journal_close(j);
            j = open_journal(s->path, &options);
        }
    }
    assert_times_are_found(j);

    struct journal *to = open_journal(beside(s, "-other"), &options);
    assert_int_equal(copy_journal(s->path, to, 0, 0), 0);
    assert_times_are_found(to);
    journal_close(to);

    assert_int_equal(journal_execute(j, UNSEAL_SQL), 0);
    journal_close(j);
    journal_forget_mark(s->path);
    j = open_journal(s->path, &options);
    struct journal *reader = open_journal(s->path, &(struct journal_options){.read_only = true});
    assert_times_are_found(reader);
    journal_close(reader);
    journal_close(j);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SCRATCH_TEST(test_empty),
        SCRATCH_TEST(test_finding_times),
        SCRATCH_TEST(test_objects_and_changes_stay),
        SCRATCH_TEST(test_load_stops_at_an_error_of_the_callback),
        SCRATCH_TEST(test_reading_in_chunks),
        SCRATCH_TEST(test_retention_by_count),
        SCRATCH_TEST(test_retention_by_bytes),
        SCRATCH_TEST(test_retention_is_bounded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
