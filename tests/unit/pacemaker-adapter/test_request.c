/* SPDX-License-Identifier: MIT */
#include "requests_fixture.h"

#include <unistd.h>

/* Tests with Pacemaker's scheduler the requests that change resources, groups and nodes. test_plan_move.c has the moves.
 * The scenarios have the refusals and failures, for which Pacemaker's tools are not needed. */

static bool has_constraint(const struct cluster *c, const char *kind)
{
    return cib_first(cib_first(cib_first(c->snapshot.tree, "configuration"), "constraints"), kind);
}

/* Its agent could only say that a parameter is missing. */
static void a_new_resource_is_not_looked_for(void **state)
{
    struct cluster *c = *state;
    start_web(c);
    cluster_work(c);
    assert_string_not_equal(cluster_node_of(c, "group:web"), "");
    assert_string_equal(cluster_node_of(c, "disk"), "");
    assert_non_null(cluster_xml(c, "clusapi-new-disk"));
    EXPECT(0, c, "'command':'set','object':'disk','parameters':{'state':'/run/disk'}");
    assert_non_null(cluster_xml(c, "clusapi-new-disk"));
    assert_non_null(cluster_xml(c, "clusapi-new-site"));
    EXPECT(ERR_IO_PENDING, c, "'command':'online','objects':['site']");
    assert_null(cluster_xml(c, "clusapi-new-site"));
    cluster_work(c);
    assert_string_equal(cluster_node_of(c, "site"), cluster_node_of(c, "group:web"));
}

static void of_alternatives_one_is_enough(void **state)
{
    struct cluster *c = *state;
    start_web(c);
    make_member(c, "web", "other");
    EXPECT(ERR_SUCCESS, c, "'command':'depend','object':'site','on':'other'");
    EXPECT(ERR_SUCCESS, c, "'command':'depend-only','object':'site','on':[['disk','other']]");
    const struct cib_resource *site = cluster_snapshot_find(&c->snapshot, "site")->resource;
    assert_int_equal(site->provider_count, 2);
    assert_false(site->is_alternative[0]);
    assert_true(site->is_alternative[1]);
    EXPECT(ERR_IO_PENDING, c, "'command':'online','objects':['site']");
    cluster_work(c);
    assert_string_equal(cluster_node_of(c, "site"), "");
    EXPECT(ERR_IO_PENDING, c, "'command':'online','objects':['other']");
    cluster_work(c);
    assert_string_not_equal(cluster_node_of(c, "site"), "");
    EXPECT(ERR_IO_PENDING, c, "'command':'online','objects':['disk']");
    cluster_work(c);
    EXPECT(ERR_IO_PENDING, c, "'command':'offline','objects':['other']");
    cluster_work(c);
    assert_string_equal(cluster_node_of(c, "other"), "");
    assert_string_not_equal(cluster_node_of(c, "site"), "");

    make_group(c, "new");
    EXPECT(ERR_SUCCESS, c, "'command':'change-group','object':'disk','group':'group:new'");
    assert_string_equal(cluster_snapshot_find(&c->snapshot, "site")->resource->group, "new");
    EXPECT(ERR_SUCCESS, c, "'command':'depend-only','object':'site','on':['disk']");
    assert_int_equal(cluster_snapshot_find(&c->snapshot, "site")->resource->provider_count, 1);
}

/* It failed as often as it may, so that Pacemaker would leave it stopped. */
static void what_fails_just_now_starts_when_asked(void **state)
{
    struct cluster *c = *state;
    start_web(c);
    EXPECT(ERR_SUCCESS, c, "'command':'exclude','object':'disk','node':'node2'");
    EXPECT(ERR_SUCCESS, c, "'command':'exclude','object':'disk','node':'node3'");
    EXPECT(ERR_SUCCESS, c,
           "'command':'set','object':'disk','meta':{'migration-threshold':'1'},"
           "'operations':{'monitor-interval':10000}");
    EXPECT(ERR_IO_PENDING, c, "'command':'online','objects':['disk']");
    cluster_work(c);
    fail_monitor(c, "disk");
    assert_string_equal(cluster_node_of(c, "disk"), "");
    leave_pending(c, "//lrm_resource[@id='disk']/lrm_rsc_op[@operation='stop']");
    /* Each version of crm_resource does something else with a file, so one that fails shows the cleanup. */
    g_autofree char *before = g_strdup(getenv("PATH")),
                    *path = g_strconcat(c->folder, ":", before, NULL),
                    *tool = g_strconcat(c->folder, "/crm_resource", NULL);
    assert_int_equal(symlink("/bin/false", tool), 0);
    setenv("PATH", path, 1);
    EXPECT(ERR_GEN_FAILURE, c, "'command':'online','objects':['disk']");
    setenv("PATH", before, 1);
    assert_int_equal(unlink(tool), 0);
    expect_reason(c, "crm_resource failed");
}

