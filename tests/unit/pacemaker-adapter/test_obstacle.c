/* SPDX-License-Identifier: MIT */
#include "cluster_fixture.h"

#include "base/text.h"
#include "pacemaker-adapter/obstacle/obstacle.h"
#include "support/test.h"

/* Why a resource does not run. Pacemaker's scheduler proves each case: it does not start the resource, and starts it once the
 * reason that was given is gone. */

#define STOPPED_DB DUMMY("db", OPTION("target-role", "Stopped"))
#define BAN(id, node) "<rsc_location id='" id "' rsc='app' node='" node "' score='-INFINITY'/>"
#define NOWHERE BAN("one", "node1") BAN("two", "node2") BAN("three", "node3")

static const struct cib_resource *find_resource(const struct cluster *c, const char *id)
{
    RESOURCES_FOREACH (r, &c->snapshot) {
        if (strcmp(r->id, id) == 0)
            return r;
    }
    fail_msg("there is no resource %s", id);
    return NULL;
}

static void expect(struct cluster *c, const char *reason)
{
    const struct cib_resource *app = find_resource(c, "app");
    char *text = obstacle_explain(c->snapshot.state, c->snapshot.tree, app);
    assert_int_equal(app->role, CIB_STOPPED);
    assert_non_null(text);
    assert_string_equal(text, reason);
    free(text);
}

/* Without its reason the resource runs. */
static void expect_start(struct cluster *c)
{
    cluster_work(c);
    assert_int_not_equal(find_resource(c, "app")->role, CIB_STOPPED);
}

static void set_property(struct cluster *c, const char *name, const char *value)
{
    cluster_run(c, "crm_attribute --name %s --update %s", name, value);
}

/* Rules and tags name nodes and resources too. */
static void constraints_can_name_it_by_other_means(void **state)
{
    struct cluster *c = *state;
    cluster_start(
        c,
        "<resources>" APP "</resources><constraints>"
        "<rsc_location id='by-rule' rsc='app'><rule id='r' score='-INFINITY'>"
        "<expression id='e' attribute='#uname' operation='ne' value='node3'/></rule></rsc_location>"
        "<rsc_location id='by-tag' rsc='all' node='node3' score='-5'/>"
        "</constraints><tags><tag id='all'><obj_ref id='app'/></tag></tags>");
    expect(c, "banned from node1, node2 and node3 by by-rule and by-tag");
    cluster_remove(c, "//rsc_location[@id='by-tag']");
    expect_start(c);
}

static void an_asymmetric_cluster_needs_a_constraint(void **state)
{
    struct cluster *c = *state;
    cluster_start_with(c, DB, "");
    set_property(c, "symmetric-cluster", "false");
    cluster_create(c, "resources", APP);
    cluster_work(c);
    expect(c,
           "no constraint allows node1, node2 and node3, which symmetric-cluster=false requires");
    set_property(c, "symmetric-cluster", "true");
    expect_start(c);
}

/* The first thing that people meet who try Pacemaker. */
static void nothing_starts_without_a_fencing_device(void **state)
{
    struct cluster *c = *state;
    cluster_start_with(c, APP, NOWHERE);
    set_property(c, "stonith-enabled", "true");
    cluster_remove(c, "//rsc_location");
    cluster_work(c);
    expect(c, "Pacemaker starts nothing, because no fencing device is configured");
    set_property(c, "stonith-enabled", "false");
    expect_start(c);
}

/* Pacemaker starts nothing else before. */
static void a_lost_node_is_fenced_first(void **state)
{
    struct cluster *c = *state;
    cluster_start_with(c, APP "<primitive id='power' class='stonith' type='fence_dummy'/>",
                       NOWHERE);
    cluster_remove(c, "//rsc_location");
    set_property(c, "stonith-enabled", "true");
    cluster_edit(c, "//node_state[@id='3']", "in_ccm", "false");
    cluster_edit(c, "//node_state[@id='3']", "crmd", "offline");
    expect(c, "waits until node3 is fenced");
    cluster_edit(c, "//node_state[@id='3']", "expected", "down"); /* as after the fencing */
    set_property(c, "stonith-enabled", "false");
    expect_start(c);
}

