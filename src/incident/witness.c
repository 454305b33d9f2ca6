/* SPDX-License-Identifier: MIT */
#include <ctype.h>
#include <errno.h>
#include <inttypes.h>

#include "base/clock.h"
#include "base/text.h"
#include "incident/account.h"
#include "incident/internal.h"
#include "model/json_text.h"

/* Asks nodes for their own records, and adds those to outages, to timeouts, and to what was found after a gap. A node that has
 * sent its record once has a note, which it watches:
 *
 *   "witness NAME"  {"run": the last one that has sent it, "skew_ms": how far its clock was behind, "wanted": true to ask for it}
 *   "untold NAME"   the node's outage before its latest one, while that lacks its account
 *
 * The records themselves are not replicated. The next leader asks again. */

#define SAME_CLOCK_MS 1000
#define SAME_SKEW_MS 500
#define SHORTEST_PAUSE_MS 2000 /* a pause can have begun a second before its fact */
#define TIMEOUT_LEAD_MS 2000   /* the step of a timeout may have only its end, and that roughly */

struct witness {
    struct node_record record; /* with the times of this node's clock */
    bool is_new;               /* it has come in this transaction */
};

/* ---- the notes ---- */

static int read_witness_note(const struct model *m, const char *node, json_t **ret)
{
    _cleanup_free_ char *key = text_format("witness %s", node);
    return key ? model_parse_note(m, key, ret) : -ENOMEM;
}

/* A `note` of NULL removes it. */
static void store_witness_note(struct incidents *t, const char *node, const json_t *note)
{
    _cleanup_free_ char *key = text_format("witness %s", node);
    if (!key)
        model_fail(t->model);
    else if (note)
        model_record_json_note(t->model, key, note);
    else
        model_record_note(t->model, key, NULL);
}

/* An `i` of NULL removes it. */
static void store_untold_note(struct incidents *t, const char *node, const struct incident *i)
{
    _cleanup_free_ char *key = text_format("untold %s", node);
    _cleanup_(buffer_fini) struct buffer json = {0};
    if (!key || (i && incident_encode_note(i, &json) < 0))
        model_fail(t->model);
    else
        model_record_note(t->model, key, i ? &json : NULL);
}

/* The node that comes and goes also ends the leader's term. A note that this release cannot read stays as it is. */
static void load_untold_note(struct incidents *t, const struct node *n)
{
    _cleanup_free_ char *key = text_format("untold %s", n->o.name);
    const char *json = key ? map_get(model_notes(t->model), key) : NULL;
    struct incident *i = NULL;
    if (key && (!json || map_get(t->earlier_outages, n->o.id)))
        return;
    int r = key ? incident_decode_note(json, &i) : -ENOMEM;
    if (r == 0) {
        i->is_replaced = i->has_ended = true;
        r = map_put(t->earlier_outages, i->object_id, i);
    }
    if (r < 0)
        incident_free(i);
    tracker_check(t, r == -ENOMEM ? r : 0);
}

bool incidents_want_record(const struct model *m, const char *node, int64_t run)
{
    json_auto_t *note = NULL;
    return read_witness_note(m, node, &note) == 0 &&
           (json_integer_value(json_object_get(note, "run")) != run ||
            json_is_true(json_object_get(note, "wanted")));
}

bool witness_ask(struct incidents *t, const char *node)
{
    json_auto_t *note = NULL;
    if (node)
        tracker_check(t, read_witness_note(t->model, node, &note));
    if (!json_is_object(note))
        return false;
    tracker_check(t, json_object_set_new(note, "wanted", json_true()));
    store_witness_note(t, node, note);
    return true;
}

void witness_forget(struct incidents *t, const char *node)
{
    store_witness_note(t, node, NULL);
    store_untold_note(t, node, NULL);
    free(map_remove(t->witnesses, node));
}

bool witness_keep_outage(struct incidents *t, struct incident *i)
{
    if (!i->lacks_account)
        return false;
    i->lacks_account = false;
    store_untold_note(t, i->name, i);
    incident_free(map_remove(t->earlier_outages, i->object_id));
    return map_put(t->earlier_outages, i->object_id, i) == 0;
}

void witness_forget_all(struct incidents *t)
{
    for (struct map_entry *e; t->earlier_outages && (e = map_first(t->earlier_outages));)
        incident_free(map_remove(t->earlier_outages, e->key));
    map_destroy(TAKE_PTR(t->earlier_outages));
    for (struct map_entry *e; t->witnesses && (e = map_first(t->witnesses));)
        free(map_remove(t->witnesses, e->key));
    map_destroy(TAKE_PTR(t->witnesses));
}

