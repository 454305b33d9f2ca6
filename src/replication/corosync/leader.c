/* SPDX-License-Identifier: MIT */
#include "base/error.h"
#include "base/log.h"
#include "journal/entries.h"
#include "replication/corosync/internal.h"

/* Knows which node leads, and turns the service's batches into entries while this node does.
 * internal.h has the diagrams. */

#define MISSING_AFTER_USEC 1000000u /* a change of the members takes milliseconds */
/* callers wait this long after their node has reported the loss of quorum */
#define REQUEST_PATIENCE_USEC 9000000u

/* ---- the leader, as this node knows it ---- */

/* The service gives this reason to the requests that it refuses. */
void report_missing_leader(const struct corosync_replication *c)
{
    if (c->leader.leadership != LEADER_MISSING)
        return;
    _cleanup_free_ char *reason = corosync_explain_no_leader(c);
    c->host.away(c->host.context, reason ? reason : "the cluster has no leader");
}

void leader_miss(struct corosync_replication *c)
{
    c->leader.leadership = LEADER_MISSING;
    report_missing_leader(c);
    corosync_start_timer(c->leader.timeout, REQUEST_PATIENCE_USEC);
}

static bool is_majority_present(const struct corosync_replication *c)
{
    struct replica_info info = {0};
    size_t count = 0;
    if (c->replica && !is_out_of_group(c))
        replica_get_info(c->replica, &info);
    for (size_t i = 0; i < info.voter_count; i++)
        count += info.members[i].is_voter && info.members[i].is_member &&
                 !info.members[i].has_other_history;
    return !info.is_foreign && !info.rival && !info.releases.keeps_out &&
           count > info.voter_count / 2;
}

/* With a majority the election is only slow, as on busy disks. */
static int on_leader_timeout(sd_event_source *source, uint64_t, void *context)
{
    struct corosync_replication *c = context;
    if (c->leader.leadership == LEADER_EXPECTED &&
        (is_corosync_waiting(c) || (is_majority_present(c) && heartbeat_allows_election(c)))) {
        corosync_start_timer(source, MISSING_AFTER_USEC);
        return 0;
    }
    if (c->leader.leadership != LEADER_MISSING) {
        leader_miss(c);
        return 0;
    }
    _cleanup_free_ char *reason = corosync_explain_no_leader(c);
    /* The code says that the requests may still be carried out. */
    requests_give_up(c->requests, ERR_RPC_S_CALL_FAILED, reason);
    return 0;
}

void leader_found(struct corosync_replication *c)
{
    sd_event_source_set_enabled(c->leader.timeout, SD_EVENT_OFF);
    if (c->leader.leadership == LEADER_MISSING)
        c->host.away(c->host.context, NULL);
    c->leader.leadership = LEADER_KNOWN;
    c->leader.is_elected = true;
    leave_group_on_error(c, requests_send_again(c->requests));
}

static void leader_step_down(struct corosync_replication *c)
{
    c->leader.role = ROLE_FOLLOWER;
    c->leader.batch = NULL;
    jobs_reload_model_later(c);
    requests_stop_leading(c->requests);
    c->host.lead(c->host.context, false);
}

void leader_end_epoch(struct corosync_replication *c)
{
    if (is_leader(c))
        leader_step_down(c);
    c->leader.is_elected = false;
    heartbeat_end_epoch(c);
    copy_stop(c->copy);
    catch_up_cancel(c);
    if (c->leader.leadership == LEADER_MISSING)
        return;
    c->leader.leadership = LEADER_EXPECTED;
    corosync_start_timer(c->leader.timeout, MISSING_AFTER_USEC);
}

int leader_init(struct corosync_replication *c)
{
    int r = corosync_add_timer(c, on_leader_timeout, &c->leader.timeout);
    if (r == 0)
        corosync_start_timer(c->leader.timeout, MISSING_AFTER_USEC);
    return r;
}

/* ---- whether this node can lead ---- */

