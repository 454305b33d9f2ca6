/* SPDX-License-Identifier: MIT */
#include "base/buffer.h"
#include "history.h"
#include "pacemaker-adapter/report/report.h"
#include "support/test.h"

/* Tests the reports while a cluster of two nodes changes. The CIB alone says less: a lost node leaves no trace there of
 * what ran on it, and nothing says whether Pacemaker will start again what failed. The scenarios have the common courses
 * of events. */

struct fixture {
    struct reported_objects *objects;
    struct external_state external;
    json_t *known; /* "resources/r" and the like → the last that was told */
    json_t *last;  /* the last report, or NULL */
    int64_t now_ms, until;
    struct sample_cib cib;
};

static int setup(void **state)
{
    static struct fixture f;
    f = (struct fixture){
        .objects = objects_create(),
        .external = {.cluster = (char *)"shop", .fenced = json_object(), .heard = json_object()},
        .known = json_object(),
        .now_ms = 1000};
    *state = &f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;
    json_decref(f->last);
    json_decref(f->known);
    json_decref(f->external.fenced);
    json_decref(f->external.heard);
    json_decref(f->external.members);
    objects_destroy(f->objects);
    return 0;
}

/* The CIB that such histories make, at the time f->now_ms. */
static void show(struct fixture *f, const char *node1, const char *node2)
{
    f->cib.nodes[0].r = node1;
    f->cib.nodes[1].r = node2;
    _cleanup_(cib_state_destroyp) struct cluster_state *s = sample_cib_read(&f->cib);
    json_decref(f->last);
    f->last = report_state(f->objects, s, xmlDocGetRootElement(s->document), &f->external,
                           f->now_ms, &f->until);
    static const char *const lists[] = {"nodes", "resources", "groups"};
    for (size_t i = 0; i < ARRAY_SIZE(lists); i++) {
        const json_t *o;
        size_t k;
        json_array_foreach (json_object_get(f->last, lists[i]), k, o) {
            char key[64];
            snprintf(key, sizeof(key), "%s/%s", lists[i],
                     json_string_value(json_object_get(o, "name")));
            json_object_set(f->known, key, (json_t *)o);
        }
    }
}

static const char *told(const struct fixture *f, const char *object, const char *field)
{
    const json_t *value = json_object_get(json_object_get(f->known, object), field);
    assert_true(json_is_string(value));
    return json_string_value(value);
}

static const char *reason(const struct fixture *f)
{
    assert_non_null(f->last);
    return json_string_value(json_object_get(f->last, "reason"));
}

#define EXPECT(f, object, field, value) assert_string_equal(told(f, object, field), value)

#define RUNS "probe=7 start=0 monitor=0"
#define RUNS_NOT "probe=7"

/* The resource is on its way to another node, unless Pacemaker lets that time pass. */
static void what_ran_on_a_lost_node_is_on_its_way(void **state)
{
    struct fixture *f = *state;
    for (int is_started = 0; is_started < 2; is_started++) {
        show(f, RUNS, RUNS_NOT);
        show(f, OFF, RUNS_NOT);
        EXPECT(f, "nodes/node1", "state", "Down");
        EXPECT(f, "resources/r", "state", "OnlinePending");
        EXPECT(f, "resources/r", "detail", "its node is lost");
        EXPECT(f, "groups/r", "state", "Pending");
        assert_string_equal(reason(f), "failover");
        int64_t until = f->until;
        assert_true(until > f->now_ms);
        f->now_ms = until - 1;
        show(f, OFF, RUNS_NOT); /* something else may change meanwhile, and the time goes on */
        assert_int_equal(f->until, until);
        EXPECT(f, "resources/r", "state", "OnlinePending");
        f->now_ms = until;
        show(f, OFF, is_started ? RUNS : RUNS_NOT);
        EXPECT(f, "resources/r", "state", is_started ? "Online" : "Offline");
        EXPECT(f, "groups/r", "state", is_started ? "Online" : "Pending");
        if (!is_started) { /* Pacemaker may just be planning */
            f->now_ms = f->until;
            show(f, OFF, RUNS_NOT);
        }
        EXPECT(f, "groups/r", "state", is_started ? "Online" : "Offline");
        f->now_ms += 100000;
    }
    EXPECT(f, "resources/r", "node", "2");
}

