/* SPDX-License-Identifier: MIT */
#include "mirror_fixture.h"
#include "model/forecast.h"
#include "model/shown_state.h"

/* Tests how reports of the Pacemaker adapter become changes of the model. */

#define IDLE(id, name, more) ON(id, name, "g", "Offline", more)

static const char *read_only(const struct fixture *f, const struct object *o, const char *name)
{
    return property_text(f, o, PROPERTIES_COMMON_READ_ONLY, name);
}

static void a_whole_report_makes_everything(void **state)
{
    struct fixture *f = *state;
    show_cluster(f);
    const struct resource *site = model_resource(f->m, "site");
    assert_non_null(site);
    assert_int_equal(site->o.state, RESOURCE_ONLINE);
    assert_string_equal(site->resource_type->o.name, "ocf:heartbeat:nginx");
    assert_string_equal(resource_node(site)->o.name, "n1");
    assert_int_equal(site->providers.count, 1);
    assert_int_equal(model_group(f->m, "web")->o.state, GROUP_ONLINE);
    assert_string_equal(property_find(&model_resource(f->m, "disk")->o.private_, "device")->data,
                        "/dev/sdb");
    forget_log(f);
    show_cluster(f); /* nothing new */
    expect_nothing(f);
    fixture_reload(f);
    model_report_group_states(f->m);
    show_cluster(f); /* a service that was started again sees no difference either */
    expect_nothing(f);
}

static void a_failover_is_told_in_order(void **state)
{
    struct fixture *f = *state;
    show_cluster(f);
    forget_log(f);
    show(f, "{'reason':'failure','nodes':[{'id':'1','name':'n1','state':'Down','detail':'not yet "
            "fenced'}]," GROUP("Pending", "1") ",'resources':[" DISK("OnlinePending", "1") "]}");
    EXPECT(f, "node.state n1 Up>Down failure", "resource.state disk Online>OnlinePending failure",
           "group.state web Online>Pending failure");
    assert_string_equal(model_node(f->m, "n1")->o.detail, "not yet fenced");
    show(f, "{'reason':'failover'," GROUP("Online", "2") ",'resources':[" DISK("Online", "2") "]}");
    EXPECT(f, "resource.state disk OnlinePending>Online failover",
           "node.group-lost n1 ->'g' failover", "group.owner-node web '1'>'2' failover",
           "node.group-gained n2 ->'g' failover", "group.state web Pending>Online failover");
}

#define BOTH_REPORT(of_group, first, second)                                                       \
    "{" GROUP(of_group, "1") ",'resources':[" first "," second "]}"

/* An adapter that was kept waiting reports several operations at once. */
static void one_report_keeps_the_order_of_dependencies(void **state)
{
    struct fixture *f = *state;
    show_cluster(f);
    forget_log(f);
    show(f, BOTH_REPORT("Offline", DISK("Offline", "1"), SITE("Offline", "1")));
    EXPECT(f, "resource.state site Online>Offline engine",
           "resource.state disk Online>Offline engine", "group.state web Online>Offline engine");
    show(f, BOTH_REPORT("Online", SITE("Online", "1"), DISK("Online", "1")));
    EXPECT(f, "resource.state disk Offline>Online engine",
           "resource.state site Offline>Online engine", "group.state web Offline>Online engine");
    show(f, BOTH_REPORT("Failed", SITE("Offline", "1"), DISK("Failed", "1")));
    EXPECT(f, "resource.state disk Online>Failed failure",
           "resource.state site Online>Offline engine", "group.state web Online>Failed failure");
}

/* A report of the disk and its group. */
#define DISK_REPORT(reason, of_group, state, more)                                                 \
    "{'reason':'" reason                                                                           \
    "'," GROUP(of_group, "1") ",'resources':[{'id':'d','name':'disk','group':'g','agent':'ocf:"    \
                              "heartbeat:Filesystem',"                                             \
                              "'parameters':{'device':'/dev/sdb'},'state':'" state "'," more "}]}"
#define FAILED_DISK(state, of_group, seconds)                                                      \
    DISK_REPORT("request", of_group, state,                                                        \
                "'node':'1','failure':'monitor failed','failure_time':" seconds)

static void a_failure_is_told_once(void **state)
{
    struct fixture *f = *state;
    show_cluster(f);
    forget_log(f);
    show(f, FAILED_DISK("OnlinePending", "Pending", "5"));
    EXPECT(f, "resource.state disk Online>OnlinePending failure",
           "group.state web Online>Pending request");
    show(f, FAILED_DISK("Online", "Online", "5"));
    EXPECT(f, "resource.state disk OnlinePending>Online request",
           "group.state web Pending>Online request");
    show(f, FAILED_DISK("OnlinePending", "Pending", "6"));
    EXPECT(f, "resource.state disk Online>OnlinePending failure",
           "group.state web Online>Pending request");
    assert_string_equal(model_resource(f->m, "disk")->failure, "monitor failed");
    show_cluster(f); /* the administrator has cleaned up */
    assert_null(model_resource(f->m, "disk")->failure);
}

#define INSTANCE(state, node, promoted)                                                            \
    "{" GROUP(state, "1") ",'resources':[{'id':'i','name':'db@n1','group':'g','agent':"            \
                          "'ocf:pacemaker:Stateful','instance':true,'state':'" state               \
                          "','node':'" node "','promoted':" promoted "}]}"

