/* SPDX-License-Identifier: MIT */
#include "incident/internal.h"

/* Begins incidents, or continues those that had ended. */

/* Returns whether the resource that caused the last incident has failed again, soon after its
 * recovery. */
static bool has_failed_again(const struct incidents *t, const struct incident *i)
{
    const struct resource *r =
        i->note.resource_id ? model_resource(t->model, i->note.resource_id) : NULL;
    /* A crash after an upgrade must not count as planned too. */
    if (tracker_is_upgrade(t, i->is_planned, i->cause))
        return false;
    /* After a switch of the primary, the failed instance is a replica, so its next failure is a
     * separate incident. */
    return r && incident_has_recovered(i) && i->outcome != OUTCOME_PROMOTED &&
           t->clock.now_ms < i->until_ms + QUIET_MS &&
           (r->o.state == RESOURCE_FAILED ||
            (r->failure && r->failure_time_ns != i->note.failure_ns));
}

static void continue_incident(struct incidents *t, struct incident *i)
{
    /* While the cause is awaited, incident.ended has not been sent. Whether the new trouble belongs
     * to this incident can be decided only once both causes are known. */
    const bool is_undecided = incident_needs_cause(i) && !i->note.is_repeated;
    if (is_undecided && !i->is_outage && !i->setback.is_pending)
        setback_mark(t, i);
    else if (tracker_gap_ms(t) > 0)
        steps_add_gap(t, i, MAX(t->term.blind_since_ms, i->until_ms), t->clock.now_ms);
    if (is_undecided) {
        incident_advance(i, MAX(t->clock.now_ms, i->until_ms));
    } else {
        incident_pass(i, ON_RECURRENCE);
        i->note.is_repeated = true;
        i->local.question = 0;
        i->local.report = t->report;
        i->local.transaction = t->transaction;
    }
    i->note.failure_ns = 0;
    i->note.is_down = i->is_outage;
    i->local.is_row_outdated = true;
    i->outcome = OUTCOME_ONGOING;
    free(TAKE_PTR(i->to));
}

static void reopen_incident(struct incident *i)
{
    incident_pass(i, ON_REOPENING);
    i->local.may_reopen = false;
    i->note.is_down = i->local.is_row_outdated = true;
    i->outcome = OUTCOME_ONGOING;
}

/* Replayed files contain no requests. There, ClusPort's own retry of a failed group looks like a
 * restart by another tool, so it reopens the incident too. */
void begin_after_restart(struct incidents *t, struct incident *i)
{
    const bool may_be_retried = t->latest_ms && i->cause == CAUSE_RESOURCE_FAILED;
    if ((i->local.may_reopen || may_be_retried) && i->outcome == OUTCOME_OFFLINE &&
        t->clock.now_ms < i->until_ms + QUIET_MS)
        reopen_incident(i);
}

static struct incident *create_incident(struct incidents *t, const struct object *o,
                                        int64_t sound_ms)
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
        .note = {.clock = strdup(t->clock.name),
                 .has_room = sound_ms != NEVER_MS,
                 .room_ms = sound_ms != NEVER_MS ? MAX(t->clock.now_ms - sound_ms, 0) : 0,
                 .gap_ms = tracker_gap_ms(t)},
        .local = {.transaction = t->transaction, .report = t->report}};
    i->began_ms = i->local.shown_ms = i->until_ms = t->clock.now_ms;
    i->note.is_down = i->note.began_down = i->is_outage;
    if (!i->name || !i->object_id || !i->note.clock || map_put(t->latest, o->id, i) < 0)
        return NULL;
    if (i->note.gap_ms > 0)
        steps_add_first_gap(t, i);
    return TAKE_PTR(i);
}

struct incident *begin_incident(struct incidents *t, const struct object *o)
{
    struct incident *i = tracker_latest(t, o->id);
    if (i && list_append_once(&t->changed, i) < 0)
        return tracker_require(t, NULL);
    /* A fencing can be reported before its node is shown as down. Both belong to one outage. */
    if (i && i->is_outage && i->local.may_reopen &&
        t->clock.now_ms < i->until_ms + tracker_notice_ms(t))
        reopen_incident(i);
    if (i && !incident_is_open(i) &&
        (i->id == 0 || i->setback.is_pending || has_failed_again(t, i)))
        continue_incident(t, i);
    if (incident_is_open(i))
        return i;
    if (i) {
        map_remove(t->latest, o->id);
        i->local.is_replaced = true;
        incident_pass(i, ON_ANSWER); /* the cause of its last recurrence no longer matters */
    }
    i = tracker_require(t, create_incident(t, o, i ? i->until_ms : past_find_last_start(t, o)));
    if (i)
        tracker_touch(t, i);
    return i;
}

struct incident *begin_group_incident(struct incidents *t, const struct group *g,
                                      const char *node_id)
{
    struct incident *i = begin_incident(t, &g->o);
    if (i && !i->from && i->local.transaction == t->transaction) {
        tracker_set_string(t, &i->from, name_of_node(tracker_find_node(t, node_id)));
        tracker_set_string(t, &i->note.promoted_from,
                           name_of_node(outcome_read_condition(t, g).promoted));
    }
    return i;
}

void incidents_note_outage(struct incidents *t, const char *id, int64_t ago_ms, int64_t duration_ms,
                           bool has_gap)
{
    const struct node *n = model_node(t->model, id);
    const int64_t ended_ms = t->clock.now_ms - ago_ms, began_ms = ended_ms - duration_ms;
    /* An earlier leader has already recorded the outage if the node's state has changed since the
     * outage began, or if that leader's term began after the outage ended. */
    if (!n || tracker_time_of(t, n->o.state_ns) >= began_ms ||
        tracker_time_of(t, t->counters[RESUMED_NS]) >= ended_ms ||
        incident_lasts_beyond(tracker_latest(t, id), began_ms))
        return;
    if (has_gap && (tracker_gap_ms(t) == 0 || ended_ms < t->term.blind_since_ms))
        return;
    struct incident *i = begin_incident(t, &n->o);
    if (!i)
        return;
    outcome_date_outage(t, i, began_ms, ended_ms);
    i->local.is_dated = !has_gap;
}

void begin_downtime(const struct incidents *t, struct incident *i, int64_t sign_ms)
{
    const int64_t now_ms = t->clock.now_ms;
    spans_add(&i->note.spans, SPAN_DOUBT, sign_ms, now_ms);
    if (!t->latest_ms)
        return;
    /* Replayed files are dated in whole seconds, so the group may return up to a second later than
     * they say. Spans after an incident's end do not count, so that second is added at the
     * beginning instead. */
    spans_add(&i->note.spans, SPAN_DOUBT, MIN(t->earliest_ms, now_ms) - REPORT_MS, now_ms);
    spans_add(&i->note.spans, SPAN_UNSEEN, now_ms, t->latest_ms);
}
