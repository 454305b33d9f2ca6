/* SPDX-License-Identifier: MIT */
#include "requests_fixture.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <crm/common/results.h>

/* Tests with Pacemaker's scheduler the requests that change resources, groups and nodes. test_plan_move.c has the moves. */

static void members_follow_their_group(void **state)
{
    struct cluster c;
    (void)state;
    start_web(&c);
    cluster_work(&c);
    assert_string_not_equal(cluster_node_of(&c, "group:web"), "");
    assert_string_equal(cluster_node_of(&c, "disk"), "");
    cluster_stop(&c);
}

/* Its agent could only say that a parameter is missing. */
static void a_new_resource_is_not_looked_for(void **state)
{
    struct cluster c;
    (void)state;
    start_web(&c);
    assert_non_null(cluster_xml(&c, "clusapi-new-disk"));
    EXPECT(0, &c, "'command':'set','object':'disk','parameters':{'state':'/run/disk'}");
    assert_null(cluster_xml(&c, "clusapi-new-disk"));
    assert_non_null(cluster_xml(&c, "clusapi-new-site"));
    EXPECT(ERR_IO_PENDING, &c, "'command':'online','objects':['site']");
    assert_null(cluster_xml(&c, "clusapi-new-site"));
    cluster_work(&c);
    assert_string_equal(cluster_node_of(&c, "site"), cluster_node_of(&c, "group:web"));
    cluster_stop(&c);
}

static void of_alternatives_one_is_enough(void **state)
{
    struct cluster c;
    (void)state;
    start_web(&c);
    make_member(&c, "web", "other");
    EXPECT(ERR_SUCCESS, &c, "'command':'depend','object':'site','on':'other'");
    EXPECT(ERR_SUCCESS, &c, "'command':'depend-only','object':'site','on':[['disk','other']]");
    const struct cib_resource *site = snapshot_find(&c.snapshot, "site")->resource;
    assert_int_equal(site->provider_count, 2);
    assert_false(site->is_alternative[0]);
    assert_true(site->is_alternative[1]);
    EXPECT(ERR_IO_PENDING, &c, "'command':'online','objects':['site']");
    cluster_work(&c);
    assert_string_equal(cluster_node_of(&c, "site"), "");
    EXPECT(ERR_IO_PENDING, &c, "'command':'online','objects':['other']");
    cluster_work(&c);
    assert_string_not_equal(cluster_node_of(&c, "site"), "");
    EXPECT(ERR_IO_PENDING, &c, "'command':'online','objects':['disk']");
    cluster_work(&c);
    EXPECT(ERR_IO_PENDING, &c, "'command':'offline','objects':['other']");
    cluster_work(&c);
    assert_string_equal(cluster_node_of(&c, "other"), "");
    assert_string_not_equal(cluster_node_of(&c, "site"), "");

    make_group(&c, "new");
    EXPECT(ERR_SUCCESS, &c, "'command':'change-group','object':'disk','group':'group:new'");
    assert_string_equal(snapshot_find(&c.snapshot, "site")->resource->group, "new");
    EXPECT(ERR_SUCCESS, &c, "'command':'depend-only','object':'site','on':['disk']");
    assert_int_equal(snapshot_find(&c.snapshot, "site")->resource->provider_count, 1);
    cluster_stop(&c);
}

/* It failed as often as it may, so that Pacemaker would leave it stopped. */
static void what_fails_just_now_starts_when_asked(void **state)
{
    struct cluster c;
    (void)state;
    start_web(&c);
    EXPECT(ERR_SUCCESS, &c, "'command':'exclude','object':'disk','node':'node2'");
    EXPECT(ERR_SUCCESS, &c, "'command':'exclude','object':'disk','node':'node3'");
    EXPECT(ERR_SUCCESS, &c,
           "'command':'set','object':'disk','meta':{'migration-threshold':'1'},"
           "'operations':{'monitor-interval':10000}");
    EXPECT(ERR_IO_PENDING, &c, "'command':'online','objects':['disk']");
    cluster_work(&c);
    fail_monitor(&c, "disk");
    assert_string_equal(cluster_node_of(&c, "disk"), "");
    leave_pending(&c, "//lrm_resource[@id='disk']/lrm_rsc_op[@operation='stop']");
    /* Each version of crm_resource does something else with a file, so one that fails shows the cleanup. */
    g_autofree char *before = g_strdup(getenv("PATH")),
                    *path = g_strconcat(c.folder, ":", before, NULL),
                    *tool = g_strconcat(c.folder, "/crm_resource", NULL);
    assert_int_equal(symlink("/bin/false", tool), 0);
    setenv("PATH", path, 1);
    EXPECT(ERR_GEN_FAILURE, &c, "'command':'online','objects':['disk']");
    setenv("PATH", before, 1);
    assert_int_equal(unlink(tool), 0);
    assert_non_null(strstr(c.reason, "crm_resource failed"));
    cluster_stop(&c);
}

