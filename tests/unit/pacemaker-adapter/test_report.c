/* SPDX-License-Identifier: MIT */
#include <time.h>

#include "history.h"
#include "pacemaker-adapter/report/report.h"
#include "support/test.h"

/* Tests the reports while a cluster of two nodes changes. The CIB alone says less: a lost node leaves no trace there of
 * what ran on it, and nothing says whether Pacemaker will start again what failed. */

#define NOW 1700000000
#define OFF "off" /* in place of a node's history: it was fenced */

struct fixture {
    struct reported_objects *objects;
    struct external_state external;
    json_t *known; /* "resources/r" and the like → the last that was told */
    json_t *last;  /* the last report, or NULL */
    int64_t now_ms, until;
    int epoch;
    const char *client; /* who made this epoch */
    int64_t now;
    const char *options, *resources, *constraints, *attributes; /* XML; the last is of each node */
    const char *second[2]; /* what each node did with resource "s", if there is one */
    const char *first_is;  /* attributes of node1's <node_state>; NULL: as usual */
};

static int setup(void **state)
{
    static struct fixture f;
    f = (struct fixture){
        .objects = objects_create(),
        .external = {.cluster = (char *)"shop", .fenced = json_object(), .heard = json_object()},
        .known = json_object(),
        .now_ms = 1000,
        .epoch = 1,
        .client = "pacemaker-controld",
        .now = NOW,
        .options = "",
        .resources = "<primitive id='r' class='ocf' provider='pacemaker' type='Dummy'/>",
        .constraints = "",
        .attributes = ""};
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

static void add_node(const struct fixture *f, struct buffer *cib, int number, const char *history)
{
    const char *second = f->second[number - 1];
    bool is_off = strcmp(history, OFF) == 0;
    const char *is = number == 1 && f->first_is ? f->first_is
                     : is_off ? "in_ccm='false' crmd='offline' join='down' expected='down'"
                              : "in_ccm='true' crmd='online' join='member' expected='member'";
    buffer_printf(cib, "<node_state id='%d' uname='node%d' %s><lrm id='%d'><lrm_resources>", number,
                  number, is, number);
    if (!is_off && *history)
        history_append(cib, history, NOW);
    const size_t start = cib->size + strlen("<lrm_resource id='");
    if (!is_off && second) {
        history_append(cib, second, NOW);
        cib->data[start] = 's';
    }
    buffer_printf(
        cib,
        "</lrm_resources></lrm><transient_attributes id='%d'><instance_attributes id='a%d'>%s"
        "</instance_attributes></transient_attributes></node_state>",
        number, number, is_off ? "" : f->attributes);
}

/* The CIB that such histories make, at the time f->now_ms. */
static void show(struct fixture *f, const char *node1, const char *node2)
{
    _cleanup_(buffer_fini) struct buffer cib = {0};
    _cleanup_(cib_state_destroyp) struct cluster_state *s = NULL;
    buffer_printf(&cib,
                  "<cib crm_feature_set='3.16.2' have-quorum='1' admin_epoch='0' epoch='%d' "
                  "update-client='%s' update-origin='node2'><configuration><crm_config>"
                  "<cluster_property_set id='c'>%s</cluster_property_set></crm_config><nodes>"
                  "<node id='1' uname='node1'/><node id='2' uname='node2'/></nodes><resources>"
                  "%s</resources><constraints>%s</constraints></configuration><status>",
                  f->epoch, f->client, f->options, f->resources, f->constraints);
    add_node(f, &cib, 1, node1);
    add_node(f, &cib, 2, node2);
    buffer_printf(&cib, "</status></cib>");
    xmlDoc *doc = xmlReadMemory((char *)cib.data, (int)cib.size, NULL, NULL, XML_PARSE_NONET);
    assert_non_null(doc);
    assert_int_equal(cib_state_create(xmlDocGetRootElement(doc), f->now, &s), 0);
    json_decref(f->last);
    f->last =
        report_state(f->objects, s, xmlDocGetRootElement(doc), &f->external, f->now_ms, &f->until);
    static const char *const lists[] = {"nodes", "resources", "groups"};
    for (size_t i = 0; i < ARRAY_SIZE(lists); i++) {
        const json_t *o;
        size_t k;
        json_array_foreach(json_object_get(f->last, lists[i]), k, o)
        {
            char key[64];
            snprintf(key, sizeof(key), "%s/%s", lists[i],
                     json_string_value(json_object_get(o, "name")));
            json_object_set(f->known, key, (json_t *)o);
        }
    }
    xmlFreeDoc(doc);
}

static const char *told(const struct fixture *f, const char *object, const char *field)
{
    const json_t *value = json_object_get(json_object_get(f->known, object), field);
    assert_non_null(value);
    return json_is_string(value) ? json_string_value(value) : json_is_true(value) ? "yes" : "no";
}

static const char *reason(const struct fixture *f)
{
    assert_non_null(f->last);
    return json_string_value(json_object_get(f->last, "reason"));
}

#define EXPECT(f, object, field, value) assert_string_equal(told(f, object, field), value)

/* An empty beginning matches only an empty string. */
static void expect_beginning(const char *text, const char *beginning)
{
    if (!*beginning || strncmp(text, beginning, strlen(beginning)) != 0)
        assert_string_equal(text, beginning);
}

#define RUNS "probe=7 start=0 monitor=0"
#define RUNS_NOT "probe=7"

static void only_differences_are_told(void **state)
{
    struct fixture *f = *state;
    show(f, RUNS, RUNS_NOT);
    assert_true(json_is_true(json_object_get(f->last, "whole")));
    EXPECT(f, "resources/r", "state", "Online");
    EXPECT(f, "resources/r", "node", "1");
    EXPECT(f, "groups/r", "state", "Online");
    EXPECT(f, "groups/r", "owner", "1");
    show(f, RUNS, RUNS_NOT);
    assert_null(f->last);
    show(f, RUNS " stop=0", RUNS_NOT);
    assert_null(json_object_get(f->last, "whole"));
    assert_null(json_object_get(f->last, "nodes"));
    EXPECT(f, "resources/r", "state", "Offline");
    objects_repeat(f->objects);
    show(f, RUNS " stop=0", RUNS_NOT);
    assert_non_null(json_object_get(f->last, "nodes"));
    assert_non_null(objects_find(f->objects, "1"));
    assert_null(objects_find(f->objects, "")); /* a request that names no node */
}

static void what_is_gone_is_told_once(void **state)
{
    struct fixture *f = *state;
    const char *resources = f->resources;
    show(f, RUNS_NOT, RUNS_NOT);
    f->resources = "";
    show(f, "", "");
    const json_t *gone = json_object_get(f->last, "gone");
    assert_int_equal(json_array_size(gone), 2); /* with its group */
    show(f, "", "");
    assert_null(f->last);
    f->resources = resources;
    show(f, RUNS_NOT, RUNS_NOT);
    assert_non_null(json_object_get(f->last, "resources"));
}

/* Pacemaker's own programs change the configuration too, without an administrator. */
static void a_change_has_its_author(void **state)
{
    static const struct {
        const char *client, *reason;
    } cases[] = {{"cibadmin", "admin"}, {"clusport", "request"}, {"pacemaker-controld", "engine"}};
    struct fixture *f = *state;
    show(f, RUNS, RUNS_NOT);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        f->client = cases[i].client;
        f->epoch++;
        show(f, i % 2 ? RUNS : RUNS " stop=0", RUNS_NOT);
        assert_string_equal(reason(f), cases[i].reason);
        const json_t *actor = json_object_get(f->last, "actor");
        if (strcmp(cases[i].reason, "engine") == 0)
            assert_null(actor);
        else
            assert_string_equal(json_string_value(json_object_get(actor, "program")),
                                cases[i].client);
    }
}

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

