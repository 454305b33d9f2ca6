/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/watch/risk_watch.h"

#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/json_fields.h"
#include "pacemaker-adapter/risk/assess.h"
#include "pacemaker-adapter/risk/forecast_report.h"
#include "pacemaker-adapter/risk/old_data.h"
#include "pacemaker-adapter/risk/patches.h"
#include "pacemaker-adapter/watch/fence_query.h"
#include "pacemaker-adapter/watch/risk_worker.h"

/* Decides when the forecast is computed. Changes are counted, and the forecast is current if it
 * covers the last one. */

#define QUIET_MS 300 /* Pacemaker begins its response to a change within this time */
/* after this time a cluster that does not come to rest is taken as it is */
#define PATIENCE_MS 5000
/* votes that change silently are read this often */
#define VOTES_MS 10000
#define RETRY_MS 60000    /* a forecast that has failed is tried again after this time */
#define OLD_DATA_MS 10000 /* a warning about old data is reviewed this often */

struct risk_watch {
    const struct cluster_snapshot *snapshot;
    struct cib_connection *connection;
    struct report_output *output;
    bool leads;
    json_t *memory;
    struct fence_query *fence_query;

    uint64_t changes; /* number of the last change */
    uint64_t covered; /* number of the last change that a report covers */
    int64_t changed_ms,
        outdated_ms; /* times of the last change, and of the first that is not covered */
    bool is_shown_outdated;
    bool has_failed;     /* the last forecast is unknown */
    bool is_premature;   /* the last forecast began right after a change */
    json_t *outside;     /* facts outside the CIB as they were last seen */
    json_t *votes;       /* votes on which the last forecast rests */
    bool must_poll;      /* these votes can change silently */
    int64_t valid_until; /* time at which a date or an expiring failure outdates the forecast */
    json_t *waiting;     /* numbers of the requests that wait for the next worker */
    guint timer, old_data_timer;

    struct risk_worker *worker;
    struct {
        enum risk_task task;
        uint64_t changes; /* number of the last change that it has */
        bool is_at_rest;
        bool must_finish; /* a change does not cancel it */
        json_t *requests; /* numbers of the requests that its result answers */
    } job;
};

static void plan_next_step(struct risk_watch *w);

/* ---- reports ---- */

static void answer_waiting(struct risk_watch *w, json_t *requests)
{
    for (size_t i = 0; i < json_array_size(requests); i++)
        report_output_line(w->output,
                           json_pack("{s:s, s:O, s:i, s:s}", "report", "answer", "request",
                                     json_array_get(requests, i), "code", 0, "reason", ""));
    json_array_clear(requests);
}

static void move_requests(json_t *to, json_t *from)
{
    if (json_array_extend(to, from) < 0)
        abort();
    json_array_clear(from);
}

static void show_outdated(struct risk_watch *w)
{
    if (!w->is_shown_outdated)
        report_output_line(w->output, forecast_report_state("outdated", "the cluster has changed"));
    w->is_shown_outdated = true;
}

/* Sends a forecast that covers the changes up to this one. After a later change the requests wait
 * for the next forecast. */
static void send_forecast(struct risk_watch *w, json_t *report, uint64_t covered)
{
    json_set_value(report, "memory", json_incref(w->memory));
    report_output_line(w->output, report);
    w->covered = covered;
    w->is_shown_outdated = false;
    w->outdated_ms = adapter_now_ms();
    if (w->covered == w->changes) {
        answer_waiting(w, w->job.requests);
    } else {
        show_outdated(w);
        move_requests(w->waiting, w->job.requests);
    }
}

/* ---- changes ---- */

static void cancel_job(struct risk_watch *w)
{
    risk_worker_cancel(TAKE_PTR(w->worker));
    move_requests(w->waiting, w->job.requests);
}

static void note_change(struct risk_watch *w)
{
    w->changed_ms = adapter_now_ms();
    if (w->covered == w->changes++)
        w->outdated_ms = w->changed_ms;
    if (w->worker && !w->job.must_finish)
        cancel_job(w);
}

/* In a large cluster the first operation of a move comes later than QUIET_MS after its
 * constraint. */
static bool is_at_rest(const struct cluster_snapshot *s)
{
    CIB_FOREACH (c, cib_first(cib_first(s->tree, "configuration"), "constraints"), "rsc_location") {
        if (cib_id_has_prefix(c, CIB_MOVE))
            return false;
    }
    return forecast_is_at_rest(s->state);
}

/* Returns whether a forecast that begins now is likely to last. */
static bool is_worth_computing(const struct risk_watch *w)
{
    return is_at_rest(w->snapshot) && !fence_query_is_awaited(w->fence_query);
}

static void on_fencer_answered(void *watch)
{
    struct risk_watch *w = watch;
    note_change(w);
    plan_next_step(w);
}

