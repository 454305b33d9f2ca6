/* SPDX-License-Identifier: MIT */
#include "incident/internal.h"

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

/* A clone serves its clients as long as one instance runs, or the promoted one if it has had one. */
static bool is_group_down(const struct incident *i, const struct group_condition *c)
{
    return !c->has_instances || !c->has_online || (i->promoted_from && !c->promoted);
}

/* Pacemaker restarts a resource by asking for it to be offline for a moment. */
static bool is_being_restarted(const struct incidents *t, const struct group *g)
{
    const struct known_request *q = request_recent(t, g->o.id);
    return q && q->kind == COMMAND_RESTART_RESOURCE && q->ended_ms == INT64_MAX;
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

static enum incident_outcome outcome_of_group(const struct incidents *t, const struct incident *i,
                                              const struct group *g,
                                              const struct group_condition *c)
{
    if (g->o.state != GROUP_ONLINE) {
        if (!c->is_as_wanted || c->is_all_wanted || is_being_restarted(t, g))
            return OUTCOME_ONGOING;
        if (!c->has_online || has_lost_resource(t, i, g))
            return OUTCOME_OFFLINE;
    }
    if (i->promoted_from && c->promoted && strcmp(i->promoted_from, c->promoted->o.name) != 0)
        return OUTCOME_PROMOTED;
    if (!c->has_instances && i->from && g->owner && strcmp(i->from, g->owner->o.name) != 0)
        return OUTCOME_MOVED;
    return i->downtime_ms > 0 || steps_last_end(i, STEP_START) >= 0 ||
                   steps_last_end(i, STEP_PROMOTE) >= 0
               ? OUTCOME_RESTARTED
               : OUTCOME_RECOVERED;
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

static void update_group_outcome(struct incidents *t, struct incident *i, const struct group *g)
{
    const struct group_condition c = outcome_read_condition(g);
    i->outcome = outcome_of_group(t, i, g, &c);
    i->is_down = is_group_down(i, &c);
    if (i->transaction == t->transaction && !i->is_repeated)
        i->began_down = i->is_down || i->outcome == OUTCOME_PROMOTED;
    if (i->outcome == OUTCOME_PROMOTED) {
        tracker_set_string(t, &i->from, i->promoted_from);
        tracker_set_string(t, &i->to, c.promoted->o.name);
    } else if (incident_has_recovered(i) && !c.has_instances) {
        tracker_set_string(t, &i->to, name_of_node(g->owner));
    }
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
