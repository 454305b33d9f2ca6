/* SPDX-License-Identifier: MIT */
#include "cli/apply/effects.h"

#include "cli/text/text.h"

bool is_restart_deferred(const struct plan_object *r)
{
    return r->is_spared && r->is_up && !r->stops && (r->own.list || r->needs_restart);
}

bool is_reconfigured(const struct plan_object *r)
{
    if (!r->present || is_restart_deferred(r))
        return false;
    return r->own.list || r->retries || (r->needs_restart && !r->stops);
}

bool starts_as_a_whole(const struct plan_object *g)
{
    PLAN_FOREACH (r, g->members)
        if (!r->starts)
            return false;
    return g->starts;
}

bool must_stop_for_deletion(const struct plan_object *r)
{
    return r->is_pruned && (r->stops || r->is_up || r->has_failed);
}

bool is_ready_provider(const struct plan_object *r)
{
    return (r->is_online && !r->stops) || r->is_early;
}

static bool plan_changes(const struct plan_object *o)
{
    return !o->is_leftover && (!o->present || o->details || o->starts || o->stops);
}

bool plan_changes_group(const struct plan_object *g)
{
    PLAN_FOREACH (r, g->members)
        if (plan_changes(r))
            return true;
    return plan_changes(g);
}

bool plan_touches_group(const struct plan_object *g)
{
    PLAN_FOREACH (r, g->members)
        if (r->is_pruned || r->stops || r->retries)
            return true;
    return g->is_pruned || plan_changes_group(g);
}

