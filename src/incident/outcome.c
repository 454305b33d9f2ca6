/* SPDX-License-Identifier: MIT */
#include "base/clock.h"
#include "incident/internal.h"
#include "model/health.h"

/* Decides from the model whether an incident has ended, and how. */

struct group_condition outcome_read_condition(const struct group *g)
{
    struct group_condition c = {.is_as_wanted = true, .is_all_wanted = g->resources.count > 0};
    for (size_t k = 0; k < g->resources.count; k++) {
        const struct resource *r = g->resources.items[k];
        const bool is_online = r->o.state == RESOURCE_ONLINE;
        c.has_instances |= r->is_instance;
        c.has_online |= is_online;
        c.is_as_wanted &= is_online || (r->o.state == RESOURCE_OFFLINE && !r->want_online);
        c.is_all_wanted &= r->want_online;
        /* Pacemaker may stop an unwanted resource a moment later. */
        c.is_as_wanted &= !is_online || r->want_online;
        if (r->is_promoted && is_online)
            c.promoted = resource_node(r);
    }
    return c;
}

/* During an incident only a clone can serve. An incident does not wait for the facts of a forecast, but knows of its own whether
 * there was a primary. */
static bool is_group_down(const struct incidents *t, const struct incident *i,
                          const struct group *g, const struct group_condition *c)
{
    if (!c->has_instances)
        return true;
    const enum group_health health = health_of_group(t->model, g, (struct health_facts){0});
    return health == HEALTH_DOWN || health == HEALTH_OFFLINE || (i->promoted_from && !c->promoted);
}

bool outcome_is_interrupted(const struct incidents *t, const struct incident *i,
                            const struct group *g)
{
    const struct group_condition c = outcome_read_condition(g);
    const char *primary = i->primary ? i->primary : i->promoted_from;
    return is_group_down(t, i, g, &c) ||
           (primary && c.promoted && !is_same_text(primary, c.promoted->o.name));
}

/* To restart a resource, or to let a failed one try again, ClusPort asks Pacemaker for it to be offline for a moment. */
static bool is_being_restarted(const struct incidents *t, const struct group *g)
{
    const struct known_request *q = request_recent(t, g->o.id);
    return q && q->ended_ms == INT64_MAX &&
           (q->kind == COMMAND_RESTART_RESOURCE || q->kind == COMMAND_ONLINE_GROUP ||
            q->kind == COMMAND_ONLINE_RESOURCE);
}

/* Returns whether a resource that is offline has stopped during the incident. One that was offline before does not keep its group
 * from recovering. A new leader does not know which have stopped. */
static bool has_lost_resource(const struct incidents *t, const struct incident *i,
                              const struct group *g)
{
    for (size_t k = 0; k < g->resources.count; k++) {
        const struct resource *r = g->resources.items[k];
        const struct resource_past *past = map_get(t->resources, r->o.id);
        if (r->o.state == RESOURCE_OFFLINE && (past ? past->transaction : 0) >= i->transaction)
            return true;
    }
    return false;
}

/* Returns whether a clone serves, and lacks only instances that had failed before the incident. */
static bool is_as_before(const struct incidents *t, const struct incident *i, const struct group *g,
                         const struct group_condition *c)
{
    bool has_failed = false;
    if (g->o.state == GROUP_PENDING || is_group_down(t, i, g, c))
        return false;
    for (size_t k = 0; k < g->resources.count; k++) {
        const struct resource *r = g->resources.items[k];
        if (r->o.state == RESOURCE_ONLINE || r->o.state == RESOURCE_OFFLINE)
            continue;
        if (r->o.state != RESOURCE_FAILED || r->o.state_ns > i->began_ns - NS_PER_S)
            return false;
        has_failed = true;
    }
    return has_failed;
}

static enum incident_outcome outcome_of_recovery(const struct incidents *t,
                                                 const struct incident *i, const struct group *g,
                                                 const struct group_condition *c)
{
    if (i->promoted_from && c->promoted && strcmp(i->promoted_from, c->promoted->o.name) != 0)
        return OUTCOME_PROMOTED;
    if (!c->has_instances && i->from && g->owner && strcmp(i->from, g->owner->o.name) != 0)
        return OUTCOME_MOVED;
    return (i->downtime_ms > 0 && !tracker_is_mirror(t)) || steps_last_end(i, STEP_START) >= 0 ||
                   steps_last_end(i, STEP_PROMOTE) >= 0
               ? OUTCOME_RESTARTED
               : OUTCOME_RECOVERED;
}

static enum incident_outcome outcome_of_group(const struct incidents *t, const struct incident *i,
                                              const struct group *g,
                                              const struct group_condition *c)
{
    /* A clone has no resources until Pacemaker has started an instance. */
    if (g->resources.count == 0 && g->o.state != GROUP_ONLINE && g->want_online &&
        tracker_is_mirror(t))
        return OUTCOME_ONGOING;
    if (g->o.state != GROUP_ONLINE && !is_as_before(t, i, g, c)) {
        if (!c->is_as_wanted || c->is_all_wanted || is_being_restarted(t, g))
            return OUTCOME_ONGOING;
        if (!c->has_online || has_lost_resource(t, i, g))
            return OUTCOME_OFFLINE;
    }
    return outcome_of_recovery(t, i, g, c);
}

