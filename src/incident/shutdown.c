/* SPDX-License-Identifier: MIT */
#include "incident/internal.h"

/* Stores the shutdowns of nodes in notes. The leader often changes during a shutdown, and an engine
 * that starts after the next boot knows nothing of it.
 *
 * When the kernel kills a process of pacemaker.service for lack of memory, systemd stops that unit,
 * and Pacemaker shows an ordinary shutdown. A shutdown that directly follows a kill on the same
 * node therefore counts as unplanned. */

#define NOTE_DEPARTURES "departures" /* names of the nodes that shut down, until they are back */
#define NOTE_SHUTDOWN "shutdown "    /* + id: [its beginning], until an outage is unplanned */
#define NOTE_KILL "kill "            /* + id: [what was killed, or ""], until the node is back */
#define MAJORITY "the majority of the nodes"
#define AFTER_KILL_MS 5000

void incidents_note_node(struct incidents *t, const char *id, int64_t away_ago_ms, bool is_stopping,
                         const char *failure)
{
    struct known_node *k = tracker_node(t, id);
    if (!k)
        return;
    k->away_ago_ms = away_ago_ms;
    k->is_stopping = is_stopping;
    tracker_set_string(t, &k->failure, failure);
}

/* ---- kills ---- */

void incidents_note_kill(struct incidents *t, const char *node, const char *what, bool lacks_memory)
{
    const struct node *n = tracker_find_node(t, node);
    struct known_node *k = n && n->o.state != NODE_DOWN ? tracker_node(t, n->o.id) : NULL;
    /* A kill during a shutdown is normal, and is ignored. A kill for lack of memory still counts,
     * because systemd can begin the shutdown before a large process has finished exiting. */
    if (!k || (k->is_stopping && !lacks_memory))
        return;
    if (what || t->clock.now_ms >= k->killed_ms + AFTER_KILL_MS)
        tracker_set_string(t, &k->killed, what);
    k->killed_ms = t->clock.now_ms;
    k->lacks_memory = lacks_memory;
}

bool shutdowns_lacks_memory(const struct incidents *t, const struct node *n)
{
    const struct known_node *k = n ? map_get(t->nodes, n->o.id) : NULL;
    return k && k->lacks_memory && k->killed && t->clock.now_ms < k->killed_ms + AFTER_KILL_MS;
}

bool shutdowns_follow_kill(struct incidents *t, const struct node *n)
{
    json_auto_t *note = n ? ledger_read(t, NOTE_KILL, n->o.id) : NULL;
    return note != NULL;
}

/* ---- departures ---- */

/* Returns the name's index, or the size of the list. */
static size_t find_departure(const struct incidents *t, const char *name)
{
    size_t k = 0;
    while (k < json_array_size(t->departures) &&
           !is_same_text(json_string_value(json_array_get(t->departures, k)), name))
        k++;
    return k;
}

bool shutdowns_is_departing(const struct incidents *t, const char *name)
{
    return find_departure(t, name) < json_array_size(t->departures);
}

static void set_departing(struct incidents *t, const struct object *n, bool is_departing)
{
    if (is_departing == shutdowns_is_departing(t, n->name))
        return;
    if (is_departing) {
        tracker_check(t, json_array_append_new(t->departures, json_string(n->name)));
        ledger_write(t, NOTE_SHUTDOWN, n->id, json_pack("[I]", (json_int_t)model_time(t->model)));
    } else {
        json_array_remove(t->departures, find_departure(t, n->name));
    }
    ledger_write(t, NOTE_DEPARTURES, "",
                 json_array_size(t->departures) ? json_incref(t->departures) : json_null());
}

void shutdowns_take_outage(struct incidents *t, struct incident *i)
{
    const struct object *n = tracker_object(t, i);
    if (!n || i->local.is_replaced ||
        (i->cause == CAUSE_UNKNOWN && shutdowns_is_departing(t, n->name)))
        return;
    set_departing(t, n, i->cause == CAUSE_STANDBY);
    json_auto_t *note = ledger_read(t, NOTE_SHUTDOWN, n->id);
    if (note && i->cause == CAUSE_STANDBY)
        i->lead_ms =
            MAX(i->began_ms - tracker_time_of(t, json_integer_value(json_array_get(note, 0))), 0);
    if (!i->is_planned)
        ledger_write(t, NOTE_SHUTDOWN, n->id, json_null());
}

