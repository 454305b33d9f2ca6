/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "agent/unit_course.h"
#include "agent/unit_facts.h"
#include "agent/unit_operation.h"
#include "base/clock.h"
#include "base/json_read.h"
#include "base/macro.h"
#include "base/text.h"

/* Starts and stops a unit. Each is a job of systemd, whose end comes as a signal. A stop ends only
 * when the unit's parts have stopped too: unit_facts.h. */

#define DEFAULT_START_LIMIT_US 10000000 /* systemd's StartLimitIntervalSec= */

static int call_manager(struct unit_operation *u);

/* ---- stops ---- */

static void finish_unit_stop(struct unit_operation *u)
{
    const char *trigger = units_find_active_trigger(u->walk.units);
    _cleanup_free_ char *remark = trigger
                                      ? text_format("%s was left active, and can start %s again; "
                                                    "'clusport status' says whether it has",
                                                    trigger, u->unit)
                                      : NULL;

    u->o.has_remark = remark != NULL;
    operation_done(&u->o, AGENT_OK, remark ? remark : "");
}

/* systemd stops the parts too, but no job of the unit waits for them. A second request for a part
 * joins its job. At shutdown that request also frees the job from systemd's order. */
static void on_units_to_stop_read(struct unit_walk *w, const sd_bus_error *error)
{
    struct unit_operation *u = container_of(w, struct unit_operation, walk);

    if (error && u->stopped) {
        handle_bus_error(u, error);
        return;
    }
    const char *next = error ? u->unit : units_choose_stop(w->units, u->stopped);
    if (!next) {
        finish_unit_stop(u);
        return;
    }
    const bool is_part = strcmp(next, u->unit) != 0;
    free(u->part);
    u->part = is_part ? strdup(next) : NULL;
    if (is_part && !u->part)
        operation_retry(&u->o, strerror(ENOMEM));
    else if (call_manager(u) < 0)
        operation_retry(&u->o, BROKEN);
}

static int read_units_to_stop(struct unit_operation *u)
{
    return unit_walk_begin(&u->walk, u->bus, u->unit, &unit_query_stop, on_units_to_stop_read);
}

/* systemd would stop the healthy units that require the wrapper, and our start would not bring them
 * back. A running part needs the ordinary job, because it may refuse a stop of its own. */
static void on_failed_unit_read(struct unit_walk *w, const sd_bus_error *error)
{
    struct unit_operation *u = container_of(w, struct unit_operation, walk);

    u->stops_alone = !error && units_begin_with_wrapper(w->units);
    for (size_t i = 1; u->stops_alone && i < json_array_size(w->units); i++)
        u->stops_alone = !unit_is_running_part(json_array_get(w->units, i));
    if (call_manager(u) < 0)
        operation_retry(&u->o, BROKEN);
}

static void continue_unit_stop(struct unit_operation *u)
{
    if (!u->stopped)
        u->stopped = json_object();
    if (json_object_set_new(u->stopped, unit_of_job(u), json_true()) < 0)
        operation_retry(&u->o, strerror(ENOMEM));
    else if (read_units_to_stop(u) < 0)
        operation_retry(&u->o, BROKEN);
}

/* A part can have RefuseManualStop=yes. The job that systemd has given it will stop it, but at
 * shutdown that job may wait for the service. */
static void handle_refused_part(struct unit_operation *u, const sd_bus_error *e)
{
    char detail[512];

    snprintf(detail, sizeof(detail), "%s, which belongs to %s, has not stopped", u->part, u->unit);
    if (sd_bus_error_has_name(e, NO_SUCH_UNIT) || runner_is_shutting_down(u->o.runner))
        continue_unit_stop(u);
    else
        operation_retry(&u->o, detail);
}

/* ---- starts ---- */

/* A longer limit than the default is meant to end a loop, so only a request resets it. The default
 * would only delay the recovery. It still holds for a unit that others keep starting, such as its
 * socket, because that unit is not failed when we follow. */
