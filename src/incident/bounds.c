/* SPDX-License-Identifier: MIT */
#include "incident/internal.h"

/* ---- blind periods ---- */

static bool does_period_count(const struct incident *i, const struct blind_period *p,
                              int64_t notice_ms)
{
    /* The engine tells afterwards whether the group went down then, but not exactly when. */
    if (!blind_is_gap(p->reason))
        return spans_touch(&i->note.spans, SPAN_DOWN, p->from_ms, p->until_ms) ||
               (i->note.began_down && p->from_ms <= i->began_ms && i->began_ms <= p->until_ms);
    /* Trouble in a gap may show only when the cluster has settled. */
    const bool may_show_late = i->local.is_beginning_unseen || i->note.gap_ms > 0 ||
                               (p->reason == BLIND_LONG_PAUSE && i->id > 0 && !i->is_planned);
    return p->from_ms < i->until_ms && i->began_ms < p->until_ms + (may_show_late ? notice_ms : 0);
}

/* Returns when the first of the gaps that count began, or the incident if that is earlier. */
static int64_t add_blind_periods(const struct incident *i, const struct bounds_input *in,
                                 struct bounds *b)
{
    int64_t earliest_ms = i->began_ms;
    for (size_t k = 0; k < in->blind_count; k++) {
        const struct blind_period *p = &in->blind[k];
        const bool is_long_pause = p->reason == BLIND_LONG_PAUSE;
        if (!does_period_count(i, p, in->notice_ms))
            continue;
        /* A node that is lost just before the leader's pause is missed only after it. The engine
         * can date a loss that Corosync has announced by then, even if the cluster had not
         * settled. */
        const bool hides_loss =
            is_long_pause && i->id > 0 && !i->is_planned && p->from_ms < i->began_ms;
        spans_add(&b->spans, SPAN_DOUBT, p->from_ms - (hides_loss ? in->notice_ms - SETTLE_MS : 0),
                  MAX(p->until_ms, i->began_ms));
        /* An engine that dates a beginning back into the period has proof of it, unless it was
         * paused itself. */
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
    /* A gap already includes the silence before a loss of quorum. */
    at_ms =
        MIN(at_ms, (i->cause == CAUSE_QUORUM_LOST ? i->began_ms : at_ms) - i->local.unnoticed_ms);
    /* Whatever the cause is, it may have been down since its node was lost. A superseded incident
     * has counted that, if it was seen. */
    const bool is_counted = i->supersedes && !i->local.is_beginning_unseen;
    if (outage && outage->id > 0 && !outage->is_planned && i->note.began_down && !is_counted &&
        outage->began_ms < i->began_ms - REPORT_MS && incident_lasts_beyond(outage, i->began_ms))
        at_ms = MIN(at_ms, MAX(outage->began_ms, incident_sound_ms(i)));
    return at_ms;
}

/* ---- what the steps prove ---- */

/* One time in which the states have shown a group as down. */
struct downtime {
    const struct incident *incident;
    const struct bounds_input *input;
    int64_t from_ms, until_ms;
};

/* Returns whether Pacemaker had made up a failure on the step's node before. Its executor may be
 * out of reach then, while the resource serves on. */
static bool follows_unanswered(const struct incident *i, const struct incident_step *s)
{
    for (const struct incident_step *e = i->steps; e < s; e++)
        if (e->kind == STEP_FAIL && e->is_estimated && is_same_text(e->node, s->node))
            return true;
    return false;
}

/* Returns whether the step says anything about that time. Only its role counts for a promotable
 * clone. */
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

/* Returns the first evidence from `s` on that is about the node, or about any for NULL; or NULL. */
static const struct incident_step *find_evidence(const struct downtime *d,
                                                 const struct incident_step *s, const char *node)
{
    for (; s && s < d->incident->steps + d->incident->step_count; s++)
        if (is_evidence(d, s) && (!node || !s->node || is_same_text(s->node, node)))
            return s;
    return NULL;
}

/* Returns whether the resource may have served until this step, if that is the first one on its
 * node. Any operation can be the first news of a clone's other instances, and of a node on which
 * only Pacemaker was lost. */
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

/* A group that is back may have served since its last operation, because the result of a further
 * one can be lost. A clone that is back without a start has had another instance. */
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

/* Pacemaker can miss the time for which a primary was promoted, or a group had started before its
 * next stop. */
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
    /* This is no span, because an incident that supersedes this one would inherit it. */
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