static void a_restart_starts_again_what_it_stopped(void **state)
{
    struct cluster *c = *state;
    start_site(c);
    unsigned writes = c->writes;
    EXPECT(ERR_IO_PENDING, c, "'command':'restart','objects':['disk']");
    assert_int_equal(c->writes, writes + 2);
    cluster_work(c);
    assert_string_not_equal(cluster_node_of(c, "disk"), "");
    assert_string_not_equal(cluster_node_of(c, "site"), "");
}

static void a_group_starts_that_an_administrator_stopped(void **state)
{
    struct cluster *c = *state;
    start_site(c);
    cluster_set_meta(c, "web", "target-role", "Stopped");
    cluster_work(c);
    assert_string_equal(cluster_node_of(c, "site"), "");
    EXPECT(ERR_IO_PENDING, c, "'command':'online','objects':['disk','site']");
    cluster_work(c);
    assert_string_not_equal(cluster_node_of(c, "site"), "");
}

static void a_destroyed_group_stops_and_goes(void **state)
{
    struct cluster *c = *state;
    start_site(c);
    make_group(c, "other");
    EXPECT(ERR_SUCCESS, c, "'command':'destroy','group':'group:web','objects':['disk','site']");
    assert_null(cluster_snapshot_find(&c->snapshot, "site"));
    assert_null(cluster_snapshot_find(&c->snapshot, "group:web"));
    assert_false(has_constraint(c, "rsc_order"));
}

/* Pacemaker starts both at once. With the group that is deleted its constraint goes. */
static void groups_start_in_order(void **state)
{
    struct cluster *c = *state;
    start_web(c);
    make_group(c, "db");
    const char *const request =
        "'command':'start-order','orders':[{'first':['group:db'],'then':['group:web','gone']}]";
    EXPECT(ERR_SUCCESS, c, request);
    make_member(c, "db", "data");
    EXPECT(ERR_SUCCESS, c, request);
    const unsigned writes = c->writes;
    EXPECT(ERR_SUCCESS, c, request);
    assert_int_equal(c->writes, writes);
    EXPECT(ERR_IO_PENDING, c,
           "'command':'online','objects':['site','data'],'groups':['group:web','group:db']");
    cluster_work(c);
    const char *first = strstr(c->output, "data            start on");
    assert_non_null(first);
    assert_non_null(strstr(first, "site            start on"));
    EXPECT(ERR_SUCCESS, c, "'command':'destroy','group':'group:db','objects':['data']");
    assert_string_not_equal(cluster_node_of(c, "site"), "");
    assert_null(cluster_xml(c, "clusapi-start-web"));
    assert_null(cluster_xml(c, "clusapi-start-web-2"));
}

/* Two groups on different nodes. */
static void start_two(struct cluster *c, char ret_node[16], char ret_other[16])
{
    start_site(c);
    make_group(c, "db");
    cluster_work(c);
    snprintf(ret_node, 16, "%s", cluster_node_of(c, "site"));
    snprintf(ret_other, 16, "%s", cluster_node_of(c, "group:db"));
    assert_string_not_equal(ret_node, ret_other);
}

/* The node takes neither the groups that have left it nor new ones. */
static void a_closed_node_takes_no_groups(void **state)
{
    char node[16], other[16];
    struct cluster *c = *state;
    start_two(c, node, other);
    EXPECT(ERR_SUCCESS, c, "'command':'pause','node':'%s','drain':false", node);
    cluster_work(c);
    assert_string_equal(cluster_node_of(c, "site"), node);
    EXPECT(ERR_CLUSTER_NODE_PAUSED, c, "'command':'move','group':'group:db','node':'%s'", node);
    EXPECT(ERR_SUCCESS, c, "'command':'move','group':'group:web','node':'%s'", other);
    EXPECT(ERR_SUCCESS, c, "'command':'pause','node':'%s','drain':true", other);
    cluster_work(c);
    assert_string_not_equal(cluster_node_of(c, "site"), node);
    assert_string_not_equal(cluster_node_of(c, "site"), other);
    EXPECT(ERR_SUCCESS, c, "'command':'resume','node':'%s'", other);
    EXPECT(ERR_SUCCESS, c, "'command':'resume','node':'%s'", node);
    assert_false(has_constraint(c, "rsc_location"));
    EXPECT(ERR_SUCCESS, c, "'command':'move','group':'group:web','node':'%s'", node);
}

