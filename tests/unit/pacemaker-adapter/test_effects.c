/* SPDX-License-Identifier: MIT */
#include "requests_fixture.h"

/* Asks the scheduler whether settings do what they say. tests/system/python/test_effects.py checks
 * the table's warnings, and its column for one machine. */

#define FAILURE "--op-inject disk_monitor_10000@node1=7"
#define LOSS "--node-down node1"
#define NOON "--set-datetime '2037-01-01 12:00:00'"
#define RESTARTS "'before':{'RestartAction':2,'RestartThreshold':3,'RestartPeriod':4294967295}"
#define WINDOW(start, end)                                                                         \
    "{'AutoFailbackType':1,'FailbackWindowStart':" #start ",'FailbackWindowEnd':" #end "}"
#define GOES_TO_NODE3 "web +start on node3"

static void prefer_owners(struct cluster *c, const char *group, const char *nodes)
{
    EXPECT(0, c, "'command':'prefer','object':'group:%s','nodes':[%s]", group, nodes);
}

/* ---- the table ---- */

static void prepare_own_group(struct cluster *c)
{
    start_site(c);
    EXPECT(0, c, "'command':'set','object':'disk','operations':{'monitor-interval':10000}");
    cluster_work(c);
}

static void prepare_foreign_group(struct cluster *c)
{
    cluster_start_with(
        c,
        "<group id='web'><primitive id='disk' " DUMMY_AGENT "><operations>"
        "<op id='poll' name='monitor' interval='10s'/></operations></primitive></group>",
        "");
}

static void prepare_failure(struct cluster *c)
{
    fail_monitor(c, "disk");
}

static void prepare_shortage(struct cluster *c)
{
    cluster_create(c, "resources", DUMMY("rival", OPTION("priority", "500")));
    cluster_run(c, "crm_attribute --name placement-strategy --update utilization && "
                   "crm_attribute --node node3 --utilization --name cpu --update 1 && "
                   "for r in web rival; do crm_resource -r $r --utilization -p cpu -v 1; done");
}

static void prepare_neighbour(struct cluster *c)
{
    make_group(c, "zoo");
    prefer_owners(c, "zoo", "'node2'");
    prefer_owners(c, "web", "'node2'");
}

static void prepare_preference(struct cluster *c)
{
    prefer_owners(c, "web", "'node3'");
}

static void prepare_closed_window(struct cluster *c)
{
    prepare_preference(c);
    EXPECT(0, c, "'command':'set','object':'group:web','after':" WINDOW(5, 6));
}

static const struct trial {
    const char *property, *value;
    const char *fields;  /* the rest of the service's request */
    const char *event;   /* options of crm_simulate */
    const char *outcome; /* matches the transition only after the request */
    void (*prepare)(struct cluster *c);
} trials[] = {
    {"PendingTimeout", "77000", "'before':{}", LOSS, "timeout=.77000"},
    {"DeadlockTimeout", "77000", "'operations':{'monitor':77000}", LOSS, "timeout=.77000"},
    {"IsAlivePollInterval", "7000", "'before':{}", "", "disk +monitor=7000"},
    {"RestartThreshold", "0", RESTARTS, FAILURE, "disk +start on node[23]"},
    {"RestartPeriod", "60000", RESTARTS, NOON, "clear_failcount", prepare_failure},
    {"RestartAction", "0", RESTARTS, FAILURE, "Stop +disk"},
    {"Priority", "3000", "'before':{}", "", GOES_TO_NODE3, prepare_shortage},
    {"AntiAffinityClassNames", "'a'", "'apart':['group:zoo']", LOSS, GOES_TO_NODE3,
     prepare_neighbour},
    {"AutoFailbackType", "1", "'before':{}", "", GOES_TO_NODE3, prepare_preference},
    {"FailbackWindowStart", "7", "'before':" WINDOW(5, 6), NOON, GOES_TO_NODE3,
     prepare_closed_window},
    {"FailbackWindowEnd", "23", "'before':" WINDOW(5, 6), NOON, GOES_TO_NODE3,
     prepare_closed_window},
};