/* When the node is lost again, it is not fenced yet. */
static void a_fencing_is_told_until_the_node_is_back(void **state)
{
    struct fixture *f = *state;
    show(f, RUNS, RUNS_NOT);
    json_object_set_new(f->external.fenced, "node1", json_string("fenced"));
    show(f, OFF, RUNS_NOT);
    EXPECT(f, "nodes/node1", "detail", "fenced");
    show(f, RUNS_NOT, RUNS_NOT);
    EXPECT(f, "nodes/node1", "detail", "");
    show(f, OFF, RUNS_NOT);
    EXPECT(f, "nodes/node1", "detail", "");
    show(f, RUNS, RUNS_NOT);
    json_object_set_new(f->external.fenced, "node1",
                        json_string("fenced")); /* before the CIB says so */
    show(f, RUNS_NOT, RUNS_NOT);
    show(f, OFF, RUNS_NOT);
    EXPECT(f, "nodes/node1", "detail", "fenced");
    EXPECT(f, "nodes/node1", "fencing", "none");
    json_auto_t *is_off = json_pack("{s:b}", "node1", false);
    f->external.is_off = is_off;
    show(f, OFF, RUNS_NOT);
    EXPECT(f, "nodes/node1", "fencing", "failed");
}

static void a_dependent_is_pending_while_its_provider_starts(void **state)
{
    static const char *const ends[] = {RUNS, RUNS_NOT " start=1 stop=0"};
    struct fixture *f = *state;
    f->cib.resources = GROUP_OF_R_AND_S;
    f->cib.nodes[0].s = f->cib.nodes[1].s = RUNS_NOT;
    for (size_t i = 0; i < ARRAY_SIZE(ends); i++) {
        show(f, RUNS_NOT, RUNS_NOT);
        EXPECT(f, "resources/s", "state", "Offline");
        show(f, RUNS_NOT, RUNS_NOT " start=p");
        f->now_ms += 600000;
        show(f, RUNS_NOT, RUNS_NOT " start=p");
        EXPECT(f, "resources/s", "state", "OnlinePending");
        show(f, RUNS_NOT, ends[i]);
        EXPECT(f, "resources/s", "state", "OnlinePending");
        f->now_ms = f->until; /* Pacemaker does not start it after all */
        show(f, RUNS_NOT, ends[i]);
        EXPECT(f, "resources/s", "state", "Offline");
    }
}

/* The resources are in different groups, and a constraint may order them. */
static void a_failover_lasts_while_pacemaker_starts_resources(void **state)
{
    struct fixture *f = *state;
    f->cib.resources = RESOURCE_R RESOURCE_S;
    f->cib.nodes[0].s = RUNS;
    f->cib.nodes[1].s = RUNS_NOT;
    show(f, RUNS, RUNS_NOT);
    show(f, OFF, RUNS_NOT);
    for (int i = 0; i < 2; i++) {
        show(f, OFF, RUNS_NOT " start=p");
        EXPECT(f, "resources/s", "state", "OnlinePending");
        f->now_ms += 600000;
    }
    show(f, OFF, RUNS);
    EXPECT(f, "resources/s", "state", "OnlinePending");
    f->now_ms = f->until;
    show(f, OFF, RUNS);
    EXPECT(f, "resources/s", "state", "Offline");
}

