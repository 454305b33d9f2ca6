/* SPDX-License-Identifier: MIT */
#include "cli/problems/roots.h"

#include "base/quote.h"

/* This file adds each group that is down, degraded or at risk to the problem of its root. */

static void add_affected_group(struct problem *p, const struct view_group *g, enum effect effect,
                               const char *state, const char *note)
{
    problem_add_affected(p, (struct affected){AFFECTED_GROUP, g->row->name, effect, state, note});
}

static void add_affected_resource(const struct cluster_view *v, struct problem *p,
                                  const struct status_row *r)
{
    struct affected a = {AFFECTED_RESOURCE, r->name, EFFECT_NOTE, r->state, r->detail};
    if (has_member_failed(v, r))
        a.effect = EFFECT_FAILED;
    if (has_member_crashed(v, r))
        a.state = "not running";
    problem_add_affected(p, a);
}

/* After a primary has failed, a paused node's data may be old. */
static bool may_hold_replicas(const struct cluster_view *v, const struct view_group *g)
{
    return !g->row->member || is_clone_instance(v, g->row->member);
}

/* Adds the reasons of the group's forecast to `lines`, and their remedies to the advice. */
static void add_forecast_reasons(const struct cluster_view *v, struct problem *p,
                                 const struct view_group *g, struct problem_lines *lines)
{
    VECTOR_FOREACH (reason, g->reasons) {
        if (reason->is_caution) {
            if (!p->has_replica_advice)
                problem_add_line(p, &p->advice, text_with_node(v, reason->node, reason->text));
            continue;
        }
        if (reason->kind != OBSTACLE_DEPENDENCY) /* the problem names the dependents */
            problem_add_line(p, lines, text_with_node(v, reason->node, reason->text));
        problem_add_line(p, lines, reason->failure);
        bool is_cure = !reason_closes_node(reason);
        if (p->root.type == ROOT_NODE) /* any node helps a group that has none */
            is_cure = g->row->down || is_same_string(reason->node, p->root.name);
        else if (g->row->down && !may_hold_replicas(v, g))
            is_cure |= is_same_string(p->root.name, g->row->name);
        /* A cleanup alone would send the group back to where it cannot run. */
        if (is_cure && reason->kind == OBSTACLE_FAILURES && *reason->remedy)
            problem_add_line(p, &p->advice, REPAIR_BEFORE_CLEANUP);
        if (is_cure)
            problem_add_line(p, &p->advice, reason->remedy);
    }
}

/* ---- groups that are down or degraded ---- */

enum intention { INTENTION_UNKNOWN, INTENTION_PLANNED, INTENTION_FAULT };

static enum intention find_intention(const struct cluster_view *v, const struct diagnosis *d)
{
    if (d->failed || (d->has_old_failure && d->is_stuck))
        return INTENTION_FAULT;
    /* A ticket can be lost after planned work has stopped the group. A standby has a remedy. */
    VECTOR_FOREACH (reason, d->group->reasons) {
        if (reason->kind == OBSTACLE_TICKET && !*reason->remedy)
            return INTENTION_FAULT;
    }
    if (d->cause == CAUSE_TIME || d->cause == CAUSE_REBALANCE)
        return INTENTION_PLANNED;
    if (d->incident)
        return d->incident->is_planned ? INTENTION_PLANNED : INTENTION_FAULT;
    if (d->root.type != ROOT_NODE)
        return INTENTION_UNKNOWN;
    const struct view_record *outage = view_find_outage(v, d->root.name);
    return outage && !outage->is_planned ? INTENTION_FAULT : INTENTION_PLANNED;
}

static unsigned weigh_degraded_group(const struct diagnosis *d, enum intention intention)
{
    if (intention == INTENTION_FAULT)
        return WEIGHT_FAULT;
    if (d->root.type == ROOT_NODE)
        return WEIGHT_NOTE;
    if (intention == INTENTION_PLANNED || d->is_down)
        return WEIGHT_PASSING;
    return WEIGHT_WEAKNESS;
}

static unsigned weigh_group(const struct cluster_view *v, const struct diagnosis *d)
{
    const enum intention intention = find_intention(v, d);
    if (!d->is_down || d->is_fence_device)
        return weigh_degraded_group(d, intention);
    if (intention == INTENTION_FAULT)
        return WEIGHT_OUTAGE;
    if (d->is_stuck)
        return intention == INTENTION_PLANNED ? WEIGHT_HELD : WEIGHT_OUTAGE;
    /* Nothing shows that a start will come, and the controller may hang. */
    if (!v->is_busy && !d->incident)
        return WEIGHT_UNDER_WAY | WEIGHT_WEAKNESS;
    /* An unmanaged resource was stopped by hand, which the forecast does not know yet. */
    if (d->cause == CAUSE_RESOURCE_FAILED && !d->is_upgrade)
        return WEIGHT_UNDER_WAY | WEIGHT_WEAKNESS;
    return WEIGHT_UNDER_WAY;
}