static void a_promotion_is_an_event(void **state)
{
    struct fixture *f = *state;
    show(f, "{" NODES "}");
    show(f, INSTANCE("Online", "1", "false"));
    forget_log(f);
    show(f, INSTANCE("Online", "1", "true"));
    EXPECT(f, "resource.role db@n1 'Unpromoted'>'Promoted' engine");
    fixture_reload(f);
    show(f, INSTANCE("Online", "1", "true"));
    expect_nothing(f);
    show(f, INSTANCE("Offline", "", "false"));
    EXPECT(f, "resource.role db@n1 'Promoted'>'Unpromoted' engine",
           "resource.state db@n1 Online>Offline engine", "group.state web Online>Offline engine");
    assert_null(resource_node(model_resource(f->m, "db@n1"))); /* and not its group's owner */
}

static void expect_status(const struct fixture *f, const char *resource, const char *expected)
{
    const struct object *o = &model_resource(f->m, resource)->o;
    assert_string_equal(read_only(f, o, "ResourceSpecificStatus"), expected);
}

#define WANTED_DISK(state)                                                                         \
    "{'id':'d','name':'disk','group':'g','agent':'a:b:c','state':'" state "','wanted':true}"
#define WANTED_SITE                                                                                \
    "{'id':'s','name':'site','group':'g','agent':'a:b:c','state':'Offline','wanted':true,"         \
    "'depends':['d']}"

/* The reason is shown even if Pacemaker reports only "stopped". */
static void what_should_run_says_why_it_does_not(void **state)
{
    struct fixture *f = *state;
    show(f, "{'whole':true," NODES
            "," GROUP("Offline", "1") ",'resources':[" WANTED_DISK("Offline") "," WANTED_SITE "]}");
    expect_status(f, "site", "waits until 'disk' is online");
    expect_status(f, "disk",
                  "the reason is unknown; if it stays offline, 'crm_simulate --live-check "
                  "--show-scores' shows how Pacemaker decides");
    show(f, "{'resources':[" WANTED_DISK("Online") "]}");
    expect_status(f, "disk", "");
    show(f, "{'nodes':[{'id':'1','name':'n1','state':'Paused'},{'id':'2','name':'n2','state':"
            "'Down'}]}");
    expect_status(f, "site", "no node that may run it is up");
    show(f, "{'groups':[{'id':'g','name':'web','state':'Offline','owner':'1','wanted':false}]}");
    expect_status(f, "site", "");
}

static void a_node_in_standby_is_drained(void **state)
{
    struct fixture *f = *state;
    const struct model_command online = {.kind = COMMAND_ONLINE_GROUP, .object_id = "g"};
    const struct model_command online_disk = {.kind = COMMAND_ONLINE_RESOURCE, .object_id = "d"};
    show_cluster(f);
    const struct object *n1 = &model_node(f->m, "n1")->o;
    assert_string_equal(read_only(f, n1, "NodeDrainStatus"), "0");
    show(f, "{'nodes':[{'id':'1','name':'n1','state':'Paused'}]}");
    assert_string_equal(read_only(f, n1, "NodeDrainStatus"), "0");
    assert_int_equal(encode(f, &online, NULL), ERR_SHARING_PAUSED);
    /* It is online, so that starts nothing. */
    assert_int_equal(encode(f, &online_disk, "{'command':'online','objects':['d']}"), 0);
    show(f, "{'nodes':[{'id':'1','name':'n1','state':'Paused','drains_to':''}]}");
    assert_string_equal(read_only(f, n1, "NodeDrainStatus"), "1");
    assert_string_equal(read_only(f, n1, "NodeDrainTarget"), "4294967295");
    assert_int_equal(encode(f, &online, "{'command':'online','objects':['d','s'],'groups':['g']}"),
                     0); /* where it goes to */
    show(f, "{'nodes':[{'id':'1','name':'n1','state':'Paused','drains_to':'2'}]," GROUP(
                "Failed", "1") ",'resources':[" DISK("Failed", "1") "]}");
    assert_string_equal(read_only(f, n1, "NodeDrainStatus"), "3");
    assert_string_equal(read_only(f, n1, "NodeDrainTarget"), "2");
    show(f, "{" GROUP("Online", "2") ",'resources':[" DISK("Online", "2") "]}");
    assert_string_equal(read_only(f, n1, "NodeDrainStatus"), "1"); /* the site is still there */
    show(f, "{'nodes':[{'id':'1','name':'n1','state':'Down','drains_to':'2'}]}");
    assert_string_equal(read_only(f, n1, "NodeDrainStatus"), "3");
    show(f, "{'nodes':[{'id':'1','name':'n1','state':'Paused','drains_to':'2'}]}");
    show(f, "{'resources':[" SITE("Online", "2") "]}");
    assert_string_equal(read_only(f, n1, "NodeDrainStatus"), "2");
    assert_int_equal(last_change(f, 1).kind, CHANGE_NODE_COMMON_PROPERTY);
    show(f, "{'nodes':[{'id':'1','name':'n1','state':'Up'}]}");
    assert_string_equal(read_only(f, n1, "NodeDrainStatus"), "0");
}

static void what_is_gone_goes(void **state)
{
    struct fixture *f = *state;
    show_cluster(f);
    show(f, "{'gone':['d','nobody']}");
    assert_null(model_resource(f->m, "disk"));
    assert_int_equal(model_resource(f->m, "site")->providers.count, 0);
    show(f, "{'whole':true," NODES "}");
    assert_null(model_resource(f->m, "site"));
    assert_null(model_group(f->m, "web"));
    assert_non_null(model_node(f->m, "n2"));
    show(f, "{'gone':['2']}");
    assert_null(model_node(f->m, "n2"));
}

