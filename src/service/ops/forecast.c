/* SPDX-License-Identifier: MIT */
#include <inttypes.h>
#include <stdio.h>

#include "base/json_text.h"
#include "base/text.h"
#include "engine/pacemaker/mismatch.h"
#include "engine/unused_state.h"
#include "model/forecast.h"
#include "service/crash_loops.h"
#include "service/forgotten_engine.h"
#include "service/guard/address_guard.h"
#include "service/guard/disk_paths.h"
#include "service/ops/survey.h"
#include "service/request.h"

/* The operations that say what would happen after the loss of a node, and the remedies. */

#define LONGEST_WAIT_MS 50000 /* the library gives up after a minute */

/* ---- the forecast ---- */

/* Returns whether the journal continues without the node. Half of the voters suffice. */
static bool keeps_journal_majority(const json_t *nodes, const char *lost)
{
    const json_t *node;
    size_t i, left = 0;
    bool is_member = false;
    json_array_foreach (nodes, i, node) {
        const char *name = json_string_value(json_object_get(node, "name"));
        const char *state = json_string_value(json_object_get(node, "state"));
        const bool is_lost = name && text_equal(name, lost);
        is_member = is_member || is_lost;
        left += !is_lost && state && strcmp(state, "voter") == 0;
    }
    return !is_member || 2 * left >= json_array_size(nodes);
}

/* Appends a clause such as "; clusportd is missing on a, b", if any node is in that state. */
static void append_nodes_in_state(struct buffer *text, const json_t *nodes, const char *state,
                                  const char *words)
{
    const json_t *node;
    size_t i;
    json_array_foreach (nodes, i, node) {
        const char *name = json_string_value(json_object_get(node, "name"));
        const char *found = json_string_value(json_object_get(node, "state"));
        if (!name || !found || strcmp(found, state) != 0)
            continue;
        buffer_printf(text, "%s %s", words, name);
        words = ",";
    }
}

/* Returns NULL if out of memory. */
static json_t *make_journal_warning(const json_t *nodes, const char *lost)
{
    _cleanup_(buffer_fini) struct buffer text = {0};
    buffer_printf(&text, "without this node too few nodes run clusportd, so ClusPort would "
                         "record no events and accept no requests; Pacemaker does not need it");
    append_nodes_in_state(&text, nodes, "absent", "; clusportd is missing on");
    append_nodes_in_state(&text, nodes, "catching up", "; clusportd is catching up on");
    append_nodes_in_state(&text, nodes, "other history", "; clusportd has another history on");
    if (buffer_failed(&text))
        return NULL;
    return json_pack("{s:s, s:s, s:s%, s:n, s:n}", "kind", "journal", "node", lost, "text",
                     (const char *)text.data, text.size, "time", "remedy");
}

/* Adds a warning for each node that runs groups, and without which the journal would stop. */
static int add_journal_warnings(const struct request *r, json_t *forecast)
{
    _cleanup_(buffer_fini) struct buffer text = {0};
    json_auto_t *status = NULL, *seen = json_object();
    const json_t *group;
    size_t i;
    int result = pipeline_journal_status(r->service->pipeline, &text);
    if (result == 0)
        result = json_text_parse((const char *)text.data, text.size, NULL, &status);
    json_array_foreach (json_object_get(forecast, "groups"), i, group) {
        const char *node = json_string_value(json_object_get(group, "node"));
        if (result < 0 || !node || json_object_get(seen, node))
            continue;
        result = json_object_set_new(seen, node, json_true());
        if (result == 0 && !keeps_journal_majority(json_object_get(status, "nodes"), node))
            result =
                json_array_append_new(json_object_get(forecast, "warnings"),
                                      make_journal_warning(json_object_get(status, "nodes"), node));
    }
    return result;
}

/* An empty forecast must not pass for that of the Pacemaker cluster. A service that has its own
 * objects only warns. */
