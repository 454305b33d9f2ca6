/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "base/clock.h"
#include "base/duration.h"
#include "base/text.h"
#include "incident/account.h"
#include "incident/archive.h"
#include "incident/internal.h"

#define ANSWER_MS 30000 /* the longest wait for a cause */

/* ---- events, rows and notes ---- */

static char *describe_end(const struct incident *i)
{
    char downtime[DURATION_TEXT_SIZE];
    const char *how = i->outcome == OUTCOME_SUPERSEDED ? "superseded by a new incident"
                      : i->outcome == OUTCOME_OFFLINE  ? "offline as requested"
                      : i->outcome == OUTCOME_DELETED  ? "deleted"
                      : i->outcome == OUTCOME_PROMOTED ? "promoted"
                                                       : "online";
    return text_format(
        "%s%s%s after %s of downtime: %s", how, i->to ? " on " : "", i->to ? i->to : "",
        duration_format_bounds(i->downtime_ms, i->max_downtime_ms, downtime), i->summary);
}

static void record_incident_event(struct incidents *t, const struct incident *i,
                                  enum change_kind kind)
{
    const bool has_ended = kind == CHANGE_INCIDENT_ENDED;
    const struct group *g = model_group(t->model, i->object_id);
    const char *owner = g && g->owner ? g->owner->o.id : "";
    _cleanup_(property_table_fini) struct property_table properties = {0};
    if (i->is_outage || !i->summary)
        return;
    _cleanup_free_ char *sentence = has_ended ? describe_end(i) : strdup(i->summary);
    if (!sentence || incident_to_properties(i, has_ended, &properties) < 0) {
        model_fail(t->model);
        return;
    }
    model_record_event(t->model,
                       &(struct change){.kind = kind,
                                        .object_id = i->object_id,
                                        .parent_id = owner,
                                        .node_id = owner,
                                        .name = i->name,
                                        .detail = sentence},
                       &properties);
}

/* Returns when the incident needs a transaction, or INT64_MAX. */
static int64_t incident_deadline(const struct incident *i)
{
    if (i->needs_cause)
        return i->asked_ms + ANSWER_MS;
    return i->is_announced && !incident_is_open(i) ? i->began_ms + i->duration_ms + QUIET_MS
                                                   : INT64_MAX;
}

static void store_note(struct incidents *t, struct incident *i)
{
    _cleanup_(buffer_fini) struct buffer json = {0};
    const bool is_needed =
        i->needs_cause || i->is_announced || is_same_text(i->account, ACCOUNT_AWAITED);
    char *key = !is_needed ? NULL
                : i->id    ? archive_note_key(i->is_outage, i->id)
                           : text_format(NOTE_INCIDENT "of %s", i->object_id);
    if (i->note && (!key || strcmp(key, i->note) != 0))
        model_record_note(t->model, i->note, NULL);
    free(i->note);
    i->note = key;
    if (is_needed && (!key || incident_encode_note(i, &json) < 0))
        model_fail(t->model);
    else if (is_needed)
        model_record_note(t->model, key, &json);
}

/* While an incident is open its row is outdated, and queries read the note. */
static void commit_incident(struct incidents *t, struct incident *i)
{
    const bool was_open = incident_is_open(i);
    outcome_update(t, i);
    bounds_update(t, i);
    /* Only the latest outage of a node has a note. This leader remembers the one before it. */
    if (is_same_text(i->account, ACCOUNT_AWAITED) && (i->is_replaced || !tracker_object(t, i))) {
        free(TAKE_PTR(i->account));
        i->lacks_account = tracker_object(t, i) != NULL;
    }
    const bool has_cause = i->id > 0 && (!i->needs_cause || i->setback.is_pending);
    const bool begins = !i->is_announced && has_cause && !i->has_ended;
    if (begins) {
        i->is_announced = true;
        record_incident_event(t, i, CHANGE_INCIDENT_BEGAN);
    }
    if (i->is_announced && !i->needs_cause && !incident_is_open(i) &&
        (!i->is_repeated || i->is_replaced || !incident_has_recovered(i) ||
         t->clock.now_ms >= incident_deadline(i))) {
        i->is_announced = false;
        i->has_ended = true;
        record_incident_event(t, i, CHANGE_INCIDENT_ENDED);
    }
    if (i->id > 0 && (begins || !was_open || !incident_is_open(i) || i->is_row_outdated))
        archive_store(t->model, i, ledger_last_id(t->ledger, i->is_outage));
    i->is_row_outdated = false;
    store_note(t, i);
    t->deadline_ms = MIN(t->deadline_ms, incident_deadline(i));
}

