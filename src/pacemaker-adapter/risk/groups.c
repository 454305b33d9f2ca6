/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/risk/groups.h"

#include <string.h>

#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/obstacle/memo.h"
#include "pacemaker-adapter/scheduler/simulated_cib.h"

static bool is_service(const struct cib_resource *r)
{
    return r->part == CIB_PART_RESOURCE && !r->orphan && !obstacle_is_fence_device(r);
}

/* Returns whether `r` is the other resource or an instance like it, and has the role. They may
 * belong to different states. */
static bool serves_as(const struct cib_resource *r, const struct cib_resource *other,
                      bool is_promoted)
{
    if (r->part != other->part || !r->owner ||
        (is_promoted ? r->role != CIB_PROMOTED : r->role == CIB_STOPPED))
        return false;
    if (!other->is_instance)
        return strcmp(r->id, other->id) == 0;
    return other->xml ? cib_has(r->xml, "id", cib_attribute(other->xml, "id"))
                      : strcmp(r->group, other->group) == 0;
}

static size_t count_serving(const struct cluster_state *s, const struct cib_resource *like,
                            bool is_promoted, bool counts_pending)
{
    size_t count = 0;
    for (const struct cib_resource *r = s->resources; r < s->resources + s->resource_count; r++)
        count += serves_as(r, like, is_promoted) && (counts_pending || !r->pending_operation);
    return count;
}

static bool is_need_met(const struct cluster_state *s, const struct obstacle_need *need)
{
    return count_serving(s, &need->resource, need->is_promoted, true) > 0;
}

/* ---- what is missing ---- */

/* Returns the need itself, the earlier members of its <group>, and all that these need. */
static GArray *list_prerequisites(const struct risk_view *view, const struct obstacle_need *need)
{
    GArray *needs = g_array_new(FALSE, FALSE, sizeof(*need));
    const xmlNode *own = need->resource.xml;
    g_array_append_vals(needs, need, 1);
    for (const xmlNode *n = own; n && cib_is(n->parent, "group"); n = n->prev)
        if (cib_is(n, "primitive"))
            obstacle_add_need(view->state, view->cib, n, false, needs);
    obstacle_add_partners(view->state, view->cib, needs);
    return needs;
}

static enum obstacle_design find_design_if_unmet(const struct risk_view *view,
                                                 const struct obstacle_need *need)
{
    struct role_memo once = {0};
    struct role_memo *m = need->memo ? &need->memo->roles[need->is_promoted] : &once;
    if (!m->knows_design && !is_need_met(view->state, need))
        m->design = obstacle_find_design(view->state, view->cib, need);
    m->knows_design = true;
    return m->design;
}

/* Returns whether the resource is wanted and lacks its role, even if that is by design. */
static bool add_if_missing(const struct risk_view *view, const struct obstacle_need *need,
                           struct risk_group *g)
{
    if (!need->resource.wanted || !is_service(&need->resource) || is_need_met(view->state, need))
        return false;
    g_autoptr(GArray) needs = list_prerequisites(view, need);
    bool is_suspended = false;
    NEEDS_FOREACH (each, needs) {
        const enum obstacle_design design = find_design_if_unmet(view, each);
        if (design == DESIGN_INTENDED)
            return true;
        is_suspended = is_suspended || design == DESIGN_SUSPENDED;
    }
    g->suspended_count += is_suspended;
    g_array_append_vals(g->missing, need, 1);
    return true;
}

/* An agent sets its promotion score when it has started, which the scheduler cannot foresee. */
static bool awaits_promotion_score(const struct risk_view *now, const struct cluster_state *settled,
                                   const struct obstacle_need *need)
{
    g_autoptr(GArray) needs = list_prerequisites(now, need);
    NEEDS_FOREACH (each, needs) {
        if (each->is_promoted && !is_need_met(settled, each) &&
            count_serving(settled, &each->resource, false, true) >
                count_serving(now->state, &each->resource, false, false))
            return true;
    }
    return false;
}