static int add_engine_warning(const struct request *r, json_t *forecast)
{
    const char *text = forgotten_engine_warning(r->service->options);
    if (!text)
        return 0;
    if (!is_unused_embedded_state(request_model(r)))
        return json_array_append_new(json_object_get(forecast, "warnings"),
                                     json_pack("{s:s, s:n, s:s, s:n, s:n}", "kind", "engine",
                                               "node", "text", text, "time", "remedy"));
    json_auto_t *unknown = json_pack("{s:s, s:s}", "state", "unknown", "detail", text);
    return json_object_update(forecast, unknown);
}

/* Without an engine nothing keeps the states or the forecast up to date. */
static int add_conditions_and_health(const struct request *r, const json_t *stored,
                                     json_t *forecast)
{
    const struct pipeline *p = r->service->pipeline;
    const bool may_fold = ((const struct private_GetForecastEx *)r->args)->may_fold;
    json_t *warnings = json_object_get(forecast, "warnings");
    if (conditions_append_own(warnings, r->service) < 0 ||
        conditions_append_ignored_values(warnings, request_model(r)) < 0 ||
        address_guard_add_conditions(request_model(r), warnings) < 0)
        return -1;
    if (!r->service->options->is_replayed &&
        disk_paths_add_warnings(request_model(r), pipeline_knows_states(p), warnings) < 0)
        return -1;
    if (pipeline_storage_state(p) != STORAGE_FAILS)
        return forecast_add_health(request_model(r), stored, pipeline_knows_states(p), may_fold,
                                   forecast);
    json_auto_t *outdated =
        json_pack("{s:s, s:s}", "state", "outdated", "detail", "the journal cannot be written");
    if (json_object_update(forecast, outdated) < 0)
        return -1;
    return forecast_add_health(request_model(r), stored, false, may_fold, forecast);
}

/* Clears the remedies at any depth. That allocates nothing, because it only replaces values. */
static void withhold_forecast_remedies(json_t *value)
{
    const char *key;
    json_t *inner;
    if (json_object_get(value, "remedy"))
        json_object_set_new(value, "remedy", json_null());
    for (size_t i = 0; i < json_array_size(value); i++)
        withhold_forecast_remedies(json_array_get(value, i));
    json_object_foreach (value, key, inner)
        withhold_forecast_remedies(inner);
}

/* Returns NULL if out of memory. */
static json_t *build_forecast(const struct request *r, const char *doubt)
{
    const struct pipeline *p = r->service->pipeline;
    char leader_id[16];
    snprintf(leader_id, sizeof(leader_id), "%" PRIu32, pipeline_leader(p));
    const struct object *leader = model_object(request_model(r), OBJECT_NODE, leader_id);
    _cleanup_free_ char *mismatch = NULL;
    json_auto_t *stored = NULL;
    if (mismatch_describe(request_model(r), NULL, &mismatch) < 0 ||
        forecast_read_stored(request_model(r), &stored) < 0)
        return NULL;
    if (pipeline_lacks_only_leader(p))
        doubt = pipeline_no_leader_reason(p);
    else if (pipeline_corosync_wait(p))
        doubt = "Corosync is waiting, so this node knows only the last forecast";
    else if (!pipeline_knows_states(p))
        doubt = r->service->options->is_replayed
                    ? "the files end without quorum"
                    : "this node has no quorum, so it knows only the last forecast";
    else if (mismatch)
        doubt = mismatch;
    json_auto_t *forecast =
        forecast_describe(request_model(r), stored, leader ? leader->name : NULL, doubt);
    const struct private_GetForecastEx *q = r->args;
    if (!forecast || (!q->skips_single_groups &&
                      forecast_add_single_groups(request_model(r), q->may_fold, forecast) < 0))
        return NULL;
    if (add_journal_warnings(r, forecast) < 0 || add_engine_warning(r, forecast) < 0 ||
        add_conditions_and_health(r, stored, forecast) < 0)
        return NULL;
    /* Each status reads the stored forecast, and has no use for notes. */
    if (q->max_wait > 0 &&
        disk_paths_add_notes(request_model(r), !r->service->options->is_replayed, forecast) < 0)
        return NULL;
    if (q->max_wait > 0 && forecast_add_notes(stored, forecast) < 0)
        return NULL;
    if (q->max_wait == 0 && forecast_add_conditions(stored, forecast) < 0)
        return NULL;
    if (q->max_wait == 0 && !r->service->options->is_replayed &&
        crash_loops_add_conditions(request_model(r), forecast) < 0)
        return NULL;
    /* This node would refuse the commands, and Pacemaker would drop what its own tools change. */
    if (!pipeline_knows_states(p) && !pipeline_corosync_wait(p) &&
        !r->service->options->is_replayed) {
        withhold_forecast_remedies(json_object_get(forecast, "groups"));
        withhold_forecast_remedies(json_object_get(forecast, "notes"));
        withhold_forecast_remedies(json_object_get(forecast, "conditions"));
    }
    return json_incref(forecast);
}

