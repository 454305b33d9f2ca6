/* SPDX-License-Identifier: MIT */
#include <time.h>

#include "base/macro.h"
#include "journal/entries.h"
#include "nodes_assert.h"
#include "replication/corosync/internal.h"
#include "support/frozen_clock.h"
#include "support/test.h"
#include "unit/journal/fixture.h"

/* Checks what the service of a cluster's node sees of replication.h. Requests are static, because a node may still hold one
 * when a case fails. */

static struct test_request first, second, third;

/* ---- requests ---- */

static void each_node_publishes_before_it_answers(void **)
{
    struct test_node *leader = nodes_start(3);
    assert_int_equal(leader->r->methods->leader(leader->r), leader->id);
    for (uint32_t i = 0; i < 3; i++) {
        assert_int_equal(nodes[i].met, 14u & ~(2u << i));
        assert_int_equal(node_request(&nodes[i], 10, &first), 0);
        assert_int_equal(node_request(&nodes[i], 0, &second), 0);
        AWAIT(first.is_answered && second.is_answered);
        assert_int_equal(first.revision, i + 1);
    }
    assert_int_equal(leader->executed, 6);
    assert_false(leader->r->methods->has_answers(leader->r));
    for (size_t i = 0; i < 3; i++)
        AWAIT(node_applied_revision(&nodes[i]) == 3);
}

/* A backup and readers that are behind see only the journal's tables. */
static void entries_are_applied_after_64_others_or_20_ms(void **)
{
    struct test_node *n = nodes_start(1);
    nodes_pass_ms(SECOND);
    nodes_settle();
    for (uint64_t i = 1; i <= 65; i++) {
        node_request(n, 10, &first);
        nodes_settle();
        assert_true(first.is_answered);
        assert_int_equal(node_applied_revision(n), i <= 64 ? 0 : 64);
    }
    assert_true(clock_has_timer(20));
    AWAIT(node_applied_revision(n) == 65);
    node_write(n, 10);
    assert_int_equal(node_applied_revision(n), 65);
    AWAIT(node_applied_revision(n) == 66);
}

static void an_answer_waits_for_its_own_batch(void **)
{
    struct test_node *leader = nodes_start(3);
    node_request(leader, SIZE_HELD, &third);
    node_request(leader, 10, &first);
    AWAIT(leader->is_storing);
    node_request(leader, 10, &second);
    AWAIT(second.is_answered);
    assert_int_equal(first.revision, 1);
    assert_int_equal(second.revision, 2);
    assert_false(third.is_answered);
    leader->r->methods->answer(leader->r, 0, 7, NULL); /* a request of the engine itself */
    assert_false(leader->r->methods->has_answers(leader->r));
    leader->r->methods->answer(leader->r, leader->held_number, 7, NULL);
    AWAIT(third.is_answered);
    assert_int_equal(third.code, 7);
    assert_string_equal(third.reason, "");
}

/* Neither the requests nor the stored answers grow while an older request waits. */
static void answers_are_forgotten(void **)
{
    struct test_node *leader = nodes_start(3), *n = node_after(leader);
    size_t request_size = 0;
    for (int i = 0; i < 24; i++) {
        if (i == 12)
            node_request(n, SIZE_HELD, &first);
        node_write(n, 10);
        request_size = i == 14 ? n->sent_size : request_size;
        assert_int_equal(leader->batch.row_count, 1);
        const char *answer = strstr(leader->batch.rows[0].json, ANSWER_REASON);
        assert_true(answer && !strstr(answer + 1, ANSWER_REASON));
    }
    assert_int_equal(n->sent_size, request_size);
}

static void large_batches_arrive_although_the_group_is_busy(void **)
{
    struct test_node *leader = nodes_start(3);
    const unsigned joins = leader->joins;
    leader->send_error = -EAGAIN;
    node_write(node_after(leader), 1100000);
    node_write(leader, 33000);
    assert_ptr_equal(nodes_await_leader(), leader);
    assert_int_equal(leader->joins, joins);
    leader->send_error = -ENOTCONN; /* the others must not see a gap */
    node_write(leader, 10);
    assert_int_equal(nodes_await_leader()->revision, 3);
    assert_int_equal(leader->joins, joins + 1);
}