const struct obstacle_need *risk_group_find_stuck(const struct risk_group *g,
                                                  const struct risk_view *now,
                                                  const struct cluster_state *settled)
{
    NEEDS_FOREACH (need, g->missing) {
        if (!is_need_met(settled, need) && !awaits_promotion_score(now, settled, need))
            return need;
    }
    return NULL;
}

/* Dependents stop first, so what was disabled can still run while they are missing. */
bool risk_group_adopt_design(struct risk_group *g, const GArray *settled)
{
    for (guint i = 0; i < settled->len; i++) {
        const struct risk_group *later = &g_array_index(settled, struct risk_group, i);
        if (strcmp(later->group->id, g->group->id) != 0 || later->missing->len > 0 ||
            !(later->is_stopped_by_design || later->is_unpromoted_by_design))
            continue;
        g->is_stopped_by_design = later->is_stopped_by_design;
        NEEDS_FOREACH (need, g->missing) {
            g->is_unpromoted_by_design |= need->is_promoted;
        }
        return true;
    }
    return false;
}

/* Says what a node is to the missing resources of a group. A later value prevails. */
enum node_fitness { FITNESS_SOUND, FITNESS_FAULTY, FITNESS_EXCLUDED };

static enum node_fitness judge_node_fitness(const struct risk_view *now,
                                            const struct obstacle_need *need,
                                            const struct cib_node *n)
{
    if (n->internal || obstacle_excludes_node(now->state, now->cib, need, n))
        return FITNESS_EXCLUDED;
    /* A drained node may be down for its restart. */
    if (n->failed_resource || (!n->online && !n->standby))
        return FITNESS_FAULTY;
    g_autoptr(GArray) obstacles = obstacle_list_own(now->state, now->cib, need, n);
    for (guint i = 0; i < obstacles->len; i++) {
        const enum obstacle_kind kind = g_array_index(obstacles, struct obstacle, i).kind;
        if (kind == OBSTACLE_CONSTRAINT)
            return FITNESS_EXCLUDED;
        if (kind == OBSTACLE_FAILURES || kind == OBSTACLE_AGENT || kind == OBSTACLE_HEALTH)
            return FITNESS_FAULTY;
    }
    return FITNESS_SOUND;
}

const struct cib_node *risk_group_find_drained_node(const struct risk_group *g,
                                                    const struct risk_view *now)
{
    const struct cluster_state *s = now->state;
    const struct cib_node *drained = NULL;
    g_autoptr(GArray) needs = g_array_new(FALSE, FALSE, sizeof(struct obstacle_need));
    g_array_append_vals(needs, g->missing->data, g->missing->len);
    obstacle_add_partners(s, now->cib, needs);
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++) {
        enum node_fitness fitness = FITNESS_SOUND;
        NEEDS_FOREACH (need, needs) {
            const enum node_fitness own = judge_node_fitness(now, need, n);
            fitness = MAX(fitness, own);
        }
        if (fitness == FITNESS_FAULTY)
            return NULL;
        if (fitness == FITNESS_SOUND && n->standby)
            drained = n;
    }
    return drained;
}

/* ---- what runs ---- */

static void add_running_member(struct risk_group *g, const struct cib_resource *r)
{
    if (r->role == CIB_PROMOTED && !g->is_promoted) {
        g_ptr_array_set_size(g->members, 0);
        g->is_promoted = true;
        g->is_spread = false;
    }
    if (g->is_promoted && r->role != CIB_PROMOTED)
        return;
    if (r->is_instance && g->members->len > 0 &&
        !risk_group_is_on(g, simulated_cib_host_of(r->owner)))
        g->is_spread = true;
    g_ptr_array_add(g->members, (void *)r);
}