static void take_due_incidents(struct incidents *t)
{
    t->deadline_ms = INT64_MAX;
    for (struct map_entry *e = map_first(t->latest); e; e = map_next(t->latest, e)) {
        struct incident *i = e->value;
        const int64_t deadline_ms = incident_deadline(i);
        if (deadline_ms > t->clock.now_ms)
            t->deadline_ms = MIN(t->deadline_ms, deadline_ms);
        else
            tracker_touch(t, i);
        /* An engine that does not answer is not asked about the setback either. */
        for (bool is_due = deadline_ms <= t->clock.now_ms && i->question; is_due && i->needs_cause;)
            cause_take(t, i, &(struct cause_fact){.cause = CAUSE_UNKNOWN});
    }
}

static void forget_changed(struct incidents *t)
{
    for (size_t k = 0; k < t->changed.count; k++)
        if (((struct incident *)t->changed.items[k])->is_replaced &&
            !witness_keep_outage(t, t->changed.items[k]))
            incident_free(t->changed.items[k]);
    list_fini(&t->changed);
    t->next_to_ask = 0;
}

void incidents_commit(struct incidents *t)
{
    if (!t->resumed_in)
        return;
    if (t->clock.now_ms >= t->deadline_ms)
        take_due_incidents(t);
    witness_commit(t);
    /* An incident ends before the next one of its group begins. */
    for (size_t k = 0; k < t->changed.count; k++)
        if (((struct incident *)t->changed.items[k])->is_replaced)
            commit_incident(t, t->changed.items[k]);
    for (size_t k = 0; k < t->changed.count; k++) {
        struct incident *i = t->changed.items[k];
        if (!i->is_replaced)
            commit_incident(t, i);
        if (i->has_ended && !i->is_replaced && !tracker_object(t, i)) {
            map_remove(t->latest, i->object_id);
            i->is_replaced = true;
        }
    }
    forget_changed(t);
    departures_commit(t);
    ledger_store(t);
    t->transaction++;
}

int64_t incidents_deadline(const struct incidents *t)
{
    return t->resumed_in && t->changed.count > 0 ? t->clock.now_ms
                                                 : MIN(t->deadline_ms, kills_deadline(t));
}

void incidents_set_time(struct incidents *t, int64_t now_ms)
{
    t->clock.now_ms = now_ms;
}

void incidents_set_report(struct incidents *t, int64_t number)
{
    t->report = number;
}

void incidents_review(struct incidents *t)
{
    for (struct map_entry *e = map_first(t->latest); e; e = map_next(t->latest, e))
        if (outcome_is_reached(t, e->value))
            tracker_touch(t, e->value);
}

/* The group may now be offline as requested, although no state has changed. Without memory its next change ends the incident. */
void incidents_end_request(struct incidents *t, uint64_t number)
{
    struct incident *i = request_note_answer(t, number);
    if (outcome_is_reached(t, i))
        list_append_once(&t->changed, i);
}

/* ---- the beginning of a leader's term ---- */

/* Ends an incident at the time when an older release saw its group or node come back. */
static void end_unseen(struct incidents *t, struct incident *i, int64_t offset_ms)
{
    const struct object *o = tracker_object(t, i);
    const int64_t ago_ms = o ? (model_time(t->model) - o->state_ns) / NS_PER_MS : 0;
    outcome_update(t, i);
    if (!incident_is_open(i))
        steps_end_earlier(i, MAX(i->duration_ms - ago_ms, offset_ms));
}

static void resume_incident(struct incidents *t, struct incident *i)
{
    const int64_t now_ns = model_time(t->model), seen_ms = i->duration_ms;
    const int64_t offset_ms = incident_offset(i, &t->clock, now_ns);
    i->began_ms = t->clock.now_ms - offset_ms;
    tracker_set_string(t, &i->clock, t->clock.name);
    i->question = 0;
    i->report = i->setback.report = 0;
    tracker_touch(t, i);
    if (!incident_is_open(i))
        return;
    end_unseen(t, i, seen_ms);
    const int64_t from_ms = MAX(offset_ms - (t->gap_ms > 0 ? t->gap_ms : ELECTION_MS), seen_ms);
    i->unseen_at_ms = i->was_unseen ? i->unseen_at_ms : from_ms;
    i->was_unseen = true;
    if (t->gap_ms == 0)
        return;
    /* Only Pacemaker starts a group while nobody records it. */
    if (i->is_down && !i->is_outage && tracker_is_mirror(t))
        spans_add(&i->spans, SPAN_UNSEEN, from_ms,
                  MIN(from_ms + departures_limit_gap(t), offset_ms));
    steps_add_gap(t, i, from_ms, i->duration_ms);
}

/* A leader may have been gone for a while when the others notice that. */
static int64_t estimate_last_record(const struct incidents *t, int64_t noticed_ns)
{
    return MIN(MAX(t->last_change_ns, noticed_ns - ELECTION_MS * NS_PER_MS), noticed_ns);
}