static void set_ticket(struct cluster *c, const char *name, const char *value)
{
    cluster_run(c, "crm_ticket --ticket site --force --set-attr %s --attr-value %s", name, value);
    cluster_work(c);
}

static void a_ticket_is_away(void **state)
{
    struct cluster *c = *state;
    cluster_start_with(c, APP, "<rsc_ticket id='t' rsc='app' ticket='site' loss-policy='stop'/>");
    expect(c, "needs the ticket 'site', which is not granted to this cluster");
    set_ticket(c, "granted", "true");
    set_ticket(c, "standby", "true");
    expect(c, "needs the ticket 'site', which is in standby");
    set_ticket(c, "standby", "false");
    expect_start(c);
}

#define SET(id, attributes, references)                                                            \
    "<resource_set id='" id "' " attributes ">" references "</resource_set>"
#define REF(id) "<resource_ref id='" id "'/>"
#define RULE(score, expression) "<rule id='r' " score "><expression id='e' " expression "/></rule>"
#define ANYWHERE "attribute='#uname' operation='defined'"
#define ONLY_NODE1 BAN("two", "node2") BAN("three", "node3")
#define DB_CLONE(options) "<clone id='dbs'>" options DB "</clone>"

/* Unless `removed` names something else, the resource starts without the constraint "c". */
static const struct reason_case {
    const char *resources, *constraints, *reason, *removed;
    const char *script; /* runs before Pacemaker may start the resource */
} reason_cases[] = {
    {APP, BAN("c", "node1") ONLY_NODE1, "banned from node1, node2 and node3 by c, two and three"},
    {APP, "<rsc_location id='c' rsc-pattern='^a.p$' node='node1' score='-INFINITY'/>" ONLY_NODE1,
     "banned from node1, node2 and node3 by c, two and three"},
    {APP STOPPED_DB, "<rsc_order id='o' first='db' then='app'/>", "waits until 'db' is online",
     "//nvpair[@id='target-role']"},
    {APP STOPPED_DB, "<rsc_colocation id='o' rsc='app' with-rsc='db' score='INFINITY'/>",
     "must run with 'db', which does not run", "//nvpair[@id='target-role']"},
    /* Each node has its own reason, and each counts. */
    {DB APP,
     "<rsc_location id='home' rsc='db' node='node1' score='INFINITY'/>"
     "<rsc_colocation id='c' rsc='app' with-rsc='db' score='-INFINITY'/>" BAN("two", "node2"),
     "node3 is paused; banned from node2 by two; must not run with db, which is on node1", NULL,
     "crm_attribute -N node3 -n standby -v on"},
    {DUMMY("app", "<utilization id='u'><nvpair id='m' name='memory' value='4000'/></utilization>"),
     "", "too little memory on node1, node2 and node3", "//nvpair[@name='placement-strategy']",
     "crm_attribute -n placement-strategy -v utilization"},
    {"<template id='t' class='ocf' provider='pacemaker' type='Dummy'/><primitive id='app' "
     "template='t'/>",
     "<rsc_location id='c' rsc='t' node='node1' score='-INFINITY'/>" ONLY_NODE1,
     "banned from node1, node2 and node3 by c, two and three"},
    {"<group id='web'>" APP "</group>",
     "<rsc_location id='c' rsc-pattern='^w(.*)'>" RULE(
         "score='-INFINITY'", "attribute='has-%1' operation='not_defined'") "</rsc_location>",
     "banned from node1, node2 and node3 by c"},
    {APP,
     "<rsc_location id='c' rsc='app'>" RULE(
         "score-attribute='rank'",
         ANYWHERE) "</rsc_location>"
                   "<rsc_location id='until-set' rsc='app'><rule id='u' "
                   "score='-INFINITY'><expression id='ue' "
                   "attribute='rank' operation='not_defined'/></rule></rsc_location>",
     "banned from node1, node2 and node3 by c", NULL,
     "for n in 1 2 3; do crm_attribute -N node$n -n rank --update=-INFINITY; done"},
    {APP,
     "<rsc_location id='c' rsc='app'>" RULE(
         "score='-INFINITY'", "attribute='#kind' operation='eq' value='cluster'") "</rsc_location>",
     "banned from node1, node2 and node3 by c"},
    {APP,
     "<rsc_location id='c' rsc='app' node='node1' score='1' resource-discovery='exclusive'/>" BAN(
         "one", "node1"),
     "banned from node1 by one; resource-discovery=exclusive in c rules out node2 and node3"},
    {APP, ONLY_NODE1,
     "node1 is in bad health (#health-disk); banned from node2 and node3 by two and three",
     "//nvpair[@name='#health-disk']",
     "crm_attribute -n node-health-strategy -v progressive && crm_attribute -N node1 -n "
     "'#health-disk' -v -5"},
    {APP STOPPED_DB, "<rsc_order id='c'>" SET("s", "", REF("db") REF("app")) "</rsc_order>",
     "waits until 'db' is online"},
    {APP STOPPED_DB DUMMY("spare", ""),
     "<rsc_order id='o'>" SET("s", "sequential='false' require-all='false'", REF("db") REF("spare"))
         SET("t", "", REF("app")) "</rsc_order>"
                                  "<rsc_location id='c' rsc='spare'>" RULE(
                                      "score='-INFINITY'", ANYWHERE) "</rsc_location>",
     "waits until 'db' or 'spare' is online"},
    {APP DB_CLONE(OPTION("promotable", "true")),
     "<rsc_order id='c' first='dbs' first-action='promote' then='app' then-action='start'/>",
     "waits until 'dbs' is promoted"},
    {APP DB_CLONE(OPTION("clone-min", "3")),
     "<rsc_order id='o' first='dbs' then='app'/><rsc_location id='c' rsc='dbs' node='node1' "
     "score='-INFINITY'/>",
     "waits until 'dbs' is online on 3 nodes (clone-min)"},
    {APP STOPPED_DB,
     "<rsc_colocation id='c' score='INFINITY'>" SET("s", "",
                                                    REF("db") REF("app")) "</rsc_colocation>",
     "must run with 'db', which does not run"},
    {APP DB_CLONE(OPTION("promotable", "true")),
     "<rsc_colocation id='c' rsc='app' with-rsc='dbs' with-rsc-role='Master' score='INFINITY'/>",
     "waits until 'dbs' is promoted, because it must run with it"},
    {APP DB_CLONE(""),
     "<rsc_colocation id='c' score='-INFINITY'>" SET("s", "", REF("app"))
         SET("t", "", REF("dbs")) "</rsc_colocation>",
     "must not run with dbs, which is on node1, node2 and node3"},
    {APP DB,
     "<rsc_colocation id='c' rsc='app' with-rsc='db' score='-INFINITY' node-attribute='site'/>",
     "must not share its site with db, which rules out node1, node2 and node3", NULL,
     "for n in 1 2 3; do crm_attribute -N node$n -n site -v north; done"},
    {APP DB,
     "<rsc_colocation id='o' rsc='app' with-rsc='db' score='INFINITY'/>"
     "<rsc_location id='c' rsc='db' node='node1' score='-INFINITY'/>" ONLY_NODE1,
     "banned from node2 and node3 by two and three; must run with db, which is not on node1"},
    {APP DB DUMMY("disk", ""),
     "<rsc_colocation id='o' rsc='app' with-rsc='db' score='INFINITY'/>"
     "<rsc_colocation id='c' rsc='app' with-rsc='disk' score='INFINITY'/>"
     "<rsc_location id='l1' rsc='db'><rule id='r1' score='-INFINITY'><expression id='e1' "
     "attribute='#uname' operation='ne' value='node1'/></rule></rsc_location>"
     "<rsc_location id='l2' rsc='disk'>" RULE(
         "score='-INFINITY'", "attribute='#uname' operation='ne' value='node2'") "</rsc_location>",
     "must run with disk, which is not on node1; must run with db, which is not on node2 and "
     "node3"},
    {APP, "<rsc_ticket id='c' ticket='site'>" SET("s", "", REF("app")) "</rsc_ticket>",
     "needs the ticket 'site', which is not granted to this cluster"},
    {"<template id='t' class='ocf' provider='pacemaker' type='Dummy'><utilization id='u'><nvpair "
     "id='cpu' name='cpu' value='1'/>"
     "</utilization></template><primitive id='app' template='t'/>",
     "", "too little cpu on node1, node2 and node3", "//utilization",
     "crm_attribute -n placement-strategy -v balanced"},
};

