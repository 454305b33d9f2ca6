/* SPDX-License-Identifier: MIT */
#include "base/text.h"
#include "incident/internal.h"

/* Takes the fencings that the engine reports: each is an event, and a step of the incidents that waited for it. */

void fencing_take_earlier(struct incidents *t, struct incident *i, const char *node_id)
{
    const struct incident *outage = node_id ? map_get(t->latest, node_id) : NULL;
    if (!outage || steps_last_end(i, STEP_FENCE) >= 0)
        return;
    for (size_t k = 0; k < outage->step_count; k++) {
        struct incident_step step = outage->steps[k];
        step.offset_ms += outage->began_ms - i->began_ms;
        if (step.kind == STEP_FENCE && step.text &&
            (incident_is_open(i) || step.offset_ms <= i->duration_ms))
            steps_add(t, i, step, "%s", step.text);
    }
}

static void record_fencing_event(struct incidents *t, const struct node *n,
                                 const struct fencing_fact *f, const char *sentence)
{
    const char *const values[][2] = {{"action", f->action},     {"reason", f->reason},
                                     {"executor", f->executor}, {"origin", f->origin},
                                     {"client", f->client},     {"error", f->error}};
    _cleanup_(property_table_fini) struct property_table properties = {0};
    for (size_t k = 0; k < ARRAY_SIZE(values); k++)
        if (has_text(values[k][1]))
            tracker_check(t, property_set_text(&properties, values[k][0], values[k][1]));
    model_record_event(
        t->model,
        &(struct change){.kind = f->has_succeeded ? CHANGE_NODE_FENCED : CHANGE_NODE_FENCING_FAILED,
                         .object_id = n->o.id,
                         .node_id = n->o.id,
                         .name = n->o.name,
                         .detail = sentence},
        &properties);
}

static char *describe_fencing_fact(const struct fencing_fact *f)
{
    const char *why = f->has_succeeded ? f->reason : f->error;
    const bool has_executor = f->has_succeeded && has_text(f->executor);
    return text_format("%s %s%s%s%s%s", f->node,
                       f->has_succeeded ? "was fenced" : "could not be fenced",
                       has_executor ? " by " : "", has_executor ? f->executor : "",
                       has_text(why) ? ": " : "", has_text(why) ? why : "");
}

static bool concerns_node(const struct incident *i, const struct node *n)
{
    return is_same_text(i->is_outage ? i->name : i->from, n->o.name) ||
           is_same_text(i->setback.node_id, n->o.id) || is_same_text(i->setback.from, n->o.name) ||
           (i->is_down && steps_name_node(i, n->o.name));
}

void incidents_record_fencing(struct incidents *t, const struct fencing_fact *f)
{
    const struct node *n = model_node(t->model, f->node);
    if (!n || !t->resumed_in || !ledger_add_fencing(t, f->id))
        return;
    _cleanup_free_ char *sentence = describe_fencing_fact(f);
    if (!sentence) {
        model_fail(t->model);
        return;
    }
    record_fencing_event(t, n, f, sentence);
    for (struct map_entry *e = map_first(t->latest); e; e = map_next(t->latest, e)) {
        struct incident *i = e->value;
        const int64_t duration_ms = limit_time(f->duration_ms);
        const int64_t offset_ms = tracker_offset(t, i) - limit_time(f->ago_ms) - duration_ms;
        /* The report may come after the incident's end. Its beginning is not certain until the cause is known. */
        if ((!incident_is_open(i) && offset_ms > i->duration_ms) ||
            (i->id > 0 && offset_ms + duration_ms < 0) || !concerns_node(i, n))
            continue;
        steps_add(t, i,
                  (struct incident_step){.kind = STEP_FENCE,
                                         .offset_ms = offset_ms,
                                         .duration_ms = duration_ms,
                                         .node = n->o.name,
                                         .is_estimated = f->is_estimated},
                  "%s", sentence);
        if (i->id > 0)
            steps_trim(i);
    }
}