/* It may have been switched off and on. */
static void a_node_that_is_back_has_to_say_what_runs_there(void **state)
{
    struct fixture *f = *state;
    f->external.members = json_pack("{s:b, s:b}", "1", 1, "2", 1);
    show(f, RUNS, RUNS_NOT);
    json_object_del(f->external.members, "1");
    show(f, RUNS, RUNS_NOT);
    show(f, "", RUNS_NOT);
    EXPECT(f, "resources/r", "state", "OnlinePending");
    json_object_set_new(f->external.members, "1", json_true());
    show(f, RUNS, RUNS_NOT);
    EXPECT(f, "nodes/node1", "state", "Down"); /* the CIB has not shown its loss */
    EXPECT(f, "resources/r", "state", "OnlinePending");
    EXPECT(f, "groups/r", "state", "Pending");
    json_object_del(f->external.members, "1"); /* it is lost again, which the CIB has yet to show */
    show(f, RUNS, RUNS_NOT);
    EXPECT(f, "groups/r", "state", "Pending");
    json_object_set_new(f->external.members, "1", json_true());
    json_object_set_new(f->external.heard, "1", json_true());
    show(f, RUNS, RUNS_NOT);
    assert_int_equal(f->until, f->now_ms); /* the next report is due at once */
    show(f, RUNS, RUNS_NOT);
    EXPECT(f, "nodes/node1", "state", "Up");
    EXPECT(f, "resources/r", "state", "Online");
    EXPECT(f, "groups/r", "state", "Online");
}

/* Pacemaker records a reload as a start. */
static void a_primary_keeps_its_role_in_a_reload(void **state)
{
    struct fixture *f = *state;
    static const struct {
        const char *history;
        bool is_promoted;
    } course[] = {{"probe=7 promote=0", true}, {"probe=7 promote=0", true},
                  {"probe=7 start=0", true},   {"probe=7 demote=0", false},
                  {"probe=7 start=0", false},  {"probe=7 promote=0", true},
                  {"probe=0", false}};
    f->cib.resources = "<clone id='c'><meta_attributes id='m'><nvpair id='n' name='promotable' "
                       "value='true'/></meta_attributes>" RESOURCE_R "</clone>";
    for (size_t i = 0; i < ARRAY_SIZE(course); i++) {
        show(f, course[i].history, RUNS_NOT);
        assert_int_equal(json_is_true(json_object_get(
                             json_object_get(f->known, "resources/r@node1"), "promoted")),
                         course[i].is_promoted);
    }
}

/* Corosync keeps running. An unmanaged resource also stays online until the node is probed again. */
static void pacemaker_is_stopped_on_a_node(void **state)
{
    struct fixture *f = *state;
    f->cib.resources =
        "<primitive id='r' class='ocf' provider='pacemaker' type='Dummy'><meta_attributes id='m'>"
        "<nvpair id='n' name='maintenance' value='true'/></meta_attributes></primitive>";
    show(f, RUNS, RUNS_NOT);
    f->cib.nodes[0].is = "in_ccm='true' crmd='offline' join='down' expected='down'";
    show(f, RUNS, RUNS_NOT);
    EXPECT(f, "nodes/node1", "state", "Down");
    EXPECT(f, "nodes/node1", "detail", "Pacemaker does not run there");
    EXPECT(f, "resources/r", "state", "Online");
    f->cib.nodes[0].is = "in_ccm='true' crmd='online' join='pending' expected='member'";
    show(f, "", RUNS_NOT);
    EXPECT(f, "nodes/node1", "state", "Joining");
    EXPECT(f, "resources/r", "state", "Online");
    f->cib.nodes[0].is = NULL;
    show(f, "probe=0", RUNS_NOT);
    EXPECT(f, "resources/r", "state", "Online");
}

#define LEAVING "in_ccm='true' crmd='online' join='member' expected='down'"
#define IDLE "in_ccm='true' crmd='offline' join='down' expected='down'"
#define JOINING "in_ccm='true' crmd='online' join='down' expected='down'"