static void a_restart_starts_again_what_it_stopped(void **state)
{
    struct cluster c;
    (void)state;
    start_site(&c);
    unsigned writes = c.writes;
    EXPECT(ERR_IO_PENDING, &c, "'command':'restart','objects':['disk']");
    assert_int_equal(c.writes, writes + 2);
    cluster_work(&c);
    assert_string_not_equal(cluster_node_of(&c, "disk"), "");
    assert_string_not_equal(cluster_node_of(&c, "site"), "");
    cluster_stop(&c);
}

static void a_group_starts_that_an_administrator_stopped(void **state)
{
    struct cluster c;
    (void)state;
    start_site(&c);
    cluster_run(&c, (const char *const[]){"crm_resource", "--resource", "web", "--meta",
                                          "--set-parameter", "target-role", "--parameter-value",
                                          "Stopped", NULL});
    cluster_work(&c);
    assert_string_equal(cluster_node_of(&c, "site"), "");
    EXPECT(ERR_IO_PENDING, &c, "'command':'online','objects':['disk','site']");
    cluster_work(&c);
    assert_string_not_equal(cluster_node_of(&c, "site"), "");
    cluster_stop(&c);
}

static void a_destroyed_group_stops_and_goes(void **state)
{
    struct cluster c;
    (void)state;
    start_site(&c);
    make_group(&c, "other");
    EXPECT(ERR_SUCCESS, &c, "'command':'destroy','group':'group:web','objects':['disk','site']");
    assert_null(snapshot_find(&c.snapshot, "site"));
    assert_null(snapshot_find(&c.snapshot, "group:web"));
    assert_null(cib_first(cib_first(cib_first(c.snapshot.tree, "configuration"), "constraints"),
                          "rsc_order"));
    cluster_stop(&c);
}

/* Pacemaker starts both at once. With the group that is deleted its constraint goes. */
static void groups_start_in_order(void **state)
{
    struct cluster c;
    (void)state;
    start_web(&c);
    make_group(&c, "db");
    const char *const request =
        "'command':'start-order','orders':[{'first':['group:db'],'then':['group:web','gone']}]";
    EXPECT(ERR_SUCCESS, &c, request);
    make_member(&c, "db", "data");
    EXPECT(ERR_SUCCESS, &c, request);
    const unsigned writes = c.writes;
    EXPECT(ERR_SUCCESS, &c, request);
    assert_int_equal(c.writes, writes);
    EXPECT(ERR_IO_PENDING, &c,
           "'command':'online','objects':['site','data'],'groups':['group:web','group:db']");
    cluster_work(&c);
    const char *first = strstr(c.output, "data            start on");
    assert_non_null(first);
    assert_non_null(strstr(first, "site            start on"));
    EXPECT(ERR_SUCCESS, &c, "'command':'destroy','group':'group:db','objects':['data']");
    assert_string_not_equal(cluster_node_of(&c, "site"), "");
    assert_null(cluster_xml(&c, "clusapi-start-web"));
    assert_null(cluster_xml(&c, "clusapi-start-web-2"));
    cluster_stop(&c);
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
    struct cluster c;
    char node[16], other[16];
    (void)state;
    start_two(&c, node, other);
    EXPECT(ERR_SUCCESS, &c, "'command':'pause','node':'%s','drain':false", node);
    cluster_work(&c);
    assert_string_equal(cluster_node_of(&c, "site"), node);
    EXPECT(ERR_CLUSTER_NODE_PAUSED, &c, "'command':'move','group':'group:db','node':'%s'", node);
    EXPECT(ERR_SUCCESS, &c, "'command':'move','group':'group:web','node':'%s'", other);
    EXPECT(ERR_SUCCESS, &c, "'command':'pause','node':'%s','drain':true", other);
    cluster_work(&c);
    assert_string_not_equal(cluster_node_of(&c, "site"), node);
    assert_string_not_equal(cluster_node_of(&c, "site"), other);
    EXPECT(ERR_SUCCESS, &c, "'command':'resume','node':'%s'", other);
    EXPECT(ERR_SUCCESS, &c, "'command':'resume','node':'%s'", node);
    assert_null(cib_first(cib_first(cib_first(c.snapshot.tree, "configuration"), "constraints"),
                          "rsc_location"));
    EXPECT(ERR_SUCCESS, &c, "'command':'move','group':'group:web','node':'%s'", node);
    cluster_stop(&c);
}