/* Lets the adapter and Pacemaker respond to a change. */
static void respond(struct cluster *c)
{
    request_runner_state_changed(c->requests);
    while (g_main_context_iteration(NULL, FALSE))
        ;
    cluster_work(c);
}

/* "app" runs on node2 and prefers it; node2 is closed. */
static void start_closed(struct cluster *c)
{
    cluster_start_with(c, APP,
                       "<rsc_location id='likes' rsc-pattern='app|a.p' node='node2' score='100'/>");
    EXPECT(ERR_SUCCESS, c, "'command':'pause','node':'node2','drain':false");
    cluster_work(c);
    assert_string_equal(cluster_node_of(c, "app"), "node2");
}

/* No adapter runs between the administrator's change and Pacemaker's decision. */
static void a_closed_node_starts_no_later_resource(void **state)
{
    struct cluster *c = *state;
    start_closed(c);
    cluster_create(c, "resources", DUMMY("app2", ""));
    cluster_work(c);
    assert_string_equal(cluster_node_of(c, "app2"), "node1");
}

static void a_closed_node_restarts_only_what_it_keeps(void **state)
{
    struct cluster *c = *state;
    start_closed(c);
    c->after_work = respond;
    EXPECT(ERR_IO_PENDING, c, "'command':'restart','objects':['app']");
    respond(c);
    assert_string_equal(cluster_node_of(c, "app"), "node2");
    EXPECT(ERR_IO_PENDING, c, "'command':'offline','objects':['app']");
    cluster_work(c);
    respond(c);
    EXPECT(ERR_IO_PENDING, c, "'command':'online','objects':['app']");
    cluster_work(c);
    assert_string_equal(cluster_node_of(c, "app"), "node1");
}

static void a_new_member_leaves_its_group_on_a_closed_node(void **state)
{
    char node[16], other[16];
    struct cluster *c = *state;
    start_two(c, node, other);
    make_member(c, "db", "data");
    EXPECT(ERR_SUCCESS, c, "'command':'set','object':'data','parameters':{'fake':'x'}");
    EXPECT(ERR_SUCCESS, c, "'command':'pause','node':'%s','drain':false", node);
    const unsigned writes = c->writes;
    EXPECT(ERR_SUCCESS, c, "'command':'change-group','object':'data','group':'group:web'");
    assert_int_equal(c->writes, writes + 1); /* before a second write, the group would leave */
    cluster_work(c);
    assert_string_equal(cluster_node_of(c, "site"), node);
}

static void a_pause_works_with_older_releases(void **state)
{
    struct cluster *c = *state;
    start_closed(c);
    cluster_run(c, "crm_attribute --node node2 --name %s --delete", CIB_CLOSED);
    cluster_create(c, "resources", DUMMY("app2", ""));
    cluster_work(c);
    assert_string_equal(cluster_node_of(c, "app2"), "node2");
    respond(c);
    assert_null(cluster_xml(c, "clusapi-paused-node2"));

    cluster_run(c, "crm_attribute --node node3 --name %s --update true", CIB_CLOSED);
    cluster_create(
        c, "constraints",
        "<rsc_location id='clusapi-closed-node3' node='node3' score='-INFINITY'><resource_set "
        "id='old'><resource_ref id='app'/></resource_set></rsc_location>");
    respond(c);
    assert_non_null(cluster_xml(c, "clusapi-paused-node3"));
    EXPECT(ERR_SUCCESS, c, "'command':'resume','node':'node3'");
    assert_null(cluster_xml(c, "clusapi-paused-node3"));
    assert_null(cluster_xml(c, "clusapi-closed-node3"));
}