static void only_the_loss_of_a_node_is_a_failover(void **state)
{
    struct fixture *f = *state;
    f->external.members = json_pack("{s:b, s:b}", "1", 1, "2", 1);
    show(f, RUNS_NOT, RUNS);
    f->cib.nodes[0].is = LEAVING;
    show(f, RUNS_NOT, RUNS);
    EXPECT(f, "nodes/node1", "state", "Down");
    assert_string_equal(reason(f), "engine");
    assert_non_null(objects_find(f->objects, "1"));
    assert_null(objects_find(f->objects, "")); /* as for a request that names no node */
    f->cib.nodes[0].is = IDLE;
    show(f, RUNS_NOT, RUNS);
    assert_null(f->last);
    f->cib.nodes[0].is = JOINING;
    show(f, RUNS_NOT, RUNS);
    EXPECT(f, "nodes/node1", "state", "Joining");
    f->cib.nodes[0].is = NULL;
    show(f, RUNS_NOT, RUNS);
    json_object_del(f->external.members, "1");
    show(f, RUNS_NOT, RUNS);
    EXPECT(f, "nodes/node1", "state", "Down");
    assert_string_equal(reason(f), "failover");
}

/* Without fencing, Pacemaker takes all resources of a node that has left for stopped. */
static void an_unmanaged_resource_outlives_pacemaker(void **state)
{
    static const char *const options[] = {"maintenance-mode=true",
                                          "maintenance-mode=true stonith-enabled=false"};
    static const char *const steps[] = {IDLE, JOINING};
    struct fixture *f = *state;
    f->cib.resources = RESOURCE_R "<clone id='c'>" RESOURCE_S "</clone>";
    f->cib.nodes[0].s = RUNS;
    for (size_t i = 0; i < ARRAY_SIZE(options); i++) {
        f->cib.options = options[i];
        f->cib.nodes[0].is = NULL;
        show(f, RUNS, RUNS_NOT);
        EXPECT(f, "resources/r", "detail", "unmanaged");
        for (size_t k = 0; k < ARRAY_SIZE(steps); k++) {
            f->cib.nodes[0].is = steps[k];
            f->now_ms += 100000;
            show(f, RUNS, RUNS_NOT);
            EXPECT(f, "resources/r", "state", "Online");
            EXPECT(f, "resources/r", "detail",
                   "unmanaged; left running on node1, where Pacemaker no longer checks it");
            EXPECT(f, "resources/s@node1", "state", "Online");
            EXPECT(f, "groups/r", "state", "Online");
            EXPECT(f, "groups/r", "owner", "1");
        }
    }
    f->cib.nodes[0].is = NULL;
    show(f, RUNS_NOT, RUNS_NOT);
    EXPECT(f, "resources/r", "state", "Offline");
}

static void expect_parameters(const struct fixture *f, const char *expected)
{
    const json_t *r = json_object_get(f->known, "resources/r");
    _cleanup_free_ char *text =
        json_dumps(json_object_get(r, "parameters"), JSON_COMPACT | JSON_SORT_KEYS);
    for (char *at = text; (at = strchr(at, '"'));)
        *at = '\'';
    assert_string_equal(text, expected);
}

/* Writes "{ATTRIBUTES|RULE|NAME=VALUE}" as a set of parameters, and copies all other XML. */
static void set_resources(struct fixture *f, const char *text)
{
    static char resources[4096];
    char attributes[64], rule[128], name[16], value[16];
    FILE *to = fmemopen(resources, sizeof(resources), "w");
    assert_non_null(to);
    for (int used; *text; text += used) {
        used = 1;
        if (sscanf(text, "{%63[^|]|%127[^|]| %15[^=]=%15[^}]}%n", attributes, rule, name, value,
                   &used) == 4)
            fprintf(to,
                    "<instance_attributes %s>%s<nvpair id='%s-%s' name='%s' "
                    "value='%s'/></instance_attributes>",
                    attributes, rule, name, value, name, value);
        else
            fputc(*text, to);
    }
    fclose(to);
    f->cib.resources = resources;
}