/* Lets the adapter and Pacemaker respond to a change. */
static void respond(struct cluster *c)
{
    requests_state_changed(c->requests);
    while (g_main_context_iteration(NULL, FALSE))
        ;
    cluster_work(c);
}

static void configure(struct cluster *c, const char *scope, const char *xml)
{
    cluster_run(c, (const char *const[]){"cibadmin", "--create", "--scope", scope, "--xml-text",
                                         xml, NULL});
}

/* "app" runs on node2 and prefers it; node2 is closed. */
static void start_closed(struct cluster *c)
{
    cluster_start(c,
                  "<resources><primitive id='app' class='ocf' provider='pacemaker' type='Dummy'/>"
                  "</resources><constraints><rsc_location id='likes' rsc-pattern='app|a.p' "
                  "node='node2' score='100'/></constraints>");
    EXPECT(ERR_SUCCESS, c, "'command':'pause','node':'node2','drain':false");
    cluster_work(c);
    assert_string_equal(cluster_node_of(c, "app"), "node2");
}

/* No adapter runs between the administrator's change and Pacemaker's decision. */
static void a_closed_node_starts_no_later_resource(void **state)
{
    struct cluster c;
    (void)state;
    start_closed(&c);
    configure(&c, "resources",
              "<primitive id='app2' class='ocf' provider='pacemaker' type='Dummy'/>");
    cluster_work(&c);
    assert_string_equal(cluster_node_of(&c, "app2"), "node1");
    cluster_stop(&c);
}

static void a_closed_node_restarts_only_what_it_keeps(void **state)
{
    struct cluster c;
    (void)state;
    start_closed(&c);
    c.after_work = respond;
    EXPECT(ERR_IO_PENDING, &c, "'command':'restart','objects':['app']");
    respond(&c);
    assert_string_equal(cluster_node_of(&c, "app"), "node2");
    EXPECT(ERR_IO_PENDING, &c, "'command':'offline','objects':['app']");
    cluster_work(&c);
    respond(&c);
    EXPECT(ERR_IO_PENDING, &c, "'command':'online','objects':['app']");
    cluster_work(&c);
    assert_string_equal(cluster_node_of(&c, "app"), "node1");
    cluster_stop(&c);
}

static void a_new_member_leaves_its_group_on_a_closed_node(void **state)
{
    struct cluster c;
    char node[16], other[16];
    (void)state;
    start_two(&c, node, other);
    make_member(&c, "db", "data");
    EXPECT(ERR_SUCCESS, &c, "'command':'set','object':'data','parameters':{'fake':'x'}");
    EXPECT(ERR_SUCCESS, &c, "'command':'pause','node':'%s','drain':false", node);
    const unsigned writes = c.writes;
    EXPECT(ERR_SUCCESS, &c, "'command':'change-group','object':'data','group':'group:web'");
    assert_int_equal(c.writes, writes + 1); /* before a second write, the group would leave */
    cluster_work(&c);
    assert_string_equal(cluster_node_of(&c, "site"), node);
    cluster_stop(&c);
}

static void a_pause_works_with_older_releases(void **state)
{
    struct cluster c;
    (void)state;
    start_closed(&c);
    cluster_run(&c, (const char *const[]){"crm_attribute", "--node", "node2", "--name", CIB_CLOSED,
                                          "--delete", NULL});
    configure(&c, "resources",
              "<primitive id='app2' class='ocf' provider='pacemaker' type='Dummy'/>");
    cluster_work(&c);
    assert_string_equal(cluster_node_of(&c, "app2"), "node2");
    respond(&c);
    assert_null(cluster_xml(&c, "clusapi-paused-node2"));

    cluster_run(&c, (const char *const[]){"crm_attribute", "--node", "node3", "--name", CIB_CLOSED,
                                          "--update", "true", NULL});
    configure(
        &c, "constraints",
        "<rsc_location id='clusapi-closed-node3' node='node3' score='-INFINITY'><resource_set "
        "id='old'><resource_ref id='app'/></resource_set></rsc_location>");
    respond(&c);
    assert_non_null(cluster_xml(&c, "clusapi-paused-node3"));
    EXPECT(ERR_SUCCESS, &c, "'command':'resume','node':'node3'");
    assert_null(cluster_xml(&c, "clusapi-paused-node3"));
    assert_null(cluster_xml(&c, "clusapi-closed-node3"));
    cluster_stop(&c);
}