/* Otherwise the node where the device runs could not be fenced. */
static void a_closed_node_still_fences(void **state)
{
    struct cluster *c = *state;
    start_closed(c);
    cluster_create(c, "resources", "<primitive id='a.p' class='stonith' type='fence_dummy'/>");
    cluster_create(c, "resources", DUMMY("a-p", ""));
    respond(c);
    assert_string_equal(cluster_node_of(c, "a.p"), "node2");
    assert_string_not_equal(cluster_node_of(c, "a-p"), "node2");
}

/* node3 joins after the possible owners were chosen. */
static void a_later_node_is_no_possible_owner(void **state)
{
    struct cluster *c = *state;
    cluster_start_with(c, APP, "<rsc_location id='likes' rsc='app' node='node3' score='100'/>");
    cluster_edit(c, "//*[@uname='node3']", "uname", "early");
    EXPECT(ERR_SUCCESS, c, "'command':'exclude','object':'app','node':'node1'");
    cluster_edit(c, "//*[@uname='early']", "uname", "node3");
    cluster_work(c);
    assert_string_equal(cluster_node_of(c, "app"), "node2");
    EXPECT(ERR_SUCCESS, c, "'command':'allow','object':'app','node':'node1'");
    cluster_work(c);
    assert_string_not_equal(cluster_node_of(c, "app"), "node3");
    EXPECT(ERR_SUCCESS, c, "'command':'allow','object':'app','node':'node3'");
    cluster_work(c);
    assert_string_equal(cluster_node_of(c, "app"), "node3");
    assert_null(cib_next(cluster_xml(c, "likes"), NULL));

    cluster_create(
        c, "constraints",
        "<rsc_location id='only'  rsc='app'><rule id='rule' score='-INFINITY'><expression "
        "id='others' attribute='#uname' operation='ne' value='node1'/></rule></rsc_location>");
    EXPECT(ERR_SUCCESS, c, "'command':'allow','object':'app','node':'node2'");
    cluster_work(c);
    assert_string_not_equal(cluster_node_of(c, "app"), "node3");
}

static void a_resource_is_deleted_with_its_permissions(void **state)
{
    struct cluster *c = *state;
    cluster_start(
        c, "<resources>" DUMMY("app", OPTION("target-role", "Stopped")) DB
        "</resources>"
        "<constraints><rsc_location id='likes' rsc='app' node='node3' score='1'/></constraints>"
        "<acls><acl_role id='team'><acl_permission id='whole' kind='write' reference='app'/>"
        "<acl_permission id='part' kind='write' reference='target-role'/>"
        "<acl_permission id='place' kind='read' reference='likes'/></acl_role>"
        "<acl_role id='others'><acl_permission id='kept' kind='deny' reference='db'/></acl_role>"
        "<acl_target id='alice'><role id='team'/></acl_target></acls>");
    EXPECT(ERR_SUCCESS, c, "'command':'delete','object':'app'");
    assert_null(cluster_xml(c, "app"));
    assert_true(cib_is(cluster_xml(c, "team"), "acl_role"));
    assert_null(cib_first(cluster_xml(c, "team"), NULL));
    assert_non_null(cluster_xml(c, "kept"));
}

static void a_node_is_drained_to_another(void **state)
{
    char node[16], other[16], third[] = "node?";
    struct cluster *c = *state;
    start_two(c, node, other);
    third[4] = (char)('1' + '2' + '3' - node[4] - other[4]); /* the number that is left */
    EXPECT(ERR_SUCCESS, c, "'command':'set','object':'disk','meta':{'maintenance':'true'}");
    EXPECT(ERR_INVALID_STATE, c, "'command':'pause','node':'%s','drain':true", node);
    EXPECT(ERR_SUCCESS, c, "'command':'set','object':'disk','meta':{'maintenance':null}");
    EXPECT(ERR_SUCCESS, c, "'command':'pause','node':'%s','drain':true,'to':'%s'", node, third);
    assert_string_equal(cluster_node_of(c, "site"), third);
    cluster_work(c);
    assert_string_equal(cluster_node_of(c, "site"), third);
    assert_string_equal(cluster_node_of(c, "group:db"), other);
    assert_false(has_constraint(c, "rsc_location"));
}

