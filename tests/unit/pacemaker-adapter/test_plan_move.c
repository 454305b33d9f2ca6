/* SPDX-License-Identifier: MIT */
#include "requests_fixture.h"

#include <time.h>

/* Tests with Pacemaker's scheduler where groups run: moves, owners, failback, and what failures do. */

static void a_move_that_would_not_last_is_refused(void **state)
{
    struct cluster *c = *state;
    cluster_start_with(c, APP, "<rsc_location id='likes' rsc='app' node='node2' score='50'/>");
    cluster_work(c);
    assert_string_equal(cluster_node_of(c, "app"), "node2");
    EXPECT(ERR_NOT_SUPPORTED, c,
           "'command':'set','object':'app','meta':{'clusapi-RestartAction':'0'}");
    EXPECT(ERR_NODE_CANT_HOST_RESOURCE, c, "'command':'move','group':'group:app','node':'node1'");
    expect_reason(c, "prefers node2");
    cluster_set_meta(c, "app", "resource-stickiness", "100");
    EXPECT(ERR_SUCCESS, c, "'command':'move','group':'group:app','node':'node1'");
    assert_string_equal(cluster_node_of(c, "app"), "node1");
    cluster_run(c, "crm_attribute --name maintenance-mode --update true");
    EXPECT(ERR_INVALID_STATE, c, "'command':'move','group':'group:app','node':'node2'");
}

static void ban_from_node3(struct cluster *c)
{
    cluster_create(c, "constraints",
                   "<rsc_location id='never' rsc='web'><rule id='rule' score='-INFINITY'>"
                   "<expression id='where' attribute='#uname' operation='eq' value='node3'/>"
                   "</rule></rsc_location>");
}

/* The constraint comes after the forecast: Pacemaker stays idle. */
static void a_ban_just_before_the_write_refuses_a_move(void **state)
{
    struct cluster *c = *state;
    start_web(c);
    cluster_work(c);
    c->before_write = ban_from_node3;
    EXPECT(ERR_NODE_CANT_HOST_RESOURCE, c, "'command':'move','group':'group:web','node':'node3'");
    expect_reason(c, "constraint never");
}

/* crm_simulate tells each start on a node that it has failed. */
static void fail_starts_on_node2(struct cluster *c)
{
    cluster_simulate(c, "--op-fail app_start_0@node2=5");
    cluster_work(c);
}

static void a_move_whose_start_fails_is_no_success(void **state)
{
    struct cluster *c = *state;
    cluster_start_with(c, DUMMY("app", OPTION("resource-stickiness", "1")), "");
    assert_string_equal(cluster_node_of(c, "app"), "node1");
    c->before_work = fail_starts_on_node2;
    EXPECT(ERR_NODE_CANT_HOST_RESOURCE, c, "'command':'move','group':'group:app','node':'node2'");
    expect_reason(c, "app was not moved: start on node2 failed");
    assert_string_not_equal(cluster_node_of(c, "app"), "node2");
}

static void a_group_moves_to_any_other_node(void **state)
{
    struct cluster *c = *state;
    start_web(c);
    cluster_work(c);
    _cleanup_free_ char *from = strdup(cluster_node_of(c, "group:web"));
    EXPECT(ERR_SUCCESS, c, "'command':'move','group':'group:web','node':''");
    assert_string_not_equal(cluster_node_of(c, "group:web"), from);
}

/* A resource that must run with the group comes along, unless it is banned there. */
static void a_group_takes_its_partner_along(void **state)
{
    struct cluster *c = *state;
    cluster_start(
        c, "<resources>" DB APP "</resources><constraints>"
           "<rsc_colocation id='with' rsc='app' with-rsc='db' score='INFINITY'/>"
           "</constraints><rsc_defaults>" OPTION("resource-stickiness", "1") "</rsc_defaults>");
    const char *to = strcmp(cluster_node_of(c, "db"), "node1") == 0 ? "node2" : "node1";
    EXPECT(ERR_SUCCESS, c, "'command':'move','group':'group:app','node':'%s'", to);
    assert_string_equal(cluster_node_of(c, "app"), to);
    assert_string_equal(cluster_node_of(c, "db"), to);
    cluster_create(c, "constraints",
                   "<rsc_location id='home' rsc='db' node='node3' score='-INFINITY'/>");
    EXPECT(ERR_NODE_CANT_HOST_RESOURCE, c, "'command':'move','group':'group:app','node':'node3'");
    expect_reason(c, "app must run with db, which is not on node3");
}