/* Otherwise the node where the device runs could not be fenced. */
static void a_closed_node_still_fences(void **state)
{
    struct cluster c;
    (void)state;
    start_closed(&c);
    configure(&c, "resources", "<primitive id='a.p' class='stonith' type='fence_dummy'/>");
    configure(&c, "resources",
              "<primitive id='a-p' class='ocf' provider='pacemaker' type='Dummy'/>");
    respond(&c);
    assert_string_equal(cluster_node_of(&c, "a.p"), "node2");
    assert_string_not_equal(cluster_node_of(&c, "a-p"), "node2");
    cluster_stop(&c);
}

/* node3 joins after the possible owners were chosen. */
static void a_later_node_is_no_possible_owner(void **state)
{
    struct cluster c;
    (void)state;
    cluster_start(&c,
                  "<resources><primitive id='app' class='ocf' provider='pacemaker' type='Dummy'/>"
                  "</resources><constraints><rsc_location id='likes' rsc='app' node='node3' "
                  "score='100'/></constraints>");
    cluster_edit(&c, "//*[@uname='node3']", "uname", "early");
    EXPECT(ERR_SUCCESS, &c, "'command':'exclude','object':'app','node':'node1'");
    cluster_edit(&c, "//*[@uname='early']", "uname", "node3");
    cluster_work(&c);
    assert_string_equal(cluster_node_of(&c, "app"), "node2");
    EXPECT(ERR_SUCCESS, &c, "'command':'allow','object':'app','node':'node1'");
    cluster_work(&c);
    assert_string_not_equal(cluster_node_of(&c, "app"), "node3");
    EXPECT(ERR_SUCCESS, &c, "'command':'allow','object':'app','node':'node3'");
    cluster_work(&c);
    assert_string_equal(cluster_node_of(&c, "app"), "node3");
    assert_null(cib_next(cluster_xml(&c, "likes"), NULL));

    configure(
        &c, "constraints",
        "<rsc_location id='only'  rsc='app'><rule id='rule' score='-INFINITY'><expression "
        "id='others' attribute='#uname' operation='ne' value='node1'/></rule></rsc_location>");
    EXPECT(ERR_SUCCESS, &c, "'command':'allow','object':'app','node':'node2'");
    cluster_work(&c);
    assert_string_not_equal(cluster_node_of(&c, "app"), "node3");
    cluster_stop(&c);
}

static void a_node_is_drained_to_another(void **state)
{
    struct cluster c;
    char node[16], other[16], third[] = "node?";
    (void)state;
    start_two(&c, node, other);
    third[4] = (char)('1' + '2' + '3' - node[4] - other[4]); /* the number that is left */
    EXPECT(ERR_SUCCESS, &c, "'command':'set','object':'disk','meta':{'maintenance':'true'}");
    EXPECT(ERR_INVALID_STATE, &c, "'command':'pause','node':'%s','drain':true", node);
    EXPECT(ERR_SUCCESS, &c, "'command':'set','object':'disk','meta':{'maintenance':null}");
    EXPECT(ERR_SUCCESS, &c, "'command':'pause','node':'%s','drain':true,'to':'%s'", node, third);
    assert_string_equal(cluster_node_of(&c, "site"), third);
    cluster_work(&c);
    assert_string_equal(cluster_node_of(&c, "site"), third);
    assert_string_equal(cluster_node_of(&c, "group:db"), other);
    assert_null(cib_first(cib_first(cib_first(c.snapshot.tree, "configuration"), "constraints"),
                          "rsc_location"));
    cluster_stop(&c);
}

