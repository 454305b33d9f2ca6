/* SPDX-License-Identifier: MIT */
#include "cli/apply/actions.h"

#include "cli/apply/effects.h"
#include "cli/apply/steps.h"
#include "cli/objects/reading.h"
#include "cli/text/text.h"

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

/* Pacemaker restarts a resource only with a provider that has no alternative, even if all the
 * alternatives restart at once. */
static bool follows_played_restart(const struct plan *p, const struct plan_object *r)
{
    if (!loses_clause(r, is_played_restarted, is_played_unbroken))
        return false;
    for (size_t first = 0, end; first < r->link_count; first = end) {
        end = plan_clause_end(r, first);
        if (end == first + 1 && is_played_restarted(r->links[first].provider))
            return true;
    }
    json_auto_t *facts =
        read_object_part(p->cli->cluster, CLUSTER_OBJECT_TYPE_CLUSTER, NULL, ClusportPartReadOnly);
    return json_number_field(facts, "MaxNumberOfNodes") <= 1;
}

/* The resource's providers have been played. */
static void follow_played_providers(const struct plan *p, enum step_kind kind,
                                    struct plan_object *r)
{
    if (kind == STEP_STOP && is_played_unbroken(r))
        r->goes_down = loses_clause(r, is_played_stopped, is_played_up);
    if (kind == STEP_RECONFIGURE && is_played_unbroken(r) &&
        (r->restarts_itself || follows_played_restart(p, r)))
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
            follow_played_providers(p, last->is_early ? STEP_START : kind, r);
    }
    PLAN_FOREACH (r, p->resources)
        if (is_played_restarted(r) && r->is_up && r->is_unmanaged)
            return cli_fail(p->cli, 0,
                            "cannot restart resource '%s', which is in maintenance or unmanaged; "
                            "end that first",
                            r->name);
    return 0;
}
