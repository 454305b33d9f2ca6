/* SPDX-License-Identifier: MIT */
#include <time.h>

#include "base/buffer.h"
#include "base/text.h"
#include "history.h"
#include "pacemaker-adapter/cib/state.h"
#include "support/test.h"

/* The CIBs in tests/fuzz/seeds/cib, which crm_mon reads the same way. `make check-suite SUITE=cluster` compares more. */

static const struct {
    const char *cib, *name, *state;
} expected_nodes[] = {
    {"nodes", "node1", "online standby"},
    {"nodes", "node2", "online maintenance"},
    {"nodes", "node3", "unclean"},
    {"nodes", "node4", "pending"},
    {"nodes", "node5", ""},
    {"nodes", "node6", "online stopping"},
    {"nodes", "node7", "unclean"},
    {"nodes", "node8", "unclean"},
    {"nodes", "far", "remote online"},
    {"maintenance", "node1", "online"},
    {"maintenance", "node2", "online standby maintenance"},
    {"bundle", "node1", "online"},
    {"bundle", "node2", "online"},
    {"bundle", "mq-0", "guest online"},
    {"bundle", "mq-1", "guest"},
};

static const char *const roles[] = {"stopped", "started", "unpromoted", "promoted"};

static const struct {
    const char *cib, *name, *group, *type, *state, *nodes;
} expected_resources[] = {
    {"group", "address", "web", "ocf:heartbeat:IPaddr2", "started", "node1"},
    {"group", "server", "web", "systemd:nginx", "started", "node1"},
    {"group", "lone", "lone", "ocf:pacemaker:Dummy", "stopped", ""},
    {"promotion", "db@node1", "db-clone", "ocf:pacemaker:Stateful", "promoted", "node1"},
    {"promotion", "db@node2", "db-clone", "ocf:pacemaker:Stateful", "unpromoted", "node2"},
    {"promotion", "numbered:0", "numbered-clone", "ocf:pacemaker:Dummy", "started", "node1"},
    {"promotion", "numbered:1", "numbered-clone", "ocf:pacemaker:Dummy", "started", "node1"},
    {"bundle", "mq-0", "mq", "ocf:heartbeat:rabbitmq-cluster", "started", "mq-0"},
    {"bundle", "mq-1", "mq", "ocf:heartbeat:rabbitmq-cluster", "stopped", ""},
    {"failed", "crashed", "crashed", "ocf:pacemaker:Dummy", "started failed", "node1"},
    {"failed", "recovered", "recovered", "ocf:pacemaker:Dummy", "started", "node1"},
    {"failed", "stuck", "stuck", "ocf:pacemaker:Dummy", "started unmanaged blocked failed",
     "node1"},
    {"failed", "expired", "expired", "ocf:pacemaker:Dummy", "started", "node1"},
    {"failed", "starting", "starting", "ocf:pacemaker:Dummy", "started start", "node1"},
    {"failed", "unstartable", "unstartable", "ocf:pacemaker:Dummy", "stopped", ""},
    {"failed", "elsewhere", "elsewhere", "ocf:pacemaker:Dummy", "stopped", ""},
    {"failed", "removed", "removed", "ocf:pacemaker:Dummy", "started orphan", "node1"},
    {"nodes", "kept", "kept", "ocf:pacemaker:Dummy", "started unmanaged", "node2"},
    {"nodes", "stranded", "stranded", "ocf:pacemaker:Dummy", "started", "node3"},
    {"nodes", "fence", "fence", "stonith:fence_xvm", "stopped", ""},
    {"nodes", "away", "away", "ocf:pacemaker:Dummy", "started", "far"},
    {"maintenance", "service", "service", "ocf:pacemaker:Dummy", "started unmanaged", "node1"},
    {"migration", "moving", "moving", "ocf:pacemaker:Dummy", "started", "node1 node2"},
    {"migration", "moved", "moved", "ocf:pacemaker:Dummy", "started", "node2"},
    {"options", "vm", "vm", "ocf:heartbeat:Xen", "started unmanaged", "node1"},
    {"options", "night", "night", "ocf:pacemaker:Dummy", "started", "node1"},
    {"options", "remote-site", "remote-site", "ocf:pacemaker:Dummy", "started unmanaged blocked",
     "node1"},
};