bool outcome_is_reached(const struct incidents *t, const struct incident *i)
{
    const struct group *g =
        incident_is_open(i) && !i->is_outage ? model_group(t->model, i->object_id) : NULL;
    if (!g)
        return false;
    const struct group_condition c = outcome_read_condition(g);
    return outcome_of_group(t, i, g, &c) != OUTCOME_ONGOING;
}

static void name_nodes(struct incidents *t, struct incident *i, const struct group *g,
                       const struct group_condition *c)
{
    if (i->outcome == OUTCOME_PROMOTED && c->promoted) {
        tracker_set_string(t, &i->from, i->promoted_from);
        tracker_set_string(t, &i->to, c->promoted->o.name);
    } else if (incident_has_recovered(i)) {
        tracker_set_string(t, &i->to, c->has_instances ? NULL : name_of_node(g->owner));
    }
}

void outcome_rename(struct incidents *t, struct incident *i)
{
    const struct group *g = model_group(t->model, i->object_id);
    if (!g || !incident_has_recovered(i))
        return;
    const struct group_condition c = outcome_read_condition(g);
    i->outcome = outcome_of_recovery(t, i, g, &c);
    name_nodes(t, i, g, &c);
}

/* The result of the last start can arrive long after its end: while Corosync waits for a lost node, or with a new leader. And a
 * group that is back without a start since a time that no leader has seen has come back within that, however long Pacemaker has
 * taken to show it. */
static void date_return(const struct incidents *t, struct incident *i)
{
    const struct incident_step *start = steps_last_start(i);
    const int64_t started_ms = start ? start->offset_ms + start->duration_ms : -1;
    /* The embedded engine starts nothing without a record. */
    const bool is_start_new = !tracker_is_mirror(t) || i->started_in >= t->resumed_in;
    const bool is_return_seen = start && is_start_new && started_ms >= i->unseen_at_ms &&
                                (!i->promoted_from || start->kind == STEP_PROMOTE);
    blur_note_return(t, i);
    if (i->was_unseen && !is_return_seen)
        spans_add(&i->spans, SPAN_UNSEEN, i->unseen_at_ms, i->duration_ms);
    else if (!incident_is_open(i) &&
             ((i->was_unseen && t->transaction == t->resumed_in) ||
              (i->started_in == t->transaction && started_ms < i->duration_ms - REPORT_MS)))
        steps_end_earlier(i, MAX(started_ms, 0));
}

/* Returns whether an instance of a clone without roles may still run on a node whose Pacemaker has ended without stopping it. */
static bool has_abandoned_instance(const struct incidents *t, const struct group *g)
{
    for (size_t k = 0; k < g->resources.count; k++) {
        const struct resource *r = g->resources.items[k];
        const struct resource_past *past = map_get(t->resources, r->o.id);
        const struct node *n = past && past->is_abandoned && past->node && !r->is_promotable
                                   ? model_node(t->model, past->node)
                                   : NULL;
        if (n && (n->o.state != NODE_DOWN || is_without_pacemaker(n)))
            return true;
    }
    return false;
}

static void update_group_outcome(struct incidents *t, struct incident *i, const struct group *g)
{
    const struct group_condition c = outcome_read_condition(g);
    const bool was_down = i->is_down;
    i->outcome = outcome_of_group(t, i, g, &c);
    i->is_down = is_group_down(t, i, g, &c) && incident_is_open(i);
    if (was_down && !i->is_down && (incident_is_open(i) || incident_has_recovered(i)))
        date_return(t, i);
    i->may_serve = i->is_down && c.has_instances && has_abandoned_instance(t, g);
    i->was_unseen = i->was_unseen && i->is_down;
    if (c.promoted)
        tracker_set_string(t, &i->primary, c.promoted->o.name);
    name_nodes(t, i, g, &c);
    /* Only a failure after the end continues the incident. */
    const struct resource *r = i->resource_id ? model_resource(t->model, i->resource_id) : NULL;
    if (r && !incident_is_open(i))
        i->failure_ns = r->failure_time_ns;
}

void outcome_update(struct incidents *t, struct incident *i)
{
    const struct object *o = tracker_object(t, i);
    if (!incident_is_open(i))
        return;
    incident_advance(i, MAX(tracker_offset(t, i), i->duration_ms));
    i->updated_ns = model_time(t->model);
    if (o && strcmp(o->name, i->name) != 0)
        tracker_set_string(t, &i->name, o->name);
    if (!o)
        i->outcome = OUTCOME_DELETED;
    else if (!i->is_outage)
        update_group_outcome(t, i, (const struct group *)o);
    else if (o->state == NODE_UP || o->state == NODE_PAUSED)
        i->outcome = OUTCOME_RECOVERED;
    i->is_down = i->is_down && incident_is_open(i);
}