/* Groups of Pacemaker's own tools beside "web" and "db". */
static void start_mixed(struct cluster *c)
{
    cluster_start_with(
        c,
        "<group id='native'><primitive id='first' " DUMMY_AGENT "/>"
        "<primitive id='second' " DUMMY_AGENT "/></group>"
        "<clone id='copies'><primitive id='each' " DUMMY_AGENT "/></clone>"
        "<primitive id='ruled' " DUMMY_AGENT
        "><instance_attributes id='night'><rule id='hours' score='0'>"
        "<date_expression id='when' operation='date_spec'><date_spec id='spec' years='2000'/>"
        "</date_expression></rule><nvpair id='night-state' name='state' value='/run/night'/>"
        "</instance_attributes></primitive>",
        "");
    make_group(c, "web");
    make_member(c, "web", "disk");
    make_member(c, "web", "site");
    make_group(c, "db");
    make_member(c, "db", "data");
    EXPECT(ERR_SUCCESS, c, "'command':'depend','object':'site','on':'disk'");
}

static void a_new_group_needs_an_id_and_a_name(void **state)
{
    static const char *const fields[] = {
        "'id':'','name':'new'",
        "'id':'new','name':''",
        "'id':'new','name':'','meta':{'a':1}", /* the answer has the first of two reasons */
    };
    struct cluster *c = *state;
    cluster_start_with(c, "", "");
    for (size_t i = 0; i < ARRAY_SIZE(fields); i++) {
        EXPECT(ERR_INVALID_PARAMETER, c, "'command':'create-group',%s", fields[i]);
        expect_reason(c, "needs an id");
    }
    assert_int_equal(c->writes, 0);
}

/* Each request follows those before it. */
static void requests_write_what_they_say(void **state)
{
    static const struct {
        const char *request, *id, *attribute, *value; /* NULL: the element is gone */
    } cases[] = {
        {"'command':'set','object':'disk','operations':{'monitor-interval':1500}", "disk-monitor",
         "interval", "1500ms"},
        {"'command':'set','object':'disk','operations':{'monitor':30000}", "disk-monitor",
         "timeout", "30s"},
        {"'command':'set','object':'disk','operations':{'monitor-interval':0}", "disk-monitor",
         "enabled", "false"},
        {"'command':'set','object':'disk','operations':{'monitor-interval':60000}", "disk-monitor",
         "enabled", "true"},
        {"'command':'set','object':'disk','operations':{'stop':4294967295}", "disk-stop", "timeout",
         "4294967295ms"},
        {"'command':'set','object':'ruled','parameters':{'state':'/run/day'}",
         "ruled-instance_attributes-state", "value", "/run/day"},
        {"'command':'set','object':'ruled','parameters':{'state':'/run/noon'}", "night-state",
         "value", "/run/night"},
        {"'command':'set','object':'ruled','parameters':{'state':null}",
         "ruled-instance_attributes-state", NULL, NULL},
        {"'command':'create-resource','id':'new','name':'1st disk','group':'group:web',"
         "'agent':'ocf:pacemaker:Dummy'",
         "_1st-disk", "provider", "pacemaker"},
        {"'command':'rename','object':'group:copies','name':'Copies'",
         "copies-meta_attributes-clusapi-name", "value", "Copies"},
        {"'command':'undepend','object':'site','on':'disk'", "clusapi-dep-site-disk", NULL, NULL},
        {"'command':'hold','group':'group:web','node':'1'", "clusapi-hold-disk", "id",
         "clusapi-hold-disk"},
        {"'command':'hold','group':'group:web','node':'2'", "clusapi-hold-disk-2", NULL, NULL},
        {"'command':'hold','group':'group:web'", "clusapi-hold-disk", NULL, NULL},
        {"'command':'delete','object':'first'", "second", "type", "Dummy"},
        {"'command':'delete','object':'second'", "native", NULL, NULL},
        {"'command':'delete','object':'data'", "db", "type", "group"},
        {"'command':'delete','object':'group:db'", "db", NULL, NULL},
    };
    struct cluster *c = *state;
    start_mixed(c);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        EXPECT(ERR_SUCCESS, c, "%s", cases[i].request);
        const xmlNode *n = cluster_xml(c, cases[i].id);
        const char *value = cases[i].value ? cib_attribute(n, cases[i].attribute) : NULL;
        if (cases[i].value ? !value || strcmp(value, cases[i].value) != 0 : n != NULL)
            fail_msg("%s: %s is %s", cases[i].request, cases[i].id, value ? value : "wrong");
    }
}