/* All of them: a group that is not here must not be there. */
static const struct {
    const char *cib, *id;
    enum cib_condition condition;
    const char *owner;
} expected_groups[] = {
    {"group", "web", CIB_ONLINE, "node1"},
    {"group", "lone", CIB_OFFLINE, ""},
    {"promotion", "db-clone", CIB_ONLINE, "node1"},
    {"promotion", "numbered-clone", CIB_ONLINE, "node1"},
    {"bundle", "mq", CIB_PARTIAL_ONLINE, "node1"},
    {"failed", "crashed", CIB_FAILED, "node1"},
    {"failed", "recovered", CIB_ONLINE, "node1"},
    {"failed", "stuck", CIB_FAILED, "node1"},
    {"failed", "expired", CIB_ONLINE, "node1"},
    {"failed", "starting", CIB_PENDING, "node1"},
    {"failed", "unstartable", CIB_FAILED, ""},
    {"failed", "elsewhere", CIB_OFFLINE, ""}, /* it ran on another node since */
    {"failed", "removed", CIB_ONLINE, "node1"},
    {"nodes", "kept", CIB_ONLINE, "node2"},
    {"nodes", "stranded", CIB_PENDING, "node3"},
    {"nodes", "fence", CIB_OFFLINE, ""},
    {"nodes", "away", CIB_ONLINE, "far"},
    {"migration", "moving", CIB_PENDING, "node1"},
    {"migration", "moved", CIB_ONLINE, "node2"},
};

static char *read_file(const char *name)
{
    _cleanup_free_ char *path = text_format(CIB_DIR "/%s.xml", name);
    char *text = NULL;
    size_t size = 0;
    assert_non_null(path);
    FILE *f = fopen(path, "re");
    assert_non_null(f);
    assert_true(getdelim(&text, &size, '\0', f) > 0);
    fclose(f);
    return text;
}

static struct cluster_state *read_cib(const char *name)
{
    _cleanup_free_ char *text = read_file(name);
    struct cluster_state *s = NULL;
    assert_int_equal(cib_state_read(text, strlen(text), NOW, &s), 0);
    return s;
}

static const struct cib_resource *find(const struct cluster_state *s, const char *name)
{
    for (size_t i = 0; i < s->resource_count; i++) {
        if (s->resources[i].part == CIB_PART_RESOURCE && strcmp(s->resources[i].name, name) == 0)
            return &s->resources[i];
    }
    fail_msg("there is no resource %s", name);
    return NULL;
}

static void test_nodes(void **)
{
    for (size_t i = 0; i < ARRAY_SIZE(expected_nodes); i++) {
        _cleanup_(cib_state_destroyp) struct cluster_state *s = read_cib(expected_nodes[i].cib);
        const struct cib_node *n = NULL;
        for (size_t k = 0; k < s->node_count && !n; k++)
            n = strcmp(s->nodes[k].name, expected_nodes[i].name) == 0 ? &s->nodes[k] : NULL;
        assert_non_null(n);
        _cleanup_free_ char *text =
            text_format("%s%s%s%s%s%s%s%s", n->kind == CIB_NODE_REMOTE ? " remote" : "",
                        n->kind == CIB_NODE_GUEST ? " guest" : "", n->online ? " online" : "",
                        n->pending ? " pending" : "", n->stopping ? " stopping" : "",
                        n->standby ? " standby" : "", n->maintenance ? " maintenance" : "",
                        n->unclean ? " unclean" : "");
        assert_non_null(text);
        assert_string_equal(text + (*text == ' '), expected_nodes[i].state);
    }
}

