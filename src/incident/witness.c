/* SPDX-License-Identifier: MIT */
#include <ctype.h>
#include <errno.h>
#include <inttypes.h>

#include "incident/account.h"
#include "incident/archive.h"
#include "incident/internal.h"

/* Asks nodes for their own records, and uses them to explain outages, timeouts, and incidents that
 * were found after a gap. Once a node has sent a record, it has a note in the model, which it
 * watches:
 *
 *   "witness NAME"  {"run": the run of its service that last sent a record,
 *                   "skew_ms": how far its clock was behind,
 *                   "wanted": true if the leader asks for the record}
 *
 * An incident that has ended but still awaits a record is kept in one of the following notes.
 * Records are not replicated, so the next leader asks for them again.
 *
 *   "untold NAME"           the node's outage before its latest one
 *   "untold NAME GROUP_ID"  the group's last incident that the loss of this node has caused */

#define NOTE_WITNESS "witness "
#define SAME_SKEW_MS 500
#define TIMEOUT_LEAD_MS 2000 /* minimum duration assumed for a timeout, whose step may lack one */

/* Returns the offset that converts the incident's times to the wall clock, which records use. */
static int64_t wall_shift_ms(const struct incident *i)
{
    return i->began_ns / NS_PER_MS - i->began_ms;
}

/* ---- asking ---- */

bool incidents_want_record(const struct model *m, const char *node, int64_t run)
{
    _cleanup_free_ char *key = text_format(NOTE_WITNESS "%s", node);
    json_auto_t *note = NULL;
    return key && model_parse_note(m, key, &note) == 0 &&
           (json_integer_value(json_object_get(note, "run")) != run ||
            json_is_true(json_object_get(note, "wanted")));
}

bool witness_ask(struct incidents *t, const char *node)
{
    json_auto_t *note = node ? ledger_read(t, NOTE_WITNESS, node) : NULL;
    if (!json_is_object(note))
        return false;
    tracker_check(t, json_object_set_new(note, "wanted", json_true()));
    ledger_write(t, NOTE_WITNESS, node, json_incref(note));
    return true;
}

const char *witness_awaited_by(const struct incident *i)
{
    return is_same_text(i->account, ACCOUNT_AWAITED) ? i->name
           : i->downtime_ms > 0                      ? i->note.silent_node
                                                     : NULL;
}

/* Removes the notes that wait for this node, and adds their incidents to the changed ones. */
static void take_untold(struct incidents *t, const char *node)
{
    const struct map *notes = model_notes(t->model);
    for (struct map_entry *e = map_first(notes), *next; e; e = next) {
        _cleanup_(incident_freep) struct incident *i = NULL;
        next = map_next(notes, e);
        if (strncmp(e->key, NOTE_UNTOLD, strlen(NOTE_UNTOLD)) == 0 &&
            incident_decode_note(e->value, &i) == -ENOMEM)
            model_fail(t->model);
        if (!i || !is_same_text(i->is_outage ? i->name : i->note.silent_node, node))
            continue;
        const struct incident *latest = tracker_latest(t, i->object_id);
        ledger_write(t, e->key, "", json_null());
        i->local.is_replaced = i->local.is_dated = true;
        if (i->is_outage) /* release 1.1.0 leaves this out */
            tracker_set_string(t, &i->account, ACCOUNT_AWAITED);
        if (latest && latest->id == i->id)
            continue;
        if (list_append(&t->changed, i) < 0)
            model_fail(t->model);
        else
            i = NULL;
    }
}

void witness_forget(struct incidents *t, const char *node)
{
    ledger_write(t, NOTE_WITNESS, node, json_null());
    take_untold(t, node);
}

/* Stores the node's clock skew, and returns whether it is confirmed. A record that was delayed in
 * transit looks like one from a slow clock, so a skew counts only if a second record shows it
 * too. */
static bool confirm_skew(struct incidents *t, const char *node, const json_t *before, int64_t run,
                         int64_t skew_ms)
{
    const int64_t last_ms = json_integer_value(json_object_get(before, "skew_ms"));
    const bool is_confirmed =
        skew_ms == 0 || (last_ms > skew_ms - SAME_SKEW_MS && last_ms < skew_ms + SAME_SKEW_MS);
    ledger_write(t, NOTE_WITNESS, node,
                 json_pack("{s:I, s:I, s:b}", "run", (json_int_t)run, "skew_ms",
                           (json_int_t)skew_ms, "wanted", !is_confirmed));
    return is_confirmed;
}