/* The node that asks misses the answer, and gets it with a copy from the next leader. */
static void a_new_leader_repeats_only_unanswered_requests(void **)
{
    struct test_node *leader = nodes_start(3), *asker = node_after(leader),
                     *next = node_after(asker);
    next->executed = 0;
    node_request(asker, SIZE_HELD, &second);
    node_request(asker, 10, &first);
    asker->side = 1; /* no node has noticed it yet */
    AWAIT(next->revision == 1);
    node_move(asker, 1);
    node_stop(leader);
    node_move(asker, 0);
    AWAIT(first.is_answered && next->held_number);
    assert_ptr_equal(nodes_await_leader(), next);
    assert_int_equal(next->executed, 1);
    assert_int_equal(next->revision, 1);
    char name[16];
    snprintf(name, sizeof(name), "node%u", leader->id);
    assert_string_equal(next->gone, name);
    node_stop(asker);
    assert_true(second.has_failed);
    assert_int_equal(second.code, ERR_RPC_S_CALL_FAILED);
    node_start(asker); /* its tokens start over */
    node_write(asker, 10);
    assert_int_equal(asker->revision, 2);
}

/* ---- the leader ---- */

static void a_slow_election_is_no_loss_of_quorum(void **)
{
    struct test_node *leader = nodes_start(3), *asker = node_after(leader),
                     *slow = node_after(asker);
    nodes_settle();
    pthread_mutex_lock(&slow->disk);
    node_stop(leader);
    AWAIT(asker->r->methods->leader(asker->r) == 0);
    for (int seconds = 0; seconds < 10; seconds++)
        clock_run_ms(1000);
    const uint32_t code = node_request(asker, 10, &first);
    pthread_mutex_unlock(&slow->disk);
    assert_int_equal(code, 0);
    assert_string_equal(asker->away, "");
    AWAIT(first.is_answered);
}

static void requests_wait_for_a_leader_and_then_fail(void **)
{
    struct test_node *n = nodes_start(3);
    const unsigned loads = n->loads;
    node_move(n, 1);
    AWAIT(!n->leads);
    assert_int_equal(node_request(n, 10, &first), 0);
    assert_recover(n, 0, ERR_INVALID_STATE, "has a leader");
    assert_away(n, "Pacemaker works");
    n->r->methods->set_quorum(n->r, false);
    assert_non_null(strstr(n->away, "may be working without this node"));
    assert_true(node_describes(n, "\"leader\":\"\",\"away\":\"this node waits for node"));
    assert_int_equal(node_request(n, 10, &second), ERR_CLUSTER_NODE_NOT_READY);
    assert_false(first.has_failed);
    nodes_pass_ms(9 * SECOND);
    assert_true(first.has_failed);
    assert_int_equal(first.code, ERR_RPC_S_CALL_FAILED);
    assert_string_equal(first.reason, n->away);
    assert_int_equal(n->loads, loads + 1); /* its model may have had uncommitted changes */
    node_move(n, 0);
    nodes_await_leader();
    nodes_pass_ms(20);
    for (size_t i = 0; i < 3; i++)
        assert_false(sd_event_source_get_enabled(corosync_of(nodes[i].r)->leader.timeout, NULL));
    node_write(n, 10);
    assert_int_equal(n->revision, 1);
}

static void the_survivor_of_two_continues_after_fencing(void **)
{
    struct test_node *n = nodes_start(2), *other = node_after(n);
    assert_needed(n, other->id, "its clusportd still runs");
    node_write(n, 10);
    node_move(other, 1);
    assert_away(n, "to come back or to be fenced");
    n->r->methods->fenced(n->r, other->id, true);
    assert_ptr_equal(nodes_await_leader(), n);
    node_write(n, 10);
    node_move(other, 0);
    nodes_await_leader();
    node_write(other, 10);
    node_stop(n); /* a service that has ended needs no fencing */
    assert_ptr_equal(nodes_await_leader(), other);
}

static void the_survivor_of_two_continues_if_corosync_has_the_other(void **)
{
    struct test_node *n = nodes_start(2);
    node_write(n, 10);
    node_move(node_after(n), 1);
    nodes_pass_ms(SECOND);
    node_report_ring(n);
    assert_ptr_equal(nodes_await_leader(), n);
}

static void set_able(struct test_node *n, bool is_able)
{
    n->r->methods->set_able(n->r, is_able);
}

