/* SPDX-License-Identifier: MIT */
#include "replication/replica_internal.h"

/* Elects the primary. All members count the same STATEs in the same order, so all come to the same result. */

/* The best journal has followed the latest epoch, and is the longest of those. */
static bool has_better_journal(const struct replica_peer *a, const struct replica_peer *b)
{
    if (a->state.followed != b->state.followed)
        return a->state.followed > b->state.followed;
    if (a->state.number != b->state.number)
        return a->state.number > b->state.number;
    if (!a->state.formed && a->state.revision != b->state.revision)
        return a->state.revision > b->state.revision;
    if (a->state.can_lead != b->state.can_lead)
        return a->state.can_lead;
    return a->node < b->node;
}

static const struct replica_peer *find_best_peer(const struct replica *r, bool formed,
                                                 uint64_t history)
{
    const struct replica_peer *best = NULL;
    for (size_t i = 0; i < r->peer_count; i++) {
        const struct replica_peer *m = &r->peers[i];
        if (m->state.formed == formed && (!formed || m->state.history == history) &&
            (!best || has_better_journal(m, best)))
            best = m;
    }
    return best;
}

const struct replica_peer *election_best_peer(const struct replica *r, uint64_t history)
{
    return find_best_peer(r, true, history);
}

static size_t count_votes(const struct replica *r, const struct voters *v, uint64_t history,
                          bool (*has)(const struct replica_peer *m))
{
    size_t count = 0;
    for (size_t i = 0; i < v->count; i++) {
        const struct replica_peer *m = peer_of_voter(r, &v->items[i]);
        count += m && belongs_to_history(&m->state, history) && has(m);
    }
    return count;
}

static bool peer_is_present(const struct replica_peer *m)
{
    return m != NULL;
}

static bool peer_has_promised(const struct replica_peer *m)
{
    return m->has_promised;
}

static void elect_primary(struct replica *r, const struct replica_peer *primary,
                          const struct voters *voters)
{
    r->primary = primary->node;
    r->voters = *voters;
    for (size_t i = 0; i < r->peer_count; i++)
        r->epoch = MAX(r->epoch, r->peers[i].state.epoch);
    r->epoch++;
}

/* A majority of two is two. The survivor may continue alone if it has seen every change of the voters and the other
 * service has ended. */
static bool may_continue_alone(const struct replica *r, const struct replica_peer *best)
{
    const struct voters *v = &best->state.voters;
    return v->count == 2 && r->node_count == 1 && best->node == r->self && r->is_unbroken &&
           r->ended_peer != 0 && is_voter_in(v, r->self, r->disk.journal) &&
           (v->items[0].node == r->ended_peer || v->items[1].node == r->ended_peer);
}

static bool elect_in_history(struct replica *r, uint64_t history)
{
    const struct replica_peer *best = find_best_peer(r, true, history);
    const struct voters *v = &best->state.voters;
    if (is_majority(count_votes(r, v, history, peer_is_present), v->count)) {
        elect_primary(r, best, v);
        return true;
    }
    if (!may_continue_alone(r, best))
        return false;
    struct voters alone = {.count = 1, .items = {v->items[v->items[1].node == r->self]}};
    elect_primary(r, best, &alone);
    r->is_alone = true;
    return true;
}

bool election_misses_journal(const struct replica *r)
{
    bool misses = false;
    for (size_t i = 0; i < r->peer_count; i++) {
        if (r->peers[i].state.formed)
            return false;
        misses = misses || r->peers[i].state.misses_journal;
    }
    return misses;
}

/* Begins a history with journals that were in no cluster yet, if a majority of the configured nodes is present. All
 * configured nodes become voters, so the absent ones cannot begin another history. */
static void form_first_history(struct replica *r)
{
    const struct replica_peer *founder = find_best_peer(r, false, 0);
    struct voters v = founder->state.voters;
    size_t here = 0;
    for (size_t i = 0; i < v.count; i++) {
        const struct replica_peer *m = peer_of(r, v.items[i].node);
        here += m != NULL;
        v.items[i].journal = m ? m->state.journal : 0;
        v.items[i].format = m ? m->state.format : 1;
    }
    if (!is_majority(here, v.count))
        return;
    elect_primary(r, founder, &v);
    r->is_forming = true;
}

uint64_t election_recoveries(const struct message *state)
{
    return state->formed ? state->followed >> RECOVERIES_SHIFT : 0;
}

void election_try(struct replica *r)
{
    bool none_has_formed = true;
    for (size_t i = 0; i < r->peer_count && !r->epoch; i++) {
        const struct message *state = &r->peers[i].state;
        if (state->formed && election_recoveries(state) == r->recoveries &&
            elect_in_history(r, state->history))
            return;
        none_has_formed = none_has_formed && !state->formed;
    }
    /* If a node knows that an absent one has the cluster's journal, all wait: that node may just be restarting. */
    if (none_has_formed && r->peer_count == r->node_count && !election_misses_journal(r))
        form_first_history(r);
}

uint32_t election_elder(const struct replica *r)
{
    const struct replica_peer *best = NULL;
    for (size_t i = 0; i < r->peer_count; i++)
        if (r->peers[i].state.formed && (!best || has_better_journal(&r->peers[i], best)))
            best = &r->peers[i];
    return best && best->state.history != r->disk.history ? best->node : 0;
}

bool election_is_won(const struct replica *r)
{
    const struct replica_peer *p = peer_of(r, r->primary);
    return is_majority(count_votes(r, &r->voters, p->state.history, peer_has_promised),
                       r->voters.count);
}