static void expect_outcome(struct cluster *c, const struct trial *t, bool is_expected)
{
    cluster_run(
        c,
        ": %s; plan=$(crm_simulate --xml-file %s --simulate %s --save-graph /dev/stdout) && "
        "%s printf %%s \"$plan\" | grep -E '%s'",
        t->property, c->cib, t->event, is_expected ? "" : "!", t->outcome);
}

static void try_cell(struct cluster *c, const char *object, const char *property, const char *cell,
                     bool is_own)
{
    static char *cibs[2];
    const bool applies = strcmp(cell, "APPLIES") == 0;
    /* The service counts failovers itself, so the Python test has those. */
    if ((!applies && strcmp(cell, "REFUSED") != 0) || g_str_has_prefix(property, "Failover"))
        return;
    const struct trial *t = trials;
    while (t < trials + ARRAY_SIZE(trials) - 1 && strcmp(t->property, property) != 0)
        t++;
    assert_string_equal(t->property, property);
    cluster_start_like(c, is_own ? prepare_own_group : prepare_foreign_group, &cibs[is_own]);
    if (t->prepare)
        t->prepare(c);
    expect_outcome(c, t, false);
    const char *quote = *t->value == '\'' ? "" : "'";
    EXPECT(applies ? ERR_SUCCESS : ERR_NOT_SUPPORTED, c,
           "'command':'set','object':'%s','common':{'%s':%s%s%s},'after':{'%s':%s},%s",
           strcmp(object, "GROUP") == 0 ? "group:web" : "disk", property, quote, t->value, quote,
           property, t->value, t->fields);
    if (applies)
        assert_string_equal(c->reason, "");
    expect_outcome(c, t, applies);
}