/* Corosync knows it first. */
static void a_node_that_left_is_down(void **state)
{
    struct fixture *f = *state;
    f->external.members = json_pack("{s:b, s:b}", "1", 1, "2", 1);
    show(f, RUNS, RUNS_NOT);
    EXPECT(f, "nodes/node1", "state", "Up");
    json_object_del(f->external.members, "1");
    show(f, RUNS, RUNS_NOT);
    EXPECT(f, "nodes/node1", "state", "Down");
    EXPECT(f, "nodes/node2", "state", "Up");
    show(f, "", RUNS_NOT);
    EXPECT(f, "resources/r", "detail", "its node is lost");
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
}

/* crm_resource --cleanup erases the history, and Pacemaker looks again. */
static void an_erased_history_is_no_stop(void **state)
{
    struct fixture *f = *state;
    show(f, RUNS, RUNS_NOT);
    show(f, "", RUNS_NOT);
    EXPECT(f, "resources/r", "state", "Online");
    show(f, "probe=p", RUNS_NOT);
    EXPECT(f, "resources/r", "state", "Online");
    show(f, "probe=0", RUNS_NOT);
    EXPECT(f, "resources/r", "state", "Online");
    show(f, "", RUNS_NOT);
    f->now_ms = f->until;
    show(f, "", RUNS_NOT);
    EXPECT(f, "resources/r", "state", "Offline");
}