/* Nothing prefers another node, but Pacemaker spreads what does not like to stay. */
static void a_move_to_a_busy_node_would_not_last(void **state)
{
    struct cluster *c = *state;
    cluster_start_with(c, DB APP, "");
    _cleanup_free_ char *from = strdup(cluster_node_of(c, "app"));
    _cleanup_free_ char *busy = strdup(cluster_node_of(c, "db"));
    assert_string_not_equal(from, busy);
    EXPECT(ERR_NODE_CANT_HOST_RESOURCE, c, "'command':'move','group':'group:app','node':'%s'",
           busy);
    expect_reason(c, "resource-stickiness=1");
    assert_string_equal(cluster_node_of(c, "app"), from);
    cluster_set_meta(c, "app", "resource-stickiness", "1");
    EXPECT(ERR_SUCCESS, c, "'command':'move','group':'group:app','node':'%s'", busy);
    cluster_work(c);
    assert_string_equal(cluster_node_of(c, "app"), busy);
}

/* Together they need more than the node has, which none of them does alone. */
static void a_group_needs_room_for_all(void **state)
{
    struct cluster *c = *state;
    cluster_start_with(c, "<group id='shop'>" DUMMY("one", "") DUMMY("two", "") "</group>",
                       "<rsc_location id='home' rsc='shop' node='node1' score='10'/>");
    cluster_run(c, "for r in one two; do crm_resource -r $r --utilization -p memory -v 600; done");
    cluster_run(c, "crm_attribute --node node1 --utilization --name memory --update 2000");
    cluster_run(c, "crm_attribute --node node2 --utilization --name memory --update 1000");
    cluster_run(c, "crm_attribute --name placement-strategy --update utilization");
    cluster_work(c);
    assert_string_equal(cluster_node_of(c, "one"), "node1");
    EXPECT(ERR_NODE_CANT_HOST_RESOURCE, c, "'command':'move','group':'group:shop','node':'node2'");
    expect_reason(c, "cannot move: Pacemaker would");
    assert_string_equal(cluster_node_of(c, "two"), "node1");
}

static void a_group_goes_only_where_its_resources_may_run(void **state)
{
    struct cluster *c = *state;
    start_site(c);
    _cleanup_free_ char *first = strdup(cluster_node_of(c, "site"));
    EXPECT(ERR_SUCCESS, c, "'command':'exclude','object':'disk','node':'%s'", first);
    cluster_work(c);
    assert_string_not_equal(cluster_node_of(c, "site"), first);
    assert_string_equal(cluster_node_of(c, "site"), cluster_node_of(c, "disk"));
    EXPECT(ERR_NODE_CANT_HOST_RESOURCE, c, "'command':'move','group':'group:web','node':'%s'",
           first);
    EXPECT(ERR_SUCCESS, c, "'command':'allow','object':'disk','node':'%s'", first);
    EXPECT(ERR_SUCCESS, c, "'command':'move','group':'group:web','node':'%s'", first);
    assert_string_equal(cluster_node_of(c, "disk"), first);
}

/* With a stickiness of 0, which AutoFailbackType sets, it goes back. */
static void a_group_goes_back_to_its_preferred_owner(void **state)
{
    struct cluster *c = *state;
    start_site(c);
    EXPECT(ERR_SUCCESS, c, "'command':'prefer','object':'group:web','nodes':['node3','node2']");
    EXPECT(ERR_SUCCESS, c, "'command':'move','group':'group:web','node':'node1'");
    assert_string_equal(cluster_node_of(c, "site"), "node1");
    EXPECT(ERR_SUCCESS, c,
           "'command':'set','object':'group:web','meta':{'resource-stickiness':'0'}");
    cluster_work(c);
    assert_string_equal(cluster_node_of(c, "site"), "node3");
}

/* It likes to stay at all other hours. */
static void a_group_goes_back_only_at_some_hours(void **state)
{
    const time_t now = time(NULL);
    struct tm t;
    struct cluster *c = *state;
    start_site(c);
    localtime_r(&now, &t);
    EXPECT(ERR_SUCCESS, c, "'command':'prefer','object':'group:web','nodes':['node3','node2']");
    EXPECT(ERR_SUCCESS, c, "'command':'move','group':'group:web','node':'node1'");
    /* Not now, also if this hour ends meanwhile. */
    EXPECT(ERR_SUCCESS, c,
           "'command':'set','object':'group:web','failback':{'hours':'%d','stickiness':'0'}",
           (t.tm_hour + 2) % 24);
    cluster_work(c);
    assert_string_equal(cluster_node_of(c, "site"), "node1");
    EXPECT(ERR_SUCCESS, c,
           "'command':'set','object':'group:web','failback':{'hours':'0-23','stickiness':'0'}");
    cluster_work(c);
    assert_string_equal(cluster_node_of(c, "site"), "node3");
    EXPECT(ERR_NODE_CANT_HOST_RESOURCE, c, "'command':'move','group':'group:web','node':'node1'");
    EXPECT(ERR_SUCCESS, c, "'command':'set','object':'group:web','failback':null");
    EXPECT(ERR_SUCCESS, c, "'command':'move','group':'group:web','node':'node1'");
}