/* Its role, and all that is not usual. */
static char *text_of(const struct cib_resource *r)
{
    char *text = text_format("%s%s%s%s%s%s%s", roles[r->role], r->managed ? "" : " unmanaged",
                             r->blocked ? " blocked" : "", r->orphan ? " orphan" : "",
                             r->failed ? " failed" : "", r->pending_operation ? " " : "",
                             r->pending_operation ? r->pending_operation : "");
    assert_non_null(text);
    return text;
}

static void test_resources(void **)
{
    for (size_t i = 0; i < ARRAY_SIZE(expected_resources); i++) {
        _cleanup_(cib_state_destroyp) struct cluster_state *s = read_cib(expected_resources[i].cib);
        const struct cib_resource *r = find(s, expected_resources[i].name);
        _cleanup_free_ char *text = text_of(r);
        assert_string_equal(text, expected_resources[i].state);
        assert_string_equal(r->group, expected_resources[i].group);
        assert_string_equal(r->type, expected_resources[i].type);
        /* In any order. */
        size_t size = 0;
        for (size_t k = 0; k < r->node_count; k++) {
            assert_non_null(strstr(expected_resources[i].nodes, r->nodes[k]->name));
            size += strlen(r->nodes[k]->name) + (k > 0);
        }
        assert_int_equal(size, strlen(expected_resources[i].nodes));
    }
}

static void test_groups(void **)
{
    size_t i = 0;
    while (i < ARRAY_SIZE(expected_groups)) {
        _cleanup_(cib_state_destroyp) struct cluster_state *s = read_cib(expected_groups[i].cib);
        for (size_t k = 0; k < s->group_count; k++, i++) {
            const struct cib_group *g = &s->groups[k];
            assert_true(i < ARRAY_SIZE(expected_groups));
            assert_string_equal(g->id, expected_groups[i].id);
            assert_int_equal(g->condition, expected_groups[i].condition);
            assert_string_equal(g->owner ? g->owner->name : "", expected_groups[i].owner);
        }
    }
}

/* One node's history of one resource, in the form of history.h, and the state that follows from it. */
struct past {
    const char *history, *on_fail, *timeout; /* "" or of monitor, and of failures */
    bool can_fence;
    const char *state;
};

static const struct past histories[] = {
    {"probe=7", "", "", true, "stopped"},
    {"probe=0", "", "", true, "started"},
    {"probe=5", "", "", true, "stopped"},
    {"probe=7 start=0 monitor=0", "", "", true, "started"},
    {"probe=7 start=0 monitor=7", "", "", true, "started failed"},
    {"probe=7 start=0 monitor=190", "", "", true, "started"},
    {"probe=7 start=0 monitor=7 monitor=0", "", "", true, "started"},
    {"probe=7 start=0 monitor=7 stop=0", "", "", true, "stopped"},
    {"probe=7 start=0 monitor=7 stop=0 start=0", "", "", true, "started"},
    {"probe=7 start=1", "", "", true, "started failed"},
    {"probe=7 start=p", "", "", true, "started start"},
    {"probe=7 start=0 stop=p", "", "", true, "started stop"},
    {"probe=7 start=0 stop=1", "", "", false, "started unmanaged blocked failed"},
    /* The first monitor failed: its own entry stays without a result until the next one. */
    {"probe=7 start=0 monitor=7 stop=p monitor=p", "", "", true, "started failed stop"},
    {"probe=7 start=0 monitor=7 stop=0 start=p monitor=p", "", "", true, "started start"},
    {"probe=7 start=0 monitor=7", "ignore", "", true, "started"},
    {"probe=7 start=0 monitor=7", "block", "", true, "started unmanaged blocked failed"},
    {"probe=7 start=0 monitor=7 stop=0 start=0", "stop", "", true, "started failed"},
    {"probe=7 start=0 monitor=7 stop=0 start=0", "restart", "", true, "started"},
    {"probe=7 start=0 monitor=7@30", "", "60s", true, "started failed"},
    {"probe=7 start=0 monitor=7@90", "", "60s", true, "started"},
    {"probe=7 start=0 monitor=7@90", "block", "60s", true, "started unmanaged blocked failed"},
    {"probe=7 start=0 stop=1@90", "", "60s", false, "started"},
};

