/* SPDX-License-Identifier: MIT */
#include "replication/replica_internal.h"

/* Keeps a journal out of the election if the members have another one with a better claim to be
 * the cluster's. Each node decides only about its own STATE, so all releases still elect alike. */

const struct candidate *candidate_of(const struct replica *r, uint32_t node)
{
    for (size_t i = 0; i < r->admission.count; i++)
        if (r->admission.candidates[i].node == node)
            return &r->admission.candidates[i];
    return NULL;
}

static bool has_own_vote(const struct candidate *c)
{
    return is_voter_in(&c->hello.voters, c->node, c->hello.journal);
}

void admission_make_hello(const struct replica *r, struct message *state)
{
    state->type = MESSAGE_HELLO;
    state->keeps_leader = true;
    state->release = r->host.release;
    state->has_served = r->has_served;
    state->has_yielded = r->admission.rival != 0;
    /* A HELLO does not tell which voters have never been present. */
    for (size_t i = 0; i < state->voters.count; i++)
        if (state->voters.items[i].journal == 0)
            state->voters.items[i].journal = UINT64_MAX;
}

/* ---- whether two journals agree ---- */

/* Nothing is committed without an only voter. So one that lacks applied entries was rolled back. */
static bool has_continued_its_past(const struct candidate *a, const struct candidate *b)
{
    const struct message *x = &a->hello, *y = &b->hello;
    return has_own_vote(a) && x->voters.count == 1 && x->followed > y->followed &&
           x->number < y->summary.applied;
}

static enum agreement compare_candidates(const struct replica *r, const struct candidate *a,
                                         const struct candidate *b)
{
    const struct message *x = &a->hello, *y = &b->hello;
    if (!x->formed || !y->formed)
        return JOURNALS_AGREE;
    if (x->history != y->history)
        return JOURNALS_DIFFER;
    if (has_continued_its_past(a, b) || has_continued_its_past(b, a))
        return JOURNALS_DIFFER;
    if (!x->summary.last.checksum || !y->summary.last.checksum)
        return JOURNALS_AGREE;
    if (x->summary.last.revision > y->summary.last.revision)
        return a->verdicts[b - r->admission.candidates];
    if (x->summary.last.revision < y->summary.last.revision)
        return b->verdicts[a - r->admission.candidates];
    return x->summary.last.checksum == y->summary.last.checksum ? JOURNALS_AGREE : JOURNALS_DIFFER;
}

enum agreement admission_compare(const struct replica *r, uint32_t node, uint32_t other)
{
    const struct candidate *a = candidate_of(r, node), *b = candidate_of(r, other);
    if (node == other)
        return JOURNALS_AGREE;
    return a && b ? compare_candidates(r, a, b) : JOURNALS_UNCOMPARED;
}

bool admission_contradicts(const struct replica *r, struct change_mark mark)
{
    const uint64_t own =
        mark.checksum ? r->host.reader->checksum(r->host.context, mark.revision) : 0;
    return own != 0 && own != mark.checksum;
}

/* The longer journal of two looks up the last change of the shorter one. */
static int send_verdict(struct replica *r, const struct candidate *own, const struct candidate *c)
{
    const struct change_mark last = c->hello.summary.last;
    if (compare_candidates(r, own, c) != JOURNALS_UNCOMPARED ||
        own->hello.summary.last.revision < last.revision)
        return 0;
    const struct message m = {.type =
                                  admission_contradicts(r, last) ? MESSAGE_DIFFERS : MESSAGE_AGREES,
                              .number = last.checksum};
    return replica_send(r, &m);
}

int admission_on_hello(struct replica *r, uint32_t from, const struct message *m)
{
    struct admission *a = &r->admission;
    if (candidate_of(r, from))
        return 0;
    struct candidate *added = &a->candidates[a->count++];
    *added = (struct candidate){.node = from, .hello = *m};
    const struct candidate *own = candidate_of(r, r->self);
    if (own != added)
        return own ? send_verdict(r, own, added) : 0;
    int e = 0;
    for (size_t i = 0; i < a->count && e == 0; i++)
        e = send_verdict(r, own, &a->candidates[i]);
    return e;
}