static void a_pause_moves_nothing_that_others_like_to_run_with(void **state)
{
    static const char *const helpers[] = {DUMMY("helper", ""),
                                          "<group id='helper'>" DUMMY("a", "") DUMMY("b", "")
                                              DUMMY("c", "") "</group>"};
    struct cluster *c = *state;
    for (size_t i = 0; i < ARRAY_SIZE(helpers); i++) {
        g_autofree char *resources =
            g_strconcat(DUMMY("web", OPTION("resource-stickiness", "100")), helpers[i], NULL);
        cluster_start_with(c, resources,
                           "<rsc_location id='first' rsc='web' node='node2' score='INFINITY'/>"
                           "<rsc_location id='home' rsc='helper' node='node3' score='2000'/>"
                           "<rsc_colocation id='likes' rsc='helper' with-rsc='web' score='500'/>");
        cluster_edit(c, "//*[@id='first']", "score", "0");
        EXPECT(ERR_SUCCESS, c, "'command':'pause','node':'node2','drain':false");
        cluster_work(c);
        assert_string_equal(cluster_node_of(c, "web"), "node2");
        EXPECT(ERR_SUCCESS, c, "'command':'move','group':'group:web','node':'node1'");
        cluster_work(c);
        assert_string_equal(cluster_node_of(c, "web"), "node1");
        EXPECT(ERR_SUCCESS, c, "'command':'resume','node':'node2'");
        CIB_FOREACH (n, cluster_xml(c, "home")->parent, NULL) {
            assert_false(cib_id_has_prefix(n, "clusapi-paused-"));
        }
    }
}

static void maintenance_mode_is_switched_where_it_is_set(void **state)
{
    struct cluster *c = *state;
    cluster_start_with(c, APP, "");
    EXPECT(ERR_INVALID_PARAMETER, c, "'command':'maintenance'");
    EXPECT(ERR_SUCCESS, c, "'command':'maintenance','on':false");
    assert_int_equal(c->writes, 0);
    for (int i = 0; i < 2; i++) {
        EXPECT(ERR_SUCCESS, c, "'command':'maintenance','on':true");
        assert_true(c->snapshot.state->maintenance);
        EXPECT(ERR_SUCCESS, c, "'command':'maintenance','on':false");
        assert_false(c->snapshot.state->maintenance);
        /* crm_attribute fails if the option is in several sets. */
        cluster_run(c, "crm_attribute --name maintenance-mode --delete");
        if (i == 0)
            cluster_run(c, "crm_attribute --set-name options --name maintenance-mode --update no");
    }
    cluster_create(c, "crm_config",
                   "<cluster_property_set id='window'><rule id='since' score='0'>"
                   "<date_expression id='date' operation='gt' start='2000-01-01'/></rule>"
                   "<nvpair id='on' name='maintenance-mode' value='true'/></cluster_property_set>");
    EXPECT(ERR_NOT_SUPPORTED, c, "'command':'maintenance','on':false");
    expect_reason(c, "a rule decides");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(a_new_resource_is_not_looked_for),
        CLUSTER_TEST(of_alternatives_one_is_enough),
        CLUSTER_TEST(a_restart_starts_again_what_it_stopped),
        CLUSTER_TEST(what_fails_just_now_starts_when_asked),
        CLUSTER_TEST(a_group_starts_that_an_administrator_stopped),
        CLUSTER_TEST(a_destroyed_group_stops_and_goes),
        CLUSTER_TEST(groups_start_in_order),
        CLUSTER_TEST(a_closed_node_takes_no_groups),
        CLUSTER_TEST(a_closed_node_starts_no_later_resource),
        CLUSTER_TEST(a_closed_node_restarts_only_what_it_keeps),
        CLUSTER_TEST(a_new_member_leaves_its_group_on_a_closed_node),
        CLUSTER_TEST(a_pause_works_with_older_releases),
        CLUSTER_TEST(a_closed_node_still_fences),
        CLUSTER_TEST(a_later_node_is_no_possible_owner),
        CLUSTER_TEST(a_resource_is_deleted_with_its_permissions),
        CLUSTER_TEST(a_node_is_drained_to_another),
        CLUSTER_TEST(maintenance_mode_is_switched_where_it_is_set),
        CLUSTER_TEST(a_new_group_needs_an_id_and_a_name),
        CLUSTER_TEST(requests_write_what_they_say),
        CLUSTER_TEST(a_pause_moves_nothing_that_others_like_to_run_with),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
