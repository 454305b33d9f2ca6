/* SPDX-License-Identifier: MIT */
#include "cli/problems/roots.h"

/* This file finds out what is wrong with a group, and traces that to its root. */

static const struct root unknown_root = {ROOT_UNKNOWN, ""};

static bool is_node_away(const struct cluster_view *v, const char *name)
{
    return has_node_state(v, name, "Down") || has_node_state(v, name, "Joining");
}

/* ---- by the forecast ---- */

bool is_forecast_a_problem(const struct cluster_view *v)
{
    if (!v->status->has_forecast || v->is_forecast_current || v->staleness != STALE_NO)
        return false;
    /* Each incident outdates the forecast. */
    const bool has_incident = *v->down_node || v->incidents.count > 0;
    return !v->is_forecast_outdated || !has_incident;
}

bool reason_closes_node(const struct view_reason *reason)
{
    switch (reason->kind) {
    case OBSTACLE_DOWN:
    case OBSTACLE_STANDBY:
    case OBSTACLE_HEALTH:
    case OBSTACLE_MAINTENANCE:
        return *reason->node != '\0';
    default:
        return false;
    }
}

const struct view_reason *find_group_reason(const struct view_group *g, enum view_obstacle kind)
{
    VECTOR_FOREACH (reason, g->reasons) {
        if (reason->kind == kind)
            return reason;
    }
    return NULL;
}

/* Returns whether the node's return would end a risk that has no fault behind it. */
static bool is_node_to_blame(const struct cluster_view *v, const struct view_group *g,
                             const char *node)
{
    VECTOR_FOREACH (reason, g->reasons) {
        if (reason_closes_node(reason))
            continue;
        /* These follow from other reasons. */
        if (reason->kind == OBSTACLE_DEPENDENCY || reason->kind == OBSTACLE_REPLICA_MAJORITY ||
            reason->kind == OBSTACLE_LOST_TOO)
            continue;
        /* Limits on other nodes are the cluster's design. */
        const bool is_limit =
            reason->kind == OBSTACLE_CONSTRAINT || reason->kind == OBSTACLE_CAPACITY;
        if (is_limit && !is_same_string(reason->node, node))
            continue;
        /* A node that is down has lost the attributes that rules and agents read. */
        if (is_node_away(v, reason->node) && !*reason->remedy)
            continue;
        return false;
    }
    return true;
}

/* Prefers a node that is down to one that is paused. */
static struct root trace_closed_node(const struct cluster_view *v, const struct view_group *g)
{
    struct root root = unknown_root;
    VECTOR_FOREACH (reason, g->reasons) {
        if (!reason_closes_node(reason) || !is_node_to_blame(v, g, reason->node))
            continue;
        if (root.type == ROOT_UNKNOWN || is_node_away(v, reason->node))
            root = (struct root){ROOT_NODE, reason->node};
    }
    return root;
}

static bool lacks_quorum_device(const struct cluster_view *v)
{
    VECTOR_FOREACH (c, v->conditions) {
        if (is_same_string(c->kind, "quorum-device"))
            return true;
    }
    return false;
}

struct root trace_forecast(const struct cluster_view *v, const struct view_group *g)
{
    if (v->is_in_maintenance)
        return (struct root){ROOT_CLUSTER, "maintenance"};
    if (find_group_reason(g, OBSTACLE_TICKET))
        return (struct root){ROOT_CLUSTER, "ticket"};
    const struct root closed = trace_closed_node(v, g);
    if (closed.type != ROOT_UNKNOWN)
        return closed;
    VECTOR_FOREACH (reason, g->reasons) {
        if (*reason->group && !is_node_away(v, reason->node))
            return (struct root){ROOT_GROUP, reason->group};
    }

    const bool lacks_votes = find_group_reason(g, OBSTACLE_QUORUM);
    if (!lacks_votes && !find_group_reason(g, OBSTACLE_FENCING))
        return (struct root){ROOT_GROUP, g->row->name};
    if (lacks_votes && lacks_quorum_device(v))
        return (struct root){ROOT_CLUSTER, "quorum-device"};
    const struct view_reason *absent = find_group_reason(g, OBSTACLE_DOWN);
    if (absent && *absent->node)
        return (struct root){ROOT_NODE, absent->node};
    return (struct root){ROOT_CLUSTER, lacks_votes ? "votes" : "fencing"};
}