static void check_past(const struct past *p, const char *features)
{
    const char *on_fail = p->on_fail, *timeout = p->timeout;
    const char *ago = strchr(p->history, '@');
    _cleanup_free_ char *resources =
        text_format("<primitive id='r' class='ocf' provider='pacemaker' type='Dummy'>"
                    "<meta_attributes id='m'><nvpair id='t' name='failure-timeout' "
                    "value='%s'/></meta_attributes>"
                    "<operations>%s%s%s</operations></primitive>",
                    *timeout ? timeout : "0",
                    *on_fail ? "<op id='o' name='monitor' interval='10s' on-fail='" : "", on_fail,
                    *on_fail ? "'/>" : "");
    _cleanup_free_ char *attributes =
        text_format("fail-count-r#monitor_10000=%d last-failure-r#monitor_10000=%d",
                    strstr(p->history, "monitor=7") != NULL, NOW - (ago ? atoi(ago + 1) : 0));
    const struct sample_cib cib = {.features = features,
                                   .options = p->can_fence ? "stonith-enabled=true"
                                                           : "stonith-enabled=false",
                                   .attributes = attributes,
                                   .resources = resources,
                                   .nodes = {{.r = p->history}}};
    _cleanup_(cib_state_destroyp) struct cluster_state *s = sample_cib_read(&cib);
    _cleanup_free_ char *text = text_of(find(s, "r"));
    if (strcmp(text, p->state) != 0)
        fail_msg("%s %s %s: %s in place of %s", p->history, on_fail, timeout, text, p->state);
}

static void test_histories(void **)
{
    for (size_t i = 0; i < ARRAY_SIZE(histories); i++)
        check_past(&histories[i], "3.16.2");
}

/* The state of a group whose two resources have these histories. */
static enum cib_condition condition_of(const char *first, const char *second)
{
    const struct sample_cib cib = {.resources = GROUP_OF_R_AND_S,
                                   .nodes = {{.r = first, .s = second}}};
    _cleanup_(cib_state_destroyp) struct cluster_state *s = sample_cib_read(&cib);
    assert_int_equal(s->group_count, 1);
    return s->groups[0].condition;
}

/* A start that failed on one node counts, also when another node is read after it. */
static void test_a_failed_start_is_kept(void **)
{
    const struct sample_cib cib = {.nodes = {{.r = "probe=7 start=1 stop=0"}, {.r = "probe=7"}}};
    _cleanup_(cib_state_destroyp) struct cluster_state *s = sample_cib_read(&cib);
    assert_int_equal(find(s, "r")->condition, CIB_FAILED);
}

static void test_a_group_sums_up_its_resources(void **)
{
    static const char online[] = "probe=7 start=0", offline[] = "probe=7",
                      failed[] = "probe=7 start=0 monitor=7", pending[] = "probe=7 start=p";
    static const struct {
        const char *first, *second;
        enum cib_condition condition;
    } pairs[] = {
        {online, online, CIB_ONLINE},         {online, offline, CIB_PARTIAL_ONLINE},
        {online, failed, CIB_PARTIAL_ONLINE}, {online, pending, CIB_PENDING},
        {offline, offline, CIB_OFFLINE},      {offline, failed, CIB_FAILED},
        {offline, pending, CIB_PENDING},      {failed, failed, CIB_FAILED},
        {failed, pending, CIB_PENDING},       {pending, pending, CIB_PENDING},
    };
    for (size_t i = 0; i < ARRAY_SIZE(pairs); i++) {
        assert_int_equal(condition_of(pairs[i].first, pairs[i].second), pairs[i].condition);
        assert_int_equal(condition_of(pairs[i].second, pairs[i].first), pairs[i].condition);
    }
}

/* Pacemaker 2.1.5 keeps a resource blocked after its failure has expired, later ones do not. */
static void test_a_block_expires(void **)
{
    struct past p = {"probe=7 start=0 stop=4@90", "", "60s", false, "started unmanaged blocked"};
    check_past(&p, "3.16.2");
    p.state = "started";
    check_past(&p, "3.17.4");
}

