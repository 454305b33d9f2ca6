/* SPDX-License-Identifier: MIT */
#include <unistd.h>

#include "preview_fixture.h"

/* Tests what previews say of primaries, and of replicas that are behind. */

static void a_drain_needs_another_instance_to_promote(void **state)
{
    struct cluster *c = *state;
    cluster_start_with(c, CLONE(OPTION("promotable", "true")), "");
    cluster_run(c, "crm_attribute --node node2 --name master-db --update 10");
    cluster_work(c);
    expect_preview(c, DRAIN_2, "demote all/db@node2 node2>!, stop all/db@node2 node2>");
    cluster_run(c, "crm_attribute --node node3 --name master-db --update 5");
    expect_preview(
        c, DRAIN_2,
        "demote all/db@node2 node2>, stop all/db@node2 node2>, promote all/db@node3 >node3");
}

static void a_drain_needs_a_majority_of_the_replicas(void **state)
{
    struct cluster *c = *state;
    cluster_start_with(c, REPLICAS("mssql", "ag"), "");
    cluster_run(c, "crm_attribute --node node2 --name master-db --update 20");
    cluster_run(c, "crm_attribute --node node3 --name master-db --update 10");
    cluster_work(c);
    expect_preview(
        c, DRAIN_2,
        "demote all/db@node2 node2>, stop all/db@node2 node2>, promote all/db@node3 >node3");
    cluster_run(c, "crm_attribute --node node1 --name standby --update on");
    cluster_work(c);
    expect_preview(c, DRAIN_2, "demote all/db@node2 node2>!, stop all/db@node2 node2>");
    expect_preview(c, "'command':'pause','node':'node3','drain':true",
                   "demote all/db@node2 node2>!, stop all/db@node3 node3>");

    /* Galera no longer counts a node that has left cleanly. */
    cluster_start_with(c, REPLICAS("heartbeat", "galera"), BANNED("all", "node1"));
    cluster_set_meta(c, "all", "promoted-max", "2");
    cluster_run(c, "crm_attribute --node node2 --name master-db --update 100");
    cluster_run(c, "crm_attribute --node node3 --name master-db --update 100");
    cluster_work(c);
    expect_preview(c, DRAIN_2, "demote all/db@node2 node2>, stop all/db@node2 node2>");
}

static void no_request_asks_for_old_data(void **state)
{
    struct cluster *c = *state;
    cluster_start_with(c, REPLICAS("linbit", "drbd"), BANNED("all", "node1"));
    cluster_run(c, "crm_attribute --node node2 --name master-db --update 10000");
    cluster_work(c);
    cluster_run(c, "crm_attribute --node node3 --name master-db --update 10");
    expect_preview(c, DRAIN_2, "demote all/db@node2 node2>! [db@node3], stop all/db@node2 node2>");
    cluster_run(c, "crm_attribute --node node3 --name master-db --update 1000");
    expect_preview(
        c, DRAIN_2,
        "demote all/db@node2 node2>, stop all/db@node2 node2>, promote all/db@node3 >node3!");
    cluster_run(c, "crm_attribute --node node3 --name master-db --update 9999");
    expect_preview(
        c, DRAIN_2,
        "demote all/db@node2 node2>, stop all/db@node2 node2>, promote all/db@node3 >node3");
}

/* The primary follows its application to the target, and leaves when the drain has ended. */
static void a_drain_to_a_node_promotes_old_data_on_its_way(void **state)
{
    struct cluster *c = *state;
    cluster_start_with(c, REPLICAS("linbit", "drbd") APP,
                       "<rsc_colocation id='with' rsc='app' with-rsc='all' with-rsc-role='Master' "
                       "score='INFINITY'/>");
    cluster_run(c, "crm_attribute --node node2 --name master-db --update 10000");
    cluster_work(c);
    cluster_run(c, "crm_attribute --node node1 --name master-db --update 9999");
    cluster_run(c, "crm_attribute --node node3 --name master-db --update 1000");
    expect_preview(c, DRAIN_2 ",'to':'node3'",
                   "demote all/db@node2 node2> [db@node3], stop all/db@node2 node2>, "
                   "restart all/db@node3 node3>node3, move app/app node2>node1, "
                   "promote all/db@node3 >node3!, demote all/db@node3 node3>, "
                   "promote all/db@node1 >node1");
    expect_preview(c, DRAIN_2 ",'to':'node1'",
                   "demote all/db@node2 node2> [db@node3], stop all/db@node2 node2>, "
                   "move app/app node2>node1, promote all/db@node1 >node1");
}