static uint32_t set_forecast(struct request *r, const json_t *forecast)
{
    struct private_GetForecastEx *a = r->args;
    _cleanup_(buffer_fini) struct buffer text = {0};
    if (!forecast || forecast_write(forecast, &text) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    return request_set_bytes(r, text.data, text.size, &a->forecast);
}

/* A call of GetForecastEx that waits for the leader, in the call's arena. In a cluster the leader's
 * answer costs a commit, and programs that may only read can ask for it. So one question at a time
 * serves all calls that came before it. */
struct forecast_wait {
    struct request *request;
    struct forecast_wait *next, **link;
    sd_event_source *timeout;
    bool is_asked; /* the question under way began after this call */
};

struct forecast_question {
    struct pipeline_request flight;
    struct service *service;
};

static struct request *forecast_wait_remove(struct forecast_wait *w)
{
    *w->link = w->next;
    if (w->next)
        w->next->link = w->link;
    sd_event_source_disable_unref(w->timeout);
    rpc_call_on_gone(w->request->call, NULL, NULL);
    return w->request;
}

/* Replies at once, because the leader may be the reason that nothing becomes durable. */
static void reply_with_forecast(struct request *r, const json_t *forecast)
{
    request_reply(r, set_forecast(r, forecast));
}

static void answer_forecast_wait(struct forecast_wait *w, const char *doubt)
{
    struct request *r = forecast_wait_remove(w);
    json_auto_t *forecast = build_forecast(r, doubt);
    if (text_equal(json_string_value(json_object_get(forecast, "state")), "current"))
        survey_run(r, forecast, reply_with_forecast);
    else
        reply_with_forecast(r, forecast);
}

void forecast_waits_published(struct service *s)
{
    while (s->forecast_waits && pipeline_corosync_wait(s->pipeline))
        answer_forecast_wait(s->forecast_waits, NULL);
}

static void on_forecast_wait_gone(struct rpc_call *, void *data)
{
    request_reply(forecast_wait_remove(data), ERR_CANCELLED);
}

static int on_forecast_timeout(sd_event_source *, uint64_t, void *data)
{
    answer_forecast_wait(data, "the cluster has not settled, or its leader does not answer");
    return 0;
}

static void answer_asked_waits(struct service *s, uint32_t code, const char *reason)
{
    const char *doubt = !code ? NULL : reason ? reason : error_sentence(code);
    for (struct forecast_wait *w = s->forecast_waits, *next; w; w = next) {
        next = w->next;
        if (w->is_asked)
            answer_forecast_wait(w, doubt);
    }
}

static void ask_for_forecast(struct service *s);

static void on_forecast_answered(struct pipeline_wait *w, uint32_t error)
{
    _cleanup_free_ struct forecast_question *q =
        container_of(w, struct forecast_question, flight.wait);
    q->service->asks_for_forecast = false;
    answer_asked_waits(q->service, error ? error : q->flight.result, q->flight.reason);
    free(q->flight.reason);
    ask_for_forecast(q->service);
}

static void ask_for_forecast(struct service *s)
{
    if (s->asks_for_forecast || !s->forecast_waits)
        return;
    for (struct forecast_wait *w = s->forecast_waits; w; w = w->next)
        w->is_asked = true;
    struct forecast_question *q = calloc(1, sizeof(*q));
    if (!q) {
        answer_asked_waits(s, ERR_NOT_ENOUGH_MEMORY, NULL);
        return;
    }
    q->service = s;
    q->flight.wait.done = on_forecast_answered;
    s->asks_for_forecast = true;
    const uint32_t code = pipeline_request(
        s->pipeline, &(struct model_command){.kind = COMMAND_AWAIT_FORECAST}, &q->flight);
    if (code)
        on_forecast_answered(&q->flight.wait, code);
}

/* Adds the conditions of the nodes, which are asked again if their answers are old. */
static uint32_t serve_stored_forecast(struct request *r, survey_done *done)
{
    json_auto_t *stored = build_forecast(r, NULL);
    if (stored && survey_cache_is_old(r->service)) {
        survey_cache_refresh(r, stored, done);
        return REQUEST_PENDING;
    }
    if (survey_cache_add(r->service, stored) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    return set_forecast(r, stored);
}

/* Replies when all that the forecast shows is durable. */
static void answer_with_forecast(struct request *r, const json_t *forecast)
{
    request_answer(r, set_forecast(r, forecast));
}

static uint32_t serve_forecast(struct request *r, uint32_t max_wait)
{
    struct service *s = r->service;
    const bool is_mirror = model_cluster(request_model(r))->is_mirror;
    if (!is_mirror && max_wait == 0 && !s->options->is_replayed)
        return serve_stored_forecast(r, answer_with_forecast);
    if (s->options->is_replayed || !is_mirror || !pipeline_knows_states(s->pipeline)) {
        json_auto_t *stored = build_forecast(r, NULL);
        if (!stored || is_mirror || max_wait == 0)
            return set_forecast(r, stored);
        survey_run_on_machine(r, stored, answer_with_forecast);
        return REQUEST_PENDING;
    }
    if (max_wait == 0)
        return serve_stored_forecast(r, reply_with_forecast);
    struct forecast_wait *w = request_alloc(r, sizeof(*w));
    if (!w || sd_event_add_time_relative(s->loop, &w->timeout, CLOCK_MONOTONIC,
                                         (uint64_t)MIN(max_wait, LONGEST_WAIT_MS) * 1000, 1000,
                                         on_forecast_timeout, w) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    w->request = r;
    w->next = s->forecast_waits;
    w->link = &s->forecast_waits;
    if (w->next)
        w->next->link = &w->next;
    s->forecast_waits = w;
    rpc_call_on_gone(r->call, on_forecast_wait_gone, w);
    ask_for_forecast(s);
    return REQUEST_PENDING;
}

PRIVATE_OPERATION(GetForecastEx)
{
    return serve_forecast(r, a->max_wait);
}

/* ---- remedies ---- */

PRIVATE_OPERATION(CleanUpResource)
{
    const struct resource *resource = model_resource(request_model(r), a->resource_id);
    if (!resource)
        return ERR_RESOURCE_NOT_FOUND;
    command->kind = COMMAND_CLEAN_UP_RESOURCE;
    command->object_id = resource->o.id;
    return ERR_SUCCESS;
}

PRIVATE_OPERATION(SetMaintenanceMode)
{
    command->kind = COMMAND_SET_MAINTENANCE_MODE;
    command->number = a->is_on ? MAINTENANCE_MODE_ON : MAINTENANCE_MODE_OFF;
    return ERR_SUCCESS;
}