/* Groups that run together stay. Later each goes to a node of its own, if there is one. */
static void groups_are_kept_apart(void **state)
{
    struct cluster *c = *state;
    start_web(c);
    make_group(c, "db");
    cluster_work(c);
    EXPECT(ERR_SUCCESS, c, "'command':'move','group':'group:web','node':'node1'");
    EXPECT(ERR_SUCCESS, c, "'command':'move','group':'group:db','node':'node1'");
    EXPECT(ERR_SUCCESS, c,
           "'command':'set','object':'group:web','meta':{'resource-stickiness':'2000'}");
    EXPECT(ERR_SUCCESS, c,
           "'command':'set','object':'group:db','meta':{'resource-stickiness':'2000'},"
           "'apart':['group:web']");
    assert_null(cluster_xml(c, "clusapi-apart-web-db"));
    EXPECT(ERR_SUCCESS, c, "'command':'prefer','object':'group:web','nodes':['node2']");
    EXPECT(ERR_SUCCESS, c, "'command':'prefer','object':'group:db','nodes':['node2']");
    cluster_work(c);
    assert_string_equal(cluster_node_of(c, "group:web"), "node1");
    assert_string_equal(cluster_node_of(c, "group:db"), "node1");
    EXPECT(ERR_SUCCESS, c, "'command':'pause','node':'node1'");
    cluster_work(c);
    assert_string_not_equal(cluster_node_of(c, "group:web"), cluster_node_of(c, "group:db"));
    EXPECT(ERR_SUCCESS, c, "'command':'pause','node':'node3'");
    cluster_work(c);
    assert_string_equal(cluster_node_of(c, "group:web"), "node2");
    assert_string_equal(cluster_node_of(c, "group:db"), "node2");
    EXPECT(ERR_SUCCESS, c, "'command':'set','object':'group:web','apart':[]");
    assert_null(cluster_xml(c, "clusapi-apart-db-web"));
}

/* The group stays failed. It still moves when its node is lost, or on request. */
static void failures_do_not_move_a_held_group(void **state)
{
    struct cluster *c = *state;
    start_site(c);
    EXPECT(ERR_SUCCESS, c, "'command':'move','group':'group:web','node':'node1'");
    EXPECT(ERR_SUCCESS, c,
           "'command':'set','object':'disk','meta':{'migration-threshold':'1'},"
           "'operations':{'monitor-interval':10000}");
    cluster_work(c);
    fail_monitor(c, "disk");
    _cleanup_free_ char *second = strdup(cluster_node_of(c, "site"));
    assert_string_not_equal(second, "node1");
    assert_string_not_equal(second, "");
    EXPECT(ERR_SUCCESS, c, "'command':'hold','group':'group:web','node':'2'");
    make_member(c, "web", "late");
    assert_non_null(cluster_xml(c, "clusapi-hold-late"));
    fail_monitor(c, "disk");
    assert_string_equal(cluster_node_of(c, "group:web"), second);
    assert_string_equal(cluster_node_of(c, "disk"), "");
    EXPECT(ERR_SUCCESS, c, "'command':'hold','group':'group:web'");
    assert_null(cluster_xml(c, "clusapi-hold-late"));
    cluster_work(c);
    assert_string_not_equal(cluster_node_of(c, "disk"), "");
    assert_string_not_equal(cluster_node_of(c, "disk"), second);
}

