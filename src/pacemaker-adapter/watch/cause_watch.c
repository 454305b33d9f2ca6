/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/watch/cause_watch.h"

#include <string.h>

#include "pacemaker-adapter/cause/inquiry.h"
#include "pacemaker-adapter/cause/operations.h"
#include "pacemaker-adapter/cib/monitors.h"

/* Remembering costs one string for each patch. CIBs are rebuilt, and the scheduler runs, only for a
 * question or for the reason of a fencing, and only one scheduler at a time. */

#define ANSWER_MS 18000 /* the service waits longer: src/incident/tracker.c */
#define CACHE_MS 30000  /* replays are kept for this long after the last question */
#define MAX_REPLAYS 256
#define FENCING_MEMORY_MS 600000
#define MAX_FENCINGS 64
#define TAKEOVER_MS 60000 /* a service leads this soon after the cluster lets it */

struct question {
    json_int_t number;
    struct disturbance *disturbance;
    int64_t deadline_ms;
    bool is_about_failure;
    bool spares_scheduler;
};

struct past_fencing {
    json_t *report;
    int64_t ended_ms;
    struct moment moment; /* the scheduler has the reason; its position is 0 if it has none */
    bool is_reported;
};

struct cause_watch {
    const struct cluster_snapshot *snapshot;
    struct cause_surroundings around;
    struct recollection past;
    struct operations *operations;
    int64_t report_count;
    /* since then this node has seen the cluster, with quorum; 0 if it does not */
    int64_t seeing_ms;
    uint64_t reported; /* position in the timeline of the last state */
    bool is_after_gap; /* the CIB was read again since then */
    bool leads;
    GQueue questions, fencings;
    struct inquiry_cache cache;
    struct scheduler_job *job; /* NULL unless the scheduler runs */
    struct moment simulated;   /* the moment for which it runs */
    int64_t deadline_ms;       /* that of the question for which it runs; 0 for a fencing */
    guint idle, replay_idle, cache_timer;
};

static int64_t estimate_silence_ms(const struct cause_watch *w, bool had_link)
{
    return w->around.estimate_silence_ms(w->around.context, had_link);
}

static gboolean on_cause_idle(void *watch);

/* Reports of states go first. */
static void continue_soon(struct cause_watch *w)
{
    if (!w->idle)
        w->idle = g_idle_add_full(G_PRIORITY_LOW, on_cause_idle, w, NULL);
}

/* ---- the scheduler ---- */

static void on_replay_simulated(struct scheduler_result *result, void *watch)
{
    struct cause_watch *w = watch;
    w->job = NULL;
    /* If the question's time is up, the next one may still get this replay. */
    if (result->transition || !w->deadline_ms || adapter_now_ms() < w->deadline_ms)
        g_ptr_array_add(w->cache.replays,
                        replay_create(w->simulated, TAKE_PTR(result->transition)));
    continue_soon(w);
}

static gboolean on_replay_due(void *watch)
{
    struct cause_watch *w = watch;
    const int64_t limit_ms = w->deadline_ms ? w->deadline_ms - adapter_now_ms() : ANSWER_MS;
    xmlNode *cib = timeline_rebuild(w->past.timeline, w->simulated.position);
    const struct scheduler_options options = {.time = (time_t)w->simulated.time,
                                              .limit_ms = (unsigned)MAX(limit_ms, 1),
                                              .explains = true};
    w->replay_idle = 0;
    struct scheduler_result result = {0};
    if (cib && w->around.schedule)
        result.transition = w->around.schedule(w->around.context, cib, options);
    else if (cib)
        w->job = scheduler_run(cib->doc, options, on_replay_simulated, w);
    timeline_free_cib(cib);
    if (!w->job)
        on_replay_simulated(&result, w);
    return G_SOURCE_REMOVE;
}

/* Does nothing while the scheduler runs: the caller asks again afterwards. The caller may just have
 * rebuilt two CIBs, so reports get their turn before the third. */