static enum effect find_group_effect(const struct diagnosis *d, unsigned weights)
{
    if (!d->is_down)
        return EFFECT_DEGRADED;
    if (d->is_fence_device)
        return EFFECT_STOPPED;
    return weights == WEIGHT_UNDER_WAY ? EFFECT_PENDING : EFFECT_DOWN;
}

static const char *name_trouble_kind(const struct diagnosis *d, enum effect effect)
{
    if (d->root.type == ROOT_NODE)
        return "node";
    if (d->root.type == ROOT_CLUSTER)
        return d->root.name;
    if (d->failed || (d->cause == CAUSE_RESOURCE_FAILED && !d->is_upgrade))
        return "failure";
    return effect == EFFECT_PENDING ? "planned" : problem_effect_name(effect);
}

static bool is_member_healthy(const struct cluster_view *v, const struct view_group *g,
                              const char *name)
{
    MEMBER_FOREACH (r, g->row) {
        if (is_same_string(r->name, name))
            return has_actual_state(r, "Online") && !has_member_crashed(v, r);
    }
    return false;
}

/* The failure that has begun the outage may have been mended since, and so may a later one. */
static bool has_later_failure(const struct cluster_view *v, const struct diagnosis *d)
{
    return (d->is_down || d->failed) && d->incident && d->origin && d->root.type == ROOT_GROUP &&
           is_same_string(d->root.name, d->group->row->name) && *d->incident->last_failure &&
           !strstr(d->origin->summary, d->incident->last_failure) &&
           !is_member_healthy(v, d->group, d->incident->failed_resource);
}

static const char *name_trouble_cause(const struct cluster_view *v, const struct diagnosis *d,
                                      enum effect effect)
{
    const struct view_group *g = d->group;
    if (has_later_failure(v, d))
        return d->incident->last_failure;
    if (g->row->blocked_by && !d->failed && !d->origin && d->root.type == ROOT_GROUP &&
        is_same_string(d->root.name, g->row->name))
        return view_keep(v, join_two("it waits for the group", " ", g->row->blocked_by));
    if (d->failed && d->cause != CAUSE_RESOURCE_FAILED)
        return view_keep(v, join_two(d->failed->name, " ", "has failed"));
    if (d->origin && d->cause != CAUSE_UNKNOWN && *d->origin->summary)
        return d->origin->summary;
    if (g->row->down)
        return g->row->down;
    if (has_actual_state(g->row, "Failed") && *g->row->detail)
        return g->row->detail;
    if (effect == EFFECT_PENDING)
        return "the cluster is starting or moving resources";
    if (d->origin)
        return "the cause is unknown";
    return d->is_down ? "nothing is starting it" : "a resource is missing or reports a problem";
}

static void add_troubled_members(const struct cluster_view *v, struct problem *p,
                                 const struct diagnosis *d)
{
    if (d->failed) /* readers show only the first resources */
        add_affected_resource(v, p, d->failed);
    MEMBER_FOREACH (r, d->group->row) {
        if (r == d->failed)
            continue;
        const bool is_explained = is_member_missing(r) && *r->detail;
        if (has_member_failed(v, r) || is_member_degraded(v, r) || is_explained)
            add_affected_resource(v, p, r);
    }
}

/* Returns whether the node is down, and the design lets the group run there. */
static bool group_misses_node(const struct view_group *g, const char *node)
{
    bool is_missed = false;
    VECTOR_FOREACH (reason, g->reasons) {
        if (!is_same_string(reason->node, node))
            continue;
        if (reason->kind == OBSTACLE_CONSTRAINT && !*reason->remedy)
            return false;
        is_missed |= reason->kind == OBSTACLE_DOWN;
    }
    return is_missed;
}

