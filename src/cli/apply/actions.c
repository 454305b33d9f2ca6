/* SPDX-License-Identifier: MIT */
#include "cli/apply/actions.h"

#include "cli/apply/effects.h"
#include "cli/apply/steps.h"

/* No preview knows resources that do not exist yet, so this file follows the engines' two rules: a
 * resource goes down with its provider, and one that waits for a provider comes up with it. */

const char *plan_action_of(const struct plan_object *o)
{
    if (o->comes_up)
        return o->goes_down ? "restart" : "start";
    return o->goes_down ? "stop" : NULL;
}

static bool is_played_up(const struct plan_object *r)
{
    return r->comes_up || (r->is_up && !r->goes_down);
}

static bool is_played_stopped(const struct plan_object *r)
{
    return r->goes_down && !r->comes_up;
}

static bool is_played_restarted(const struct plan_object *r)
{
    return r->goes_down && r->comes_up;
}

/* A resource that is down comes up only after the restarts of the same request. */
static bool is_played_unbroken(const struct plan_object *r)
{
    return (r->is_up || r->is_early) && is_played_up(r) && !r->goes_down;
}

static void play_planned_step(enum step_kind kind, struct plan_object *o)
{
    if (kind == STEP_STOP)
        o->goes_down = o->is_up || !o->group;
    if (kind == STEP_START || (kind == STEP_RECONFIGURE && o->retries))
        o->comes_up = true;
    if (kind == STEP_RECONFIGURE && o->restarts_itself && o->is_up && is_played_up(o))
        o->goes_down = o->comes_up = true;
    PLAN_FOREACH (r, o->members)
        play_planned_step(kind, r);
}

/* The resource's providers have been played. */
static void follow_played_providers(enum step_kind kind, struct plan_object *r)
{
    if (kind == STEP_STOP && is_played_unbroken(r))
        r->goes_down = loses_clause(r, is_played_stopped, is_played_up);
    if (kind == STEP_RECONFIGURE && is_played_unbroken(r) &&
        (r->restarts_itself || loses_clause(r, is_played_restarted, is_played_unbroken)))
        r->goes_down = r->comes_up = true;
    for (size_t i = 0; r->resumes && i < r->link_count; i++)
        r->comes_up |= r->links[i].provider->comes_up;
}

int plan_derive_actions(struct plan *p)
{
    for (size_t first = 0, end; first < p->step_count; first = end) {
        const enum step_kind kind = p->steps[first].kind;
        end = plan_run_end(p, first);
        if (kind != STEP_START && kind != STEP_STOP && kind != STEP_RECONFIGURE)
            continue;
        for (size_t i = first; i < end; i++)
            play_planned_step(kind, p->steps[i].o);
        /* An early provider's steps come one by one, and interrupt nothing. */
        const struct plan_object *last = p->steps[end - 1].o;
        const struct plan_list followers = last->is_early ? last->group->members : p->resources;
        PLAN_FOREACH (r, followers)
            follow_played_providers(last->is_early ? STEP_START : kind, r);
    }
    PLAN_FOREACH (r, p->resources)
        if (r->goes_down && r->is_up && r->is_unmanaged)
            return cli_fail(p->cli, 0,
                            "cannot %s resource '%s', which is in maintenance or unmanaged; end "
                            "that first",
                            plan_action_of(r), r->name);
    return 0;
}