/* A failed stop that names a reason blocks the resource if its node cannot be fenced. */
static void test_who_can_fence(void **)
{
    static const struct {
        const char *options; /* names and values */
        bool has_quorum, has_device, is_blocked;
    } clusters[] = {
        {"", true, false, true},
        {"have-watchdog=true", true, false, false},
        {"have-watchdog=true stonith-watchdog-timeout=0", true, false, false},
        {"have-watchdog=true stonith-watchdog-timeout=10s", true, true, false},
        {"have-watchdog=true stonith-watchdog-timeout=-1", true, true, false},
        {"have-watchdog=true fencing-watchdog-timeout=-1", true, false, false}, /* too new */
        {"have-watchdog=false stonith-watchdog-timeout=10s", true, false, true},
        {"have-watchdog=true", false, false, true},
        {"have-watchdog=true no-quorum-policy=stop", false, false, true},
        {"have-watchdog=true no-quorum-policy=ignore", false, false, false},
    };
    for (size_t i = 0; i < ARRAY_SIZE(clusters); i++) {
        const struct sample_cib cib = {
            .lacks_quorum = !clusters[i].has_quorum,
            .options = clusters[i].options,
            .nodes = {{.r = "probe=7 start=0 stop=4",
                       .is = "in_ccm='false' crmd='offline' join='down' expected='member'"}}};
        _cleanup_(cib_state_destroyp) struct cluster_state *s = sample_cib_read(&cib);
        if (find(s, "r")->blocked != clusters[i].is_blocked ||
            s->has_fence_device != clusters[i].has_device)
            fail_msg("'%s' blocks: %d, is a device: %d", clusters[i].options, find(s, "r")->blocked,
                     s->has_fence_device);
    }
}

/* Only a person can say that the agent is installed by now. */
static void test_a_missing_agent_does_not_expire(void **)
{
    static const char missing[] =
        "<lrm_rsc_op id='r_last_0' operation='start' call-id='5' rc-code='5' "
        "op-status='%d' transition-key='1:1:0:u' last-rc-change='%d'/>";
    for (int status = 0; status <= 7; status += 7) {
        _cleanup_(buffer_fini) struct buffer cib = {0};
        _cleanup_(cib_state_destroyp) struct cluster_state *s = NULL;
        buffer_printf(&cib,
                      "<cib crm_feature_set='3.16.2'><configuration><crm_config/><nodes>"
                      "<node id='1' uname='node1'/></nodes><resources>"
                      "<primitive id='r' class='ocf' provider='pacemaker' type='Dummy'>"
                      "<meta_attributes id='m'><nvpair id='t' name='failure-timeout' value='60s'/>"
                      "</meta_attributes></primitive></resources></configuration><status>"
                      "<node_state id='1' uname='node1' in_ccm='true' crmd='online' join='member' "
                      "expected='member'><lrm id='1'><lrm_resources><lrm_resource id='r'>");
        buffer_printf(&cib, missing, status, NOW - 90);
        buffer_printf(&cib, "</lrm_resource></lrm_resources></lrm></node_state></status></cib>");
        assert_int_equal(cib_state_read((char *)cib.data, cib.size, NOW, &s), 0);
        assert_int_equal(find(s, "r")->failed, status == 7);
    }
}

#define PROMOTABLE "<nvpair id='p' name='promotable' value='true'/>"

/* A database without a primary is not online, unless the configuration asks for none. An instance that cannot start has
 * failed, although crm_mon shows it among the stopped ones. */
