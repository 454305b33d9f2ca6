/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/plan/first_start.h"

#include <inttypes.h>

#include "pacemaker-adapter/obstacle/obstacle.h"
#include "pacemaker-adapter/plan/new_group.h"
#include "pacemaker-adapter/plan/policy.h"
#include "pacemaker-adapter/report/config.h"

/* With this factor, the step between two of 32 preferred owners outweighs STICKINESS_APART. */
#define WEIGHT 100

/* Finds a constraint of the group by the prefix of its id. A node of NULL means any. */
static const xmlNode *find_own_location(const xmlNode *constraints, const char *prefix,
                                        const struct cib_group *g, const struct cib_node *node)
{
    CIB_FOREACH (n, constraints, "rsc_location") {
        if (cib_id_has_prefix(n, prefix) && cib_has(n, "rsc", g->id) &&
            (!node || cib_has(n, "node", node->name)))
            return n;
    }
    return NULL;
}

/* Finds a constraint of the group's first start, also one that this request adds. */
static const xmlNode *find_first_start(const struct plan *p, const struct cib_group *g,
                                       const struct cib_node *node)
{
    const xmlNode *n = find_own_location(plan_constraints(p), FIRST_START, g, node);
    return n ? n
             : find_own_location(cib_first(p->edit.update, "constraints"), FIRST_START, g, node);
}

static int64_t score_of_location(const xmlNode *n)
{
    return cib_number(cib_attribute(n, "score"), 0);
}

static const struct cib_group *find_group_by_xml_id(const struct cluster_state *s, const char *id)
{
    for (const struct cib_group *g = s->groups; g < s->groups + s->group_count; g++)
        if (g_strcmp0(g->id, id) == 0)
            return g;
    return NULL;
}

/* Returns the node that a group has or is about to start on, or NULL. */
static const struct cib_node *find_expected_node(const struct plan *p, const struct cib_group *g)
{
    const struct cluster_state *s = p->snapshot->state;
    const struct cib_node *best = NULL;
    int64_t best_score = 0;
    if (!config_is_unplaced(g))
        return g->owner;
    for (size_t i = 0; i < s->node_count; i++) {
        const struct cib_node *n = &s->nodes[i];
        const int64_t score = score_of_location(find_first_start(p, g, n));
        if (score > best_score || (best && score == best_score && n == g->owner)) {
            best = n;
            best_score = score;
        }
    }
    return best;
}

/* Lists the expected node, or NULL, for each group that shares a class name with g. */
static GPtrArray *list_nodes_to_avoid(const struct plan *p, const struct cib_group *g)
{
    GPtrArray *nodes = g_ptr_array_new();
    CIB_FOREACH (n, plan_constraints(p), "rsc_colocation") {
        const char *id = policy_find_group_apart(n, g->id);
        const struct cib_group *other = id ? find_group_by_xml_id(p->snapshot->state, id) : NULL;
        if (other)
            g_ptr_array_add(nodes, (void *)find_expected_node(p, other));
    }
    return nodes;
}

/* With symmetric-cluster=false, a constraint would open a node that the administrator has not. */
static bool can_host_anchor(const struct plan *p, const struct cib_group *g,
                            const struct cib_node *node)
{
    RESOURCES_FOREACH (r, p->snapshot) {
        if (r->in == g && r->part == CIB_PART_ANCHOR)
            return !node->internal &&
                   !obstacle_on_node(p->snapshot->state, p->snapshot->tree, r, node).kind;
    }
    return false;
}

static void write_first_start(struct plan *p, const struct cib_group *g)
{
    const struct cluster_state *s = p->snapshot->state;
    g_autoptr(GPtrArray) avoided = list_nodes_to_avoid(p, g);
    for (const struct cib_node *node = s->nodes; node < s->nodes + s->node_count; node++) {
        int64_t score = score_of_location(find_own_location(plan_constraints(p), PREFER, g, node));
        score = CLAMP(score, 0, BEST_PREFERENCE);
        if (avoided->len > 0 && !g_ptr_array_find(avoided, node, NULL))
            score -= cib_number(APART_SCORE, 0);
        if (score == 0 || !can_host_anchor(p, g, node))
            continue;
        g_autofree char *text = g_strdup_printf("%" PRId64, score * WEIGHT);
        xmlNode *n = cib_edit_new(&p->edit, cib_edit_section(&p->edit, "constraints"),
                                  "rsc_location", FIRST_START "%s-%s", g->id, node->name);
        cib_edit_attribute(&p->edit, n, "rsc", g->id);
        cib_edit_attribute(&p->edit, n, "node", node->name);
        cib_edit_attribute(&p->edit, n, "score", text);
    }
}

static bool adds_first_start(const struct plan *p, const struct cib_group *g)
{
    return find_own_location(cib_first(p->edit.update, "constraints"), FIRST_START, g, NULL);
}

void plan_first_start(struct plan *p, const struct cib_group *g)
{
    if (!g || !config_find_new_group_mark(g) || adds_first_start(p, g) ||
        (g->wanted && find_first_start(p, g, NULL)))
        return;
    /* An earlier start may have been withdrawn, and the settings changed since. */
    CIB_FOREACH (old, plan_constraints(p), "rsc_location") {
        if (cib_id_has_prefix(old, FIRST_START) && cib_has(old, "rsc", g->id))
            cib_edit_remove(&p->edit, old);
    }
    if (config_is_unplaced(g))
        write_first_start(p, g);
    /* The mark stays while the anchor may move, so that programs do not see its old node. */
    if (!adds_first_start(p, g))
        plan_place_group(p, g);
}

/* An unwanted group keeps them, because a start writes them before it removes the role Stopped. */
void first_start_remove_leftovers(const struct cluster_snapshot *snapshot, struct cib_edit *e)
{
    const xmlNode *constraints = cib_first(e->configuration, "constraints");
    CIB_FOREACH (n, constraints, "rsc_location") {
        if (!cib_id_has_prefix(n, FIRST_START))
            continue;
        const struct cib_group *g = find_group_by_xml_id(snapshot->state, cib_attribute(n, "rsc"));
        if (!g || !config_is_unplaced(g) || find_own_location(constraints, CIB_MOVE, g, NULL))
            cib_edit_remove(e, n);
    }
}
