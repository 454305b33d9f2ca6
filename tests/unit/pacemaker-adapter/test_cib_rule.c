/* SPDX-License-Identifier: MIT */
#include <time.h>

#include "base/text.h"
#include "pacemaker-adapter/cib/rule.h"
#include "pacemaker-adapter/cib/xml.h"
#include "support/test.h"

/* Times are UTC: "2026-12-23 06:40:00". "": never. */
static int64_t seconds_of(const char *text)
{
    struct tm t = {0};
    if (!*text)
        return INT64_MAX;
    assert_non_null(strptime(text, "%Y-%m-%d %H:%M:%S", &t));
    return timegm(&t);
}

static const struct {
    const char *expression, *now;
    bool holds;
    const char *changes;
} dates[] = {
    {"operation='lt' end='2026-12-23 06:40:15Z'", "2026-12-23 06:40:14", true,
     "2026-12-23 06:40:15"},
    {"operation='lt' end='2026-12-23 06:40:15Z'", "2026-12-23 06:40:15", false, ""},
    {"operation='gt' start='2026-12-23 06:40:15Z'", "2026-12-23 06:40:15", false,
     "2026-12-23 06:40:16"},
    {"operation='gt' start='2026-12-23 06:40:15Z'", "2026-12-23 06:40:16", true, ""},
    {"operation='in_range' start='2026-12-23T06:00:00Z' end='2026-12-23T07:00:00Z'",
     "2026-12-23 05:59:59", false, "2026-12-23 06:00:00"},
    {"start='2026-12-23T06:00:00Z' end='2026-12-23T07:00:00Z'", "2026-12-23 07:00:00", true,
     "2026-12-23 07:00:01"},
    {"start='2026-12-23T06:00:00Z' end='2026-12-23T07:00:00Z'", "2026-12-23 07:00:01", false, ""},
    {"end='2026-12-23T07:00:00Z'", "2020-01-01 00:00:00", true, "2026-12-23 07:00:01"},
    /* zones, and the other forms of a date */
    {"operation='gt' start='2026-12-23 08:00:00 +02:00'", "2026-12-23 06:00:00", false,
     "2026-12-23 06:00:01"},
    {"operation='gt' start='20261223T013000-0430'", "2026-12-23 06:00:00", false,
     "2026-12-23 06:00:01"},
    {"operation='gt' start='2026-357'", "2026-12-22 23:00:00", false, "2026-12-23 00:00:01"},
    {"operation='gt' start='2026-W52-3 06:00'", "2026-12-23 05:00:00", false,
     "2026-12-23 06:00:01"},
    {"operation='gt' start='2020-W01-1'", "2019-12-29 00:00:00", false, "2019-12-30 00:00:01"},
    {"operation='lt' start='2027-01-01' end='2026-12-24'", "2026-12-23 06:00:00", true,
     "2026-12-24 00:00:00"},
    {"operation='gt' start='2026-01-01' end='2026-02-01'", "2026-12-23 06:00:00", true, ""},
    {"start='2026-01-01' end='later'", "2026-12-23 06:00:00", false, ""},
    {"operation='in_range'", "2026-12-23 06:00:00", false, ""},
    {"operation='gt' start='2021-W01-7'", "2021-01-01 00:00:00", false, "2021-01-10 00:00:01"},
    {"operation='gt' start='20261223'", "2026-12-22 00:00:00", false, "2026-12-23 00:00:01"},
    {"operation='gt' start='soon'", "2026-12-23 06:00:00", false, ""},
    {"start='soon' end='2026-12-23T07:00:00Z'", "2026-12-23 06:00:00", false, ""},
};

