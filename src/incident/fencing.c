/* SPDX-License-Identifier: MIT */
#include "incident/internal.h"

/* Records the fencings that the engine reports. Each becomes an event, and a step of the incidents
 * that waited for it. */

#define NOTE_FENCINGS "fencings" /* the ids of the most recent fencings */

void fencing_take_earlier(struct incidents *t, struct incident *i, const char *node_id)
{
    const struct incident *outage = tracker_latest(t, node_id);
    if (!outage || steps_last(i, STEPS(FENCE), NULL))
        return;
    for (size_t k = 0; k < outage->step_count; k++) {
        const struct incident_step step = outage->steps[k];
        if (step.kind == STEP_FENCE && step.text && incident_lasts_beyond(i, step.at_ms))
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
           (i->note.is_down && steps_last(i, STEPS_ALL, n->o.name));
}

/* Begins an outage for a fenced node unless it has one, because the node can be back before any
 * state has shown it as down. Old fencings are ignored, because the fencer also reports those that
 * predate the recording. */
static void begin_unshown_outage(struct incidents *t, const struct node *n,
                                 const struct incident_step *fencing)
{
    struct incident *last = tracker_latest(t, n->o.id);
    /* Replayed files show that the node is down only after a gap, so the fencing gives the better
     * beginning. */
    if (t->latest_ms && incident_is_open(last) && last->local.is_beginning_unseen)
        steps_begin_earlier(last, fencing->at_ms);
    if (step_end_ms(fencing) < t->term.blind_since_ms - tracker_notice_ms(t) ||
        incident_lasts_beyond(last, step_end_ms(fencing)) ||
        (last && last->began_ms >= fencing->at_ms - REPORT_MS))
        return;
    struct incident *i = begin_incident(t, &n->o);
    if (!i)
        return;
    i->note.began_down = false;
    i->local.may_reopen = true;
    steps_begin_earlier(i, fencing->at_ms);
    begin_downtime(t, i, i->began_ms);
}

/* Extends the maximum downtime of an outage that began during the fencing, because the node may
 * have lost power at any time since the fencing started. This does not apply to a lost node, whose
 * outage begins when it fell silent. */
static void doubt_time_of_fencing(struct incidents *t, const struct node *n,
                                  const struct incident_step *fencing)
{
    struct incident *i = tracker_latest(t, n->o.id);
    if (!i || i->cause == CAUSE_NODE_LOST || fencing->is_estimated ||
        i->began_ms <= fencing->at_ms || i->began_ms > step_end_ms(fencing) + REPORT_MS)
        return;
    spans_add(&i->note.spans, SPAN_DOUBT, MAX(fencing->at_ms, incident_sound_ms(i)), i->began_ms);
    tracker_touch(t, i);
}

void incidents_record_fencing(struct incidents *t, const struct fencing_fact *f)
{
    const struct node *n = model_node(t->model, f->node);
    if (!n || !t->term.transaction || !ledger_append(t, NOTE_FENCINGS, json_string(f->id)))
        return;
    const struct incident_step step = {.kind = STEP_FENCE,
                                       .at_ms = t->clock.now_ms - f->ago_ms - f->duration_ms,
                                       .duration_ms = f->duration_ms,
                                       .node = n->o.name,
                                       .is_estimated = f->is_estimated};
    _cleanup_free_ char *sentence = describe_fencing_fact(f);
    if (!tracker_require(t, sentence))
        return;
    record_fencing_event(t, n, f, sentence);
    /* If replayed files begin with a node that is already down, its fencing is only inferred, and
     * begins no outage. */
    if (f->has_succeeded && !(f->is_estimated && n->o.state == NODE_DOWN) &&
        !is_same_text(f->action, "on")) {
        begin_unshown_outage(t, n, &step);
        doubt_time_of_fencing(t, n, &step);
    }
    LATEST_FOREACH (i, t) {
        /* The fencing may be reported after the incident has ended. A fencing before the incident's
         * beginning is added too while the cause is unknown, because the cause may backdate the
         * incident. */
        if (incident_lasts_beyond(i, step.at_ms) && concerns_node(i, n) &&
            (i->id == 0 || step_end_ms(&step) >= i->began_ms))
            steps_add(t, i, step, "%s", sentence);
    }
}