static void each_kind_of_constraint_is_explained(void **state)
{
    struct cluster *c = *state;
    for (size_t i = 0; i < ARRAY_SIZE(reason_cases); i++) {
        const struct reason_case *each = &reason_cases[i];
        cluster_start_with(c, each->resources, each->constraints);
        if (each->script) {
            cluster_run(c, "%s", each->script);
            cluster_work(c);
        }
        expect(c, each->reason);
        cluster_remove(c, each->removed ? each->removed : "//constraints/*[@id='c']");
        expect_start(c);
    }
}

/* The scheduler that is installed cannot prove both versions. */
static void a_missing_score_attribute_bans_only_before_pacemaker_3(void **state)
{
    static const struct {
        const char *features;
        enum obstacle_kind kind;
    } versions[] = {{"3.19.6", OBSTACLE_CONSTRAINT}, {"3.20.0", OBSTACLE_NONE}};
    struct cluster *c = *state;
    cluster_start_with(c, APP,
                       "<rsc_location id='c' rsc='app'>" RULE("score-attribute='missing'",
                                                              ANYWHERE) "</rsc_location>");
    for (size_t i = 0; i < ARRAY_SIZE(versions); i++) {
        cluster_edit(c, "/cib", "crm_feature_set", versions[i].features);
        const struct obstacle o = obstacle_on_node(
            c->snapshot.state, c->snapshot.tree, find_resource(c, "app"), c->snapshot.state->nodes);
        assert_int_equal(o.kind, versions[i].kind);
    }
}

