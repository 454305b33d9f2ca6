/* SPDX-License-Identifier: MIT */
#include "incident/internal.h"

/* Handles the interruptions that the engine has found only afterwards. Their changes of state all
 * have the time of that transaction, so they date nothing. Usually the engine also repeats the
 * operations, which begin the incident and become its steps. This file covers the rest. */

/* Returns the followed resource whose interruption the record reports, or NULL. */
static const struct resource *find_interrupted(const struct incidents *t, const void *record,
                                               size_t size)
{
    struct change c;
    if (!change_peek_belated(record) || change_decode(record, size, &c) < 0)
        return NULL;
    const struct resource *r =
        (const struct resource *)model_object(t->model, OBJECT_RESOURCE, c.object_id);
    return past_is_followed(r) ? r : NULL;
}

void belated_look_ahead(struct incidents *t, const struct buffer *changes)
{
    for (size_t at = 0; at < changes->size; at += change_size(changes->data + at)) {
        const struct resource *r = find_interrupted(t, changes->data + at, changes->size - at);
        struct resource_past *past = r ? past_of_resource(t, r->o.id) : NULL;
        if (past)
            past->interrupted_in = t->transaction;
    }
}

bool belated_is_found(const struct incidents *t, const char *resource_id)
{
    const struct resource_past *past = map_get(t->resources, resource_id);
    return past && past->interrupted_in == t->transaction;
}

/* Only Pacemaker's dates of the failure and of the start are left. They are whole seconds by
 * another node's clock, and a failure is noticed late, so they only widen the upper bound. */
static void add_unrecorded_restart(struct incidents *t, const struct resource *r,
                                   struct resource_past *past)
{
    const bool has_failed = past_has_new_failure(r, past);
    const int64_t dated_ns = has_failed ? r->failure_time_ns : r->activation.time_s * NS_PER_S;
    struct incident_step step = {.at_ms = t->clock.now_ms, .resource = r->o.name};
    if (has_failed)
        past_add_failure(t, r, past, step);
    struct incident *i = begin_incident(t, &r->group->o);
    if (!i)
        return;
    spans_add(&i->note.spans, SPAN_DOUBT, tracker_time_of(t, dated_ns) - tracker_notice_ms(t),
              t->clock.now_ms);
    steps_add_first_gap(t, i);
    step.kind = r->is_promoted ? STEP_PROMOTE : STEP_START;
    step.node = (char *)name_of_node(resource_node(r));
    step.is_estimated = true;
    steps_add(t, i, step, "%s was %s again", r->o.name, r->is_promoted ? "promoted" : "started");
    past->started_in = t->transaction;
}

void belated_add_incidents(struct incidents *t, const struct buffer *changes)
{
    struct change c;
    for (size_t at = 0; at < changes->size; at += change_size(changes->data + at)) {
        const struct resource *r = find_interrupted(t, changes->data + at, changes->size - at);
        struct resource_past *past = r ? map_get(t->resources, r->o.id) : NULL;
        if (!past || change_decode(changes->data + at, changes->size - at, &c) < 0)
            continue;
        if (past->started_in != t->transaction)
            add_unrecorded_restart(t, r, past);
        /* The change has the node on which the resource ran before. */
        begin_group_incident(t, r->group, tracker_find_origin(t, r, c.node_id));
    }
}
