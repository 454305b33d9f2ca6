/* SPDX-License-Identifier: MIT */
#include <stdlib.h>

#include "incident/internal.h"

/* Collects what casts doubt on the states, and derives both bounds of the downtime from the spans and the steps. */

/* ---- doubts ---- */

/* The primary has then gone down for another reason, at some time while Pacemaker was busy with that loss. */
static bool is_loss_of_replica(const struct incidents *t, const struct incident *i,
                               const struct cause_fact *f)
{
    const struct node *lost =
        f->cause == CAUSE_NODE_LOST && f->node_id ? model_node(t->model, f->node_id) : NULL;
    return lost && i->promoted_from && !is_same_text(i->promoted_from, lost->o.name);
}

/* Returns the earliest offset of what the engine has not seen. Its first states after a gap may have been old ones. */
static int64_t find_unseen_beginning(const struct incidents *t, const struct incident *i)
{
    const bool follows_gap =
        t->unrecorded_ms < t->recorded_ms && llabs(i->began_ms - t->recorded_ms) < ELECTION_MS;
    return MIN(follows_gap ? t->unrecorded_ms - i->began_ms : 0, -ELECTION_MS);
}

void bounds_take_beginning(const struct incidents *t, struct incident *i,
                           const struct cause_fact *f)
{
    const int64_t shown_ms = i->began_ms, unnoticed_ms = limit_time(f->unnoticed_ms);
    const bool is_doubtful = i->is_unnoticed && is_loss_of_replica(t, i, f);
    i->began_down = i->began_down && !is_doubtful;
    if (f->began_ago_ms > 0)
        steps_begin_earlier(i, t->clock.now_ms - limit_time(f->began_ago_ms));
    const int64_t shown_at_ms = shown_ms - i->began_ms, gap_at_ms = shown_at_ms - i->gap_ms;
    if (is_doubtful || (i->lost_node_id && !i->began_down))
        spans_add(&i->spans, SPAN_DOUBT, 0, shown_at_ms);
    if (i->is_unnoticed || i->is_outage)
        spans_add(&i->spans, SPAN_DOUBT, -unnoticed_ms, 0);
    /* A cause late in a gap may not be the first trouble in it. */
    const bool is_late_in_gap = gap_at_ms < -ELECTION_MS;
    if (i->gap_ms > 0 && (f->has_gap || f->began_ago_ms == 0 || f->cause == CAUSE_UNKNOWN))
        spans_add(&i->spans, SPAN_DOUBT, gap_at_ms - unnoticed_ms, shown_at_ms);
    else if (f->has_gap)
        spans_add(&i->spans, SPAN_DOUBT, find_unseen_beginning(t, i) - unnoticed_ms, 0);
    else if (is_late_in_gap)
        spans_add(&i->spans, SPAN_DOUBT, gap_at_ms, 0);
}

void bounds_take_setback(struct incidents *t, struct incident *i, const struct cause_fact *f)
{
    const struct setback *s = &i->setback;
    const int64_t down_at_ms =
        s->is_pending ? s->offset_ms : spans_last_beginning(&i->spans, SPAN_DOWN);
    if (s->is_pending && !s->takes_down)
        return;
    if (s->outcome != OUTCOME_ONGOING && s->gap_ms > 0)
        steps_add_gap(t, i, MAX(s->offset_ms - s->gap_ms, 0), s->offset_ms);
    /* The last instance of a clone can look online long after its node was lost. */
    const int64_t cause_ms = s->is_pending && f->began_ago_ms > 0
                                 ? MAX(tracker_offset(t, i) - limit_time(f->began_ago_ms), 0)
                                 : down_at_ms;
    spans_add(&i->spans, SPAN_DOUBT,
              MIN(cause_ms, down_at_ms) - (i->is_unnoticed ? limit_time(f->unnoticed_ms) : 0),
              down_at_ms);
}

void bounds_take_lost_node(struct incident *i)
{
    const struct incident_step *last = i->step_count > 0 ? &i->steps[i->step_count - 1] : NULL;
    if (last && last->kind == STEP_START &&
        last->offset_ms + last->duration_ms < i->duration_ms - REPORT_MS)
        spans_add(&i->spans, SPAN_UNSEEN, last->offset_ms + last->duration_ms, i->duration_ms);
}