/* Before the scheduler has run, no obstacle is named for a resource that it then starts. */
static void what_starts_has_no_obstacle(void **state)
{
    static const struct reason_case cases[] = {
        {"<group id='web'>" APP "</group>", /* a pattern does not match the members of a group */
         "<rsc_location id='o' rsc-pattern='^app'>" RULE("score='-INFINITY'",
                                                         ANYWHERE) "</rsc_location>"},
        {APP STOPPED_DB, "<rsc_colocation id='o' rsc='app' with-rsc='db'/>"}, /* its score is 0 */
        {APP DB, /* the partner comes along */
         "<rsc_colocation id='o' rsc='app' with-rsc='db' score='INFINITY'/>"
         "<rsc_location id='home' rsc='db' node='node2' score='10'/>" ONLY_NODE1,
         "waits for a node: banned from node2 and node3 by two and three; must run with db, which "
         "is not on node1"},
    };
    struct cluster *c = *state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        char *constraints = text_format("%s%s", cases[i].constraints,
                                        BAN("c1", "node1") BAN("c2", "node2") BAN("c3", "node3"));
        cluster_start_with(c, cases[i].resources, constraints);
        cluster_remove(c, "//rsc_location[starts-with(@id, 'c')]");
        char *text = obstacle_explain(c->snapshot.state, c->snapshot.tree, find_resource(c, "app"));
        assert_string_equal(text ? text : "", cases[i].reason ? cases[i].reason : "");
        expect_start(c);
        free(text);
        free(constraints);
    }
}

static void expect_instance(const struct cluster *c, size_t node, const char *reason)
{
    const struct cluster_state *s = c->snapshot.state;
    char *text =
        obstacle_explain_instance(s, c->snapshot.tree, &s->groups[0], "app", &s->nodes[node]);
    if (reason)
        assert_string_equal(text, reason);
    else
        assert_null(text);
    free(text);
}

static void instances_of_clones_have_their_own_reasons(void **state)
{
    struct cluster *c = *state;
    cluster_start_with(c, "<clone id='apps'>" APP "</clone>",
                       "<rsc_location id='two' rsc='apps' node='node2' score='-INFINITY'/>");
    expect_instance(c, 1, "banned from node2 by two");
    cluster_remove(c, "//rsc_location");
    cluster_set_meta(c, "apps", "clone-max", "2");
    expect_instance(c, 1, "clone-max is 2, and that many instances run elsewhere");
    cluster_set_meta(c, "apps", "target-role", "Stopped");
    expect_instance(c, 1, NULL);
}