static void request_replay(struct cause_watch *w, struct moment moment, int64_t deadline_ms)
{
    if (w->job || w->replay_idle)
        return;
    w->simulated = moment;
    w->deadline_ms = deadline_ms;
    w->replay_idle = g_idle_add_full(G_PRIORITY_LOW, on_replay_due, w, NULL);
}

static void clear_inquiry_cache(struct cause_watch *w)
{
    g_ptr_array_set_size(w->cache.replays, 0);
    comparison_destroy(TAKE_PTR(w->cache.comparison));
}

static gboolean on_cause_cache_timer(void *watch)
{
    struct cause_watch *w = watch;
    w->cache_timer = 0;
    clear_inquiry_cache(w);
    return G_SOURCE_REMOVE;
}

/* ---- questions ---- */

/* Takes `answer`. */
static void report_cause(const struct cause_watch *w, json_int_t question, json_t *answer)
{
    json_set_text(answer, "report", "cause");
    json_set_value(answer, "question", json_integer(question));
    w->around.report(w->around.context, answer);
}

/* Only the monitor of its connection notices the loss of a remote node. */
static void add_connection_monitor(const struct timeline *t, const struct outage *o, json_t *answer)
{
    for (uint64_t n = timeline_last(t); timeline_get(t, n); n--) {
        const struct timeline_entry *e = timeline_get(t, n);
        TIMELINE_FOREACH_OPERATION (op, e) {
            if (e->at_ms > o->began_ms || strcmp(op->resource, o->node) != 0 ||
                op->kind == TIMELINE_STOP)
                continue;
            if (!op->has_failed || op->interval_ms == 0)
                return;
            cause_answer_add_monitor(answer, o->node, op->unnoticed_ms);
            const json_t *steps = json_object_get(answer, "steps");
            json_set_value(json_array_get(steps, json_array_size(steps) - 1), "ago_ms",
                           json_integer(adapter_now_ms() - o->began_ms));
            return;
        }
    }
}

static json_t *describe_outage_now(const struct cause_watch *w, const struct outage *o,
                                   int64_t shown_ms)
{
    const int64_t silence_ms = o->has_left_corosync ? estimate_silence_ms(w, o->had_link) : 0;
    json_t *answer =
        outage_describe(o, silence_ms, estimate_silence_ms(w, false), shown_ms, adapter_now_ms());
    if (!o->has_rejoined && !o->has_left_corosync && cause_answer_is(answer, CAUSE_NODE_LOST))
        add_connection_monitor(w->past.timeline, o, answer);
    return answer;
}

/* A failure that a monitor of the group has found in a gap may have begun before that gap. */
static int64_t estimate_unnoticed_ms(const struct cluster_snapshot *snapshot, const char *group_id)
{
    const struct cib_object *o = cluster_snapshot_find(snapshot, group_id);
    int64_t longest_ms = 0;
    if (!o || !o->group)
        return 0;
    RESOURCES_FOREACH (r, snapshot) {
        if (r->in != o->group || r->failed_interval_ms <= 0)
            continue;
        g_autofree char *id = g_strndup(r->id, strcspn(r->id, ":"));
        const int64_t timeout_ms = monitors_read_timeout_ms(
            snapshot->tree, id, r->failed_interval_ms, adapter_wall_seconds());
        longest_ms = MAX(longest_ms, MIN(r->failed_interval_ms, INT32_MAX) + timeout_ms);
    }
    return longest_ms;
}

static json_t *describe_unseen(const struct cause_watch *w, const char *group_id)
{
    json_t *answer = cause_answer_create(CAUSE_UNKNOWN, "its beginning was not seen");
    const int64_t unnoticed_ms = estimate_unnoticed_ms(w->snapshot, group_id);
    json_set_value(answer, "has_gap", json_true());
    if (unnoticed_ms > 0)
        json_set_value(answer, "unnoticed_ms", json_integer(unnoticed_ms));
    return answer;
}

/* Without quorum this node knows only when it has stopped its own resources. Clients that were cut
 * off too have been without them since before it noticed. */