void shutdowns_note_end_of_record(struct incidents *t)
{
    json_auto_t *note = ledger_read(t, NOTE_DEPARTURES, "");
    json_array_clear(t->departures);
    if (json_is_array(note))
        tracker_check(t, json_array_extend(t->departures, note));
    t->have_all_departed = json_array_size(note) > 0;
    MODEL_FOREACH (struct node, n, t, OBJECT_NODE)
        t->have_all_departed &= n->o.state == NODE_DOWN || shutdowns_is_departing(t, n->o.name);
}

/* A planned outage is no longer planned once the node has failed to return. The same holds for the
 * groups that have been down since they left it. */
static void take_failed_return(struct incidents *t, const struct node *n, const char *failure)
{
    struct incident *outage = tracker_latest(t, n->o.id);
    if (!incident_is_open(outage) || !outage->is_planned)
        return;
    _cleanup_free_ char *summary =
        tracker_require(t, text_format("%s was shut down, and now %s", n->o.name, failure));
    outage->is_planned = false;
    outage->local.is_row_outdated = true;
    tracker_set_string(t, &outage->summary, summary);
    tracker_touch(t, outage);
    shutdowns_take_outage(t, outage);
    LATEST_FOREACH (i, t) {
        if (!incident_is_open(i) || !i->is_planned || !i->note.is_down || incident_needs_cause(i) ||
            !is_same_text(i->from, n->o.name))
            continue;
        outcome_update(t, i);
        tracker_touch(t, i);
        if (!i->note.is_down)
            continue;
        setback_mark(t, i);
        cause_take(t, i,
                   &(struct cause_fact){.cause = CAUSE_STANDBY,
                                        .summary = summary,
                                        .key = outage->note.key,
                                        .node_id = n->o.id});
    }
}

void shutdowns_observe(struct incidents *t)
{
    MODEL_FOREACH (struct node, n, t, OBJECT_NODE) {
        struct known_node *k = map_get(t->nodes, n->o.id);
        const bool is_down = n->o.state == NODE_DOWN;
        if (!k)
            continue;
        k->may_have_left |= is_down || tracker_gap_ms(t) > 0;
        if (k->failure && is_down)
            take_failed_return(t, n, k->failure);
        if (k->is_stopping && !is_down)
            set_departing(t, &n->o, true);
        if (!(k->is_stopping || is_down) || t->clock.now_ms >= k->killed_ms + AFTER_KILL_MS)
            continue;
        json_auto_t *note = ledger_read(t, NOTE_KILL, n->o.id);
        if (!has_text(json_string_value(json_array_get(note, 0))))
            ledger_write(t, NOTE_KILL, n->o.id, json_pack("[s]", k->killed ? k->killed : ""));
    }
}

static bool has_open_question(const struct incidents *t)
{
    LATEST_FOREACH (i, t)
        if (incident_needs_cause(i))
            return true;
    return false;
}

/* Forgets the departures and kills of the nodes that are back. They are kept while a question is
 * open, because the next leader would ask it again and need them. A kill is also kept until its
 * node may really have left, because a node can briefly appear to be up at the end of its
 * shutdown. */
void shutdowns_commit(struct incidents *t)
{
    MODEL_FOREACH (struct node, n, t, OBJECT_NODE) {
        struct known_node *k = map_get(t->nodes, n->o.id);
        if (!k || k->is_stopping || n->o.state == NODE_DOWN ||
            !(k->may_have_left || shutdowns_is_departing(t, n->o.name)) || has_open_question(t))
            continue;
        set_departing(t, &n->o, false);
        if (k->may_have_left)
            ledger_write(t, NOTE_KILL, n->o.id, json_null());
        k->may_have_left = false;
    }
}

