/* SPDX-License-Identifier: MIT */
#include "cli/apply/carry_out.h"

#include "cli/apply/checks.h"
#include "cli/apply/compare.h"
#include "cli/apply/effects.h"
#include "cli/apply/requests.h"
#include "cli/apply/steps.h"
#include "cli/apply/uptime.h"
#include "cli/text/text.h"

/* ---- whether the groups still equal the files ---- */

static struct plan_object *find_same_planned(const struct plan *p, const struct plan_object *o)
{
    return map_get(o->group ? p->resources_by_name : p->groups_by_name, o->name);
}

static bool is_step_ahead(const struct plan_object *own, enum step_kind kind)
{
    const unsigned ahead = own->steps_ahead | (own->group ? own->group->steps_ahead : 0);
    return ahead & (1u << kind);
}

/* Returns whether an object of a fresh plan needs more than the remaining steps of the running
 * plan. */
static bool needs_more_steps(const struct plan *running, const struct plan_object *fresh)
{
    const struct plan_object *own = find_same_planned(running, fresh);
    if (!fresh->present || fresh->details)
        return true;
    if (!own)
        return fresh->is_pruned || fresh->starts || fresh->stops;
    if (own->is_leftover && own->is_spared)
        return false; /* it stays even if the maintenance has ended by now */
    if (fresh->is_pruned != is_step_ahead(own, STEP_DELETE))
        return true;
    if (!fresh->group && (fresh->is_leftover || (fresh->wanted && fresh->starts)))
        return false; /* its resources tell */
    return (fresh->starts && !is_step_ahead(own, STEP_START)) ||
           (fresh->stops && !is_step_ahead(own, STEP_STOP)) ||
           (fresh->retries && !is_step_ahead(own, STEP_AWAIT_ONLINE));
}

static const struct plan_object *find_changed_group(const struct plan *running,
                                                    const struct plan *fresh)
{
    PLAN_FOREACH (g, fresh->groups) {
        const struct plan_object *own = find_same_planned(running, g);
        if (own && own->has_gone_wrong)
            continue;
        if (needs_more_steps(running, g))
            return g;
        PLAN_FOREACH (r, g->members)
            if (needs_more_steps(running, r))
                return g;
    }
    return NULL;
}

/* Another program may have changed the groups while this one waited, such as a run with the
 * previous files. `next` is the index of the next step. */
static int confirm_planned_groups(struct plan *p, size_t next)
{
    _cleanup_(apply_plan_fini) struct plan fresh = {p->cli, p->wanted, p->options};
    const int exit_code = plan_find_differences(&fresh);
    if (exit_code != 0)
        return exit_code;
    for (struct step *s = p->steps; s < p->steps + p->step_count; s++) {
        if (!s->o)
            continue;
        s->o->steps_ahead = 0;
        if (s->kind == STEP_DELETE)
            s->o->is_gone |= !find_same_planned(&fresh, s->o);
    }
    for (struct step *s = p->steps + next; s < p->steps + p->step_count; s++)
        if (s->o)
            s->o->steps_ahead |= 1u << s->kind;
    const struct plan_object *g = find_changed_group(p, &fresh);
    if (g)
        cli_fail(p->cli, 0,
                 "group '%s' still differs from the files, and --dry-run shows how; has another "
                 "program changed it?",
                 g->name);
    return g ? EXIT_FALSE : 0;
}

/* ---- steps ---- */

static bool is_step_due(const struct step *s)
{
    return !s->o->is_gone && !(s->o->group ? s->o->group : s->o)->has_gone_wrong;
}

/* Returns the first group whose change has failed, or NULL. A group that was failing already, and
 * that the files do not change, does not keep the others from being pruned. */
static const struct plan_object *find_failed_change(const struct plan *p)
{
    PLAN_FOREACH (g, p->groups)
        if (g->has_gone_wrong && plan_changes_group(g))
            return g;
    return NULL;
}

static int take_single_step(const struct applying *a, const struct step *s)
{
    int exit_code = 0;
    switch (s->kind) {
    case STEP_RENAME:
        return request_rename(a, s->o);
    case STEP_SET:
        return request_settings(a, s->o);
    case STEP_REMOVE_ORDER:
    case STEP_ADD_ORDER:
        return request_order(a, s->o, s->earlier, s->kind == STEP_ADD_ORDER);
    case STEP_LINK_READY:
        return request_dependencies(a, s->o, is_ready_provider);
    case STEP_LINK:
        return request_dependencies(a, s->o, NULL);
    case STEP_START:
        return request_start(a, s->o);
    case STEP_STOP:
        return request_stop(a, s->o);
    case STEP_AWAIT_OFFLINE:
        exit_code = await_planned_state(a, s->o, false);
        s->o->group->has_gone_wrong = exit_code == EXIT_FALSE;
        return exit_code == EXIT_FALSE ? 0 : exit_code;
    case STEP_DELETE:
        exit_code = request_deletion(a, s->o);
        s->o->is_gone = exit_code == 0;
        return exit_code;
    default:
        INVARIANT(false);
        return EXIT_ERROR;
    }
}

/* Takes the steps from `first` to before `end`, which are of one kind. */
static int take_planned_steps(const struct applying *a, size_t first, size_t end)
{
    const struct step *steps = a->plan->steps;
    if (steps[first].is_pruning && find_failed_change(a->plan))
        return 0;
    if (steps[first].kind == STEP_CONFIRM)
        return confirm_planned_groups(a->plan, end);
    _cleanup_free_ struct plan_object **objects = or_exit(calloc(end - first, sizeof(*objects)));
    struct plan_list due = {objects};
    for (size_t i = first; i < end; i++)
        if (is_step_due(&steps[i]))
            objects[due.count++] = steps[i].o;
    switch (steps[first].kind) {
    case STEP_CREATE: {
        const int exit_code = request_creations(a, due);
        return exit_code != 0 ? exit_code : plan_check_new_addresses(a->plan);
    }
    case STEP_RECONFIGURE:
        return request_parameters(a, due);
    case STEP_AWAIT_ONLINE:
        return await_online_objects(a, due);
    case STEP_AWAIT_UPTIME:
        return await_uptime(a, due);
    default:
        break;
    }
    int exit_code = 0;
    for (size_t i = first; i < end && exit_code == 0; i++)
        exit_code = is_step_due(&steps[i]) ? take_single_step(a, &steps[i]) : 0;
    return exit_code;
}

static bool has_any_group_gone_wrong(const struct plan *p)
{
    PLAN_FOREACH (g, p->groups)
        if (g->has_gone_wrong)
            return true;
    return false;
}

int plan_carry_out(struct plan *p, const struct deadline *deadline)
{
    const struct applying a = {p, p->cli, deadline};
    for (size_t first = 0, end; first < p->step_count; first = end) {
        end = plan_run_end(p, first);
        const int exit_code = take_planned_steps(&a, first, end);
        if (exit_code != 0)
            return exit_code;
        if (p->steps[first].is_vital && has_any_group_gone_wrong(p))
            break;
    }
    return has_any_group_gone_wrong(p) ? EXIT_FALSE : EXIT_DONE;
}
