/* SPDX-License-Identifier: MIT */
#include "incident/archive.h"
#include "incident/internal.h"

/* Keeps the list of blind periods, in which the leader did not follow the cluster. Those that count
 * as gaps are also stored in NOTE_GAPS, and shown to users. */

/* This note exists while a new leader waits for Pacemaker to start. It holds [SUSPENDED_NS,
 * recorded_until_ns]. */
#define NOTE_START "pacemaker starts"
#define LONG_ELECTION_MS 40000

void blind_add(struct incidents *t, struct blind_period p)
{
    /* The oldest period can be dropped, because the incidents that it affects have copied it into
     * their spans. */
    if (t->blind_count == ARRAY_SIZE(t->blind))
        memmove(t->blind, t->blind + 1, --t->blind_count * sizeof(p));
    t->blind[t->blind_count++] = p;
    LATEST_FOREACH (i, t)
        if (incident_lasts_beyond(i, p.from_ms))
            tracker_touch(t, i);
}

/* Returns the earliest time at which the recording can have ended. The other nodes notice the loss
 * of a leader only after a delay. */
static int64_t estimate_last_record(const struct incidents *t, int64_t noticed_ns)
{
    return MIN(MAX(t->last_change_ns, noticed_ns - tracker_notice_ms(t) * NS_PER_MS), noticed_ns);
}

static void list_gap(struct incidents *t, enum blind_reason reason, int64_t began_ns,
                     const char *text)
{
    ledger_append(t, NOTE_GAPS,
                  json_pack("[I, I, s, s]", (json_int_t)began_ns, (json_int_t)model_time(t->model),
                            text, blind_reason_name(reason)));
}

void blind_add_gap(struct incidents *t, enum blind_reason reason, int64_t began_ns,
                   const char *text)
{
    const int64_t now_ms = t->clock.now_ms;
    const int64_t from_ms = MIN(tracker_time_of(t, estimate_last_record(t, began_ns)), now_ms - 1);
    /* The embedded engine starts nothing while it does not run. */
    const bool may_start = tracker_is_mirror(t) || reason == BLIND_OLD_RELEASE;
    const int64_t starts_ms = may_start ? shutdowns_limit_starts(t, now_ms - from_ms) : 0;
    t->term.gap_ms = now_ms - from_ms;
    t->term.blind_since_ms = from_ms;
    blind_add(t, (struct blind_period){reason, from_ms, now_ms, from_ms + starts_ms});
    list_gap(t, reason, began_ns, text);
}

/* Returns whether a group has changed its state or node while no tracker ran. */
static bool has_unseen_states(const struct incidents *t)
{
    MODEL_FOREACH (struct group, g, t, OBJECT_GROUP)
        if (g->o.state_sequence > 0 && MAX(g->o.state_ns, g->moved_ns) > t->counters[SEEN_NS])
            return true;
    return false;
}

/* Returns how long an election can take. If a node was away recently, this includes its fencing,
 * because in a cluster of two the survivor may lead only after the other node has been fenced. */
static int64_t find_longest_election_ms(const struct incidents *t, int64_t blind_ms)
{
    MODEL_FOREACH (struct node, n, t, OBJECT_NODE) {
        const struct known_node *k = map_get(t->nodes, n->o.id);
        if (k && k->away_ago_ms < blind_ms &&
            (n->o.state != NODE_DOWN || incident_is_open(tracker_latest(t, n->o.id))))
            return tracker_notice_ms(t) + t->timing.reaction_ms + t->timing.fencing_ms;
    }
    return tracker_notice_ms(t);
}