static void a_node_that_cannot_work_leads_only_if_none_can(void **)
{
    struct test_node *a = nodes_start(2), *b = node_after(a);
    set_able(a, false);
    AWAIT(b->leads);
    assert_ptr_equal(nodes_await_leader(), b);
    unsigned joins = b->joins;
    b->is_full = true;
    node_write(a, 10);
    AWAIT(b->joins > joins);
    set_able(b, false);
    b->is_full = false;
    node_write(a, 10);
    /* The longer journal would win, so the next election waits until both are equal. */
    AWAIT(node_applied_revision(a) == 2 && node_applied_revision(b) == 2);
    struct test_node *unable = nodes_await_leader(), *able = node_after(unable);
    set_able(able, true);
    AWAIT(able->leads);
    nodes_await_leader();
    joins = able->joins;
    set_able(unable, true); /* a leader that can work stays */
    node_write(unable, 10);
    assert_ptr_equal(nodes_await_leader(), able);
    assert_int_equal(able->joins, joins);
}

static void a_longer_journal_does_not_keep_the_lead_without_pacemaker(void **)
{
    struct test_node *a = nodes_start(2), *b = node_after(a);
    node_stop(b);
    node_write(a, 10);
    set_able(a, false);
    node_start(b);
    nodes_await_leader(); /* the copy takes real time, and a node offers to lead only after it */
    for (int seconds = 0; seconds < 20; seconds++)
        nodes_pass_ms(1000);
    AWAIT(b->leads);
}

/* ---- the administrator ---- */

static void the_first_start_waits_for_a_majority(void **)
{
    struct test_node *n = &nodes[0];
    configured_count = 3;
    node_start(n);
    AWAIT(node_describes(n, "\"node1\",\"state\":\"catching up\""));
    assert_away(n, "waits for node2 and node3, because a majority of the configured");
    assert_true(node_describes(n, "{\"name\":\"node3\",\"state\":\"absent\"}]"));
    node_start(&nodes[1]);
    struct test_node *leader = nodes_await_leader();
    assert_needed(leader, 2, "lose its majority; first start clusportd on node3");
    assert_needed(leader, 3, NULL);
    node_start(&nodes[2]);
    leader = nodes_await_leader();
    assert_int_equal(nodes[2].restarts, 1); /* it has taken the cluster's history */
    assert_needed(leader, 2, "disable --now clusportd' on node2");
}

static void a_removed_node_loses_its_vote(void **)
{
    nodes_start(3);
    node_stop(&nodes[2]);
    struct test_node *leader = nodes_await_leader();
    node_write(leader, 10);
    configured_count = 2;
    leader->row_type = OBJECT_GROUP;
    leader->row_size = 10;
    node_write(leader, 10);
    assert_true(node_describes(leader, "\"node3\",\"state\":\"absent\"}"));
    leader->row_type = OBJECT_NODE;
    node_write(leader, 10);
    AWAIT(!node_describes(leader, "absent"));
}

static void a_follower_reads_the_changed_node_list(void **)
{
    struct test_node *leader = nodes_start(2), *follower = node_after(leader);
    configured_count = 3;
    node_report_ring(follower);
    AWAIT(node_describes(follower, "node3"));
    configured_count = 2;
    leader->row_type = OBJECT_NODE;
    leader->row_size = 10;
    node_write(leader, 10);
    AWAIT(!node_describes(follower, "node3"));
}

static void too_many_nodes_are_cut(void **)
{
    struct test_node *n = nodes_start(1);
    uint32_t members[MAX_VOTERS + 1];
    struct replica_info info;
    for (uint32_t i = 0; i < ARRAY_SIZE(members); i++)
        members[i] = i + 1;
    configured_count = GROUP_MAX_NODES + 1;
    membership_on_members(corosync_of(n->r), members, ARRAY_SIZE(members), NULL, 0);
    replica_get_info(corosync_of(n->r)->replica, &info);
    assert_int_equal(info.member_count, MAX_VOTERS);
    assert_int_equal(corosync_of(n->r)->membership.configured_count, GROUP_MAX_NODES);
}