void incidents_take_record(struct incidents *t, const char *node, const struct node_record *record)
{
    const struct node *n = model_node(t->model, node);
    struct known_node *k = n ? tracker_node(t, n->o.id) : NULL;
    int64_t skew_ms = model_time(t->model) / NS_PER_MS - record->alive_ms;
    skew_ms = llabs(skew_ms) < SKEW_MS ? 0 : skew_ms;
    json_auto_t *before = n ? ledger_read(t, NOTE_WITNESS, n->o.name) : NULL;
    /* A record that arrives before the term has begun can be dropped, because the node keeps
     * sending it. */
    if (!k || !t->term.transaction ||
        (tracker_is_mirror(t) && !confirm_skew(t, n->o.name, before, record->run, skew_ms)))
        return;
    k->record = *record;
    k->record_in = t->transaction;
    k->is_new_run = json_integer_value(json_object_get(before, "run")) != record->run;
    node_record_shift(&k->record, skew_ms);
}

/* ---- lost nodes ---- */

/* Corrects the assumption that the group was down from the moment its node fell silent. If the
 * record shows that the node was only cut off, the group may have served until the node was
 * fenced. */
static void revise_silence(struct incidents *t, struct incident *i, const struct node_record *r)
{
    const int64_t silent_ms = i->began_ns / NS_PER_MS;
    /* After a quick reboot, the node's stop may precede `began_ns`, so the search covers the whole
     * maximum downtime. */
    const int64_t earliest_ms = MIN(incident_end_ns(i) / NS_PER_MS - i->max_downtime_ms, silent_ms);
    const struct node_fact *end = r->facts;
    while (end < r->facts + r->count &&
           !((end->kind == FACT_STOPPED || end->kind == FACT_NO_RECORD) &&
             end->until_ms > earliest_ms))
        end++;
    const bool still_runs = end == r->facts + r->count;
    if (still_runs || (end->kind == FACT_STOPPED && end->from_ms > silent_ms + SKEW_MS)) {
        spans_add(&i->note.spans, SPAN_UNSEEN, i->began_ms,
                  (still_runs ? r->alive_ms : account_stopped_by_ms(end)) - wall_shift_ms(i));
        i->is_estimated = still_runs && incident_is_open(i);
    }
    if (!still_runs || !incident_is_open(i))
        free(TAKE_PTR(i->note.silent_node));
    tracker_touch(t, i);
}

static struct seen_outage see_outage(const struct incidents *t, const struct incident *i)
{
    const struct incident_step *notice = steps_last(i, STEPS(NOTICE), NULL);
    struct seen_outage o = {.timing = t->timing, .began_ms = i->began_ns / NS_PER_MS};
    o.silence_ms = notice ? MAX(step_end_ms(notice) - i->began_ms, 0) : 0;
    o.gap_ms = o.silence_ms > 0 ? 0 : i->note.gap_ms;
    for (size_t k = i->step_count; k > 0; k--) {
        const struct incident_step *s = &i->steps[k - 1];
        o.was_fenced_first |= s->kind == STEP_FENCE && s->at_ms < i->began_ms + o.silence_ms / 2;
        /* The gap step marks the end of the gap. The incident's beginning does not, because the
         * cause may have backdated it. */
        if (s->kind == STEP_GAP && o.gap_ms > 0)
            o.began_ms = s->at_ms + wall_shift_ms(i);
    }
    return o;
}

/* Replaces the outage's record steps with the facts that held between just before the outage and
 * the node's next boot. A fact that began before the outage keeps its time, so that its step shows
 * how old it is. */
static void replace_record_steps(struct incidents *t, struct incident *i,
                                 const struct node_record *r, const struct seen_outage *o)
{
    const int64_t shift_ms = wall_shift_ms(i);
    const int64_t end_ms = (incident_is_open(i) ? t->clock.now_ms : i->until_ms) + shift_ms;
    struct incident_step step = {.kind = STEP_RECORD, .node = i->name};
    char text[2 * ACCOUNT_TEXT_SIZE];
    for (size_t k = i->step_count; k > 0; k--)
        if (i->steps[k - 1].kind == STEP_RECORD)
            steps_remove(i, k - 1);
    for (const struct node_fact *f = r->facts; f < r->facts + r->count; f++) {
        const bool is_stop = f->kind == FACT_STOPPED;
        const bool is_last = is_stop || f->kind == FACT_NO_RECORD;
        if (f->until_ms < (is_last ? o->began_ms - o->gap_ms : account_earliest_ms(o)) ||
            f->from_ms > end_ms || f->from_ms < o->began_ms - LONGEST_AGO_MS)
            continue;
        step.at_ms = f->from_ms - shift_ms;
        step.duration_ms = is_stop ? 0 : MIN(f->until_ms, end_ms) - f->from_ms;
        steps_add(t, i, step, "%s", account_format_fact(f, i->name, text));
        step.at_ms = f->until_ms - shift_ms;
        if (is_stop && f->until_ms <= end_ms)
            steps_add(t, i, step, "%s had booted again (recorded by %s)", i->name, i->name);
        if (is_last)
            break;
    }
}