static void each_property_that_applies_changes_the_schedule(void **state)
{
#define EFFECT(object, property, machine, own, foreign)                                            \
    try_cell(*state, #object, #property, #own, true);                                              \
    try_cell(*state, #object, #property, #foreign, false);
#include "base/property_effects.def"
}

/* ---- the cluster's defaults ---- */

static void defaults_that_defeat_a_property_cause_a_warning(void **state)
{
    struct cluster *c = *state;
    start_site(c);
    cluster_create(c, "configuration",
                   "<rsc_defaults>" OPTION("resource-stickiness", "300") "</rsc_defaults>");
    EXPECT(0, c,
           "'command':'set','object':'group:web','common':{'AutoFailbackType':'1'},"
           "'after':{'AutoFailbackType':1}");
    assert_string_equal(c->reason, "");
    prefer_owners(c, "web", "'node3','node1'");
    expect_reason(c, "set Pacemaker.resource-stickiness=0 on each");
    cluster_work(c);
    assert_string_equal(cluster_node_of(c, "site"), "node1");
    EXPECT(0, c,
           "'command':'set','object':'group:web','common':{'AutoFailbackType':'1',"
           "'Priority':'0'},'after':{'Priority':0}");
    expect_reason(c, "on each; Priority neither orders nor prevents starts");
    EXPECT(0, c, "'command':'set','object':'site','settings':{'resource-stickiness':'0'}");
    prefer_owners(c, "web", "'node3','node1'");
    assert_string_equal(c->reason, "");
    cluster_work(c);
    assert_string_equal(cluster_node_of(c, "site"), "node3");

    cluster_create(c, "rsc_defaults", OPTION("critical", "false"));
    cluster_create(c, "configuration", "<op_defaults>" OPTION("on-fail", "block") "</op_defaults>");
    EXPECT(0, c, "'command':'set','object':'site','common':{'RestartAction':'2'}");
    expect_reason(c, "no effect with on-fail=block");
    expect_reason(c, "set Pacemaker.critical=true");
    EXPECT(0, c,
           "'command':'create-resource','id':'log','name':'log','group':'group:web',"
           "'agent':'ocf:pacemaker:Dummy','common':{'RestartThreshold':'5'}");
    expect_reason(c, "no effect with on-fail=block");
}

/* ---- the first start ---- */

/* Creates the unplaced groups A and B with the resources a and b. Their anchors run on node1. */
static void prepare_new_groups(struct cluster *c)
{
    cluster_start_with(c, "", "");
    EXPECT(0, c, "'command':'create-group','id':'A','name':'A','node':'node2'");
    EXPECT(0, c, "'command':'create-group','id':'B','name':'B','node':'node2'");
    make_member(c, "A", "a");
    make_member(c, "B", "b");
    prefer_owners(c, "A", "'node1'");
    prefer_owners(c, "B", "'node1'");
    cluster_work(c);
}

static void start_new_groups(struct cluster *c)
{
    static char *cib;
    cluster_start_like(c, prepare_new_groups, &cib);
}

static void expect_lasting_nodes(struct cluster *c, const char *of_a, const char *of_b)
{
    for (int i = 0; i < 2; i++) {
        cluster_work(c);
        assert_string_equal(cluster_node_of(c, "a"), of_a);
        assert_string_equal(cluster_node_of(c, "b"), of_b);
        request_runner_state_changed(c->requests);
        while (g_main_context_iteration(NULL, FALSE))
            ;
    }
    cluster_run(c, "! grep clusapi-first- %s", c->cib);
}

static void a_first_start_takes_the_best_possible_owner(void **state)
{
    struct cluster *c = *state;
    start_new_groups(c);
    prefer_owners(c, "A", "'node3','node1'");
    prefer_owners(c, "B", "'node3','node2','node1'");
    EXPECT(0, c, "'command':'exclude','object':'b','node':'node3'");
    EXPECT(ERR_IO_PENDING, c, "'command':'online','objects':['a','b']");
    expect_lasting_nodes(c, "node3", "node2");
}

static void a_first_start_avoids_its_class(void **state)
{
    struct cluster *c = *state;
    for (int is_running = 0; is_running < 2; is_running++) {
        start_new_groups(c);
        prefer_owners(c, "B", "'node1','node3'");
        EXPECT(0, c, "'command':'set','object':'group:A','after':{'AntiAffinityClassNames':'x'}");
        EXPECT(0, c,
               "'command':'set','object':'group:B','after':{'AntiAffinityClassNames':'x'},"
               "'apart':['group:A']");
        EXPECT(ERR_IO_PENDING, c, "'command':'online','objects':['a']");
        if (is_running)
            expect_lasting_nodes(c, "node1", "");
        EXPECT(ERR_IO_PENDING, c, "'command':'online','objects':['b']");
        expect_lasting_nodes(c, "node1", "node3");
    }
}

static void a_named_node_wins_before_and_during_a_first_start(void **state)
{
    struct cluster *c = *state;
    start_new_groups(c);
    prefer_owners(c, "B", "'node3'");
    EXPECT(0, c, "'command':'move','group':'group:A','node':'node2'");
    EXPECT(ERR_IO_PENDING, c, "'command':'online','objects':['a','b']");
    EXPECT(0, c, "'command':'move','group':'group:B','node':'node1'");
    expect_lasting_nodes(c, "node2", "node1");
}

static void a_withdrawn_first_start_yields_to_the_next(void **state)
{
    struct cluster *c = *state;
    start_new_groups(c);
    EXPECT(ERR_IO_PENDING, c, "'command':'online','objects':['a']");
    EXPECT(0, c, "'command':'offline','objects':['a']");
    /* The CIB looks the same between the two writes of a start. */
    assert_non_null(cluster_xml(c, "clusapi-first-A-node1"));
    prefer_owners(c, "A", "'node2','node1'");
    EXPECT(ERR_IO_PENDING, c, "'command':'online','objects':['a']");
    expect_lasting_nodes(c, "node2", "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(each_property_that_applies_changes_the_schedule),
        CLUSTER_TEST(defaults_that_defeat_a_property_cause_a_warning),
        CLUSTER_TEST(a_first_start_takes_the_best_possible_owner),
        CLUSTER_TEST(a_first_start_avoids_its_class),
        CLUSTER_TEST(a_named_node_wins_before_and_during_a_first_start),
        CLUSTER_TEST(a_withdrawn_first_start_yields_to_the_next),
    };
    setenv("TZ", "UTC", 1);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
