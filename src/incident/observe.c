/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "base/clock.h"
#include "base/text.h"
#include "incident/internal.h"

/* Reads the changes of a transaction: they begin incidents and add steps. */

/* ---- resources ---- */

static bool is_fence_device(const struct resource *r)
{
    return strncmp(r->resource_type->agent, "stonith:", 8) == 0;
}

static struct resource_past *past_of_resource(struct incidents *t, const char *id)
{
    struct resource_past *past = map_get(t->resources, id);
    if (past)
        return past;
    past = malloc(sizeof(*past));
    if (!past || map_put(t->resources, id, past) < 0) {
        free(past);
        model_fail(t->model);
        return NULL;
    }
    *past = (struct resource_past){.changed_ms = t->clock.now_ms};
    return past;
}

static void resource_past_free(struct resource_past *past)
{
    if (!past)
        return;
    free(past->loss);
    free(past->node);
    free(past->failure);
    free(past);
}

void observe_forget_resources(struct incidents *t)
{
    for (struct map_entry *e = t->resources ? map_first(t->resources) : NULL; e;
         e = map_next(t->resources, e))
        resource_past_free(e->value);
    map_destroy(TAKE_PTR(t->resources));
}

/* Returns when the operation of a pending resource began. A resource is also pending while it waits for other resources, or for
 * the fencing of its node. */
static int64_t find_operation_begin(const struct incidents *t, const struct incident *i,
                                    const struct resource_past *past,
                                    const struct pointer_list *awaited)
{
    int64_t began_ms = MAX(past->changed_ms, i->began_ms + MAX(steps_last_end(i, STEP_FENCE), 0));
    for (size_t k = 0; k < awaited->count; k++) {
        const struct resource_past *other =
            map_get(t->resources, ((const struct object *)awaited->items[k])->id);
        if (other && other->transaction != t->transaction)
            began_ms = MAX(began_ms, other->changed_ms);
    }
    return MIN(began_ms, t->clock.now_ms);
}

/* Returns a step of the resource that ends now. */
static struct incident_step step_of_resource(const struct incidents *t, const struct incident *i,
                                             const struct change *c, enum step_kind kind,
                                             int64_t began_ms)
{
    return (struct incident_step){.kind = kind,
                                  .offset_ms = began_ms - i->began_ms,
                                  .duration_ms = t->clock.now_ms - began_ms,
                                  .resource = (char *)c->name,
                                  .node = (char *)name_of_node(model_node(t->model, c->node_id))};
}

static bool is_failure_recorded(const struct resource *r, const struct resource_past *past)
{
    return r->failure && past->failure && r->failure_time_ns == past->failure_ns &&
           strcmp(r->failure, past->failure) == 0;
}

static void add_failure_step(struct incidents *t, struct incident *i, const struct resource *r,
                             struct resource_past *past, struct incident_step step)
{
    tracker_set_string(t, &past->failure, r->failure);
    past->failure_ns = r->failure_time_ns;
    _cleanup_free_ char *text = steps_describe_failure(r);
    if (text)
        steps_add(t, i, step, "%s", text);
    else
        model_fail(t->model);
    if (i->resource_id && strcmp(i->resource_id, r->o.id) == 0 &&
        i->failure_ns != r->failure_time_ns) {
        i->failure_ns = r->failure_time_ns;
        i->count++;
    }
}

static void add_state_step(struct incidents *t, struct incident *i, const struct change *c,
                           const struct resource *r, struct resource_past *past)
{
    const uint32_t from = c->old_value.number, to = c->new_value.number;
    const bool was_stopping = from == RESOURCE_OFFLINE_PENDING;
    past->step_began_ms =
        was_stopping || from == RESOURCE_ONLINE_PENDING
            ? find_operation_begin(t, i, past, was_stopping ? &r->dependents : &r->providers)
            : t->clock.now_ms;
    struct incident_step step = step_of_resource(t, i, c, STEP_FAIL, past->step_began_ms);
    /* A short start or stop may end before Pacemaker has shown it. */
    const bool has_failed =
        to == RESOURCE_FAILED || (from == RESOURCE_ONLINE && c->actor.reason == REASON_FAILURE);
    /* Pacemaker shows a resource as failed again when it has stopped it. */
    if (has_failed && !(was_stopping && is_failure_recorded(r, past))) {
        add_failure_step(t, i, r, past, step);
    } else if (was_stopping || (from == RESOURCE_ONLINE && to == RESOURCE_OFFLINE)) {
        step.kind = STEP_STOP;
        step.node = was_stopping && past->node ? past->node : step.node; /* it may have moved on */
        steps_add(t, i, step, "%s stopped", c->name);
    } else if (from == RESOURCE_FAILED && to == RESOURCE_ONLINE_PENDING &&
               !model_cluster(t->model)->is_mirror) {
        steps_add(t, i, step_of_resource(t, i, c, STEP_WAIT, MAX(past->changed_ms, i->began_ms)),
                  "%s was cleaned up, and waited for its restart", c->name);
    }
    if (to == RESOURCE_ONLINE && !(r->is_instance && past->has_stayed_active)) {
        step = step_of_resource(t, i, c, STEP_START,
                                was_stopping ? t->clock.now_ms : past->step_began_ms);
        steps_add(t, i, step, "%s started", c->name);
        past->step_began_ms = t->clock.now_ms;
    }
}

