/* SPDX-License-Identifier: MIT */
#include "incident/internal.h"

/* ---- blind periods ---- */

static bool does_period_count(const struct incident *i, const struct blind_period *p,
                              int64_t notice_ms)
{
    /* For a period that is not a gap, the engine reports afterwards whether the group went down,
     * but not exactly when. The period therefore counts only if the group was down during it. */
    if (!blind_is_gap(p->reason))
        return spans_touch(&i->note.spans, SPAN_DOWN, p->from_ms, p->until_ms) ||
               (i->note.began_down && p->from_ms <= i->began_ms && i->began_ms <= p->until_ms);
    /* Trouble in a gap may show only when the cluster has settled. */
    const bool may_show_late = i->local.is_beginning_unseen || i->note.gap_ms > 0 ||
                               (p->reason == BLIND_LONG_PAUSE && i->id > 0 && !i->is_planned);
    return p->from_ms < i->until_ms && i->began_ms < p->until_ms + (may_show_late ? notice_ms : 0);
}

/* Adds the blind periods that affect the incident to the spans of `b`. Returns when the first gap
 * among them began, or when the incident began if that is earlier. */
static int64_t add_blind_periods(const struct incident *i, const struct bounds_input *in,
                                 struct bounds *b)
{
    int64_t earliest_ms = i->began_ms;
    for (size_t k = 0; k < in->blind_count; k++) {
        const struct blind_period *p = &in->blind[k];
        const bool is_long_pause = p->reason == BLIND_LONG_PAUSE;
        if (!does_period_count(i, p, in->notice_ms))
            continue;
        /* If a node is lost just before the leader's pause, the loss is noticed only after the
         * pause, so the doubt begins earlier. SETTLE_MS is left out, because the engine can date a
         * loss as soon as Corosync has announced it. */
        const bool hides_loss =
            is_long_pause && i->id > 0 && !i->is_planned && p->from_ms < i->began_ms;
        spans_add(&b->spans, SPAN_DOUBT, p->from_ms - (hides_loss ? in->notice_ms - SETTLE_MS : 0),
                  MAX(p->until_ms, i->began_ms));
        /* The group may have been started unseen during the period, which lowers the minimum. That
         * is ruled out if the incident showed only later and the engine backdated it into the
         * period: the engine then has proof, unless it was paused itself. */
        if ((i->local.shown_ms < p->until_ms || is_long_pause) &&
            spans_touch(&i->note.spans, SPAN_DOWN, p->from_ms, p->until_ms))
            spans_add(&b->spans, SPAN_UNSEEN, p->from_ms, p->starts_until_ms);
        if (blind_is_gap(p->reason)) {
            b->has_gap = true;
            earliest_ms = MIN(earliest_ms, p->from_ms);
        }
    }
    return earliest_ms;
}

/* Returns the earliest time at which the group can have gone down. */
static int64_t find_earliest_fall(const struct incident *i, const struct bounds_input *in,
                                  int64_t blind_since_ms)
{
    const struct incident *outage = in->host_outage;
    int64_t at_ms = i->began_ms;
    if (i->local.is_beginning_unseen)
        at_ms =
            blind_since_ms < at_ms ? blind_since_ms : at_ms - MAX(i->note.gap_ms, in->notice_ms);
    /* For a loss of quorum, the unnoticed time is not added to the gap, which already includes
     * it. */
    at_ms =
        MIN(at_ms, (i->cause == CAUSE_QUORUM_LOST ? i->began_ms : at_ms) - i->local.unnoticed_ms);
    /* Whatever the cause is, the group may have been down since its node was lost. If this incident
     * supersedes another and its beginning was seen, the other one has already counted that
     * time. */
    const bool is_counted = i->supersedes && !i->local.is_beginning_unseen;
    if (outage && outage->id > 0 && !outage->is_planned && i->note.began_down && !is_counted &&
        outage->began_ms < i->began_ms - REPORT_MS && incident_lasts_beyond(outage, i->began_ms))
        at_ms = MIN(at_ms, MAX(outage->began_ms, incident_sound_ms(i)));
    return at_ms;
}

/* ---- what the steps prove ---- */

/* This is one period in which the states showed a group as down. */
struct downtime {
    const struct incident *incident;
    const struct bounds_input *input;
    int64_t from_ms, until_ms;
};

/* Returns whether an earlier operation on the step's node failed only because no result arrived.
 * The node's executor may then be unreachable while the resource keeps serving. */
static bool follows_unanswered(const struct incident *i, const struct incident_step *s)
{
    for (const struct incident_step *e = i->steps; e < s; e++)
        if (e->kind == STEP_FAIL && e->is_estimated && is_same_text(e->node, s->node))
            return true;
    return false;
}

/* Returns whether the step is evidence of the group's state during the period. For a promotable
 * clone, promotions and demotions count, but starts and stops do not. */
static bool is_evidence(const struct downtime *d, const struct incident_step *s)
{
    const unsigned operations =
        d->incident->note.promoted_from ? STEPS(PROMOTE) | STEPS(DEMOTE) : STEPS_UP | STEPS_DOWN;
    if (s->is_estimated || !step_is(s, operations | STEPS(NOTICE) | STEPS(FENCE) | STEPS(FAIL)) ||
        (s->kind == STEP_FAIL && follows_unanswered(d->incident, s)))
        return false;
    return s->at_ms <= d->until_ms &&
           step_end_ms(s) >= d->from_ms - (step_is(s, STEPS_UP) ? 0 : REPORT_MS);
}

