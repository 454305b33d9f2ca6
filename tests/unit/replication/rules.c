/* SPDX-License-Identifier: MIT */
#include "unit/replication/rules.h"

/* A set of nodes has a bit for each. */

static int count_nodes(unsigned nodes)
{
    return __builtin_popcount(nodes);
}

static unsigned nodes_of_voters(const struct voters *v)
{
    unsigned nodes = 0;
    for (size_t i = 0; i < v->count; i++)
        nodes |= 1u << (v->items[i].node - 1);
    return nodes;
}

static unsigned voters_on_disk(const struct node *n)
{
    return nodes_of_voters(&n->entries[n->last].head.voters);
}

static bool are_most_of(unsigned nodes, unsigned voters)
{
    return 2 * count_nodes(nodes & voters) > count_nodes(voters);
}

static unsigned nodes_that_promised(uint64_t epoch)
{
    unsigned nodes = 0;
    for (int i = 0; i < sim.count; i++)
        nodes |= (unsigned)(sim.nodes[i].promised >= epoch) << i;
    return nodes;
}

static unsigned nodes_not_better_than(const struct node *best)
{
    unsigned nodes = 0;
    for (int i = 0; i < sim.count; i++) {
        const struct node *n = &sim.nodes[i];
        if (n->followed != best->followed ? n->followed < best->followed : n->last <= best->last)
            nodes |= 1u << i;
    }
    return nodes;
}

/* Returns whether these nodes would elect a primary, if they booted together. */
static bool could_elect(unsigned nodes)
{
    for (int i = 0; i < sim.count; i++) {
        const struct node *n = &sim.nodes[i];
        if (nodes >> i & 1 && are_most_of(nodes & nodes_not_better_than(n), voters_on_disk(n)))
            return true;
    }
    return false;
}

static void check_new_epoch(const struct node *n, uint64_t epoch)
{
    const unsigned voters = voters_on_disk(n), promised = nodes_that_promised(epoch) & n->members;
    const unsigned beaten = nodes_not_better_than(n) & n->members;
    const bool is_outdated = nodes_that_promised(epoch + 1); /* the disks may have moved on */
    CHECK(is_outdated || beaten == n->members || are_most_of(beaten, voters),
          "the primary does not have the best journal");
    if (are_most_of(promised, voters))
        return;
    CHECK(promised == n->members && 2 * count_nodes(promised & voters) == count_nodes(voters),
          "an epoch with too few promises");
    unsigned ended = 0;
    for (int i = 0; i < sim.count; i++)
        ended |= (unsigned)n->may_learn_end[i] << i;
    CHECK(ended & voters & ~n->members, "a half continues, and no other voter has ended");
    CHECK(is_outdated || !could_elect(~n->members), "a half continues, and so could the others");
}

/* Otherwise two primaries that do not know of each other's change could each have a majority. */
static void check_new_voters(const struct node *n, const struct entry *e)
{
    const unsigned before = voters_on_disk(n), after = nodes_of_voters(&e->head.voters);
    if (before == after)
        return;
    CHECK(count_nodes(before ^ after) == 1, "several voters change at once");
    CHECK(!(before & ~after & n->members), "a member loses its vote");
    if (are_most_of(n->members, before)) {
        CHECK(n->entries[n->published].head.epoch == e->head.epoch,
              "the voters change before the primary has committed an entry");
        return;
    }
    for (int i = 0; i < sim.count && count_nodes(n->members) > 1; i++)
        CHECK(!(n->members >> i & 1) || sim.nodes[i].followed >= e->head.epoch,
              "a half drops a voter before node %d has followed", i + 1);
}

/* A lost disk takes its promises along. */
void rules_check_message(const struct node *n, const struct buffer *message)
{
    struct message m;
    if (sim.is_disk_lost || n->last == 0)
        return;
    CHECK(message_decode(message->data, message->size, &m) == 0, "a damaged message");
    if (m.type == MESSAGE_FOLLOW)
        check_new_epoch(n, m.epoch);
    for (const struct entry *e = m.entries; e; e = e->next)
        if (e->number > n->last)
            check_new_voters(n, e);
    message_fini(&m);
}

void rules_check_write(const struct node *n)
{
    for (const struct event *e = n->out.first; e; e = e->next) {
        struct message m;
        CHECK(message_decode(e->data.data, e->data.size, &m) == 0 && m.type != MESSAGE_STATE,
              "a node writes while its STATE is on the way");
        message_fini(&m);
    }
}

void rules_check_node(const struct node *n, const struct replica_info *info)
{
    CHECK(sim.is_administered || !info->rival, "an honest node is kept out");
    if (!sim.is_disk_lost && info->awaits_fencing && count_nodes(n->members) == 1)
        CHECK(!could_elect(~n->members), "a node could continue alone, and so could the others");
}
