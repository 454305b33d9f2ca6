/* SPDX-License-Identifier: MIT */
#include "replication/corosync/internal.h"
#include "support/test.h"
#include "support/wrap.h"

/* Checks what a node tells the administrator in each state, and which decisions it accepts. The test sets the state. */

#define DO_IT 1u
#define JOIN 2u
#define KEEP 8u
#define NOT_ENDED (-1)

static struct corosync_replication c;
static struct replica_info info;
static int end, history_error;
static unsigned histories;

WRAP(void, replica_get_info, const struct replica *r, struct replica_info *ret)
{
    assert_non_null(r);
    *ret = info;
}

WRAP(uint64_t, journal_last_revision, struct journal *)
{
    return 42;
}

WRAP(uint32_t, channel_self, const struct channel *)
{
    return 1;
}

static bool reaches_corosync;

WRAP(bool, channel_reaches_corosync, const struct channel *)
{
    return reaches_corosync;
}

WRAP(int, corosync_begin_history, struct journal *, uint32_t self, uint64_t promised,
     uint64_t replaced)
{
    assert_true(self == 1 && promised == 9 && replaced == 0);
    histories++;
    return history_error;
}

static void on_ended(void *, int error, enum replication_end how)
{
    assert_int_equal(error, 0);
    end = (int)how;
}

/* Each letter is a configured node, named a, b and so on: V is a present voter and v an absent one, F is present
 * with a new disk, and M and m are present or absent without a vote. Voters come first. The leader is missing. */
static void set_nodes(const char *nodes)
{
    c = (struct corosync_replication){.host.ended = on_ended,
                                      .replica = (struct replica *)&info,
                                      .membership.own_id = 1,
                                      .leader.leadership = LEADER_MISSING};
    info = (struct replica_info){.promised = 9, .format = 1};
    end = NOT_ENDED;
    histories = 0;
    for (uint32_t id = 1; *nodes; nodes++, id++) {
        const bool is_member = strchr("VFM", *nodes);
        c.membership.configured[c.membership.configured_count++] =
            (struct group_node){.id = id, .name = {(char)('a' + id - 1)}};
        if (is_member)
            c.membership.members[c.membership.member_count++] = id;
        info.voter_count += strchr("VvF", *nodes) != NULL;
        if (*nodes != 'm')
            info.members[info.member_count++] = (struct replica_member){
                .node = id, .is_voter = strchr("Vv", *nodes), .is_member = is_member};
    }
}

static void assert_beginning(const char *text, const char *expected)
{
    if (!text || strncmp(text, expected, strlen(expected)) != 0)
        fail_msg("'%s' does not begin with '%s'", text ? text : "(NULL)", expected);
}

static void assert_reason(const char *expected)
{
    _cleanup_free_ char *text = corosync_explain_no_leader(&c);
    assert_beginning(text, expected);
}

static bool suggests_recovery(const char *nodes, bool misses_journal)
{
    set_nodes(nodes);
    info.misses_journal = misses_journal;
    _cleanup_free_ char *text = corosync_explain_no_leader(&c);
    assert_beginning(text, "this node waits for");
    return strstr(text, "clusport recover");
}

static void test_no_recovery_is_suggested_beside_a_majority(void **)
{
    assert_false(suggests_recovery("Vvv", false));
    assert_false(suggests_recovery("Vv", false));
    assert_false(suggests_recovery("Mmm", false));
    assert_false(suggests_recovery("Mmm", true));
    assert_true(suggests_recovery("VFv", false));
    assert_true(suggests_recovery("MMm", true));
}

