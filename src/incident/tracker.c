/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "base/duration.h"
#include "incident/archive.h"
#include "incident/internal.h"

#define ANSWER_MS 30000 /* the longest wait for a cause */

/* ---- events, rows and notes ---- */

static char *describe_end(const struct incident *i)
{
    char time[DURATION_TEXT_SIZE];
    if (i->has_migrated && i->to)
        return text_format("migrated live to %s in %s: %s", i->to,
                           duration_format(i->until_ms - i->began_ms, time), i->summary);
    const char *how = i->outcome == OUTCOME_SUPERSEDED ? "superseded by a new incident"
                      : i->outcome == OUTCOME_OFFLINE  ? "offline as requested"
                      : i->outcome == OUTCOME_DELETED  ? "deleted"
                      : i->outcome == OUTCOME_PROMOTED ? "promoted"
                                                       : "online";
    return text_format(
        "%s%s%s after %s of downtime: %s", how, i->to ? " on " : "", i->to ? i->to : "",
        duration_format_bounds(i->downtime_ms, i->max_downtime_ms, time), i->summary);
}

static void record_incident_event(struct incidents *t, struct incident *i, enum change_kind kind)
{
    const bool has_ended = kind == CHANGE_INCIDENT_ENDED;
    const struct group *g = model_group(t->model, i->object_id);
    const char *owner = g && g->owner ? g->owner->o.id : "";
    _cleanup_(property_table_fini) struct property_table properties = {0};
    incident_pass(i, ON_EVENT);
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
    if (incident_needs_cause(i))
        return i->local.asked_ms + ANSWER_MS;
    return i->note.phase == PHASE_ANNOUNCED && !incident_is_open(i) ? i->until_ms + QUIET_MS
                                                                    : INT64_MAX;
}

/* Stores the incident's note, or removes it. The note is kept until incident.ended has been sent,
 * and after that for as long as the incident awaits a node's record. */
static void store_note(struct incidents *t, struct incident *i)
{
    _cleanup_(buffer_fini) struct buffer json = {0};
    const char *awaited = witness_awaited_by(i);
    char *key = NULL;
    if (i->id == 0)
        key = tracker_require(t, text_format(NOTE_INCIDENT "of %s", i->object_id));
    else if (i->note.phase != PHASE_ENDED || (awaited && i->is_outage && !i->local.is_replaced))
        key = tracker_require(t, archive_note_key(i->is_outage, i->id));
    else if (witness_ask(t, awaited))
        key = tracker_require(t, i->is_outage
                                     ? text_format(NOTE_UNTOLD "%s", awaited)
                                     : text_format(NOTE_UNTOLD "%s %s", awaited, i->object_id));
    if (i->local.note_key && !is_same_text(key, i->local.note_key))
        model_record_note(t->model, i->local.note_key, NULL);
    free(i->local.note_key);
    i->local.note_key = key;
    if (key) {
        incident_encode_note(i, &json);
        model_record_note(t->model, key, &json);
    }
}

/* Computes the minimum and maximum downtime. The blind periods that affect the incident are copied
 * into its spans, because the next leader does not know them. */
static void update_bounds(const struct incidents *t, struct incident *i)
{
    const struct node *host = tracker_find_node(t, incident_host(i));
    const struct bounds_input in = {
        .blind = t->blind,
        .blind_count = i->local.is_dated ? 0 : t->blind_count,
        .notice_ms = tracker_notice_ms(t),
        .host_outage = host && !i->local.is_dated ? tracker_latest(t, host->o.id) : NULL,
        .needs_proof = tracker_is_mirror(t) && !i->is_outage && i->steps_left_out == 0,
        .is_of_clone = outcome_is_of_clone(t, i),
        .is_from_files = t->latest_ms != 0};
    const struct bounds b = bounds_compute(i, &in);
    i->note.spans = b.spans;
    i->downtime_ms = b.least_ms;
    i->max_downtime_ms = b.most_ms;
    i->has_gap = b.has_gap;
}

/* Returns whether the group has moved, and its steps are complete and show no interruption. Each
 * commit checks this again, because the cause can arrive after the end and add steps. */
static bool shows_only_migration(const struct incident *i)
{
    for (const struct incident_step *s = i->steps; s && s < i->steps + i->step_count; s++)
        if (!s->is_migration && !step_is(s, STEPS(REQUEST) | STEPS(WAIT)))
            return false;
    return i->outcome == OUTCOME_MOVED && steps_last(i, STEPS(START), NULL) &&
           i->downtime_ms == 0 && !i->has_gap && i->steps_left_out == 0 && !i->supersedes &&
           i->cause != CAUSE_RESOURCE_FAILED;
}