void admission_on_verdict(struct replica *r, uint32_t from, const struct message *m)
{
    struct candidate *sender = (struct candidate *)candidate_of(r, from);
    for (size_t i = 0; sender && i < r->admission.count; i++)
        if (r->admission.candidates[i].hello.summary.last.checksum == m->number &&
            sender->verdicts[i] == JOURNALS_UNCOMPARED)
            sender->verdicts[i] = m->type == MESSAGE_AGREES ? JOURNALS_AGREE : JOURNALS_DIFFER;
}

/* ---- which of two journals is the cluster's ---- */

/* Counts the members that share a journal. Clones of a single machine do not count. */
static size_t count_supporters(const struct replica *r, const struct candidate *of)
{
    size_t count = 0;
    for (size_t i = 0; i < r->admission.count; i++) {
        const struct candidate *c = &r->admission.candidates[i];
        const bool is_clone = was_always_alone(&c->hello.voters) && !has_own_vote(c);
        count += c->hello.formed && !is_clone && compare_candidates(r, of, c) == JOURNALS_AGREE;
    }
    return count;
}

static bool is_older_journal(const struct candidate *a, const struct candidate *b)
{
    return a->hello.summary.first_ns != 0 && a->hello.summary.first_ns < b->hello.summary.first_ns;
}

static bool is_larger_journal(const struct candidate *a, const struct candidate *b)
{
    return a->hello.summary.last.revision > b->hello.summary.last.revision;
}

static bool has_later_voters(const struct candidate *a, const struct candidate *b)
{
    return a->hello.history == b->hello.history && a->hello.voters.since > b->hello.voters.since;
}

/* A history that release 1.2.0 has recovered is of no family, but its journal kept its number. */
static bool is_recovered_from(const struct candidate *a, const struct candidate *b)
{
    const bool is_related = ((a->hello.history ^ b->hello.history) & HISTORY_FAMILY) == 0 ||
                            is_voter_in(&b->hello.voters, a->node, a->hello.journal);
    return is_related && election_recoveries(&a->hello) > election_recoveries(&b->hello);
}

/* A mere copy of a recovered journal, as from a test system, could not lead. */
static bool replaces_history_of(const struct replica *r, const struct candidate *a,
                                const struct candidate *b)
{
    return is_recovered_from(a, b) && (has_own_vote(a) || count_supporters(r, a) > 1);
}

static bool was_put_to_use(const struct candidate *c)
{
    return c->hello.summary.key_count > 0 || c->hello.summary.resource_count > 0;
}

/* An installation leaves such a journal, if Corosync has run with its stock configuration. */
static bool is_leftover_beside(const struct candidate *a, const struct candidate *b)
{
    if (!was_always_alone(&a->hello.voters))
        return false;
    if (!was_put_to_use(a) && was_put_to_use(b))
        return true;
    if (was_always_alone(&b->hello.voters))
        return was_put_to_use(a) == was_put_to_use(b) && is_older_journal(b, a);
    return !is_older_journal(a, b) || !is_larger_journal(a, b);
}

/* A cluster of one node that is in use is no leftover beside a node that has just started. */
static bool loses_as_leftover(const struct candidate *a, const struct candidate *b)
{
    const bool is_running = was_put_to_use(a) && a->hello.has_served && !b->hello.has_served;
    return is_leftover_beside(a, b) && !is_running;
}

static bool can_elect_primary(const struct replica *r, const struct candidate *c)
{
    return is_majority(count_supporters(r, c), c->hello.voters.count);
}

/* Breaks a tie in the same way for all who share a journal. */
static uint32_t rank_in_tie(const struct replica *r, const struct candidate *of)
{
    uint32_t rank = of->node;
    for (size_t i = 0; i < r->admission.count; i++) {
        const struct candidate *c = &r->admission.candidates[i];
        if (c->hello.formed && compare_candidates(r, of, c) == JOURNALS_AGREE)
            rank = MIN(rank, c->node);
    }
    return rank;
}

/* This decides only who leads until the administrator has chosen. Each reason has a scenario in
 * test_admission.c. */