#define DRAIN_1 "'command':'pause','node':'node1','drain':true"
#define RESUME_3 "'command':'resume','node':'node3'"
#define SWITCH_TO_1(mark) "demote all/db@node2 node2>" mark ", stop all/db@node2 node2>, "

static void set_score(struct cluster *c, const char *node, const char *score)
{
    cluster_run(c, "crm_attribute --node %s --name master-db --update=%s", node, score);
}

static void put_in_standby(struct cluster *c, const char *node, const char *value)
{
    cluster_run(c, "crm_attribute --node %s --name standby --update %s", node, value);
}

static void any_promotable_replica_that_lags_holds_up_the_primary(void **state)
{
#define MARKED SWITCH_TO_1(" [db@node3]") "promote all/db@node1 >node1"
#define UNMARKED SWITCH_TO_1("") "promote all/db@node1 >node1"
    struct cluster *c = *state;
    cluster_start_with(c, REPLICAS("linbit", "drbd"), "");
    set_score(c, "node2", "10000");
    cluster_work(c);
    set_score(c, "node1", "9999");
    expect_preview(c, DRAIN_2, UNMARKED);
    set_score(c, "node3", "-1");
    expect_preview(c, DRAIN_2, UNMARKED);
    set_score(c, "node3", "1000");
    expect_preview(c, DRAIN_2, MARKED);
    expect_preview(c, "'command':'evict','node':'node2'", MARKED);
    expect_preview(c, DRAIN_1, "stop all/db@node1 node1>");
    expect_preview(c, "'command':'offline','groups':['group:all']",
                   "stop all/db@node1 node1>, demote all/db@node2 node2>, "
                   "stop all/db@node2 node2>, stop all/db@node3 node3>");

    /* A paused node keeps its instance, and Pacemaker can promote that. */
    EXPECT(ERR_SUCCESS, c, "'command':'pause','node':'node3','drain':false");
    expect_preview(c, DRAIN_2, MARKED);
    cluster_create(c, "constraints",
                   "<rsc_location id='far' rsc='all' role='Master' node='node3' "
                   "score='-INFINITY'/>");
    expect_preview(c, DRAIN_2, UNMARKED);
}

static void a_move_demotes_the_primary_that_follows_its_group(void **state)
{
    struct cluster *c = *state;
    cluster_start_with(
        c, DUMMY("app", OPTION("resource-stickiness", "100000")) REPLICAS("linbit", "drbd"),
        LIKES("app", "node2"));
    set_score(c, "node2", "10000");
    cluster_work(c);
    cluster_create(c, "constraints",
                   "<rsc_colocation id='a' rsc='all' rsc-role='Master' with-rsc='app' "
                   "score='INFINITY'/>");
    set_score(c, "node1", "9999");
    set_score(c, "node3", "1000");
    expect_preview(c, "'command':'move','group':'group:app','node':'node1'",
                   "move app/app node2>node1, demote all/db@node2 node2> [db@node3], "
                   "promote all/db@node1 >node1");
}

/* Leaves the primary on node2, a standby on node1, and node3 drained. */
static void start_redis(struct cluster *c)
{
    cluster_start_with(c, REPLICAS("heartbeat", "redis"), "");
    set_score(c, "node2", "1000");
    set_score(c, "node1", "1");
    put_in_standby(c, "node3", "on");
    cluster_work(c);
}

static void a_starting_replica_holds_up_the_primary(void **state)
{
#define START_3 "start all/db@node3 >node3"
    struct cluster *c = *state;
    start_redis(c);
    put_in_standby(c, "node3", "off");
    expect_preview(c, DRAIN_2, MARKED ", " START_3);
    expect_preview(c, DRAIN_1, "stop all/db@node1 node1>, " START_3);
    set_score(c, "node1", "-1");
    expect_preview(c, DRAIN_2, SWITCH_TO_1("! [db@node3]") START_3);

    /* The drain itself starts a replica on a spare node. */
    cluster_set_meta(c, "all", "clone-max", "2");
    expect_preview(c, DRAIN_2, SWITCH_TO_1("! [db@node3]") START_3);
}