/* Nothing would leave, or nothing would run. */
static void a_node_is_not_drained_in_vain(void **state)
{
    struct cluster c;
    char node[16];
    (void)state;
    start_site(&c);
    snprintf(node, sizeof(node), "%s", cluster_node_of(&c, "site"));
    cluster_run(&c, (const char *const[]){"crm_attribute", "--name", "maintenance-mode", "--update",
                                          "true", NULL});
    EXPECT(ERR_INVALID_STATE, &c, "'command':'pause','node':'%s'", node);
    assert_non_null(strstr(c.reason, "whole cluster is in maintenance"));
    cluster_run(
        &c, (const char *const[]){"crm_attribute", "--name", "maintenance-mode", "--delete", NULL});
    for (char i = '1'; i <= '3'; i++) {
        const char other[] = {'n', 'o', 'd', 'e', i, '\0'};
        if (strcmp(other, node) != 0)
            EXPECT(ERR_SUCCESS, &c, "'command':'pause','node':'%s'", other);
    }
    EXPECT(ERR_HOST_NODE_NOT_AVAILABLE, &c, "'command':'pause','node':'%s'", node);
    assert_string_equal(cluster_node_of(&c, "site"), node);
    cluster_stop(&c);
}

/* Each node has its own list of nodes, and Pacemaker no longer fences a node that was removed. */
static void a_node_that_is_lost_keeps_others_from_leaving(void **state)
{
    struct cluster c;
    (void)state;
    start_web(&c);
    c.snapshot.external.members = json_pack("{s:b, s:b}", "1", true, "2", true);
    EXPECT(ERR_INVALID_STATE, &c, "'command':'evict','node':'node3'");
    assert_non_null(strstr(c.reason, "not fenced yet"));
    EXPECT(ERR_CLUSTER_NODE_DOWN, &c, "'command':'evict','node':'node2'");
    assert_non_null(strstr(c.reason, "pcs cluster node remove node2 node3"));
    json_decref(c.snapshot.external.members);
    cluster_stop(&c);
}

/* Groups of Pacemaker's own tools beside "web" and "db", and a node that Corosync does not know. */
static void start_mixed(struct cluster *c)
{
    cluster_start(
        c, "<resources><group id='native'>"
           "<primitive id='first' class='ocf' provider='pacemaker' type='Dummy'/>"
           "<primitive id='second' class='ocf' provider='pacemaker' type='Dummy'><operations>"
           "<op id='often' name='monitor' interval='10s'/>"
           "<op id='seldom' name='monitor' interval='10min'/></operations></primitive></group>"
           "<clone id='copies'><primitive id='each' class='ocf' provider='pacemaker' type='Dummy'/>"
           "</clone><primitive id='ruled' class='ocf' provider='pacemaker' type='Dummy'>"
           "<instance_attributes id='night'><rule id='hours' score='0'>"
           "<date_expression id='when' operation='date_spec'><date_spec id='spec' years='2000'/>"
           "</date_expression></rule><nvpair id='night-state' name='state' value='/run/night'/>"
           "</instance_attributes></primitive></resources><constraints/>");
    make_group(c, "web");
    make_member(c, "web", "disk");
    make_member(c, "web", "site");
    make_group(c, "db");
    make_member(c, "db", "data");
    EXPECT(ERR_SUCCESS, c, "'command':'depend','object':'site','on':'disk'");
    cluster_run(c, (const char *const[]){"cibadmin", "--create", "--scope", "nodes", "--xml-text",
                                         "<node id='far' uname='far' type='remote'/>", NULL});
    cluster_run(c, (const char *const[]){
                       "cibadmin", "--modify", "--scope", "status", "--allow-create", "--xml-text",
                       "<node_state id='3'><transient_attributes id='3'><instance_attributes "
                       "id='status-3'><nvpair id='status-3-standby' name='standby' value='on'/>"
                       "</instance_attributes></transient_attributes></node_state>",
                       NULL});
}

#define NEW_RESOURCE "'command':'create-resource','id':'new','name':'new',"