/* Pacemaker starts it again soon, or never. */
static void a_failure_is_answered_soon_or_never(void **state)
{
    struct fixture *f = *state;
    show(f, RUNS, RUNS_NOT);
    show(f, "probe=7 start=0 monitor=7", RUNS_NOT);
    EXPECT(f, "resources/r", "state", "Failed");
    EXPECT(f, "resources/r", "restarts", "yes");
    assert_non_null(strstr(told(f, "resources/r", "failure"), "not running"));
    f->now_ms = f->until - 1;
    show(f, "probe=7 start=0 monitor=7", RUNS_NOT);
    EXPECT(f, "resources/r", "restarts", "yes");
    f->now_ms++;
    show(f, "probe=7 start=0 monitor=7", RUNS_NOT);
    EXPECT(f, "resources/r", "restarts", "no");
    show(f, "probe=7 start=0 monitor=7 stop=0 start=0", RUNS_NOT);
    EXPECT(f, "resources/r", "state", "Online");
    show(f, "probe=7 start=0 monitor=7", RUNS_NOT);
    EXPECT(f, "resources/r", "restarts", "yes");
}

/* The agent gave no reason, so the exit code is one. */
static void each_failure_has_a_reason(void **state)
{
    struct fixture *f = *state;
    show(f, RUNS, RUNS_NOT);
    show(f, "probe=7 start=0 monitor=7", RUNS_NOT);
    EXPECT(f, "resources/r", "state", "Failed");
    EXPECT(f, "resources/r", "detail", "monitor on node1 failed: not running (exit code 7)");
    show(f, RUNS_NOT " start=1", RUNS_NOT);
    EXPECT(f, "resources/r", "detail", "start on node1 failed: error (exit code 1)");
}

#define GROUP                                                                                      \
    "<group id='g'><primitive id='r' class='ocf' provider='pacemaker' type='Dummy'/>"              \
    "<primitive id='s' class='ocf' provider='pacemaker' type='Dummy'/></group>"

/* Its other resources wait until the first one runs there. */
static void a_group_has_its_new_owner_at_once(void **state)
{
    struct fixture *f = *state;
    f->resources = GROUP;
    f->second[0] = RUNS;
    f->second[1] = RUNS_NOT;
    show(f, RUNS, RUNS_NOT);
    show(f, OFF, RUNS_NOT);
    EXPECT(f, "groups/g", "owner", "1");
    EXPECT(f, "resources/s", "detail", "its node is lost");
    show(f, OFF, RUNS_NOT " start=p");
    EXPECT(f, "groups/g", "owner", "2");
    EXPECT(f, "groups/g", "state", "Pending");
    EXPECT(f, "resources/s", "state", "OnlinePending");
    EXPECT(f, "resources/s", "node", ""); /* its group's */
    EXPECT(f, "resources/s", "detail", "");
    f->second[1] = RUNS;
    show(f, OFF, RUNS);
    EXPECT(f, "resources/s", "node", "2");
    EXPECT(f, "groups/g", "state", "Online");
}

static void a_dependent_is_pending_while_its_provider_starts(void **state)
{
    static const char *const ends[] = {RUNS, RUNS_NOT " start=1 stop=0"};
    struct fixture *f = *state;
    f->resources = GROUP;
    f->second[0] = f->second[1] = RUNS_NOT;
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
    f->resources = "<primitive id='r' class='ocf' provider='pacemaker' type='Dummy'/>"
                   "<primitive id='s' class='ocf' provider='pacemaker' type='Dummy'/>";
    f->second[0] = RUNS;
    f->second[1] = RUNS_NOT;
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
    EXPECT(f, "nodes/node1", "state", "Up");
    EXPECT(f, "resources/r", "state", "OnlinePending");
    EXPECT(f, "groups/r", "state", "Pending");
    json_object_set_new(f->external.heard, "1", json_true());
    show(f, RUNS, RUNS_NOT);
    EXPECT(f, "resources/r", "state", "Online");
    EXPECT(f, "groups/r", "state", "Online");
}