/* Returns whether a node's record may overrule the incident's cause. This includes a planned
 * shutdown that extends into a gap, because no leader saw whether it completed. */
static bool lacks_sure_cause(const struct incidents *t, const struct incident *i)
{
    return i->cause == CAUSE_UNKNOWN ||
           (i->cause == CAUSE_STANDBY && i->is_planned && i->note.gap_ms > 0) ||
           (!i->local.is_replaced && blind_find_confusion(t, i, i->cause));
}

/* Takes ownership of the malloc'ed summary. */
static void replace_cause(struct incidents *t, struct incident *i, enum incident_cause cause,
                          char *summary)
{
    i->cause = cause;
    i->is_planned = cause == CAUSE_STANDBY;
    i->local.is_row_outdated = true;
    tracker_set_string(t, &i->summary, tracker_require(t, summary));
    tracker_touch(t, i);
    free(summary);
    if (i->is_outage)
        shutdowns_take_outage(t, i);
}

/* Names a paused leader as the cause of the groups' incidents that belong to this outage. The
 * leader saw the node leave when it woke up, but the node's record shows no fault. The node that
 * was really lost is therefore the leader. */
static void blame_paused_leader(struct incidents *t, const struct incident *outage)
{
    _cleanup_free_ char *leader = blind_name_woken_node(t, outage);
    if (!leader || is_same_text(leader, outage->name) || !outage->note.key)
        return;
    LATEST_FOREACH (i, t) {
        if (i->is_outage || i->cause != CAUSE_UNKNOWN ||
            !is_same_text(i->note.key, outage->note.key))
            continue;
        replace_cause(t, i, CAUSE_NODE_LOST,
                      text_format("%s was paused, and lost track of %s", leader, outage->name));
    }
}

/* Adds the reason and the steps that the node's record gives for its outage. A node that kept
 * running can send more facts after it has been fenced. They update the steps, but the first reason
 * is kept. */
static void add_account(struct incidents *t, struct incident *i, const struct node_record *r,
                        const struct seen_outage *o)
{
    const bool has_reason = i->account && !is_same_text(i->account, ACCOUNT_AWAITED) &&
                            !is_same_text(i->account, ACCOUNT_NONE) &&
                            !is_same_text(i->account, ACCOUNT_MISSING);
    /* A loss of quorum can be the effect of the outage. */
    const bool is_unexplained =
        (lacks_sure_cause(t, i) || i->cause == CAUSE_QUORUM_LOST) && o->gap_ms > 0;
    struct account a;
    account_derive(r, o, &a);
    if (!has_reason || a.fact)
        replace_record_steps(t, i, r, o);
    /* This is stored with the outage, because the next leader does not receive the record again. */
    const struct node_fact *end = account_find_end(r, o);
    if (o->gap_ms > 0 && end && end->kind == FACT_STOPPED)
        i->note.has_stopped_in_gap = true;
    i->local.is_row_outdated = true;
    tracker_touch(t, i);
    if (has_reason)
        return;
    /* Any other cause, such as a fencing, already explains the outage. */
    const bool needs_reason =
        i->cause == CAUSE_NODE_LOST || i->cause == CAUSE_UNKNOWN || is_unexplained;
    tracker_set_string(t, &i->account, needs_reason || !a.fact ? a.name : ACCOUNT_NONE);
    /* An outage that was found after a gap is backdated to the time at which its node stopped. */
    if (a.fact && a.fact->kind == FACT_STOPPED && is_unexplained) {
        i->note.began_down = false; /* it may have been back in between */
        steps_begin_earlier(i, account_stopped_by_ms(a.fact) - wall_shift_ms(i));
    }
    if (a.fact && is_unexplained)
        replace_cause(t, i, CAUSE_NODE_LOST, text_format("%s was lost: %s", i->name, a.text));
    else if (a.fact && needs_reason && i->summary)
        replace_cause(t, i, i->cause, text_format("%s: %s", i->summary, a.text));
    else if (i->cause == CAUSE_UNKNOWN && is_same_text(a.name, ACCOUNT_NONE))
        blame_paused_leader(t, i);
}

