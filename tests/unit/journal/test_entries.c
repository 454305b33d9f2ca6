/* SPDX-License-Identifier: MIT */
#include <signal.h>
#include <sys/wait.h>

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

static int apply(struct journal *j, uint64_t up_to)
{
    return journal_write(j, &(struct journal_write){.apply = up_to});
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

static void test_new(void **state)
{
    const struct scratch *s = *state;
    struct journal *j = open_journal(s->path, NULL);
    _cleanup_(journal_place_fini) struct journal_place p = {0}, again = {0};

    assert_place(j, 0, 0);
    assert_tail(j, 0, 0);
    assert_int_equal(journal_get_place(j, &p), 0);
    assert_true(p.history == journal_history(j) && p.journal != p.history);
    assert_true(p.promised == 0 && p.followed == 0);
    journal_close(j);
    j = open_journal(s->path, NULL);
    assert_int_equal(journal_get_place(j, &again), 0);
    assert_true(again.journal == p.journal);
    journal_close(j);
}

static void test_tail_and_apply(void **state)
{
    const struct scratch *s = *state;
    struct journal *j = open_journal(s->path, NULL);

    for (uint64_t n = 1; n <= 3; n++)
        assert_int_equal(append(j, n, 0), 0);
    assert_place(j, 0, 3);
    assert_tail(j, 1, 3);
    assert_objects(j, "");
    assert_int_equal(apply(j, 2), 0);
    assert_place(j, 2, 3);
    assert_tail(j, 3, 1);
    assert_objects(j, "1/last=2;");
    assert_int_equal(apply(j, 1), 0); /* applied before */
    assert_int_equal(append(j, 4, 3), 0);
    journal_close(j);

    j = open_journal(s->path, NULL);
    assert_place(j, 3, 4);
    assert_changes(j, 1, 6);
    assert_int_equal(apply(j, 4), 0);
    assert_place(j, 4, 4); /* the head is still known */
    assert_tail(j, 0, 0);
    assert_int_equal(journal_check(j), 0);
    journal_close(j);
}

static void test_refused(void **state)
{
    const struct scratch *s = *state;
    struct journal *j = open_journal(s->path, NULL);
    const struct journal_entry bad = {2, "head 2", 6, "no batch", 8};
    _cleanup_(buffer_fini) struct buffer gap = {0};

    assert_int_equal(append(j, 2, 0), -EINVAL);
    assert_int_equal(append(j, 1, 0), 0);
    assert_int_equal(append(j, 1, 0), -EINVAL);
    assert_int_equal(append(j, 3, 1), -EINVAL);
    assert_place(j, 0, 1); /* it was not applied either */
    assert_int_equal(apply(j, 2), -EINVAL);
    assert_place(j, 0, 1);

    const struct journal_write w = {.entries = &bad, .entry_count = 1, .sync = true};
    assert_int_equal(journal_write(j, &w), 0);
    assert_int_equal(apply(j, 2), -EBADMSG);
    assert_place(j, 0, 2);
    assert_objects(j, "");

    make_entry(3, &gap); /* changes 5 and 6 after 1 and 2 */
    const struct journal_entry e = {2, "head 2", 6, gap.data, gap.size};
    const struct journal_write v = {
        .apply = 1, .cut = true, .entries = &e, .entry_count = 1, .sync = true};
    assert_int_equal(journal_write(j, &v), 0);
    assert_int_equal(apply(j, 2), -EBADMSG);
    assert_place(j, 1, 2);
    journal_close(j);
}

static void test_cut_and_epochs(void **state)
{
    const struct scratch *s = *state;
    struct journal *j = open_journal(s->path, NULL);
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
    journal_close(j);
    j = open_journal(s->path, NULL);
    assert_int_equal(journal_get_place(j, &p), 0);
    assert_true(p.promised == 9 && p.followed == 8 && p.history == 77 && p.last == 3);
    journal_close(j);
}

/* Applied entries obey the same retention as committed batches. */
static void test_retention(void **state)
{
    const struct scratch *s = *state;
    const struct journal_options keep = {.keep_changes = 10};
    struct journal *j = open_journal(s->path, &keep);

    for (uint64_t n = 1; n <= 20; n++)
        assert_int_equal(append(j, n, n - 1), 0);
    assert_true(journal_first_revision(j) == 29 && journal_last_revision(j) == 38);
    assert_int_equal(journal_check(j), 0);
    journal_close(j);
}

/* Rows of the protocol are none of the model's. */
static void test_protocol_rows(void **state)
{
    const struct scratch *s = *state;
    struct journal *j = open_journal(s->path, NULL);
    _cleanup_(journal_batch_fini) struct journal_batch b = {0};

    put_row(&b, (enum object_type)JOURNAL_PROTOCOL_TYPES, "answer", "{}");
    put_row(&b, OBJECT_GROUP, "g", "{}");
    assert_int_equal(journal_commit(j, &b), 0);
    assert_objects(j, "2/g={};");
    journal_close(j);
}

/* A child that is killed while it writes: what it reported is there, and nothing is half done. */
static void test_killed(void **state)
{
    const struct scratch *s = *state;
    uint64_t known = 0;

    for (int round = 0; round < 10; round++) {
        int reports[2];
        assert_int_equal(pipe(reports), 0);
        const pid_t pid = fork();
        assert_true(pid >= 0);
        if (pid == 0) {
            struct journal *j = open_journal(s->path, NULL);
            for (uint64_t n = known + 1;; n++)
                if (append(j, n, n - 1) < 0 || write(reports[1], &n, sizeof(n)) != sizeof(n))
                    _exit(1);
        }
        close(reports[1]);
        for (int i = 0; i < 5 + round; i++)
            assert_int_equal(read(reports[0], &known, sizeof(known)), sizeof(known));
        kill(pid, SIGKILL);
        while (read(reports[0], &known, sizeof(known)) == sizeof(known))
            ;
        close(reports[0]);
        int status;
        assert_int_equal(waitpid(pid, &status, 0), pid);
        assert_true(WIFSIGNALED(status));

        struct journal *j = open_journal(s->path, NULL);
        struct journal_place p;
        assert_int_equal(journal_get_place(j, &p), 0);
        assert_true(p.last == known || p.last == known + 1);
        assert_place(j, p.last - 1, p.last);
        assert_tail(j, p.last, 1);
        assert_changes(j, 1, 2 * p.applied);
        assert_int_equal(journal_check(j), 0);
        known = p.last;
        journal_place_fini(&p);
        journal_close(j);
    }
}

static void copy_file(const char *from, const char *to)
{
    char command[512];
    snprintf(command, sizeof(command), "cp -p '%s' '%s' && cp -p '%s-wal' '%s-wal'", from, to, from,
             to);
    assert_int_equal(system(command), 0);
}

static uint64_t journal_of(const char *path, uint64_t *ret_last)
{
    _cleanup_(journal_place_fini) struct journal_place p = {0};
    struct journal *j = open_journal(path, &(struct journal_options){0});
    assert_int_equal(journal_get_place(j, &p), 0);
    journal_close(j);
    *ret_last = p.last;
    return p.journal;
}

/* A file that is restored from a copy lacks the entries that the journal has confirmed since. */
static void test_copied_file(void **state)
{
    const struct scratch *s = *state;
    char copy[128];
    uint64_t last;
    struct journal *j = open_journal(s->path, &(struct journal_options){0});
    assert_int_equal(append(j, 1, 0), 0);
    journal_close(j);
    const uint64_t own = journal_of(s->path, &last);
    assert_true(journal_of(s->path, &last) == own);

    snprintf(copy, sizeof(copy), "%s-copy", s->path);
    copy_file(s->path, copy);
    const uint64_t other = journal_of(copy, &last);
    assert_true(other != own && last == 1);
    assert_true(journal_of(copy, &last) == other);
    assert_true(journal_of(s->path, &last) == own);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_new, scratch_setup, scratch_teardown),
        cmocka_unit_test_setup_teardown(test_tail_and_apply, scratch_setup, scratch_teardown),
        cmocka_unit_test_setup_teardown(test_refused, scratch_setup, scratch_teardown),
        cmocka_unit_test_setup_teardown(test_cut_and_epochs, scratch_setup, scratch_teardown),
        cmocka_unit_test_setup_teardown(test_retention, scratch_setup, scratch_teardown),
        cmocka_unit_test_setup_teardown(test_protocol_rows, scratch_setup, scratch_teardown),
        cmocka_unit_test_setup_teardown(test_killed, scratch_setup, scratch_teardown),
        cmocka_unit_test_setup_teardown(test_copied_file, scratch_setup, scratch_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