/* Names that differ in their case only, names that change hands, and a resource whose agent changed. */
static void objects_change_names_groups_and_agents(void **state)
{
    struct fixture *f = *state;
    show(f, "{" NODES ",'groups':[{'id':'a','name':'web','state':'Offline'},"
            "{'id':'b','name':'Web','state':'Offline'}]}");
    assert_string_equal(model_group(f->m, "b")->o.name, "Web (b)");
    show(f, "{'groups':[{'id':'a','name':'old','state':'Offline'},"
            "{'id':'b','name':'Web','state':'Offline'}]}");
    assert_string_equal(model_group(f->m, "b")->o.name, "Web");
    show(f, "{'gone':['a'],'groups':[{'id':'c','name':'old','state':'Offline'}]}");
    assert_string_equal(model_group(f->m, "c")->o.name, "old");
    show(f,
         "{'resources':[{'id':'r','name':'r','group':'b','agent':'ocf:x:a','state':'Offline'}]}");
    show(f,
         "{'resources':[{'id':'r','name':'r','group':'c','agent':'ocf:x:a','state':'Offline'}]}");
    assert_string_equal(model_resource(f->m, "r")->group->o.id, "c");
    show(f,
         "{'resources':[{'id':'r','name':'r','group':'c','agent':'ocf:x:b','state':'Offline'}]}");
    assert_string_equal(model_resource(f->m, "r")->resource_type->o.name, "ocf:x:b");
}

/* Reports that say nothing useful change nothing, and lose nothing. */
static void odd_reports_do_no_harm(void **state)
{
    static const char *const reports[] = {
        "{}",
        "{'nodes':3,'groups':{},'resources':[1,null,'x',[]],'gone':[7,null]}",
        "{'resources':[{'id':'n'}]}",
        "{'resources':[{'id':'n','name':'n','group':'nowhere','agent':'ocf:heartbeat:nginx',"
        "'state':'Online'}]}",
        "{'resources':[{'id':'s','name':'site','group':'g','agent':'ocf:heartbeat:nginx',"
        "'state':'Strange','node':'99','depends':['s','d','nobody',5]}]}",
        "{'groups':[{'id':'g','name':'web','state':'','owner':'99'}]}",
    };
    struct fixture *f = *state;
    show_cluster(f);
    forget_log(f);
    for (size_t i = 0; i < ARRAY_SIZE(reports); i++)
        show(f, reports[i]);
    expect_nothing(f);
}

/* Owners and dependencies with "or". A resource goes offline only with its last alternative. */
static void owners_and_choices(void **state)
{
    struct fixture *f = *state;
    show(f, "{" NODES ",'groups':[{'id':'g','name':'web','owner':'1','preferred':['2','1'],"
            "'common':{'GroupType':'102'}}]}");
    show(f, "{'resources':[" DISK("Offline", "") "," ON("c", "cache", "g", "Offline", "") "]}");
    show(f, "{'resources':[" IDLE("s", "site", ",'excluded':['1'],'depends':[['d','c']]") "]}");
    show(f, "{'resources':[" ON("c", "cache", "g", "Online", ",'node':'2'") "]}");
    assert_int_equal(encode(f, COMMAND(.kind = COMMAND_OFFLINE_RESOURCE, .object_id = "d"),
                            "{'command':'offline','objects':['d']}"),
                     0);
    assert_int_equal(encode(f, COMMAND(.kind = COMMAND_OFFLINE_RESOURCE, .object_id = "c"),
                            "{'command':'offline','objects':['c','s']}"),
                     0);
    const struct resource *site = model_resource(f->m, "site");
    const struct group *web = model_group(f->m, "web");
    _cleanup_free_ char *text = dependency_expression(site);
    assert_string_equal(text, "([disk] or [cache])");
    assert_false(resource_may_run_on(site, model_node(f->m, "n1")));
    assert_true(resource_may_run_on(site, model_node(f->m, "n2")));
    assert_memory_equal(property_find(&web->o.common, PREFERRED_OWNERS)->data, "2\0001", 4);
    assert_int_equal(property_find(&web->o.common, "GroupType")->number, 102);
    show(f, "{'groups':[{'id':'g','name':'web','owner':'1','common':{'GroupType':'102'}}],"
            "'resources':[" IDLE("s", "site", ",'depends':['c']") "]}");
    assert_int_equal(site->providers.count, 1);
    assert_true(resource_may_run_on(site, model_node(f->m, "n1")));
    assert_int_equal(property_find(&web->o.common, PREFERRED_OWNERS)->size, 0);
}

static const char disk_type[] =
    "{\"name\":\"Physical "
    "Disk\",\"agent\":\"ocf:heartbeat:Filesystem\",\"class\":\"storage\",\"properties\":["
    "{\"name\":\"Device\",\"format\":\"sz\",\"parameter\":\"device\"},"
    "{\"name\":\"FSType\",\"format\":\"sz\",\"default\":\"ext4\",\"parameter\":\"fstype\"},"
    "{\"name\":\"Size\",\"format\":\"dword\",\"default\":0}]}";