/* ---- blind periods ---- */

/* Returns the fact that shows that the node stopped without a shutdown during the gap, or NULL. */
static const struct node_fact *find_stop_in_gap(const struct incidents *t, const struct node *n,
                                                int64_t ended_ns, int64_t gap_ms)
{
    const struct known_node *k = gap_ms > 0 ? map_get(t->nodes, n->o.id) : NULL;
    const struct seen_outage o = {t->timing, .began_ms = ended_ns / NS_PER_MS, .gap_ms = gap_ms};
    const struct node_fact *end = k ? account_find_end(&k->record, &o) : NULL;
    return end && end->kind == FACT_STOPPED ? end : NULL;
}

static int64_t time_of_fact(const struct incidents *t, int64_t wall_ms)
{
    return tracker_time_of(t, MIN(MAX(wall_ms, 0), LATEST_NS / NS_PER_MS) * NS_PER_MS);
}

/* Explains and dates an outage by its node's shutdown in the gap. Returns false if there was
 * none. */
static bool take_shutdown(struct incidents *t, struct incident *i, const struct node_record *r,
                          const struct seen_outage *o)
{
    const struct node_fact *end = account_find_end(r, o);
    if (!end || end->kind != FACT_SHUTDOWN || !(i->is_planned || lacks_sure_cause(t, i)))
        return false;
    i->note.began_down = false; /* it may have been back in between */
    steps_begin_earlier(i, end->from_ms - wall_shift_ms(i));
    i->local.is_row_outdated = true;
    tracker_touch(t, i);
    free(TAKE_PTR(i->account));
    if (!i->is_planned)
        replace_cause(t, i, CAUSE_STANDBY, text_format("%s was shut down", i->name));
    return true;
}

/* Returns the earliest time at which the node can have been down without a leader seeing it. This
 * can be in a gap before the previous term, because that term may have ended before the node's
 * record arrived. */
static int64_t find_unseen_since(struct incidents *t, const struct node *n,
                                 const struct known_node *k)
{
    const int64_t own_ms = incidents_blind_since_ms(t);
    json_auto_t *gaps = ledger_read(t, NOTE_GAPS, "");
    if (!k->is_new_run || json_array_size(gaps) == 0)
        return own_ms;
    const struct archive_gap last = archive_read_gap(gaps, json_array_size(gaps) - 1);
    const bool is_recent = tracker_time_of(t, last.ended_ns) > own_ms - SETTLE_MS;
    return is_recent && n->o.state_ns < last.began_ns
               ? MIN(tracker_time_of(t, last.began_ns), own_ms)
               : own_ms;
}

/* Adds an outage that only the node's record shows: the node went down while no leader was
 * recording, and was back before this term. */
static void add_missed_outage(struct incidents *t, const struct node *n, const struct known_node *k)
{
    const struct node_record *r = &k->record;
    const int64_t resumed_ms = tracker_time_of(t, t->term.began_ns);
    const struct seen_outage o = {t->timing, .began_ms = t->term.began_ns / NS_PER_MS,
                                  .gap_ms = resumed_ms - find_unseen_since(t, n, k)};
    const struct node_fact *end = o.gap_ms >= REPORT_MS ? account_find_end(r, &o) : NULL;
    const struct incident *last = tracker_latest(t, n->o.id);
    if (!end || (last && last->id == 0) ||
        incident_lasts_beyond(last, time_of_fact(t, end->from_ms)))
        return;
    struct incident *i = begin_incident(t, &n->o);
    if (!i)
        return;
    outcome_date_outage(t, i, MIN(time_of_fact(t, account_stopped_by_ms(end)), resumed_ms),
                        resumed_ms);
    cause_take(
        t, i,
        &(struct cause_fact){.unnoticed_ms = MAX(i->began_ms - time_of_fact(t, end->from_ms), 0)});
    steps_add_first_gap(t, i);
    /* The node may have joined at any time after its boot. */
    spans_add(&i->note.spans, SPAN_UNSEEN, time_of_fact(t, end->until_ms), i->until_ms);
    if (!take_shutdown(t, i, r, &o))
        add_account(t, i, r, &o);
}