/* A replica that has been away since before the outage could be promoted with old data. */
static void advise_starting_nodes(const struct cluster_view *v, struct problem *p,
                                  const struct view_group *g)
{
    STATUS_FOREACH (n, v->status->nodes) {
        if (!has_actual_state(n, "Down") ||
            outage_fencing(view_find_outage(v, n->name)) != FENCING_NONE)
            continue;
        const bool is_root = p->root.type == ROOT_NODE && is_same_string(p->root.name, n->name);
        const bool is_independent =
            !may_hold_replicas(v, g) && !find_group_reason(g, OBSTACLE_DEPENDENCY);
        if ((is_root && p->is_node_lost) || (is_independent && group_misses_node(g, n->name))) {
            char *advice = formatted_text("Start %s and its cluster services.", n->name);
            problem_add_line(p, &p->advice, view_keep(v, advice));
        }
    }
}

static void advise_on_trouble(const struct cluster_view *v, struct problem *p,
                              const struct diagnosis *d)
{
    const struct view_record *i = d->incident;
    /* The cluster takes no request now, and the reason for that has its own advice. */
    if (v->staleness != STALE_NO && v->staleness != STALE_COROSYNC_WAITS)
        return;
    /* A fence device has neither a forecast nor incidents, which advise the other groups. */
    if (d->is_fence_device && d->failed && has_actual_state(d->failed, "Failed") &&
        !v->is_from_files) {
        char *cleanup =
            formatted_text("clusport resource cleanup %s", shell_escaped_name(d->failed->name));
        problem_add_line(p, &p->advice, REPAIR_BEFORE_CLEANUP);
        problem_add_line(p, &p->advice, view_keep(v, cleanup));
    } else if (d->group->row->down && d->is_stuck) {
        advise_starting_nodes(v, p, d->group);
        add_forecast_reasons(v, p, d->group, &p->why);
    } else if (i && d->origin && i->id == d->origin->id && d->root.type == ROOT_GROUP) {
        problem_add_line(p, &p->advice, i->remedy);
        p->has_replica_advice |= d->failed && is_clone_instance(v, d->failed) && *i->remedy;
    }
}

static void add_group_trouble(struct problem_list *list, const struct diagnosis *d)
{
    const unsigned weights = weigh_group(list->view, d);
    const enum effect effect = find_group_effect(d, weights);
    struct problem *p = problem_raise(list, d->root, weights);
    problem_set_cause(p, name_trouble_kind(d, effect), name_trouble_cause(list->view, d, effect));
    add_affected_group(p, d->group, effect, problem_effect_name(effect),
                       d->group->row->down ? d->group->row->down : "");
    if (d->origin && d->cause != CAUSE_UNKNOWN && has_later_failure(list->view, d)) {
        char *beginning = join_two("it began with", ": ", d->origin->summary);
        problem_add_line(p, &p->why, view_keep(list->view, beginning));
    }
    add_troubled_members(list->view, p, d);
    advise_on_trouble(list->view, p, d);
    if (d->origin)
        problem_note_time(p, d->origin->began);
    if (d->incident && d->root.type == ROOT_GROUP)
        problem_note_time(p, d->incident->down_since);
    if (d->incident)
        problem_add_incident(p, d->incident->id);
}

/* ---- the other groups ---- */

static void date_by_reasons(struct problem *p, const struct view_group *g)
{
    VECTOR_FOREACH (reason, g->reasons) {
        if (!*p->since)
            p->since = reason->time;
    }
}

/* The reasons of a risk explain only a problem that is nothing else. */
static void add_group_risk(struct problem_list *list, const struct view_group *g)
{
    struct problem *p = problem_raise(list, trace_forecast(list->view, g), WEIGHT_RISK);
    if (problem_set_cause(p, "risk", g->forecast))
        p->is_stale = !list->view->is_forecast_current;
    add_affected_group(p, g, EFFECT_AT_RISK, "at risk if its node fails", g->forecast);
    add_forecast_reasons(list->view, p, g,
                         is_same_string(p->kind, "risk") ? &p->why : &p->forecast);
    date_by_reasons(p, g);
}

/* The forecast also calls a group down that maintenance keeps stopped. That pages nobody. */
static void add_group_kept_stopped(struct problem_list *list, const struct view_group *g,
                                   enum weight weight)
{
    struct problem *p = problem_raise(list, trace_forecast(list->view, g), weight);
    problem_set_cause(p, "stopped", g->forecast);
    add_affected_group(p, g, EFFECT_STOPPED, "kept stopped", g->forecast);
    add_forecast_reasons(list->view, p, g, &p->why);
    date_by_reasons(p, g);
}