static uint32_t set_private(struct fixture *f, const char *name, const char *text, uint32_t number,
                            const char *expected)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    _cleanup_(buffer_fini) struct buffer list = {0};
    assert_int_equal(
        text ? property_set_text(&t, name, text) : property_set_dword(&t, name, number), 0);
    assert_int_equal(property_list_encode(&t, &list), 0);
    return encode(f,
                  COMMAND(.kind = COMMAND_SET_PRIVATE_PROPERTIES, .object_type = OBJECT_RESOURCE,
                          .object_id = "d", .data = list.data, .size = list.size),
                  expected);
}

/* Pacemaker has no place for them: its reports leave them as they are. */
static void what_is_ours_stays(void **state)
{
    static const char report[] =
        "{'networks':[{'id':'l','name':'link 0','state':'Up'}],'nodes':[{'id':'1','name':'n1',"
        "'state':'Up','settings':{'rack':'3'}}]}";
    struct fixture *f = *state;
    show(f, report);
    STEP(f, 0, RENAME_NETWORK, .object_id = "l", .name = "heartbeat");
    SET(f, 0, SET_COMMON_PROPERTIES, NODE, "1", TEXT_PROPERTY("Description", "left"));
    SET(f, 0, SET_PRIVATE_PROPERTIES, NODE, "1", TEXT_PROPERTY("Description", "left"));
    forget_log(f);
    show(f, report);
    expect_nothing(f);
    assert_non_null(model_network(f->m, "heartbeat"));
    show(f, "{'nodes':[{'id':'1','name':'n1','state':'Up'}]}");
    const struct node *n = model_node(f->m, "n1");
    assert_int_equal(n->o.private_.count, 1);
    assert_string_equal(property_find(&n->o.common, "Description")->data, "left");
}

/* The values in "private" were stored before the type declared their properties. */
static void stored_copies_do_not_hide_parameters(void **state)
{
    static const char type[] = "{\"name\":\"T\",\"agent\":\"ocf:a:b\",\"properties\":["
                               "{\"name\":\"Check\",\"format\":\"sz\",\"parameter\":\"ck\"},"
                               "{\"name\":\"Link\",\"format\":\"sz\",\"parameter\":\"nic\"},"
                               "{\"name\":\"List\",\"format\":\"multi-sz\",\"parameter\":\"l\"}]}";
    struct fixture *f = *state;
    STEP(f, 0, DEFINE_TYPE, DATA(type));
    show(f, "{" NODES "," GROUP("Offline", "1") "}");
    show(f, "{'resources':[{'id':'d','name':'d','group':'g','agent':'ocf:a:b','type':'T',"
            "'state':'Offline','parameters':{'nic':'lo'},'private':{'Check':'3:false',"
            "'Link':'3:eth0','List':'3:a','nic':'3:lo','ck':'3:label'}}]}");
    const struct property_table *shown = &model_resource(f->m, "d")->o.private_;
    assert_null(property_find(shown, "Check"));
    assert_null(property_find(shown, "List"));
    assert_null(property_find(shown, "nic"));
    assert_string_equal(property_find(shown, "Link")->data, "lo");
    assert_string_equal(property_find(shown, "ck")->data, "label");
    assert_int_equal(set_private(f, "Check", "false", 0,
                                 "{'command':'set','object':'d','parameters':{'ck':'false'}}"),
                     0);
}

/* A property of the type is the agent's parameter, and back. */
static void properties_are_translated_both_ways(void **state)
{
    struct fixture *f = *state;
    STEP(f, 0, DEFINE_TYPE, DATA(disk_type));
    show(f, "{" NODES "," GROUP("Offline", "1") "}");
    show(f, "{'resources':[{'id':'d','name':'disk','group':'g','agent':'ocf:heartbeat:Filesystem',"
            "'state':'Offline','parameters':{'fstype':'xfs','device':'/dev/sdb'},"
            "'type':'Physical Disk','private':{'Size':'5','Own':'2:7'},"
            "'common':{'Description':'data','PendingTimeout':'18446744073709551617'}}]}");
    const struct resource *r = model_resource(f->m, "disk");
    assert_string_equal(r->resource_type->o.name, "Physical Disk");
    assert_string_equal(property_find(&r->o.private_, "FSType")->data, "xfs");
    assert_int_equal(property_find(&r->o.private_, "Size")->number, 5);
    assert_int_equal(property_find(&r->o.private_, "Own")->number, 7);
    assert_string_equal(property_find(&r->o.common, "Description")->data, "data");
    assert_null(property_find(&r->o.common, "PendingTimeout")); /* that is no number */
    assert_int_equal(
        set_private(f, "Device", "/dev/sdc", 0,
                    "{'command':'set','object':'d','parameters':{'device':'/dev/sdc'}}"),
        0);
    assert_int_equal(
        set_private(f, "Size", NULL, 6, "{'command':'set','object':'d','private':{'Size':'6'}}"),
        0);
    assert_int_equal(set_private(f, "Device", "/dev/sdb", 0, NULL), 0); /* as it is */
    show(f,
         "{" GROUP("Online", "1") ",'resources':[{'id':'d','name':'disk','group':'g','agent':'ocf:"
                                  "heartbeat:Filesystem',"
                                  "'state':'Online','node':'1','type':'Physical Disk',"
                                  "'maintenance':true}]}");
    assert_true(r->in_maintenance);
    assert_int_equal(encode(f,
                            COMMAND(.kind = COMMAND_SET_MAINTENANCE, .object_id = "d",
                                    .data = "\0\0\0", .size = 4),
                            "{'command':'set','object':'d','maintenance':false}"),
                     0);
}

