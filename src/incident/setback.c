/* SPDX-License-Identifier: MIT */
#include "incident/internal.h"

/* A setback is new trouble within an incident: a failure or a lost node during planned work, or a
 * clone that stops serving. Whether it is a separate incident depends on its cause. The tracker
 * therefore marks its time, asks the engine for the cause, and then splits the incident at the mark
 * if necessary. */

void setback_clear(struct incident *i)
{
    free(i->setback.resource_id);
    free(i->setback.node_id);
    free(i->setback.from);
    i->setback = (struct setback){0};
}

void setback_mark(struct incidents *t, struct incident *i)
{
    struct setback *s = &i->setback;
    if (!s->is_pending && !i->note.is_down) {
        tracker_set_string(t, &s->from, i->note.primary ? i->note.primary : i->to);
        if (!s->from && i->note.is_failure_ignored)
            tracker_set_string(t, &s->from, i->from);
        s->gap_ms = tracker_gap_ms(t);
        s->outcome = i->outcome;
        s->ended_ms = i->until_ms;
    }
    /* If the group is down at the new mark, the part before the mark does not end with a
     * recovery. */
    if (i->note.is_down)
        s->outcome = OUTCOME_ONGOING;
    s->at_ms = MAX(t->clock.now_ms, i->until_ms);
    s->was_down = i->note.is_down;
    s->transaction = t->transaction;
    s->is_pending = true;
    s->report = t->report;
    i->local.question = i->id > 0 ? 0 : i->local.question;
    tracker_touch(t, i);
}

/* Returns whether further trouble needs a setback. In an incident that is known to be unplanned, it
 * is just another step. */
static bool may_be_planned(const struct incident *i)
{
    return i->id == 0 || i->is_planned || i->setback.is_pending;
}

/* Returns whether the failure is only the late report of the manual stop that began the incident.
 * When a monitor finds an unmanaged resource stopped, Pacemaker shows the failure only once it
 * manages the resource again. */
static bool is_echo_of_manual_stop(const struct incidents *t, const struct incident *i,
                                   const struct resource *r)
{
    return tracker_is_mirror(t) && i->is_planned && i->cause == CAUSE_RESOURCE_FAILED &&
           r->failure && r->failure_time_ns <= i->began_ns + REPORT_MS * NS_PER_MS;
}

void setback_note_failure(struct incidents *t, struct incident *i, const struct resource *r)
{
    if (!may_be_planned(i) || i->setback.resource_id || is_echo_of_manual_stop(t, i, r))
        return;
    setback_mark(t, i);
    free(TAKE_PTR(i->setback.node_id));
    tracker_set_string(t, &i->setback.resource_id, r->o.id);
}

void setback_note_node(struct incidents *t, struct incident *i, const struct object *node)
{
    if (!may_be_planned(i) || i->setback.resource_id || i->setback.node_id)
        return;
    /* A setback that has already taken the group down keeps its mark. The node may turn out to have
     * been shut down cleanly, and the incident may then still have to be split at that mark. */
    if (!i->setback.takes_down)
        setback_mark(t, i);
    i->local.question = i->id > 0 ? 0 : i->local.question;
    tracker_set_string(t, &i->setback.node_id, node->id);
    tracker_touch(t, i);
}

/* Makes a failure of the primary the cause of the setback, even if a node is lost before the engine
 * answers. If the primary's own node is down, the failure is ignored, because Pacemaker may only
 * have assumed it. That exception does not apply to a new leader's first report, where the node may
 * have gone down after the failure. */
static void note_failed_primary(struct incidents *t, struct incident *i, const struct group *g)
{
    const struct node *host = tracker_find_node(t, i->setback.from);
    if (!tracker_is_resuming(t) && (!host || host->o.state == NODE_DOWN))
        return;
    for (size_t k = 0; k < g->resources.count; k++) {
        const struct resource *r = g->resources.items[k];
        const struct resource_past *past = map_get(t->resources, r->o.id);
        if (past && past->failed_in == t->transaction && i->note.promoted_from &&
            is_same_text(past->node, i->setback.from))
            tracker_set_string(t, &i->setback.resource_id, r->o.id);
    }
}

void setback_review(struct incidents *t, struct incident *i)
{
    const struct group *g = model_group(t->model, i->object_id);
    const int64_t sign_ms = t->clock.now_ms - i->sign.ago_ms;
    const bool has_seen_loss = i->sign.is_loss;
    i->sign = (struct incident_sign){0};
    if (!g || i->note.is_down)
        return;
    const bool has_begun = i->local.transaction == t->transaction;
    const bool is_first = has_begun && !i->note.is_repeated;
    const bool takes_down =
        outcome_is_interrupted(t, i, g) || (is_first && steps_last(i, STEPS(DEMOTE), NULL));
    const bool may_take_down = takes_down || (has_begun && outcome_fails_follower(t, g));
    if (has_begun || takes_down)
        i->note.is_unnoticed = (may_take_down || i->note.is_failure_ignored) && !has_seen_loss;
    if (may_take_down)
        begin_downtime(t, i, i->note.may_serve ? MIN(sign_ms, i->until_ms) : sign_ms);
    i->note.may_serve &= !takes_down;
    if (is_first) {
        i->note.began_down = takes_down;
        steps_begin_earlier(i, sign_ms);
        return;
    }
    if (!takes_down)
        return;
    /* The downtime cannot begin before the group was last known to serve, even if the first sign of
     * trouble is older. */
    const struct incident_step *start = steps_last(i, STEPS_UP, NULL);
    const int64_t served_ms = has_begun || i->setback.is_pending ? i->until_ms
                              : start ? MIN(step_end_ms(start), i->until_ms)
                                      : i->began_ms;
    i->local.fell_ms = i->until_ms = MAX(sign_ms, served_ms);
    if (!has_begun && !i->setback.is_pending)
        setback_mark(t, i);
    if (i->setback.transaction == t->transaction)
        i->setback.at_ms = i->until_ms;
    if (i->setback.is_pending && !i->setback.resource_id)
        note_failed_primary(t, i, g);
    i->setback.takes_down = i->setback.is_pending;
    i->note.is_down = true;
}