/* It fails alone, and its group stays: for that reason also when failures may move the group again. */
static void what_is_not_critical_fails_alone(void **state)
{
    struct cluster *c = *state;
    start_web(c);
    EXPECT(ERR_IO_PENDING, c, "'command':'online','objects':['disk','site']");
    EXPECT(ERR_SUCCESS, c, "'command':'hold','group':'group:web','node':'1'");
    assert_true(cluster_snapshot_find(&c->snapshot, "disk")->resource->is_critical);
    EXPECT(ERR_SUCCESS, c,
           "'command':'set','object':'disk','meta':{'migration-threshold':'1','critical':'false'},"
           "'operations':{'monitor-interval':10000}");
    EXPECT(ERR_SUCCESS, c, "'command':'hold','group':'group:web'");
    assert_false(cluster_snapshot_find(&c->snapshot, "disk")->resource->is_critical);
    cluster_work(c);
    _cleanup_free_ char *first = strdup(cluster_node_of(c, "disk"));
    fail_monitor(c, "disk");
    assert_string_equal(cluster_node_of(c, "disk"), "");
    assert_string_equal(cluster_node_of(c, "site"), first);
    EXPECT(ERR_SUCCESS, c, "'command':'hold','group':'group:web','node':'1'");
    EXPECT(ERR_SUCCESS, c, "'command':'set','object':'disk','meta':{'critical':null}");
    assert_non_null(cluster_xml(c, "clusapi-hold-disk-critical"));
    cluster_work(c);
    assert_string_equal(cluster_node_of(c, "site"), first);
    EXPECT(ERR_SUCCESS, c, "'command':'hold','group':'group:web'");
    cluster_work(c);
    assert_string_not_equal(cluster_node_of(c, "disk"), "");
    assert_string_not_equal(cluster_node_of(c, "disk"), first);
}

static void leave_site_starting(struct cluster *c)
{
    leave_pending(c, "//lrm_resource[@id='site']/lrm_rsc_op[@operation='start']");
}

static void a_move_ends_when_all_have_started(void **state)
{
    struct cluster *c = *state;
    start_site(c);
    const char *to = strcmp(cluster_node_of(c, "site"), "node1") == 0 ? "node2" : "node1";
    c->after_work = leave_site_starting;
    EXPECT(ERR_SUCCESS, c, "'command':'move','group':'group:web','node':'%s'", to);
    assert_int_equal(c->rounds, 2);
    assert_string_equal(cluster_node_of(c, "site"), to);
}

static void stop_site(struct cluster *c)
{
    cluster_set_meta(c, "site", "target-role", "Stopped");
    cluster_work(c);
}

/* The move waits for it only as long as Pacemaker has something to do. */
static void a_move_ends_without_what_was_stopped_meanwhile(void **state)
{
    struct cluster *c = *state;
    start_site(c);
    const char *to = strcmp(cluster_node_of(c, "site"), "node1") == 0 ? "node2" : "node1";
    c->after_work = stop_site;
    EXPECT(ERR_SUCCESS, c, "'command':'move','group':'group:web','node':'%s'", to);
    assert_string_equal(cluster_node_of(c, "site"), "");
    assert_string_equal(cluster_node_of(c, "disk"), to);
}

static void a_group_does_not_move_to_where_it_failed_too_often(void **state)
{
    struct cluster *c = *state;
    start_site(c);
    EXPECT(ERR_SUCCESS, c,
           "'command':'set','object':'disk','meta':{'migration-threshold':'2'},"
           "'operations':{'monitor-interval':10000}");
    cluster_work(c);
    _cleanup_free_ char *first = strdup(cluster_node_of(c, "site"));
    const char *other = strcmp(first, "node1") == 0 ? "node2" : "node1";
    fail_monitor(c, "disk");
    assert_string_equal(cluster_node_of(c, "site"), first);
    EXPECT(ERR_SUCCESS, c, "'command':'move','group':'group:web','node':'%s'", other);
    EXPECT(ERR_SUCCESS, c, "'command':'move','group':'group:web','node':'%s'", first);
    fail_monitor(c, "disk");
    assert_string_not_equal(cluster_node_of(c, "site"), first);
    EXPECT(ERR_NODE_CANT_HOST_RESOURCE, c, "'command':'move','group':'group:web','node':'%s'",
           first);
    expect_reason(c, "disk failed too often on");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(a_move_that_would_not_last_is_refused),
        CLUSTER_TEST(a_ban_just_before_the_write_refuses_a_move),
        CLUSTER_TEST(a_move_whose_start_fails_is_no_success),
        CLUSTER_TEST(a_group_moves_to_any_other_node),
        CLUSTER_TEST(a_group_takes_its_partner_along),
        CLUSTER_TEST(a_move_to_a_busy_node_would_not_last),
        CLUSTER_TEST(a_group_needs_room_for_all),
        CLUSTER_TEST(a_group_goes_only_where_its_resources_may_run),
        CLUSTER_TEST(a_group_goes_back_to_its_preferred_owner),
        CLUSTER_TEST(a_group_goes_back_only_at_some_hours),
        CLUSTER_TEST(groups_are_kept_apart),
        CLUSTER_TEST(failures_do_not_move_a_held_group),
        CLUSTER_TEST(what_is_not_critical_fails_alone),
        CLUSTER_TEST(a_move_ends_when_all_have_started),
        CLUSTER_TEST(a_move_ends_without_what_was_stopped_meanwhile),
        CLUSTER_TEST(a_group_does_not_move_to_where_it_failed_too_often),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