static void a_replica_that_awaits_an_attribute_counts_like_a_starting_one(void **state)
{
    struct cluster *c = *state;
    cluster_start_with(c, REPLICAS("linbit", "drbd"),
                       "<rsc_location id='ping' rsc='all'>"
                       "<rule id='r' role='Master' score='-INFINITY' boolean-op='or'>"
                       "<expression id='e1' attribute='pingd' operation='not_defined'/>"
                       "<expression id='e2' attribute='pingd' operation='lt' value='1'/>"
                       "</rule></rsc_location>");
    cluster_run(c, "crm_attribute --node node1 --name pingd --update 1 --lifetime reboot");
    cluster_run(c, "crm_attribute --node node2 --name pingd --update 1 --lifetime reboot");
    set_score(c, "node2", "10000");
    put_in_standby(c, "node3", "on");
    cluster_work(c);
    put_in_standby(c, "node3", "off");
    expect_preview(c, DRAIN_2, SWITCH_TO_1("! [db@node3]") START_3);
    cluster_work(c);
    set_score(c, "node3", "1000");
    expect_preview(c, DRAIN_2, "demote all/db@node2 node2>! [db@node3], stop all/db@node2 node2>");
    set_score(c, "node1", "9999");
    expect_preview(c, DRAIN_2, MARKED);

    set_score(c, "node1", "-1");
    cluster_run(c, "crm_attribute --node node3 --name pingd --update 0 --lifetime reboot");
    expect_preview(c, DRAIN_2, "demote all/db@node2 node2>!, stop all/db@node2 node2>");
}

#define HELPER(id) "<clone id='" id "s'>" DUMMY(id, "") "</clone>"
#define NEEDS(resource, attribute)                                                                 \
    "<rsc_location id='needs' rsc='" resource "'><rule id='r' score='-INFINITY' boolean-op='or'>"  \
    "<expression id='e1' attribute='" attribute "' operation='not_defined'/>"                      \
    "<expression id='e2' attribute='" attribute "' operation='lt' value='1'/>"                     \
    "</rule></rsc_location>"
#define PROMOTES_3(score)                                                                          \
    "<rsc_location id='far' rsc='all' role='Master' node='node3' score='" score "'/>"
#define ON_MOUNT "<rsc_colocation id='on' rsc='all' with-rsc='mounts' score='INFINITY'/>"

/* Leaves the primary on node2 and a current standby on node1. Both have the attribute "ok". */
static void start_pair(struct cluster *c, const char *resources, const char *constraints,
                       const char *lifetime)
{
    cluster_start_with(c, resources, constraints);
    cluster_run(c, "crm_attribute --node node1 --name ok --update 1 --lifetime %s", lifetime);
    cluster_run(c, "crm_attribute --node node2 --name ok --update 1 --lifetime %s", lifetime);
    set_score(c, "node2", "10000");
    set_score(c, "node1", "9999");
    cluster_work(c);
}

static bool is_drain_held_up(struct cluster *c)
{
    EXPECT(ERR_SUCCESS, c, "'command':'preview','seeks_old_data':true,'of':{%s}", DRAIN_2);
    _cleanup_free_ char *actions = json_dumps(c->result, JSON_COMPACT);
    return strstr(actions, "old_data");
}

static void a_stopped_replica_is_a_candidate_only_if_it_awaits_an_attribute(void **state)
{
#define DRBD REPLICAS("linbit", "drbd")
    static const struct {
        const char *resources, *constraints, *lifetime;
        bool is_candidate;
    } cases[] = {
        {DRBD HELPER("ping"), NEEDS("all", "ok"), "reboot", true},
        {DRBD HELPER("ping") HELPER("mount"), NEEDS("mounts", "ok") ON_MOUNT, "reboot", true},
        {DRBD HELPER("ping"), NEEDS("all", "ok") PROMOTES_3("-INFINITY"), "reboot", false},
        {DRBD HELPER("ping"), NEEDS("all", "ok"), "forever", false}, /* it lacks a label */
        {DRBD HELPER("ping"), NEEDS("all", "ok") BANNED("pings", "node3"), "reboot", false},
        {DRBD HELPER("ping"), ON("all", "node3", "-50"), "reboot", false},
        {DRBD HELPER("mount"), ON_MOUNT BANNED("mounts", "node3"), "reboot", false},
        {REPLICAS("acme", "router") HELPER("ping"), NEEDS("all", "ok"), "reboot", false},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        start_pair(*state, cases[i].resources, cases[i].constraints, cases[i].lifetime);
        if (is_drain_held_up(*state) != cases[i].is_candidate)
            fail_msg("case %zu", i);
    }
}