/* ---- the worker ---- */

static bool is_awaited(const struct risk_watch *w)
{
    return json_array_size(w->waiting) + json_array_size(w->job.requests) > 0;
}

/* Each report costs a commit, so there is none unless a request waits. */
static void on_risk_progress(int done, int total, void *watch)
{
    const struct risk_watch *w = watch;
    g_autofree char *detail =
        g_strdup_printf("simulating the loss of node %d of %d", done + 1, total);
    if (is_awaited(w))
        report_output_line(w->output, forecast_report_state("outdated", detail));
}

static void on_votes_read(json_t *result, void *watch)
{
    struct risk_watch *w = watch;
    const json_t *votes = json_object_get(result, "votes");
    w->worker = NULL;
    if (votes == w->votes || json_equal(votes, w->votes)) {
        answer_waiting(w, w->job.requests);
    } else {
        move_requests(w->waiting, w->job.requests);
        note_change(w);
    }
    plan_next_step(w);
}

static void on_risks_assessed(json_t *result, void *watch)
{
    struct risk_watch *w = watch;
    json_t *forecast = json_object_get(result, "forecast");
    json_t *report = forecast_report_result(forecast, w->job.is_at_rest);
    w->worker = NULL;
    w->has_failed = !forecast;
    json_decref(w->votes);
    w->votes = json_incref(json_object_get(result, "votes"));
    w->must_poll = json_is_true(json_object_get(result, "must_poll"));
    send_forecast(w, report, w->job.changes);
    plan_next_step(w);
}

/* A computation that is overdue or long must finish, or a busy cluster would never get an
 * answer. */
static void start_job(struct risk_watch *w, enum risk_task task)
{
    const struct cluster_state *s = w->snapshot->state;
    const int64_t now = adapter_now_ms();
    risk_worker_done *done = task == RISK_ASSESS ? on_risks_assessed : on_votes_read;
    w->job.task = task;
    w->job.changes = w->changes;
    w->job.is_at_rest = now >= w->changed_ms + QUIET_MS && is_at_rest(w->snapshot);
    w->job.must_finish =
        task == RISK_ASSESS && (now >= w->outdated_ms + PATIENCE_MS || risk_is_costly(s));
    move_requests(w->job.requests, w->waiting);
    if (task == RISK_ASSESS) {
        w->is_premature = now < w->changed_ms + QUIET_MS;
        w->valid_until = s->valid_until;
        memory_merge_bans(w->memory, NULL, w->snapshot->tree);
    }
    w->worker = risk_worker_start(task, w->snapshot, w->memory, fence_query_answers(w->fence_query),
                                  done, on_risk_progress, w);
    if (!w->worker)
        done(NULL, w);
    else if (is_awaited(w))
        risk_worker_hurry(w->worker);
}

static gboolean on_risk_timer(void *watch)
{
    struct risk_watch *w = watch;
    w->timer = 0;
    cib_connection_update(w->connection);
    if (w->worker || !w->snapshot->state)
        return G_SOURCE_REMOVE;
    fence_query_update(w->fence_query);
    const int64_t now = adapter_now_ms();
    if (w->covered == w->changes)
        start_job(w, w->has_failed || w->is_premature ? RISK_ASSESS : RISK_READ_VOTES);
    else if (now >= w->outdated_ms + PATIENCE_MS ||
             (now >= w->changed_ms + QUIET_MS && is_worth_computing(w)))
        start_job(w, RISK_ASSESS);
    else
        plan_next_step(w);
    return G_SOURCE_REMOVE;
}

/* Returns the time until the next step, or -1 if only a change or a request causes one. */
static int64_t find_delay_ms(const struct risk_watch *w)
{
    const int64_t now = adapter_now_ms(), quiet = w->changed_ms + QUIET_MS,
                  overdue = w->outdated_ms + PATIENCE_MS;
    const struct cluster_state *s = w->snapshot->state;
    if (w->covered != w->changes)
        return MAX(
            (now < quiet || !s || is_worth_computing(w) ? MIN(quiet, overdue) : overdue) - now, 0);
    if (w->is_premature)
        return MAX(quiet - now, 0); /* otherwise a quiet cluster would stay "not at rest" */
    if (json_array_size(w->waiting) > 0)
        /* the votes are read again, because Corosync announces no change of its settings */
        return 0;
    return w->has_failed ? RETRY_MS : w->must_poll ? VOTES_MS : -1;
}