/* Returns the first step from `s` onwards that is evidence about the node, or NULL if there is
 * none. A `node` of NULL matches any node. */
static const struct incident_step *find_evidence(const struct downtime *d,
                                                 const struct incident_step *s, const char *node)
{
    for (; s && s < d->incident->steps + d->incident->step_count; s++)
        if (is_evidence(d, s) && (!node || !s->node || is_same_text(s->node, node)))
            return s;
    return NULL;
}

/* Returns whether the resource may have served until this step, given that the step is the first on
 * its node. That is true of a stop or demotion. It can be true of other operations too: for a
 * clone's other instances, and on a node where only Pacemaker was lost, they may be the first news
 * of the resource. */
static bool may_end_service(const struct downtime *d, const struct incident_step *s)
{
    const struct incident *i = d->incident;
    if (s->kind == STEP_FENCE)
        return i->cause != CAUSE_NODE_LOST && follows_unanswered(i, s);
    if (step_is(s, STEPS_DOWN) || follows_unanswered(i, s) ||
        (d->input->is_of_clone && !i->note.promoted_from && !step_is(s, STEPS_UP)))
        return true;
    return i->cause == CAUSE_NODE_LOST && !i->has_gap && !steps_last(i, STEPS(NOTICE), NULL) &&
           is_same_text(s->node, incident_host(i));
}

static int64_t find_proven_beginning(const struct downtime *d)
{
    const struct incident_step *all = d->incident->steps;
    int64_t from_ms = d->from_ms;
    for (const struct incident_step *s = all; (s = find_evidence(d, s, NULL)); s++)
        if (s->at_ms > d->from_ms + REPORT_MS && may_end_service(d, s) &&
            find_evidence(d, all, s->node) == s)
            from_ms = s->at_ms;
    return from_ms;
}

/* Returns until when the steps prove that the group was down. A group that has recovered may have
 * been serving since its last recorded operation, because the result of a later one can be lost. A
 * clone that has recovered without a start was served by another instance. */
static int64_t find_proven_end(const struct downtime *d)
{
    const struct incident *i = d->incident;
    const bool do_failures_count =
        !i->has_gap && !d->input->is_from_files && !i->note.promoted_from;
    const unsigned proofs = STEPS_UP | (do_failures_count ? STEPS(FAIL) : 0) |
                            (d->input->is_of_clone ? STEPS(DEMOTE) : STEPS_DOWN);
    int64_t end_ms = NEVER_MS;
    if (d->until_ms == i->until_ms &&
        (incident_is_open(i) ? i->note.is_down : !incident_has_recovered(i)))
        return d->until_ms;
    for (const struct incident_step *s = i->steps; (s = find_evidence(d, s, NULL)); s++)
        end_ms = step_is(s, proofs) ? MAX(end_ms, step_end_ms(s)) : end_ms;
    const bool has_moved = i->outcome == OUTCOME_MOVED || i->outcome == OUTCOME_PROMOTED;
    const bool is_return_seen =
        end_ms == NEVER_MS ? has_moved && !i->has_gap : end_ms >= d->until_ms - REPORT_MS;
    return is_return_seen && !d->input->is_from_files ? d->until_ms : MIN(end_ms, d->until_ms);
}

/* Returns the downtime that the steps prove within the period. It excludes the time after a
 * promotion, and between a start and the next stop, because the group may have served then without
 * Pacemaker showing it. */
static int64_t measure_proven(const struct downtime *d, const struct spans *spans)
{
    const int64_t until_ms = find_proven_end(d);
    int64_t from_ms = find_proven_beginning(d), sum_ms = 0;
    for (const struct incident_step *s = d->incident->steps; (s = find_evidence(d, s, NULL)); s++) {
        const struct incident_step *next = find_evidence(d, s + 1, s->node);
        const int64_t served_until_ms = next ? next->at_ms : until_ms;
        const bool has_run =
            s->kind == STEP_PROMOTE || (s->kind == STEP_START && next && next->kind == STEP_STOP);
        if (!has_run || served_until_ms < step_end_ms(s) + REPORT_MS)
            continue;
        sum_ms += spans_least(spans, from_ms, step_end_ms(s));
        from_ms = MAX(from_ms, served_until_ms);
    }
    return sum_ms + spans_least(spans, from_ms, until_ms);
}

struct bounds bounds_compute(const struct incident *i, const struct bounds_input *in)
{
    struct bounds b = {.spans = i->note.spans, .has_gap = i->has_gap};
    const int64_t blind_since_ms = add_blind_periods(i, in, &b);
    spans_add(&b.spans, SPAN_DOUBT, find_earliest_fall(i, in, blind_since_ms), i->began_ms);
    b.most_ms = b.spans.most_ms + spans_most(&b.spans, i->until_ms);
    /* While a failure is ignored, the whole incident counts toward the maximum. This is not stored
     * as a span, because an incident that supersedes this one would inherit it. */
    if (i->note.is_failure_ignored)
        b.most_ms = MAX(b.most_ms, spans_most(&b.spans, i->began_ms) + i->until_ms - i->began_ms);
    b.least_ms = b.spans.least_ms;
    for (const struct span *s = b.spans.all; s < b.spans.all + b.spans.count; s++) {
        const struct downtime d = {i, in, MAX(s->from_ms, i->began_ms),
                                   MIN(s->until_ms, i->until_ms)};
        if (s->kind == SPAN_DOWN)
            b.least_ms += in->needs_proof ? measure_proven(&d, &b.spans)
                                          : spans_least(&b.spans, d.from_ms, d.until_ms);
    }
    return b;
}