static const struct {
    const char *spec, *now;
    bool holds;
    const char *changes;
} specs[] = {
    {"hours='9-16'", "2026-12-23 08:59:59", false, "2026-12-23 09:00:00"},
    {"hours='9-16'", "2026-12-23 16:59:59", true, "2026-12-23 17:00:00"},
    {"hours='9-16' weekdays='1-5'", "2026-12-25 17:00:00", false, "2026-12-28 09:00:00"},
    {"hours='9' minutes='30'", "2026-12-23 09:00:00", false, "2026-12-23 09:30:00"},
    {"hours='9' minutes='30'", "2026-12-23 09:30:59", true, "2026-12-23 09:31:00"},
    {"minutes='-6'", "2026-12-23 09:06:00", true, "2026-12-23 09:07:00"},
    {"minutes='50-'", "2026-12-23 09:06:00", false, "2026-12-23 09:50:00"},
    {"monthdays='1' months='1'", "2026-12-23 09:06:00", false, "2027-01-01 00:00:00"},
    {"weeks='1'", "2026-12-23 09:06:00", false, "2027-01-04 00:00:00"},
    {"weeks='53'", "2026-12-28 09:06:00", true, "2027-01-04 00:00:00"},
    {"weekyears='2026'", "2027-01-03 12:00:00", true, "2027-01-04 00:00:00"},
    {"weekyears='2027-'", "2027-01-03 12:00:00", false, "2027-01-04 00:00:00"},
    {"years='2027'", "2026-12-23 09:06:00", false, "2027-01-01 00:00:00"},
    {"years='2026'", "2026-06-23 09:06:00", true, "2027-01-01 00:00:00"},
    {"months='7-8'", "2026-06-23 09:06:00", false, "2026-07-01 00:00:00"},
    {"monthdays='25'", "2026-12-23 09:06:00", false, "2026-12-25 00:00:00"},
    {"yeardays='358'", "2026-12-23 09:06:00", false, "2026-12-24 00:00:00"},
    {"weekdays='7'", "2026-12-23 09:06:00", false, "2026-12-27 00:00:00"},
    {"hours='10'", "2026-12-23 09:06:07", false, "2026-12-23 10:00:00"},
    {"seconds='9-20'", "2026-12-23 09:06:08", false, "2026-12-23 09:06:09"},
    {"seconds='0-59'", "2026-12-23 09:06:00", true, "2026-12-23 09:07:40"}, /* the search ends */
    {"hours='x'", "2026-12-23 00:06:00", false, NULL},
    {"hours='x'", "2026-12-23 09:06:00", false, NULL},
    {"", "2026-12-23 09:06:00", true, ""},
};

static void check(const char *rule, const char *now, bool holds, const char *changes)
{
    xmlDoc *doc;
    assert_int_equal(cib_parse(rule, strlen(rule), &doc), 0);
    const xmlNode *root = xmlDocGetRootElement(doc);
    const struct cib_subject about = {.now = seconds_of(now)};
    const int64_t next = cib_date_changes(cib_first(root, NULL), about.now);
    if (cib_rule_holds(root, &about) != holds || (changes && next != seconds_of(changes)))
        fail_msg("%s at %s: %d, until %lld", rule, now, !holds, (long long)next);
    xmlFreeDoc(doc);
}

static void a_date_holds_until_it_changes(void **)
{
    for (size_t i = 0; i < ARRAY_SIZE(dates); i++) {
        _cleanup_free_ char *rule =
            text_format("<rule><date_expression %s/></rule>", dates[i].expression);
        check(rule, dates[i].now, dates[i].holds, dates[i].changes);
    }
    for (size_t i = 0; i < ARRAY_SIZE(specs); i++) {
        _cleanup_free_ char *rule = text_format(
            "<rule><date_expression operation='date_spec'><date_spec %s/></date_expression></rule>",
            specs[i].spec);
        check(rule, specs[i].now, specs[i].holds, specs[i].changes);
    }
}