/* A refused request changes nothing, and says what stands in its way. */
static void wrong_requests_are_refused(void **state)
{
    static const struct {
        const char *request;
        uint32_t code;
        const char *reason;
    } cases[] = {
        {NEW_RESOURCE "'group':'group:copies','agent':'ocf:pacemaker:Dummy'", ERR_NOT_SUPPORTED,
         "which holds nothing else"},
        {NEW_RESOURCE "'group':'group:web','agent':'ocf:pacemaker:'", ERR_INVALID_PARAMETER,
         "an agent like"},
        {NEW_RESOURCE "'group':'group:web','agent':'Dummy'", ERR_INVALID_PARAMETER,
         "an agent like"},
        {"'command':'create-group','id':'new','name':''", ERR_INVALID_PARAMETER, "needs an id"},
        {"'command':'create-group','id':'new','name':'','meta':{'a':1}", ERR_INVALID_PARAMETER,
         "needs an id"}, /* the first of two reasons */
        {"'command':'create-group','id':'','name':'new'", ERR_INVALID_PARAMETER, "needs an id"},
        {"'command':'delete','object':'group:web'", ERR_DIR_NOT_EMPTY, "still has resources"},
        {"'command':'delete','object':'group:native'", ERR_DIR_NOT_EMPTY, "still has resources"},
        {"'command':'delete','object':'group:copies'", ERR_NOT_SUPPORTED, "on several nodes"},
        {"'command':'destroy','group':'group:native'", ERR_NOT_SUPPORTED,
         "was not made through ClusPort"},
        {"'command':'rename','object':'disk','name':''", ERR_INVALID_NAME, "name is empty"},
        {"'command':'depend','object':'site','on':'disk'", ERR_DEPENDENCY_ALREADY_EXISTS,
         "site already depends on disk"},
        {"'command':'depend','object':'site','on':'site'", ERR_DEPENDENCY_NOT_ALLOWED, ""},
        {"'command':'depend','object':'site','on':'data'", ERR_DEPENDENCY_NOT_ALLOWED,
         "not in the same group"},
        {"'command':'depend','object':'second','on':'first'", ERR_NOT_SUPPORTED,
         "add native second --after first"},
        {"'command':'undepend','object':'disk','on':'site'", ERR_DEPENDENCY_NOT_FOUND,
         "disk needs site"},
        {"'command':'depend-only','object':'site','on':['data']", ERR_DEPENDENCY_NOT_ALLOWED,
         "data is not in the same group"},
        {"'command':'depend-only','object':'first','on':[]", ERR_NOT_SUPPORTED,
         "not made through ClusPort"},
        {"'command':'change-group','object':'first','group':'group:web'", ERR_NOT_SUPPORTED,
         "native is a group of Pacemaker"},
        {"'command':'change-group','object':'disk','group':'group:native'", ERR_NOT_SUPPORTED,
         "native is a group of Pacemaker"},
        {"'command':'set','object':'group:native','parameters':{'state':'/run/x'}",
         ERR_NOT_SUPPORTED, "set parameters and times of its resources"},
        {"'command':'set','object':'disk','parameters':{'state':1}", ERR_INVALID_PARAMETER,
         "state is not a text"},
        {"'command':'set','object':'second','operations':{'monitor':5000}", ERR_NOT_SUPPORTED,
         "several operations 'monitor'"},
        {"'command':'set','object':'disk','operations':{'start':-1}", ERR_INVALID_PARAMETER,
         "wrong operation or time: start"},
        {"'command':'set','object':'disk','operations':{'start':4294967296}", ERR_INVALID_PARAMETER,
         "wrong operation or time: start"},
        {"'command':'set','object':'disk','operations':{'reload':1000}", ERR_INVALID_PARAMETER,
         "wrong operation or time: reload"},
        {"'command':'resume','node':'node3'", ERR_NOT_SUPPORTED, "until it restarts"},
        {"'command':'evict','node':'far'", ERR_NOT_SUPPORTED, "does not run Corosync"},
        {"'command':'dance'", ERR_INVALID_PARAMETER, "does not know the command 'dance'"},
    };
    struct cluster c;
    (void)state;
    start_mixed(&c);
    const unsigned writes = c.writes;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        uint32_t code = cluster_request(&c, "%s", cases[i].request);
        if (code != cases[i].code || !strstr(c.reason, cases[i].reason) || c.writes != writes)
            fail_msg("%s: answer %u: %s", cases[i].request, code, c.reason);
    }
    cluster_stop(&c);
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
    struct cluster c;
    (void)state;
    start_mixed(&c);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        EXPECT(ERR_SUCCESS, &c, "%s", cases[i].request);
        const xmlNode *n = cluster_xml(&c, cases[i].id);
        const char *value = cases[i].value ? cib_attribute(n, cases[i].attribute) : NULL;
        if (cases[i].value ? !value || strcmp(value, cases[i].value) != 0 : n != NULL)
            fail_msg("%s: %s is %s", cases[i].request, cases[i].id, value ? value : "wrong");
    }
    cluster_stop(&c);
}