/* Each result is compared with the scheduler's choice when no other standby is left. */
static void a_running_replica_is_judged_by_the_sum_of_its_scores(void **state)
{
#define RULE_FOR_3(id, attributes)                                                                 \
    "<rule id='" id "' " attributes "><expression id='" id "-e' attribute='#uname' "               \
    "operation='eq' value='node3'/></rule>"
    static const struct {
        const char *constraints, *score;
        bool is_promotable;
    } cases[] = {
        {PROMOTES_3("-1000"), "1000", true},
        {PROMOTES_3("-1001"), "1000", false},
        {PROMOTES_3("50"), "-1", true},
        {PROMOTES_3("INFINITY"), "-INFINITY", false},
        {PROMOTES_3("-1001") ON("all", "node3", "50"), "1000", false},
        {"<rsc_location id='far' rsc='all'>" RULE_FOR_3("a", "role='Master' score='-1001'")
             RULE_FOR_3("b", "score='50'") "</rsc_location>",
         "1000", false},
    };
    struct cluster *c = *state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        cluster_start_with(c, REPLICAS("heartbeat", "pgsql"), cases[i].constraints);
        cluster_run(c, "crm_attribute --node node3 --name db-data-status --update DISCONNECT");
        set_score(c, "node2", "10000");
        set_score(c, "node3", cases[i].score);
        cluster_work(c);
        expect_preview(c, DRAIN_2,
                       cases[i].is_promotable
                           ? SWITCH_TO_1("") "promote all/db@node3 >node3!"
                           : "demote all/db@node2 node2>!, stop all/db@node2 node2>");
        set_score(c, "node1", "9999");
        expect_preview(c, DRAIN_2, cases[i].is_promotable ? MARKED : UNMARKED);
    }
}

static void replicas_in_groups_and_bundles_are_candidates(void **state)
{
#define REDIS "<primitive id='db' class='ocf' provider='heartbeat' type='redis'/>"
    static const char *const resources[] = {
        "<clone id='all'>" PROMOTABLE "<group id='pair'>" REDIS "</group></clone>",
        "<bundle id='all'><docker image='redis' replicas='3' promoted-max='1'/>"
        "<network control-port='3121'/>" OPTION("container-attribute-target", "host") REDIS
        "</bundle>",
    };
    struct cluster *c = *state;
    for (size_t i = 0; i < ARRAY_SIZE(resources); i++) {
        cluster_start_with(c, resources[i], "");
        set_score(c, "node2", "1000");
        set_score(c, "node1", "1");
        put_in_standby(c, "node3", "on");
        cluster_work(c);
        assert_false(is_drain_held_up(c));
        put_in_standby(c, "node3", "off");
        assert_true(is_drain_held_up(c));
    }
}

static void any_request_that_demotes_the_primary_is_held_up(void **state)
{
    struct cluster *c = *state;
    cluster_start_with(
        c, DUMMY("app", OPTION("resource-stickiness", "100000")) DRBD,
        LIKES("app", "node2")
            ON("app", "node1", "1") "<rsc_colocation id='a' rsc='all' rsc-role='Master' "
                                    "with-rsc='app' score='INFINITY'/>");
    set_score(c, "node2", "10000");
    set_score(c, "node1", "9999");
    set_score(c, "node3", "1000");
    cluster_work(c);
    expect_preview(c, "'command':'exclude','object':'app','node':'node2'",
                   "move app/app node2>node1!, demote all/db@node2 node2>! [db@node3], "
                   "promote all/db@node1 >node1");
    expect_preview(c, "'command':'offline','objects':['app']",
                   "stop app/app node2>, demote all/db@node2 node2>!");
}

/* Returns a field of the old successor in the last preview, whose first action is a demotion. */
static const char *read_successor(const struct cluster *c, const char *field)
{
    const json_t *demotion = json_array_get(json_object_get(c->result, "actions"), 0);
    return json_text_field(json_object_get(demotion, "old_successor"), field);
}