/* `gap_began_ns` is 0 without a gap. */
static void resume_all_incidents(struct incidents *t, int64_t gap_began_ns, int64_t seen_ms)
{
    const int64_t gap_ns = model_time(t->model) - estimate_last_record(t, gap_began_ns);
    if (!t->resumed_in)
        past_inherit(t);
    departures_resume(t);
    kills_resume(t);
    t->resumed_in = t->transaction;
    t->gap_ms = gap_began_ns > 0 ? MAX(limit_time(gap_ns / NS_PER_MS), 1) : 0;
    if (t->gap_ms > 0) {
        t->unrecorded_ms = t->clock.now_ms - t->gap_ms;
        t->recorded_ms = t->clock.now_ms;
    }
    t->has_seen_gap = seen_ms >= (model_time(t->model) - gap_began_ns) / NS_PER_MS;
    for (struct map_entry *e = map_first(t->latest); e; e = map_next(t->latest, e))
        resume_incident(t, e->value);
    begin_missed_outages(t);
    witness_resume(t);
}

void incidents_resume(struct incidents *t, int64_t recorded_until_ns, int64_t seen_ms)
{
    const int64_t gap_began_ns =
        ledger_add_gap(t, t->resumed_in ? INT64_MAX : recorded_until_ns, MAX(seen_ms, 0));
    const bool was_leaderless = !t->resumed_in && recorded_until_ns > 0;
    t->leaderless_ms =
        was_leaderless ? limit_time((model_time(t->model) - recorded_until_ns) / NS_PER_MS) : 0;
    resume_all_incidents(t, gap_began_ns, seen_ms);
}

void incidents_resume_after_gap(struct incidents *t, int64_t began_ns, const char *text)
{
    ledger_add_known_gap(t, began_ns, text);
    t->last_change_ns = began_ns;
    resume_all_incidents(t, began_ns, 0);
}

void incidents_note_pause(struct incidents *t, const char *node, int64_t began_ns, int64_t ended_ns)
{
    if (!t->resumed_in)
        return;
    t->paused_ms = t->clock.now_ms - limit_time((model_time(t->model) - began_ns) / NS_PER_MS);
    t->unpaused_ms = t->paused_ms + limit_time((ended_ns - began_ns) / NS_PER_MS);
    ledger_add_pause(t, node, began_ns, ended_ns);
    for (struct map_entry *e = map_first(t->latest); e; e = map_next(t->latest, e))
        if (incident_is_open(e->value))
            tracker_touch(t, e->value);
}

void incidents_suspend(struct incidents *t, int64_t recorded_until_ns)
{
    const int64_t now_ns = model_time(t->model);
    departures_suspend(t);
    if (t->resumed_in)
        t->last_change_ns = now_ns;
    ledger_mark_blind(t->ledger, estimate_last_record(t, recorded_until_ns > 0 && !t->resumed_in
                                                             ? MIN(recorded_until_ns, now_ns)
                                                             : t->last_change_ns));
    ledger_store(t);
}

/* A note that this release cannot read stays as it is. */
static int load_incident(struct incidents *t, const char *key, const char *json)
{
    _cleanup_(incident_freep) struct incident *i = NULL;
    int r = incident_decode_note(json, &i);
    if (r == 0) {
        i->note = strdup(key);
        r = i->note ? map_put(t->latest, i->object_id, i) : -ENOMEM;
    }
    if (r == 0)
        i = NULL;
    return r == -ENOMEM ? r : 0;
}

int incidents_create(struct model *m, const struct incident_clock *clock, struct incidents **ret)
{
    const struct map *notes = model_notes(m);
    struct incidents *t = malloc(sizeof(*t));
    if (!t)
        return -ENOMEM;
    *t = (struct incidents){.model = m,
                            .clock = *clock,
                            .transaction = 1,
                            .last_change_ns = model_time(m),
                            .latest = map_create(),
                            .resources = map_create(),
                            .requests = map_create(),
                            .witnesses = map_create(),
                            .kills = map_create(),
                            .earlier_outages = map_create(),
                            .deadline_ms = INT64_MAX};
    int r =
        t->latest && t->resources && t->requests && t->witnesses && t->kills && t->earlier_outages
            ? ledger_create(m, &t->ledger)
            : -ENOMEM;
    for (struct map_entry *e = map_first(notes); e && r == 0; e = map_next(notes, e))
        if (strncmp(e->key, NOTE_INCIDENT, strlen(NOTE_INCIDENT)) == 0)
            r = load_incident(t, e->key, e->value);
    if (r < 0) {
        incidents_destroy(t);
        return r;
    }
    *ret = t;
    return 0;
}

void incidents_destroy(struct incidents *t)
{
    if (!t)
        return;
    forget_changed(t);
    for (struct map_entry *e = t->latest ? map_first(t->latest) : NULL; e;
         e = map_next(t->latest, e))
        incident_free(e->value);
    map_destroy(t->latest);
    operation_forget_all(t);
    past_forget_all(t);
    request_forget_all(t);
    departures_forget(t);
    kills_forget_all(t);
    witness_forget_all(t);
    ledger_destroy(t->ledger);
    free(t->last_explained);
    free(t);
}