/* Corosync keeps running. An unmanaged resource also stays online until the node is probed again. */
static void pacemaker_is_stopped_on_a_node(void **state)
{
    struct fixture *f = *state;
    f->resources =
        "<primitive id='r' class='ocf' provider='pacemaker' type='Dummy'><meta_attributes id='m'>"
        "<nvpair id='n' name='maintenance' value='true'/></meta_attributes></primitive>";
    show(f, RUNS, RUNS_NOT);
    f->first_is = "in_ccm='true' crmd='offline' join='down' expected='down'";
    show(f, RUNS, RUNS_NOT);
    EXPECT(f, "nodes/node1", "state", "Down");
    EXPECT(f, "nodes/node1", "detail", "Pacemaker does not run there");
    EXPECT(f, "resources/r", "state", "Online");
    f->first_is = "in_ccm='true' crmd='online' join='pending' expected='member'";
    show(f, "", RUNS_NOT);
    EXPECT(f, "nodes/node1", "state", "Joining");
    EXPECT(f, "resources/r", "state", "Online");
    f->first_is = NULL;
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
    f->first_is = LEAVING;
    show(f, RUNS_NOT, RUNS);
    EXPECT(f, "nodes/node1", "state", "Down");
    assert_string_equal(reason(f), "engine");
    f->first_is = IDLE;
    show(f, RUNS_NOT, RUNS);
    assert_null(f->last);
    f->first_is = JOINING;
    show(f, RUNS_NOT, RUNS);
    EXPECT(f, "nodes/node1", "state", "Joining");
    f->first_is = NULL;
    show(f, RUNS_NOT, RUNS);
    json_object_del(f->external.members, "1");
    show(f, RUNS_NOT, RUNS);
    EXPECT(f, "nodes/node1", "state", "Down");
    assert_string_equal(reason(f), "failover");
}