/* ---- what the steps prove ---- */

/* One time in which the states have shown a group as down. */
struct downtime {
    const struct incident *incident;
    bool is_of_clone;
    int64_t from_ms, until_ms;
};

static int64_t end_of_step(const struct incident_step *s)
{
    return s->offset_ms + s->duration_ms;
}

static bool is_way_up(const struct incident_step *s)
{
    return s->kind == STEP_START || s->kind == STEP_PROMOTE;
}

/* Returns whether Pacemaker had made up a failure on the step's node before. Its executor may be out of reach then, while the resource
 * serves on. */
static bool follows_unanswered(const struct incident *i, const struct incident_step *s)
{
    for (const struct incident_step *e = i->steps; e < s; e++)
        if (e->kind == STEP_FAIL && e->is_estimated && is_same_text(e->node, s->node))
            return true;
    return false;
}

/* Returns whether the step says anything about that time. Only its role counts for a promotable clone. */
static bool is_evidence(const struct downtime *d, const struct incident_step *s)
{
    if (s->is_estimated || s->kind == STEP_WAIT || s->kind == STEP_REQUEST || s->kind == STEP_GAP ||
        s->kind == STEP_RECORD || (s->kind == STEP_FAIL && follows_unanswered(d->incident, s)) ||
        (d->incident->promoted_from && (s->kind == STEP_START || s->kind == STEP_STOP)))
        return false;
    return s->offset_ms <= d->until_ms &&
           end_of_step(s) >= d->from_ms - (is_way_up(s) ? 0 : REPORT_MS);
}

/* Returns the first evidence from `s` on that is about the node, or about any for NULL; or NULL. */
static const struct incident_step *find_evidence(const struct downtime *d,
                                                 const struct incident_step *s, const char *node)
{
    for (; s && s < d->incident->steps + d->incident->step_count; s++)
        if (is_evidence(d, s) && (!node || !s->node || is_same_text(s->node, node)))
            return s;
    return NULL;
}

/* Returns whether the resource may have served until this step, if that is the first one on its node. Any operation can be the
 * first news of a clone's other instances, and of a node on which only Pacemaker was lost. */
static bool may_end_service(const struct downtime *d, const struct incident_step *s)
{
    const struct incident *i = d->incident;
    if (s->kind == STEP_STOP || s->kind == STEP_DEMOTE)
        return true;
    if (s->kind == STEP_FENCE)
        return i->cause != CAUSE_NODE_LOST && follows_unanswered(i, s);
    if (follows_unanswered(i, s) || (d->is_of_clone && !i->promoted_from && !is_way_up(s)))
        return true;
    return i->cause == CAUSE_NODE_LOST && !i->has_gap && steps_last_end(i, STEP_NOTICE) < 0 &&
           is_same_text(s->node, i->promoted_from ? i->promoted_from : i->from);
}

static int64_t find_proven_beginning(const struct downtime *d)
{
    const struct incident_step *all = d->incident->steps;
    int64_t from_ms = d->from_ms;
    for (const struct incident_step *s = all; (s = find_evidence(d, s, NULL)); s++)
        if (s->offset_ms > d->from_ms + REPORT_MS && may_end_service(d, s) &&
            find_evidence(d, all, s->node) == s)
            from_ms = s->offset_ms;
    return from_ms;
}

/* Returns whether the step shows that nothing served. A clone that is back without a start has had another instance. */
static bool is_proof_of_outage(const struct downtime *d, const struct incident_step *s)
{
    const struct incident *i = d->incident;
    if (is_way_up(s))
        return true;
    if (i->promoted_from)
        return s->kind == STEP_DEMOTE || is_same_text(s->node, i->promoted_from);
    return !d->is_of_clone || s->kind == STEP_FAIL;
}

/* A group that is back has served since its last start, or since one whose result was lost. Without any proof it may never have
 * been away. */
