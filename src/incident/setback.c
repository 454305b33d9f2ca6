/* SPDX-License-Identifier: MIT */
#include "base/clock.h"
#include "incident/internal.h"

/* A setback is a turn for the worse within an incident: a failure or a lost node during planned work, or a clone that stops
 * serving. Only its cause tells whether it is a new incident. So the tracker marks the place, asks the engine, and splits the
 * incident there afterwards. */

void setback_clear(struct incident *i)
{
    free(i->setback.resource_id);
    free(i->setback.node_id);
    free(i->setback.from);
    i->setback = (struct setback){0};
}

static void place_mark(const struct incidents *t, struct incident *i, int64_t offset_ms)
{
    i->setback.offset_ms = offset_ms;
    i->setback.was_down = i->is_down;
    i->setback.transaction = t->transaction;
}

void setback_mark(struct incidents *t, struct incident *i)
{
    struct setback *s = &i->setback;
    if (!s->is_pending && !i->is_down) {
        tracker_set_string(t, &s->from, i->primary ? i->primary : i->to);
        s->gap_ms = t->transaction == t->resumed_in ? t->gap_ms : 0;
        s->outcome = i->outcome;
        s->ended_ms = i->duration_ms;
    }
    /* The mark moves on, so what comes before it no longer ends with a recovery. */
    if (i->is_down)
        s->outcome = OUTCOME_ONGOING;
    place_mark(t, i, MAX(tracker_offset(t, i), i->duration_ms));
    s->is_pending = true;
    s->report = tracker_report(t);
    i->needs_cause = true;
    i->question = i->id > 0 ? 0 : i->question;
    tracker_touch(t, i);
}

/* While a group is down unplanned, further trouble is a step. */
static bool may_be_planned(const struct incident *i)
{
    return i->id == 0 || i->is_planned || i->setback.is_pending;
}

void setback_note_failure(struct incidents *t, struct incident *i, const struct resource *r)
{
    if (!may_be_planned(i) || i->setback.resource_id)
        return;
    setback_mark(t, i);
    free(TAKE_PTR(i->setback.node_id));
    tracker_set_string(t, &i->setback.resource_id, r->o.id);
}

void setback_note_node(struct incidents *t, struct incident *i, const struct object *node)
{
    if (!may_be_planned(i) || i->setback.resource_id || i->setback.node_id)
        return;
    /* The node may have been shut down, and then an outage that has begun before still needs its mark. */
    if (!i->setback.takes_down)
        setback_mark(t, i);
    i->question = i->id > 0 ? 0 : i->question;
    tracker_set_string(t, &i->setback.node_id, node->id);
    tracker_touch(t, i);
}

void setback_note_sign(struct incident *i, int64_t at_ms)
{
    i->sign_ms = i->has_sign ? MIN(i->sign_ms, at_ms) : at_ms;
    i->has_sign = true;
}

/* A new leader sees the failure of a primary together with all that has followed it. */
static void note_failed_primary(struct incidents *t, struct incident *i, const struct group *g)
{
    for (size_t k = 0; t->transaction == t->resumed_in && k < g->resources.count; k++) {
        const struct resource *r = g->resources.items[k];
        const struct resource_past *past = map_get(t->resources, r->o.id);
        if (past && past->failed_in == t->transaction && i->promoted_from &&
            is_same_text(past->node, i->setback.from))
            tracker_set_string(t, &i->setback.resource_id, r->o.id);
    }
}