static void date_loss_of_quorum(const struct cause_watch *w, const struct disturbance *d,
                                json_t *answer)
{
    const struct timeline *t = w->past.timeline;
    const int64_t silence_ms = estimate_silence_ms(w, false);
    for (uint64_t n = d->since + 1; !d->is_of_clone && timeline_get(t, n); n++) {
        const struct timeline_entry *e = timeline_get(t, n);
        TIMELINE_FOREACH_OPERATION (o, e) {
            if (o->kind != TIMELINE_STOP || !g_hash_table_contains(d->members, o->resource))
                continue;
            json_set_value(answer, "began_ago_ms", json_integer(adapter_now_ms() - e->at_ms));
            json_set_value(answer, "unnoticed_ms",
                           json_integer(silence_ms + MAX(e->at_ms - d->began_ms, 0)));
            return;
        }
    }
    json_object_del(answer, "began_ago_ms");
    json_set_value(answer, "has_gap", json_true());
    json_set_value(answer, "unnoticed_ms", json_integer(silence_ms));
}

/* Takes the result's answer, and returns it with its times. */
static json_t *date_answer(const struct cause_watch *w, struct inquiry_result result,
                           const struct disturbance *d)
{
    json_t *answer = result.answer, *step;
    size_t i;
    if (result.outage && result.outage == d->outage) {
        json_decref(answer);
        answer = describe_outage_now(w, d->outage, d->began_ms);
    } else {
        const int64_t ago_ms = adapter_now_ms() - d->began_ms;
        json_set_value(answer, "began_ago_ms", json_integer(ago_ms));
        json_array_foreach (json_object_get(answer, "steps"), i, step)
            json_set_value(step, "ago_ms", json_integer(ago_ms));
    }
    if (cause_answer_is(answer, CAUSE_QUORUM_LOST) && !result.outage)
        date_loss_of_quorum(w, d, answer);
    if (json_object_get(answer, "own"))
        json_set_value(answer, "decided_ago_ms",
                       json_integer(adapter_now_ms() - result.decided_ms));
    if (d->is_after_gap)
        json_set_value(answer, "has_gap", json_true());
    if (d->ended_ms)
        json_set_value(answer, "ended_ago_ms", json_integer(adapter_now_ms() - d->ended_ms));
    return answer;
}

static void free_question(void *question)
{
    struct question *q = question;
    disturbance_unref(q->disturbance);
    g_free(q);
}

/* Returns false if the question waits for the scheduler. */
static bool try_to_answer(struct cause_watch *w, const struct question *q)
{
    struct inquiry_result result =
        (q->is_about_failure ? inquiry_explain_failure : inquiry_explain)(&w->past, &w->cache,
                                                                          q->disturbance);
    if (!result.answer && !w->around.schedule) {
        const struct inquiry_result requested =
            inquiry_explain_by_request(&w->past, &w->cache, q->disturbance);
        if (requested.answer)
            result = requested;
    }
    if (!result.answer && q->spares_scheduler) {
        result.answer = cause_answer_create(CAUSE_UNKNOWN, "its cause was not examined");
        json_set_value(result.answer, "unexamined", json_true());
    }
    if (!result.answer && adapter_now_ms() < q->deadline_ms) {
        if (!w->around.schedule) /* files have time for all replays */
            result.needed =
                inquiry_choose_replay(&w->past, &w->cache, q->disturbance, result.needed);
        request_replay(w, result.needed, q->deadline_ms);
        return false;
    }
    if (!result.answer)
        result = inquiry_explain_in_haste(&w->past, &w->cache, q->disturbance);
    report_cause(w, q->number, date_answer(w, result, q->disturbance));
    return true;
}

