/* SPDX-License-Identifier: MIT */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "pacemaker-adapter/cib/xml.h"

#include <glib.h>

#include "pacemaker-adapter/risk/patches.h"
#include "pacemaker-adapter/risk/votes.h"

static void test_quorum_after_a_loss(void **)
{
    static const struct {
        uint32_t expected, needed;
        const char *votes;  /* a digit for each node; 0 if it is no member */
        const char *device; /* "y" for each node that gets its vote; NULL if there is no device */
        const char *tie_breaker;
        uint32_t lost;
        const char *says; /* NULL if quorum stays */
    } cases[] = {
        {4, 3, "1111", NULL, NULL, 1, NULL},
        {3, 2, "110", NULL, NULL, 1, "needs 2 votes, but only 1 would"},
        {2, 1, "11", NULL, NULL, 1, NULL},
        {2, 1, "10", NULL, NULL, 1, "needs 1 vote, but"},
        {4, 3, "211", NULL, NULL, 1, "needs 3 votes, but only 2 would"},
        {4, 3, "211", NULL, NULL, 2, NULL},
        {3, 2, "11", "yy", NULL, 1, NULL},
        {3, 2, "11", "yn", NULL, 1, "device"},
        {2, 2, "11", NULL, "lowest", 2, NULL},
        {2, 2, "11", NULL, "lowest", 1, "tie breaker"},
        {2, 2, "11", NULL, "highest", 1, NULL},
        {4, 3, "0111", NULL, "lowest", 4, "tie breaker"},
        {4, 3, "0111", NULL, "1 3", 2, NULL},
        {4, 3, "0111", NULL, "1 3", 3, "tie breaker"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const char *device = cases[i].device;
        struct votes v = {cases[i].expected, cases[i].needed, .device_votes = device != NULL,
                          .has_device = device != NULL};
        for (const char *digit = cases[i].votes; *digit; digit++, v.count++)
            v.voters[v.count] = (struct voter){v.count + 1, (uint32_t)(*digit - '0'), *digit != '0',
                                               device && device[v.count] == 'y'};
        if (cases[i].tie_breaker)
            v.tie_breaker = votes_find_tie_breaker(&v, cases[i].tie_breaker);
        g_autofree char *says = votes_explain_loss(&v, cases[i].lost);
        if (cases[i].says ? !says || !strstr(says, cases[i].says) : says != NULL)
            fail_msg("case %zu: %s", i, says ? says : "quorum stays");
    }
}

static void test_quorum_without_events(void **)
{
    static const struct {
        const char *votes; /* a digit for each node; 0 if it is no member */
        struct votes settings;
        const char *says; /* NULL if each quorum gets events */
    } cases[] = {
        {"1", {1, 1, .can_start_incomplete = true}, NULL},
        {"11", {2, 1, .is_two_node = true}, NULL},
        {"110", {3, 2, .can_start_incomplete = true}, NULL},
        {"1111", {4, 3, .can_start_incomplete = true}, NULL},
        {"1111", {4, 3, .tie_breaker = 1}, NULL},
        {"1111", {4, 3, .is_last_man_standing = true}, NULL},
        {"112", {4, 3, .can_start_incomplete = true}, NULL},
        {"113", {5, 3}, "1 of 3 nodes can have quorum"},
        {"111", {5, 3, .device_votes = 2}, "1 of 3 nodes can have quorum"},
        {"11111", {5, 3, .is_last_man_standing = true}, "continue on 2 of 5 nodes"},
        {"11", {3, 2, .device_votes = 1, .can_start_incomplete = true}, "until 2 are up"},
        {"1111", {4, 3, .tie_breaker = 1, .can_start_incomplete = true}, "until 3 are up"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct votes v = cases[i].settings;
        for (const char *digit = cases[i].votes; *digit; digit++, v.count++)
            v.voters[v.count] =
                (struct voter){v.count + 1, (uint32_t)(*digit - '0'), *digit != '0'};
        g_autofree char *says = votes_explain_journal_limit(&v);
        if (cases[i].says ? !says || !strstr(says, cases[i].says) : says != NULL)
            fail_msg("case %zu: %s", i, says ? says : "no limit");
    }
}

static xmlDoc *parse_facts(const char *text)
{
    xmlDoc *doc = NULL;
    assert_int_equal(cib_parse(text, strlen(text), &doc), 0);
    return doc;
}

#define FACTS_CIB                                                                                  \
    "<cib have-quorum='1'><configuration><constraints><rsc_location id='kept' score='-1'><rule>"   \
    "<expression attribute='ping'/></rule></rsc_location></constraints>"                           \
    "<resources><nvpair id-ref='shared'/></resources></configuration></cib>"
#define CHANGED(path, result)                                                                      \
    "<diff><change operation='modify' path='" path "'><change-result>" result                      \
    "</change-result></change></diff>"
#define ATTRIBUTE(name) CHANGED("/cib/status/n/transient_attributes/p", "<nvpair name='" name "'/>")
#define NODE_PATH "/cib/configuration/nodes/n/"
#define PERMANENT(name) CHANGED(NODE_PATH "instance_attributes/p", "<nvpair name='" name "'/>")
#define CLUSTER_OPTION(name) CHANGED("/cib/configuration/crm_config/p", "<nvpair name='" name "'/>")

static void test_only_deciding_changes_count(void **)
{
    static const struct {
        const char *patch;
        bool counts;
    } cases[] = {
        {ATTRIBUTE("timestamp"), false},
        {ATTRIBUTE("ping"), true},
        {ATTRIBUTE("master-db"), true},
        {PERMANENT("lpa_prd_lpt"), false},
        {PERMANENT("ping"), true},
        {PERMANENT("master-db"), true},
        {PERMANENT("standby"), true},
        {PERMANENT("#health-disk"), true},
        {PERMANENT("db-data-status"), true},
        {PERMANENT("hana_prd_site"), true},
        {PERMANENT("hana_prd_sync_state"), true},
        {PERMANENT("hana_prd_site_srHook_A"), true},
        {CHANGED(NODE_PATH "utilization/p", "<nvpair name='cpu'/>"), true},
        {CHANGED(NODE_PATH "instance_attributes/shared", "<nvpair name='a'/>"), true},
        {"<diff><change operation='modify' path='" NODE_PATH "instance_attributes/p'><change-list>"
         "<change-attr name='name'/></change-list><change-result><nvpair name='renamed'/>"
         "</change-result></change></diff>",
         true},
        {CLUSTER_OPTION("hana_prd_site_lpt_A"), false},
        {CLUSTER_OPTION("hana_prd_site_srHook_A"), true},
        {CHANGED("/cib", "<cib have-quorum='1' num_updates='2'/>"), false},
        {CHANGED("/cib", "<cib have-quorum='0'/>"), true},
        {CHANGED("/cib/configuration/p", "<nvpair name='timestamp'/>"), true},
    };
    xmlDoc *cib = parse_facts(FACTS_CIB);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        xmlDoc *patch = parse_facts(cases[i].patch);
        if (patch_concerns_scheduler(xmlDocGetRootElement(patch), xmlDocGetRootElement(cib)) !=
            cases[i].counts)
            fail_msg("%s", cases[i].patch);
        xmlFreeDoc(patch);
    }
    xmlFreeDoc(cib);
}

static void test_authors_of_bans_reach_the_next_leader(void **)
{
    xmlDoc *cib = parse_facts(FACTS_CIB);
    xmlDoc *patch = parse_facts("<diff><change><rsc_location id='kept' score='-1'/></change>"
                                "<change><rsc_location id='gone' score='-1'/></change></diff>");
    json_auto_t *first = json_object(), *next = json_object(), *author = json_object();
    json_auto_t *expected = json_loads(
        "{\"constraints\":{\"kept\":{\"author\":{\"user\":\"ann\"},\"time\":7}}}", 0, NULL);
    patch_note_bans(first, xmlDocGetRootElement(patch), author, 7);
    /* Pacemaker 3 names the user only afterwards. */
    json_object_set_new(author, "user", json_string("ann"));
    memory_merge_bans(next, first, xmlDocGetRootElement(cib));
    assert_true(json_equal(next, expected));
    xmlFreeDoc(patch);
    xmlFreeDoc(cib);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_quorum_after_a_loss),
        cmocka_unit_test(test_quorum_without_events),
        cmocka_unit_test(test_only_deciding_changes_count),
        cmocka_unit_test(test_authors_of_bans_reach_the_next_leader),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