/* Updates the incident, sends the events that are due, and stores it. The rows of an open incident
 * are not rewritten at every change, because queries read its note instead. */
static void commit_incident(struct incidents *t, struct incident *i)
{
    outcome_update(t, i);
    if (!incident_is_open(i))
        wait_end(i);
    update_bounds(t, i);
    i->has_migrated &= shows_only_migration(i);
    if (i->is_outage && witness_awaited_by(i) && !tracker_object(t, i))
        free(TAKE_PTR(i->account));
    const bool begins = i->note.phase == PHASE_EXPLAINED;
    const bool may_recur = i->note.is_repeated && !i->local.is_replaced &&
                           incident_has_recovered(i) && t->clock.now_ms < i->until_ms + QUIET_MS;
    if (begins)
        record_incident_event(t, i, CHANGE_INCIDENT_BEGAN);
    if (i->note.phase == PHASE_ANNOUNCED && !incident_is_open(i) && !i->setback.is_pending &&
        !may_recur)
        record_incident_event(t, i, CHANGE_INCIDENT_ENDED);
    const int64_t last_id = t->counters[i->is_outage ? LAST_OUTAGE : LAST_INCIDENT];
    /* A leader of release 1.2.0 or older may have removed the rows of an old incident although it
     * is still open, so a new term writes them again. */
    if (tracker_is_resuming(t) && last_id - i->id >= ARCHIVE_KEEPS)
        i->local.is_row_outdated = true;
    if (i->id > 0 && (begins || !incident_is_open(i) || i->local.is_row_outdated))
        archive_store(t->model, i, last_id);
    i->local.is_row_outdated = false;
    store_note(t, i);
    t->deadline_ms = MIN(t->deadline_ms, incident_deadline(i));
}

static void take_due_incidents(struct incidents *t)
{
    t->deadline_ms = INT64_MAX;
    LATEST_FOREACH (i, t) {
        const int64_t deadline_ms = incident_deadline(i);
        if (deadline_ms > t->clock.now_ms)
            t->deadline_ms = MIN(t->deadline_ms, deadline_ms);
        else
            tracker_touch(t, i);
        /* After the timeout, a pending setback also gets the cause "unknown", instead of a second
         * question to an engine that does not answer. */
        for (bool is_due = deadline_ms <= t->clock.now_ms && i->local.question;
             is_due && incident_needs_cause(i);)
            cause_take(t, i, &(struct cause_fact){.cause = CAUSE_UNKNOWN});
    }
}

static void forget_changed(struct incidents *t)
{
    for (size_t k = 0; k < t->changed.count; k++)
        if (((struct incident *)t->changed.items[k])->local.is_replaced)
            incident_free(t->changed.items[k]);
    list_fini(&t->changed);
    t->next_to_ask = 0;
}

void incidents_commit(struct incidents *t)
{
    if (!t->term.transaction)
        return;
    if (t->clock.now_ms >= t->deadline_ms)
        take_due_incidents(t);
    witness_commit(t);
    /* Replaced incidents are committed first, so that an incident ends before the next one of its
     * group begins. */
    for (size_t k = 0; k < t->changed.count; k++)
        if (((struct incident *)t->changed.items[k])->local.is_replaced)
            commit_incident(t, t->changed.items[k]);
    for (size_t k = 0; k < t->changed.count; k++) {
        struct incident *i = t->changed.items[k];
        if (!i->local.is_replaced)
            commit_incident(t, i);
        if (i->note.phase == PHASE_ENDED && !i->local.is_replaced && !tracker_object(t, i)) {
            map_remove(t->latest, i->object_id);
            known_request_free(map_remove(t->requests, i->object_id));
            i->local.is_replaced = true;
        }
    }
    forget_changed(t);
    shutdowns_commit(t);
    t->counters[RESUMED_NS] = tracker_is_mirror(t) ? t->term.began_ns : 0;
    ledger_store(t);
    t->transaction++;
}

int64_t incidents_deadline(const struct incidents *t)
{
    return t->term.transaction && t->changed.count > 0 ? t->clock.now_ms : t->deadline_ms;
}

void incidents_set_time(struct incidents *t, int64_t now_ms)
{
    t->clock.now_ms = now_ms;
}

void incidents_set_timing(struct incidents *t, const struct cluster_timing *timing)
{
    t->timing = *timing;
}

void incidents_set_blur(struct incidents *t, int64_t earliest_ms, int64_t latest_ms)
{
    t->earliest_ms = earliest_ms;
    t->latest_ms = latest_ms;
}

/* Each report also checks whether an open incident has ended. Another tool can end one without any
 * change of state, by requesting that a group which is down stays offline. Likewise, a clone's
 * doubt ends by a change of another group. */