static void parameters_are_those_of_the_node(void **state)
{
    struct fixture *f = *state;
    set_resources(
        f, "<primitive id='r' class='ocf' provider='pacemaker' type='Dummy'>"
           "{score='2'|<rule><expression attribute='#id' operation='eq' value='1'/></rule>| ip=1}"
           "{ | | ip=2}"
           "{ |<rule><expression attribute='cores' operation='gt' value='9'/></rule>| big=yes}"
           "</primitive>");
    show(f, RUNS_NOT, RUNS);
    expect_parameters(f, "{'ip':'2'}");
    show(f, RUNS, RUNS_NOT);
    expect_parameters(f, "{'ip':'1'}");
    f->cib.attributes = "cores=16";
    show(f, RUNS, RUNS_NOT);
    expect_parameters(f, "{'big':'yes','ip':'1'}");
    show(f, RUNS " stop=0", RUNS_NOT);
    expect_parameters(f, "{'big':'yes','ip':'1'}");
}

static void parameters_are_inherited_and_referenced(void **state)
{
    struct fixture *f = *state;
    set_resources(
        f,
        "<template id='t' class='ocf' provider='pacemaker' type='Dummy'>"
        "{ | | a=template} {score='5'| | b=template}</template>"
        "<primitive id='other' template='t'>{id='set'| | c=shared}"
        "{ |<rule id='no'><date_expression operation='lt' end='2001-01-01'/></rule>| x=x}"
        "</primitive><group id='g'>{ | | a=group} { | | d=group}"
        "<primitive id='r' template='t'>{ | | a=first} { | | a=last} { | | b=own} { | | d=#default}"
        "{ |<rule id-ref='no'/>| e=never} { |<rule id='loop'><rule id-ref='loop'/></rule>| e=never}"
        "<instance_attributes id-ref='set'/>"
        "<instance_attributes><nvpair id-ref='c-shared' name='f'/></instance_attributes>"
        "</primitive></group>");
    show(f, RUNS, RUNS_NOT);
    expect_parameters(f, "{'a':'last','b':'template','c':'shared','d':'group','f':'shared'}");
}

/* The fencing erases the history that has the failure. */
static void a_fenced_node_names_the_failure_until_it_is_back(void **state)
{
    struct fixture *f = *state;
    f->cib.resources =
        "<primitive id='r' class='ocf' provider='pacemaker' type='Dummy'><operations>"
        "<op id='m' name='monitor' interval='10s' on-fail='fence'/></operations></primitive>";
    show(f, RUNS_NOT " start=0 monitor=7", RUNS_NOT);
    EXPECT(f, "nodes/node1", "detail", "not yet fenced; 'r' failed there with on-fail=fence");
    show(f, OFF, RUNS);
    EXPECT(f, "nodes/node1", "state", "Down");
    EXPECT(f, "nodes/node1", "detail", "'r' failed there with on-fail=fence");
    show(f, RUNS_NOT, RUNS);
    EXPECT(f, "nodes/node1", "state", "Up");
    EXPECT(f, "nodes/node1", "detail", "");
}