/* A failure of these kinds keeps the resource away until the administrator cleans up. */
static void agents_refuse_a_node(void **state)
{
    struct cluster *c = *state;
    cluster_start_with(c, APP, NOWHERE);
    cluster_remove(c, "//rsc_location");
    for (int i = 0; i < 3; i++) { /* each failure ends what Pacemaker had planned */
        cluster_simulate(c, "--op-fail app_start_0@node1=5 --op-fail app_start_0@node2=5 "
                            "--op-fail app_start_0@node3=2");
    }
    cluster_work(c);
    expect(c, "cannot run on node1, node2 and node3: User-injected result");
    cluster_remove(c, "//lrm_resource | //transient_attributes");
    expect_start(c);
}

static void expect_advice(struct cluster *c, const char *part)
{
    char *text =
        obstacle_explain_unmanaged(c->snapshot.state, c->snapshot.tree, find_resource(c, "app"));
    if (!strstr(text, part))
        fail_msg("%s", text);
    free(text);
}

static void follow_advice(struct cluster *c, const char *command)
{
    expect_advice(c, command);
    assert_false(find_resource(c, "app")->managed);
    cluster_run(c, "%s", command);
    assert_true(find_resource(c, "app")->managed);
}

static void advice_makes_pacemaker_manage_a_resource(void **state)
{
    struct cluster *c = *state;
    cluster_start_with(c, DUMMY("app", OPTION("maintenance", "true")), ""); /* it is offline */
    follow_advice(
        c,
        "crm_resource --resource app --meta --set-parameter maintenance --parameter-value false");

    cluster_start_with(c, APP, "");
    cluster_create(c, "crm_config",
                   "<cluster_property_set id='day' score='-1'>"
                   "<nvpair id='d' name='maintenance-mode' value='false'/></cluster_property_set>");
    cluster_create(c, "crm_config",
                   "<cluster_property_set id='night'><rule id='r' score='0'>"
                   "<date_expression id='e' operation='gt' start='2020-01-01'/></rule>"
                   "<nvpair id='n' name='maintenance-mode' value='true'/></cluster_property_set>");
    follow_advice(c, "crm_attribute --set-name night --name maintenance-mode --delete");

    cluster_start_with(
        c,
        "<template id='t' class='ocf' provider='pacemaker' type='Dummy'><meta_attributes "
        "id='high' score='10'>"
        "<nvpair id='n' name='is-managed' value='false'/></meta_attributes></template>"
        "<primitive id='app' template='t'/>",
        "");
    expect_advice(c, "change is-managed in the set high with 'pcs cluster edit'");
}

static void one_failure_can_stop_all_instances(void **state)
{
    struct cluster *c = *state;
    cluster_start_with(
        c,
        "<clone id='apps'>" DUMMY("app", "<operations><op id='m' name='monitor' interval='10s' "
                                         "on-fail='stop'/></operations>") "</clone>",
        "");
    cluster_simulate(c, "--op-inject app_monitor_10000@node2=7");
    cluster_work(c);
    expect_instance(c, 0, "app@node2 has failed, and on-fail=stop keeps all instances stopped");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(constraints_can_name_it_by_other_means),
        CLUSTER_TEST(an_asymmetric_cluster_needs_a_constraint),
        CLUSTER_TEST(nothing_starts_without_a_fencing_device),
        CLUSTER_TEST(a_lost_node_is_fenced_first),
        CLUSTER_TEST(a_ticket_is_away),
        CLUSTER_TEST(each_kind_of_constraint_is_explained),
        CLUSTER_TEST(a_missing_score_attribute_bans_only_before_pacemaker_3),
        CLUSTER_TEST(what_starts_has_no_obstacle),
        CLUSTER_TEST(instances_of_clones_have_their_own_reasons),
        CLUSTER_TEST(agents_refuse_a_node),
        CLUSTER_TEST(advice_makes_pacemaker_manage_a_resource),
        CLUSTER_TEST(one_failure_can_stop_all_instances),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