static void new_disks_wait_for_the_last_journal(void **)
{
    struct test_node *old = &nodes[0], *n = &nodes[1];
    node_write(nodes_start(3), 10);
    nodes_await_leader();
    for (size_t i = 0; i < 3; i++)
        node_stop(&nodes[i]);
    for (size_t i = 0; i < 3; i++) {
        nodes[i].path[strlen(nodes[i].path) - 1] += i > 0;
        node_start(&nodes[i]);
        AWAIT(nodes[i].group);
    }
    AWAIT(node_describes(old, "\"node3\",\"state\":\"catching up"));
    assert_away(old, "node2's former journal and node3's former journal");
    AWAIT(node_describes(n, "takes the journal of node1"));
    assert_recover(n, 0, ERR_INVALID_STATE, "node1 has a better journal");
    node_stop(old);
    AWAIT(node_describes(n, "waits for node1, because the cluster's journal is there"));
    assert_false(n->leads);
}

/* Node 3 hangs until the others have a leader, and then greets like an old release. */
static void assert_nodes_stay_out_beside(const struct message *greeting)
{
    _cleanup_(buffer_fini) struct buffer message = {0};
    assert_int_equal(message_encode(greeting, &message), 0);
    nodes_start(3);
    node_stop(&nodes[2]);
    nodes_set_hung_member(&nodes[2]);
    nodes_settle();
    AWAIT(nodes[0].leads || nodes[1].leads);
    for (size_t i = 0; i < 2; i++)
        node_inject(&nodes[i], &nodes[2], &message);
    nodes_pass_ms(SECOND);
    nodes_pass_ms(SECOND);
    const unsigned joins = nodes[0].joins + nodes[1].joins;
    for (size_t i = 0; i < 20; i++)
        nodes_pass_ms(SECOND);
    assert_false(nodes[0].leads || nodes[1].leads);
    assert_int_equal(nodes[0].joins + nodes[1].joins, joins);
    assert_away(&nodes[0], "node3 runs ClusPort 1.3 or older, and node1 works only with");
    assert_away(&nodes[1], "first upgrade ClusPort on node3");
    assert_recover(&nodes[0], RECOVER_DO_IT, ERR_INVALID_STATE, "first upgrade");
    nodes_set_hung_member(NULL);
    node_start(&nodes[2]);
    node_write(nodes_await_leader(), 10);
}

static void nodes_stay_out_beside_release_1_3(void **)
{
    assert_nodes_stay_out_beside(&(struct message){.type = MESSAGE_HELLO, .says_hello = true});
}

static void nodes_stay_out_beside_release_1_2(void **)
{
    assert_nodes_stay_out_beside(&(struct message){.type = MESSAGE_STATE, .format = 1});
}

static void a_recovered_history_replaces_the_old_one(void **state)
{
    struct test_node *leader = nodes_start(3), *n = node_after(leader);
    node_write(n, 10);
    AWAIT(node_applied_revision(n) == 1);
    assert_recover(n, RECOVER_JOIN, ERR_INVALID_STATE, "nothing to do");
    node_move(n, 1);
    nodes_pass_ms(SECOND);
    assert_recover(n, RECOVER_JOIN, ERR_INVALID_STATE, "not agreed");
    assert_recover(n, 0, ERR_SUCCESS, "alone from revision 1,");
    assert_false(n->must_restart);
    assert_recover(n, RECOVER_DO_IT, ERR_SUCCESS, "new history");
    AWAIT(n->leads);
    node_move(n, 0);
    AWAIT(!leader->leads && n->leads && node_describes(n, "other history") &&
          leader->r->methods->leader(leader->r) == n->id);
    assert_away(leader, "a recovery or restore has chosen");
    assert_recover(leader, 0, ERR_INVALID_STATE, "recover --join");
    assert_recover(leader, RECOVER_JOIN, ERR_SUCCESS, "sets its journal aside");
    assert_int_equal(leader->empty_starts, 0);
    assert_recover(leader, RECOVER_JOIN | RECOVER_DO_IT, ERR_SUCCESS, "sets its journal aside");
    assert_int_equal(leader->empty_starts, 1);

    /* A backup from before the recovery must not lose against the recovered history. */
    _cleanup_(buffer_fini) struct buffer text = {0};
    struct journal *backup = open_journal(((struct scratch *)*state)->path, NULL);
    struct journal_place place;
    const uint64_t history = journal_history(backup);
    assert_int_equal(n->r->methods->restore(n->r, backup, false, &text), ERR_CLUSTER_NODE_UP);
    assert_int_equal(n->r->methods->restore(n->r, backup, true, &text), ERR_SUCCESS);
    assert_int_equal(journal_get_place(backup, &place), 0);
    assert_int_equal(place.followed, 2ull << RECOVERIES_SHIFT);
    assert_int_not_equal(place.history, history);
    n->r->methods->leave(n->r);
    AWAIT(!n->group);
    assert_int_equal(n->r->methods->restore(n->r, backup, true, &text), ERR_CLUSTER_NODE_NOT_READY);
    journal_place_fini(&place);
    journal_close(backup);
}

