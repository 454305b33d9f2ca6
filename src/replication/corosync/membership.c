/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "replication/corosync/internal.h"

/* Follows the members of the group, and takes this node out of it after an error. internal.h has
 * the diagram. */

#define FIRST_RETRY_USEC 1000000u
#define MAX_RETRY_USEC 16000000u

/* ---- this node leaves and returns ---- */

/* A node that soon fails again, say on a full disk, waits longer: each attempt makes the others
 * elect a leader. */
static uint64_t next_rejoin_delay(struct corosync_replication *c)
{
    struct membership *m = &c->membership;
    uint64_t now = 0;
    sd_event_now(c->options.loop, CLOCK_MONOTONIC, &now);
    const bool is_soon = m->retry_usec > 0 && now - m->left_usec < 4 * MAX_RETRY_USEC;
    m->left_usec = now;
    m->retry_usec = is_soon ? MIN(2 * m->retry_usec, MAX_RETRY_USEC) : FIRST_RETRY_USEC;
    return m->retry_usec;
}

/* Leaves the group, so that the other nodes continue without this one. The first error counts. */
void leave_group(struct corosync_replication *c, int error)
{
    struct membership *m = &c->membership;
    if (is_out_of_group(c))
        return;
    log_warning("replication_interrupted error=%s", log_quote(strerror(-error)));
    channel_set_on(c->channel, false);
    if (error == -EUCLEAN) {
        m->participation = NODE_CLOSING;
        c->host.ended(c->host.context, error, END_SERVICE);
    } else if (error == -EPROTONOSUPPORT) {
        m->participation = NODE_OUT_OUTDATED;
    } else if (error == -ENOTRECOVERABLE) {
        m->participation = NODE_OUT_AHEAD;
    } else { /* only here can another attempt succeed */
        m->participation = NODE_OUT_UNTIL_RETRY;
        corosync_start_timer(m->retry, next_rejoin_delay(c));
    }
}

void leave_group_on_error(struct corosync_replication *c, int result)
{
    if (result < 0)
        leave_group(c, result);
}

/* Joins again if the disk works. The node then starts over from its journal, with a new replica. */
static int on_membership_retry(sd_event_source *source, uint64_t, void *context)
{
    struct corosync_replication *c = context;
    int r = has_running_job(c) ? -EBUSY : corosync_test_disk(c->options.journal);
    if (r == 0)
        r = jobs_apply_published(c);
    if (r == -ENOTRECOVERABLE || r == -EUCLEAN) {
        c->host.ended(c->host.context, r, END_SERVICE);
        return 0;
    }
    if (r < 0) {
        corosync_start_timer(source, FIRST_RETRY_USEC);
        return 0;
    }
    replica_destroy(TAKE_PTR(c->replica));
    jobs_forget_replica(c);
    c->membership.participation = NODE_REJOINS;
    channel_set_on(c->channel, true);
    return 0;
}

/* ---- other node ids ---- */

static void restart_with_new_ids(struct corosync_replication *c)
{
    channel_set_on(c->channel, false);
    c->membership.participation = NODE_CLOSING;
    c->host.ended(c->host.context, 0, END_AND_START);
}

/* The replica and the requests keep the id with which they began. Returns whether it is valid. */
static bool check_own_node_id(struct corosync_replication *c)
{
    const uint32_t id = channel_self(c->channel);
    if (c->membership.own_id == 0)
        c->membership.own_id = id;
    if (c->membership.own_id == id)
        return true;
    log_info("node_renumbered id=%" PRIu32, id);
    restart_with_new_ids(c);
    return false;
}

void membership_renumber_voters(struct corosync_replication *c)
{
    struct entry entry;
    if (!replica_plan_renumbering(c->replica, &entry))
        return;
    const struct replica_write w = {
        .promised = entry.head.epoch, .followed = entry.head.epoch, .entries = &entry};
    const int r = corosync_write(c->options.journal, c->jobs.last_published, &w);
    if (r == -ENOTRECOVERABLE) { /* a sync has failed */
        c->membership.participation = NODE_CLOSING;
        c->host.ended(c->host.context, r, END_SERVICE);
    } else if (r < 0) {
        leave_group(c, r);
    } else {
        log_info("voters_renumbered");
        restart_with_new_ids(c);
    }
}

/* ---- the other nodes ---- */

bool membership_has_node(const struct corosync_replication *c, uint32_t node)
{
    return group_lists_node(c->membership.members, c->membership.member_count, node);
}

struct replication_peer membership_find_peer(const struct replication *r, uint32_t node)
{
    const struct corosync_replication *c = corosync_of(r);
    const struct membership *m = &c->membership;
    struct replication_peer peer = {.is_in_corosync =
                                        group_lists_node(m->ring, m->ring_count, node),
                                    .owes_usec = c->calls ? calls_oldest_usec(c->calls, node) : 0};
    struct replica_info info = {0};
    if (c->replica)
        replica_get_info(c->replica, &info);
    for (size_t i = 0; i < info.voter_count; i++)
        peer.has_vote |= info.members[i].node == node && info.members[i].is_voter;
    return peer;
}