static bool has_logged(const struct fixture *f, const char *text)
{
    return f->log.size > 0 && memmem(f->log.data, f->log.size, text, strlen(text));
}

#define SWITCHED(reason, wanted)                                                                   \
    "{'reason':'" reason "','groups':[{'id':'g','name':'web','state':'Offline','wanted':" wanted   \
    "}],"                                                                                          \
    "'resources':[" ON("d", "disk", "g", "Offline", ",'wanted':" wanted) "]}"

/* Only a switch by Pacemaker's own tools is an event. */
static void the_wanted_state_follows_the_reports(void **state)
{
    static const struct {
        const char *report, *wanted;
        bool has_events;
    } steps[] = {{SWITCHED("request", "false"), "0", false},
                 {SWITCHED("admin", "true"), "1", true},
                 {SWITCHED("admin", "false"), "0", true},
                 {SWITCHED("engine", "true"), "1", false}};
    struct fixture *f = *state;
    show(f, SWITCHED("admin", "true"));
    assert_false(has_logged(f, "propert"));
    for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
        forget_log(f);
        show(f, steps[i].report);
        assert_int_equal(has_logged(f, " web "), steps[i].has_events);
        assert_int_equal(has_logged(f, " disk "), steps[i].has_events);
        assert_string_equal(
            property_text(f, &model_group(f->m, "g")->o, PROPERTIES_COMMON, "PersistentState"),
            steps[i].wanted);
        assert_string_equal(
            property_text(f, &model_resource(f->m, "d")->o, PROPERTIES_COMMON, "PersistentState"),
            steps[i].wanted);
    }
}

static void the_cluster_and_its_networks_are_shown(void **state)
{
    struct fixture *f = *state;
    show(f, "{" NODES ",'detail':'fencing is off','settings':{'batch-limit':'3'},'networks':["
            "{'id':'l','name':'link','state':'Up','subnet':'10.0.0.0/"
            "24'},{'id':'m','name':'Link','state':'Down'}],"
            "'interfaces':[{'id':'i','name':'n2 - "
            "link','network':'l','node':'2','address':'10.0.0.2','state':'Up'}]}");
    show(f, "{}");
    const struct object *cluster = &model_cluster(f->m)->o;
    const struct netinterface *i = map_get(model_objects(f->m, OBJECT_NETWORK_INTERFACE), "i");
    assert_string_equal(cluster->detail, "fencing is off");
    assert_string_equal(property_find(&cluster->private_, "Pacemaker.batch-limit")->data, "3");
    assert_string_equal(model_network(f->m, "m")->o.name, "Link (m)");
    assert_string_equal(read_only(f, &model_network(f->m, "l")->o, "AddressMask"), "255.255.255.0");
    assert_string_equal(i->node->o.name, "n2");
    assert_string_equal(i->address, "10.0.0.2");
    show(f, "{'detail':'','settings':{},'gone':['m','i']}");
    assert_int_equal(cluster->private_.count, 0);
    assert_null(model_network(f->m, "m"));
    assert_int_equal(map_count(model_objects(f->m, OBJECT_NETWORK_INTERFACE)), 0);
    show(f, "{'whole':true," NODES "}");
    assert_null(model_network(f->m, "l"));
}

/* Reports the resource "x", which is alone in its group. */
static void show_alone(struct fixture *f, const char *name, const char *state, const char *more)
{
    _cleanup_free_ char *report =
        text_format("{'groups':[{'id':'o','name':'own','state':'%s','owner':'1'}],'resources':[" ON(
                        "x", "%s", "o", "%s", ",%s") "]}",
                    state, name, state, more);
    forget_log(f);
    show(f, report);
}

/* Returns the node that the last report's change of a resource's state names. */
static const char *node_of_state_change(const struct fixture *f)
{
    for (size_t at = 0; at < f->changes.size; at += change_size(f->changes.data + at)) {
        struct change c;
        assert_int_equal(change_decode(f->changes.data + at, f->changes.size - at, &c), 0);
        if (c.kind == CHANGE_RESOURCE_STATE)
            return c.node_id;
    }
    return "no change";
}