/* Returns what the command `why` asks about, or NULL if this node has not seen that. */
static struct disturbance *find_asked_disturbance(const struct cause_watch *w,
                                                  const json_t *command)
{
    const struct disturbances *all = w->past.disturbances;
    const char *group = json_text_field(command, "group");
    const json_int_t report = json_integer_value(json_object_get(command, "state"));
    const json_int_t sound_ago_ms = json_integer_value(json_object_get(command, "sound_ago_ms"));
    const json_int_t began_ago_ms = json_integer_value(json_object_get(command, "began_ago_ms"));
    const bool is_about_failure = json_is_true(json_object_get(command, "failure"));
    const bool is_about_setback = json_is_true(json_object_get(command, "setback"));
    struct disturbance *d =
        began_ago_ms > 0 ? disturbances_find_at(all, group, adapter_now_ms() - began_ago_ms) : NULL;
    if (d && (d->has_failure || !is_about_failure))
        return d;
    d = disturbances_find_in_report(all, group, report);
    /* A new leader sees in one report what this node has followed before. */
    if (!d || (report == 0 && !is_about_setback))
        d = is_about_setback ? disturbances_find_in_report(all, group, 0)
                             : disturbances_find(all, group);
    if (sound_ago_ms > 0)
        d = disturbances_find_since(all, group, adapter_now_ms() - sound_ago_ms);
    if (report == 0 && is_about_failure)
        d = disturbances_find_failure(all, group);
    /* The service cannot mean a disturbance that was over before this node saw the cluster
     * again. */
    return d && d->ended_ms && d->ended_ms < w->seeing_ms ? NULL : d;
}

void cause_watch_ask(struct cause_watch *w, const json_t *command)
{
    const json_int_t number = json_integer_value(json_object_get(command, "question"));
    const struct outage *o = outages_find(w->past.outages, json_text_field(command, "node"));
    const char *group = json_text_field(command, "group");
    const bool is_about_failure = json_is_true(json_object_get(command, "failure"));
    struct disturbance *d = find_asked_disturbance(w, command);
    if (!d) {
        report_cause(w, number, o ? describe_outage_now(w, o, 0) : describe_unseen(w, group));
        return;
    }
    struct question *q = g_new(struct question, 1);
    *q = (struct question){number, disturbance_ref(d), adapter_now_ms() + ANSWER_MS,
                           is_about_failure, json_is_true(json_object_get(command, "cheap"))};
    /* A failure or the loss of a node seldom needs the scheduler, so it waits for no other
     * question. */
    g_queue_push_nth(&w->questions, q, d->outage || is_about_failure ? 0 : -1);
    continue_soon(w);
}

/* ---- fencings ---- */

static void free_past_fencing(void *fencing)
{
    struct past_fencing *f = fencing;
    json_decref(f->report);
    g_free(f);
}

/* Returns false if the report waits for the scheduler. */
static bool try_to_report_fencing(struct cause_watch *w, struct past_fencing *f)
{
    if (f->moment.position) {
        const struct replay *v = replay_find(w->cache.replays, f->moment);
        if (!v) {
            request_replay(w, f->moment, 0);
            return false;
        }
        const char *node = json_text_field(f->report, "node");
        json_set_text(f->report, "reason",
                      v->transition ? g_hash_table_lookup(v->transition->fenced, node) : NULL);
        f->moment.position = 0;
    }
    json_set_value(f->report, "ago_ms", json_integer(adapter_now_ms() - f->ended_ms));
    w->around.report(w->around.context, json_incref(f->report));
    f->is_reported = true;
    return true;
}

void cause_watch_fencing(struct cause_watch *w, const struct fencing_event *e)
{
    if (strcmp(e->action, "on") == 0)
        return;
    const int64_t now_ms = adapter_now_ms();
    /* A confirmation switches nothing off. */
    const struct fencing_facts facts = outages_end_fencing(
        w->past.outages, e->node, e->client, e->has_succeeded && !e->is_manual, now_ms);
    const bool is_scheduled = !e->is_manual && fencing_client_is_controller(e->client);
    const uint64_t position = facts.position ? facts.position : timeline_last(w->past.timeline);
    const struct timeline_entry *entry = timeline_get(w->past.timeline, position);
    struct past_fencing *f = g_new0(struct past_fencing, 1);
    f->ended_ms = now_ms;
    f->report = json_must(json_pack(
        "{s:s, s:s, s:s, s:s, s:b, s:s, s:s, s:s, s:s, s:s, s:I}", "report", "fenced", "id", e->id,
        "node", e->node, "action", e->action, "succeeded", e->has_succeeded, "error", e->error,
        "reason", "", "executor", e->executor, "origin", e->origin, "client", e->client,
        "duration_ms", (json_int_t)(facts.began_ms ? now_ms - facts.began_ms : 0)));
    if (is_scheduled && entry)
        f->moment = (struct moment){position, entry->time};
    else if (e->is_manual)
        json_set_text(f->report, "reason", "a person confirmed that it is off");
    else if (!is_scheduled && *e->client)
        cause_answer_set(f->report, "reason", "requested by %s", e->client);
    g_queue_push_tail(&w->fencings, f);
    if (w->fencings.length > MAX_FENCINGS)
        free_past_fencing(g_queue_pop_head(&w->fencings));
    if (w->leads)
        continue_soon(w);
}