static void test_why_there_is_no_leader(void **)
{
    static const char *const cases[][2] = {
        {"VVv", "the nodes are electing"},
        {"MMm", "the nodes are electing"},
        {"VVvv", "this node waits for c and d, because a majority of the nodes that have"},
        {"VFvvMm",
         "this node waits for b's former journal, c and d, because a majority of the nodes"},
        {"Vv", "this node waits for b, because a majority of the nodes"},
        {"MMmm", "this node waits for c and d, because a majority of the configured"},
        {"vvv", "Corosync is not running"}};
    static const char *const absences[] = {
        [NODE_OUT_UNTIL_RETRY] = "the disk of this node",
        [NODE_REJOINS] = "the disk of this node",
        [NODE_OUT_OUTDATED] = "the other nodes have a newer version",
        [NODE_OUT_AHEAD] = "the journals of a (this node) and the other nodes have diverged, and "
                           "this one has changes"};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        set_nodes(cases[i][0]);
        assert_reason(cases[i][1]);
    }
    set_nodes("VFvv");
    assert_reason(
        "this node waits for b's former journal, c and d, because a majority of the nodes "
        "that have the cluster's journal must be present; start the cluster on c and d; if");
    set_nodes("Vvv");
    assert_reason("this node waits for b and c, because a majority of the nodes that have the "
                  "cluster's journal must be present; start the cluster on b and c; if it runs "
                  "there already");
    c.membership.ring[c.membership.ring_count++] = 3;
    assert_reason("this node waits for b and c, because a majority of the nodes that have the "
                  "cluster's journal must run clusportd; start clusportd on c,");
    set_nodes("Vv");
    info.awaits_fencing = true;
    assert_reason("this node waits for b to come back or to be fenced");
    set_nodes("MMm");
    info.misses_journal = true;
    assert_reason("this node waits for c, because the cluster's journal is there");
    info.elder = 7;
    assert_reason("this node takes the journal of a node that is no longer configured when");
    info.is_foreign = true;
    info.other_node = 2;
    assert_reason(
        "the journals of a (this node) and b have diverged, and b leads with another history");
    c.replica = NULL;
    assert_reason("Corosync is not running");
    set_nodes("vvv");
    reaches_corosync = true;
    assert_reason("Corosync has not admitted this service");
    for (size_t i = NODE_OUT_UNTIL_RETRY; i < ARRAY_SIZE(absences); i++) {
        c.membership.participation = (enum participation)i;
        assert_reason(absences[i]);
    }
}

static void test_half_awaits_fencings(void **)
{
    set_nodes("VVvv");
    info.awaits_fencing = true;
    assert_reason("this node waits for c and d to come back or to be fenced; if they are switched "
                  "off, 'stonith_admin --confirm c && stonith_admin --confirm d' tells");
    c.membership.fenced_unproven = 3;
    assert_reason("Pacemaker has fenced c, but it may still run");
    c.leader.lacks_quorum = true;
    assert_reason("this node waits for c and d, because a majority");
}

static void test_pacemaker_works_without_events(void **)
{
    set_nodes("Vv");
    c.leader.is_engine_able = true;
    _cleanup_free_ char *text = corosync_explain_no_leader(&c);
    assert_beginning(text, "Pacemaker works, but programs get no events: this node waits for b,");
    assert_non_null(strstr(text, "'clusport recover'"));
    c.leader.lacks_quorum = true;
    assert_reason("this node waits for b, because a majority");
}

static void test_half_elects_after_a_fencing(void **)
{
    set_nodes("Vv");
    c.leader.is_engine_able = info.is_half_agreed = true;
    assert_reason("the nodes are electing a leader");
}

/* The expected text has ' in place of ". */
static void assert_description(const char *expected)
{
    _cleanup_(buffer_fini) struct buffer json = {0};
    assert_int_equal(corosync_describe(&c.r, "trouble", &json), 0);
    buffer_append(&json, "", 1);
    for (char *at = (char *)json.data; (at = strchr(at, '"'));)
        *at = '\'';
    assert_string_equal((char *)json.data, expected);
}

