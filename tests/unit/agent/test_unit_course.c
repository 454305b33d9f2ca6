/* SPDX-License-Identifier: MIT */
#include <stdio.h>

#include "agent/unit_course.h"
#include "support/test.h"

static struct unit_course course;
static int64_t now_ms;

static int reset_course(void **)
{
    course = (struct unit_course){0};
    now_ms = 0;
    return 0;
}

/* systemd often signals one state twice. */
static void enter_state(const char *active, const char *sub, const char *result, uint32_t job)
{
    struct unit_state s = {.job = job};

    snprintf(s.active, sizeof(s.active), "%s", active);
    snprintf(s.sub, sizeof(s.sub), "%s", sub);
    snprintf(s.result, sizeof(s.result), "%s", result);
    unit_course_follow(&course, &s, now_ms);
    unit_course_follow(&course, &s, now_ms);
}

/* Lets the unit run and end, and returns whether that makes a loop. */
static bool run_once(int64_t pause_ms, int64_t uptime_ms, const char *result)
{
    now_ms += pause_ms;
    enter_state("active", "running", "success", 0);
    now_ms += uptime_ms;
    enter_state("deactivating", "stop-sigterm", result, 0);
    enter_state("failed", "failed-before-auto-restart", result, 0);
    enter_state("activating", "auto-restart", result, 0);
    return unit_course_is_loop(&course, now_ms);
}

static void test_loop_needs_three_failures(void **)
{
    assert_false(run_once(0, 60000, "signal"));
    assert_false(run_once(5000, 9999, "exit-code"));
    assert_true(run_once(5000, 1000, "core-dump"));
    assert_string_equal(course.last_failure.result, "core-dump");
}

static void test_loop_needs_ten_seconds(void **)
{
    for (int i = 0; i < 10; i++)
        assert_false(run_once(100, 900, "exit-code"));
    assert_true(run_once(100, 900, "exit-code"));
}

static void test_single_crashes_are_no_loop(void **)
{
    for (int i = 0; i < 10; i++)
        assert_false(run_once(5000, i % 2 ? 1000 : 10000, "signal"));
}

static void test_success_ends_the_row(void **)
{
    for (int i = 0; i < 10; i++)
        assert_false(run_once(5000, 1000, i % 3 ? "exit-code" : "success"));
}

static void test_loop_ends_when_the_unit_stays_up(void **)
{
    for (int i = 0; i < 3; i++)
        run_once(5000, 1000, "exit-code");
    enter_state("active", "running", "success", 0);
    assert_true(unit_course_is_loop(&course, now_ms + 9999));
    assert_false(unit_course_is_loop(&course, now_ms + 10000));
}

static void test_only_a_job_stops_a_unit(void **)
{
    enter_state("active", "running", "success", 0);
    enter_state("deactivating", "stop-sigterm", "success", 4);
    enter_state("failed", "failed", "exit-code", 0);
    assert_true(course.is_stopped_by_job);
    enter_state("activating", "start", "success", 5);
    enter_state("failed", "failed", "exit-code", 0);
    assert_false(course.is_stopped_by_job);
    run_once(0, 1000, "signal");
    enter_state("deactivating", "stop-post", "exit-code", 6); /* the job comes from Restart= */
    assert_true(course.is_recovering && !course.is_stopped_by_job);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup(f, reset_course)
    const struct CMUnitTest tests[] = {
        CASE(test_loop_needs_three_failures),        CASE(test_loop_needs_ten_seconds),
        CASE(test_single_crashes_are_no_loop),       CASE(test_success_ends_the_row),
        CASE(test_loop_ends_when_the_unit_stays_up), CASE(test_only_a_job_stops_a_unit),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