/* The library repeats a request for which the memory was short, so it must not hear that when a part is done. */
static void errors_tell_whether_something_was_done(void **state)
{
    static const struct {
        int failure;
        uint32_t first, later; /* the answer when the first write fails, and when the second does */
    } cases[] = {
        {-EACCES, ERR_ACCESS_DENIED, ERR_ACCESS_DENIED},
        {-ENOTCONN, ERR_RPC_S_CALL_FAILED, ERR_RPC_S_CALL_FAILED},
        {-ENOMEM, ERR_NOT_ENOUGH_MEMORY, ERR_RPC_S_CALL_FAILED},
        {-pcmk_err_no_quorum, ERR_CLUSTER_NODE_NOT_READY, ERR_CLUSTER_NODE_NOT_READY},
        {-pcmk_err_schema_validation, ERR_INVALID_PARAMETER, ERR_INVALID_PARAMETER},
        {-EIO, ERR_GEN_FAILURE, ERR_GEN_FAILURE},
    };
    struct cluster c;
    (void)state;
    cluster_start(&c, "<resources/><constraints/>");
    make_group(&c, "web");
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        char name[8];
        snprintf(name, sizeof(name), "r%zu", i);
        make_member(&c, "web", name);
        /* The second write removes the constraint of a new resource. */
        for (unsigned done = 0; done < 2; done++) {
            c.failure = cases[i].failure;
            c.writes_before_failure = done;
            EXPECT(done ? cases[i].later : cases[i].first, &c,
                   "'command':'set','object':'%s','parameters':{'state':'/run/%u'}", name, done);
            assert_string_not_equal(c.reason, "");
        }
    }
    cluster_stop(&c);
}

/* A command `pcs` that keeps its arguments, and ends as the test wants when there is a file "go". */
static void put_pcs(const struct cluster *c, const char *says, int exit_code)
{
    _cleanup_free_ char *path = text_format("%s/pcs", c->folder);
    FILE *f = fopen(path, "we");
    assert_non_null(f);
    fprintf(f,
            "#!/bin/sh\necho \"$*\" >%s/arguments\nuntil [ -e %s/go ]; do sleep 0.1; done\n"
            "echo '%s' >&2\nexit %d\n",
            c->folder, c->folder, says, exit_code);
    assert_int_equal(fchmod(fileno(f), 0700), 0);
    assert_int_equal(fclose(f), 0);
}

static void expect_arguments(const struct cluster *c, const char *expected)
{
    char line[256];
    _cleanup_free_ char *path = text_format("%s/arguments", c->folder);
    FILE *f = fopen(path, "re");
    assert_non_null(f);
    assert_non_null(fgets(line, sizeof(line), f));
    fclose(f);
    line[strcspn(line, "\n")] = '\0';
    assert_string_equal(line, expected);
    assert_int_equal(unlink(path), 0);
}

static void forget_node3(struct cluster *c)
{
    cluster_run(c,
                (const char *const[]){"cibadmin", "--delete", "--xpath", "//node[@id='3']", NULL});
    cluster_run(
        c, (const char *const[]){"cibadmin", "--delete", "--xpath", "//node_state[@id='3']", NULL});
}

static void a_node_is_removed_by_pcs(void **state)
{
    static const char node[] = "//node_state[@id='3']";
    struct cluster c;
    (void)state;
    cluster_start(&c, "<resources/><constraints/>");
    _cleanup_free_ char *before = strdup(getenv("PATH"));
    _cleanup_free_ char *path = text_format("%s:%s", c.folder, before);
    _cleanup_free_ char *pcs = text_format("%s/pcs", c.folder);
    _cleanup_free_ char *go = text_format("%s/go", c.folder);
    setenv("PATH", path, 1);
    put_pcs(&c, "Error: node3 is not authorized", 1);
    requests_handle(c.requests, "{\"request\":17,\"command\":\"evict\",\"node\":\"node3\"}");
    EXPECT(ERR_SHARING_VIOLATION, &c, "'command':'evict','node':'node2'"); /* one at a time */
    c.has_answer = false;
    close(open(go, O_CREAT | O_CLOEXEC, 0600));
    while (!c.has_answer)
        g_main_context_iteration(NULL, TRUE);
    assert_int_equal(c.code, ERR_GEN_FAILURE);
    assert_string_equal(c.reason, "pcs failed: node3 is not authorized");
    expect_arguments(&c, "cluster node remove node3 --request-timeout=300");
    cluster_edit(&c, node, "in_ccm", "false");
    cluster_edit(&c, node, "crmd", "offline");
    cluster_edit(&c, node, "join", "down");
    cluster_edit(&c, node, "expected", "down");
    put_pcs(&c, "Warning: node3 keeps its files", 0);
    c.after_work = forget_node3;
    EXPECT(ERR_CLUSTER_EVICT_WITHOUT_CLEANUP, &c, "'command':'evict','node':'node3'");
    assert_string_equal(c.reason, "node3 keeps its files");
    expect_arguments(&c, "cluster node remove node3 --request-timeout=10 --skip-offline --force");
    setenv("PATH", before, 1);
    assert_int_equal(unlink(pcs), 0);
    assert_int_equal(unlink(go), 0);
    cluster_stop(&c);
}