static void test_description(void **)
{
    set_nodes("VVVvMMm");
    c.leader.leadership = LEADER_KNOWN;
    info.primary = 2;
    info.number = 10;
    info.members[0].number = 11;
    info.members[1].number = 7;
    info.members[0].is_known = info.members[1].is_known = true;
    info.members[5].has_other_history = true;
    assert_int_equal(corosync_leader(&c.r), 2);
    assert_description(
        "{'leader':'b','away':'trouble','format':1,'nodes':["
        "{'name':'a','state':'voter','behind':0},{'name':'b','state':'voter','behind':3},"
        "{'name':'c','state':'voter','behind':0},{'name':'d','state':'absent'},"
        "{'name':'e','state':'catching up','behind':0},"
        "{'name':'f','state':'other history','behind':0},{'name':'g','state':'absent'}]}");
    set_nodes("V");
    assert_description("{'leader':'','away':'the nodes are electing a leader',"
                       "'away_cause':'the nodes are electing a leader','away_remedy':'','format':1,"
                       "'nodes':[{'name':'a','state':'voter','behind':0}]}");
    c.replica = NULL;
    c.leader.leadership = LEADER_EXPECTED;
    assert_int_equal(corosync_leader(&c.r), 0);
    assert_description(
        "{'leader':'','away':'trouble','format':0,'nodes':[{'name':'a','state':'absent'}]}");
}

static void test_whether_a_node_may_be_evicted(void **)
{
    static const char runs[] =
        "its clusportd still runs; first 'systemctl disable --now clusportd' on a,";
    static const char *const cases[][2] = {
        {"V", NULL},
        {"vVV", NULL},
        {"VV", runs},
        {"VVV", runs},
        {"FVV", runs},
        {"VVv", "without it ClusPort would lose its majority; first start clusportd on c"},
        {"VVVv", runs},
        {"VVVvv", "without it ClusPort would lose its majority; first start clusportd on d"}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        set_nodes(cases[i][0]);
        _cleanup_free_ char *text = corosync_needs(&c.r, 1);
        if (cases[i][1])
            assert_beginning(text, cases[i][1]);
        else
            assert_null(text);
    }
    c.replica = NULL;
    assert_null(corosync_needs(&c.r, 1));
}

static void assert_recovery(uint32_t flags, uint32_t code, int expected_end, const char *expected)
{
    _cleanup_(buffer_fini) struct buffer text = {0};
    end = NOT_ENDED;
    assert_int_equal(corosync_recover(&c.r, flags, &text), code);
    buffer_append(&text, "", 1);
    assert_beginning((char *)text.data, expected);
    assert_int_equal(end, expected_end);
}

static void test_recovery(void **)
{
    static const char alone[] =
        "This node continues alone from revision 42, with a new history. What b and c had";
    set_nodes("Vvv");
    assert_recovery(0, ERR_SUCCESS, NOT_ENDED, alone);
    assert_int_equal(histories, 0);
    assert_recovery(DO_IT, ERR_SUCCESS, END_AND_START, alone);
    history_error = -ENOSPC;
    assert_recovery(DO_IT, ERR_DISK_FULL, NOT_ENDED, alone);
    history_error = 0;
    assert_int_equal(histories, 2);

    set_nodes("VVvv");
    info.ahead = 2;
    assert_recovery(DO_IT, ERR_INVALID_STATE, NOT_ENDED, "b has a better journal");
    set_nodes("VVv");
    assert_recovery(DO_IT, ERR_INVALID_STATE, NOT_ENDED, "enough nodes are present");
    info.elder = 2;
    assert_recovery(DO_IT, ERR_INVALID_STATE, NOT_ENDED, "b has a better journal");
    info.is_foreign = true;
    info.primary = 2;
    assert_recovery(DO_IT, ERR_INVALID_STATE, NOT_ENDED,
                    "b leads with another history; 'clusport status' shows both journals; compare "
                    "them, and run one command on this node: 'clusport recover --keep");
    info.is_replaced = true;
    assert_recovery(DO_IT, ERR_INVALID_STATE, NOT_ENDED,
                    "b leads with another history; 'clusport status' shows both journals; on this "
                    "node, 'clusport recover --join --yes' sets this journal aside and takes the "
                    "other, and changes that only this node has are lost");
    c.jobs.job.kind = JOB_WRITE;
    assert_recovery(DO_IT, ERR_INVALID_STATE, NOT_ENDED,
                    "Corosync is not running, or the disk is busy");
    c.jobs.job.kind = JOB_NONE;
    c.replica = NULL;
    assert_recovery(DO_IT, ERR_INVALID_STATE, NOT_ENDED,
                    "Corosync is not running, or the disk is busy");
    assert_recovery(DO_IT | JOIN, ERR_INVALID_STATE, NOT_ENDED, "the nodes have not agreed");
    c.membership.participation = NODE_OUT_AHEAD;
    assert_recovery(DO_IT | JOIN, ERR_SUCCESS, END_AND_START_EMPTY,
                    "This node sets its journal aside");
    assert_int_equal(histories, 0);
}

