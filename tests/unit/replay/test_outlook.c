/* SPDX-License-Identifier: MIT */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/io/scheduler.h"
#include "pacemaker-adapter/json_fields.h"
#include "replay/files/corosync_conf.h"
#include "replay/outlook.h"

#define IN_2020 1600000000
#define IN_2023 1700000000

/* ---- clusters ---- */

/* `members` has a character for each node: 1 for a member, otherwise 0. The resource runs on n1. */
static GString *write_outlook_cib(const char *members)
{
    GString *cib = g_string_new(
        "<cib validate-with='pacemaker-3.0' crm_feature_set='3.16.1' admin_epoch='0' epoch='1' "
        "num_updates='0' have-quorum='1' dc-uuid='1'>"
        "<configuration><crm_config><cluster_property_set id='s'><nvpair id='p' "
        "name='stonith-enabled' value='false'/></cluster_property_set></crm_config><nodes>");
    for (size_t id = 1; members[id - 1]; id++)
        g_string_append_printf(cib, "<node id='%zu' uname='n%zu'/>", id, id);
    g_string_append(cib, "</nodes><resources><primitive id='r' class='ocf' provider='p' "
                         "type='t'/></resources><constraints/></configuration><status>");
    for (size_t id = 1; members[id - 1]; id++)
        if (members[id - 1] == '1')
            g_string_append_printf(
                cib,
                "<node_state id='%zu' uname='n%zu' in_ccm='true' crmd='online' join='member' "
                "expected='member'>%s</node_state>",
                id, id,
                id > 1 ? ""
                       : "<lrm id='1'><lrm_resources><lrm_resource id='r' class='ocf' provider='p' "
                         "type='t'>"
                         "<lrm_rsc_op id='r_last_0' operation='start' call-id='1' rc-code='0' "
                         "op-status='0' interval='0'/></lrm_resource></lrm_resources></lrm>");
    return g_string_append(cib, "</status></cib>");
}

static GString *replace_in_cib(GString *cib, const char *old, const char *new)
{
    g_auto(GStrv) parts = g_strsplit(cib->str, old, 0);
    g_autofree char *joined = g_strjoinv(new, parts);
    assert_non_null(parts[1]);
    return g_string_assign(cib, joined);
}

/* Takes over the text. */
static struct cluster_snapshot load_outlook_snapshot(GString *text, int64_t now)
{
    struct cluster_snapshot s = {.objects = objects_create(), .external.members = json_object()};
    xmlDoc *doc = NULL;
    int64_t until;
    assert_int_equal(cib_parse(text->str, text->len, &doc), 0);
    g_string_free(text, TRUE);
    s.tree = xmlDocGetRootElement(doc);
    assert_int_equal(cib_state_create(s.tree, now, &s.state), 0);
    CIB_FOREACH (node, cib_first(s.tree, "status"), "node_state") {
        json_set_value(s.external.members, cib_attribute(node, "id"), json_true());
    }
    json_decref(report_state(s.objects, s.state, s.tree, &s.external, 0, &until));
    return s;
}

static void free_outlook_snapshot(struct cluster_snapshot *s)
{
    objects_destroy(s->objects);
    cib_state_destroy(s->state);
    json_decref(s->external.members);
    xmlFreeDoc(s->tree->doc);
}

static void assert_says(const char *sentence, const char *part)
{
    if (part ? !sentence || !strstr(sentence, part) : sentence != NULL)
        fail_msg("expected \"%s\", got: %s", part ? part : "", sentence ? sentence : "nothing");
}

/* ---- corosync.conf ---- */

#define NODE(id, more) " node {\r\n  nodeid: " #id "\n  name: n" #id "\n" more " }\n"
#define NODES_2 NODE(1, "") NODE(2, "")
#define NODES_3 NODES_2 NODE(3, "")
#define NODES_4 NODES_3 NODE(4, "")
#define CONF(quorum, nodes)                                                                        \
    "# a comment {\nquorum {\n provider: corosync_votequorum\n" quorum "}\nnodelist {\n" nodes "}" \
    "\n"

