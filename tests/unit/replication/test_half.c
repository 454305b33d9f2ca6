/* SPDX-License-Identifier: MIT */
#include "unit/replication/simulation.h"

/* Checks when half of the voters continue, and when they wait. Each scenario begins with a whole
 * cluster, and is played in several random orders. */

enum { A = 1, B = 2, C = 4, D = 8, ALL = 63 }; /* sets of nodes */

#define NODES_FOREACH(n, set)                                                                      \
    for (struct node *n = sim.nodes; n < sim.nodes + sim.count; n++)                               \
        if ((set) >> (n - sim.nodes) & 1)
#define CONTINUES() CHECK(has_new_entries(), "%s, line %d: the nodes wait", __func__, __LINE__)
#define WAITS() CHECK(!has_new_entries(), "%s, line %d: the nodes continue", __func__, __LINE__)
#define WORK_UNTIL(set, condition)                                                                 \
    for (int left = 100000; !(condition); left--) {                                                \
        CHECK(left > 0, "%s: never %s", __func__, #condition);                                     \
        work_on(set, 1);                                                                           \
    }

static void work_on(unsigned set, int steps)
{
    for (; steps > 0; steps--, sim.step++) {
        const unsigned chosen = 1u << below(sim.count);
        NODES_FOREACH (n, set & chosen) {
            node_work(n);
            if (below(8) == 0)
                node_learn_ends(n);
        }
    }
}

static bool has_new_entries(void)
{
    work_on(ALL, 200 * sim.count * sim.count);
    const uint64_t before = sim.told_count;
    for (int i = 0; i < 10000 && sim.told_count == before; i++)
        work_on(ALL, 1);
    return sim.told_count > before;
}

/* These nodes form one side, and all others another one. */
static void cut_off(unsigned set)
{
    NODES_FOREACH (n, ALL) {
        n->side = (int)(set >> (n - sim.nodes) & 1);
    }
    tell_members(0);
    tell_members(1);
}

static void switch_off(unsigned set)
{
    NODES_FOREACH (n, set) {
        node_crash(n);
    }
    for (int side = 0; side < 2; side++)
        if (sim.untold[side])
            tell_members(side);
}

static void switch_on(unsigned set, int side)
{
    NODES_FOREACH (n, set) {
        n->side = side;
        node_start(n);
    }
    tell_members(side);
}

static void configure_without(unsigned set)
{
    for (int i = 0; i < sim.count; i++)
        sim.is_left_out[i] = set >> i & 1;
    NODES_FOREACH (n, ALL) {
        if (n->replica)
            node_configure(n);
    }
}

static unsigned choose_nodes(int count)
{
    unsigned set = 0;
    while (__builtin_popcount(set) < count)
        set |= 1u << below(sim.count);
    return set;
}

/* Returns the nodes whose last entry on disk has so many voters. */
static unsigned nodes_with_voters(size_t count)
{
    unsigned set = 0;
    NODES_FOREACH (n, ALL) {
        set |= (unsigned)(n->entries[n->last].head.voters.count == count) << (n - sim.nodes);
    }
    return set;
}

static void each_half_is_lost_in_turn(void)
{
    const unsigned half = choose_nodes(sim.count / 2);
    switch_off(half);
    CONTINUES();
    heal();
    switch_off(~half);
    CONTINUES();
}

static void one_absent_voter_must_end(void)
{
    cut_off(C | D);
    WAITS();
    switch_off(C << below(2));
    CONTINUES();
}

static void each_half_fences_one_node(void)
{
    cut_off(C | D);
    switch_off(D);
    switch_on(D, 1);
    work_on(ALL, below(500));
    switch_off(A);
    WAITS();
}

static void nodes_stop_one_by_one(void)
{
    switch_off(D);
    work_on(ALL, below(700));
    switch_off(C);
    CONTINUES();
    switch_off(B);
    WAITS();
}

static void fenced_half_boots_and_fences_back(void)
{
    const unsigned half = choose_nodes(sim.count / 2);
    switch_off(half);
    switch_on(half, 1);
    work_on(ALL, below(500));
    switch_off(~half);
    WAITS();
}

static void survivor_restarts_before_the_fencing(void)
{
    cut_off(C | D);
    switch_off(B);
    switch_on(B, 0);
    switch_off(C | D);
    WAITS();
}

static void any_majority_boots_cold(void)
{
    switch_off(choose_nodes(sim.count / 2));
    work_on(ALL, below(40 * sim.count * sim.count));
    switch_off(ALL);
    switch_on(choose_nodes(sim.count / 2 + 1), 0);
    CONTINUES();
}

static void survivors_boot_cold(void)
{
    switch_off(C | D);
    CONTINUES();
    switch_off(A | B);
    switch_on(A | B, 0);
    CONTINUES();
}

/* B follows an epoch without A, in which C and D could drop A, and does not see its commit. */
static void survivor_has_missed_an_epoch(void)
{
    const struct node *b = &sim.nodes[1];
    const uint64_t before = b->followed;
    cut_off(A);
    WORK_UNTIL(ALL, b->followed > before);
    cut_off(A | B);
    switch_off(C | D);
    WAITS();
}

/* One node has the entry that removes C. The other one and C are still a majority. */
static void third_node_is_being_removed(void)
{
    configure_without(C);
    cut_off(C);
    WORK_UNTIL(ALL, nodes_with_voters(2));
    switch_off(~nodes_with_voters(2));
    WAITS();
}

/* Once C has followed, the primary can give it a vote, and commit without the other node. */
static void third_node_is_being_added(void)
{
    const struct node *a = &sim.nodes[0];
    configure_without(C);
    cut_off(C);
    CONTINUES();
    const uint64_t before = a->followed;
    configure_without(0);
    cut_off(0);
    WORK_UNTIL(ALL, a->followed > before);
    cut_off(A);
    switch_off(B | C);
    WAITS();
}

/* The primary must not take a member for absent because its STATE is late. */
static void removed_node_is_slow(void)
{
    configure_without(D);
    cut_off(0);
    work_on(A | B | C, 3000);
    CHECK(!nodes_with_voters(3), "%s: a member has lost its vote", __func__);
}

int main(void)
{
    static const struct {
        void (*play)(void);
        int count;
    } scenarios[] = {
        {each_half_is_lost_in_turn, 2},
        {each_half_is_lost_in_turn, 4},
        {each_half_is_lost_in_turn, 6},
        {one_absent_voter_must_end, 4},
        {each_half_fences_one_node, 4},
        {nodes_stop_one_by_one, 4},
        {fenced_half_boots_and_fences_back, 2},
        {fenced_half_boots_and_fences_back, 4},
        {survivor_restarts_before_the_fencing, 4},
        {any_majority_boots_cold, 4},
        {any_majority_boots_cold, 6},
        {survivors_boot_cold, 4},
        {survivor_has_missed_an_epoch, 4},
        {third_node_is_being_removed, 3},
        {third_node_is_being_added, 3},
        {removed_node_is_slow, 4},
    };
    const uint64_t first = test_seed(1), rounds = test_rounds(5, 1000);
    for (uint64_t seed = first; seed < first + rounds; seed++)
        for (size_t i = 0; i < ARRAY_SIZE(scenarios); i++) {
            simulation_begin(seed, scenarios[i].count);
            heal();
            scenarios[i].play();
            heal();
            simulation_end();
        }
    printf("%zu scenarios, each in %lu orders\n", ARRAY_SIZE(scenarios), (unsigned long)rounds);
    return 0;
}