bool plan_touches_any_group(const struct plan *p)
{
    PLAN_FOREACH (g, p->groups)
        if (plan_touches_group(g))
            return true;
    return false;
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

bool loses_clause(const struct plan_object *r, bool (*leaves)(const struct plan_object *),
                  bool (*stays)(const struct plan_object *))
{
    for (size_t first = 0; first < r->link_count; first = plan_clause_end(r, first))
        if (has_clause_with(r, first, leaves) && !has_clause_with(r, first, stays))
            return true;
    return false;
}

/* ---- maintenance ---- */

/* A resource in maintenance and its providers only get their properties stored, because on a
 * single machine a provider's restart would take it along. An `offline` line means the same as its
 * command, so the service decides whether that ends the maintenance. */
static void respect_maintenance(const struct plan *p, struct plan_object *g)
{
    for (size_t i = g->members.count; i-- > 0;) {
        struct plan_object *r = g->members.items[i];
        const bool has_offline_line =
            !r->is_leftover && (declared_run(r) == RUN_OFFLINE || declared_run(g) == RUN_OFFLINE);
        r->is_spared |= r->is_unmanaged && r->is_up && !has_offline_line;
        for (size_t k = 0; k < r->link_count; k++)
            r->links[k].provider->is_spared |= r->is_spared;
        g->is_spared |= r->is_spared;
        /* Changed properties may be those that it runs with. */
        if (r->needs_restart && !r->own.list && !r->is_spared)
            plan_add_detail(r, json_pack("{s:s}", "part", "restart"));
    }
    g->is_pruned = g->is_leftover && p->options.prunes && !g->is_spared;
    /* The resource may still use any leftover, even after the files have removed a dependency. */
    PLAN_FOREACH (r, g->members) {
        r->is_spared |= r->is_leftover && g->is_spared;
        r->is_pruned = r->is_leftover && p->options.prunes && !r->is_spared;
    }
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

/* As with `group online`, the groups that a starting group starts after start too. */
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

static bool is_brought_up(const struct plan_object *r)
{
    return !r->is_up && (r->starts || r->retries || r->resumes);
}

/* The stop of a provider takes a resource that is down offline too, even if that has an
 * alternative. A retry would then leave it offline, so it needs a start. */
static bool is_taken_offline_along(const struct plan_object *r)
{
    for (size_t i = 0; i < r->link_count && !r->is_up; i++) {
        const struct plan_object *provider = r->links[i].provider;
        if (provider->stops || (provider->starts && is_wanted_now(provider)))
            return true;
    }
    return false;
}

/* Only a line stops something. Without one, a group that is not wanted stays as it is. */
static void decide_running_members(struct plan_object *g)
{
    const bool is_stopped = declared_run(g) == RUN_OFFLINE || g->is_pruned;
    g->stops = is_stopped && is_wanted_now(g);
    g->starts = g->runs && !g->wanted && !is_wanted_now(g) && present_group(g)->resource_count > 0;
    PLAN_FOREACH (r, g->members) {
        const bool is_left_stopped =
            !r->wanted || (r->wanted->may_stay_stopped && !is_wanted_now(r) && is_wanted_now(g));
        const bool must_stop = is_stopped || declared_run(r) == RUN_OFFLINE || r->is_pruned;
        r->is_barred = must_stop || (r->wanted && !has_all_clauses_with(r, is_unbarred));
        r->runs =
            g->runs && !must_stop && !is_left_stopped && has_all_clauses_with(r, is_planned_to_run);
        r->starts = r->runs && (!is_wanted_now(r) || is_taken_offline_along(r));
        r->stops = must_stop ? is_wanted_now(r) : r->is_barred && r->is_up;
        if (r->stops && r->wanted && !r->is_up && !is_stopped) /* no action would show it */
            plan_add_detail(r, json_pack("{s:s, s:s, s:s}", "part", "requested state", "old",
                                         "online", "new", "offline"));
        g->starts |= r->starts && !is_wanted_now(g);
        g->stops |= r->stops && is_stopped;
    }
    /* Any change may be what a failed resource has needed. */
    const bool retries = declared_run(g) == RUN_ONLINE || plan_touches_group(g);
    PLAN_FOREACH (r, g->members) {
        r->retries = retries && r->runs && r->has_failed && !r->starts;
        for (size_t i = 0; i < r->link_count; i++)
            r->resumes |= r->runs && !r->is_up && is_brought_up(r->links[i].provider);
    }
}

static bool keeps_anything_stopped(const struct plan_object *g)
{
    const struct configured_group *present = present_group(g);
    PLAN_FOREACH (r, g->members)
        if (!r->runs && (r->stops || !is_wanted_now(r)))
            return true;
    for (size_t i = 0; !g->wanted && !g->starts && i < present->resource_count; i++)
        if (!present->resources[i].o.is_wanted)
            return true;
    return g->follows_stopped;
}

int plan_starts_and_stops(struct plan *p)
{
    decide_running_groups(p);
    PLAN_FOREACH (g, p->groups) {
        respect_maintenance(p, g);
        decide_running_members(g);
        for (size_t i = 0; i < g->link_count; i++)
            g->follows_stopped |= keeps_anything_stopped(g->links[i].provider);
    }
    PLAN_FOREACH (r, p->resources) {
        if (r->changes_links && r->is_up && !r->stops && !has_all_clauses_with(r, will_be_online))
            return cli_fail(p->cli, 0,
                            "'%s' runs, so it cannot depend on a resource that stays stopped; "
                            "start that first",
                            r->name);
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

static bool loses_clause_to(const struct plan_object *r, bool (*test)(const struct plan_object *))
{
    return loses_clause(r, test, runs_throughout);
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

static void mark_needed_providers(const struct plan_object *r)
{
    const bool stays_up = r->is_up && !r->stops;
    for (size_t i = 0; (stays_up || r->is_needed) && i < r->link_count; i++)
        r->links[i].provider->is_needed = true;
}

static bool starts_late(const struct plan_object *r)
{
    return r->is_late;
}

/* A new provider between a resource and one that restarts must not spare it that restart, nor must
 * one that takes over from the old provider. */
static bool still_needs_restarting_provider(const struct plan *p, const struct plan_object *r)
{
    for (size_t i = 0; i < r->present->providers.count; i++) {
        const struct plan_object *old =
            plan_find_present(p, CLI_RESOURCE, r->present->providers.items[i]);
        if (old && (old->restarts || old->has_successor))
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
    for (size_t i = g->members.count; i-- > 0;) {
        choose_early_providers(g->members.items[i]);
        mark_needed_providers(g->members.items[i]);
    }
    PLAN_FOREACH (r, g->members) {
        r->links_late = r->changes_links && r->is_up && !has_all_clauses_with(r, is_ready_provider);
        r->is_held = r->restarts && (r->runs || r->is_leftover) &&
                     (r->links_late || loses_clause_to(r, is_held_back));
        /* A leftover that is down would come back with a provider that the plan retries. */
        const bool is_in_the_way =
            !r->is_up || r->has_successor || loses_clause_to(r, is_interrupted);
        if (r->is_pruned)
            r->stops_early =
                must_stop_for_deletion(r) && (is_in_the_way || (g->stops && g->wanted));
        else
            r->stops_early = r->is_held || r->stops;
    }
}

void plan_restarts(struct plan *p)
{
    PLAN_FOREACH (g, p->groups)
        plan_restarts_of_group(p, g);
}