/* Adds the node's pauses as gaps. A pause that Corosync tolerated changes no state, but it affects
 * clients. It may have begun a second earlier than the record says. Pauses before the node's last
 * change of state are skipped, because the service also stalls while its node joins. */
static void add_missed_pauses(struct incidents *t, const struct node *n,
                              const struct node_record *r)
{
    for (const struct node_fact *f = r->facts; f < r->facts + r->count; f++) {
        const int64_t from_ms = f->from_ms - REPORT_MS;
        if (f->kind == FACT_PAUSED && f->until_ms - from_ms >= SHORTEST_PAUSE_MS &&
            from_ms > MAX(n->o.state_ns / NS_PER_MS, 0) && f->until_ms <= r->alive_ms &&
            !incident_lasts_beyond(tracker_latest(t, n->o.id), time_of_fact(t, f->from_ms)))
            blind_add_pause(t, n->o.name, from_ms * NS_PER_MS, f->until_ms * NS_PER_MS);
    }
}

static void blame_stopped_node(struct incidents *t, struct incident *i, const struct node *n)
{
    replace_cause(t, i, CAUSE_NODE_LOST,
                  text_format("%s stopped running without a shutdown", n->o.name));
    free(TAKE_PTR(i->note.resource_id));
    free(TAKE_PTR(i->advice));
    free(i->note.key);
    i->note.key = tracker_require(t, text_format("power loss before %" PRId64, i->began_ms));
    cause_link_by_key(t, i);
}

/* Backdates an incident that was found after a gap to the time at which its node stopped. The
 * minimum downtime does not grow, because the group may have run elsewhere in between. */
static void date_by_stop(struct incidents *t, struct incident *i, const struct node_fact *stop)
{
    const int64_t found_ms = i->began_ms;
    const bool began_down = i->note.began_down;
    i->note.began_down = false;
    steps_begin_earlier(i, account_stopped_by_ms(stop) - wall_shift_ms(i));
    i->note.began_down = began_down;
    if (i->began_ms == found_ms)
        return;
    i->note.gap_ms = MAX(i->note.gap_ms - (found_ms - i->began_ms), 1);
    i->local.is_beginning_unseen = false;
    i->local.is_row_outdated = true;
    spans_add(&i->note.spans, SPAN_DOUBT, i->began_ms, found_ms);
    for (size_t k = i->step_count; k > 0; k--)
        if (i->steps[k - 1].kind == STEP_GAP && i->steps[k - 1].duration_ms == 0)
            steps_remove(i, k - 1); /* this step says that the beginning is unknown */
    steps_add_gap(t, i, i->began_ms, found_ms);
}

/* An incident without a host belongs to a clone whose instances Pacemaker has all forgotten. The
 * stop of any node can explain it. */
void witness_explain_gap_incident(struct incidents *t, struct incident *i)
{
    const char *host = incident_host(i);
    const struct known_node *own =
        i->is_outage && i->id > 0 ? map_get(t->nodes, i->object_id) : NULL;
    if (own) {
        const struct seen_outage o = see_outage(t, i);
        if (!take_shutdown(t, i, &own->record, &o) && i->is_planned && lacks_sure_cause(t, i) &&
            account_find_end(&own->record, &o))
            add_account(t, i, &own->record, &o);
    }
    if (i->id == 0 || i->is_outage)
        return;
    const bool needs_cause = host ? lacks_sure_cause(t, i) : i->cause == CAUSE_UNKNOWN;
    const bool needs_date = host && i->cause == CAUSE_NODE_LOST && i->local.is_beginning_unseen;
    if (!needs_cause && !needs_date)
        return;
    MODEL_FOREACH (struct node, n, t, OBJECT_NODE) {
        const struct node_fact *stop = find_stop_in_gap(t, n, i->began_ns, i->note.gap_ms);
        if (!stop || (host && strcmp(host, n->o.name) != 0))
            continue;
        if (needs_cause)
            blame_stopped_node(t, i, n);
        date_by_stop(t, i, stop);
        return;
    }
}

/* Marks the last gap as a power loss if the records allow that all nodes stopped at the same
 * moment. Remote nodes keep no record and are skipped; they are recognized by an id that is not a
 * number. */
