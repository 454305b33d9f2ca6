/* SPDX-License-Identifier: MIT */
#include "lib/notify/schedule.h"
#include "support/test.h"

/* When a state port calls its program, by a clock that the test moves. */

static struct schedule s;
static int64_t now;
static const char *present, *held;
static unsigned reads;

static int begin(void **)
{
    s = (struct schedule){.pause_ms = 200, .retry_ms = 1000};
    now = 100000;
    present = "a";
    reads = 0;
    schedule_note_current(&s, 0);
    return 0;
}

/* Runs for at most `ms`, until a state is offered. Returns the time until then, or -1. The states
 * are unknown while `present` is NULL. */
static int64_t run(int64_t ms)
{
    for (const int64_t began = now;;) {
        int64_t until;
        const enum schedule_step step = schedule_next(&s, now, &until);
        if (step == SCHEDULE_READ) {
            reads++;
            held = present;
            (present ? schedule_note_read : schedule_note_failed_read)(&s, now);
        } else if (step == SCHEDULE_JUDGE) {
            schedule_release(&s);
            if (schedule_wants(&s, held))
                return now - began;
        } else if (until > began + ms) {
            now = began + ms;
            return -1;
        } else {
            assert_true(until > now);
            now = until;
        }
    }
}

static void expect_call(int64_t after_ms, const char *digest)
{
    assert_int_equal(run(1000000), after_ms);
    assert_string_equal(held, digest);
}

static void expect_success(int64_t after_ms, const char *digest)
{
    expect_call(after_ms, digest);
    schedule_note_success(&s, held, now);
}

static void expect_no_call(int64_t ms)
{
    assert_int_equal(run(ms), -1);
}

static void change(const char *digest)
{
    present = digest;
    schedule_note_change(&s, now);
}

static void only_a_difference_is_a_call(void **)
{
    expect_success(0, "a");
    expect_no_call(1000000);
    assert_int_equal(reads, 1);
    change("b");
    change("a");
    assert_false(schedule_is_at_rest(&s, now));
    expect_no_call(1000000);
    assert_int_equal(reads, 2);
    assert_true(schedule_is_at_rest(&s, now));
    change("b");
    expect_success(200, "b");
}

static void a_burst_ends_at_a_pause_or_after_two_seconds(void **)
{
    expect_success(0, "a");
    change("b");
    expect_no_call(190); /* after the read */
    change("c");
    expect_success(200, "c");

    for (int gap = 1; gap < 200; gap += 33) {
        const int64_t began = now;
        do
            change("d");
        while (run(gap) < 0);
        assert_int_equal(now - began, 2000);
        schedule_note_success(&s, "other", now);
        run(1000);
        schedule_note_success(&s, "other", now);
    }
}

static void failures_back_off_and_get_the_newest_state(void **)
{
    expect_success(0, "a");
    change("b");
    expect_call(200, "b");
    const int64_t first = now;
    static const int64_t delays[] = {1000, 2000, 4000, 8000, 16000, 30000, 30000};
    for (size_t i = 0; i < sizeof(delays) / sizeof(*delays); i++) {
        schedule_note_failure(&s, now);
        assert_true(schedule_is_at_rest(&s, now));
        expect_no_call(500);
        change("a"); /* the last handled state, but the failure may have undone it */
        expect_call(delays[i] - 500, "a");
    }
    assert_int_equal(s.failing_since_ms, first);
    schedule_note_success(&s, "a", now);
    change("b");
    expect_call(200, "b");
    schedule_note_failure(&s, now);
    expect_call(1000, "b");
}

static void every_counts_from_the_last_success(void **)
{
    s.every_ms = 5000;
    expect_success(0, "a");
    expect_success(5000, "a");
    expect_no_call(3000);
    change("b");
    expect_success(200, "b");
    expect_no_call(3000);
    change("b");
    expect_success(2000, "b");
}

static void last_known_states_are_no_call(void **)
{
    s.every_ms = 5000;
    expect_success(0, "a");
    change("b");
    expect_no_call(190);
    schedule_note_stale(&s);
    expect_no_call(1000000);
    present = NULL;
    reads = 0;
    schedule_note_current(&s, 0);
    expect_no_call(10500);
    assert_int_equal(reads, 14);
    present = "c";
    expect_success(1000, "c");
}

static void a_takeover_or_a_loss_is_a_call(void **)
{
    expect_success(0, "a");
    schedule_note_stale(&s);
    schedule_note_current(&s, 0);
    expect_no_call(1000);
    schedule_note_loss(&s);
    expect_call(0, "a");
    schedule_note_failure(&s, now);
    schedule_note_stale(&s);
    schedule_note_current(&s, 7);
    expect_success(0, "a");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(only_a_difference_is_a_call, begin),
        cmocka_unit_test_setup(a_burst_ends_at_a_pause_or_after_two_seconds, begin),
        cmocka_unit_test_setup(failures_back_off_and_get_the_newest_state, begin),
        cmocka_unit_test_setup(every_counts_from_the_last_success, begin),
        cmocka_unit_test_setup(last_known_states_are_no_call, begin),
        cmocka_unit_test_setup(a_takeover_or_a_loss_is_a_call, begin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