/* ---- splitting ---- */

static struct incident *copy_incident(const struct incident *i)
{
    _cleanup_(buffer_fini) struct buffer json = {0};
    struct incident *copy = NULL;
    if (incident_encode_note(i, &json) == 0 && buffer_append(&json, "", 1) == 0)
        incident_decode_note((const char *)json.data, &copy);
    return copy;
}

/* Keeps only the steps after the setback if `is_later`, and otherwise only those before it.
 * `began_ms` is when the setback's cause began. A request always belongs to the earlier part. */
static void keep_side(const struct incidents *t, struct incident *i, int64_t began_ms,
                      bool is_later)
{
    for (size_t k = i->step_count; k > 0; k--) {
        const struct incident_step *s = &i->steps[k - 1];
        /* Pacemaker reports a failure a moment after its end. */
        const bool is_late = s->kind == STEP_FAIL && tracker_is_mirror(t);
        const int64_t told_ms = step_end_ms(s) + (is_late ? REPORT_MS : 0);
        if (is_later !=
            (s->kind != STEP_REQUEST && (told_ms >= i->setback.at_ms || s->at_ms > began_ms)))
            steps_remove(i, k - 1);
    }
    i->has_gap = steps_last(i, STEPS(GAP), NULL) != NULL;
}

static void keep_earlier_part(struct incidents *t, struct incident *i, int64_t began_ms)
{
    const struct setback *s = &i->setback;
    keep_side(t, i, began_ms, false);
    i->outcome = s->outcome == OUTCOME_ONGOING ? OUTCOME_SUPERSEDED : s->outcome;
    steps_end_earlier(i, s->outcome == OUTCOME_ONGOING ? began_ms : s->ended_ms);
    /* The group may have been serving since its last start, because the loss of a node can delay
     * the report of a further start. */
    const struct incident_step *last = steps_last(i, STEPS_ALL, NULL);
    if (!s->resource_id && last && last->kind == STEP_START &&
        step_end_ms(last) < i->until_ms - REPORT_MS)
        spans_add(&i->note.spans, SPAN_UNSEEN, step_end_ms(last), i->until_ms);
    i->note.is_down = false;
    i->local.is_replaced = i->local.is_dated = true;
    tracker_set_string(t, &i->to, incident_has_recovered(i) ? s->from : NULL);
    setback_clear(i);
}

static void keep_later_part(struct incidents *t, struct incident *i, int64_t began_ms)
{
    const struct setback *s = &i->setback;
    const struct spans all = i->note.spans;
    keep_side(t, i, began_ms, true);
    i->note.spans = (struct spans){0};
    for (const struct span *p = all.all; p < all.all + all.count; p++)
        if (p->until_ms >= (p->kind == SPAN_DOUBT ? s->at_ms : began_ms))
            spans_add(&i->note.spans, p->kind,
                      p->kind == SPAN_DOWN || s->was_down ? MAX(p->from_ms, began_ms) : p->from_ms,
                      p->until_ms);
    i->note.phase = PHASE_UNEXPLAINED;
    i->supersedes = s->outcome == OUTCOME_ONGOING ? i->id : 0;
    i->id = i->caused_by = i->steps_left_out = 0;
    i->count = 1;
    i->note.has_room = true;
    i->note.room_ms = s->at_ms - (i->supersedes ? i->began_ms : s->ended_ms);
    i->began_ns += (s->at_ms - i->began_ms) * NS_PER_MS;
    i->began_ms = i->local.shown_ms = s->at_ms;
    i->note.began_down = s->was_down || s->takes_down;
    i->note.is_unnoticed &= s->takes_down;
    i->note.is_repeated = i->note.is_failure_ignored = false;
    i->note.gap_ms = s->gap_ms;
    if (!s->was_down) {
        tracker_set_string(t, &i->from, s->from);
        tracker_set_string(t, &i->note.promoted_from, i->note.promoted_from ? s->from : NULL);
    }
    outcome_name_recovery(t, i);
    setback_clear(i);
}

void setback_split(struct incidents *t, struct incident *i, int64_t began_ms)
{
    const struct setback *s = &i->setback;
    began_ms =
        MIN(MAX(began_ms, s->outcome == OUTCOME_ONGOING ? i->began_ms : s->ended_ms), s->at_ms);
    incident_advance(i, MAX(i->until_ms, s->at_ms));
    struct incident *earlier = copy_incident(i);
    if (earlier && list_append(&t->changed, earlier) < 0)
        incident_free(TAKE_PTR(earlier));
    if (tracker_require(t, earlier)) {
        earlier->local.note_key = TAKE_PTR(i->local.note_key);
        earlier->note.phase = i->note.phase;
        keep_earlier_part(t, earlier, began_ms);
    }
    keep_later_part(t, i, began_ms);
}