static void add_group_forecast(struct problem_list *list, const struct diagnosis *d)
{
    const struct view_group *g = d->group;
    if (d->is_down || list->view->staleness != STALE_NO)
        return;
    /* A stop by hand cannot be told from a crash, so it is a warning. */
    if (g->row->down && g->row->is_wanted == KNOWN_TRUE && d->incident &&
        d->cause == CAUSE_RESOURCE_FAILED)
        add_group_kept_stopped(list, g, WEIGHT_WEAKNESS);
    else if (g->row->down && list->view->is_forecast_current)
        add_group_kept_stopped(list, g, WEIGHT_NOTE);
    else if (!g->row->down && g->row->is_at_risk == KNOWN_TRUE)
        add_group_risk(list, g);
}

/* The incident of such a group stays open, because the stop was not requested. */
static void add_group_left_stopped(struct problem_list *list, const struct diagnosis *d)
{
    const struct view_group *g = d->group;
    if (d->is_down || g->row->down || !g->row->is_stopped_by_design)
        return;
    if (g->row->awaited_node && *g->row->awaited_node) {
        const char *text =
            view_keep(list->view, join_two("it runs only on", " ", g->row->awaited_node));
        struct problem *p =
            problem_raise(list, (struct root){ROOT_NODE, g->row->awaited_node}, WEIGHT_NOTE);
        problem_set_cause(p, "stopped", text);
        add_affected_group(p, g, EFFECT_STOPPED, "kept stopped", text);
    } else if (g->incident && d->cause != CAUSE_TIME) {
        struct problem *p =
            problem_raise(list, (struct root){ROOT_CLUSTER, "stopped"}, WEIGHT_NOTE);
        problem_set_cause(p, "stopped",
                          "a dependency was taken offline, or a rule forbids the start");
        add_affected_group(p, g, EFFECT_STOPPED, "kept stopped", g->incident->summary);
        problem_note_time(p, g->incident->began);
    }
}

static bool has_affected_resource(const struct problem *p, const struct status_row *r)
{
    VECTOR_FOREACH (each, p->affects) {
        if (each->type == AFFECTED_RESOURCE && each->name == r->name)
            return true;
    }
    return false;
}

static void add_due_restarts(struct problem_list *list, const struct view_group *g)
{
    MEMBER_FOREACH (r, g->row) {
        if (!is_online_with(r, CLUSPORT_STATUS_NEEDS_RESTART))
            continue;
        struct problem *p =
            problem_raise(list, (struct root){ROOT_GROUP, g->row->name}, WEIGHT_NOTE);
        char *cause = formatted_text("a change of %s has not taken effect", g->row->name);
        problem_set_cause(p, "restart", view_keep(list->view, cause));
        if (!is_member_degraded(list->view, r) || !has_affected_resource(p, r))
            add_affected_resource(list->view, p, r);
    }
}

/* Unknown is not well. Its reason may be a problem already. */
static void add_unknown_health(struct problem_list *list, const struct diagnosis *d)
{
    const struct cluster_view *v = list->view;
    if (d->group->health != HEALTH_UNKNOWN || d->root.type != ROOT_UNKNOWN)
        return;
    if (v->staleness != STALE_NO)
        return;
    if (is_forecast_a_problem(v) || d->group->has_crash_condition)
        return;
    char *text = formatted_text("the health of %s is unknown", d->group->row->name);
    struct condition c = condition_of("health-unknown", view_keep(v, text));
    c.subject = d->group->row->name;
    raise_condition(list, c);
}

/* ---- all groups ---- */

/* The first symptom names a problem's cause, so a root comes before its dependents. */
enum turn { TURN_ROOT, TURN_DEPENDENT, TURN_UNEXPLAINED, TURN_NONE };

static enum turn find_group_turn(const struct diagnosis *d)
{
    if (d->root.type == ROOT_UNKNOWN)
        return TURN_NONE;
    if (!d->failed && !d->origin && !d->group->row->down)
        return TURN_UNEXPLAINED;
    return is_same_string(d->root.name, d->group->row->name) ? TURN_ROOT : TURN_DEPENDENT;
}

void raise_group_problems(struct problem_list *list)
{
    VECTOR(struct diagnosis) all = {0};
    VECTOR_FOREACH (g, list->view->groups)
        VECTOR_APPEND(all, diagnose_group(list->view, g));
    for (enum turn turn = TURN_ROOT; turn < TURN_NONE; turn++) {
        VECTOR_FOREACH (d, all) {
            if (find_group_turn(d) == turn)
                add_group_trouble(list, d);
        }
    }
    VECTOR_FOREACH (d, all) {
        add_group_forecast(list, d);
        add_group_left_stopped(list, d);
        add_due_restarts(list, d->group);
        add_unknown_health(list, d);
    }
    free(all.items);
}