/* By the calendar, in the zone of its start. */
static void a_duration_ends(void **)
{
    static const struct {
        const char *zone, *range, *duration, *now, *changes;
    } cases[] = {
        {"CET-1", "start='2026-03-01 00:00:00'", "months='1'", "2026-03-30 00:00:00",
         "2026-03-31 23:00:01"},
        {"UTC0", "start='2026-01-31T12:00:00Z'", "months='1'", "2026-02-28 12:00:00",
         "2026-02-28 12:00:01"},
        {"UTC0", "start='2026-03-01T00:00:00+01:00'", "months='1' hours='2'", "2026-03-31 23:59:00",
         "2026-04-01 01:00:01"},
        {"UTC0", "start='2026-01-01T00:00:00Z'",
         "years='2' months='1' weeks='2' days='3' hours='4' minutes='5' seconds='6'",
         "2026-01-01 00:00:00", "2028-02-18 04:05:07"},
        {"UTC0", "start='2026-01-01Z' end='2026-01-02Z'", "days='5'", "2026-01-01 00:00:00",
         "2026-01-02 00:00:01"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        _cleanup_free_ char *rule = text_format("<rule><date_expression operation='in_range' "
                                                "%s><duration %s/></date_expression></rule>",
                                                cases[i].range, cases[i].duration);
        setenv("TZ", cases[i].zone, 1);
        tzset();
        check(rule, cases[i].now, true, cases[i].changes);
    }
}

static void values_are_read_as_pacemaker_reads_them(void **)
{
    static const struct {
        const char *text;
        int64_t ms;
    } durations[] = {{"7", 7000},      {" PT7S", 7000},
                     {"7s", 7000},     {"7 SEC", 7000},
                     {"7ms", 7},       {"7msec", 7},
                     {"7000us", 7},    {"7000usec", 7},
                     {"7m", 420000},   {"7min", 420000},
                     {"7h", 25200000}, {"7hr", 25200000},
                     {"s", 0},         {"1e20", 1000000000000000},
                     {"PT7X", 0},      {"P1DT7", 0},
                     {NULL, 0}};
    static const struct {
        const char *text;
        int64_t number;
    } numbers[] = {{"infinity", 1000000},
                   {"+INFINITY", 1000000},
                   {"-INFINITY", -1000000},
                   {"-010", -10},
                   {"", 5},
                   {"99999999999999999999", 5},
                   {"4294967296", 4294967296},
                   {NULL, 5}};
    static const char *const yes[] = {"TRUE", "on", "Yes", "y", "1"}, *const no[] = {"false", "0",
                                                                                     "off", "2",
                                                                                     ""};
    for (size_t i = 0; i < ARRAY_SIZE(durations); i++)
        assert_int_equal(cib_duration_ms(durations[i].text), durations[i].ms);
    for (size_t i = 0; i < ARRAY_SIZE(numbers); i++)
        assert_int_equal(cib_number(numbers[i].text, 5), numbers[i].number);
    for (size_t i = 0; i < ARRAY_SIZE(yes); i++)
        assert_true(cib_true(yes[i], false) && !cib_true(no[i], true));
}

/* The table of a large cluster needs more than one block of the arena. */
static void a_table_keeps_the_first_value_of_each_key(void **)
{
    static char owners[2], values[3000];
    struct cib_arena *memory = NULL;
    struct cib_table t = {.memory = &memory};
    for (size_t i = 0; i < ARRAY_SIZE(values); i++) {
        const char *key = cib_format(&memory, "key%zu", i / 2);
        assert_int_equal(cib_put(&t, &owners[i % 2], key, &values[i]), 0);
        assert_int_equal(cib_put(&t, &owners[i % 2], key, owners), 0);
        assert_null(cib_get(&t, NULL, key));
    }
    assert_int_equal(t.count, ARRAY_SIZE(values));
    for (size_t i = 0; i < ARRAY_SIZE(values); i++)
        assert_ptr_equal(cib_get(&t, &owners[i % 2], cib_format(&memory, "key%zu", i / 2)),
                         &values[i]);
    cib_arena_destroy(memory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_date_holds_until_it_changes),
        cmocka_unit_test(a_duration_ends),
        cmocka_unit_test(values_are_read_as_pacemaker_reads_them),
        cmocka_unit_test(a_table_keeps_the_first_value_of_each_key),
    };
    setenv("TZ", "UTC0", 1);
    tzset();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