static bool has_better_claim(const struct replica *r, const struct candidate *a,
                             const struct candidate *b)
{
    const size_t for_a = count_supporters(r, a), for_b = count_supporters(r, b);
    const bool reasons[][2] = {
        /* for a, and for b; the first difference decides */
        {replaces_history_of(r, a, b), replaces_history_of(r, b, a)},
        {for_a > for_b, for_b > for_a},
        {!a->hello.has_yielded, !b->hello.has_yielded},
        {loses_as_leftover(b, a), loses_as_leftover(a, b)},
        {a->hello.has_served, b->hello.has_served},
        {can_elect_primary(r, a), can_elect_primary(r, b)},
        {has_later_voters(a, b), has_later_voters(b, a)},
        {is_older_journal(a, b), is_older_journal(b, a)},
    };
    for (size_t i = 0; i < ARRAY_SIZE(reasons); i++)
        if (reasons[i][0] != reasons[i][1])
            return reasons[i][0];
    const uint32_t rank_a = rank_in_tie(r, a), rank_b = rank_in_tie(r, b);
    return rank_a != rank_b ? rank_a < rank_b : a->node < b->node;
}

/* A first start that was interrupted leaves a history that any other one may replace. */
static bool has_claim(const struct candidate *c)
{
    const bool is_unfinished =
        c->hello.number <= 1 && c->hello.summary.applied == 0 && c->hello.voters.count > 1;
    return c->hello.formed && !is_unfinished;
}

/* Returns a member whose journal differs and has the better claim, or 0. */
static uint32_t find_rival(const struct replica *r, const struct candidate *of)
{
    const struct candidate *best = NULL;
    for (size_t i = 0; i < r->admission.count; i++) {
        const struct candidate *c = &r->admission.candidates[i];
        if (!has_claim(c) || compare_candidates(r, of, c) != JOURNALS_DIFFER)
            continue;
        if (has_better_claim(r, c, of) && (!best || has_better_claim(r, c, best)))
            best = c;
    }
    return best ? best->node : 0;
}

/* ---- whether this node takes part ---- */

static bool are_all_compared(const struct replica *r)
{
    const struct admission *a = &r->admission;
    for (size_t i = 0; i < a->count; i++)
        for (size_t k = 0; k < i; k++)
            if (compare_candidates(r, &a->candidates[i], &a->candidates[k]) == JOURNALS_UNCOMPARED)
                return false;
    return a->count == r->node_count;
}

/* Most members do not wait for the others, which may hang. */
static bool has_most_supporters(const struct replica *r, const struct candidate *own)
{
    size_t possible = 0;
    for (size_t i = 0; i < r->node_count; i++) {
        const struct candidate *c = candidate_of(r, r->nodes[i]);
        possible += !c || compare_candidates(r, own, c) != JOURNALS_AGREE;
    }
    return count_supporters(r, own) > possible;
}

/* A journal from a time with fewer voters could elect itself. Returns a member with later voters,
 * whose STATE must come first, or 0. */
static uint32_t find_successor(const struct replica *r, const struct candidate *own)
{
    const struct message *x = &own->hello;
    if (is_majority(x->voters.count / 2 + 1, r->node_count))
        return 0;
    for (size_t i = 0; i < r->admission.count; i++) {
        const struct candidate *c = &r->admission.candidates[i];
        if (c->hello.followed >= x->followed && has_later_voters(c, own) &&
            compare_candidates(r, own, c) == JOURNALS_AGREE && !find_rival(r, c))
            return c->node;
    }
    return 0;
}

/* A newcomer does not take over while the cluster's node restarts. */
static bool awaits_rival(const struct replica *r, size_t supporters)
{
    const uint32_t rival = r->admission.rival;
    return has_node_id(r->configured, r->configured_count, rival) &&
           !has_node_id(r->nodes, r->node_count, rival) &&
           !is_majority(supporters, r->configured_count);
}