/* ---- questions ---- */

static struct test_call {
    struct replication_call base;
    unsigned answers;
    uint32_t code;
    size_t size;
} calls[257];

static void on_call_answered(struct replication_call *base, uint32_t code, const void *,
                             size_t size)
{
    struct test_call *q = container_of(base, struct test_call, base);
    q->answers++;
    q->code = code;
    q->size = size;
}

static const char zeroes[REPLICATION_CALL_MAX + 1];

static uint32_t ask(uint32_t node, size_t size, struct test_call *q)
{
    *q = (struct test_call){.base.answered = on_call_answered};
    return nodes[0].r->methods->call(nodes[0].r, node, zeroes, size, &q->base);
}

static void questions_reach_one_node_within_limits(void **)
{
    struct test_node *n = &nodes[1];
    nodes_start(3);
    assert_int_equal(ask(4, 1, calls), ERR_HOST_NODE_NOT_AVAILABLE);
    assert_int_equal(ask(2, REPLICATION_CALL_MAX + 1, calls), ERR_NOT_ENOUGH_QUOTA);
    assert_int_equal(ask(2, REPLICATION_CALL_MAX, &calls[0]), 0);
    AWAIT(n->question_size == REPLICATION_CALL_MAX);
    const uint64_t older = n->question;
    assert_int_equal(ask(2, 5, &calls[1]), 0);
    AWAIT(n->question_size == 5);
    assert_int_equal(nodes[2].question, 0);
    nodes[2].r->methods->reply(nodes[2].r, n->question, 1, "", 0); /* it was not asked */
    n->r->methods->reply(n->r, n->question, 9, zeroes, REPLICATION_CALL_MAX);
    n->r->methods->reply(n->r, older, 9, zeroes, REPLICATION_CALL_MAX + 1);
    AWAIT(calls[0].answers);
    assert_true(calls[0].code == ERR_NOT_ENOUGH_QUOTA && calls[0].size == 0);
    assert_true(calls[1].code == 9 && calls[1].size == REPLICATION_CALL_MAX);
    for (size_t i = 0; i < 256; i++)
        assert_int_equal(ask(2 + i % 2, 1, &calls[i]), 0);
    assert_int_equal(ask(2, 1, &calls[256]), ERR_NOT_ENOUGH_QUOTA);
    node_stop(n);
    AWAIT(calls[254].answers);
    assert_int_equal(calls[0].code, ERR_HOST_NODE_NOT_AVAILABLE);
    assert_int_equal(calls[1].answers, 0);
    node_stop(&nodes[0]);
    assert_int_equal(calls[255].code, ERR_CLUSTER_NODE_SHUTTING_DOWN);
}

static void pass_seconds(unsigned count)
{
    for (; count > 0; count--)
        nodes_pass_ms(SECOND);
    nodes_settle();
}

static void states_are_stale_while_the_leader_lags(void **)
{
    struct test_node *leader = nodes_start(3), *other = node_after(leader);
    struct test_request q;
    other->r->methods->set_lagging(other->r, true);
    pass_seconds(20);
    assert_int_equal(node_request(other, SIZE_HELD, &q), 0);
    leader->r->methods->set_lagging(leader->r, true);
    pass_seconds(10);
    assert_string_equal(other->away, "");
    pass_seconds(4);
    for (size_t i = 0; i < 3; i++)
        assert_non_null(strstr(nodes[i].away, "no news from its Pacemaker"));
    pass_seconds(9);
    assert_true(q.has_failed);
    assert_int_equal(q.code, ERR_RPC_S_CALL_FAILED);
    leader->r->methods->set_lagging(leader->r, false);
    pass_seconds(1);
    assert_string_equal(other->away, "");
    node_write(other, 10);
}