void blind_resume(struct incidents *t, int64_t recorded_until_ns, int64_t seen_ms)
{
    int64_t began_ns = recorded_until_ns > 0 ? recorded_until_ns : t->last_change_ns;
    const int64_t now_ms = t->clock.now_ms, suspended_ns = t->counters[SUSPENDED_NS];
    json_auto_t *start = ledger_read(t, NOTE_START, "");
    const bool was_starting = start && json_integer_value(json_array_get(start, 0)) == suspended_ns;
    if (start)
        ledger_write(t, NOTE_START, "", json_null());
    if (was_starting) {
        began_ns = suspended_ns;
        recorded_until_ns = json_integer_value(json_array_get(start, 1));
    }
    enum blind_reason reason = recorded_until_ns > 0 ? BLIND_NO_MAJORITY : BLIND_NO_SERVICE;
    const char *text = recorded_until_ns > 0 ? "no majority of the nodes was connected"
                       : tracker_is_mirror(t)
                           ? "for some or all of this time, no majority of the nodes ran clusportd"
                           : "for some or all of this time, clusportd did not run";
    t->counters[SUSPENDED_NS] = 0;
    if (suspended_ns > 0 && suspended_ns < began_ns &&
        now_ms - tracker_time_of(t, suspended_ns) > seen_ms) {
        began_ns = suspended_ns;
        reason = BLIND_NO_PACEMAKER;
        text = "the leading node had no connection to Pacemaker";
    }
    const int64_t from_ms = began_ns > 0 ? tracker_time_of(t, began_ns) : now_ms;
    /* An election is not a gap, because the engine reports afterwards what it saw meanwhile. That
     * holds only if the engine was watching for the whole time, and for no longer than an election
     * can take. */
    const bool is_election =
        now_ms - from_ms <= MIN(seen_ms, find_longest_election_ms(t, now_ms - from_ms));
    if (has_unseen_states(t)) {
        blind_add_gap(t, BLIND_OLD_RELEASE, t->counters[SEEN_NS],
                      "a release that records no incidents was in charge");
        t->counters[SEEN_NS] = MAX(t->counters[SEEN_NS], model_time(t->model));
    } else if (!is_election && now_ms - from_ms >= REPORT_MS) {
        blind_add_gap(t, reason, began_ns, text);
    } else if (reason == BLIND_NO_MAJORITY) {
        t->term.blind_since_ms = from_ms;
        blind_add(t, (struct blind_period){BLIND_ELECTION, from_ms, now_ms, from_ms});
        /* A long election is shown to users as a gap, because programs received no events during
         * it. It does not widen the bounds of incidents, because the engine remembers what
         * happened. */
        if (now_ms - from_ms >= LONG_ELECTION_MS)
            list_gap(t, BLIND_ELECTION, began_ns, "ClusPort had no leader");
    }
}

int64_t incidents_blind_since_ms(const struct incidents *t)
{
    return MIN(t->term.blind_since_ms, t->term.stored_ms);
}

void incidents_note_quiet_time(struct incidents *t, int64_t until_ns)
{
    /* The gap begins a little before `until_ns`, because the engine may have missed a failure in
     * its last moments. The margin also keeps the gap from being so short that it is dropped. */
    t->last_change_ns = MAX(t->last_change_ns, until_ns - tracker_notice_ms(t) * NS_PER_MS);
}

void incidents_suspend(struct incidents *t, int64_t recorded_until_ns)
{
    if (t->term.transaction)
        t->last_change_ns = model_time(t->model);
    const int64_t noticed_ns =
        recorded_until_ns > 0 && !t->term.transaction ? recorded_until_ns : t->last_change_ns;
    if (!t->counters[SUSPENDED_NS])
        t->counters[SUSPENDED_NS] = estimate_last_record(t, MIN(noticed_ns, model_time(t->model)));
    shutdowns_note_end_of_record(t);
    ledger_store(t);
}

void incidents_await_start(struct incidents *t, int64_t recorded_until_ns)
{
    const bool continues_gap =
        !t->counters[SUSPENDED_NS] && !t->term.transaction && recorded_until_ns != INT64_MAX;
    incidents_suspend(t, recorded_until_ns);
    if (continues_gap)
        ledger_write(t, NOTE_START, "",
                     json_pack("[I, I]", (json_int_t)t->counters[SUSPENDED_NS],
                               (json_int_t)recorded_until_ns));
}

static void shorten_gap(struct incidents *t, int64_t from_ms)
{
    t->blind[0].from_ms = MAX(t->blind[0].from_ms, from_ms); /* the gap is the first period */
    LATEST_FOREACH (i, t)
        if (i->local.transaction >= t->term.transaction) {
            spans_keep_within(&i->note.spans, MIN(from_ms, i->began_ms), INT64_MAX);
            tracker_touch(t, i);
        }
}

void blind_name_power_loss(struct incidents *t, const char *stopped, int64_t quiet_ns)
{
    json_auto_t *gaps = ledger_read(t, NOTE_GAPS, "");
    for (size_t k = 0; k < json_array_size(gaps); k++) {
        const struct archive_gap gap = archive_read_gap(gaps, k);
        if (gap.ended_ns != t->term.began_ns || gap.node)
            continue;
        /* A gap in which no service ran is dated from the last change, which can be days before the
         * power loss. */
        const bool is_shorter = is_same_text(gap.reason, blind_reason_name(BLIND_NO_SERVICE)) &&
                                quiet_ns > gap.began_ns;
        if (is_shorter)
            shorten_gap(t, tracker_time_of(t, quiet_ns));
        json_t *named = json_pack(
            "[I, I, s+, s]", (json_int_t)(is_shorter ? quiet_ns : gap.began_ns),
            (json_int_t)gap.ended_ns, "all nodes ", stopped, blind_reason_name(BLIND_POWER_LOSS));
        tracker_check(t, json_array_set_new(gaps, k, named));
        model_record_json_note(t->model, NOTE_GAPS, gaps);
    }
}