static int64_t find_proven_end(const struct downtime *d)
{
    const struct incident *i = d->incident;
    const struct incident_step *last = NULL;
    if (d->until_ms == i->duration_ms &&
        (incident_is_open(i) ? i->is_down : !incident_has_recovered(i)))
        return d->until_ms;
    for (const struct incident_step *s = i->steps; (s = find_evidence(d, s, NULL)); s++)
        if (is_proof_of_outage(d, s) && (!last || end_of_step(s) >= end_of_step(last)))
            last = s;
    if (!last)
        return i->outcome == OUTCOME_MOVED || i->outcome == OUTCOME_PROMOTED ? d->until_ms
                                                                             : d->from_ms;
    return end_of_step(last) < d->until_ms - REPORT_MS ? end_of_step(last) : d->until_ms;
}

/* Pacemaker also shows as down what it has only lost track of, and it can miss the time for which a primary was promoted. */
static int64_t measure_proven(const struct downtime *d)
{
    const struct incident *i = d->incident;
    const int64_t until_ms = find_proven_end(d);
    int64_t from_ms = find_proven_beginning(d), sum_ms = 0;
    for (const struct incident_step *s = i->steps; (s = find_evidence(d, s, NULL)); s++) {
        const struct incident_step *next = find_evidence(d, s + 1, s->node);
        const int64_t served_until_ms = next ? next->offset_ms : until_ms;
        if (s->kind != STEP_PROMOTE || served_until_ms < end_of_step(s) + REPORT_MS)
            continue;
        sum_ms += spans_least(&i->spans, from_ms, end_of_step(s));
        from_ms = MAX(from_ms, served_until_ms);
    }
    return sum_ms + spans_least(&i->spans, from_ms, until_ms);
}

/* ---- the bounds ---- */

/* The engine reports the time of a pause afterwards, with wrong times, or not at all. A loss in that time, or in the seconds before
 * it, is noticed only some seconds after it. */
static void take_pause(const struct incidents *t, struct incident *i)
{
    const int64_t from_ms = t->paused_ms - i->began_ms, until_ms = t->unpaused_ms - i->began_ms;
    const bool is_trouble = i->id > 0 && !i->is_planned;
    const int64_t reach_ms = is_trouble ? ELECTION_MS : REPORT_MS;
    if (from_ms >= MIN(until_ms, i->duration_ms) || until_ms < -reach_ms || i->is_outage)
        return;
    spans_add(&i->spans, SPAN_DOUBT, from_ms - (is_trouble && from_ms < 0 ? ELECTION_MS : 0),
              MAX(until_ms, 0));
    spans_add(&i->spans, SPAN_UNSEEN, from_ms, until_ms);
    i->has_gap = true;
}

/* A group may have been down since the loss of its node, whatever the cause is. */
static void take_loss_of_host(const struct incidents *t, struct incident *i)
{
    const char *host = i->promoted_from ? i->promoted_from : i->from;
    const struct node *n = host && !i->is_outage ? model_node(t->model, host) : NULL;
    const struct incident *outage = n ? map_get(t->latest, n->o.id) : NULL;
    if (!outage || outage->is_planned || outage->id == 0 || !i->began_down)
        return;
    const int64_t lost_ms = outage->began_ms - i->began_ms;
    if (lost_ms < -REPORT_MS && (incident_is_open(outage) || lost_ms + outage->duration_ms > 0))
        spans_add(&i->spans, SPAN_DOUBT, MAX(lost_ms, -QUIET_MS), 0);
}

void bounds_update(const struct incidents *t, struct incident *i)
{
    const struct spans *all = &i->spans;
    /* The embedded engine loses track of nothing. */
    const bool needs_proof = tracker_is_mirror(t) && !i->is_outage && i->steps_left_out == 0;
    const struct group *g = needs_proof ? model_group(t->model, i->object_id) : NULL;
    const bool is_of_clone = g && outcome_read_condition(g).has_instances;
    take_pause(t, i);
    take_loss_of_host(t, i);
    i->downtime_ms = all->least_ms;
    for (const struct span *s = all->all; s < all->all + all->count; s++) {
        const struct downtime d = {i, is_of_clone, MAX(s->from_ms, 0),
                                   MIN(s->until_ms, i->duration_ms)};
        if (s->kind == SPAN_DOWN)
            i->downtime_ms +=
                needs_proof ? measure_proven(&d) : spans_least(all, d.from_ms, d.until_ms);
    }
    i->max_downtime_ms = all->most_ms + spans_most(all, i->duration_ms);
}