/* A node whose Pacemaker does not answer, or whose disk is full, leads only if no other node
 * can. */
void leader_update_offer(struct corosync_replication *c)
{
    const bool can_lead = c->leader.is_engine_able && c->jobs.room == JOURNAL_HAS_ROOM;
    if (c->leader.can_lead == can_lead)
        return;
    c->leader.can_lead = can_lead;
    if (c->replica)
        replica_set_can_lead(c->replica, can_lead);
    if (c->membership.member_count > 1)
        leader_yield_if_unable(c);
    if (can_lead && !is_leader(c))
        corosync_send_signal(c, MESSAGE_ABLE);
}

void leader_set_able(struct corosync_replication *c, bool is_able)
{
    if (c->leader.is_engine_able == is_able)
        return;
    c->leader.is_engine_able = is_able;
    leader_update_offer(c);
    report_missing_leader(c);
}

void leader_set_quorum(struct replication *r, bool has_quorum)
{
    struct corosync_replication *c = corosync_of(r);
    if (c->leader.lacks_quorum == !has_quorum)
        return;
    c->leader.lacks_quorum = !has_quorum;
    report_missing_leader(c);
}

/* Causes an election by leaving the group and joining it again. After a wait of Corosync the
 * heartbeats lead to that. */
void leader_yield_if_unable(struct corosync_replication *c)
{
    if (is_leader(c) && !c->leader.can_lead && !is_corosync_waiting(c))
        channel_rejoin(c->channel);
}

/* ---- this node leads ---- */

void leader_take_lead(struct corosync_replication *c)
{
    const struct membership *m = &c->membership;
    int r = requests_lead(c->requests, c->options.journal);
    if (r < 0) {
        leave_group(c, r);
        return;
    }
    c->leader.role = ROLE_LEADER;
    log_info("leads");
    c->host.lead(c->host.context, true);
    for (size_t i = 0; i < m->configured_count; i++)
        if (!membership_has_node(c, m->configured[i].id))
            c->host.gone(c->host.context, m->configured[i].name);
    corosync_send_signal(c, MESSAGE_LEADS);
    heartbeat_send(c);
}

static bool has_node_rows(const struct journal_batch *b)
{
    for (size_t i = 0; i < b->row_count; i++)
        if (b->rows[i].type == OBJECT_NODE)
            return true;
    return false;
}

void leader_store(struct corosync_replication *c, struct journal_batch *b)
{
    c->leader.batch = b;
    /* A node leaves the group before it is removed from corosync.conf, so only its row shows that
     * its vote ends. A frozen Corosync would block the call. */
    if (has_node_rows(b) && !is_corosync_waiting(c))
        membership_read_configuration(c);
    leave_group_on_error(c, requests_put_answers(c->requests, b, ++c->leader.batch_count));
}

void leader_propose_batch(struct corosync_replication *c)
{
    if (c->leader.role != ROLE_LEADER || !c->leader.batch || !replica_may_propose(c->replica))
        return;
    _cleanup_(buffer_fini) struct buffer out = {0};
    struct replica_info info;
    replica_get_info(c->replica, &info);
    int r = journal_batch_encode(c->leader.batch, &out);
    if (r == 0)
        r = replica_propose(c->replica, &out);
    if (r < 0) {
        leave_group(c, r);
        return;
    }
    c->leader.batch_entry = info.published + 1;
    c->leader.role = ROLE_PROPOSER;
}

bool leader_finish_batch(struct corosync_replication *c, uint64_t entry)
{
    if (c->leader.role != ROLE_PROPOSER || entry != c->leader.batch_entry)
        return false;
    const uint64_t batch_number = c->leader.batch_count;
    c->leader.batch = NULL;
    c->leader.role = ROLE_LEADER;
    c->host.stored(c->host.context, 0, c->jobs.room); /* the service may store the next batch */
    requests_own_committed(c->requests, batch_number);
    return true;
}
