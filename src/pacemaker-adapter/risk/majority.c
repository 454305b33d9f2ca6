/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/risk/majority.h"

#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/obstacle/survey.h"
#include "pacemaker-adapter/risk/standby.h"
#include "pacemaker-adapter/scheduler/simulated_cib.h"

static const struct replica_votes no_majority_needed = {0};

static bool can_replica_vote(const struct cib_resource *r)
{
    return r->role != CIB_STOPPED && r->condition != CIB_FAILED && r->owner && r->owner->online;
}

/* SQL Server counts its synchronous replicas, which have a positive score, and at most one that is
 * configuration-only. That one has the same score as the asynchronous ones, which do not vote.
 * The mode of a stopped replica is unknown, so it counts as a missing vote. */
static struct replica_votes count_configured_votes(const struct cib_resource *r,
                                                   const struct cib_node *gone)
{
    const struct cluster_state *s = r->state;
    unsigned running = 0, synchronous = 0, synchronous_left = 0, others_left = 0;
    for (const struct cib_resource *peer = s->resources; peer < s->resources + s->resource_count;
         peer++) {
        if (peer->xml != r->xml || !can_replica_vote(peer))
            continue;
        const bool stays = simulated_cib_host_of(peer->owner) != gone;
        running++;
        if (cib_number(standby_read_score(peer), -1) >= 0) {
            synchronous++;
            synchronous_left += stays;
        } else {
            others_left += stays;
        }
    }
    const unsigned configured = standby_count_configured(r);
    const unsigned stopped = configured > running ? configured - running : 0;
    const unsigned voters = synchronous + stopped + MIN(running - synchronous, 1u);
    /* A primary stays if it loses no replica. With only two it commits without the other one. */
    const bool loses_replica = synchronous_left + others_left < running;
    if (r->role == CIB_PROMOTED && (!loses_replica || voters <= 2))
        return no_majority_needed;
    return (struct replica_votes){voters / 2 + 1, synchronous_left + MIN(others_left, 1u)};
}

/* Galera's agent then restarts the survivor on its own. It ignores the mode in a larger cluster. */
static bool has_two_node_mode(const struct cib_resource *r)
{
    size_t members = 0;
    for (size_t i = 0; i < r->state->node_count; i++)
        members += r->state->nodes[i].kind == CIB_NODE_MEMBER;
    return members == 2 && cib_true(cib_parameter(r, r->nodes[0], "two_node_mode"), false);
}

static struct replica_votes count_joined_votes(const struct cib_resource *r,
                                               const struct cib_node *gone)
{
    const struct cluster_state *s = r->state;
    unsigned voters = 0, left = 0;
    for (const struct cib_resource *peer = s->resources; peer < s->resources + s->resource_count;
         peer++) {
        if (!can_replica_vote(peer))
            continue;
        const bool has_joined = peer->xml == r->xml && peer->role == CIB_PROMOTED;
        if (!has_joined && standby_find_agent(peer)->majority != MAJORITY_ARBITRATOR)
            continue;
        voters++;
        left += simulated_cib_host_of(peer->owner) != gone;
    }
    if (left == voters)
        return no_majority_needed;
    return (struct replica_votes){voters / 2 + 1, left};
}

struct replica_votes majority_count_votes(const struct cib_resource *r, const struct cib_node *gone,
                                          enum node_departure departure)
{
    if (!r->xml || !r->owner || (r->role != CIB_PROMOTED && r->role != CIB_UNPROMOTED))
        return no_majority_needed;
    switch (standby_find_agent(r)->majority) {
    case MAJORITY_OF_CONFIGURED:
        return count_configured_votes(r, gone);
    case MAJORITY_OF_JOINED:
        if (departure == DEPARTURE_CRASH && !has_two_node_mode(r))
            return count_joined_votes(r, gone);
        break;
    case MAJORITY_ARBITRATOR:
    case MAJORITY_NONE:
        break;
    }
    return no_majority_needed;
}
