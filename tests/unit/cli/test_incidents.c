/* SPDX-License-Identifier: MIT */
#include <time.h>

#include "base/macro.h"
#include "cli/status/incident_text.h"
#include "cli/text/quantity.h"
#include "cli/text/text.h"
#include "support/test.h"

/* The text of incidents, with times and gaps that a running service cannot be made to produce. */

/* Parses JSON that has ' in place of ". */
static json_t *parse_quoted(const char *text)
{
    char *copy = strdup(text);
    for (char *c = copy; (c = strchr(c, '\''));)
        *c = '"';
    json_t *parsed = json_loads(copy, 0, NULL);
    assert_non_null(parsed);
    free(copy);
    return parsed;
}

/* Compares the rows that `convert` makes of the input with lines of values that '|' separates. */
static void assert_rows(json_t *(*convert)(const json_t *), const char *input, const char *expected)
{
    json_t *given = parse_quoted(input), *rows = convert(given), *row, *value;
    char *all = strdup("");
    const char *key;
    size_t i;
    json_array_foreach (rows, i, row) {
        char *line = strdup("");
        json_object_foreach (row, key, value) {
            if (json_is_string(value))
                append_piece(&line, "|", json_string_value(value));
        }
        append_piece(&all, "\n", line);
        free(line);
    }
    assert_string_equal(all, expected);
    free(all);
    json_decref(rows);
    json_decref(given);
}

static void assert_taken_text(char *text, const char *expected)
{
    assert_string_equal(text, expected);
    free(text);
}

static void test_totals_count_no_second_twice(void **)
{
    json_t *all =
        parse_quoted("[{'group_id':'1','group':'old','downtime_ms':5000},"
                     "{'group_id':'1','group':'db','downtime_ms':30000,'max_downtime_ms':55000},"
                     "{'group_id':'2','group':'ip','downtime_ms':36000},"
                     "{'group_id':'3','group':'log','downtime_ms':0},"
                     "{'group_id':'4','group':'web','downtime_ms':12000}]");
    _cleanup_incidents_ struct incident_list list = incident_list_read(all);
    assert_taken_text(describe_total_downtime(&list),
                      "down: ip 36 s, db 35 s to 60 s, web 12 s, and 1 more group");
    list.count = 2;
    assert_taken_text(describe_total_downtime(&list), "35 s to 60 s down");
    json_decref(all);
}

static void test_only_a_group_that_is_down_is_said_to_be(void **)
{
    static const char *const cases[][2] = {
        {"{'group_id':'1','ended':null,'duration_ms':23000,'downtime_ms':0}",
         "23 s so far, without downtime"},
        {"{'group_id':'1','ended':null,'duration_ms':23000,'downtime_ms':12000}",
         "serving again after 12 s of downtime"},
        {"{'group_id':'2','ended':null,'duration_ms':23000,'downtime_ms':23000}",
         "down for 23 s so far"},
        {"{'group_id':'3','ended':null,'duration_ms':23000,'max_downtime_ms':23000}",
         "migrating live for 23 s so far"},
        {"{'group_id':'3','ended':null,'duration_ms':23000,'downtime_ms':12000}",
         "migrating live after 12 s of downtime"},
        {"{'group_id':'3','ended':'then','duration_ms':23000,'downtime_ms':12000}",
         "down for 12 s"},
        {"{'group_id':'1','ended':'then','duration_ms':23000,'downtime_ms':12000}",
         "down for 12 s"},
        {"{'group_id':'1','ended':'then','duration_ms':23000,'downtime_ms':0}",
         "23 s, without downtime"},
        {"{'ended':'then','duration_ms':23000,'max_downtime_ms':24000,'migrated':true}",
         "migrated live in 23 s"},
        {"{'ended':'then','duration_ms':23000,'max_downtime_ms':24000}", "down for 0 s to 24 s"},
        {"{'group_id':'1','ended':'then','duration_ms':23000,'downtime_ms':0,'has_gap':true}",
         "down for 0 s?"}};
    json_t *health = parse_quoted("{'1':{'health':'degraded'},'2':{'health':'down'},"
                                  "'3':{'health':'whole','migrating':true}}");
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        json_auto_t *row = parse_quoted(cases[i][0]);
        struct incident_info incident = incident_info_read(row);
        incident_note_health(&incident, health);
        assert_taken_text(incident_length(&incident, false), cases[i][1]);
    }
    json_decref(health);
}

