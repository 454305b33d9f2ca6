/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "base/text.h"
#include "incident/internal.h"
#include "model/json_text.h"

/* Completes causes with what the record knows about clean shutdowns. When all nodes shut down, the record can end before the
 * engine has named a cause, and the engines that start after the boot have seen nothing. */

#define NOTE_DEPARTURES "departures" /* the names, until they have explained the gap */

static bool is_departing(const struct incidents *t, const struct node *n)
{
    const struct incident *outage = map_get(t->latest, n->o.id);
    return incident_is_open(outage) ? outage->is_planned : is_shutting_down(n);
}

static const char *find_departure(const struct departures *d, const char *name)
{
    for (size_t k = 0; k < json_array_size(d->names); k++)
        if (is_same_text(json_string_value(json_array_get(d->names, k)), name))
            return name;
    return NULL;
}

static void collect_departures(struct incidents *t, uint64_t last_transaction)
{
    struct departures *d = &t->departures;
    const struct map *nodes = model_objects(t->model, OBJECT_NODE);
    json_decref(d->names);
    *d = (struct departures){.is_everybody = true,
                             .collected_ms = t->clock.now_ms,
                             .last_transaction = last_transaction};
    tracker_check(t, model_parse_note(t->model, NOTE_DEPARTURES, &d->names));
    for (struct map_entry *e = map_first(nodes); e; e = map_next(nodes, e)) {
        const struct node *n = e->value;
        if (find_departure(d, n->o.name))
            continue;
        if (!is_departing(t, n)) {
            d->is_everybody &= n->o.state == NODE_DOWN;
            continue;
        }
        if (!json_is_array(d->names)) {
            json_decref(d->names);
            d->names = json_array();
        }
        tracker_check(t, json_array_append_new(d->names, json_string(n->o.name)));
    }
}

/* The next transaction marks this node as down, which replaces its detail and may begin its outage. */
void departures_suspend(struct incidents *t)
{
    collect_departures(t, t->transaction + 1);
    if (t->departures.names)
        model_record_json_note(t->model, NOTE_DEPARTURES, t->departures.names);
}

void departures_resume(struct incidents *t)
{
    collect_departures(t, t->transaction);
    t->departures.is_awaited = t->departures.names != NULL;
    if (t->departures.names)
        model_record_json_note(t->model, NOTE_DEPARTURES, t->departures.names);
}

/* The leader can change again while the nodes boot, and the next one repeats the questions. */
void departures_commit(struct incidents *t)
{
    if (!t->departures.is_awaited)
        return;
    for (struct map_entry *e = map_first(t->latest); e; e = map_next(t->latest, e))
        if (((const struct incident *)e->value)->needs_cause)
            return;
    t->departures.is_awaited = false;
    model_record_note(t->model, NOTE_DEPARTURES, NULL);
}

void departures_forget(struct incidents *t)
{
    json_decref(TAKE_PTR(t->departures.names));
}

static bool may_follow_departure(const struct incidents *t, const struct incident *i)
{
    return i->transaction <= t->departures.last_transaction && steps_last_end(i, STEP_FAIL) < 0 &&
           steps_last_end(i, STEP_FENCE) < 0;
}

/* Returns the name of the node whose shutdown explains the incident, or NULL. A clone has instances on other nodes too. */
static const char *find_departed_node(const struct incidents *t, const struct incident *i)
{
    const struct departures *d = &t->departures;
    const struct group *g = i->is_outage ? NULL : model_group(t->model, i->object_id);
    const bool needs_everybody = i->id > 0 || (g && outcome_read_condition(g).has_instances);
    if (!may_follow_departure(t, i) || (needs_everybody && !d->is_everybody))
        return NULL;
    return find_departure(d, i->is_outage ? i->name : i->from);
}

static bool are_most_departing(const struct incidents *t)
{
    return 2 * json_array_size(t->departures.names) >
           map_count(model_objects(t->model, OBJECT_NODE));
}

/* Pacemaker stops all resources on the remaining nodes then, and nobody records it. */
static bool has_majority_departed(const struct incidents *t, const struct incident *i)
{
    return !i->is_outage && i->id == 0 && may_follow_departure(t, i) && are_most_departing(t);
}

int64_t departures_limit_gap(const struct incidents *t)
{
    if (t->departures.is_everybody && t->departures.names)
        return 0;
    /* A start on the remaining nodes may still have succeeded. */
    return are_most_departing(t) ? MIN(t->gap_ms, ELECTION_MS) : t->gap_ms;
}

static bool is_back_from_shutdown(const struct incidents *t, const char *node_id)
{
    const struct incident *outage = has_text(node_id) ? map_get(t->latest, node_id) : NULL;
    if (outage &&
        (incident_is_open(outage) || tracker_offset(t, outage) - outage->duration_ms < QUIET_MS))
        return outage->is_planned;
    /* A node that has left and returned in a gap has no outage. */
    const struct node *n = has_text(node_id) ? model_node(t->model, node_id) : NULL;
    return n && find_departure(&t->departures, n->o.name) &&
           t->clock.now_ms - t->departures.collected_ms < QUIET_MS;
}

char *departures_complete_cause(struct incidents *t, const struct incident *i, struct cause_fact *f)
{
    if (f->cause == CAUSE_REBALANCE && is_back_from_shutdown(t, f->node_id))
        f->is_planned = true;
    if (f->cause != CAUSE_UNKNOWN || !(f->has_gap || i->gap_ms > 0))
        return NULL;
    const char *node = find_departed_node(t, i);
    if (!node && !has_majority_departed(t, i))
        return NULL;
    char *summary = text_format("%s was shut down", node ? node : "the majority of the nodes");
    tracker_check(t, summary ? 0 : -ENOMEM);
    const struct node *n = node ? model_node(t->model, node) : NULL;
    *f = (struct cause_fact){.cause = CAUSE_STANDBY,
                             .is_planned = true,
                             .has_gap = i->transaction == t->resumed_in,
                             .node_id = n ? n->o.id : NULL,
                             .summary = summary,
                             .key = i->key};
    return summary;
}
