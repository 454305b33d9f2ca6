/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/watch/configuration_preview.h"

#include "base/error.h"
#include "pacemaker-adapter/adapter.h"
#include "pacemaker-adapter/io/corosync_votes.h"
#include "pacemaker-adapter/io/scheduler.h"
#include "pacemaker-adapter/json_fields.h"
#include "pacemaker-adapter/preview/configuration.h"
#include "pacemaker-adapter/risk/forecast_report.h"
#include "pacemaker-adapter/watch/risk_worker.h"

#define MAX_CONFIGURATION_PREVIEWS 4 /* each has several copies of the CIB, and two processes */
#define SCHEDULING_MS 45000          /* for all runs of the scheduler; a caller waits for 60 s */

struct configuration_previews {
    const struct cluster_snapshot *snapshot;
    struct cib_connection *connection;
    struct report_output *output;
    GQueue running;
};

struct running_preview {
    struct configuration_previews *all;
    json_int_t number;
    const json_t *request; /* valid only in the forked process */
    struct risk_worker *worker;
};

/* ---- in the forked process ---- */

static int64_t scheduling_ends_ms;

static struct transition *schedule_in_time(const xmlDoc *cib)
{
    const int64_t left_ms = scheduling_ends_ms - adapter_now_ms();
    if (left_ms <= 0)
        return NULL;
    return scheduler_run_blocking_with(cib,
                                       (struct scheduler_options){.limit_ms = (unsigned)left_ms});
}

static json_t *compute_configuration_preview(const void *preview)
{
    const struct running_preview *v = preview;
    const struct cluster_snapshot *snapshot = v->all->snapshot;
    const json_t *file = json_object_get(v->request, "configuration");
    struct votes votes;
    const struct risk_question q = {
        .snapshot = snapshot,
        .votes = corosync_read_votes(&snapshot->external, &votes) ? &votes : NULL,
        .memory = json_object_get(v->request, "memory"),
        .editor = forecast_find_editor(),
        .schedule = schedule_in_time};
    scheduling_ends_ms = adapter_now_ms() + SCHEDULING_MS;
    return configuration_preview(&q, json_text_field(v->request, "configuration"),
                                 json_string_length(file));
}

/* ---- in the adapter ---- */

static void report_unanswered_preview(const struct configuration_previews *all, json_int_t number,
                                      uint32_t code, const char *reason)
{
    report_output_line(all->output,
                       json_pack("{s:s, s:I, s:I, s:s}", "report", "answer", "request", number,
                                 "code", (json_int_t)code, "reason", reason ? reason : ""));
}

static void on_configuration_previewed(json_t *answer, void *preview)
{
    g_autofree struct running_preview *v = preview;
    g_queue_remove(&v->all->running, v);
    if (!answer) {
        report_unanswered_preview(v->all, v->number, ERR_CAN_NOT_COMPLETE,
                                  "the process that computes the preview has failed");
        return;
    }
    json_set_text(answer, "report", "answer");
    json_set_value(answer, "request", json_integer(v->number));
    report_output_line(v->all->output, json_incref(answer));
}

void configuration_previews_ask(struct configuration_previews *all, const json_t *request)
{
    const json_int_t number = json_integer_value(json_object_get(request, "request"));
    cib_connection_update(all->connection);
    if (!all->snapshot->tree) {
        report_unanswered_preview(all, number, ERR_CLUSTER_NODE_NOT_READY,
                                  cib_connection_trouble(all->connection));
        return;
    }
    if (scheduler_awaits_nodes(all->snapshot->state)) {
        report_unanswered_preview(all, number, ERR_CAN_NOT_COMPLETE,
                                  "this node has no quorum, or a node is joining; try again later");
        return;
    }
    g_autofree struct running_preview *v = g_new(struct running_preview, 1);
    *v = (struct running_preview){.all = all, .number = number, .request = request};
    if (all->running.length < MAX_CONFIGURATION_PREVIEWS)
        v->worker =
            risk_worker_compute(compute_configuration_preview, on_configuration_previewed, v);
    if (v->worker)
        g_queue_push_tail(&all->running, TAKE_PTR(v));
    else
        report_unanswered_preview(all, number, ERR_CAN_NOT_COMPLETE,
                                  "too many previews are running; try again later");
}

struct configuration_previews *
configuration_previews_create(const struct cluster_snapshot *snapshot,
                              struct cib_connection *connection, struct report_output *output)
{
    struct configuration_previews *all = g_new(struct configuration_previews, 1);
    *all = (struct configuration_previews){
        .snapshot = snapshot, .connection = connection, .output = output};
    return all;
}

void configuration_previews_destroy(struct configuration_previews *all)
{
    for (struct running_preview *v; (v = g_queue_pop_head(&all->running));) {
        risk_worker_cancel(v->worker);
        g_free(v);
    }
    g_free(all);
}