/* A record that has waited on its way looks like one from a slow clock. So a skew counts only when it is measured again. */
static bool confirm_skew(struct incidents *t, const char *node, int64_t run, int64_t skew_ms)
{
    json_auto_t *before = NULL;
    tracker_check(t, read_witness_note(t->model, node, &before));
    const int64_t last_ms = json_integer_value(json_object_get(before, "skew_ms"));
    const bool is_confirmed =
        skew_ms == 0 || (last_ms > skew_ms - SAME_SKEW_MS && last_ms < skew_ms + SAME_SKEW_MS);
    json_auto_t *note = json_pack("{s:I, s:I, s:b}", "run", (json_int_t)run, "skew_ms",
                                  (json_int_t)skew_ms, "wanted", !is_confirmed);
    if (note)
        store_witness_note(t, node, note);
    else
        model_fail(t->model);
    return is_confirmed;
}

void incidents_take_record(struct incidents *t, const char *node, const struct node_record *record)
{
    const struct node *n = model_node(t->model, node);
    int64_t skew_ms = model_time(t->model) / NS_PER_MS - record->alive_ms;
    skew_ms = llabs(skew_ms) < SAME_CLOCK_MS ? 0 : skew_ms;
    if (!n || (tracker_is_mirror(t) && !confirm_skew(t, n->o.name, record->run, skew_ms)))
        return;
    struct witness *w = malloc(sizeof(*w));
    free(map_remove(t->witnesses, n->o.name));
    if (!w || map_put(t->witnesses, n->o.name, w) < 0) {
        free(w);
        model_fail(t->model);
        return;
    }
    *w = (struct witness){.record = *record, .is_new = true};
    node_record_shift(&w->record, skew_ms);
    t->has_new_record = true;
}

/* ---- outages ---- */

static struct seen_outage see_outage(const struct incident *i)
{
    const int64_t silence_ms = MAX(steps_last_end(i, STEP_NOTICE), 0);
    bool was_fenced_first = false;
    int64_t shown_ms = 0; /* the gap ends there, even if the cause has moved the beginning */
    for (size_t k = i->step_count; silence_ms == 0 && i->gap_ms > 0 && k > 0; k--)
        shown_ms = i->steps[k - 1].kind == STEP_GAP ? i->steps[k - 1].offset_ms : shown_ms;
    for (size_t k = 0; k < i->step_count; k++)
        was_fenced_first |=
            i->steps[k].kind == STEP_FENCE && i->steps[k].offset_ms < silence_ms / 2;
    return (struct seen_outage){.began_ms = i->began_ns / NS_PER_MS + shown_ms,
                                .was_fenced_first = was_fenced_first,
                                .silence_ms = silence_ms,
                                .gap_ms = silence_ms > 0 ? 0 : i->gap_ms};
}

static void add_record_step(struct incidents *t, struct incident *i, const char *node,
                            int64_t offset_ms, int64_t duration_ms, const char *text)
{
    steps_add(t, i,
              (struct incident_step){.kind = STEP_RECORD,
                                     .offset_ms = offset_ms,
                                     .duration_ms = duration_ms,
                                     .node = (char *)node},
              "%s", text);
}

/* Makes steps of the facts that held from just before the outage until the node's next boot. An old one shows its age. */
static void replace_record_steps(struct incidents *t, struct incident *i,
                                 const struct node_record *r, const struct seen_outage *o)
{
    const int64_t began_ms = i->began_ns / NS_PER_MS, earliest_ms = account_earliest_ms(o);
    const int64_t end_ms = began_ms + (incident_is_open(i) ? tracker_offset(t, i) : i->duration_ms);
    char text[2 * ACCOUNT_TEXT_SIZE];
    steps_remove_kind(i, STEP_RECORD);
    for (const struct node_fact *f = r->facts; f < r->facts + r->count; f++) {
        const bool is_stop = f->kind == FACT_STOPPED;
        const bool is_last = is_stop || f->kind == FACT_NO_RECORD;
        if (f->until_ms < (is_last ? o->began_ms - o->gap_ms : earliest_ms) ||
            f->from_ms > end_ms || f->from_ms < began_ms - LONGEST_AGO_MS)
            continue;
        add_record_step(t, i, i->name, f->from_ms - began_ms,
                        is_stop ? 0 : MIN(f->until_ms, end_ms) - f->from_ms,
                        account_format_fact(f, i->name, text));
        if (is_stop && f->until_ms <= end_ms)
            steps_add(t, i,
                      (struct incident_step){.kind = STEP_RECORD,
                                             .offset_ms = f->until_ms - began_ms,
                                             .node = i->name},
                      "%s had booted again (recorded by %s)", i->name, i->name);
        if (is_last)
            break;
    }
}