/* Without fencing, Pacemaker takes all resources of a node that has left for stopped. */
static void an_unmanaged_resource_outlives_pacemaker(void **state)
{
    static const char *const options[] = {
        "<nvpair id='m' name='maintenance-mode' value='true'/>",
        ("<nvpair id='m' name='maintenance-mode' value='true'/>"
         "<nvpair id='s' name='stonith-enabled' value='false'/>")};
    static const char *const steps[] = {IDLE, JOINING};
    struct fixture *f = *state;
    f->resources = "<primitive id='r' class='ocf' provider='pacemaker' type='Dummy'/><clone id='c'>"
                   "<primitive id='s' class='ocf' provider='pacemaker' type='Dummy'/></clone>";
    f->second[0] = RUNS;
    for (size_t i = 0; i < ARRAY_SIZE(options); i++) {
        f->options = options[i];
        f->first_is = NULL;
        show(f, RUNS, RUNS_NOT);
        EXPECT(f, "resources/r", "detail", "unmanaged");
        for (size_t k = 0; k < ARRAY_SIZE(steps); k++) {
            f->first_is = steps[k];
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
    f->first_is = NULL;
    show(f, RUNS_NOT, RUNS_NOT);
    EXPECT(f, "resources/r", "state", "Offline");
}

/* With node-health-strategy its resources leave it, and it looks as good as the others. */
static void a_node_says_that_it_is_unhealthy(void **state)
{
    struct fixture *f = *state;
    f->attributes = "<nvpair id='h' name='#health-cpu' value='green'/>";
    show(f, RUNS, RUNS_NOT);
    EXPECT(f, "nodes/node1", "detail", "");
    f->attributes = "<nvpair id='h' name='#health-cpu' value='red'/>";
    show(f, RUNS, RUNS_NOT);
    EXPECT(f, "nodes/node1", "state", "Up");
    EXPECT(f, "nodes/node1", "detail", "#health-cpu is red");
}

static void what_fails_too_often_everywhere_has_failed(void **state)
{
    static const char failed[] = "probe=7 start=0 monitor=7 stop=0";
    struct fixture *f = *state;
    f->resources =
        "<primitive id='r' class='ocf' provider='pacemaker' type='Dummy'><meta_attributes id='m'>"
        "<nvpair id='t' name='migration-threshold' value='1'/></meta_attributes></primitive>";
    show(f, RUNS, RUNS_NOT);
    f->attributes = "<nvpair id='f' name='fail-count-r#monitor_10000' value='1'/>";
    show(f, failed, failed);
    EXPECT(f, "resources/r", "state", "Failed");
    EXPECT(f, "groups/r", "state", "Failed");
    f->attributes = ""; /* cleaned up */
    show(f, failed, failed);
    EXPECT(f, "resources/r", "state", "Offline");
}

/* Where it may not run it cannot fail either. */
static void a_ban_leaves_only_nodes_where_it_failed(void **state)
{
    struct fixture *f = *state;
    f->resources =
        "<primitive id='r' class='ocf' provider='pacemaker' type='Dummy'><meta_attributes id='m'>"
        "<nvpair id='t' name='migration-threshold' value='2'/></meta_attributes></primitive>";
    f->attributes = "<nvpair id='f' name='fail-count-r#monitor_10000' value='1'/>";
    show(f, RUNS " stop=0", RUNS_NOT);
    EXPECT(f, "resources/r", "state", "Offline");
    f->attributes = "<nvpair id='f' name='fail-count-r#monitor_10000' value='2'/>";
    f->constraints = "<rsc_location id='ban' rsc='r' node='node2' score='-INFINITY'/>";
    show(f, RUNS " stop=0", RUNS_NOT);
    EXPECT(f, "resources/r", "state", "Failed");
}

static size_t excluded(const struct fixture *f)
{
    return json_array_size(json_object_get(json_object_get(f->known, "resources/r"), "excluded"));
}

static const char *constraints(const struct fixture *f)
{
    const json_t *settings = json_object_get(json_object_get(f->known, "resources/r"), "settings");
    return json_string_value(json_object_get(settings, "constraints"));
}

/* Nothing in the CIB changes when its time is over. */
static void a_ban_ends_in_time(void **state)
{
    struct fixture *f = *state;
    f->constraints =
        "<rsc_location id='cli-ban-r-on-node1' rsc='r'><rule id='b' score='-INFINITY' "
        "boolean-op='and'>"
        "<expression id='e' attribute='#uname' operation='eq' value='node1'/>"
        "<date_expression id='d' operation='lt' end='2023-11-14 22:13:30Z'/></rule></rsc_location>";
    show(f, RUNS_NOT, RUNS);
    assert_int_equal(excluded(f), 1);
    assert_string_equal(constraints(f), "not on node1 (-INFINITY)");
    f->now = NOW + 9;
    show(f, RUNS_NOT, RUNS);
    assert_null(f->last);
    f->now = NOW + 10;
    show(f, RUNS_NOT, RUNS);
    assert_int_equal(excluded(f), 0);
    assert_null(constraints(f));
}

/* A role is told apart from the state, and only when the promotion has ended. */
static void a_promotion_is_told_when_it_is_done(void **state)
{
    struct fixture *f = *state;
    f->resources =
        "<clone id='c'><meta_attributes id='m'><nvpair id='p' name='promotable' value='true'/>"
        "</meta_attributes><primitive id='r' class='ocf' provider='pacemaker' "
        "type='Stateful'/></clone>";
    show(f, "probe=8", RUNS);
    EXPECT(f, "resources/r@node1", "promoted", "yes");
    EXPECT(f, "resources/r@node2", "promoted", "no");
    EXPECT(f, "groups/c", "state", "Online");
    show(f, RUNS, RUNS);
    EXPECT(f, "resources/r@node1", "promoted", "no");
    EXPECT(f, "groups/c", "state", "Pending");
    show(f, RUNS, RUNS " promote=p");
    EXPECT(f, "resources/r@node2", "promoted", "no");
    show(f, RUNS, RUNS " promote=0");
    EXPECT(f, "resources/r@node2", "promoted", "yes");
    EXPECT(f, "groups/c", "state", "Online");
    EXPECT(f, "groups/c", "owner", "2");
    show(f, RUNS, RUNS);
    f->now_ms = f->until; /* Pacemaker promotes no instance */
    show(f, RUNS, RUNS);
    EXPECT(f, "groups/c", "state", "PartialOnline");
    show(f, RUNS, RUNS " stop=0");
    EXPECT(f, "resources/r@node2", "state", "Offline");
    EXPECT(f, "resources/r@node2", "node", "");
    EXPECT(f, "resources/r@node2", "instance", "yes");
}

static void the_cluster_says_that_it_is_in_maintenance(void **state)
{
    struct fixture *f = *state;
    f->options = "<nvpair id='o' name='maintenance-mode' value='yes'/>";
    show(f, RUNS, RUNS_NOT);
    const json_t *settings = json_object_get(f->last, "settings");
    assert_string_equal(json_string_value(json_object_get(settings, "maintenance-mode")), "true");
    assert_non_null(
        strstr(json_string_value(json_object_get(f->last, "detail")), "maintenance mode"));
    f->options = "";
    f->epoch++;
    show(f, RUNS, RUNS_NOT);
    assert_null(strstr(json_string_value(json_object_get(f->last, "detail")), "maintenance mode"));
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
    f->resources = resources;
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
    f->attributes = "<nvpair id='n' name='cores' value='16'/>";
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

static void set_on_fail(struct fixture *f, const char *on_fail)
{
    static char resources[256];
    snprintf(resources, sizeof(resources),
             "<primitive id='r' class='ocf' provider='pacemaker' type='Dummy'><operations>"
             "<op id='m' name='monitor' interval='10s' on-fail='%s'/></operations></primitive>",
             on_fail);
    f->resources = resources;
    f->epoch++;
}

#define FAILED RUNS_NOT " start=0 monitor=7"
#define FAILURE "monitor on node1 failed: not running (exit code 7); "

static void on_fail_is_named_as_the_cause(void **state)
{
    static const struct {
        const char *on_fail, *node1, *node2, *state, *detail, *node_state, *node_detail;
    } cases[] = {
        {"stop", FAILED " stop=0", RUNS_NOT, "Failed", FAILURE "on-fail=stop", "Up", ""},
        {"block", FAILED, RUNS_NOT, "Failed", "blocked; " FAILURE "on-fail=block", "Up", ""},
        {"ignore", FAILED, RUNS_NOT, "Online", FAILURE "on-fail=ignore", "Up", ""},
        {"ignore", FAILED " monitor=0", RUNS_NOT, "Online", "", "Up", ""},
        {"standby", FAILED, RUNS_NOT, "Failed", FAILURE "on-fail=standby", "Paused",
         "'r' failed there with on-fail=standby"},
        {"standby", FAILED " stop=0", RUNS, "Online", "", "Paused",
         "'r' failed there with on-fail=standby"},
        {"fence", FAILED, RUNS_NOT, "Failed", FAILURE "on-fail=fence", "Down",
         "not yet fenced; 'r' failed there with on-fail=fence"},
        {"fence", OFF, RUNS, "Online", "", "Down", "'r' failed there with on-fail=fence"},
        {"fence", RUNS_NOT, RUNS, "Online", "", "Up", ""},
    };
    struct fixture *f = *state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        set_on_fail(f, cases[i].on_fail);
        show(f, cases[i].node1, cases[i].node2);
        EXPECT(f, "resources/r", "state", cases[i].state);
        expect_beginning(told(f, "resources/r", "detail"), cases[i].detail);
        EXPECT(f, "nodes/node1", "state", cases[i].node_state);
        expect_beginning(told(f, "nodes/node1", "detail"), cases[i].node_detail);
    }
    set_on_fail(f, "stop");
    show(f, FAILED, RUNS_NOT);
    EXPECT(f, "resources/r", "restarts", "no");
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        CASE(only_differences_are_told),
        CASE(what_is_gone_is_told_once),
        CASE(a_change_has_its_author),
        CASE(what_ran_on_a_lost_node_is_on_its_way),
        CASE(a_node_that_left_is_down),
        CASE(a_fencing_is_told_until_the_node_is_back),
        CASE(an_erased_history_is_no_stop),
        CASE(a_failure_is_answered_soon_or_never),
        CASE(each_failure_has_a_reason),
        CASE(a_group_has_its_new_owner_at_once),
        CASE(a_node_that_is_back_has_to_say_what_runs_there),
        CASE(what_fails_too_often_everywhere_has_failed),
        CASE(a_ban_leaves_only_nodes_where_it_failed),
        CASE(pacemaker_is_stopped_on_a_node),
        CASE(a_node_says_that_it_is_unhealthy),
        CASE(only_the_loss_of_a_node_is_a_failover),
        CASE(an_unmanaged_resource_outlives_pacemaker),
        CASE(a_dependent_is_pending_while_its_provider_starts),
        CASE(a_failover_lasts_while_pacemaker_starts_resources),
        CASE(parameters_are_those_of_the_node),
        CASE(parameters_are_inherited_and_referenced),
        CASE(a_ban_ends_in_time),
        CASE(on_fail_is_named_as_the_cause),
        CASE(a_promotion_is_told_when_it_is_done),
        CASE(the_cluster_says_that_it_is_in_maintenance),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