static void states_are_stale_while_the_leader_is_silent(void **)
{
    struct test_node *leader = nodes_start(2), *other = node_after(leader);
    nodes_settle();
    leader->side = 1; /* unlike node_move(), this leaves the members as they are */
    pass_seconds(14);
    assert_non_null(strstr(other->away, "leads, but does not answer"));
    assert_int_equal(other->wait.since_ns, 0);
    leader->side = 0;
    pass_seconds(1);
    assert_string_equal(other->away, "");
    node_write(other, 10);
}

static void requests_outlast_a_wait_of_corosync(void **)
{
    struct test_node *leader = nodes_start(3), *other = node_after(leader);
    struct test_request early, late;
    node_report_ring(&nodes[0]);
    nodes_wait_for(&nodes[2]);
    assert_int_equal(node_request(leader, 10, &early), 0);
    pass_seconds(3);
    assert_true(leader->was_stuck && other->wait.since_ns > 0);
    assert_string_equal(nodes[0].wait.node, "node3");
    pass_seconds(MEMBERSHIP_S);
    assert_int_equal(node_request(other, 10, &late), 0);
    nodes_wait_for(NULL);
    AWAIT(early.is_answered && late.is_answered);
    pass_seconds(20);
    assert_int_equal(leader->executed, 2);
    for (struct test_node *n = nodes; n < nodes + 3; n++)
        assert_true(!n->was_away && n->wait.ended_ns > 0 && !n->wait.has_new_members);
}

static void a_wait_may_end_with_another_leader(void **)
{
    struct test_node *leader = nodes_start(3), *other = node_after(leader);
    struct test_request q;
    nodes_wait_for(leader);
    node_move(leader, 1);
    assert_int_equal(node_request(other, 10, &q), 0);
    pass_seconds(MEMBERSHIP_S);
    nodes_wait_for(NULL);
    AWAIT(q.is_answered);
    pass_seconds(2);
    assert_true(!other->was_away && other->wait.has_new_members);
    assert_non_null(strstr(leader->away, "a majority"));
}

static void an_overdue_membership_is_a_fault(void **)
{
    struct test_node *leader = nodes_start(2), *other = node_after(leader);
    struct test_request q;
    nodes_wait_for(leader);
    assert_int_equal(node_request(other, 10, &q), 0);
    pass_seconds(MEMBERSHIP_S + 4);
    assert_false(other->was_away || other->wait.is_overdue);
    pass_seconds(2);
    for (struct test_node *n = nodes; n < nodes + 2; n++)
        assert_true(n->wait.is_overdue && strstr(n->away, "a new membership is overdue"));
    pass_seconds(9);
    assert_true(q.has_failed);
    nodes_wait_for(NULL);
    nodes_settle();
    node_write(other, 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(each_node_publishes_before_it_answers),
        CASE(an_answer_waits_for_its_own_batch),
        CASE(large_batches_arrive_although_the_group_is_busy),
        CASE(a_new_leader_repeats_only_unanswered_requests),
        CASE(a_slow_election_is_no_loss_of_quorum),
        CASE(requests_wait_for_a_leader_and_then_fail),
        CASE(the_survivor_of_two_continues_after_fencing),
        CASE(a_node_that_cannot_work_leads_only_if_none_can),
        CASE(a_longer_journal_does_not_keep_the_lead_without_pacemaker),
        CASE(the_first_start_waits_for_a_majority),
        CASE(nodes_stay_out_beside_release_1_3),
        CASE(nodes_stay_out_beside_release_1_2),
        CASE(a_recovered_history_replaces_the_old_one),
        CASE(questions_reach_one_node_within_limits),
        CASE(answers_are_forgotten),
        CASE(entries_are_applied_after_64_others_or_20_ms),
        CASE(the_survivor_of_two_continues_if_corosync_has_the_other),
        CASE(states_are_stale_while_the_leader_lags),
        CASE(states_are_stale_while_the_leader_is_silent),
        CASE(requests_outlast_a_wait_of_corosync),
        CASE(a_wait_may_end_with_another_leader),
        CASE(an_overdue_membership_is_a_fault),
        CASE(too_many_nodes_are_cut),
        CASE(a_removed_node_loses_its_vote),
        CASE(a_follower_reads_the_changed_node_list),
        CASE(new_disks_wait_for_the_last_journal),
    };
    return cmocka_run_group_tests_name("replication-nodes", tests, NULL, NULL);
}
