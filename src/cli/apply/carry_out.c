/* SPDX-License-Identifier: MIT */
#include "cli/apply/carry_out.h"

#include "change/progress.h"
#include "cli/apply/effects.h"
#include "cli/apply/requests.h"
#include "cli/objects/object.h"
#include "cli/text/text.h"

/* This file has the order of the steps. What cannot disturb a running resource comes first, and
 * what cannot be taken back comes last. Each step returns 0 or an exit code. */

/* Ends the calling function if a step fails. */
#define STEP(call)                                                                                 \
    do {                                                                                           \
        const int step_exit_code = (call);                                                         \
        if (step_exit_code != 0)                                                                   \
            return step_exit_code;                                                                 \
    } while (false)

/* ---- waiting ---- */

/* Returns the resources for which a wait would not end at once, or NULL if that is unknown. */
static struct map *read_unfinished_resources(const struct applying *a)
{
    static const DWORD parts[] = {ClusportPartName, ClusportPartToOnline};
    _cleanup_parts_ CLUSPORT_OBJECTS *all = read_object_parts(
        a->cli->cluster,
        (CLUSPORT_QUERY){.dwTypes = CLUSPORT_TYPE_BIT(CLUSTER_OBJECT_TYPE_RESOURCE),
                         .pdwParts = parts,
                         .cParts = ARRAY_SIZE(parts)});
    if (!all || (*all->szStale && strcmp(all->szStale, "checking") != 0))
        return NULL;
    struct map *unfinished = or_exit(map_create());
    for (size_t i = 0; i < all->cObjects; i++)
        if (strcmp(all->ppszParts[2 * i + 1], PROGRESS_REACHED) != 0)
            or_exit(map_put(unfinished, all->ppszParts[2 * i], unfinished) == 0 ? all : NULL);
    return unfinished;
}

/* A failure only marks the group, so that the other groups go on. */
static int await_online_resource(const struct applying *a, const struct plan_object *r)
{
    const int exit_code = await_planned_state(a, r, true);
    r->group->has_gone_wrong |= exit_code == EXIT_FALSE;
    return exit_code == EXIT_FALSE ? 0 : exit_code;
}

/* Waits until the chosen resources are online at the same time: one may fail, or stop with a
 * provider, while the wait is for another. */
static int await_online_resources(const struct applying *a, struct plan_list all,
                                  bool (*is_chosen)(const struct plan_object *))
{
    for (bool has_waited = true; has_waited;) {
        _cleanup_(map_destroyp) struct map *unfinished = NULL;
        bool has_read = false;
        has_waited = false;
        PLAN_FOREACH (r, all) {
            if (r->group->has_gone_wrong || !is_chosen(r))
                continue;
            unfinished = has_read ? unfinished : read_unfinished_resources(a);
            has_read = true;
            if (unfinished && !map_get(unfinished, r->name))
                continue;
            STEP(await_online_resource(a, r));
            has_waited = unfinished != NULL;
        }
    }
    return 0;
}

static bool is_meant_to_run(const struct plan_object *r)
{
    return r->runs;
}

static bool is_restarted_by_service(const struct plan_object *r)
{
    return r->restarts && r->runs && !r->is_held;
}

/* ---- steps that leave running resources alone ---- */

static int create_and_set_objects(const struct applying *a)
{
    const struct plan *p = a->plan;
    PLAN_FOREACH (g, p->groups)
        STEP(g->present ? 0 : request_creation(a, g));
    PLAN_FOREACH (r, p->resources)
        STEP(r->present ? 0 : request_creation(a, r));
    PLAN_FOREACH (g, p->groups) {
        STEP(request_settings(a, g));
        STEP(g->changes_links ? request_orders(a, g, false) : 0);
    }
    PLAN_FOREACH (r, p->resources)
        STEP(request_settings(a, r));
    return 0;
}

/* A request for a resource would start its group again. */
static int start_planned_resource(const struct applying *a, const struct plan_object *r)
{
    const struct plan_object *g = r->group;
    bool may_seem_stopped = !is_wanted_now(g);
    json_auto_t *wanted = read_object_part(a->cli->cluster, CLUSTER_OBJECT_TYPE_GROUP, g->name,
                                           ClusportPartPersistentState);
    if (wanted && strcmp(json_string_value(wanted), "0") == 0) {
        PLAN_FOREACH (other, g->members) /* on Pacemaker a group is wanted with its resources */
            may_seem_stopped |= other->stops && !other->is_leftover;
        if (!may_seem_stopped) {
            cli_fail(a->cli, 0, "'%s' is not started: group '%s' has just been taken offline",
                     r->name, g->name);
            return EXIT_FALSE;
        }
    }
    return request_state(a, r, true);
}

/* Providers come first, so no cycle arises on the way, even if a dependency is reversed. If a new
 * provider fails, its dependent has not been touched. */
