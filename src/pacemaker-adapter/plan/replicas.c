/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/plan/replicas.h"

#include <string.h>

#include "pacemaker-adapter/obstacle/obstacle.h"

/* Returns the id of the promotable clone or bundle that a cleanup of the resource would cover, or
 * NULL. */
static const char *find_promotable_parent(const struct cluster_snapshot *snapshot, const char *id)
{
    const xmlNode *resources = cib_first(cib_first(snapshot->tree, "configuration"), "resources");
    RESOURCES_FOREACH (r, snapshot) {
        if (strcmp(r->id, id) == 0)
            return obstacle_is_replica(snapshot->state, snapshot->tree, r) ? r->group : NULL;
    }
    const struct cib_resource stopped = {.id = id, .xml = cib_find_primitive(resources, id)};
    return obstacle_is_replica(snapshot->state, snapshot->tree, &stopped)
               ? cib_attribute(plan_outermost(stopped.xml), "id")
               : NULL;
}

/* Corosync sees a loss before the CIB does. */
static bool keeps_its_resources(const struct cluster_snapshot *snapshot, const struct cib_node *n)
{
    const json_t *members = snapshot->external.members;
    return n && n->online && !n->standby && !n->stopping &&
           (n->kind != CIB_NODE_MEMBER || !members || json_object_get(members, n->id));
}

static bool has_healthy_primary(const struct cluster_snapshot *snapshot, const char *clone)
{
    RESOURCES_FOREACH (r, snapshot) {
        if (r->role != CIB_PROMOTED || strcmp(r->group, clone) != 0)
            continue;
        bool is_healthy = r->wanted && keeps_its_resources(snapshot, r->owner);
        RESOURCES_FOREACH (part, snapshot) {
            if (part->in == r->in && part->owner == r->owner)
                is_healthy = is_healthy && part->condition == CIB_ONLINE && !part->failed &&
                             !part->has_response;
        }
        if (is_healthy)
            return true;
    }
    return false;
}

static void warn_of_kept_failure(struct plan *p, const char *id, const struct cib_node *n)
{
    const bool is_paused = n->on_fail == ON_FAIL_STANDBY && g_strcmp0(n->failed_resource, id) == 0;
    g_autofree char *own = g_strdup_printf("the failure of %s on %s is not cleared%s; ", id,
                                           n->name, is_paused ? ", so that node stays paused" : "");
    plan_spare_node(p, n);
    if (!p->warning)
        p->warning = g_string_new(
            "no healthy primary runs, so 'clusport resource cleanup' could promote old data: first "
            "bring the last primary back, or make sure that the replica has all data");
    if (!strstr(p->warning->str, own))
        g_string_prepend(p->warning, own);
}

/* Adds the harmless part of a cleanup to the plan. `node` is a name, or NULL for all nodes. */
static void add_harmless_cleanups(struct plan *p, const char *id, const char *node)
{
    const struct cluster_state *s = p->snapshot->state;
    const char *clone = find_promotable_parent(p->snapshot, id);
    const json_t *last = clone ? json_object_get(p->snapshot->last_primaries, clone) : NULL;
    const bool had_no_primary = json_is_object(last) && json_object_size(last) == 0;
    if (!clone || had_no_primary || has_healthy_primary(p->snapshot, clone)) {
        plan_add_tool(p, "--cleanup", id, node);
        return;
    }
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++) {
        if (node ? strcmp(n->name, node) != 0 : !cleanup_finds_failure(p->snapshot, id, n))
            continue;
        if (json_object_get(last, n->name) || g_strcmp0(p->named_node, n->name) == 0)
            plan_add_tool(p, "--cleanup", id, n->name);
        else
            warn_of_kept_failure(p, id, n);
    }
}

bool plan_keep_failures_of_replicas(struct plan *p)
{
    if (json_array_size(p->tools) == 0 || !plan_next_cleanup(p) ||
        !(plan_prepares_start(p) || p->named_node))
        return false;
    json_auto_t *planned = TAKE_PTR(p->tools);
    const json_t *run; /* crm_resource --cleanup --resource ID [--node NAME] */
    size_t i;
    json_array_foreach (planned, i, run) {
        add_harmless_cleanups(p, json_string_value(json_array_get(run, 3)),
                              json_string_value(json_array_get(run, 5)));
    }
    return !json_equal(planned, p->tools);
}

void plan_warn_of_replicas_on(struct plan *p, const struct cib_node *n)
{
    const struct cluster_state *s = p->snapshot->state;
    for (const struct cib_group *g = s->groups; !p->warning && g < s->groups + s->group_count;
         g++) {
        json_t *last = json_object_get(p->snapshot->last_primaries, g->id);
        if (json_object_size(last) == 0 || json_object_get(last, n->name) ||
            !(g->wanted || g->awaits_instances) || has_healthy_primary(p->snapshot, g->id))
            continue;
        p->warning = g_string_new(NULL);
        g_string_printf(p->warning,
                        "%s has no healthy primary, and may now be promoted on %s with old data; "
                        "its last primary ran on %s",
                        g->id, n->name, json_object_iter_key(json_object_iter(last)));
    }
}