static bool may_restart_reset_unit(const json_t *unit)
{
    const uint64_t interval_us =
        (uint64_t)json_integer_value(json_object_get(unit, "StartLimitIntervalUSec"));

    return interval_us <= DEFAULT_START_LIMIT_US &&
           strcmp(json_text_field(unit, "ActiveState"), "failed") == 0;
}

/* A failure of these calls only leaves the limit as it is. */
static void on_units_to_reset_read(struct unit_walk *w, const sd_bus_error *)
{
    struct unit_operation *u = container_of(w, struct unit_operation, walk);

    for (size_t i = 0; i < json_array_size(w->units); i++) {
        const json_t *unit = json_array_get(w->units, i);
        if (u->o.is_requested || (i == 0 && may_restart_reset_unit(unit)))
            sd_bus_call_method_async(u->bus, NULL, SYSTEMD, SYSTEMD_PATH, SYSTEMD_MANAGER,
                                     "ResetFailedUnit", NULL, NULL, "s",
                                     json_text_field(unit, "name"));
    }
    if (call_manager(u) < 0)
        operation_retry(&u->o, BROKEN);
}

static int reset_and_start_unit(struct unit_operation *u)
{
    static const char *const properties[] = {"StartLimitIntervalUSec", "ActiveState", "ConsistsOf",
                                             NULL};
    static const struct unit_query query = {.properties = properties, .links = unit_links_to_parts};

    return unit_walk_begin(&u->walk, u->bus, u->unit, &query, on_units_to_reset_read);
}

static void on_unit_ordered(struct unit_order *order)
{
    struct unit_operation *u = container_of(order, struct unit_operation, order);

    if (u->o.kind == OPERATION_PROBE)
        report_running_unit(u);
    else if (reset_and_start_unit(u) < 0)
        operation_retry(&u->o, BROKEN);
}

/* Orders the unit to stop after the service. Returns true if on_unit_ordered() continues the
 * operation. */
bool order_unit(struct unit_operation *u)
{
    u->order.unit = u->unit;
    u->order.resource_id = u->o.resource_id;
    u->order.done = on_unit_ordered;
    return unit_order_begin(&u->order, u->bus) > 0;
}

static void finish_with_start_limit(struct unit_operation *u)
{
    char what[DETAIL_SIZE];

    snprintf(what, sizeof(what), "%s has reached systemd's StartLimitBurst=", u->unit);
    finish_with_explanation(u, AGENT_START_LIMIT, &u->state, what);
}

bool is_unit_steady(const struct unit_state *s)
{
    const int64_t since_ms = (int64_t)(s->active_since_us / 1000);

    return unit_state_runs(s) && clock_now_ms(CLOCK_MONOTONIC) - since_ms >= UNIT_STEADY_MS;
}

/* systemd goes on restarting the unit meanwhile. A run that has begun in time may prove itself. */
void await_steady_unit(struct unit_operation *u)
{
    const bool runs = unit_state_runs(&u->state);
    char reason[DETAIL_SIZE];

    snprintf(reason, sizeof(reason), "%s has not stayed up for %d seconds yet", u->unit,
             UNIT_STEADY_MS / 1000);
    u->o.has_started = u->o.kind == OPERATION_START;
    if (is_unit_steady(&u->state))
        report_running_unit(u);
    else if (!operation_wait(&u->o, u->o.wait_ms + (runs ? 2ull * UNIT_STEADY_MS : 0), reason))
        finish_with_looping_unit(u, &u->state);
}

static void finish_with_failed_start(struct unit_operation *u)
{
    char what[DETAIL_SIZE];

    /* After another end of the job, the unit's result is that of an earlier run. */
    if (strcmp(u->job_result, "failed") != 0) {
        u->state.result[0] = '\0';
    } else if (unit_state_is_at_start_limit(&u->state, u->o.begun_us)) {
        finish_with_start_limit(u);
        return;
    }
    if (unit_state_has_failure(&u->state))
        snprintf(what, sizeof(what), "%s failed", u->unit);
    else
        snprintf(what, sizeof(what), "the start job of %s ended: %s", u->unit, u->job_result);
    finish_with_explanation(u, AGENT_GENERIC, &u->state, what);
}