static void test_durations_for_people(void **)
{
    static const struct {
        int64_t ms;
        const char *text;
    } cases[] = {{0, "0 s"},
                 {99, "99 ms"},
                 {100, "0.1 s"},
                 {2149, "2.1 s"},
                 {9950, "10 s"},
                 {119499, "119 s"},
                 {119500, "2 min 0 s"},
                 {3599999, "1 h 0 min"},
                 {180000000, "2 d 2 h"}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        char *text = duration_text(cases[i].ms);
        assert_string_equal(text, cases[i].text);
        free(text);
    }
}

static json_t *rows_with_gaps(const json_t *incidents)
{
    json_t *gaps =
        parse_quoted("[{'began': '2020-07-01T10:00:00.950Z', 'ended': '2020-07-01T10:00:01Z', "
                     "'text': 'no majority'},"
                     " {'began': '2020-07-02T10:00:00Z', 'ended': null, 'text': 'old'}]");
    _cleanup_incidents_ struct incident_list list = incident_list_read(incidents);
    json_t *rows = incident_rows(&list, gaps);
    json_decref(gaps);
    return rows;
}

static void test_rows_of_one_cause_stand_together(void **)
{
    assert_rows(
        rows_with_gaps,
        "[{'group': 'a', 'cause_id': 9, 'began': '2020-07-01T10:00:00.900Z', 'outcome': 'moved',"
        "  'from': 'n1', 'to': 'n2', 'downtime_ms': 41190, 'has_gap': true, 'summary': 'lost'},"
        " {'group': 'b', 'cause_id': 10, 'began': '2020-07-01T10:00:01Z', 'outcome': 'ongoing',"
        "  'count': 3, 'planned': true, 'summary': 'asked', 'reason': 'update'},"
        " {'group': 'c', 'cause_id': 9, 'began': '2020-07-01T10:00:02Z', 'outcome': 'promoted',"
        "  'from': 'n1', 'to': 'n3', 'summary': 'lost'}]",
        "a|2020-07-01 12:00:00|n1 → n2|41 s?|lost\n"
        "c|2020-07-01 12:00:02|promoted: n1 → n3|0 s|lost\n"
        "2020-07-01 12:00:00|GAP|no record until 2020-07-01 12:00:01: no majority\n"
        "b|2020-07-01 12:00:01|ONGOING (3×)|0 s|planned: asked (\"update\")\n"
        "2020-07-02 12:00:00|GAP|no record until now: old");
}

static json_t *rows_without_gaps(const json_t *incidents)
{
    _cleanup_incidents_ struct incident_list list = incident_list_read(incidents);
    return incident_rows(&list, NULL);
}

static json_t *folded_rows(const json_t *incidents)
{
    _cleanup_incidents_ struct incident_list list = incident_list_read(incidents);
    _cleanup_incidents_ struct incident_list folded = fold_incidents(&list);
    return incident_rows(&folded, NULL);
}

static json_t *timeline_rows(const json_t *row)
{
    const struct incident_info incident = incident_info_read(row);
    return incident_timeline(&incident);
}

#define HIT(group, cause_id, outcome, more)                                                        \
    "{'group': '" group "', 'cause_id': " #cause_id                                                \
    ", 'began': '2020-07-01T10:00:00Z', 'outcome': '" outcome "', 'summary': 'lost', " more "}"
#define RESTARTED(group) HIT(group, 1, "restarted", "'downtime_ms': 20000") ","
#define FOUR_RESTARTED RESTARTED("a") RESTARTED("b") RESTARTED("c") RESTARTED("d")

static void test_many_incidents_that_are_alike_share_a_row(void **)
{
    assert_rows(folded_rows,
                "[" FOUR_RESTARTED HIT("e", 2, "restarted", "'downtime_ms': 20000") "]",
                "a|2020-07-01 12:00:00|restarted|20 s|lost\n"
                "b|2020-07-01 12:00:00|restarted|20 s|lost\n"
                "c|2020-07-01 12:00:00|restarted|20 s|lost\n"
                "d|2020-07-01 12:00:00|restarted|20 s|lost\n"
                "e|2020-07-01 12:00:00|restarted|20 s|lost");
    assert_rows(folded_rows,
                "[" FOUR_RESTARTED HIT("e", 1, "ongoing", "'downtime_ms': 99000") "," HIT(
                    "f", 1, "restarted",
                    "'downtime_ms': 10000, 'max_downtime_ms': 50000, 'has_gap': true") "]",
                "a and 4 more|2020-07-01 12:00:00|restarted|10 s to 50 s?|lost\n"
                "e|2020-07-01 12:00:00|ONGOING|99 s|lost");
}