void shutdowns_forget(struct incidents *t, const struct change *deletion)
{
    set_departing(t, &(struct object){.name = (char *)deletion->name}, false);
    ledger_write(t, NOTE_SHUTDOWN, deletion->object_id, json_null());
    ledger_write(t, NOTE_KILL, deletion->object_id, json_null());
}

/* ---- what they explain ---- */

/* Returns whether a majority of the nodes has shut down. Pacemaker then stops all resources on the
 * remaining nodes, and there is no leader to record that. */
static bool have_most_departed(const struct incidents *t)
{
    return 2 * json_array_size(t->departures) > map_count(model_objects(t->model, OBJECT_NODE));
}

int64_t shutdowns_limit_starts(const struct incidents *t, int64_t gap_ms)
{
    return t->have_all_departed    ? 0
           : have_most_departed(t) ? MIN(gap_ms, tracker_notice_ms(t))
                                   : gap_ms;
}

static const char *name_departed(const struct incidents *t, const char *node, bool needs_all)
{
    if (shutdowns_is_departing(t, node) && (t->have_all_departed || !needs_all))
        return node;
    return have_most_departed(t) ? MAJORITY : NULL;
}

const char *shutdowns_explain_stop(struct incidents *t, const struct resource *r)
{
    return shutdowns_follow_kill(t, r->node)
               ? NULL
               : name_departed(t, name_of_node(r->node), r->is_instance);
}

/* Returns the name of the node, or MAJORITY, whose shutdown explains an incident that began just
 * before or during a gap. Returns NULL if there is none. The shutdown of one node does not explain
 * the incident of a clone, which also runs on other nodes. */
static const char *find_departed(const struct incidents *t, const struct incident *i)
{
    const bool needs_all = i->id > 0 || outcome_is_of_clone(t, i);
    if (steps_last(i, STEPS(FAIL) | STEPS(FENCE), NULL))
        return NULL;
    if (i->local.departed && i->id == 0)
        return i->local.departed;
    if (i->local.transaction > t->term.transaction && !t->counters[SUSPENDED_NS])
        return NULL;
    const char *departed = name_departed(t, i->is_outage ? i->name : i->from, needs_all);
    return i->is_outage && departed != i->name ? NULL : departed;
}

char *shutdowns_complete_cause(struct incidents *t, const struct incident *i, struct cause_fact *f)
{
    const bool is_unseen = f->cause == CAUSE_UNKNOWN && (f->has_gap || i->has_gap);
    /* Only a replay of files sees this case, because a live cluster without quorum has no
     * leader. */
    const bool is_left_alone =
        t->latest_ms && f->cause == CAUSE_QUORUM_LOST && have_most_departed(t);
    const char *departed = is_unseen ? find_departed(t, i) : is_left_alone ? MAJORITY : NULL;
    const struct node *n = tracker_find_node(t, departed ? departed : f->node_id);
    json_auto_t *shutdown = n ? ledger_read(t, NOTE_SHUTDOWN, n->o.id) : NULL;
    json_auto_t *kill = n ? ledger_read(t, NOTE_KILL, n->o.id) : NULL;
    const char *killed = json_string_value(json_array_get(kill, 0));
    if (f->cause == CAUSE_REBALANCE && shutdown)
        f->is_planned = true;
    if (departed)
        *f = (struct cause_fact){.cause = CAUSE_STANDBY,
                                 .is_planned = true,
                                 .has_gap = i->local.transaction == t->term.transaction ||
                                            departed == i->local.departed,
                                 .node_id = n ? n->o.id : NULL,
                                 .key = i->note.key};
    if (!n || !kill || f->cause != CAUSE_STANDBY || f->is_own)
        return departed ? tracker_require(t, text_format("%s was shut down", departed)) : NULL;
    f->is_planned = false;
    f->by = NULL;
    return tracker_require(
        t, text_format("%s; then Pacemaker on %s was stopped, probably by systemd (OOMPolicy)",
                       has_text(killed) ? killed : "a process was killed for lack of memory",
                       n->o.name));
}
