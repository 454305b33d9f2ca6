/* SPDX-License-Identifier: MIT */
#include "cli/apply/effects.h"

#include "cli/objects/object.h"
#include "cli/text/text.h"

bool is_reconfigured(const struct plan_object *r)
{
    return r->present && (r->own.list || r->retries || (r->needs_restart && !r->stops));
}

CLUSPORT_PARAMETERS *list_planned_parameters(struct plan_list resources, bool has_early,
                                             DWORD *ret_count)
{
    CLUSPORT_PARAMETERS *parts = or_exit(calloc(resources.count + 1, sizeof(*parts)));
    *ret_count = 0;
    PLAN_FOREACH (r, resources)
        if (is_reconfigured(r) && (has_early || !r->is_early))
            parts[(*ret_count)++] = (CLUSPORT_PARAMETERS){r->name, r->own.list, r->own.list_size};
    return parts;
}

bool starts_as_a_whole(const struct plan_object *g)
{
    PLAN_FOREACH (r, g->members)
        if (!r->starts)
            return false;
    return g->starts;
}

bool is_ready_provider(const struct plan_object *r)
{
    return (r->is_online && !r->stops) || r->is_early;
}

bool plan_touches(const struct plan *p, const struct plan_object *o)
{
    return o->is_leftover ? p->prunes || o->stops
                          : !o->present || o->details || o->starts || o->stops || o->retries;
}

bool plan_touches_group(const struct plan *p, const struct plan_object *g)
{
    PLAN_FOREACH (r, g->members)
        if (plan_touches(p, r))
            return true;
    return plan_touches(p, g);
}

static enum wanted_run declared_run(const struct plan_object *o)
{
    return o->wanted ? o->wanted->run : RUN_UNSAID;
}

/* Returns whether the test accepts one of the alternatives that begin at `first`. */
static bool has_clause_with(const struct plan_object *r, size_t first,
                            bool (*test)(const struct plan_object *))
{
    for (size_t i = first, end = plan_clause_end(r, first); i < end; i++)
        if (test(r->links[i].provider))
            return true;
    return false;
}

static bool has_all_clauses_with(const struct plan_object *r,
                                 bool (*test)(const struct plan_object *))
{
    for (size_t first = 0; first < r->link_count; first = plan_clause_end(r, first))
        if (!has_clause_with(r, first, test))
            return false;
    return true;
}

/* ---- starts and stops ---- */

static bool is_planned_to_run(const struct plan_object *r)
{
    return r->runs;
}

static bool is_unbarred(const struct plan_object *r)
{
    return !r->is_barred;
}

static bool will_be_online(const struct plan_object *r)
{
    return r->runs || (r->is_online && !r->stops);
}

/* As with `group online`, a group that starts takes those along that it starts after. */
static void decide_running_groups(struct plan *p)
{
    for (size_t i = p->groups.count; i-- > 0;) {
        struct plan_object *g = p->groups.items[i];
        const enum wanted_run run = declared_run(g);
        g->runs = run == RUN_ONLINE ||
                  (run == RUN_UNSAID && !g->is_leftover && (g->runs || is_wanted_now(g)));
        for (size_t k = 0; g->runs && !is_wanted_now(g) && k < g->link_count; k++)
            g->links[k].provider->runs = true;
    }
}

static bool comes_up(const struct plan_object *r)
{
    return !r->is_up && (r->starts || r->retries || r->resumes);
}

/* Only a line stops something. Without one, a group that is not wanted stays as it is. */
static void decide_running_members(const struct plan *p, struct plan_object *g)
{
    const bool is_stopped = declared_run(g) == RUN_OFFLINE || (g->is_leftover && p->prunes);
    g->stops = is_stopped && is_wanted_now(g);
    g->starts = g->runs && !g->wanted && !is_wanted_now(g) && present_group(g)->resource_count > 0;
    PLAN_FOREACH (r, g->members) {
        const bool is_left_stopped =
            !r->wanted || (r->wanted->may_stay_stopped && !is_wanted_now(r) && is_wanted_now(g));
        const bool must_stop =
            is_stopped || declared_run(r) == RUN_OFFLINE || (r->is_leftover && p->prunes);
        r->is_barred = must_stop || (r->wanted && !has_all_clauses_with(r, is_unbarred));
        r->runs =
            g->runs && !must_stop && !is_left_stopped && has_all_clauses_with(r, is_planned_to_run);
        r->starts = r->runs && !is_wanted_now(r);
        r->stops = must_stop ? is_wanted_now(r) : r->is_barred && r->is_up;
        g->starts |= r->starts && !is_wanted_now(g);
        g->stops |= r->stops && is_stopped;
    }
    /* Any change may be what a failed resource has needed. */
    const bool retries = declared_run(g) == RUN_ONLINE || plan_touches_group(p, g);
    PLAN_FOREACH (r, g->members) {
        r->retries = retries && r->runs && r->has_failed && !r->starts;
        for (size_t i = 0; i < r->link_count; i++)
            r->resumes |= r->runs && !r->is_up && comes_up(r->links[i].provider);
    }
}

/* Returns a group or resource that should stay stopped, and that a start in a later group would
 * start. carry_out.c stores new orders last, so only those count that exist and stay. */