static void test_a_clone_sums_up_its_instances(void **)
{
    static const char runs[] = "probe=7 start=0";
    static const struct {
        const char *meta, *second; /* the first instance runs */
        enum cib_condition condition;
        bool lacks_promoted;
        size_t instances;
    } clones[] = {
        {"", runs, CIB_ONLINE, false, 2},
        {"", "probe=7 start=1 stop=0", CIB_PARTIAL_ONLINE, false, 2},
        {"", "probe=7 start=0 stop=0", CIB_ONLINE, false, 1},
        {PROMOTABLE, runs, CIB_PARTIAL_ONLINE, true, 2},
        {PROMOTABLE, "probe=8", CIB_ONLINE, false, 2},
        {PROMOTABLE "<nvpair name='promoted-max' value='0'/>", runs, CIB_ONLINE, false, 2},
        {PROMOTABLE "<nvpair name='target-role' value='Unpromoted'/>", runs, CIB_ONLINE, false, 2},
        {PROMOTABLE "<nvpair name='target-role' value='Started'/>", runs, CIB_PARTIAL_ONLINE, true,
         2},
    };
    for (size_t i = 0; i < ARRAY_SIZE(clones); i++) {
        _cleanup_free_ char *clone = text_format(
            "<clone id='all'><meta_attributes id='m'>%s</meta_attributes>" RESOURCE_R "</clone>",
            clones[i].meta);
        const struct sample_cib cib = {.resources = clone,
                                       .nodes = {{.r = runs}, {.r = clones[i].second}}};
        _cleanup_(cib_state_destroyp) struct cluster_state *s = sample_cib_read(&cib);
        const struct cib_group *g = &s->groups[0];
        if (s->group_count != 1 || g->condition != clones[i].condition ||
            g->lacks_promoted != clones[i].lacks_promoted ||
            s->resource_count != clones[i].instances)
            fail_msg("%s with %s: condition %d, %zu instances", clones[i].second, clones[i].meta,
                     g->condition, s->resource_count);
    }
}

/* Nothing is there that the table does not have. */
static void test_no_others(void **)
{
    static const char *const cibs[] = {"group", "promotion", "bundle",    "failed",
                                       "nodes", "options",   "migration", "maintenance"};
    size_t count = 0;
    for (size_t i = 0; i < ARRAY_SIZE(cibs); i++) {
        _cleanup_(cib_state_destroyp) struct cluster_state *s = read_cib(cibs[i]);
        for (size_t k = 0; k < s->resource_count; k++)
            count += s->resources[k].part == CIB_PART_RESOURCE;
    }
    assert_int_equal(count, ARRAY_SIZE(expected_resources));
}

/* Both nodes have the history of the first. The owner must not change with the second promotion. */
static void test_the_first_promoted_has_the_clone(void **)
{
    static const char begin[] = "<lrm_resource id=\"db", end[] = "</lrm_resource>";
    _cleanup_free_ char *text = read_file("promotion");
    _cleanup_(cib_state_destroyp) struct cluster_state *s = NULL;
    const char *first = strstr(text, begin), *after = strstr(first, end);
    const char *second = strstr(after, begin);
    assert_non_null(second);
    _cleanup_free_ char *both = text_format("%.*s%.*s%s", (int)(second - text), text,
                                            (int)(after - first), first, strstr(second, end));
    assert_int_equal(cib_state_read(both, strlen(both), NOW, &s), 0);
    assert_int_equal(find(s, "db@node1")->role, CIB_PROMOTED);
    assert_int_equal(find(s, "db@node2")->role, CIB_PROMOTED);
    assert_string_equal(s->groups[0].id, "db-clone");
    assert_string_equal(s->groups[0].owner->name, "node1");
}

static void test_parts_of_a_bundle(void **)
{
    static const struct {
        const char *name;
        enum cib_part part;
    } parts[] = {{"mq-podman-0", CIB_PART_CONTAINER},  {"mq-ip-10.0.0.254", CIB_PART_ADDRESS},
                 {"mq-0", CIB_PART_CONNECTION},        {"mq-podman-1", CIB_PART_CONTAINER},
                 {"mq-ip-10.0.1.1", CIB_PART_ADDRESS}, {"mq-1", CIB_PART_CONNECTION}};
    size_t found = 0;
    _cleanup_(cib_state_destroyp) struct cluster_state *s = read_cib("bundle");
    for (size_t i = 0; i < s->resource_count; i++) {
        const struct cib_resource *r = &s->resources[i];
        if (r->part == CIB_PART_RESOURCE)
            continue;
        assert_true(found < ARRAY_SIZE(parts));
        assert_string_equal(r->name, parts[found].name);
        assert_int_equal(r->part, parts[found++].part);
    }
    assert_int_equal(found, ARRAY_SIZE(parts));
}