static void plan_next_step(struct risk_watch *w)
{
    g_clear_handle_id(&w->timer, g_source_remove);
    if (!w->leads) {
        fence_query_pause(w->fence_query);
        answer_waiting(w, w->waiting);
    } else if (!w->snapshot->tree) {
        cancel_job(w);
        if (w->covered != w->changes)
            send_forecast(w,
                          forecast_report_state("unknown", cib_connection_trouble(w->connection)),
                          w->changes);
        answer_waiting(w, w->waiting);
    } else {
        if (w->covered != w->changes)
            show_outdated(w);
        const int64_t delay = w->worker ? -1 : find_delay_ms(w);
        if (delay >= 0)
            w->timer = g_timeout_add((guint)delay, on_risk_timer, w);
    }
}

/* ---- old data ---- */

static gboolean on_old_data_timer(void *watch)
{
    struct risk_watch *w = watch;
    w->old_data_timer = 0;
    cib_connection_update(w->connection);
    risk_watch_state(w);
    return G_SOURCE_REMOVE;
}

/* The service gets the memory at once, because a promotion can come before the next forecast. */
static void review_old_data(struct risk_watch *w)
{
    if (old_data_update(w->memory, w->snapshot, adapter_wall_seconds())) {
        json_t *report = forecast_report_state("outdated", "the cluster has changed");
        json_set_value(report, "memory", json_incref(w->memory));
        report_output_line(w->output, report);
        w->is_shown_outdated = true;
        note_change(w);
    }
    if (!w->old_data_timer && old_data_is_remembered(w->memory))
        w->old_data_timer = g_timeout_add(OLD_DATA_MS, on_old_data_timer, w);
}

/* ---- commands and events ---- */

void risk_watch_lead(struct risk_watch *w, const json_t *command)
{
    w->leads = json_is_true(json_object_get(command, "leads"));
    w->is_shown_outdated = false;
    memory_merge_bans(w->memory, json_object_get(command, "memory"), NULL);
    old_data_take_over(w->memory, json_object_get(command, "memory"));
    cancel_job(w);
    note_change(w);
    cib_connection_update(w->connection);
    if (w->leads)
        review_old_data(w);
    plan_next_step(w);
}

void risk_watch_await(struct risk_watch *w, const json_t *request)
{
    json_t *number = json_object_get(request, "request");
    const bool is_under_way =
        w->worker && w->job.task == RISK_ASSESS && w->job.changes == w->changes;
    if (!json_is_integer(number))
        return;
    if (json_array_append(is_under_way ? w->job.requests : w->waiting, number) < 0)
        abort();
    if (w->worker)
        risk_worker_hurry(w->worker);
    cib_connection_update(w->connection);
    plan_next_step(w);
}

void risk_watch_reread(struct risk_watch *w)
{
    note_change(w);
}

/* The report that follows the patch comes first, so only risk_watch_state() sends anything. */
void risk_watch_patch(struct risk_watch *w, const xmlNode *patch)
{
    patch_note_bans(w->memory, patch, w->snapshot->external.author,
                    g_get_real_time() / G_USEC_PER_SEC);
    if (w->leads && patch_concerns_scheduler(patch, w->snapshot->tree))
        note_change(w);
}

void risk_watch_state(struct risk_watch *w)
{
    const struct external_state *e = &w->snapshot->external;
    const struct cluster_state *s = w->snapshot->state;
    if (!w->leads)
        return;
    review_old_data(w);
    json_auto_t *outside =
        json_must(json_pack("[b, b, O?, O?, O?, s?]", s != NULL, e->is_quorate, e->members,
                            e->configured, e->fencing_errors, e->isolating_agent));
    if (!json_equal(outside, w->outside) || (s && s->now >= w->valid_until)) {
        json_decref(w->outside);
        w->outside = json_must(json_deep_copy(outside));
        w->valid_until = INT64_MAX;
        note_change(w);
    }
    if (w->covered != w->changes)
        plan_next_step(w);
}

struct risk_watch *risk_watch_create(const struct cluster_snapshot *snapshot,
                                     struct cib_connection *connection,
                                     struct report_output *output)
{
    struct risk_watch *w = g_new(struct risk_watch, 1);
    *w = (struct risk_watch){.snapshot = snapshot,
                             .connection = connection,
                             .output = output,
                             .memory = json_must(json_object()),
                             .valid_until = INT64_MAX,
                             .waiting = json_must(json_array()),
                             .job.requests = json_must(json_array())};
    w->fence_query = fence_query_create(snapshot, connection, on_fencer_answered, w);
    return w;
}

void risk_watch_destroy(struct risk_watch *w)
{
    risk_worker_cancel(w->worker);
    fence_query_destroy(w->fence_query);
    g_clear_handle_id(&w->timer, g_source_remove);
    g_clear_handle_id(&w->old_data_timer, g_source_remove);
    json_decref(w->memory);
    json_decref(w->outside);
    json_decref(w->votes);
    json_decref(w->waiting);
    json_decref(w->job.requests);
    g_free(w);
}