/* A start job is "done" too if the unit's conditions are not met, and then nothing runs. */
void judge_started_unit(struct unit_operation *u)
{
    const struct unit_state *s = &u->state;
    char what[DETAIL_SIZE];

    snprintf(what, sizeof(what), "%s is %s after its start: %s", u->unit, s->active,
             s->unmet_condition[0] ? s->unmet_condition : "it has already exited");
    if (unit_state_is_down(s) && s->unmet_condition[0])
        operation_done(&u->o, AGENT_GENERIC, what);
    else if (unit_state_is_down(s) && s->job == 0 && !unit_state_awaits_restart(s))
        finish_with_explanation(u, AGENT_GENERIC, s, what);
    else if (u->o.care == CARE_LOOP)
        await_steady_unit(u);
    else
        report_running_unit(u);
}

static int on_started_unit(sd_bus_message *m, void *userdata, sd_bus_error *)
{
    struct unit_operation *u = userdata;
    const sd_bus_error *refusal = sd_bus_message_get_error(m);

    u->call = sd_bus_slot_unref(u->call);
    if (!refusal)
        unit_state_read(&u->state, m);
    if (u->o.care == CARE_LOOP && unit_state_awaits_restart(&u->state))
        await_steady_unit(u);
    else if (strcmp(u->job_result, "done") != 0)
        finish_with_failed_start(u);
    else if (refusal)
        handle_bus_error(u, refusal);
    else
        judge_started_unit(u);
    return 0;
}

/* ---- jobs ---- */

void handle_job_result(struct unit_operation *u, const char *unit, const char *result)
{
    char detail[512];

    if (u->o.kind == OPERATION_START) {
        snprintf(u->job_result, sizeof(u->job_result), "%s", result);
        free(TAKE_PTR(u->path));
        if (sd_bus_path_encode(SYSTEMD_PATH "/unit", unit, &u->path) < 0 ||
            ask_for_unit_state(u, on_started_unit) < 0)
            operation_done(&u->o, AGENT_GENERIC, BROKEN);
    } else if (strcmp(result, "done") != 0) {
        snprintf(detail, sizeof(detail), "the stop job of %s ended: %s", unit, result);
        operation_done(&u->o, AGENT_GENERIC, detail);
    } else {
        continue_unit_stop(u);
    }
}

static int on_job_created(sd_bus_message *m, void *userdata, sd_bus_error *)
{
    struct unit_operation *u = userdata;
    const char *job;

    u->call = sd_bus_slot_unref(u->call);
    if (sd_bus_message_is_method_error(m, NULL)) {
        if (u->part)
            handle_refused_part(u, sd_bus_message_get_error(m));
        else
            handle_bus_error(u, sd_bus_message_get_error(m));
        return 0;
    }
    free(TAKE_PTR(u->job));
    if (sd_bus_message_read(m, "o", &job) >= 0)
        u->job = strdup(job);
    if (!u->job)
        operation_done(&u->o, AGENT_GENERIC, "systemd's reply cannot be parsed");
    return 0;
}

int begin_unit_job(struct unit_operation *u)
{
    if (u->o.kind != OPERATION_STOP)
        return order_unit(u) ? 0 : reset_and_start_unit(u);
    /* A job that ignores dependencies does not wait for the parts that stop first. */
    if (runner_is_shutting_down(u->o.runner))
        return read_units_to_stop(u);
    if (u->o.care == CARE_CLEANUP)
        return unit_walk_begin(&u->walk, u->bus, u->unit, &unit_query_parts, on_failed_unit_read);
    return call_manager(u);
}

static int call_manager(struct unit_operation *u)
{
    const bool is_start = u->o.kind == OPERATION_START;
    const bool is_alone = !is_start && (u->stops_alone || runner_is_shutting_down(u->o.runner));

    return sd_bus_call_method_async(u->bus, &u->call, SYSTEMD, SYSTEMD_PATH, SYSTEMD_MANAGER,
                                    is_start ? "StartUnit" : "StopUnit", on_job_created, u, "ss",
                                    unit_of_job(u), is_alone ? "ignore-dependencies" : "replace");
}