static int64_t read_membership_ms(const char *text, unsigned node_count)
{
    return corosync_conf_read_timing(text, node_count).membership_ms;
}

static void test_silence_of_corosync(void **)
{
    assert_int_equal(read_membership_ms(NULL, 2), 3000 + 3600);
    assert_int_equal(read_membership_ms(NULL, 3), 3650 + 4380);
    assert_int_equal(read_membership_ms(CONF("", NODES_4), 2), 4300 + 5160);
    assert_int_equal(read_membership_ms("totem {\ntoken: 1000\n}", 5), 1000 + 1200);
    assert_int_equal(
        read_membership_ms(
            "totem {\ntoken: 5000\ntoken_coefficient: 10\nconsensus: 9000\n}\n" CONF("", NODES_3),
            3),
        5010 + 9000);
    assert_int_equal(corosync_conf_read_timing(CONF("", NODES_3), 3).device_ms, 0);
    assert_int_equal(corosync_conf_read_timing("quorum {\ndevice {\nmodel: net\n}\n}", 2).device_ms,
                     30000);
}

static void test_votes_of_corosync_conf(void **)
{
    static const struct {
        const char *members, *conf;
        const char *keeps; /* for each node: y if quorum survives its loss */
        const char *assumption;
    } cases[] = {
        {"11", NULL, "yy",
         "no corosync.conf among the files, so the forecast assumes one vote for each node, "
         "two_node,"},
        {"110", NULL, "nny", "each node and no quorum device"},
        {"11", CONF("", NODES_2), "nn"},
        {"11", CONF("two_node: 1\n", NODES_2), "yy"},
        {"11", CONF("two_node: 1\nauto_tie_breaker: 1\n", NODES_2), "ny"},
        {"11", CONF("auto_tie_breaker: 1\nauto_tie_breaker_node: highest\n", NODES_2), "yn"},
        {"110", CONF("auto_tie_breaker: 1\n", NODES_3), "nny"},
        {"11", CONF("", NODES_3), "nn"},
        {"111", CONF("expected_votes: 5\n", NODES_3), "nnn"},
        {"111", CONF("", NODES_2 NODE(3, "quorum_votes: 3\n")), "yyn"},
        {"111", CONF("expected_votes: 3\n", ""), "yyy"},
        {"11", CONF("device {\nmodel: net\nvotes: 1\n}\n", NODES_2), "yy", "device was voting"},
        {"1100", CONF("device {\nmodel: net\nvotes: 1\n}\n", NODES_4), "nnyy", "device was voting"},
        {"1100", CONF("device {\nmodel: net\n}\n", NODES_4), "yyyy", "device was voting"},
        {"1110", CONF("", NODES_4), "nnny"},
        {"1110", CONF("last_man_standing: 1\n", NODES_4), "yyyy", "last_man_standing"},
        {"11", CONF("", NODE(1, "") "node {\nring0_addr: 0.0.0.2\n}\n"), "nn"},
        {"110", CONF("two_node: 1\n", NODES_2), "yyy"},
        {"11", CONF("", NODE(1, "") NODE(2, "name: other\n")), "yy", "lacks the node n2"},
        {"11", "quorum {\n", "yy", "no usable quorum settings"},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        _cleanup_(free_outlook_snapshot) struct cluster_snapshot s =
            load_outlook_snapshot(write_outlook_cib(cases[i].members), IN_2023);
        g_autofree char *assumption = NULL;
        struct votes votes;
        assert_true(corosync_conf_read_votes(cases[i].conf, &s, &votes, &assumption));
        assert_says(assumption, cases[i].assumption);
        for (uint32_t id = 1; cases[i].keeps[id - 1]; id++) {
            g_autofree char *loss = votes_explain_loss(&votes, id);
            if ((cases[i].keeps[id - 1] == 'y') != !loss)
                fail_msg("case %zu, node %u: %s", i, id, loss ? loss : "quorum stays");
        }
    }
}

/* ---- the forecast ---- */