static void only_a_replica_that_can_catch_up_is_awaited(void **state)
{
    struct cluster *c = *state;
    start_redis(c);
    put_in_standby(c, "node3", "off");
    expect_preview(c, DRAIN_2, MARKED ", " START_3);
    assert_string_equal(read_successor(c, "lagging_node"), "node3");
    assert_string_equal(json_text_field(json_object_get(c->result, "awaited"), "resource"),
                        "db@node3");

    cluster_set_meta(c, "all", "clone-max", "2");
    expect_preview(c, DRAIN_2, MARKED ", " START_3);
    assert_string_equal(read_successor(c, "spare_node"), "node3");
    assert_null(json_object_get(c->result, "awaited"));
    EXPECT(ERR_SUCCESS, c, "'command':'pause','node':'node3','drain':false");
    expect_preview(c, DRAIN_2, UNMARKED);
}

static bool is_promoted_without_peer(const struct cluster *c)
{
    const json_t *action;
    size_t i;
    json_array_foreach (json_object_get(c->result, "actions"), i, action) {
        if (json_is_true(json_object_get(action, "lacks_peer")))
            return true;
    }
    return false;
}

/* While node1 is drained, DRBD's score does not show whether node3 has connected. */
static void a_restarted_replica_of_drbd_is_behind_until_it_is_seen_connected(void **state)
{
    struct cluster *c = *state;
    cluster_start_with(c, DRBD, "");
    set_score(c, "node2", "10000");
    put_in_standby(c, "node1", "on");
    put_in_standby(c, "node3", "on");
    cluster_work(c);
    set_score(c, "node3", "1000");
    put_in_standby(c, "node3", "off");
    cluster_work(c);
    assert_true(is_drain_held_up(c));
    assert_true(is_promoted_without_peer(c));
    put_in_standby(c, "node1", "off");
    cluster_work(c);
    assert_true(is_drain_held_up(c));
    assert_false(is_promoted_without_peer(c));
    put_in_standby(c, "node1", "on");
    cluster_work(c);
    set_score(c, "node3", "9999");
    set_score(c, "node3", "1000");
    assert_false(is_drain_held_up(c));
}

static void a_score_that_follows_the_start_does_not_end_the_lag(void **state)
{
    struct cluster *c = *state;
    cluster_start_with(c, DRBD, "");
    set_score(c, "node2", "10000");
    put_in_standby(c, "node1", "on");
    put_in_standby(c, "node3", "on");
    cluster_work(c);
    put_in_standby(c, "node3", "off");
    cluster_work(c);
    set_score(c, "node3", "1000");
    assert_true(is_drain_held_up(c));
}

/* Without a score, -1 plus the constraint outweighs the primary, which is demoted first. */
static void a_resume_does_not_replace_the_primary_by_a_preferred_replica(void **state)
{
    struct cluster *c = *state;
    start_redis(c);
    cluster_create(c, "constraints", PROMOTES_3("2000"));
    expect_preview(c, RESUME_3,
                   "demote all/db@node2 node2>! [db@node3], " START_3
                   ", promote all/db@node3 >node3!");
    assert_null(json_object_get(c->result, "awaited"));
}

static void a_resume_does_not_overtake_a_switchover(void **state)
{
    struct cluster *c = *state;
    start_redis(c);
    put_in_standby(c, "node2", "on");
    expect_preview(c, RESUME_3 "},'replicas':{'db':{'primary':'node2','behind':{'node3':true}}",
                   SWITCH_TO_1("") "promote all/db@node1 >node1, " START_3 "! [node2]");
}

