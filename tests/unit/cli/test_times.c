/* SPDX-License-Identifier: MIT */
#include <time.h>

#include "base/clock.h"
#include "cli/text/times.h"
#include "support/test.h"

/* Points in time as people type them, in a zone with daylight saving. */

#define NOW 1798034400 /* Wednesday, 2026-12-23 14:00:00 UTC, 15:00 in Berlin */

static void assert_time(const char *text, time_t now, const char *utc)
{
    char found[32];
    struct tm fields;
    time_t at = 0;
    if (!parse_point_in_time(text, now, &at))
        fail_msg("'%s' is refused", text);
    strftime(found, sizeof(found), "%Y-%m-%d %H:%M:%S", gmtime_r(&at, &fields));
    assert_string_equal(found, utc);
}

static void test_words(void **)
{
    assert_time("18:00", NOW, "2026-12-22 17:00:00"); /* yesterday, when the clock last showed it */
    assert_time("14:59", NOW, "2026-12-23 13:59:00");
    assert_time("today", NOW, "2026-12-22 23:00:00");
    assert_time("Yesterday  18:00:05.25", NOW, "2026-12-22 17:00:05");
    assert_time("Wednesday", NOW, "2026-12-22 23:00:00");
    assert_time("thu 8:30", NOW, "2026-12-17 07:30:00");
    assert_time("2026-12-01", NOW, "2026-11-30 23:00:00");
    assert_time("2026-07-01 12:00", NOW, "2026-07-01 10:00:00");
    assert_time("2026-12-20T18:00:00.123456789Z", NOW, "2026-12-20 18:00:00");
    assert_time("2026-12-20 18:00:00 UTC", NOW, "2026-12-20 18:00:00");
    assert_time("2026-12-20 18:00+05:30", NOW, "2026-12-20 12:30:00");
    assert_time("1 day ago", NOW, "2026-12-22 14:00:00");
    assert_time("2h", NOW, "2026-12-23 12:00:00");
    assert_time("90d", NOW, "2026-09-24 14:00:00");
    assert_time("1e30 days", NOW, "1970-01-01 00:00:00");
    assert_time("90min ago", NOW, "2026-12-23 12:30:00");
    assert_time("  30s AGO  ", NOW, "2026-12-23 13:59:30");
    assert_time("  15:00", NOW, "2026-12-23 14:00:00");
    assert_time("15:00:01", NOW, "2026-12-22 14:00:01");
    assert_time("TODAY 18:00", NOW, "2026-12-23 17:00:00");
    assert_time("today", NOW + 754, "2026-12-22 23:00:00");
    assert_time("now", NOW, "2026-12-23 14:00:00");
    assert_time("1w", NOW, "2026-12-16 14:00:00");
    assert_time("Dec 03 18:00:05", NOW, "2026-12-03 17:00:05");
    assert_time("dec 24", NOW, "2025-12-23 23:00:00");
    assert_time("1.5h", NOW, "2026-12-23 12:30:00");
    assert_time("Monday", NOW, "2026-12-20 23:00:00");
    assert_time("2026-12-20 18:00 -0330", NOW, "2026-12-20 21:30:00");
    assert_time("2026-12-20 18:00+05", NOW, "2026-12-20 13:00:00");
}

static void test_daylight_saving(void **)
{
    const time_t after_autumn = 1792999800; /* Monday, 2026-10-26 07:30 UTC */
    assert_time("yesterday 02:30", after_autumn, "2026-10-25 00:30:00"); /* the first of two */
    assert_time("yesterday 03:30", after_autumn, "2026-10-25 02:30:00");
    assert_time("yesterday", after_autumn, "2026-10-24 22:00:00");
    assert_time("2026-03-29 03:00", NOW, "2026-03-29 01:00:00"); /* 02:00 to 03:00 is left out */
    assert_time("2026-03-29 01:59", NOW, "2026-03-29 00:59:00");
}

static void test_what_is_no_time(void **)
{
    static const char *const texts[] = {"",
                                        "noon",
                                        "24.12.2026",
                                        "12/24/2026",
                                        "31-12-26",
                                        "Feb 30",
                                        "Dec 2026",
                                        "nowhere",
                                        "1.5",
                                        "2026-02-30",
                                        "25:00",
                                        "18:00 CET",
                                        "ago",
                                        "x ago",
                                        "today x",
                                        "18:00 UTC",
                                        "2h ago x",
                                        "today 18:00 CET",
                                        "today 18:00+05:30x",
                                        "today 18:00+"};
    time_t at;
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
        if (parse_point_in_time(texts[i], NOW, &at))
            fail_msg("'%s' is taken", texts[i]);
}

static void assert_period(const char *since, const char *until, const char *first, const char *last)
{
    struct period period;
    time_t expected;
    assert_null(parse_period(since, until, NOW, &period));
    assert_true(parse_point_in_time(first, NOW, &expected));
    assert_int_equal(period.since_ns, expected * NS_PER_S);
    assert_true(parse_point_in_time(last, NOW, &expected));
    assert_int_equal(period.until_ns, (expected + 1) * NS_PER_S - 1);
}

static void test_until_moves_only_if_the_period_would_be_empty(void **)
{
    assert_period("2026-12-01", "2026-12-02", "2026-12-01 00:00", "2026-12-02 00:00");
    assert_period("17:00", "18:00", "2026-12-22 17:00", "2026-12-22 18:00");
    assert_period("08:00", "08:00", "2026-12-23 08:00", "2026-12-23 08:00");
    assert_period("2026-12-01", "2026-12-01", "2026-12-01 00:00", "2026-12-01 23:59:59");
    assert_period("08:00", "today", "2026-12-23 08:00", "2026-12-23 23:59:59");
    assert_period("08:00", "18:00", "2026-12-23 08:00", "2026-12-23 18:00");
    assert_period("Monday", "Friday", "2026-12-21 00:00", "2026-12-25 00:00");
    assert_period("Dec 20", "Dec 31", "2026-12-20 00:00", "2026-12-31 00:00");
    assert_period("1d", "2d", "2026-12-22 15:00", "2026-12-21 15:00");
}

static void test_local_times(void **)
{
    char *text = local_time_text(time(NULL));
    assert_int_equal(strlen(text), strlen("18:00:00"));
    free(text);
    for (int days = 364; days <= 366; days++) { /* one of them has today's number in the year */
        text = local_time_text(time(NULL) - days * 86400);
        assert_int_equal(strlen(text), strlen("2026-01-02 18:00:00"));
        free(text);
    }
    text = local_time_text(time(NULL) + 2 * 86400);
    assert_int_equal(strlen(text), strlen("2026-01-02 18:00:00"));
    free(text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_words),
        cmocka_unit_test(test_daylight_saving),
        cmocka_unit_test(test_what_is_no_time),
        cmocka_unit_test(test_until_moves_only_if_the_period_would_be_empty),
        cmocka_unit_test(test_local_times),
    };
    setenv("TZ", "Europe/Berlin", 1);
    tzset();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