static void assert_outlook(GString *cib, int64_t now, const char *conf, const char *summary,
                           const char *detail)
{
    _cleanup_(free_outlook_snapshot) struct cluster_snapshot s = load_outlook_snapshot(cib, now);
    g_autofree char *assumption = NULL;
    json_auto_t *report = outlook_compute(&s, conf, &assumption);
    assert_string_equal(json_text_field(report, "state"), "current");
    assert_says(json_text_field(report, "detail"), detail);
    assert_says(json_text_field(json_array_get(json_object_get(report, "groups"), 0), "summary"),
                summary);
}

static void test_forecast_of_a_file(void **)
{
    static const char ban[] =
        "<constraints><rsc_location id='b' rsc='r'><rule id='b1' score='-INFINITY'>"
        "<expression id='b2' attribute='#uname' operation='eq' value='n2'/>"
        "<date_expression id='b3' operation='lt' "
        "end='2022-01-01'/></rule></rsc_location></constraints>";
    assert_outlook(replace_in_cib(write_outlook_cib("11"), "<constraints/>", ban), IN_2020, NULL,
                   "can run nowhere else", "");
    assert_outlook(replace_in_cib(write_outlook_cib("11"), "<constraints/>", ban), IN_2023, NULL,
                   "moves to n2", "");
    assert_outlook(write_outlook_cib("11"), IN_2023, CONF("", NODES_2), "lose its quorum", "");
    assert_outlook(replace_in_cib(write_outlook_cib("11"), "call-id='1' rc-code='0' op-status='0'",
                                  "call-id='-1' rc-code='193' op-status='-1'"),
                   IN_2023, NULL, "", "had not settled");
}

static char *check_outlook_cib(GString *cib)
{
    _cleanup_(free_outlook_snapshot) struct cluster_snapshot s =
        load_outlook_snapshot(cib, IN_2023);
    return outlook_check_scheduler(s.tree);
}

static void test_unsuitable_scheduler(void **)
{
    static const char *const cases[][3] = {
        {"pacemaker-3.0", "pacemaker-1.2", NULL},
        {"pacemaker-3.0", "pacemaker-99.0", "the schema pacemaker-99.0 is too new"},
        {"pacemaker-3.0", "../x", "does not support the schema"},
        {"<constraints/>", "<constraints><wrong/></constraints>", "crm_verify"},
    };
    g_setenv("CIB_shadow", "absent", TRUE);
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autofree char *trouble =
            check_outlook_cib(replace_in_cib(write_outlook_cib("11"), cases[i][0], cases[i][1]));
        assert_says(trouble, cases[i][2]);
    }
    g_autofree char *path = g_strdup(g_getenv("PATH"));
    g_setenv("PATH", "/nonexistent", TRUE);
    g_autofree char *missing = check_outlook_cib(write_outlook_cib("11"));
    g_setenv("PATH", path, TRUE);
    assert_says(missing, "pacemaker-cli-utils");
}

/* The installed version decides which of the two happens. */
static void test_newer_files_are_understood_or_refused(void **)
{
    static const char *const cases[][3] = {
        {"3.16.1", "in_ccm='true' crmd='online'", "in_ccm='1600000000' crmd='1600000000'"},
        {"3.20.5", "stonith-enabled", "fencing-enabled"},
        {"3.99.0", "epoch='1'", "epoch='2'"},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autoptr(GString) cib = replace_in_cib(write_outlook_cib("11"), "3.16.1", cases[i][0]);
        g_autofree char *trouble =
            check_outlook_cib(g_string_new(replace_in_cib(cib, cases[i][1], cases[i][2])->str));
        if (trouble)
            assert_says(trouble, "too new");
        else
            assert_outlook(g_steal_pointer(&cib), IN_2023, NULL, "moves to n2", "");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_silence_of_corosync),
        cmocka_unit_test(test_votes_of_corosync_conf),
        cmocka_unit_test(test_forecast_of_a_file),
        cmocka_unit_test(test_unsuitable_scheduler),
        cmocka_unit_test(test_newer_files_are_understood_or_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
