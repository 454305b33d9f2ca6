/* SPDX-License-Identifier: MIT */
#include "replication/replica_internal.h"

/* A vote belongs to a journal under a node id. In a cluster that was set up anew the same journals
 * can have other ids, and then no election succeeds. This file finds their new ids. */

/* A member that is kept out of the election sends no STATE. */
static bool is_journal_known(const struct replica *r, uint32_t node)
{
    return peer_of(r, node) || admission_compare(r, r->self, node) == JOURNALS_DIFFER;
}

static bool has_heard_all_configured(const struct replica *r)
{
    for (size_t i = 0; i < r->configured_count; i++)
        if (!is_journal_known(r, r->configured[i]))
            return false;
    return r->configured_count > 0 && r->configured_count == r->node_count;
}

/* A journal from another cluster must not get a majority in this way. */
static bool has_only_own_history(const struct replica *r)
{
    for (size_t i = 0; i < r->peer_count; i++)
        if (!belongs_to_history(&r->peers[i].state, r->disk.history))
            return false;
    return true;
}

static bool has_best_journal(const struct replica *r)
{
    const struct replica_peer *best = election_best_peer(r, r->disk.history);
    return best && best->node == r->self;
}

/* Returns the node that has the journal, or 0 if none has it or a machine was cloned. */
static uint32_t find_journal_holder(const struct replica *r, uint64_t journal)
{
    uint32_t node = 0;
    for (size_t i = 0; i < r->peer_count; i++) {
        if (r->peers[i].state.journal != journal)
            continue;
        if (node)
            return 0;
        node = r->peers[i].node;
    }
    return node;
}

bool replica_plan_renumbering(const struct replica *r, struct entry *ret)
{
    if (r->epoch || r->is_writing || r->owes_state || r->states_on_way > 0)
        return false;
    if (!has_heard_all_configured(r) || !has_only_own_history(r) || !has_best_journal(r))
        return false;

    const struct voters *former = &r->last_head.voters;
    struct voters found = {.since = r->last + 1};
    bool has_moved = false;
    for (size_t i = 0; i < former->count; i++) {
        struct voter voter = former->items[i];
        voter.node = find_journal_holder(r, voter.journal);
        if (!voter.node)
            continue;
        has_moved = has_moved || voter.node != former->items[i].node;
        found.items[found.count++] = voter;
    }
    if (!has_moved || !is_majority(found.count, former->count))
        return false;

    uint64_t promised = 0;
    for (size_t i = 0; i < r->peer_count; i++)
        promised = MAX(promised, r->peers[i].state.epoch);
    *ret = (struct entry){
        .number = r->last + 1,
        .head = {.epoch = promised + 1, .format = r->last_head.format, .voters = found}};
    return true;
}