/* Adds the pause to the gaps that users see. Returns false if it is already listed, perhaps with
 * slightly different times, or if it lies within a gap of the whole cluster. */
static bool tell_pause(struct incidents *t, const char *node, int64_t began_ns, int64_t ended_ns)
{
    const int64_t middle_ns = began_ns / 2 + ended_ns / 2;
    json_auto_t *gaps = ledger_read(t, NOTE_GAPS, "");
    for (size_t k = 0; k < json_array_size(gaps); k++) {
        const struct archive_gap gap = archive_read_gap(gaps, k);
        if (gap.ended_ns > middle_ns &&
            (gap.node
                 ? is_same_text(gap.node, node) && gap.began_ns < middle_ns
                 : gap.began_ns <= began_ns && gap.ended_ns + REPORT_MS * NS_PER_MS >= ended_ns))
            return false;
    }
    return ledger_append(t, NOTE_GAPS,
                         json_pack("[I, I, s+, s, s]", (json_int_t)began_ns, (json_int_t)ended_ns,
                                   node, " was paused, or its clusportd was",
                                   blind_reason_name(BLIND_PAUSE), node));
}

void blind_add_pause(struct incidents *t, const char *node, int64_t began_ns, int64_t ended_ns)
{
    const int64_t from_ms = tracker_time_of(t, began_ns), until_ms = tracker_time_of(t, ended_ns);
    if (until_ms >= t->term.blind_since_ms && tell_pause(t, node, began_ns, ended_ns))
        blind_add(t, (struct blind_period){BLIND_PAUSE, from_ms, until_ms, from_ms});
}

void incidents_note_pause(struct incidents *t, const char *node, int64_t began_ns, int64_t ended_ns)
{
    const int64_t from_ms = tracker_time_of(t, began_ns), until_ms = tracker_time_of(t, ended_ns);
    const bool is_tolerated = !tracker_is_mirror(t) || until_ms - from_ms < t->timing.token_ms;
    const enum blind_reason reason = is_tolerated ? BLIND_PAUSE : BLIND_LONG_PAUSE;
    /* A pause that ended well before this term is ignored, because another leader was recording
     * then. */
    if (!t->term.transaction || until_ms < t->term.blind_since_ms - tracker_notice_ms(t))
        return;
    if (ended_ns - began_ns < SHORTEST_PAUSE_MS * NS_PER_MS) {
        blind_add(t, (struct blind_period){BLIND_NONE, from_ms, until_ms + REPORT_MS, from_ms});
        return;
    }
    tell_pause(t, node, began_ns, ended_ns);
    /* The engine was paused too, so its times for the incidents of that period are too late, and
     * the pause must widen their bounds. */
    LATEST_FOREACH (i, t)
        if (reason == BLIND_LONG_PAUSE && incident_lasts_beyond(i, from_ms))
            i->local.is_dated = false;
    /* The period is extended a little, to cover the reports that were queued during the pause. */
    blind_add(t, (struct blind_period){reason, from_ms, until_ms + REPORT_MS, until_ms});
}

char *blind_name_woken_node(struct incidents *t, const struct incident *i)
{
    json_auto_t *gaps = ledger_read(t, NOTE_GAPS, "");
    for (size_t k = 0; k < json_array_size(gaps); k++) {
        const struct archive_gap gap = archive_read_gap(gaps, k);
        const int64_t from_ms = tracker_time_of(t, gap.began_ns);
        const int64_t until_ms = tracker_time_of(t, gap.ended_ns);
        if (!gap.node || until_ms - from_ms < t->timing.token_ms)
            continue;
        if (from_ms < i->began_ms && i->began_ms < until_ms + tracker_notice_ms(t))
            return tracker_require(t, strdup(gap.node));
    }
    return NULL;
}

/* A leader that wakes from a long pause sees the other nodes leave and return, whether or not they
 * have rebooted. Conversely, a real reboot can look like a loss of quorum, or like a cleanup that
 * finds resources stopped. These causes are therefore unreliable after such a pause. */
const struct blind_period *blind_find_confusion(const struct incidents *t, const struct incident *i,
                                                enum incident_cause cause)
{
    const bool may_be_reboot =
        cause == CAUSE_UNKNOWN || cause == CAUSE_QUORUM_LOST || cause == CAUSE_RESOURCE_FAILED;
    for (size_t k = 0; may_be_reboot && k < t->blind_count; k++) {
        const struct blind_period *p = &t->blind[k];
        if (p->reason == BLIND_LONG_PAUSE && p->from_ms < i->began_ms &&
            i->began_ms < p->until_ms + tracker_notice_ms(t))
            return p;
    }
    return NULL;
}