static bool names_reason(const struct incident *i)
{
    return !is_same_text(i->account, ACCOUNT_AWAITED) && !is_same_text(i->account, ACCOUNT_NONE) &&
           !is_same_text(i->account, ACCOUNT_MISSING);
}

static bool lacks_sure_cause(const struct incidents *t, const struct incident *i)
{
    return i->cause == CAUSE_UNKNOWN || pause_may_hide_reboot(t, i, i->cause);
}

/* A node that is still there can tell more after its fencing. The first reason stays. */
static void add_account(struct incidents *t, struct incident *i, const struct node_record *r,
                        const struct seen_outage *o)
{
    struct account a;
    account_derive(r, o, &a);
    if (names_reason(i) && !a.fact)
        return;
    replace_record_steps(t, i, r, o);
    i->is_row_outdated = true;
    tracker_touch(t, i);
    if (names_reason(i))
        return;
    /* The other causes have their reason. */
    const bool is_unexplained = lacks_sure_cause(t, i) && o->gap_ms > 0;
    const bool is_reason =
        a.fact && (i->cause == CAUSE_NODE_LOST || i->cause == CAUSE_UNKNOWN || is_unexplained);
    tracker_set_string(t, &i->account, is_reason || !a.fact ? a.name : ACCOUNT_NONE);
    if (!is_reason)
        return;
    _cleanup_free_ char *summary = is_unexplained || !i->summary
                                       ? text_format("%s was lost: %s", i->name, a.text)
                                       : text_format("%s: %s", i->summary, a.text);
    tracker_check(t, summary ? 0 : -ENOMEM);
    tracker_set_string(t, &i->summary, summary);
    i->cause = is_unexplained ? CAUSE_NODE_LOST : i->cause;
}

/* ---- gaps ---- */

/* Returns the node's stop within a gap, or NULL. */
static const struct node_fact *find_stop_in_gap(const struct incidents *t, const char *node,
                                                int64_t ended_ns, int64_t gap_ms)
{
    const struct witness *w = gap_ms > 0 ? map_get(t->witnesses, node) : NULL;
    const struct seen_outage o = {.began_ms = ended_ns / NS_PER_MS, .gap_ms = gap_ms};
    return w ? account_find_stop(&w->record, &o) : NULL;
}

/* Nobody has seen a node go down that was back before the end of the gap. */
static void add_missed_outage(struct incidents *t, const struct node *n, const struct witness *w)
{
    const struct node_fact *stop = find_stop_in_gap(t, n->o.name, t->resumed_ns, t->gap_ms);
    const struct incident *last = map_get(t->latest, n->o.id);
    if (!stop || n->o.state == NODE_DOWN || incident_is_open(last) ||
        (last && (last->id == 0 || incident_end_ns(last) / NS_PER_MS >= stop->from_ms)))
        return;
    struct incident *i = begin_incident(t, &n->o);
    if (!i)
        return;
    const int64_t now_ms = i->began_ns / NS_PER_MS, by_ms = account_stopped_by_ms(stop);
    const struct seen_outage o = {.began_ms = t->resumed_ns / NS_PER_MS, .gap_ms = t->gap_ms};
    i->spans = (struct spans){0};
    cause_take(t, i, &(struct cause_fact){.cause = CAUSE_UNKNOWN});
    steps_remove_kind(i, STEP_GAP);
    steps_begin_earlier(i, t->clock.now_ms - limit_time(now_ms - MIN(by_ms, o.began_ms)));
    spans_add(&i->spans, SPAN_DOUBT, -limit_time(i->began_ns / NS_PER_MS - stop->from_ms), 0);
    i->has_gap = false;
    steps_add_first_gap(t, i);
    outcome_update(t, i);
    const int64_t booted_ms = stop->until_ms - i->began_ns / NS_PER_MS;
    if (!incident_is_open(i))
        steps_end_earlier(i, MAX(i->duration_ms - limit_time(now_ms - o.began_ms), 0));
    /* The node may have joined at any time after its boot. */
    spans_add(&i->spans, SPAN_UNSEEN, MIN(limit_time(booted_ms), i->duration_ms), i->duration_ms);
    tracker_set_string(t, &i->account, ACCOUNT_AWAITED);
    add_account(t, i, &w->record, &o);
}