static void a_replica_that_was_behind_does_not_start_without_the_last_primary(void **state)
{
#define RECORD(behind) "},'replicas':{'db':{'primary':'node2','behind':{" behind "}}"
#define GUARD "},'seeks_old_data':true,'unused':{"
    struct cluster *c = *state;
    start_redis(c);
    expect_preview(c, RESUME_3 RECORD("'node3':true"), START_3);
    put_in_standby(c, "node1", "on");
    put_in_standby(c, "node2", "on");
    cluster_work(c);
    expect_preview(c, RESUME_3 RECORD("'node3':true"), START_3 "! [node2]");
    expect_preview(c, RESUME_3 GUARD RECORD("'node3':true"), START_3 "! [node2]");
    expect_preview(c, RESUME_3 RECORD("'node1':true"), START_3);
    expect_preview(c, RESUME_3 GUARD RECORD(""), START_3);

    cluster_set_meta(c, "all", "target-role", "Stopped");
    expect_preview(c, RESUME_3 RECORD("'node3':true"), "");
    cluster_set_meta(c, "all", "target-role", "Started");
    put_in_standby(c, "node2", "off");
    expect_preview(c, RESUME_3 RECORD("'node3':true"),
                   "start all/db@node2 >node2, promote all/db@node2 >node2, " START_3);
}

static void a_lost_primary_does_not_run_while_it_awaits_its_fencing(void **state)
{
    struct cluster *c = *state;
    start_redis(c);
    put_in_standby(c, "node1", "on");
    cluster_work(c);
    cluster_create(c, "resources", POWER);
    cluster_run(c, "crm_attribute --name stonith-enabled --update true");
    cluster_edit(c, "//node_state[@uname='node2']", "in_ccm", "false");
    cluster_edit(c, "//node_state[@uname='node2']", "crmd", "offline");
    cluster_edit(c, "//node_state[@uname='node2']", "expected", "member");
    expect_preview(c, RESUME_3 GUARD RECORD("'node3':true"),
                   "demote all/db@node2 node2>, stop all/db@node2 node2>, " START_3 "! [node2]");
}

static void guard_waits_for_the_scheduler_only_beside_old_data(void **state)
{
    struct cluster *c = *state;
    cluster_start_with(c, REPLICAS("linbit", "drbd"), "");
    cluster_run(c, "crm_attribute --node node2 --name master-db --update 10000");
    cluster_work(c);
    cluster_run(c, "crm_attribute --node node1 --name master-db --update 9999");
    cluster_run(c, "crm_attribute --node node3 --name master-db --update 9999");
    EXPECT(ERR_SUCCESS, c, "'command':'preview','seeks_old_data':true,'of':{%s}", DRAIN_2);
    assert_int_equal(json_array_size(json_object_get(c->result, "actions")), 0);
    cluster_run(c, "crm_attribute --node node3 --name master-db --update 1000");
    EXPECT(ERR_SUCCESS, c, "'command':'preview','seeks_old_data':true,'of':{%s}", DRAIN_2);
    assert_int_equal(json_array_size(json_object_get(c->result, "actions")), 3);
}

/* Asks as the service's guard does, while a script stands in for the scheduler. */
static uint32_t ask_guard_with_scheduler(struct cluster *c, const char *script, const char *request)
{
    g_autofree char *path = g_strdup(getenv("PATH"));
    g_autofree char *program = g_build_filename(c->folder, "crm_simulate", NULL);
    g_autofree char *text = g_strconcat("#!/bin/sh\n", script, NULL);
    assert_true(g_file_set_contents_full(program, text, -1, 0, 0755, NULL));
    setenv("PATH", c->folder, 1);
    const uint32_t code =
        cluster_request(c, "'command':'preview','seeks_old_data':true,'of':{%s}", request);
    setenv("PATH", path, 1);
    assert_int_equal(unlink(program), 0);
    return code;
}

/* Pacemaker spreads the resources that have no stickiness, so the move displaces "far". */
static void guard_sees_a_primary_follow_what_an_untied_group_displaces(void **state)
{
#define RANKED(id, priority, stickiness)                                                           \
    DUMMY(id, "<meta_attributes id='" id "-m'><nvpair id='" id                                     \
              "-p' name='priority' value='" priority "'/><nvpair id='" id                          \
              "-s' name='resource-stickiness' value='" stickiness "'/></meta_attributes>")
#define NOT_ON_1 BANNED("all", "node1") BANNED("far", "node1") BANNED("ip", "node1")
    static const char *const constraints[] = {
        NOT_ON_1
        "<rsc_colocation id='a' rsc='all' rsc-role='Master' with-rsc='far' score='INFINITY'/>",
        NOT_ON_1
        "<rsc_colocation id='a' rsc='ip' with-rsc='all' with-rsc-role='Master' score='INFINITY'/>"
        "<rsc_colocation id='b' rsc='ip' with-rsc='far' score='INFINITY'/>",
    };
    struct cluster *c = *state;
    for (size_t i = 0; i < ARRAY_SIZE(constraints); i++) {
        cluster_start_with(c,
                           RANKED("app", "10", "100") RANKED("far", "5", "0") RANKED("ip", "5", "0")
                               REPLICAS("linbit", "drbd"),
                           constraints[i]);
        cluster_run(c, "crm_attribute --node node2 --name master-db --update 10000");
        cluster_work(c);
        cluster_run(c, "crm_attribute --node node3 --name master-db --update 1000");
        EXPECT(ERR_SUCCESS, c, "'command':'preview','seeks_old_data':true,'of':{%s}",
               "'command':'move','group':'group:app','node':'node2'");
        const json_t *actions = json_object_get(c->result, "actions");
        assert_non_null(
            json_object_get(json_array_get(actions, json_array_size(actions) - 1), "old_data"));
    }
}