static void details_of_resources_follow_the_reports(void **state)
{
    char name[202] = "";
    struct fixture *f = *state;
    show_cluster(f);
    const struct resource *disk = model_resource(f->m, "d");
    show_alone(f, "other", "Online",
               "'node':'2','degraded':true,'private':{'Key':'1:AQI=','List':'5:a\\nb','Odd':'0:1','"
               "Text':'2x'}");
    const struct resource *other = model_resource(f->m, "x");
    assert_true(other->degraded && other->verified && !disk->degraded);
    assert_string_equal(node_of_state_change(f), "2");
    assert_memory_equal(property_find(&other->o.private_, "Key")->data, "\1\2", 2);
    assert_int_equal(property_find(&other->o.private_, "List")->size, 4);
    assert_string_equal(property_find(&other->o.private_, "Odd")->data, "0:1");
    assert_string_equal(property_find(&other->o.private_, "Text")->data, "2x");
    show_alone(f, "renamed", "Failed",
               "'restarts':true,'has_remedy':true,'failure':'bad','failure_time':5,"
               "'common':{'Description':'d'}");
    assert_true(has_logged(f, "group.state own Online>Failed failure"));
    assert_string_equal(other->o.name, "renamed");
    assert_true(other->restarts && other->has_remedy);
    assert_string_equal(node_of_state_change(f), "2");
    assert_string_equal(resource_node(other)->o.id, "1");
    assert_int_equal(other->o.private_.count, 0);
    show_alone(f, "renamed", "Failed", "'failure':'worse','failure_time':5");
    assert_string_equal(other->failure, "worse");
    assert_null(property_find(&other->o.common, "Description"));
    show_alone(f, "renamed", "Failed", "'failure':'at no time'");
    assert_string_equal(other->failure, "worse");
    forget_log(f);
    show(f, "{'gone':['x','s','o']}");
    assert_false(has_logged(f, "Failed>Offline"));
    assert_true(has_logged(f, "resource.state site Online>Offline engine"));
    assert_int_equal(disk->dependents.count, 0);
    /* The API allows names of 200 characters. */
    for (size_t length = 200; length <= 201; length++) {
        _cleanup_free_ char *report =
            text_format("{'groups':[{'id':'long','name':'%s'},{'id':'none','name':''}]}",
                        (char *)memset(name, 'x', length));
        show(f, report);
        assert_string_equal(model_group(f->m, "long")->o.name, length == 200 ? name : "long");
        assert_string_equal(model_group(f->m, "none")->o.name, "none");
    }
}

/* Programs see an object before the events that name it, and its last state before it is deleted. */
static void objects_come_and_go_in_order(void **state)
{
    struct fixture *f = *state;
    show(f, "{'whole':true,'reason':'admin'," NODES ","
            "'networks':[{'id':'l','name':'link','state':'Up'}],"
            "'interfaces':[{'id':'i','name':'n2 - link','network':'l','node':'2',"
            "'address':'10.0.0.2','state':'Unreachable'}],"
            "'groups':[{'id':'g','name':'web','state':'Online','owner':'2','wanted':true,"
            "'preferred':['2']}],"
            "'resources':[{'id':'s','name':'site','group':'g','agent':'a:b:c','state':'Online',"
            "'wanted':true,'node':'2','depends':['d'],'excluded':['1']},"
            "{'id':'d','name':'disk','group':'g','agent':'a:b:c','state':'Online','node':'2'}]}");
    EXPECT(f, "node.added n1 ->Up admin", "node.added n2 ->Up admin",
           "network.added link ->Up admin", "netinterface.added n2 - link ->Unreachable admin",
           "group.added web ->9999 admin", "resource-type.added a:b:c ->- admin",
           "resource.added site ->Offline admin", "group.resource-gained web ->'s' admin",
           "resource.added disk ->Offline admin", "group.resource-gained web ->'d' admin",
           "resource.dependencies site ''>'([disk])' admin", "resource.dependents disk >s admin",
           "group.preferred-owners web ->2 admin", "resource.possible-owners site 1,2>2 admin",
           "resource.state disk Offline>Online admin", "resource.state site Offline>Online admin",
           "group.state web Offline>Online admin");
    show(f, "{'whole':true,'reason':'admin','nodes':[{'id':'1','name':'n1','state':'Up'}]}");
    EXPECT(f, "resource.dependencies site '([disk])'>'' admin", "resource.dependents disk s> admin",
           "resource.state site Online>Offline admin", "resource.deleted site Offline>- admin",
           "group.resource-lost web ->'s' admin", "resource.state disk Online>Offline admin",
           "resource.deleted disk Offline>- admin", "group.resource-lost web ->'d' admin",
           "group.deleted web Online>- admin", "netinterface.deleted n2 - link Unreachable>- admin",
           "network.deleted link Up>- admin", "node.deleted n2 Up>- admin");
}

static void all_states_are_understood(void **state)
{
    static const struct {
        enum object_type type;
        const char *list, *id, *more, *names[6];
    } kinds[] = {
        {OBJECT_NODE, "nodes", "1", "", {"Joining", "Paused", "Down", "Up"}},
        {OBJECT_NETWORK, "networks", "l", "", {"Down", "Up"}},
        {OBJECT_NETWORK_INTERFACE,
         "interfaces",
         "i",
         ",'network':'l','node':'1'",
         {"Unreachable", "Up"}},
        {OBJECT_GROUP,
         "groups",
         "g",
         ",'owner':'1'",
         {"Online", "Pending", "PartialOnline", "Failed", "Offline"}},
        {OBJECT_RESOURCE,
         "resources",
         "r",
         ",'group':'g','agent':'a:b:c'",
         {"OnlinePending", "Online", "OfflinePending", "Failed", "Offline"}},
    };
    struct fixture *f = *state;
    for (size_t i = 0; i < ARRAY_SIZE(kinds); i++)
        for (const char *const *name = kinds[i].names; *name; name++) {
            _cleanup_free_ char *report =
                text_format("{'%s':[{'id':'%s','name':'the name','state':'%s','detail':'%s'%s}]}",
                            kinds[i].list, kinds[i].id, *name, *name, kinds[i].more);
            json_auto_t *json = parse(report);
            /* fixture_end() would refuse a group whose state does not follow from its resources. */
            fixture_begin(f, REASON_ENGINE);
            mirror_apply(f->m, json);
            assert_int_equal(model_end(f->m), 0);
            model_output_fini(&f->out);
            const struct object *o = map_get(model_objects(f->m, kinds[i].type), kinds[i].id);
            assert_string_equal(o->name, "the name");
            assert_string_equal(object_state_name(o->type, o->state), *name);
            if (o->type != OBJECT_NETWORK && o->type != OBJECT_NETWORK_INTERFACE)
                assert_string_equal(o->detail, *name);
        }
}