static int link_and_start_providers(const struct applying *a)
{
    PLAN_FOREACH (r, a->plan->resources) {
        if (r->changes_links)
            STEP(request_dependencies(a, r, r->links_late ? is_ready_provider : NULL));
        if (!r->is_early)
            continue;
        STEP(request_parameters(a, (struct plan_list){&r, 1}, true));
        STEP(r->starts ? start_planned_resource(a, r) : 0);
        STEP(await_planned_state(a, r, true));
    }
    return 0;
}

/* ---- stops, restarts and starts ---- */

static int stop_planned_objects(const struct applying *a)
{
    const struct plan *p = a->plan;
    PLAN_FOREACH (g, p->groups)
        STEP(g->stops && !g->is_leftover ? request_state(a, g, false) : 0);
    PLAN_FOREACH (r, p->resources)
        STEP(r->stops_early && !r->group->stops ? request_state(a, r, false) : 0);
    PLAN_FOREACH (r, p->resources) {
        if (!r->stops_early || r->group->is_leftover)
            continue;
        STEP(await_planned_state(a, r, false));
        STEP(r->links_late ? request_dependencies(a, r, NULL) : 0);
    }
    return 0;
}

static int restart_planned_resources(const struct applying *a)
{
    STEP(request_parameters(a, a->plan->resources, false));
    return await_online_resources(a, a->plan->resources, is_restarted_by_service);
}

static int start_planned_members(const struct applying *a, const struct plan_object *g)
{
    PLAN_FOREACH (r, g->members) {
        if (r->is_early || !(r->starts || r->is_held))
            continue;
        STEP(start_planned_resource(a, r));
        for (size_t i = 0; i < r->link_count; i++) { /* all alternatives have started with it */
            const struct plan_object *provider = r->links[i].provider;
            STEP(provider->runs ? 0 : request_state(a, provider, false));
        }
    }
    return 0;
}

/* A new order is stored after the start, which would otherwise take along all of the earlier group,
 * also what the files keep stopped. */
static int start_planned_group(const struct applying *a, struct plan_object *g)
{
    for (size_t i = 0; g->starts && g->changes_links && i < g->link_count; i++) {
        struct plan_object *earlier = g->links[i].provider;
        PLAN_FOREACH (r, earlier->members)
            STEP(r->runs && !earlier->has_gone_wrong ? await_online_resource(a, r) : 0);
        STEP(earlier->starts && !earlier->wanted ? await_planned_state(a, earlier, true) : 0);
        g->has_gone_wrong |= earlier->has_gone_wrong;
    }
    if (g->has_gone_wrong)
        return 0;
    STEP(starts_as_a_whole(g) ? request_state(a, g, true) : start_planned_members(a, g));
    return g->changes_links ? request_orders(a, g, true) : 0;
}

static int start_planned_objects(const struct applying *a)
{
    PLAN_FOREACH (g, a->plan->groups)
        STEP(start_planned_group(a, g));
    STEP(await_online_resources(a, a->plan->resources, is_meant_to_run));
    PLAN_FOREACH (r, a->plan->resources)
        if (r->links_late && !r->stops_early && !r->group->has_gone_wrong)
            STEP(request_dependencies(a, r, NULL));
    return 0;
}

/* ---- deletions ---- */

/* A group that has failed by itself does not keep the others from being pruned. */
static bool has_change_gone_wrong(const struct plan *p)
{
    PLAN_FOREACH (g, p->groups)
        if (g->has_gone_wrong && plan_touches_group(p, g))
            return true;
    return false;
}

static int prune_planned_objects(const struct applying *a)
{
    const struct plan *p = a->plan;
    if (!p->prunes || has_change_gone_wrong(p))
        return 0;
    PLAN_FOREACH (r, p->resources)
        if (r->is_leftover && (r->stops || r->is_up || r->has_failed))
            STEP(request_state(a, r, false));
    PLAN_FOREACH (r, p->resources)
        if (r->is_leftover && (r->stops || r->is_up || r->has_failed))
            STEP(await_planned_state(a, r, false));
    for (size_t i = p->resources.count; i-- > 0;)
        STEP(p->resources.items[i]->is_leftover ? request_deletion(a, p->resources.items[i]) : 0);
    PLAN_FOREACH (g, p->groups)
        STEP(g->is_leftover ? request_deletion(a, g) : 0);
    return 0;
}

int plan_carry_out(struct plan *p, const struct deadline *deadline)
{
    const struct applying a = {p, p->cli, deadline};
    STEP(create_and_set_objects(&a));
    STEP(link_and_start_providers(&a));
    STEP(stop_planned_objects(&a));
    STEP(restart_planned_resources(&a));
    STEP(start_planned_objects(&a));
    STEP(prune_planned_objects(&a));
    PLAN_FOREACH (g, p->groups)
        STEP(g->has_gone_wrong ? EXIT_FALSE : 0);
    return EXIT_DONE;
}