static void guard_does_not_wait_again_for_a_scheduler_that_has_hung(void **state)
{
    struct cluster *c = *state;
    cluster_start_with(c, REPLICAS("linbit", "drbd"), "");
    cluster_run(c, "crm_attribute --node node2 --name master-db --update 10000");
    cluster_work(c);
    cluster_run(c, "crm_attribute --node node3 --name master-db --update 1000");
    assert_int_equal(ask_guard_with_scheduler(c, "exit 1", DRAIN_2), ERR_CAN_NOT_COMPLETE);
    EXPECT(ERR_SUCCESS, c, "'command':'preview','seeks_old_data':true,'of':{%s}", DRAIN_2);

    adapter_set_clock(g_get_real_time() / 1000);
    assert_int_equal(ask_guard_with_scheduler(c, "kill -KILL $$", DRAIN_2), ERR_CAN_NOT_COMPLETE);
    EXPECT(ERR_CAN_NOT_COMPLETE, c, "'command':'preview','seeks_old_data':true,'of':{%s}", DRAIN_2);
    EXPECT(ERR_SUCCESS, c, "'command':'preview','of':{%s}", DRAIN_2);
    adapter_set_clock(adapter_now_ms() + 10000);
    EXPECT(ERR_SUCCESS, c, "'command':'preview','seeks_old_data':true,'of':{%s}", DRAIN_2);
    adapter_set_clock(0);
}

/* Leaves node1 drained and no primary. node2 is about to be promoted, and node3 lags. */
static void begin_switchover(struct cluster *c, bool has_primary_failed)
{
    cluster_start_with(c, REPLICAS("linbit", "drbd"), "");
    cluster_run(c, "crm_attribute --node node1 --name master-db --update 10000");
    cluster_work(c);
    cluster_run(c, "crm_attribute --node node2 --name master-db --update 9999");
    cluster_run(c, "crm_attribute --node node3 --name master-db --update 1000");
    if (has_primary_failed)
        cluster_edit(c, "//node_state[@uname='node1']//lrm_rsc_op", "rc-code", "9");
    cluster_run(c, "crm_attribute --node node1 --name standby --update on");
    cluster_set_meta(c, "all", "promoted-max", "0");
    cluster_work(c);
    cluster_set_meta(c, "all", "promoted-max", "1");
}

static void a_drain_during_a_switchover_does_not_ask_for_old_data(void **state)
{
    struct cluster *c = *state;
    begin_switchover(c, false);
    expect_preview(c, DRAIN_2, "stop all/db@node2 node2>, promote all/db@node3 >node3!");
    EXPECT(ERR_SUCCESS, c, "'command':'preview','seeks_old_data':true,'of':{%s}", DRAIN_2);
    assert_int_equal(json_array_size(json_object_get(c->result, "actions")), 2);
    expect_preview(c, "'command':'pause','node':'node3','drain':true",
                   "stop all/db@node3 node3>, promote all/db@node2 >node2");
}