void membership_read_configuration(struct corosync_replication *c)
{
    struct membership *m = &c->membership;
    uint32_t ids[GROUP_MAX_NODES];
    struct group_node nodes[GROUP_MAX_NODES]; /* an error must leave the known ones whole */
    int count = channel_configured(c->channel, nodes, GROUP_MAX_NODES);
    if (count < 0) {
        if (m->configured_count == 0) /* no history can begin without the configured nodes */
            leave_group(c, count);
        return;
    }
    m->configured_count = MIN((size_t)count, (size_t)GROUP_MAX_NODES);
    for (size_t i = 0; i < m->configured_count; i++) {
        m->configured[i] = nodes[i];
        ids[i] = m->configured[i].id;
        if (c->options.named && ids[i] == channel_self(c->channel))
            c->options.named(c->options.context, m->configured[i].name);
    }
    replica_set_configured(c->replica, ids, m->configured_count);
}

static bool is_configured_node_id(const struct membership *m, unsigned long id)
{
    for (size_t i = 0; i < m->configured_count; i++)
        if (m->configured[i].id == id)
            return true;
    return false;
}

static bool changes_node_list(const struct membership *m, const struct journal_row *row)
{
    if (row->type != OBJECT_NODE)
        return false;
    if (!row->json)
        return true;
    const unsigned long id = strtoul(row->key, NULL, 10); /* a remote node has a name instead */
    return id != 0 && !is_configured_node_id(m, id);
}

void membership_follow_batch(struct corosync_replication *c, const struct journal_batch *b)
{
    if (is_corosync_waiting(c)) /* a frozen Corosync would block the call */
        return;
    for (size_t i = 0; i < b->row_count; i++)
        if (changes_node_list(&c->membership, &b->rows[i])) {
            membership_read_configuration(c);
            return;
        }
}

static bool has_release_conflict(const struct corosync_replication *c)
{
    struct replica_info info;
    replica_get_info(c->replica, &info);
    return info.releases.older != 0;
}

/* A member that has left without ending its service is out of reach. The new ring says that too,
 * but only after the calls to that node have failed. */
static void drop_lost_from_ring(struct membership *m, const uint32_t *nodes, size_t count,
                                const uint32_t *ended, size_t ended_count)
{
    size_t kept = 0;
    for (size_t i = 0; i < m->ring_count; i++) {
        const uint32_t node = m->ring[i];
        if (!group_lists_node(m->members, m->member_count, node) ||
            group_lists_node(nodes, count, node) || group_lists_node(ended, ended_count, node))
            m->ring[kept++] = node;
    }
    m->ring_count = kept;
}

void membership_on_members(void *context, const uint32_t *nodes, size_t count,
                           const uint32_t *ended, size_t ended_count)
{
    struct corosync_replication *c = context;
    struct membership *m = &c->membership;
    if (count > 0 && !check_own_node_id(c))
        return;
    leader_end_epoch(c);
    if (count > 0)
        drop_lost_from_ring(m, nodes, count, ended, ended_count);
    for (size_t i = 0; i < count; i++)
        m->members[i] = nodes[i];
    m->member_count = count;
    m->fenced_unproven = 0;
    waiting_note_members(c);
    if (count > 0 && m->participation == NODE_REJOINS)
        m->participation = NODE_TAKES_PART;
    calls_members(c->calls, channel_self(c->channel), m->members, count);
    if (count > 0 && !c->replica)
        leave_group_on_error(c, corosync_create_replica(c));
    if (!c->replica)
        return;
    if (count > 0)
        membership_read_configuration(c);
    for (size_t i = 0; i < count; i++)
        if (nodes[i] != channel_self(c->channel))
            c->host.met(c->host.context, nodes[i]);
    const bool had_conflict = has_release_conflict(c);
    leave_group_on_error(c, replica_members(c->replica, nodes, MIN(count, (size_t)MAX_VOTERS)));
    for (size_t i = 0; i < ended_count; i++)
        leave_group_on_error(c, replica_set_peer_ended(c->replica, ended[i], true));
    if (had_conflict || has_release_conflict(c)) /* no message brings this news */
        report_missing_leader(c);
    corosync_step(c);
}

/* If Corosync has a node that is no member, its service has ended. The replica skips the
 * members. */
void membership_on_ring(void *context, const uint32_t *nodes, size_t count)
{
    struct corosync_replication *c = context;
    waiting_name_node(c, nodes, count);
    c->membership.ring_count = MIN(count, (size_t)GROUP_MAX_NODES);
    for (size_t i = 0; i < c->membership.ring_count; i++)
        c->membership.ring[i] = nodes[i];
    for (size_t i = 0; i < count && c->replica; i++)
        if (!is_configured_node_id(&c->membership, nodes[i]))
            membership_read_configuration(c);
    for (size_t i = 0; i < count && c->replica; i++)
        leave_group_on_error(c, replica_set_peer_ended(c->replica, nodes[i], true));
    corosync_step(c);
}

int membership_init(struct corosync_replication *c)
{
    return corosync_add_timer(c, on_membership_retry, &c->membership.retry);
}

void membership_close(struct corosync_replication *c)
{
    c->membership.participation = NODE_CLOSING;
    c->membership.retry = sd_event_source_disable_unref(c->membership.retry);
}