/* Lets a new incident begin when the resource lost what it relies on, and not when a check noticed that. */
static void add_loss_step(struct incidents *t, struct incident *i, const struct change *c,
                          const struct resource_past *past)
{
    if (!past->loss || i->transaction != t->transaction)
        return;
    if (i->is_repeated) {
        incident_advance(i, MAX(past->loss_ms - i->began_ms, i->duration_ms));
        i->is_down = i->began_down;
    } else {
        i->began_down = !outcome_read_condition(model_group(t->model, i->object_id)).has_instances;
        steps_begin_earlier(i, past->loss_ms);
    }
    steps_add(t, i, step_of_resource(t, i, c, STEP_NOTICE, past->loss_ms), "%s: %s", c->name,
              past->loss);
}

static void observe_resource_state(struct incidents *t, const struct change *c,
                                   const struct resource *r, struct resource_past *past)
{
    struct incident *i = map_get(t->latest, r->group->o.id);
    const struct node *node = model_node(t->model, c->node_id);
    /* An instance is pending during its promotion, which disturbs nothing. */
    const bool is_being_promoted =
        r->is_instance && !r->is_promoted && c->new_value.number == RESOURCE_ONLINE_PENDING &&
        c->actor.reason != REASON_FAILURE && !(node && node->o.state == NODE_DOWN);
    if (c->old_value.number == RESOURCE_ONLINE && r->group->o.state != GROUP_ONLINE &&
        !is_being_promoted) {
        i = begin_group_incident(t, r->group, c->node_id);
        /* An instance keeps its role until it is demoted, or its node is fenced. */
        if (i && r->is_promoted && !i->promoted_from)
            tracker_set_string(t, &i->promoted_from, name_of_node(node));
        if (i && (c->new_value.number == RESOURCE_FAILED || c->actor.reason == REASON_FAILURE))
            add_loss_step(t, i, c, past);
    }
    if (i && c->old_value.number == RESOURCE_OFFLINE && r->want_online)
        begin_after_restart(t, i);
    if (incident_is_open(i))
        add_state_step(t, i, c, r, past);
    tracker_set_string(t, &past->node, name_of_node(node));
    free(TAKE_PTR(past->loss));
    past->has_stayed_active =
        c->old_value.number == RESOURCE_ONLINE && c->new_value.number == RESOURCE_ONLINE_PENDING;
    past->changed_ms = t->clock.now_ms;
    past->transaction = t->transaction;
}

static void observe_resource_role(struct incidents *t, const struct change *c,
                                  const struct resource *r, const struct resource_past *past)
{
    struct incident *i = r->is_promoted ? map_get(t->latest, r->group->o.id)
                                        : begin_group_incident(t, r->group, c->node_id);
    if (!incident_is_open(i))
        return;
    const int64_t began_ms = past->transaction == t->transaction ? past->step_began_ms
                             : past->has_stayed_active           ? past->changed_ms
                                                                 : t->clock.now_ms;
    const struct incident_step step = step_of_resource(
        t, i, c, r->is_promoted ? STEP_PROMOTE : STEP_DEMOTE, MAX(began_ms, i->began_ms));
    /* If one report has the whole switch, the model already shows the next promoted instance. */
    if (!r->is_promoted && (!i->promoted_from || (i->transaction == t->transaction && i->id == 0)))
        tracker_set_string(t, &i->promoted_from, step.node);
    steps_add(t, i, step, r->is_promoted ? "%s was promoted" : "%s is no longer promoted", c->name);
}

/* A new detail of a pending resource says that it no longer waits. That of an online one may be a loss. */
static void observe_resource_detail(struct incidents *t, const struct change *c,
                                    const struct resource *r, struct resource_past *past)
{
    struct incident *i = map_get(t->latest, r->group->o.id);
    /* After a failed stop the resource is pending until its node is fenced. Pacemaker dates failures in whole seconds. */
    if (incident_is_open(i) && r->o.state == RESOURCE_OFFLINE_PENDING && r->failure &&
        r->failure_time_ns > i->began_ns - NS_PER_S && !is_failure_recorded(r, past))
        add_failure_step(t, i, r, past,
                         step_of_resource(t, i, c, STEP_FAIL, MAX(past->changed_ms, i->began_ms)));
    if (r->o.state != RESOURCE_ONLINE) {
        if (r->o.state != RESOURCE_FAILED)
            past->changed_ms = t->clock.now_ms;
        return;
    }
    if (!past->loss)
        past->loss_ms = t->clock.now_ms;
    tracker_set_string(t, &past->loss, r->loss);
}