static void fail_counts_are_current(void **state)
{
    static const struct {
        const char *attributes, *history, *count;
    } steps[] = {
        {"fail-count-r#monitor_10000=1 fail-count-r#start_0=2 fail-count-rr#start_0=4", RUNS, "3"},
        {"fail-count-r#start_0=INFINITY fail-count-r#stop_0=1", RUNS, "INFINITY"},
        {"fail-count-r#start_0=1 last-failure-r#start_0=1699999940", RUNS, NULL},
        {"fail-count-r#start_0=1 last-failure-r#start_0=1699999941", RUNS, "1"},
        {"fail-count-r#start_0=0", "", NULL}, /* the rest of the report waits for the probe */
    };
    struct fixture *f = *state;
    f->cib.resources = "<primitive id='r' class='ocf' provider='pacemaker' type='Dummy'>"
                       "<meta_attributes id='m'><nvpair id='t' name='failure-timeout' value='60s'/>"
                       "</meta_attributes></primitive>";
    for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
        f->cib.attributes = steps[i].attributes;
        show(f, steps[i].history, OFF);
        EXPECT(f, "resources/r", "state", "Online");
        const json_t *counts =
            json_object_get(json_object_get(f->known, "resources/r"), "fail_counts");
        json_auto_t *wanted = steps[i].count ? json_pack("{s:s}", "node1", steps[i].count) : NULL;
        assert_true(wanted ? json_equal(counts, wanted) : !counts);
    }
}

enum { MANY = 300 };

static int count_details(const struct fixture *f, const char *detail)
{
    int count = 0;
    for (int i = 0; i < MANY; i++) {
        char key[32];
        snprintf(key, sizeof(key), "resources/r%d", i);
        EXPECT(f, key, "state", "Offline");
        count += strcmp(told(f, key, "detail"), detail) == 0;
    }
    return count;
}

/* Shows the CIB again for as long as the reports ask for that at once. */
static void finish_round(struct fixture *f, const char *node1, const char *node2)
{
    for (int i = 0; f->until <= f->now_ms; i++) {
        assert_true(i < MANY);
        show(f, node1, node2);
    }
}

static void many_explanations_follow_the_states(void **state)
{
    static const char paused[] = "node1 and node2 are paused",
                      down[] = "node2 is down; node1 is paused";
    struct fixture *f = *state;
    _cleanup_(buffer_fini) struct buffer resources = {0};
    for (int i = 0; i < MANY; i++)
        buffer_printf(&resources, "<primitive id='r%d' class='ocf' provider='p' type='t'/>", i);
    buffer_printf(&resources, "%c", 0);
    f->cib = (struct sample_cib){.options = "stonith-enabled=false",
                                 .attributes = "standby=on",
                                 .resources = (const char *)resources.data};
    show(f, "", "");
    assert_in_range(count_details(f, paused), 1, MANY / 10);
    finish_round(f, "", "");
    assert_int_equal(count_details(f, paused), MANY);
    assert_int_equal(f->until, INT64_MAX);

    f->cib.updates++;
    show(f, "", OFF);
    EXPECT(f, "nodes/node2", "state", "Down");
    assert_int_equal(count_details(f, paused), MANY);
    assert_int_equal(f->until, f->now_ms + 1000);
    for (int i = 0; f->until > f->now_ms; i++) { /* further changes put it off, but not for ever */
        assert_int_equal(count_details(f, paused), MANY);
        assert_true(i < 60);
        f->now_ms += 500;
        f->cib.updates++;
        show(f, "", OFF);
    }
    finish_round(f, "", OFF);
    assert_int_equal(count_details(f, down), MANY);
    assert_int_equal(f->until, INT64_MAX);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        CASE(what_ran_on_a_lost_node_is_on_its_way),
        CASE(a_fencing_is_told_until_the_node_is_back),
        CASE(a_node_that_is_back_has_to_say_what_runs_there),
        CASE(a_primary_keeps_its_role_in_a_reload),
        CASE(pacemaker_is_stopped_on_a_node),
        CASE(only_the_loss_of_a_node_is_a_failover),
        CASE(an_unmanaged_resource_outlives_pacemaker),
        CASE(a_dependent_is_pending_while_its_provider_starts),
        CASE(a_failover_lasts_while_pacemaker_starts_resources),
        CASE(fail_counts_are_current),
        CASE(many_explanations_follow_the_states),
        CASE(parameters_are_those_of_the_node),
        CASE(parameters_are_inherited_and_referenced),
        CASE(a_fenced_node_names_the_failure_until_it_is_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