static bool has_all_instances(const struct risk_view *view, const struct cib_resource *instance,
                              const GArray *needs)
{
    const int64_t limit =
        cib_number(obstacle_read_meta(view->state, view->cib, instance, "clone-max"), CIB_INFINITY);
    NEEDS_FOREACH (need, needs) {
        if ((int64_t)count_serving(view->state, &need->resource, false, false) < limit)
            return false;
    }
    return true;
}

static void read_risk_group(const struct risk_view *view, struct risk_group *g)
{
    const struct cluster_state *s = view->state;
    const bool is_clone = cib_is(g->group->xml, "clone") || cib_is(g->group->xml, "master");
    g_autoptr(GArray) needs = g_array_new(FALSE, FALSE, sizeof(struct obstacle_need));
    /* The state does not list the stopped instances of a clone. */
    if (is_clone)
        obstacle_add_need(s, view->cib, g->group->xml, false, needs);
    for (const struct cib_resource *r = s->resources; r < s->resources + s->resource_count; r++) {
        if (r->in != g->group || !is_service(r) || (!r->wanted && r->managed))
            continue;
        if (r->role != CIB_STOPPED && r->owner)
            add_running_member(g, r);
        else if (!is_clone)
            g_array_append_vals(needs, &(struct obstacle_need){.resource = *r}, 1);
    }
    const struct cib_resource *first = g->members->len > 0 ? g->members->pdata[0] : NULL;
    bool has_absent = false;
    NEEDS_FOREACH (need, needs) {
        has_absent = add_if_missing(view, need, g) || has_absent;
    }
    /* The instances of a running clone may be missing for any reason. */
    g->is_stopped_by_design =
        has_absent && g->missing->len == g->suspended_count && !(first && first->is_instance);
    if (first && first->awaits_promotion && !g->is_promoted)
        g->is_unpromoted_by_design =
            add_if_missing(view, &(struct obstacle_need){.resource = *first, .is_promoted = true},
                           g) &&
            g->missing->len == g->suspended_count;
    g->is_complete = is_clone && first && has_all_instances(view, first, needs);
}

static void clear_risk_group(void *group)
{
    const struct risk_group *g = group;
    g_ptr_array_unref(g->members);
    g_array_unref(g->missing);
}

GArray *risk_groups_find(const struct risk_view *view)
{
    GArray *groups = g_array_new(FALSE, FALSE, sizeof(struct risk_group));
    g_array_set_clear_func(groups, clear_risk_group);
    for (size_t i = 0; i < view->state->group_count; i++) {
        struct risk_group g = {.group = &view->state->groups[i],
                               .members = g_ptr_array_new(),
                               .missing = g_array_new(FALSE, FALSE, sizeof(struct obstacle_need))};
        read_risk_group(view, &g);
        if (g.members->len + g.missing->len > 0 || g.is_stopped_by_design)
            g_array_append_val(groups, g);
        else
            clear_risk_group(&g);
    }
    return groups;
}

bool risk_group_is_on(const struct risk_group *g, const struct cib_node *n)
{
    for (guint i = 0; i < g->members->len; i++)
        if (simulated_cib_host_of(((const struct cib_resource *)g->members->pdata[i])->owner) == n)
            return true;
    return false;
}

/* ---- after a loss ---- */

const struct cib_node *risk_find_successor(const struct cluster_state *after,
                                           const struct cib_node *lost,
                                           const struct cib_resource *was)
{
    for (size_t i = 0; i < after->resource_count; i++) {
        const struct cib_resource *r = &after->resources[i];
        if (serves_as(r, was, was->role == CIB_PROMOTED) && r->owner->online &&
            strcmp(simulated_cib_host_of(r->owner)->name, lost->name) != 0)
            return r->owner;
    }
    return NULL;
}

const struct cib_resource *risk_group_find_lost(const struct risk_group *g,
                                                const struct cluster_state *after,
                                                const struct cib_node *lost)
{
    for (guint i = 0; i < g->members->len; i++)
        if (!risk_find_successor(after, lost, g->members->pdata[i]))
            return g->members->pdata[i];
    return NULL;
}