/* One of two nodes can be paused and back before the other may lead alone. No state shows that afterwards, and it may be too short
 * for a gap. The engine notes this node's own pauses. */
static void add_missed_pause(struct incidents *t, const struct node *n, const struct node_record *r)
{
    const struct incident *last = map_get(t->latest, n->o.id);
    const int64_t resumed_ms = t->resumed_ns / NS_PER_MS;
    if (t->leaderless_ms < REPORT_MS || t->unpaused_ms > 0 || incident_is_open(last))
        return;
    for (const struct node_fact *f = r->facts; f < r->facts + r->count; f++)
        if (f->kind == FACT_PAUSED && f->until_ms - f->from_ms >= SHORTEST_PAUSE_MS &&
            f->from_ms < resumed_ms - t->leaderless_ms &&
            f->until_ms > resumed_ms - t->leaderless_ms && f->until_ms < resumed_ms + REPORT_MS &&
            !(last && incident_end_ns(last) / NS_PER_MS >= f->from_ms))
            ledger_add_pause(t, n->o.name, MAX(f->from_ms - REPORT_MS, 0) * NS_PER_MS,
                             f->until_ms * NS_PER_MS);
}

static void join_same_loss(const struct incidents *t, struct incident *i)
{
    for (struct map_entry *e = map_first(t->latest); e; e = map_next(t->latest, e)) {
        const struct incident *other = e->value;
        if (other != i && !other->is_outage && is_same_text(other->key, i->key)) {
            i->cause_id = other->cause_id;
            return;
        }
    }
}

/* A clone has no host if Pacemaker has forgotten all its instances. */
void witness_explain_gap_incident(struct incidents *t, struct incident *i)
{
    const char *host = i->promoted_from ? i->promoted_from : i->from;
    if (i->id == 0 || i->is_outage || !(host ? lacks_sure_cause(t, i) : i->cause == CAUSE_UNKNOWN))
        return;
    struct map_entry *e = map_first(t->witnesses);
    while (e && ((host && strcmp(host, e->key) != 0) ||
                 !find_stop_in_gap(t, e->key, i->began_ns, i->gap_ms)))
        e = map_next(t->witnesses, e);
    if (!e)
        return;
    _cleanup_free_ char *summary = text_format("%s stopped running without a shutdown", e->key);
    _cleanup_free_ char *key = text_format("power loss before %" PRId64, i->began_ms);
    tracker_check(t, summary && key ? 0 : -ENOMEM);
    i->cause = CAUSE_NODE_LOST;
    i->is_row_outdated = true;
    tracker_set_string(t, &i->summary, summary);
    tracker_set_string(t, &i->key, key);
    free(TAKE_PTR(i->resource_id));
    free(TAKE_PTR(i->advice));
    join_same_loss(t, i);
    tracker_touch(t, i);
}

/* Names the gap if all nodes can have stopped at the same moment. Remote nodes have names in place of numbers, and no record. */
static void explain_last_gap(struct incidents *t)
{
    const struct map *nodes = model_objects(t->model, OBJECT_NODE);
    int64_t after_ms = INT64_MAX, by_ms = INT64_MIN, last_sign_ms = INT64_MIN, due_ms = INT64_MAX;
    char stopped[ACCOUNT_TEXT_SIZE];
    for (struct map_entry *e = map_first(nodes); e; e = map_next(nodes, e)) {
        const struct node *n = e->value;
        const struct node_fact *f = find_stop_in_gap(t, n->o.name, t->resumed_ns, t->gap_ms);
        if (!f && isdigit((unsigned char)*n->o.id))
            return;
        if (!f)
            continue;
        after_ms = MIN(after_ms, f->from_ms);
        last_sign_ms = MAX(last_sign_ms, f->from_ms);
        by_ms = MAX(by_ms, account_stopped_by_ms(f));
        due_ms = MIN(due_ms, account_stopped_by_ms(f));
    }
    if (by_ms > INT64_MIN && last_sign_ms <= due_ms)
        ledger_explain_gap(t, t->resumed_ns, "all nodes ",
                           account_format_stop(after_ms, by_ms, stopped));
}

/* ---- timeouts ---- */

bool witness_is_timeout(const char *failure)
{
    return failure && (strstr(failure, " timed out") || strstr(failure, " did not finish within "));
}