static void test_an_estimated_downtime_is_marked(void **)
{
    json_auto_t *row = parse_quoted("{'downtime_ms': 41000, 'estimated': true}");
    const struct incident_info incident = incident_info_read(row);
    char *text = incident_length(&incident, false);
    assert_string_equal(text, "down for an estimated 41 s so far");
    free(text);
}

static void test_bounds_are_shown_if_they_differ_much(void **)
{
    assert_rows(
        rows_without_gaps,
        "[{'group': 'a', 'began': '2020-07-01T10:00:00Z', 'outcome': 'superseded',"
        "  'downtime_ms': 1200, 'max_downtime_ms': 26000, 'summary': 'hung'},"
        " {'group': 'a', 'began': '2020-07-01T10:00:01Z', 'outcome': 'restarted',"
        "  'supersedes': 4, 'downtime_ms': 40000, 'max_downtime_ms': 50000, 'summary': 'lost'},"
        " {'group': 'b', 'began': '2020-07-01T10:00:02Z', 'outcome': 'restarted',"
        "  'supersedes': null, 'downtime_ms': 200, 'max_downtime_ms': 1200, 'summary': 'died'},"
        " {'group': 'c', 'began': '2020-07-01T10:00:03Z', 'outcome': 'recovered', 'has_gap': true,"
        "  'downtime_ms': 0, 'max_downtime_ms': 9000, 'summary': 'unknown'}]",
        "a|2020-07-01 12:00:00|superseded|1.2 s to 26 s|hung\n"
        "a|2020-07-01 12:00:01|restarted|40 s|lost (supersedes 4)\n"
        "b|2020-07-01 12:00:02|restarted|0.2 s|died\n"
        "c|2020-07-01 12:00:03|recovered|0 s to 9.0 s?|unknown");
}

static void test_timeline_says_what_each_wait_was_for(void **)
{
    assert_rows(timeline_rows,
                "{'began': '2020-07-01T10:00:00.5Z', 'count': 1, 'duration_ms': 20000, 'steps': ["
                " {'offset_ms': 0, 'duration_ms': 4000, 'text': 'noticed', 'estimated': true},"
                " {'offset_ms': 1000, 'duration_ms': 0, 'text': 'meanwhile'},"
                " {'offset_ms': 2000, 'duration_ms': 3500, 'text': 'cut off', 'kind': 'record'},"
                " {'offset_ms': 5500, 'duration_ms': 0, 'text': 'running', 'kind': 'record'},"
                " {'offset_ms': 6000, 'duration_ms': 1000, 'text': 'n2 fenced', 'kind': 'fence', "
                "'node': 'n2'},"
                " {'offset_ms': 8000, 'duration_ms': 2000, 'text': 'no leader', 'kind': 'gap'},"
                " {'offset_ms': 10099, 'duration_ms': 1, 'text': 'a started', 'kind': 'start', "
                "'resource': 'a'}]}",
                "12:00:00.500|4.0 s|noticed (estimated)\n"
                "12:00:01.500||meanwhile\n"
                "12:00:02.500|3.5 s|cut off\n"
                "12:00:04.500|2.0 s|waited for the cluster to fence n2\n"
                "12:00:06.000||running\n"
                "12:00:06.500|1.0 s|n2 fenced\n"
                "12:00:08.500|2.0 s|no leader (GAP)\n"
                "12:00:10.599|1 ms|a started");
}

static void test_timeline_of_a_move_names_the_nodes(void **)
{
    assert_rows(timeline_rows,
                "{'began': '2020-07-01T10:00:00Z', 'from': 'n1', 'steps': ["
                " {'kind': 'stop', 'node': 'n1', 'text': 'a stopped'},"
                " {'kind': 'start', 'node': 'n2', 'resource': 'b@n2', 'text': 'b@n2 started'}]}",
                "12:00:00.000||a stopped on n1\n"
                "12:00:00.000||b@n2 started");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_durations_for_people),
        cmocka_unit_test(test_totals_count_no_second_twice),
        cmocka_unit_test(test_only_a_group_that_is_down_is_said_to_be),
        cmocka_unit_test(test_rows_of_one_cause_stand_together),
        cmocka_unit_test(test_many_incidents_that_are_alike_share_a_row),
        cmocka_unit_test(test_an_estimated_downtime_is_marked),
        cmocka_unit_test(test_bounds_are_shown_if_they_differ_much),
        cmocka_unit_test(test_timeline_says_what_each_wait_was_for),
        cmocka_unit_test(test_timeline_of_a_move_names_the_nodes),
    };
    setenv("TZ", "Europe/Berlin", 1);
    tzset();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
