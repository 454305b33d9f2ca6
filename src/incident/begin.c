/* SPDX-License-Identifier: MIT */
#include "incident/internal.h"
#include "model/json_text.h"

/* Begins incidents, or continues those that had ended. */

/* Returns whether the resource that caused the last incident has failed again, soon after its recovery. */
static bool has_failed_again(const struct incidents *t, const struct incident *i)
{
    const struct resource *r = i->resource_id ? model_resource(t->model, i->resource_id) : NULL;
    /* A primary that was replaced is a replica now, whose trouble is another one. */
    return r && incident_has_recovered(i) && i->outcome != OUTCOME_PROMOTED &&
           tracker_offset(t, i) - i->duration_ms < QUIET_MS &&
           (r->o.state == RESOURCE_FAILED || (r->failure && r->failure_time_ns != i->failure_ns));
}

static void continue_incident(struct incidents *t, struct incident *i)
{
    const bool is_marked =
        i->needs_cause && !i->is_repeated && !i->is_outage && !i->setback.is_pending;
    const int64_t gap_ms = t->transaction == t->resumed_in ? t->gap_ms : 0;
    const int64_t gap_at_ms = MAX(tracker_offset(t, i) - gap_ms, i->duration_ms);
    /* A step would go to the wrong side of a setback. */
    if (is_marked)
        spans_add(&i->spans, SPAN_DOUBT, gap_at_ms, tracker_offset(t, i));
    else if (gap_ms > 0)
        steps_add_gap(t, i, gap_at_ms, tracker_offset(t, i));
    /* If a cause is still awaited, programs have not seen it end. Only the causes tell whether it goes on. */
    if (i->needs_cause && !i->is_repeated) {
        if (is_marked)
            setback_mark(t, i);
        incident_advance(i, MAX(tracker_offset(t, i), i->duration_ms));
    } else {
        i->is_repeated = i->needs_cause = true;
        i->question = 0;
        i->report = tracker_report(t);
        i->transaction = t->transaction;
    }
    i->failure_ns = 0;
    i->has_ended = false;
    i->is_row_outdated = true;
    i->outcome = OUTCOME_ONGOING;
    free(TAKE_PTR(i->to));
}

/* Another tool restarts a group by taking it offline, which has ended the incident, and then bringing it online. In files, which
 * have no requests, ClusPort's own retry of a failed group looks the same. */
void begin_after_restart(struct incidents *t, struct incident *i)
{
    const bool may_be_retried = t->latest_ms && i->cause == CAUSE_RESOURCE_FAILED;
    if (!(i->may_restart || may_be_retried) || i->outcome != OUTCOME_OFFLINE ||
        tracker_offset(t, i) - i->duration_ms >= QUIET_MS)
        return;
    i->may_restart = i->has_ended = false;
    i->is_down = i->is_row_outdated = true;
    i->outcome = OUTCOME_ONGOING;
}

static struct incident *create_incident(struct incidents *t, const struct object *o,
                                        int64_t earliest_ms)
{
    _cleanup_(incident_freep) struct incident *i = malloc(sizeof(*i));
    if (!i)
        return NULL;
    *i = (struct incident){
        .is_outage = o->type == OBJECT_NODE,
        .name = strdup(o->name),
        .object_id = strdup(o->id),
        .began_ns = model_time(t->model),
        .count = 1,
        .clock = strdup(t->clock.name),
        .began_ms = t->clock.now_ms,
        .is_down = o->type == OBJECT_NODE,
        .began_down = o->type == OBJECT_NODE,
        .needs_cause = true,
        .transaction = t->transaction,
        .report = tracker_report(t),
        .has_room = earliest_ms != INT64_MIN,
        .room_ms = earliest_ms != INT64_MIN ? limit_time(t->clock.now_ms - earliest_ms) : 0,
        .gap_ms = t->transaction == t->resumed_in ? t->gap_ms : 0};
    if (!i->name || !i->object_id || !i->clock || map_put(t->latest, o->id, i) < 0)
        return NULL;
    i->was_unseen = i->gap_ms > 0;
    if (i->gap_ms > 0)
        steps_add_first_gap(t, i);
    if (!t->has_seen_gap)
        spans_add(&i->spans, SPAN_DOUBT, -i->gap_ms, 0);
    return TAKE_PTR(i);
}

struct incident *begin_incident(struct incidents *t, const struct object *o)
{
    struct incident *i = map_get(t->latest, o->id);
    if (i && !incident_is_open(i) &&
        (i->id == 0 || i->setback.is_pending || has_failed_again(t, i)))
        continue_incident(t, i);
    const int64_t earliest_ms = i ? i->began_ms + i->duration_ms : past_find_last_start(t, o);
    if (i && !incident_is_open(i)) {
        map_remove(t->latest, o->id);
        i->is_replaced = true;
        i->needs_cause = false;
        if (list_append_once(&t->changed, i) < 0) {
            incident_free(i);
            model_fail(t->model);
        }
    }
    if (!map_get(t->latest, o->id))
        i = create_incident(t, o, earliest_ms);
    if (i)
        tracker_touch(t, i);
    else
        model_fail(t->model);
    return i;
}

struct incident *begin_group_incident(struct incidents *t, const struct group *g,
                                      const char *node_id)
{
    struct incident *i = begin_incident(t, &g->o);
    if (i && !i->from && i->transaction == t->transaction) {
        tracker_set_string(t, &i->from, name_of_node(model_node(t->model, node_id)));
        tracker_set_string(t, &i->promoted_from, name_of_node(outcome_read_condition(g).promoted));
    }
    return i;
}

void begin_missed_outages(struct incidents *t)
{
    for (size_t k = 0; k < json_array_size(t->departures.names); k++) {
        const char *name = json_string_value(json_array_get(t->departures.names, k));
        const struct node *n = name ? model_node(t->model, name) : NULL;
        if (n && n->o.state == NODE_DOWN && tracker_is_mirror(t))
            begin_incident(t, &n->o);
    }
}