/* Each report has all fields, so a field that is absent is false. */
static void marks_of_a_resource_come_and_go(void **state)
{
    struct fixture *f = *state;
    show(f, "{" NODES "}");
    show_alone(f, "x", "Online",
               "'degraded':true,'maintenance':true,'instance':true,'promoted':true,'node':'2'");
    const struct resource *r = model_resource(f->m, "x");
    assert_true(r->degraded && r->in_maintenance && r->is_instance && r->is_promoted);
    assert_true(has_logged(
        f, "Offline>Online engine\nresource.role x")); /* it runs before it is promoted */
    show_alone(f, "x", "Online", "'node':'1'");
    assert_false(r->degraded || r->in_maintenance || r->is_instance || r->is_promoted);
    show_alone(f, "x", "Failed", "'restarts':true,'failure':'bad','failure_time':1700000000");
    assert_int_equal(r->failure_time_ns, 1700000000 * INT64_C(1000000000));
    show_alone(f, "x", "Failed", "'restarts':false");
    assert_false(r->restarts);
    show_alone(f, "x", "Online", "'node':'1'");
    show_alone(f, "x", "Failed", "'node':'1'");
    EXPECT(f, "resource.state x Online>Failed failure", "group.state own Online>Failed failure");
}

static void resources_swap_names_and_providers(void **state)
{
    struct fixture *f = *state;
    show(f, "{" NODES "," GROUP("Offline", "1") ",'resources':[" IDLE("a", "one", "") "," IDLE(
                "b", "two", "") "," IDLE("c", "three", "") "," IDLE("d", "four", "") "]}");
    show(f, "{'resources':[" IDLE("a", "two", "") "," IDLE("b", "one", "") "," IDLE(
                "e", "ONE", ",'depends':[['gone','a','b'],'a',['c','d']]") "]}");
    _cleanup_free_ char *text = dependency_expression(model_resource(f->m, "e"));
    assert_string_equal(text, "([two] or [one]) and ([three] or [four])");
    assert_string_equal(model_resource(f->m, "e")->o.name, "ONE (e)");
}

#define DISK_AFTER_LOSS(state, node, more)                                                         \
    DISK_REPORT("engine", state, state, "'node':'" node "'" more)
#define SIMULATED(seconds)                                                                         \
    ",'simulated':true,'failure':'told','detail':'a; told; b','failure_time':" seconds

static void a_loss_says_whether_its_resource_is_managed(void **state)
{
    struct fixture *f = *state;
    const struct {
        const char *report;
        const json_t *is_managed;
    } cases[] = {{DISK_AFTER_LOSS("Online", "1", ", 'unmanaged': false"), json_true()},
                 {DISK_AFTER_LOSS("Online", "1", ", 'unmanaged': true"), json_false()}};
    show_cluster(f);
    SET(f, 0, NOTE_LOSSES, NODE, "n1", TEXT_PROPERTY("d", "it is gone"));
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        show(f, cases[i].report);
        fixture_reload(f);
        model_report_group_states(f->m);
        json_auto_t *answer = json_object();
        assert_int_equal(forecast_add_health(f->m, NULL, true, false, answer), 0);
        const json_t *crashed = json_object_get(answer, "crashed");
        assert_ptr_equal(json_object_get(json_array_get(crashed, 0), "managed"),
                         cases[i].is_managed);
    }
}

static void a_loss_is_a_note_and_then_the_reason(void **state)
{
    struct fixture *f = *state;
    show_cluster(f);
    SET(f, 0, NOTE_LOSSES, NODE, "n2", TEXT_PROPERTY("d", "elsewhere"));
    SET(f, ERR_CLUSTER_NODE_NOT_FOUND, NOTE_LOSSES, NODE, "n3", TEXT_PROPERTY("d", "nowhere"));
    STEP(f, ERR_INVALID_PARAMETER, NOTE_LOSSES, .object_id = "n1", DATA("x"));
    assert_null(model_resource(f->m, "disk")->o.detail);
    SET(f, 0, NOTE_LOSSES, NODE, "n1", TEXT_PROPERTY("d", "it is gone"), TEXT_PROPERTY("x", "y"));
    fixture_reload(f); /* another node leads now */
    model_report_group_states(f->m);
    show_cluster(f);
    const struct resource *disk = model_resource(f->m, "disk");
    assert_string_equal(disk->o.detail, "it is gone, and Pacemaker has not checked it yet");

    show(f, DISK_AFTER_LOSS("Failed", "1", SIMULATED("5")));
    assert_string_equal(disk->o.detail, "a; check on n1 failed: it is gone; b");
    SET(f, 0, NOTE_LOSSES, NODE, "n1", TEXT_PROPERTY("d", "late"));
    show(f, DISK_AFTER_LOSS("Online", "1", SIMULATED("5")));
    assert_string_equal(disk->o.detail, "a; check on n1 failed: it is gone; b");
    show(f, DISK_AFTER_LOSS("Online", "1", SIMULATED("6"))); /* a program has asked for it */
    assert_string_equal(disk->failure, "told");

    SET(f, 0, NOTE_LOSSES, NODE, "n1", TEXT_PROPERTY("d", "it is gone"));
    show(f, DISK_AFTER_LOSS("Online", "2", ""));
    assert_null(disk->o.detail);
}