void cause_watch_pending_fencings(struct cause_watch *w, const json_t *pending)
{
    outages_note_fencings(w->past.outages, pending, adapter_now_ms());
}

void cause_watch_lead(struct cause_watch *w, const json_t *command)
{
    w->leads = json_is_true(json_object_get(command, "leads"));
    for (const GList *each = w->fencings.head; each; each = each->next) {
        struct past_fencing *f = each->data;
        f->is_reported = adapter_now_ms() - f->ended_ms > FENCING_MEMORY_MS;
    }
    if (w->leads && w->fencings.head)
        continue_soon(w);
}

/* ---- the work ---- */

/* Handles one thing in each turn of the loop, so that patches need not wait. */
static gboolean on_cause_idle(void *watch)
{
    struct cause_watch *w = watch;
    g_clear_handle_id(&w->cache_timer, g_source_remove);
    w->idle = 0;
    for (const GList *each = w->fencings.head; w->leads && each; each = each->next) {
        struct past_fencing *f = each->data;
        if (f->is_reported)
            continue;
        if (try_to_report_fencing(w, f))
            continue_soon(w);
        return G_SOURCE_REMOVE;
    }
    if (g_queue_is_empty(&w->questions)) {
        if (w->cache.replays->len > MAX_REPLAYS)
            clear_inquiry_cache(w);
        w->cache_timer = g_timeout_add(CACHE_MS, on_cause_cache_timer, w);
    } else if (try_to_answer(w, g_queue_peek_head(&w->questions))) {
        free_question(g_queue_pop_head(&w->questions));
        continue_soon(w);
    }
    return G_SOURCE_REMOVE;
}

/* ---- remembering ---- */

void cause_watch_reread(struct cause_watch *w)
{
    timeline_add_cib(w->past.timeline, w->snapshot->tree, adapter_wall_seconds());
    w->is_after_gap = true;
}

void cause_watch_patch(struct cause_watch *w, const xmlNode *patch)
{
    timeline_add_patch(w->past.timeline, w->snapshot->tree, patch, w->snapshot->external.author,
                       adapter_wall_seconds());
}

/* A report that follows a new connection is whole. */
static void note_view(struct cause_watch *w, bool is_whole, int64_t now_ms)
{
    const struct external_state *external = &w->snapshot->external;
    if (external->cluster && !external->is_quorate)
        w->seeing_ms = 0;
    else if (!w->seeing_ms || (is_whole && w->is_after_gap))
        w->seeing_ms = now_ms;
}

/* Operations get a report even if they have changed no state. */
static void add_operations(struct cause_watch *w, json_t **report, bool is_whole, int64_t now_ms)
{
    /* A new leader hears of all since its predecessor can have gone silent. With two nodes it has
     * waited for the fencing too. */
    const struct cluster_timing *timing = objects_timing(w->snapshot->objects);
    const int64_t unled_ms = timing_stall_ms(timing) + timing->fencing_ms + TAKEOVER_MS;
    const int64_t repeats_ms =
        is_whole && w->seeing_ms ? MAX(now_ms - unled_ms, w->seeing_ms) : INT64_MAX;
    operations_note_state(w->operations, w->snapshot, *report);
    json_t *list = operations_list(w->operations, w->past.timeline, w->reported, repeats_ms);
    if (json_array_size(list) == 0) {
        json_decref(list);
        return;
    }
    if (!*report)
        *report = json_must(json_pack("{s:s, s:s}", "report", "state", "reason", "engine"));
    json_set_value(*report, "operations", list);
}