static void explain_last_gap(struct incidents *t)
{
    int64_t after_ms = INT64_MAX, by_ms = INT64_MIN, last_sign_ms = INT64_MIN, due_ms = INT64_MAX;
    int64_t quiet_ms = INT64_MAX;
    char stopped[ACCOUNT_TEXT_SIZE];
    MODEL_FOREACH (struct node, n, t, OBJECT_NODE) {
        const struct node_fact *f = find_stop_in_gap(t, n, t->term.began_ns, t->term.gap_ms);
        if (!f && isdigit((unsigned char)*n->o.id))
            return;
        if (!f)
            continue;
        const struct known_node *k = map_get(t->nodes, n->o.id);
        for (const struct node_fact *e = k->record.facts; e <= f; e++)
            if (time_of_fact(t, e->until_ms) >= t->term.blind_since_ms - SETTLE_MS)
                quiet_ms = MIN(quiet_ms, e->from_ms);
        after_ms = MIN(after_ms, f->from_ms);
        last_sign_ms = MAX(last_sign_ms, f->from_ms);
        by_ms = MAX(by_ms, account_stopped_by_ms(f));
        due_ms = MIN(due_ms, account_stopped_by_ms(f));
    }
    if (by_ms > INT64_MIN && last_sign_ms <= due_ms)
        blind_name_power_loss(t, account_format_stop(after_ms, by_ms, stopped),
                              MAX(MIN(quiet_ms, after_ms), 0) * NS_PER_MS);
}

/* ---- timeouts ---- */

/* Adds steps for the pauses and the memory or I/O pressure that the node recorded during its last
 * operation that timed out. They are placed at the end of that operation. The embedded engine sends
 * a record only with a timeout, so any failure that has just ended counts as one there. */
static void add_timeout_facts(struct incidents *t, struct incident *i, const char *node,
                              const struct node_record *r)
{
    const struct incident_step *last = NULL, *told = steps_last(i, STEPS(RECORD), node);
    char text[2 * ACCOUNT_TEXT_SIZE];
    for (const struct incident_step *s = i->steps; s && s < i->steps + i->step_count; s++)
        if (s->kind == STEP_FAIL &&
            (tracker_is_mirror(t) ? s->has_timed_out && is_same_text(s->node, node)
                                  : step_end_ms(s) == t->clock.now_ms))
            last = s;
    if (!last || (told && told->at_ms == step_end_ms(last)))
        return;
    const struct incident_step step = {
        .kind = STEP_RECORD, .at_ms = step_end_ms(last), .node = (char *)node};
    const int64_t until_ms = step.at_ms + wall_shift_ms(i);
    const int64_t from_ms =
        until_ms - MAX(MAX(last->duration_ms, i->local.timeout_ms), TIMEOUT_LEAD_MS);
    for (const struct node_fact *f = r->facts; f < r->facts + r->count; f++)
        if ((f->kind == FACT_PAUSED || f->kind == FACT_PRESSURE) && f->until_ms >= from_ms &&
            f->from_ms <= until_ms + SAME_SKEW_MS)
            steps_add(t, i, step, "at that time %s", account_format_fact(f, node, text));
}

/* ---- transactions ---- */

static void apply_record(struct incidents *t, struct incident *i, const char *node,
                         const struct node_record *r)
{
    if (is_same_text(i->note.silent_node, node))
        revise_silence(t, i, r);
    /* An open outage takes the record even if it awaits none, because the node may have been added
     * or upgraded during the outage. */
    if (i->is_outage && i->id > 0 && !i->is_planned && is_same_text(i->name, node) &&
        (incident_is_open(i) || witness_awaited_by(i))) {
        const struct seen_outage o = see_outage(t, i);
        add_account(t, i, r, &o);
    }
    add_timeout_facts(t, i, node, r);
}

void witness_commit(struct incidents *t)
{
    MODEL_FOREACH (struct node, n, t, OBJECT_NODE) {
        const struct known_node *known = map_get(t->nodes, n->o.id);
        if (!known || known->record_in != t->transaction)
            continue;
        LATEST_FOREACH (i, t) {
            witness_explain_gap_incident(t, i);
            apply_record(t, i, n->o.name, &known->record);
        }
        if (!tracker_is_mirror(t))
            continue;
        size_t k = t->changed.count;
        for (take_untold(t, n->o.name); k < t->changed.count; k++)
            apply_record(t, t->changed.items[k], n->o.name, &known->record);
        add_missed_outage(t, n, known);
        add_missed_pauses(t, n, &known->record);
        explain_last_gap(t);
    }
}