static void test_a_failure_has_a_reason(void **)
{
    _cleanup_(cib_state_destroyp) struct cluster_state *s = read_cib("failed");
    const struct cib_resource *r = find(s, "crashed");
    assert_string_equal(r->failed_operation, "monitor");
    assert_string_equal(r->failed_reason, "process 17 is gone");
    assert_int_equal(r->failed_result, 7);
    assert_string_equal(find(s, "recovered")->failed_operation, "start");
    assert_null(find(s, "expired")->failed_operation);
}

static void set_zone(const char *zone)
{
    setenv("TZ", zone, 1);
    tzset();
}

/* "night" is not managed from 9 to 17 o'clock. */
static void test_hours_are_local_time(void **)
{
    set_zone("ZONE+8"); /* where it is 14:13 */
    _cleanup_(cib_state_destroyp) struct cluster_state *s = read_cib("options");
    set_zone("UTC0");
    assert_false(find(s, "night")->managed);
}

/* From Pacemaker 3 on, a clone with several instances on a node is globally unique unless it says otherwise. Such
 * instances are shown although they run nowhere. */
static void test_a_numbered_clone_by_default(void **)
{
    static const struct {
        const char *features;
        size_t count;
    } clusters[] = {{"3.19.6", 0}, {"3.20.0", 2}, {"4.0.0", 2}};
    for (size_t i = 0; i < ARRAY_SIZE(clusters); i++) {
        const struct sample_cib cib = {
            .features = clusters[i].features,
            .resources =
                "<clone id='all'><meta_attributes id='m'>"
                "<nvpair name='clone-max' value='2'/><nvpair name='clone-node-max' value='2'/>"
                "</meta_attributes>" RESOURCE_R "</clone>"};
        _cleanup_(cib_state_destroyp) struct cluster_state *s = sample_cib_read(&cib);
        assert_int_equal(s->resource_count, clusters[i].count);
    }
}

static void test_other_texts(void **)
{
    static const char *const texts[] = {
        "",
        "<cib>",
        "<cib/>",
        "<other><configuration/></other>",
        "<!DOCTYPE cib [<!ENTITY e SYSTEM \"/etc/hostname\">]><cib><configuration/>&e;</cib>",
    };
    _cleanup_free_ char *whole = read_file("group");
    struct cluster_state *s = NULL;
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        assert_int_equal(cib_state_read(texts[i], strlen(texts[i]), NOW, &s), -EBADMSG);
    for (size_t size = 0; size < strlen(whole) - 2; size += 97)
        assert_int_equal(cib_state_read(whole, size, NOW, &s), -EBADMSG);
    assert_null(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_nodes),
        cmocka_unit_test(test_resources),
        cmocka_unit_test(test_groups),
        cmocka_unit_test(test_histories),
        cmocka_unit_test(test_a_failed_start_is_kept),
        cmocka_unit_test(test_a_group_sums_up_its_resources),
        cmocka_unit_test(test_a_block_expires),
        cmocka_unit_test(test_who_can_fence),
        cmocka_unit_test(test_a_missing_agent_does_not_expire),
        cmocka_unit_test(test_a_clone_sums_up_its_instances),
        cmocka_unit_test(test_no_others),
        cmocka_unit_test(test_the_first_promoted_has_the_clone),
        cmocka_unit_test(test_parts_of_a_bundle),
        cmocka_unit_test(test_a_failure_has_a_reason),
        cmocka_unit_test(test_hours_are_local_time),
        cmocka_unit_test(test_a_numbered_clone_by_default),
        cmocka_unit_test(test_other_texts),
    };
    set_zone("UTC0");
    return cmocka_run_group_tests(tests, NULL, NULL);
}
