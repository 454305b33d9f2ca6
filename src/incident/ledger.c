/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "base/clock.h"
#include "base/json_write.h"
#include "incident/archive.h"
#include "incident/internal.h"
#include "model/json_text.h"

/* Keeps what outlasts single incidents, in three notes:
 *
 *   NOTE_COUNTERS  [last id of an incident, last id of an outage, time of the last states that a tracker has seen,
 *                   id of the last operation, time since when the leader has not seen the cluster or 0]
 *   NOTE_FENCINGS  the ids of the last fencings
 *   NOTE_GAPS      [[began, ended, text], ...]: the last times without a record */

#define NOTE_COUNTERS "counters"
#define NOTE_FENCINGS "fencings"
#define KEPT_IN_LIST 100
#define SHORTEST_GAP_NS NS_PER_S

struct ledger {
    int64_t last_ids[2];
    int64_t seen_ns, last_operation, blind_ns;
    bool is_changed;
};

static int64_t read_counter(const json_t *counters, size_t index)
{
    const int64_t number = json_integer_value(json_array_get(counters, index));
    return MIN(MAX(number, 0), LATEST_NS);
}

int ledger_create(const struct model *m, struct ledger **ret)
{
    json_auto_t *counters = NULL;
    struct ledger *l =
        model_parse_note(m, NOTE_COUNTERS, &counters) < 0 ? NULL : malloc(sizeof(*l));
    if (!l)
        return -ENOMEM;
    *l = (struct ledger){.last_ids = {read_counter(counters, 0), read_counter(counters, 1)},
                         .seen_ns = read_counter(counters, 2),
                         .last_operation = read_counter(counters, 3),
                         .blind_ns = read_counter(counters, 4)};
    *ret = l;
    return 0;
}

void ledger_destroy(struct ledger *l)
{
    free(l);
}

int64_t ledger_next_id(struct ledger *l, bool is_outage)
{
    l->is_changed = true;
    return ++l->last_ids[is_outage];
}

int64_t ledger_last_id(const struct ledger *l, bool is_outage)
{
    return l->last_ids[is_outage];
}

void ledger_mark_seen(struct ledger *l, int64_t time_ns)
{
    l->is_changed = l->is_changed || time_ns > l->seen_ns;
    l->seen_ns = MAX(l->seen_ns, time_ns);
}

void ledger_mark_operation(struct ledger *l, int64_t id)
{
    l->is_changed = true;
    l->last_operation = id;
}

int64_t ledger_last_operation(const struct ledger *l)
{
    return l->last_operation;
}

void ledger_mark_blind(struct ledger *l, int64_t time_ns)
{
    l->is_changed = l->is_changed || !l->blind_ns;
    l->blind_ns = l->blind_ns ? l->blind_ns : time_ns;
}

void ledger_store(struct incidents *t)
{
    struct ledger *l = t->ledger;
    _cleanup_(buffer_fini) struct buffer json = {0};
    if (!l->is_changed)
        return;
    l->is_changed = false;
    json_begin(&json, '[');
    json_put_number(&json, l->last_ids[0]);
    json_put_number(&json, l->last_ids[1]);
    json_put_number(&json, l->seen_ns);
    json_put_number(&json, l->last_operation);
    json_put_number(&json, l->blind_ns);
    json_end(&json, ']');
    model_record_note(t->model, NOTE_COUNTERS, &json);
}

/* Appends an item, whose reference it takes, to the list in a note. Returns false if the list has it. */
static bool append_to_note(struct incidents *t, const char *key, json_t *item)
{
    json_auto_t *list = NULL, *own = item;
    int r = model_parse_note(t->model, key, &list);
    for (size_t i = 0; i < json_array_size(list); i++)
        if (json_equal(json_array_get(list, i), own))
            return false;
    if (!json_is_array(list)) {
        json_decref(list);
        list = json_array();
    }
    if (json_array_size(list) >= KEPT_IN_LIST)
        json_array_remove(list, 0);
    tracker_check(t, r < 0 ? r : json_array_append(list, own));
    model_record_json_note(t->model, key, list);
    return true;
}

bool ledger_add_fencing(struct incidents *t, const char *id)
{
    return append_to_note(t, NOTE_FENCINGS, json_string(id));
}

void ledger_add_pause(struct incidents *t, const char *node, int64_t began_ns, int64_t ended_ns)
{
    append_to_note(t, NOTE_GAPS,
                   json_pack("[I, I, s+]", (json_int_t)began_ns, (json_int_t)ended_ns, node,
                             " was paused, or its clusportd was"));
}

void ledger_add_known_gap(struct incidents *t, int64_t began_ns, const char *text)
{
    append_to_note(
        t, NOTE_GAPS,
        json_pack("[I, I, s]", (json_int_t)began_ns, (json_int_t)model_time(t->model), text));
}

void ledger_explain_gap(struct incidents *t, int64_t ended_ns, const char *who, const char *what)
{
    json_auto_t *gaps = NULL;
    json_t *gap;
    size_t k;
    tracker_check(t, model_parse_note(t->model, NOTE_GAPS, &gaps));
    json_array_foreach(gaps, k, gap)
    {
        if (json_integer_value(json_array_get(gap, 1)) != ended_ns)
            continue;
        tracker_check(t, json_array_set_new(gap, 2, json_pack("s+", who, what)));
        model_record_json_note(t->model, NOTE_GAPS, gaps);
    }
}

/* Returns whether a group has changed its state or node while no tracker ran. */
static bool has_unseen_states(const struct incidents *t)
{
    const struct map *groups = model_objects(t->model, OBJECT_GROUP);
    for (struct map_entry *e = map_first(groups); e; e = map_next(groups, e)) {
        const struct group *g = e->value;
        if (g->o.state_sequence > 0 && MAX(g->o.state_ns, g->moved_ns) > t->ledger->seen_ns)
            return true;
    }
    return false;
}

int64_t ledger_add_gap(struct incidents *t, int64_t recorded_until_ns, int64_t seen_ms)
{
    const int64_t now_ns = model_time(t->model);
    int64_t began_ns = recorded_until_ns > 0 ? recorded_until_ns : t->last_change_ns;
    const char *text = recorded_until_ns > 0 ? "no majority of the nodes was connected"
                       : model_cluster(t->model)->is_mirror
                           ? "for some or all of this time, no majority of the nodes ran clusportd"
                           : "for some or all of this time, clusportd did not run";
    /* A short time without a leader is no gap if the engine has seen it, because it tells that afterwards. */
    const int64_t seen_since_ns = now_ns - MIN(seen_ms, now_ns / NS_PER_MS) * NS_PER_MS;
    const int64_t blind_ns = t->ledger->blind_ns;
    if (blind_ns > 0 && blind_ns < MIN(began_ns, seen_since_ns)) {
        began_ns = blind_ns;
        text = "the leading node had no connection to Pacemaker";
    }
    t->ledger->is_changed = t->ledger->is_changed || blind_ns > 0;
    t->ledger->blind_ns = 0;
    if (has_unseen_states(t)) {
        began_ns = t->ledger->seen_ns;
        text = "a release that records no incidents was in charge";
        ledger_mark_seen(t->ledger, now_ns);
    } else if (began_ns == 0 || began_ns > now_ns - SHORTEST_GAP_NS ||
               began_ns >= MAX(now_ns - ELECTION_MS * NS_PER_MS + 1, seen_since_ns)) {
        return 0;
    }
    ledger_add_known_gap(t, began_ns, text);
    return MAX(began_ns, 1);
}
