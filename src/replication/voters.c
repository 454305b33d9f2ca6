/* SPDX-License-Identifier: MIT */
#include "replication/replica_internal.h"

/* Decides which journals have a vote. tests/long/model-checking/voters.pml is its checked model. */

#define IN_STEP 16 /* entries that a journal may lack when it gets its vote */

/* Allows a small lag, because under load the slowest node never has every entry. */
static bool is_in_step(const struct replica *r, const struct replica_peer *m)
{
    return m->has_acknowledged && m->number + IN_STEP >= r->length;
}

static void remove_voter(struct voters *v, size_t at)
{
    v->count--;
    for (; at < v->count; at++)
        v->items[at] = v->items[at + 1];
}

/* A journal gets its vote when it is in step. A member keeps its vote, because half of the voters
 * rely on that. */
bool voters_change(const struct replica *r, struct voters *v)
{
    for (size_t i = 0; i < v->count; i++) {
        struct voter *voter = &v->items[i];
        const struct replica_peer *m = peer_of(r, voter->node);
        bool is_configured = has_node_id(r->configured, r->configured_count, voter->node);
        bool is_replaced = m && voter->journal && m->state.journal != voter->journal;
        bool is_absent = !has_node_id(r->nodes, r->node_count, voter->node);
        if ((is_absent && r->configured_count > 0 && !is_configured) || is_replaced) {
            remove_voter(v, i);
            return true;
        }
        if (m && !voter->journal && is_in_step(r, m)) {
            voter->journal = m->state.journal;
            voter->format = m->state.format;
            return true;
        }
        if (m && voter->journal && voter->format != m->state.format) {
            voter->format = m->state.format;
            return true;
        }
    }
    for (size_t i = 0; i < r->peer_count; i++) {
        const struct replica_peer *m = &r->peers[i];
        bool is_listed = false;
        for (size_t k = 0; k < v->count; k++)
            is_listed = is_listed || v->items[k].node == m->node;
        if (is_listed || !is_in_step(r, m) || v->count == MAX_VOTERS)
            continue;
        v->items[v->count++] =
            (struct voter){.node = m->node, .journal = m->state.journal, .format = m->state.format};
        return true;
    }
    return false;
}

/* ---- half of the voters ---- */

void voters_note_epoch(struct replica *r, bool is_committed)
{
    struct node_set steady = {0};
    if (is_committed)
        r->involved.count = 0;
    for (size_t i = 0; i < r->node_count; i++)
        node_set_put(&r->involved, r->nodes[i], true);
    for (size_t i = 0; i < r->voters.count; i++) {
        const uint32_t node = r->voters.items[i].node;
        node_set_put(&r->involved, node, true);
        if (has_node_id(r->nodes, r->node_count, node))
            node_set_put(&steady, node, is_committed || node_set_has(&r->steady, node));
    }
    r->steady = steady;
}

/* The other half can commit one change of the voters unseen: it can drop a node that was absent,
 * or add one that was present. It may also have missed the last change. */
bool voters_are_steady_half(const struct replica *r, const struct voters *v)
{
    size_t steady = 0, listed = 0;
    for (size_t i = 0; i < r->node_count; i++)
        steady += node_set_has(&r->steady, r->nodes[i]);
    for (size_t i = 0; i < v->count; i++)
        listed += node_set_has(&r->involved, v->items[i].node);
    return steady > 0 && steady == r->node_count && 2 * r->node_count == v->count &&
           listed == r->involved.count;
}

/* An absent voter may hold another change of the voters, which was never committed. That journal
 * must lose against each member's before any of them stores this change. A single member needs no
 * write of its own for that. */
static bool have_all_followed(const struct replica *r)
{
    size_t count = 0;
    for (size_t i = 0; i < r->peer_count; i++)
        count += r->peers[i].has_acknowledged;
    return count == r->node_count || r->node_count == 1;
}

/* Only one voter goes, so that each new majority shares a node with each old one. */
bool voters_break_tie(struct replica *r, struct voters *v)
{
    if (!r->is_half || r->primary != r->self || !have_all_followed(r))
        return false;
    size_t absent = 0;
    for (size_t i = 0; i < v->count; i++)
        if (!peer_of_voter(r, &v->items[i]))
            absent = i;
    remove_voter(v, absent);
    r->is_half = false;
    return true;
}
