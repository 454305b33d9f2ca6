/* SPDX-License-Identifier: MIT */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include "pacemaker-adapter/cause/search.h"
#include "pacemaker-adapter/cib/xml.h"

#include <crm/common/logging.h>

#include <cmocka.h>

/* Tests the timeline and the search with more patches than a scenario can have. Patch N sets num_updates and have-quorum to
 * N, and is entry N + 1. */

static xmlDoc *parse_formatted(const char *format, ...) _printf_(1, 2);

static xmlDoc *parse_formatted(const char *format, ...)
{
    va_list args;
    xmlDoc *doc;
    va_start(args, format);
    g_autofree char *text = g_strdup_vprintf(format, args);
    va_end(args);
    assert_int_equal(cib_parse(text, strlen(text), &doc), 0);
    return doc;
}

static struct timeline *create_long_timeline(int patches)
{
    static const struct cluster_timing timing;
    struct timeline *t = timeline_create(&timing);
    for (int i = 0; i < patches; i++) {
        xmlDoc *cib = parse_formatted("<cib num_updates='%d'/>", i);
        xmlDoc *patch =
            parse_formatted("<diff format='2'><version><source num_updates='%d'/><target "
                            "num_updates='%d'/></version>"
                            "<change operation='modify' path='/cib'><change-list><change-attr "
                            "name='have-quorum'/></change-list>"
                            "<change-result><cib num_updates='%d' "
                            "have-quorum='%d'/></change-result></change></diff>",
                            i, i + 1, i + 1, i + 1);
        if (i == 0)
            timeline_add_cib(t, xmlDocGetRootElement(cib), 0);
        timeline_add_patch(t, xmlDocGetRootElement(cib), xmlDocGetRootElement(patch), NULL, 0);
        xmlFreeDoc(patch);
        xmlFreeDoc(cib);
    }
    return t;
}

static void test_old_segments_are_forgotten(void **)
{
    static const struct {
        int patches, kept;
    } cases[] = {{10, 11}, {4095, 4096}, {4096, 4065}, {5000, 4073}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct timeline *t = create_long_timeline(cases[i].patches);
        const uint64_t ends[] = {timeline_first(t), timeline_last(t), timeline_last(t) / 2};
        assert_int_equal(ends[1] + 1 - ends[0], cases[i].kept);
        assert_null(timeline_rebuild(t, ends[0] - 1));
        for (size_t k = 0; k < ARRAY_SIZE(ends); k++) {
            xmlNode *cib = timeline_rebuild(t, ends[k]);
            assert_int_equal(cib_number(cib_attribute(cib, "num_updates"), -1), ends[k] - 1);
            timeline_free_cib(cib);
        }
        timeline_destroy(t);
    }
}

static void test_search_needs_few_replays(void **)
{
    static const struct {
        uint64_t cause;
        unsigned max_replays;
    } cases[] = {{1001, 2}, {998, 5}, {900, 20}, {2, 26}, {1, 26}};
    struct timeline *t = create_long_timeline(1000);
    g_autoptr(GHashTable) resources = g_hash_table_new(g_str_hash, g_str_equal);
    const struct search_goal goal = {resources, TIMELINE_STOP, {timeline_last(t), 0}};
    g_hash_table_add(resources, "app");
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        g_autoptr(GPtrArray) replays = g_ptr_array_new_with_free_func(replay_destroy);
        struct search_result r;
        while ((r = search_turning_point(t, replays, &goal)).outcome == SEARCH_NEEDS_REPLAY) {
            const bool is_wanted = r.after.position >= cases[i].cause;
            xmlDoc *summary = parse_formatted(
                "<r><actions><rsc_action action='%s' resource='app:1'/></actions></r>",
                is_wanted ? "stop" : "start");
            g_ptr_array_add(replays, replay_create(r.after, transition_parse(NULL, summary)));
        }
        assert_in_range(replays->len, 1, cases[i].max_replays);
        /* Nothing is known about the time before the first entry. */
        assert_int_equal(r.outcome, cases[i].cause > 1 ? SEARCH_FOUND : SEARCH_FAILED);
        if (r.outcome == SEARCH_FOUND)
            assert_int_equal(r.after.position, cases[i].cause);
    }
    timeline_destroy(t);
}

static void test_degraded_is_no_failure(void **)
{
    static const struct {
        int expected, result;
        bool is_failure;
    } cases[] = {{0, 190, false}, {8, 191, false}, {8, 190, true}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        xmlDoc *record = parse_formatted("<lrm_rsc_op transition-key='1:1:%d:u' rc-code='%d'/>",
                                         cases[i].expected, cases[i].result);
        assert_int_equal(timeline_is_failure(xmlDocGetRootElement(record)), cases[i].is_failure);
        xmlFreeDoc(record);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_old_segments_are_forgotten),
        cmocka_unit_test(test_search_needs_few_replays),
        cmocka_unit_test(test_degraded_is_no_failure),
    };
    crm_log_preinit("test", 0, NULL); /* this prepares the XML functions of Pacemaker */
    return cmocka_run_group_tests(tests, NULL, NULL);
}