/* ---- by the history and the states ---- */

/* Returns the first outage that has affected the group's incident or its origin, or NULL. */
static const struct view_record *find_causing_outage(const struct cluster_view *v,
                                                     const struct diagnosis *d)
{
    const struct view_record *a = d->origin ? map_get_number(v->outage_by_incident,
                                                             (uint64_t)d->origin->id)
                                            : NULL,
                             *b = d->incident ? map_get_number(v->outage_by_incident,
                                                               (uint64_t)d->incident->id)
                                              : NULL;
    return a && (!b || a < b) ? a : b;
}

static struct root trace_incident(const struct cluster_view *v, const struct diagnosis *d)
{
    if (d->origin && d->cause == CAUSE_RESOURCE_FAILED)
        return (struct root){ROOT_GROUP, d->origin->group};
    if (d->failed)
        return (struct root){ROOT_GROUP, d->group->row->name};
    const struct view_record *outage = find_causing_outage(v, d);
    if (outage)
        return (struct root){ROOT_NODE, outage->node};
    if (!d->origin)
        return unknown_root;
    switch (d->cause) {
    case CAUSE_UNKNOWN:
        return unknown_root;
    case CAUSE_NODE_LOST:
    case CAUSE_FENCED:
    case CAUSE_STANDBY:
        return *d->origin->from ? (struct root){ROOT_NODE, d->origin->from} : unknown_root;
    default:
        return (struct root){ROOT_GROUP, d->origin->group};
    }
}

static struct root trace_group(const struct cluster_view *v, const struct diagnosis *d)
{
    const struct root recorded = trace_incident(v, d);
    if (recorded.type != ROOT_UNKNOWN)
        return recorded;
    if (d->down_node)
        return (struct root){ROOT_NODE, d->down_node};
    if (d->is_fence_device && *v->down_node)
        return (struct root){ROOT_NODE, v->down_node};
    if (d->group->row->down)
        return trace_forecast(v, d->group);
    if (d->is_down && !d->is_stuck && !d->incident)
        return (struct root){ROOT_CLUSTER, "pending"};
    MEMBER_FOREACH (r, d->group->row) {
        if (!d->is_down && is_member_missing(r) && has_node_state(v, member_node(v, r), "Paused"))
            return (struct root){ROOT_NODE, member_node(v, r)};
    }
    return (struct root){ROOT_GROUP, d->group->row->name};
}

/* ---- the diagnosis ---- */

/* Dependents stop first, so the incident that says whether this is a fault may be yet to come. */
static void choose_explaining_incidents(const struct cluster_view *v, struct diagnosis *d)
{
    d->incident = d->group->incident;
    d->origin = d->group->origin;
    if (!d->origin || d->origin->cause != CAUSE_DEPENDENCY)
        return;
    const struct view_record *other =
        map_get_number(v->independent_by_cause, (uint64_t)d->origin->id);
    if (other)
        d->origin = other;
    else if (!d->group->row->down)
        d->incident = d->origin = NULL;
}

static void diagnose_members(const struct cluster_view *v, struct diagnosis *d)
{
    d->is_fence_device = d->group->row->member != NULL;
    MEMBER_FOREACH (r, d->group->row) {
        if (!status_is_fence_device(r))
            d->is_fence_device = false;
        if (is_member_degraded(v, r))
            d->is_degraded = true;
        if (is_member_missing(r) && is_node_away(v, member_node(v, r)))
            d->down_node = member_node(v, r);
        else if (!d->failed && has_member_failed(v, r))
            d->failed = r;
    }
}

/* A clone serves on without an instance, unless that was its primary or its last one. */
static bool has_crash_ended_service(const struct cluster_view *v, const struct view_group *g)
{
    bool has_crash = false, has_survivor = false;
    MEMBER_FOREACH (r, g->row) {
        if (has_member_crashed(v, r) &&
            (!is_clone_instance(v, r) || is_online_with(r, CLUSPORT_STATUS_PROMOTED)))
            return true;
        if (has_member_crashed(v, r))
            has_crash = true;
        else if (has_actual_state(r, "Online"))
            has_survivor = true;
    }
    return has_crash && !has_survivor;
}