static bool has_step_at(const struct incident *i, int64_t offset_ms, const char *text)
{
    for (size_t k = 0; k < i->step_count; k++)
        if (i->steps[k].offset_ms == offset_ms && is_same_text(i->steps[k].text, text))
            return true;
    return false;
}

/* Adds the pauses and the pressure during the last timeout on the node, at the end of that step. */
static void add_timeout_facts(struct incidents *t, struct incident *i, const char *node,
                              const struct node_record *r)
{
    const struct incident_step *last = NULL;
    char text[2 * ACCOUNT_TEXT_SIZE];
    for (const struct incident_step *s = i->steps; s && s < i->steps + i->step_count; s++)
        if (s->kind == STEP_FAIL && witness_is_timeout(s->text) &&
            (!tracker_is_mirror(t) || is_same_text(s->node, node)))
            last = s;
    if (!last)
        return;
    const int64_t end_ms = last->offset_ms + last->duration_ms;
    const int64_t until_ms = i->began_ns / NS_PER_MS + end_ms;
    const int64_t from_ms = until_ms - MAX(MAX(last->duration_ms, i->timeout_ms), TIMEOUT_LEAD_MS);
    for (const struct node_fact *f = r->facts; f < r->facts + r->count; f++) {
        if ((f->kind != FACT_PAUSED && f->kind != FACT_PRESSURE) || f->until_ms < from_ms ||
            f->from_ms > until_ms + SAME_SKEW_MS)
            continue;
        _cleanup_free_ char *step =
            text_format("at that time %s", account_format_fact(f, node, text));
        tracker_check(t, step ? 0 : -ENOMEM);
        if (step && !has_step_at(i, end_ms, step))
            add_record_step(t, i, node, end_ms, 0, step);
    }
}

/* ---- transactions ---- */

void witness_resume(struct incidents *t)
{
    const struct map *nodes = model_objects(t->model, OBJECT_NODE);
    t->resumed_ns = model_time(t->model);
    t->has_new_record = true;
    for (struct map_entry *e = map_first(nodes); e; e = map_next(nodes, e)) {
        const struct node *n = e->value;
        const struct incident *outage = map_get(t->latest, n->o.id);
        load_untold_note(t, n);
        if (t->gap_ms > 0 || t->leaderless_ms >= REPORT_MS ||
            (outage && is_same_text(outage->account, ACCOUNT_AWAITED)))
            witness_ask(t, n->o.name);
    }
}

static void take_new_record(struct incidents *t, const struct node *n, const struct witness *w)
{
    struct incident *outage = map_get(t->latest, n->o.id);
    struct incident *earlier = map_remove(t->earlier_outages, n->o.id);
    if (earlier)
        store_untold_note(t, n->o.name, NULL);
    /* The commit frees it, because it is replaced. */
    if (earlier && list_append_once(&t->changed, earlier) == 0) {
        const struct seen_outage o = see_outage(earlier);
        tracker_set_string(t, &earlier->account, ACCOUNT_AWAITED);
        add_account(t, earlier, &w->record, &o);
    } else {
        incident_free(earlier);
    }
    /* The node may have been added or upgraded during its outage. */
    if (incident_is_open(outage) && outage->id > 0 && !outage->is_planned && !outage->account)
        tracker_set_string(t, &outage->account, ACCOUNT_AWAITED);
    if (outage && outage->account &&
        (incident_is_open(outage) || is_same_text(outage->account, ACCOUNT_AWAITED))) {
        const struct seen_outage o = see_outage(outage);
        add_account(t, outage, &w->record, &o);
    }
    if (tracker_is_mirror(t)) {
        add_missed_outage(t, n, w);
        add_missed_pause(t, n, &w->record);
    }
    for (struct map_entry *e = map_first(t->latest); e; e = map_next(t->latest, e))
        add_timeout_facts(t, e->value, n->o.name, &w->record);
}

void witness_commit(struct incidents *t)
{
    if (!t->has_new_record)
        return;
    t->has_new_record = false;
    for (struct map_entry *e = map_first(t->witnesses); e; e = map_next(t->witnesses, e)) {
        struct witness *w = e->value;
        const struct node *n = model_node(t->model, e->key);
        /* A record from before the resumption may be older than the outage. The node was asked again. */
        if (n && w->is_new && t->transaction != t->resumed_in)
            take_new_record(t, n, w);
        w->is_new = false;
    }
    if (!tracker_is_mirror(t))
        return;
    for (struct map_entry *e = map_first(t->latest); e; e = map_next(t->latest, e))
        witness_explain_gap_incident(t, e->value);
    explain_last_gap(t);
}
