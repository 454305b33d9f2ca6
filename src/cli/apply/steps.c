/* SPDX-License-Identifier: MIT */
#include "cli/apply/steps.h"

#include "base/array.h"
#include "cli/apply/effects.h"
#include "cli/text/text.h"

/* This file has the order of the steps. What cannot disturb a running resource comes first, and
 * what cannot be taken back comes last. */

static void add_step(struct plan *p, struct step step)
{
    or_exit(ARRAY_RESERVE(p->steps, p->step_capacity, p->step_count + 1) ? p : NULL);
    p->steps[p->step_count++] = step;
}

/* Adds a copy of the step for each object that the test accepts. */
static void add_steps(struct plan *p, struct step step, struct plan_list all,
                      bool (*is_chosen)(const struct plan_object *))
{
    PLAN_FOREACH (o, all) {
        step.o = o;
        if (is_chosen(o))
            add_step(p, step);
    }
}

static void add_steps_for_all(struct plan *p, enum step_kind kind,
                              bool (*is_chosen)(const struct plan_object *))
{
    add_steps(p, (struct step){kind}, p->groups, is_chosen);
    add_steps(p, (struct step){kind}, p->resources, is_chosen);
}

size_t plan_run_end(const struct plan *p, size_t first)
{
    const struct step *s = p->steps;
    size_t end = first + 1;
    while (end < p->step_count && s[end].kind == s[first].kind &&
           s[end].is_vital == s[first].is_vital && s[end].is_pruning == s[first].is_pruning)
        end++;
    return end;
}

/* ---- steps that leave running resources alone ---- */

static bool needs_rename(const struct plan_object *o)
{
    return is_renamed(o) && (o->wanted || o->is_pruned);
}

static bool is_new_object(const struct plan_object *o)
{
    return !o->present;
}

static bool has_new_settings(const struct plan_object *o)
{
    const bool stores_private = o->own.list && (!o->group || is_restart_deferred(o));
    return o->present && (o->common.list || stores_private || o->changes_owners);
}

static bool has_link_to(const struct plan_object *o, const struct plan_object *provider)
{
    for (size_t i = 0; i < o->link_count; i++)
        if (o->links[i].provider == provider)
            return true;
    return false;
}

static bool starts_after_now(const struct plan_object *g, const struct plan_object *earlier)
{
    for (size_t i = 0; g->present && earlier->present && i < g->present->providers.count; i++)
        if (strcmp(g->present->providers.items[i], earlier->present->name) == 0)
            return true;
    return false;
}

/* All removals come first, so no cycle arises on the way. */
static void add_order_steps(struct plan *p)
{
    PLAN_FOREACH (g, p->groups) {
        for (size_t i = 0; g->changes_links && g->present && i < g->present->providers.count; i++) {
            struct plan_object *earlier =
                plan_find_present(p, CLI_GROUP, g->present->providers.items[i]);
            if (earlier && !has_link_to(g, earlier))
                add_step(p, (struct step){STEP_REMOVE_ORDER, g, earlier});
        }
    }
    PLAN_FOREACH (g, p->groups)
        for (size_t i = 0; g->changes_links && i < g->link_count; i++)
            if (!starts_after_now(g, g->links[i].provider))
                add_step(p, (struct step){STEP_ADD_ORDER, g, g->links[i].provider});
}

/* Providers come first, so no cycle arises on the way, even if a dependency is reversed. If a new
 * provider fails, its dependent has not been touched. */
static void add_links_and_early_starts(struct plan *p)
{
    PLAN_FOREACH (r, p->resources) {
        if (r->present && r->changes_links)
            add_step(p, (struct step){r->links_late ? STEP_LINK_READY : STEP_LINK, r});
        if (!r->is_early)
            continue;
        if (is_reconfigured(r))
            add_step(p, (struct step){STEP_RECONFIGURE, r});
        if (r->starts)
            add_step(p, (struct step){STEP_START, r});
        add_step(p, (struct step){STEP_AWAIT_ONLINE, r, .is_vital = true});
    }
}