static void a_pause_moves_nothing_that_others_like_to_run_with(void **state)
{
#define PLAIN(id) "<primitive id='" id "' class='ocf' provider='pacemaker' type='Dummy'/>"
    static const char *const helpers[] = {PLAIN("helper"), "<group id='helper'>" PLAIN("a")
                                                               PLAIN("b") PLAIN("c") "</group>"};
    struct cluster c;
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(helpers); i++) {
        g_autofree char *text = g_strdup_printf(
            "<resources><primitive id='web' class='ocf' provider='pacemaker' type='Dummy'>"
            "<meta_attributes id='m'><nvpair id='s' name='resource-stickiness' value='100'/>"
            "</meta_attributes></primitive>%s</resources><constraints>"
            "<rsc_location id='first' rsc='web' node='node2' score='INFINITY'/>"
            "<rsc_location id='home' rsc='helper' node='node3' score='2000'/>"
            "<rsc_colocation id='likes' rsc='helper' with-rsc='web' score='500'/></constraints>",
            helpers[i]);
        cluster_start(&c, text);
        cluster_edit(&c, "//*[@id='first']", "score", "0");
        EXPECT(ERR_SUCCESS, &c, "'command':'pause','node':'node2','drain':false");
        cluster_work(&c);
        assert_string_equal(cluster_node_of(&c, "web"), "node2");
        EXPECT(ERR_SUCCESS, &c, "'command':'move','group':'group:web','node':'node1'");
        cluster_work(&c);
        assert_string_equal(cluster_node_of(&c, "web"), "node1");
        EXPECT(ERR_SUCCESS, &c, "'command':'resume','node':'node2'");
        CIB_FOREACH (n, cluster_xml(&c, "home")->parent, NULL) {
            assert_false(cib_id_has_prefix(n, "clusapi-paused-"));
        }
        cluster_stop(&c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(members_follow_their_group),
        cmocka_unit_test(a_new_resource_is_not_looked_for),
        cmocka_unit_test(of_alternatives_one_is_enough),
        cmocka_unit_test(a_restart_starts_again_what_it_stopped),
        cmocka_unit_test(what_fails_just_now_starts_when_asked),
        cmocka_unit_test(a_group_starts_that_an_administrator_stopped),
        cmocka_unit_test(a_destroyed_group_stops_and_goes),
        cmocka_unit_test(groups_start_in_order),
        cmocka_unit_test(a_closed_node_takes_no_groups),
        cmocka_unit_test(a_closed_node_starts_no_later_resource),
        cmocka_unit_test(a_closed_node_restarts_only_what_it_keeps),
        cmocka_unit_test(a_new_member_leaves_its_group_on_a_closed_node),
        cmocka_unit_test(a_pause_works_with_older_releases),
        cmocka_unit_test(a_closed_node_still_fences),
        cmocka_unit_test(a_later_node_is_no_possible_owner),
        cmocka_unit_test(a_node_is_drained_to_another),
        cmocka_unit_test(a_node_is_not_drained_in_vain),
        cmocka_unit_test(a_node_that_is_lost_keeps_others_from_leaving),
        cmocka_unit_test(wrong_requests_are_refused),
        cmocka_unit_test(requests_write_what_they_say),
        cmocka_unit_test(errors_tell_whether_something_was_done),
        cmocka_unit_test(a_node_is_removed_by_pcs),
        cmocka_unit_test(a_pause_moves_nothing_that_others_like_to_run_with),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