void incidents_set_report(struct incidents *t, int64_t number)
{
    t->report = tracker_is_resuming(t) ? 0 : number;
    LATEST_FOREACH (i, t)
        if (outcome_is_reached(t, i) ||
            (incident_is_open(i) && i->note.may_serve && !i->note.is_down))
            tracker_touch(t, i);
}

/* ---- the beginning of a leader's term ---- */

static void begin_term(struct incidents *t)
{
    if (!t->term.transaction)
        past_inherit(t);
    const int64_t stored_ns = MAX(t->last_change_ns, t->counters[RESUMED_NS]);
    t->term = (struct recording_term){.transaction = t->transaction,
                                      .began_ns = model_time(t->model),
                                      .stored_ms = stored_ns > 0 ? tracker_time_of(t, stored_ns)
                                                                 : t->clock.now_ms,
                                      .blind_since_ms = t->clock.now_ms};
    t->report = 0;
    shutdowns_note_end_of_record(t);
    unprobed_inherit(t);
    LATEST_FOREACH (i, t) {
        incident_set_clock(i, &t->clock, model_time(t->model));
        wait_end(i); /* the first report says whether it goes on */
        tracker_set_string(t, &i->note.clock, t->clock.name);
        i->local.question = 0;
        i->local.report = i->setback.report = 0;
        tracker_touch(t, i);
        if (i->is_outage && i->id > 0 && incident_is_open(i))
            shutdowns_take_outage(t, i);
    }
}

/* Updates the open incidents after the blind period before this term, and asks the nodes for their
 * records. */
static void resume_incidents(struct incidents *t)
{
    LATEST_FOREACH (i, t) {
        const struct object *o = tracker_object(t, i);
        const int64_t seen_ms = i->until_ms;
        witness_ask(t, witness_awaited_by(i));
        if (!incident_is_open(i))
            continue;
        outcome_update(t, i);
        if (o && !incident_is_open(i)) /* it ended under an older release */
            steps_end_earlier(i, MAX(tracker_time_of(t, o->state_ns), seen_ms));
        if (t->term.gap_ms > 0)
            steps_add_gap(t, i, MAX(t->term.blind_since_ms, seen_ms), i->until_ms);
    }
    MODEL_FOREACH (struct node, n, t, OBJECT_NODE) {
        /* The node may have shut down just as it was about to lead, so that no leader recorded its
         * outage. */
        if (n->o.state == NODE_DOWN && shutdowns_is_departing(t, n->o.name))
            begin_incident(t, &n->o);
        if (t->term.blind_since_ms < t->clock.now_ms)
            witness_ask(t, n->o.name);
    }
}

void incidents_resume(struct incidents *t, int64_t recorded_until_ns, int64_t seen_ms)
{
    const bool has_led = t->term.transaction != 0;
    begin_term(t);
    blind_resume(t, has_led ? INT64_MAX : recorded_until_ns, MAX(seen_ms, 0));
    resume_incidents(t);
}

void incidents_resume_after_gap(struct incidents *t, int64_t began_ns, const char *text)
{
    t->last_change_ns = began_ns;
    begin_term(t);
    blind_add_gap(t, BLIND_BETWEEN_FILES, began_ns, text);
    resume_incidents(t);
}

/* Loads an incident from its note. A note that this release cannot read is skipped, and stays in
 * the model. Returns 0 or -ENOMEM. */
static int load_incident(struct incidents *t, const char *key, const char *json)
{
    _cleanup_(incident_freep) struct incident *i = NULL;
    int r = incident_decode_note(json, &i);
    if (r == 0) {
        i->local.note_key = strdup(key);
        r = i->local.note_key ? map_put(t->latest, i->object_id, i) : -ENOMEM;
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
                            .nodes = map_create(),
                            .departures = json_array(),
                            .deadline_ms = INT64_MAX};
    int r = t->latest && t->resources && t->requests && t->nodes && t->departures ? ledger_load(t)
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

static void free_known_node(void *node)
{
    free(((struct known_node *)node)->killed);
    free(((struct known_node *)node)->failure);
    free(node);
}

static void destroy_with_values(struct map *m, void (*free_value)(void *value))
{
    for (struct map_entry *e = m ? map_first(m) : NULL; e; e = map_next(m, e))
        free_value(e->value);
    map_destroy(m);
}

void incidents_destroy(struct incidents *t)
{
    if (!t)
        return;
    forget_changed(t);
    if (t->latest)
        LATEST_FOREACH (i, t)
            incident_free(i);
    map_destroy(t->latest);
    destroy_with_values(t->resources, past_free);
    destroy_with_values(t->nodes, free_known_node);
    destroy_with_values(t->requests, known_request_free);
    json_decref(t->departures);
    free(t->operations);
    free(t);
}