static void observe_resource(struct incidents *t, const struct change *c)
{
    const struct resource *r =
        (const struct resource *)model_object(t->model, OBJECT_RESOURCE, c->object_id);
    struct resource_past *past = r && !is_fence_device(r) ? past_of_resource(t, r->o.id) : NULL;
    if (!past)
        resource_past_free(map_remove(t->resources, c->object_id));
    else if (c->kind == CHANGE_RESOURCE_STATE)
        observe_resource_state(t, c, r, past);
    else if (c->kind == CHANGE_RESOURCE_ROLE)
        observe_resource_role(t, c, r, past);
    else if (c->kind == CHANGE_RESOURCE_COMMON_PROPERTY)
        observe_resource_detail(t, c, r, past);
}

/* ---- groups and nodes ---- */

/* Returns whether a resource has stayed online while its group changed the node: a new leader sees only the result of a move. */
static bool has_moved_unseen(const struct incidents *t, const struct group *g)
{
    for (size_t k = 0; k < g->resources.count; k++) {
        const struct resource *r = g->resources.items[k];
        const struct resource_past *past = map_get(t->resources, r->o.id);
        if (r->o.state == RESOURCE_ONLINE && !is_fence_device(r) &&
            !(past && past->transaction == t->transaction))
            return true;
    }
    return false;
}

static void observe_owner(struct incidents *t, const struct change *c)
{
    const struct group *g = model_group(t->model, c->object_id);
    _cleanup_free_ char *from = strndup(c->old_value.data, c->old_value.size);
    struct incident *i = map_get(t->latest, c->object_id);
    tracker_check(t, from ? 0 : -ENOMEM);
    if (!g || !from || !*from || outcome_read_condition(g).has_instances)
        return;
    if (!incident_is_open(i) && g->owner && has_moved_unseen(t, g)) {
        i = begin_group_incident(t, g, from);
        if (i && !i->has_gap)
            steps_add(t, i,
                      (struct incident_step){.kind = STEP_GAP, .offset_ms = tracker_offset(t, i)},
                      "its stops and starts were not recorded");
        if (i)
            i->has_gap = true;
    }
    /* The change of a resource already names the new node. */
    if (incident_is_open(i) && i->transaction == t->transaction && i->id == 0)
        tracker_set_string(t, &i->from, name_of_node(model_node(t->model, from)));
}

/* On a single machine the node is down whenever the service is, which is no outage. */
static void observe_node_state(struct incidents *t, const struct change *c)
{
    const struct object *o = model_object(t->model, OBJECT_NODE, c->object_id);
    const bool was_up = c->old_value.number == NODE_UP || c->old_value.number == NODE_PAUSED;
    if (o && was_up && c->new_value.number == NODE_DOWN && model_cluster(t->model)->is_mirror)
        begin_incident(t, o);
}

static bool concerns_incidents(enum change_kind kind)
{
    switch (kind) {
    case CHANGE_RESOURCE_STATE:
    case CHANGE_RESOURCE_ROLE:
    case CHANGE_RESOURCE_COMMON_PROPERTY:
    case CHANGE_RESOURCE_DELETED:
    case CHANGE_GROUP_STATE:
    case CHANGE_GROUP_OWNER_NODE:
    case CHANGE_GROUP_DELETED:
    case CHANGE_NODE_STATE:
    case CHANGE_NODE_DELETED:
        return true;
    default:
        return false;
    }
}

static void observe_change(struct incidents *t, const struct change *c)
{
    const bool is_resource = change_kind_info(c->kind)->object == OBJECT_RESOURCE;
    if (is_resource)
        observe_resource(t, c);
    else if (c->kind == CHANGE_GROUP_OWNER_NODE)
        observe_owner(t, c);
    else if (c->kind == CHANGE_NODE_STATE)
        observe_node_state(t, c);
    if (c->kind == CHANGE_GROUP_STATE || c->kind == CHANGE_GROUP_OWNER_NODE)
        ledger_mark_seen(t->ledger, c->time_ns);
    struct incident *i = map_get(t->latest, is_resource ? c->parent_id : c->object_id);
    /* The commit forgets the incident of a deleted object. */
    if (incident_is_open(i) || (i && !tracker_object(t, i)))
        tracker_touch(t, i);
}

void incidents_observe(struct incidents *t, const struct buffer *changes)
{
    struct change c;
    if (!t->resumed_in)
        return;
    for (size_t at = 0; at < changes->size; at += change_size(changes->data + at))
        if (concerns_incidents(change_peek_kind(changes->data + at)) &&
            change_decode(changes->data + at, changes->size - at, &c) == 0)
            observe_change(t, &c);
}