void setback_review(struct incidents *t, struct incident *i)
{
    const struct group *g = model_group(t->model, i->object_id);
    const int64_t sign_ms = i->has_sign ? i->sign_ms : t->clock.now_ms;
    const bool has_seen_loss = i->has_seen_loss;
    i->has_sign = i->has_seen_loss = false;
    if (!g || i->is_down)
        return;
    const bool has_begun = i->transaction == t->transaction;
    const bool is_first = has_begun && !i->is_repeated;
    const bool takes_down =
        outcome_is_interrupted(t, i, g) || (is_first && steps_last_end(i, STEP_DEMOTE) >= 0);
    if (has_begun || takes_down)
        i->is_unnoticed = takes_down && !has_seen_loss;
    /* The engine explains only the last of the troubles that it has seen without a leader. */
    if (takes_down && t->transaction == t->resumed_in)
        spans_add(&i->spans, SPAN_DOUBT, tracker_offset(t, i) - t->leaderless_ms,
                  tracker_offset(t, i));
    /* The sign may be older than the incident can be. */
    if (takes_down) {
        spans_add(&i->spans, SPAN_DOUBT, sign_ms - i->began_ms, tracker_offset(t, i));
        blur_note_fall(t, i);
    }
    if (is_first) {
        i->began_down = takes_down;
        steps_begin_earlier(i, sign_ms);
        return;
    }
    if (!takes_down)
        return;
    /* It has served since its last start at least, whatever else has been noted since the sign. */
    const struct incident_step *start = steps_last_start(i);
    const int64_t served_ms = has_begun || i->setback.is_pending ? i->duration_ms
                              : start ? MIN(start->offset_ms + start->duration_ms, i->duration_ms)
                                      : 0;
    incident_advance(i, MAX(sign_ms - i->began_ms, served_ms));
    if (!has_begun && !i->setback.is_pending)
        setback_mark(t, i);
    if (i->setback.transaction == t->transaction)
        place_mark(t, i, i->duration_ms);
    if (i->setback.is_pending && !i->setback.resource_id)
        note_failed_primary(t, i, g);
    i->setback.takes_down = i->setback.is_pending;
    i->is_down = true;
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

/* Leaves what came before the setback. The request belongs to that, whenever it was made. */
static void keep_earlier_part(struct incidents *t, struct incident *i, const struct setback *s)
{
    steps_keep_side(i, s->offset_ms, false);
    i->duration_ms = s->outcome == OUTCOME_ONGOING ? s->offset_ms : s->ended_ms;
    spans_cut_after(&i->spans, i->duration_ms);
    i->outcome = s->outcome == OUTCOME_ONGOING ? OUTCOME_SUPERSEDED : s->outcome;
    i->needs_cause = i->is_down = false;
    i->is_replaced = true;
    tracker_set_string(t, &i->to, incident_has_recovered(i) ? s->from : NULL);
}

static void keep_later_part(struct incidents *t, struct incident *i)
{
    const struct setback *s = &i->setback;
    char **const of_cause[] = {&i->summary, &i->by,          &i->reason,        &i->advice,
                               &i->key,     &i->resource_id, &i->other_group_id};
    for (size_t k = 0; k < ARRAY_SIZE(of_cause); k++)
        free(TAKE_PTR(*of_cause[k]));
    steps_keep_side(i, s->offset_ms, true);
    i->supersedes = s->outcome == OUTCOME_ONGOING ? i->id : 0;
    i->id = i->cause_id = i->caused_by = i->steps_left_out = 0;
    i->count = 1;
    i->has_room = true;
    i->room_ms = limit_time(s->offset_ms - (i->supersedes ? 0 : s->ended_ms));
    i->began_ms += s->offset_ms;
    i->began_ns += s->offset_ms * NS_PER_MS;
    i->duration_ms = MAX(i->duration_ms - s->offset_ms, 0);
    spans_shift(&i->spans, -s->offset_ms);
    spans_forget_before(&i->spans, 0);
    i->began_down = s->was_down || s->takes_down;
    i->is_announced = i->is_repeated = i->has_ended = false;
    i->gap_ms = s->gap_ms;
    i->unseen_at_ms = MAX(i->unseen_at_ms - s->offset_ms, 0);
    if (!s->was_down) {
        tracker_set_string(t, &i->from, s->from);
        tracker_set_string(t, &i->promoted_from, i->promoted_from ? s->from : NULL);
    }
    outcome_rename(t, i);
}

struct incident *setback_split(struct incidents *t, struct incident *i)
{
    incident_advance(i, MAX(i->duration_ms, i->setback.offset_ms));
    struct incident *earlier = copy_incident(i);
    if (!earlier || list_append(&t->changed, earlier) < 0) {
        incident_free(earlier);
        model_fail(t->model);
        return NULL;
    }
    earlier->note = TAKE_PTR(i->note);
    keep_earlier_part(t, earlier, &i->setback);
    keep_later_part(t, i);
    setback_clear(i);
    return earlier;
}