/* While a peer is down, DRBD gives a good standby the score of a disconnected one. */
static void a_drain_does_not_hide_a_known_lag(void **state)
{
#define SWITCH_TO_3                                                                                \
    "demote all/db@node2 node2>, stop all/db@node2 node2>, promote all/db@node3 >node3"
    struct cluster *c = *state;
    begin_switchover(c, false);
    cluster_work(c);
    expect_preview(c, DRAIN_2, SWITCH_TO_3 "!");

    cluster_run(c, "crm_attribute --node node3 --name master-db --update 9998");
    cluster_run(c, "crm_attribute --node node1 --name standby --update off");
    cluster_run(c, "crm_attribute --node node1 --name master-db --update 9998");
    cluster_work(c);
    cluster_run(c, "crm_attribute --node node1 --name standby --update on");
    cluster_run(c, "crm_attribute --node node3 --name master-db --update 1000");
    cluster_work(c);
    expect_preview(c, DRAIN_2, SWITCH_TO_3);
}

static void a_standby_can_catch_up_while_a_peer_leaves(void **state)
{
    struct cluster *c = *state;
    cluster_start_with(c,
                       "<clone id='all'>" PROMOTABLE
                       "<primitive id='db' class='ocf' provider='heartbeat' type='pgsql'>"
                       "<operations><op id='m' name='monitor' interval='5s' role='Master'/>"
                       "</operations></primitive></clone>",
                       "");
    cluster_run(c, "crm_attribute --node node2 --name master-db --update 1000");
    cluster_work(c);
    cluster_run(c, "crm_attribute --node node3 --name master-db --update 100");
    cluster_run(c, "crm_attribute --node node3 --name db-data-status --update DISCONNECT");
    cluster_run(c, "crm_attribute --node node1 --name standby --update on");
    expect_preview(c, DRAIN_2, "stop all/db@node1 node1>, " SWITCH_TO_3 "!");
    cluster_run(c, "crm_attribute --node node3 --name db-data-status --update 'STREAMING|SYNC'");
    expect_preview(c, DRAIN_2, "stop all/db@node1 node1>, " SWITCH_TO_3);
}

static void a_drain_during_a_failover_is_not_judged(void **state)
{
    struct cluster *c = *state;
    begin_switchover(c, true);
    expect_preview(c, DRAIN_2, "stop all/db@node2 node2>, promote all/db@node3 >node3");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(a_drain_needs_another_instance_to_promote),
        CLUSTER_TEST(a_drain_needs_a_majority_of_the_replicas),
        CLUSTER_TEST(no_request_asks_for_old_data),
        CLUSTER_TEST(a_drain_to_a_node_promotes_old_data_on_its_way),
        CLUSTER_TEST(any_promotable_replica_that_lags_holds_up_the_primary),
        CLUSTER_TEST(a_move_demotes_the_primary_that_follows_its_group),
        CLUSTER_TEST(a_starting_replica_holds_up_the_primary),
        CLUSTER_TEST(a_replica_that_awaits_an_attribute_counts_like_a_starting_one),
        CLUSTER_TEST(a_stopped_replica_is_a_candidate_only_if_it_awaits_an_attribute),
        CLUSTER_TEST(a_running_replica_is_judged_by_the_sum_of_its_scores),
        CLUSTER_TEST(replicas_in_groups_and_bundles_are_candidates),
        CLUSTER_TEST(any_request_that_demotes_the_primary_is_held_up),
        CLUSTER_TEST(only_a_replica_that_can_catch_up_is_awaited),
        CLUSTER_TEST(a_restarted_replica_of_drbd_is_behind_until_it_is_seen_connected),
        CLUSTER_TEST(a_score_that_follows_the_start_does_not_end_the_lag),
        CLUSTER_TEST(a_resume_does_not_replace_the_primary_by_a_preferred_replica),
        CLUSTER_TEST(a_resume_does_not_overtake_a_switchover),
        CLUSTER_TEST(a_replica_that_was_behind_does_not_start_without_the_last_primary),
        CLUSTER_TEST(a_lost_primary_does_not_run_while_it_awaits_its_fencing),
        CLUSTER_TEST(guard_waits_for_the_scheduler_only_beside_old_data),
        CLUSTER_TEST(guard_sees_a_primary_follow_what_an_untied_group_displaces),
        CLUSTER_TEST(guard_does_not_wait_again_for_a_scheduler_that_has_hung),
        CLUSTER_TEST(a_drain_during_a_switchover_does_not_ask_for_old_data),
        CLUSTER_TEST(a_drain_does_not_hide_a_known_lag),
        CLUSTER_TEST(a_standby_can_catch_up_while_a_peer_leaves),
        CLUSTER_TEST(a_drain_during_a_failover_is_not_judged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