static bool group_lacks_member(const struct view_group *g)
{
    MEMBER_FOREACH (r, g->row) {
        if (is_member_missing(r))
            return true;
    }
    return false;
}

static bool is_down_by_states(const struct cluster_view *v, const struct view_group *g)
{
    if (has_actual_state(g->row, "Failed") || has_crash_ended_service(v, g))
        return true;
    if (has_actual_state(g->row, "Online") || g->row->is_stopped_by_design)
        return false;
    return g->row->down || (g->row->is_wanted == KNOWN_TRUE && group_lacks_member(g));
}

static bool is_diagnosed_down(const struct cluster_view *v, const struct diagnosis *d)
{
    const struct view_group *g = d->group;
    /* The forecast lags behind a request to stop. */
    const bool is_unwanted = v->has_properties && g->row->is_wanted != KNOWN_TRUE;
    if (is_unwanted && has_actual_state(g->row, "Offline") && !group_lacks_member(g))
        return false;
    switch (g->health) {
    case HEALTH_WHOLE:
    case HEALTH_DEGRADED:
        return false;
    case HEALTH_DOWN:
        return true;
    case HEALTH_OFFLINE: /* maintenance does not end an outage */
        return g->row->down && d->incident && !d->incident->is_planned;
    case HEALTH_UNKNOWN:
        break;
    }
    return is_down_by_states(v, g);
}

static bool is_group_stuck(const struct cluster_view *v, const struct view_group *g)
{
    if (has_actual_state(g->row, "Pending"))
        return v->is_forecast_current && g->row->down;
    if (has_actual_state(g->row, "Failed") || g->row->down)
        return true;
    /* Without a forecast, a group is stuck if nothing at all is starting or stopping. */
    return !v->status->has_forecast && !v->is_busy && v->staleness == STALE_NO;
}

/* A failure from before the incident is an obstacle, and not why the group went down. */
static bool is_failure_older(const struct cluster_view *v, const struct diagnosis *d)
{
    return d->is_down && d->failed && !has_crash_ended_service(v, d->group) && d->incident &&
           d->incident->is_without_failure && d->cause != CAUSE_UNKNOWN &&
           d->cause != CAUSE_RESOURCE_FAILED;
}

static struct diagnosis diagnose_group_alone(const struct cluster_view *v,
                                             const struct view_group *g)
{
    struct diagnosis d = {.group = g, .root = unknown_root};
    choose_explaining_incidents(v, &d);
    d.cause = d.origin ? d.origin->cause : CAUSE_UNKNOWN;
    diagnose_members(v, &d);
    if (d.failed || g->health == HEALTH_DEGRADED)
        d.is_degraded = true;
    d.is_down = is_diagnosed_down(v, &d);
    d.is_stuck = is_group_stuck(v, g);
    d.has_old_failure = is_failure_older(v, &d);
    /* A single machine plans no other failure, and the next one begins a new incident. */
    d.is_upgrade = v->is_single_machine && d.cause == CAUSE_RESOURCE_FAILED && d.incident &&
                   d.incident->is_planned;
    if (d.has_old_failure || d.is_upgrade)
        d.failed = NULL;
    if (d.is_down || d.is_degraded)
        d.root = trace_group(v, &d);
    return d;
}

/* A group that starts after a failed one belongs to that group's problem. */
struct diagnosis diagnose_group(const struct cluster_view *v, const struct view_group *g)
{
    struct diagnosis d = diagnose_group_alone(v, g);
    const struct view_group *blocker = d.is_down && !d.failed && g->row->blocked_by
                                           ? view_find_group(v, g->row->blocked_by)
                                           : NULL;
    if (!blocker)
        return d;
    const struct diagnosis first = diagnose_group_alone(v, blocker);
    const bool is_fault =
        first.failed || (first.cause == CAUSE_RESOURCE_FAILED && !first.is_upgrade);
    if (!is_fault || first.root.type == ROOT_UNKNOWN)
        return d;
    return (struct diagnosis){
        .group = g, .cause = CAUSE_UNKNOWN, .is_down = true, .is_stuck = true, .root = first.root};
}