static void test_keeping_a_journal(void **)
{
    static const char keeps[] = "The cluster continues with this node's journal";
    set_nodes("VVM");
    info.contender = 3;
    assert_reason("the nodes are electing");
    assert_recovery(DO_IT | KEEP, ERR_INVALID_STATE, NOT_ENDED, "the nodes have not agreed");
    info.elder = info.other_node = 3;
    assert_reason("the journals of a (this node) and c have diverged, and neither has a leader");
    assert_recovery(DO_IT | KEEP | JOIN, ERR_INVALID_PARAMETER, NOT_ENDED, "a node either");
    assert_recovery(KEEP, ERR_SUCCESS, NOT_ENDED, keeps);
    c.jobs.job.kind = JOB_WRITE;
    assert_recovery(DO_IT | KEEP, ERR_INVALID_STATE, NOT_ENDED, "the disk is busy");
    assert_int_equal(histories, 0);

    set_nodes("vvv");
    c.membership.participation = NODE_OUT_AHEAD;
    assert_recovery(DO_IT | KEEP, ERR_SUCCESS, END_AND_START, keeps);
    assert_int_equal(histories, 1);

    set_nodes("VVM");
    c.membership.participation = NODE_TAKES_PART;
    c.leader.leadership = LEADER_KNOWN;
    assert_recovery(
        DO_IT | KEEP, ERR_INVALID_STATE, NOT_ENDED,
        "this node leads or follows the leader, so there is nothing to do here; a node");
}

static void test_restore(void **)
{
    _cleanup_(buffer_fini) struct buffer text = {0};
    set_nodes("Vvv");
    assert_int_equal(corosync_restore(&c.r, NULL, false, &text), ERR_SUCCESS);
    history_error = -ENOSPC;
    assert_int_equal(corosync_restore(&c.r, NULL, false, &text), ERR_DISK_FULL);
    history_error = 0;
    set_nodes("VVv");
    assert_int_equal(corosync_restore(&c.r, NULL, false, &text), ERR_CLUSTER_NODE_UP);
    c.replica = NULL;
    assert_int_equal(corosync_restore(&c.r, NULL, true, &text), ERR_CLUSTER_NODE_NOT_READY);
    buffer_append(&text, "", 1);
    assert_beginning((char *)text.data, "clusportd runs on other nodes");
    assert_non_null(strstr((char *)text.data, "start the cluster first"));
    assert_int_equal(histories, 0);
}

static void test_module_that_cannot_be_used(void **)
{
    const struct group_methods *methods = NULL;
    _cleanup_free_ char *missing = NULL, *other = NULL;
    assert_int_equal(group_load("/nowhere/module.so", &methods, &missing), -ENOENT);
    assert_non_null(strstr(missing, "; install the package clusport-pacemaker"));
    assert_int_equal(group_load("libjansson.so.4", &methods, &other), -ELIBBAD);
    assert_beginning(other, "libjansson.so.4 has a different version");
    assert_null(methods);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_why_there_is_no_leader),
        cmocka_unit_test(test_no_recovery_is_suggested_beside_a_majority),
        cmocka_unit_test(test_half_awaits_fencings),
        cmocka_unit_test(test_pacemaker_works_without_events),
        cmocka_unit_test(test_half_elects_after_a_fencing),
        cmocka_unit_test(test_description),
        cmocka_unit_test(test_whether_a_node_may_be_evicted),
        cmocka_unit_test(test_recovery),
        cmocka_unit_test(test_keeping_a_journal),
        cmocka_unit_test(test_restore),
        cmocka_unit_test(test_module_that_cannot_be_used),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