static const struct plan_object *
find_unasked_start(const struct plan *p, const struct plan_object *later, struct map *seen)
{
    for (size_t i = 0; later->present && i < later->present->providers.count; i++) {
        struct plan_object *g = map_get(p->groups_by_name, later->present->providers.items[i]);
        bool stays = false;
        for (size_t k = 0; k < later->link_count; k++)
            stays |= later->links[k].provider == g;
        if (!stays || map_put(seen, g->name, g) != 0)
            continue;
        if (!g->runs && present_group(g)->resource_count > 0 && (g->stops || !is_wanted_now(g)))
            return g;
        PLAN_FOREACH (r, g->members)
            if (!r->runs && (r->stops || !is_wanted_now(r)))
                return r;
        const struct plan_object *found = find_unasked_start(p, g, seen);
        if (found)
            return found;
    }
    return NULL;
}

int plan_starts_and_stops(struct plan *p)
{
    _cleanup_(map_destroyp) struct map *seen = or_exit(map_create());
    decide_running_groups(p);
    PLAN_FOREACH (g, p->groups)
        decide_running_members(p, g);
    PLAN_FOREACH (r, p->resources) {
        if (r->changes_links && r->is_up && !r->stops && !has_all_clauses_with(r, will_be_online))
            return cli_fail(p->cli, 0,
                            "'%s' runs, so it cannot depend on a resource that stays stopped; "
                            "start that first",
                            r->name);
        const struct plan_object *o = r->starts ? find_unasked_start(p, r->group, seen) : NULL;
        if (o)
            return cli_fail(p->cli, 0,
                            "the start of '%s' would also start the stopped %s '%s', because group "
                            "'%s' starts after it; start that first, or remove the order",
                            r->name, object_type_word(o->kind), o->name, r->group->name);
    }
    return 0;
}

/* ---- restarts ---- */

static bool will_restart(const struct plan_object *r)
{
    return r->restarts;
}

static bool runs_throughout(const struct plan_object *r)
{
    return r->is_up && !r->stops && !r->restarts;
}

static bool stays_online(const struct plan_object *r)
{
    return r->is_online && !r->stops;
}

static bool will_stop(const struct plan_object *r)
{
    return r->stops;
}

static bool is_interrupted(const struct plan_object *r)
{
    return r->restarts || r->stops_early;
}

static bool is_held_back(const struct plan_object *r)
{
    return r->is_held;
}

/* Returns whether a clause has a provider that the test accepts, and none that runs throughout. */
static bool loses_clause_to(const struct plan_object *r, bool (*test)(const struct plan_object *))
{
    for (size_t first = 0; first < r->link_count; first = plan_clause_end(r, first))
        if (has_clause_with(r, first, test) && !has_clause_with(r, first, runs_throughout))
            return true;
    return false;
}

/* The service gives a running resource only providers that are online. */
static void choose_early_providers(const struct plan_object *r)
{
    const bool needs_them = r->is_early || (r->is_up && !r->stops &&
                                            (r->changes_links || loses_clause_to(r, will_stop)));
    for (size_t first = 0, end; needs_them && first < r->link_count; first = end) {
        end = plan_clause_end(r, first);
        for (size_t i = first; i < end && !has_clause_with(r, first, stays_online); i++) {
            struct plan_object *provider = r->links[i].provider;
            provider->is_early |= provider->runs && !provider->is_late;
        }
    }
}

/* A stop takes the dependents along, and nothing here would start a leftover again. */
static bool keeps_dependent_leftover(const struct plan_object *g)
{
    PLAN_FOREACH (r, g->members)
        if (r->is_leftover && r->is_up && !r->stops && r->link_count > 0)
            return true;
    return false;
}

static bool starts_late(const struct plan_object *r)
{
    return r->is_late;
}

/* A new provider between a resource and one that restarts must not spare it that restart. */
static bool still_needs_restarting_provider(const struct plan *p, const struct plan_object *r)
{
    for (size_t i = 0; i < r->present->providers.count; i++) {
        const struct plan_object *old =
            map_get(p->resources_by_name, r->present->providers.items[i]);
        if (old && old->restarts)
            return loses_clause_to(r, starts_late);
    }
    return false;
}

static void plan_restarts_of_group(const struct plan *p, const struct plan_object *g)
{
    PLAN_FOREACH (r, g->members) {
        r->restarts = r->is_up && !r->stops &&
                      (r->restarts_itself || loses_clause_to(r, will_restart) ||
                       still_needs_restarting_provider(p, r));
        for (size_t i = 0; i < r->link_count && !r->is_online; i++)
            r->is_late |= r->links[i].provider->restarts || r->links[i].provider->is_late;
    }
    for (size_t i = g->members.count; i-- > 0;)
        choose_early_providers(g->members.items[i]);
    const bool may_hold = !keeps_dependent_leftover(g);
    PLAN_FOREACH (r, g->members) {
        r->links_late = r->changes_links && r->is_up && !has_all_clauses_with(r, is_ready_provider);
        r->is_held = may_hold && r->restarts && r->runs &&
                     (r->links_late || loses_clause_to(r, is_held_back));
        r->stops_early =
            r->is_held || (r->stops && (!r->is_leftover || r->has_successor || g->stops ||
                                        loses_clause_to(r, is_interrupted)));
    }
}

void plan_restarts(struct plan *p)
{
    PLAN_FOREACH (g, p->groups)
        plan_restarts_of_group(p, g);
}