/* A node can go down and come back while no service leads. */
static void add_ended_outages(const struct cause_watch *w, json_t *report, int64_t now_ms)
{
    json_auto_t *list = json_must(json_array());
    const json_t *node;
    size_t i;
    json_array_foreach (json_object_get(report, "nodes"), i, node) {
        const char *id = json_text_field(node, "id");
        const struct outage *o = outages_find(w->past.outages, id);
        const bool is_joining = strcmp(json_text_field(node, "state"), "Joining") == 0;
        const struct first_join join = objects_find_first_join(w->snapshot->objects, id);
        if (join.ended_ms && (!o || o->began_ms <= join.ended_ms)) {
            if (join.was_down)
                json_array_append_new(list,
                                      json_pack("{s:s, s:I, s:I, s:b}", "node", id, "ago_ms",
                                                now_ms - join.ended_ms, "duration_ms",
                                                join.ended_ms - join.began_ms, "has_gap", true));
            continue;
        }
        if (!o || o->is_minority_view || !(o->ended_ms || is_joining))
            continue;
        const json_int_t end_ms = o->ended_ms ? o->ended_ms : now_ms;
        json_array_append_new(list,
                              json_pack("{s:s, s:I, s:I}", "node", id, "ago_ms", now_ms - end_ms,
                                        "duration_ms", end_ms - o->began_ms));
    }
    if (json_array_size(list) > 0)
        json_set_value(report, "outages", json_incref(list));
}

void cause_watch_report(struct cause_watch *w, json_t **report)
{
    const bool is_whole = json_is_true(json_object_get(*report, "whole"));
    const struct disturbance now = {.since = w->reported,
                                    .position = timeline_last(w->past.timeline),
                                    .report = ++w->report_count,
                                    .is_after_gap = is_whole && w->is_after_gap,
                                    .time = adapter_wall_seconds(),
                                    .began_ms = adapter_now_ms()};
    note_view(w, is_whole, now.began_ms);
    add_operations(w, report, is_whole, now.began_ms);
    if (*report)
        json_set_value(*report, "number", json_integer(now.report));
    if (is_whole)
        json_set_value(*report, "seen_ms",
                       json_integer(w->seeing_ms ? now.began_ms - w->seeing_ms : 0));
    outages_note_state(w->past.outages, w->snapshot, json_object_get(*report, "nodes"),
                       now.position, w->is_after_gap, now.began_ms);
    if (is_whole)
        add_ended_outages(w, *report, now.began_ms);
    disturbances_note_state(w->past.disturbances, w->snapshot, *report, w->past.outages, &now);
    w->reported = now.position;
    w->is_after_gap = false;
}

struct cause_watch *cause_watch_create(const struct cluster_snapshot *snapshot,
                                       const struct cause_surroundings *surroundings)
{
    const struct cluster_timing *timing = objects_timing(snapshot->objects);
    struct cause_watch *w = g_new(struct cause_watch, 1);
    *w = (struct cause_watch){
        .snapshot = snapshot,
        .around = *surroundings,
        .past = {timeline_create(timing), outages_create(timing), disturbances_create()},
        .operations = operations_create(),
        .cache.replays = g_ptr_array_new_with_free_func(replay_destroy)};
    return w;
}

void cause_watch_destroy(struct cause_watch *w)
{
    scheduler_cancel(w->job);
    g_clear_handle_id(&w->idle, g_source_remove);
    g_clear_handle_id(&w->replay_idle, g_source_remove);
    g_clear_handle_id(&w->cache_timer, g_source_remove);
    g_list_free_full(w->questions.head, free_question);
    g_list_free_full(w->fencings.head, free_past_fencing);
    clear_inquiry_cache(w);
    g_ptr_array_unref(w->cache.replays);
    operations_destroy(w->operations);
    disturbances_destroy(w->past.disturbances);
    outages_destroy(w->past.outages);
    timeline_destroy(w->past.timeline);
    g_free(w);
}