/* ---- stops and restarts ---- */

static bool is_stopped_by_line(const struct plan_object *g)
{
    return g->stops && !g->is_leftover;
}

static bool stays_and_stops_early(const struct plan_object *r)
{
    return r->stops_early && (!r->is_pruned || is_stopped_by_line(r->group));
}

static bool needs_own_early_stop(const struct plan_object *r)
{
    return stays_and_stops_early(r) && !is_stopped_by_line(r->group);
}

static bool is_pruned_early(const struct plan_object *r)
{
    return r->stops_early && !stays_and_stops_early(r);
}

static bool links_while_stopped(const struct plan_object *r)
{
    return r->links_late && r->stops_early;
}

/* A leftover no longer has its former dependents, so it stops only when they have. */
static void add_early_stops(struct plan *p)
{
    const struct step await = {STEP_AWAIT_OFFLINE, .is_vital = true};
    add_steps(p, (struct step){STEP_STOP}, p->groups, is_stopped_by_line);
    add_steps(p, (struct step){STEP_STOP}, p->resources, needs_own_early_stop);
    add_steps(p, await, p->resources, stays_and_stops_early);
    add_steps(p, (struct step){STEP_STOP}, p->resources, is_pruned_early);
    add_steps(p, await, p->resources, is_pruned_early);
    add_steps(p, (struct step){STEP_LINK}, p->resources, links_while_stopped);
}

static bool is_reconfigured_with_others(const struct plan_object *r)
{
    return is_reconfigured(r) && !r->is_early;
}

static bool runs_afterwards(const struct plan_object *r)
{
    return r->runs || (r->is_leftover && r->restarts && !r->is_pruned);
}

static bool is_restarted_by_service(const struct plan_object *r)
{
    return r->restarts && !r->is_held && runs_afterwards(r);
}

/* ---- starts ---- */

/* Returns whether the resource was stopped for its restart, or one that stays up waits for it. */
static bool starts_for_restart(const struct plan_object *r)
{
    return r->is_held || (r->starts && r->is_needed && !r->is_early);
}

static bool starts_last(const struct plan_object *r)
{
    return r->starts && !r->is_early && !starts_for_restart(r);
}

static bool links_while_running(const struct plan_object *r)
{
    return r->links_late && !r->stops_early;
}

static void add_restarts(struct plan *p)
{
    add_steps(p, (struct step){STEP_RECONFIGURE}, p->resources, is_reconfigured_with_others);
    add_steps(p, (struct step){STEP_AWAIT_ONLINE}, p->resources, is_restarted_by_service);
    add_steps(p, (struct step){STEP_START}, p->resources, starts_for_restart);
    add_steps(p, (struct step){STEP_AWAIT_ONLINE}, p->resources, starts_for_restart);
    PLAN_FOREACH (r, p->resources)
        for (size_t i = 0; links_while_running(r) && i < r->link_count; i++)
            if (r->links[i].provider->runs)
                add_step(p, (struct step){STEP_AWAIT_ONLINE, r->links[i].provider});
    add_steps(p, (struct step){STEP_LINK}, p->resources, links_while_running);
}

static bool has_planned_member_that(const struct plan_object *g,
                                    bool (*test)(const struct plan_object *))
{
    PLAN_FOREACH (r, g->members)
        if (test(r))
            return true;
    return false;
}

/* A leftover may hold what its replacement needs, such as a port. The others go to `last`. */
static void add_stops_for_replacements(struct plan *p, struct plan_list *last)
{
    struct plan_list replaced = {};
    PLAN_FOREACH (g, p->groups) {
        const bool has_replacement = has_planned_member_that(g, starts_last);
        PLAN_FOREACH (r, g->members)
            if (must_stop_for_deletion(r) && !r->stops_early)
                plan_list_append(has_replacement ? &replaced : last, r);
    }
    if (replaced.count > 0)
        add_step(p, (struct step){STEP_CONFIRM});
    add_steps(p, (struct step){STEP_STOP}, replaced, must_stop_for_deletion);
    add_steps(p, (struct step){STEP_AWAIT_OFFLINE}, replaced, must_stop_for_deletion);
    free(replaced.items);
}