static void a_failed_resource_fails_its_group(void **state)
{
    struct fixture *f = *state;
    show_cluster(f);
    const struct object *group = &model_group(f->m, "web")->o;
    show(f, "{" GROUP("PartialOnline", "1") ",'resources':[" SITE("Failed", "1") "]}");
    assert_int_equal(object_shown_state(group), GROUP_FAILED);
    assert_int_equal(group->state, GROUP_PARTIAL_ONLINE);
    show(f, "{" GROUP("Online", "1") ",'resources':[" SITE("Online", "1") "]}");
    assert_int_equal(last_change(f, 1).old_value.number, GROUP_FAILED);
    assert_int_equal(object_shown_state(group), GROUP_ONLINE);
}

static void an_awaited_resource_is_pending_until_its_result(void **state)
{
    struct fixture *f = *state;
    show_cluster(f);
    const struct object *site = &model_resource(f->m, "site")->o;
    RECORD(f, (model_record_awaited(f->m, site, true), model_show_group_states(f->m)));
    assert_int_equal(last_change(f, 0).new_value.number, RESOURCE_OFFLINE_PENDING);
    assert_int_equal(last_change(f, 1).new_value.number, GROUP_PENDING);
    show(f, "{'resources':[" SITE("Online", "1") "]}");
    assert_int_equal(object_shown_state(site), RESOURCE_OFFLINE_PENDING);
    assert_int_equal(site->state, RESOURCE_ONLINE);
    show(f, "{" GROUP("Offline", "1") ",'resources':[" SITE("Offline", "") "]}");
    assert_int_equal(last_change(f, 0).old_value.number, RESOURCE_OFFLINE_PENDING);
    assert_int_equal(object_shown_state(site), RESOURCE_OFFLINE);
}

static void an_awaited_resource_hides_no_actual_state(void **state)
{
    struct fixture *f = *state;
    show_cluster(f);
    const struct object *site = &model_resource(f->m, "site")->o;
    show(f, "{" GROUP("Pending", "1") ",'resources':[" SITE("OnlinePending", "1") "]}");
    RECORD(f, model_record_awaited(f->m, site, true)); /* it is to stop again */
    assert_int_equal(object_shown_state(site), RESOURCE_ONLINE_PENDING);
    show(f, "{" GROUP("Online", "1") ",'resources':[" SITE("Online", "1") "]}");
    assert_int_equal(last_change(f, 0).new_value.number, RESOURCE_ONLINE);
    assert_int_equal(last_change(f, 1).new_value.number, RESOURCE_OFFLINE_PENDING);
}

static void a_new_node_is_a_state_event(void **state)
{
    struct fixture *f = *state;
    show_cluster(f);
    const struct object *group = &model_group(f->m, "web")->o;
    const uint32_t events = group->state_sequence;
    show(f, "{" GROUP("Online", "2") ",'resources':[" DISK("Online", "2") "]}");
    assert_int_equal(last_change(f, 0).kind, CHANGE_RESOURCE_STATE);
    assert_string_equal(last_change(f, 0).node_id, "2");
    assert_int_equal(group->state_sequence, events + 1);
    show(f, "{" GROUP("Pending", "2") ",'resources':[" SITE("OfflinePending", "1") "]}");
    show(f, "{" GROUP("Pending", "1") "}");
    show(f, "{" GROUP("Offline", "1") ",'resources':[" SITE("Offline", "") "]}");
    assert_int_equal(group->state_sequence, events + 3);
    show(f, "{'gone':['1']}");
    assert_int_equal(group->state_sequence, events + 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        MIRROR_TEST(a_whole_report_makes_everything),
        MIRROR_TEST(a_failover_is_told_in_order),
        MIRROR_TEST(one_report_keeps_the_order_of_dependencies),
        MIRROR_TEST(a_failure_is_told_once),
        MIRROR_TEST(a_failed_resource_fails_its_group),
        MIRROR_TEST(an_awaited_resource_is_pending_until_its_result),
        MIRROR_TEST(an_awaited_resource_hides_no_actual_state),
        MIRROR_TEST(a_new_node_is_a_state_event),
        MIRROR_TEST(a_loss_says_whether_its_resource_is_managed),
        MIRROR_TEST(a_loss_is_a_note_and_then_the_reason),
        MIRROR_TEST(a_promotion_is_an_event),
        MIRROR_TEST(what_should_run_says_why_it_does_not),
        MIRROR_TEST(a_node_in_standby_is_drained),
        MIRROR_TEST(what_is_gone_goes),
        MIRROR_TEST(objects_change_names_groups_and_agents),
        MIRROR_TEST(odd_reports_do_no_harm),
        MIRROR_TEST(owners_and_choices),
        MIRROR_TEST(what_is_ours_stays),
        MIRROR_TEST(stored_copies_do_not_hide_parameters),
        MIRROR_TEST(properties_are_translated_both_ways),
        MIRROR_TEST(the_wanted_state_follows_the_reports),
        MIRROR_TEST(the_cluster_and_its_networks_are_shown),
        MIRROR_TEST(details_of_resources_follow_the_reports),
        MIRROR_TEST(objects_come_and_go_in_order),
        MIRROR_TEST(all_states_are_understood),
        MIRROR_TEST(marks_of_a_resource_come_and_go),
        MIRROR_TEST(resources_swap_names_and_providers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