static enum standing judge_own_journal(struct replica *r)
{
    const struct candidate *own = candidate_of(r, r->self);
    if (r->last_head.voters.count == 0)
        return STANDING_ADMITTED;
    if (r->node_count == 1)
        return awaits_rival(r, 1) ? STANDING_KEPT_OUT : STANDING_ADMITTED;
    if (!own)
        return STANDING_OPEN;
    if (!has_claim(own))
        return STANDING_ADMITTED;
    const uint32_t rival = find_rival(r, own);
    const bool yields = rival || awaits_rival(r, count_supporters(r, own));
    if ((yields || r->admission.rival || !has_most_supporters(r, own)) && !are_all_compared(r))
        return STANDING_OPEN;
    if (rival) {
        r->admission.rival = rival;
        r->admission.last_met = *candidate_of(r, rival);
    }
    if (yields)
        return STANDING_KEPT_OUT;
    const uint32_t successor = find_successor(r, own);
    if (successor && r->primary == r->self)
        return STANDING_KEPT_OUT;
    return successor && !peer_of(r, successor) ? STANDING_OPEN : STANDING_ADMITTED;
}

bool admission_decide(struct replica *r)
{
    struct admission *a = &r->admission;
    if (a->standing == STANDING_OPEN)
        a->standing = judge_own_journal(r);
    if (a->standing == STANDING_ADMITTED)
        a->rival = 0;
    return a->standing == STANDING_ADMITTED && !releases_find_conflict(r).keeps_out;
}

void admission_on_members(struct replica *r)
{
    r->admission.count = 0;
    r->admission.standing = STANDING_OPEN;
    r->admission.owes_hello = r->node_count > 1;
}

/* ---- what the administrator is told ---- */

void admission_on_follow(struct replica *r)
{
    const struct candidate *own = candidate_of(r, r->self), *p = candidate_of(r, r->primary);
    r->admission.last_met = p ? *p : (struct candidate){0};
    /* Most members were admitted before the HELLO of the recovered journal arrived. */
    if (own && p && has_claim(own) && own->hello.history != p->hello.history &&
        replaces_history_of(r, p, own))
        r->admission.rival = p->node;
}

/* Returns the node whose journal the administrator may choose instead of this one, or NULL. */
static const struct candidate *find_contender(const struct replica *r,
                                              const struct replica_info *info)
{
    const struct admission *a = &r->admission;
    if (info->is_foreign)
        return candidate_of(r, r->primary);
    if (info->rival)
        return &a->last_met;
    for (size_t i = 0; i < a->count && !r->primary; i++)
        if (has_claim(&a->candidates[i]) &&
            admission_compare(r, r->self, a->candidates[i].node) == JOURNALS_DIFFER)
            return &a->candidates[i];
    return NULL;
}

/* This node has no HELLO of its own while it is alone, so its disk stands in. */
static bool is_own_journal_replaced_by(const struct replica *r, const struct candidate *c)
{
    const struct candidate own = {.hello = {.formed = true,
                                            .history = r->disk.history,
                                            .followed = r->disk.followed,
                                            .voters = r->last_head.voters}};
    return is_recovered_from(c, &own);
}

void admission_describe(const struct replica *r, struct replica_info *info)
{
    const struct admission *a = &r->admission;
    const struct voters *v = &r->last_head.voters;
    /* The choice stays open while the members change, as when one after the other joins. */
    if (a->standing != STANDING_ADMITTED && r->node_count > 0)
        info->rival = a->rival;
    info->must_rejoin = releases_demand_rejoin(r) || (a->standing == STANDING_KEPT_OUT &&
                                                      r->node_count > 1 && peer_of(r, r->self));
    const struct candidate *contender = find_contender(r, info);
    const struct candidate *other = contender ? contender : candidate_of(r, r->primary);
    info->contender = contender ? contender->node : 0;
    info->is_replaced =
        contender && (info->is_foreign || info->rival) && is_own_journal_replaced_by(r, contender);
    info->own = r->own;
    info->other_node = (other ? other : &a->last_met)->node;
    info->other = (other ? other : &a->last_met)->hello.summary;
    if (other)
        info->cluster_history = other->hello.history;
    else if (v->count > 0 && !was_always_alone(v))
        info->cluster_history = r->disk.history;
    info->cluster_promised = a->last_met.hello.epoch;
    for (size_t i = 0; i < a->count; i++)
        info->cluster_promised = MAX(info->cluster_promised, a->candidates[i].hello.epoch);
}