static void add_last_starts(struct plan *p)
{
    PLAN_FOREACH (g, p->groups) {
        if (starts_as_a_whole(g))
            add_step(p, (struct step){STEP_START, g});
        else
            add_steps(p, (struct step){STEP_START}, g->members, starts_last);
    }
    PLAN_FOREACH (g, p->groups)
        if (g->starts && !g->wanted)
            add_step(p, (struct step){STEP_AWAIT_ONLINE, g});
}

/* ---- the wait for the result, and the deletions ---- */

static bool is_pruned_object(const struct plan_object *o)
{
    return o->is_pruned;
}

/* A crash loop is online now and then, so a repeated run must not prune beside it either. */
static bool must_prove_uptime(const struct plan_object *r, bool prunes_beside)
{
    const bool is_disturbed = r->restarts || r->may_restart || r->is_settling || r->starts;
    return runs_afterwards(r) &&
           (is_disturbed || !r->is_online || (prunes_beside && r->has_recovered));
}

static void add_waits_for_result(struct plan *p, struct plan_list groups)
{
    PLAN_FOREACH (g, groups)
        add_steps(p, (struct step){STEP_AWAIT_ONLINE}, g->members, runs_afterwards);
    PLAN_FOREACH (g, groups) {
        const bool prunes = has_planned_member_that(g, is_pruned_object);
        PLAN_FOREACH (r, g->members)
            if (must_prove_uptime(r, prunes))
                add_step(p, (struct step){STEP_AWAIT_UPTIME, r});
    }
}

static void add_deletions(struct plan *p, struct plan_list to_stop)
{
    const struct step confirm = {STEP_CONFIRM, .is_pruning = true};
    const struct step deletion = {STEP_DELETE, .is_pruning = true};
    if (to_stop.count > 0)
        add_step(p, confirm);
    add_steps(p, (struct step){STEP_STOP, .is_pruning = true}, to_stop, is_pruned_object);
    add_steps(p, (struct step){STEP_AWAIT_OFFLINE, .is_pruning = true}, to_stop, is_pruned_object);
    add_step(p, confirm);
    for (size_t i = p->resources.count; i-- > 0;)
        add_steps(p, deletion, (struct plan_list){p->resources.items + i, 1}, is_pruned_object);
    add_steps(p, deletion, p->groups, is_pruned_object);
}

/* The deletions do not wait for a group that the files leave as it is, because that may be failing
 * for a reason of its own. */
static void add_waits_and_deletions(struct plan *p, struct plan_list to_stop)
{
    struct plan_list before = {}, after = {};
    bool prunes = false;
    PLAN_FOREACH (g, p->groups)
        prunes |= g->is_pruned || has_planned_member_that(g, is_pruned_object);
    PLAN_FOREACH (g, p->groups) {
        const bool is_concerned =
            plan_changes_group(g) || has_planned_member_that(g, is_pruned_object);
        plan_list_append(prunes && is_concerned ? &before : &after, g);
    }
    add_waits_for_result(p, before);
    if (prunes)
        add_deletions(p, to_stop);
    add_waits_for_result(p, after);
    if (plan_touches_any_group(p))
        add_step(p, (struct step){STEP_CONFIRM, .is_pruning = true});
    free(before.items);
    free(after.items);
}

void plan_make_steps(struct plan *p)
{
    struct plan_list last_stops = {};
    add_steps_for_all(p, STEP_RENAME, needs_rename);
    add_steps_for_all(p, STEP_CREATE, is_new_object);
    add_steps_for_all(p, STEP_SET, has_new_settings);
    add_order_steps(p);
    add_links_and_early_starts(p);
    add_early_stops(p);
    add_restarts(p);
    add_stops_for_replacements(p, &last_stops);
    add_last_starts(p);
    add_waits_and_deletions(p, last_stops);
    free(last_stops.items);
}
