/* SPDX-License-Identifier: MIT */
#include "agent/operation.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "agent/orphan.h"
#include "agent/prerequisite.h"
#include "agent/runner.h"
#include "agent/shutdown_watch.h"
#include "agent/start_note.h"
#include "agent/watch.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/macro.h"
#include "base/map.h"
#include "base/text.h"

/* Leads an operation from its turn through its attempts to its end. */

#define RETRY_US 500000
#define ACCURACY_US 10000

sd_event *runner_loop(const struct agent_runner *r)
{
    return r->loop;
}

const struct agent_options *runner_options(const struct agent_runner *r)
{
    return &r->options;
}

const char *runner_scratch(const struct agent_runner *r)
{
    return r->scratch;
}

struct watch *runner_watch(const struct agent_runner *r)
{
    return r->watch;
}

struct upgrades *runner_upgrades(const struct agent_runner *r)
{
    return r->upgrades;
}

static void on_shutdown_cancelled(void *context)
{
    struct agent_runner *r = context;

    shutdown_watch_destroy(TAKE_PTR(r->expected_shutdown));
    if (r->options.resumed)
        r->options.resumed(r->options.check_context);
}

int runner_expect_shutdown(struct agent_runner *r)
{
    if (!r->expected_shutdown)
        r->expected_shutdown = shutdown_watch_create(r->loop, on_shutdown_cancelled, r);
    return r->expected_shutdown ? 0 : -ENOMEM;
}

bool runner_is_shutting_down(const struct agent_runner *r)
{
    return r->is_shutting_down || r->expected_shutdown;
}

struct systemd_link **runner_systemd(struct agent_runner *r)
{
    return &r->systemd;
}

void operation_free(struct operation *o)
{
    if (!o)
        return;
    sd_event_source_disable_unref(o->deadline);
    sd_event_source_disable_unref(o->retry);
    o->class->fini(o);
    parameters_fini(&o->parameters);
    free(o->resource_id);
    free(o->resource_name);
    free(o->spec);
    free(o);
}

/* Starts watching the resource that an operation has found running. */
static void watch_running_resource(const struct operation *o)
{
    _cleanup_free_ char *agent = text_format("%s%s", o->class->prefix, o->spec);
    const bool is_start = o->kind == OPERATION_START;

    /* The loop's time is that of its wake-up, which can be long ago on a busy machine. */
    const uint64_t now_us = (uint64_t)(clock_now_ns(CLOCK_MONOTONIC) / NS_PER_US);
    const int64_t ended = is_start ? time(NULL) : 0;
    const int64_t began = is_start ? ended - (int64_t)((now_us - o->begun_us) / 1000000) : 0;
    if (is_start)
        start_note_write(o->runner->scratch, o->resource_id, began, ended);
    if (agent)
        watch_begin(o->runner->watch, &(struct watched_resource){.id = o->resource_id,
                                                                 .agent = agent,
                                                                 .parameters = &o->parameters,
                                                                 .start_began = began,
                                                                 .start_ended = ended});
}

/* A wanted unit stays watched, because somebody else may start it before we do. A stop that has
 * done nothing keeps what the watch has seen since the package's stop. */
static void watch_stopped_resource(const struct operation *o, int exit_code)
{
    const bool is_stop = o->kind == OPERATION_STOP;
    const bool is_down = is_stop ? exit_code == AGENT_OK : exit_code == AGENT_UPGRADING;

    if (is_stop && is_down && o->care == CARE_UPGRADE)
        return;
    /* The thorough check follows, and needs to know how a unit has ended. */
    if (o->kind == OPERATION_LOOKS_ALIVE && exit_code == AGENT_NOT_RUNNING)
        return;
    watch_end(o->runner->watch, o->resource_id);
    start_note_remove(o->runner->scratch, o->resource_id);
    if (is_down && o->is_wanted && o->class->runs_units)
        watch_await_start(o->runner->watch, o->resource_id,
                          o->spec[0] ? o->spec : parameters_find(&o->parameters, "unit"));
}

/* Logs an expected result at debug level only. */
static void log_operation_end(const struct operation *o, int exit_code, const char *detail)
{
    bool is_check = o->kind != OPERATION_START && o->kind != OPERATION_STOP;

    if (exit_code == AGENT_OK || exit_code == AGENT_SHUT_DOWN ||
        (is_check && agent_is_running(exit_code)) ||
        (o->kind == OPERATION_PROBE && exit_code == AGENT_NOT_RUNNING))
        log_debug("agent_done resource=%s operation=%s exit=%d", log_quote(o->resource_name),
                  o->name, exit_code);
    else
        log_warning("agent_failed resource=%s operation=%s exit=%d detail=%s",
                    log_quote(o->resource_name), o->name, exit_code, log_quote(detail));
}

static void mark_overtaken(const struct operation *o, bool is_overtaken)
{
    _cleanup_free_ char *path = text_format("%s/overtaken-%s", o->runner->scratch, o->resource_id);
    /* Without the file the operation only takes longer. */
    const int fd =
        path && is_overtaken ? open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600) : -1;

    if (fd >= 0)
        close(fd);
    if (path && !is_overtaken)
        unlink(path);
}

static void operation_finish(struct operation *o, int exit_code, const char *detail)
{
    struct agent_runner *r = o->runner;
    uint64_t id = o->id;
    char said[DETAIL_SIZE];

    if (o->metadata) {
        o->metadata->question = NULL;
        o->metadata->xml = exit_code == AGENT_OK ? strdup(detail) : NULL;
        operation_free(o);
        return;
    }
    if (o->has_started && exit_code == AGENT_NOT_RUN)
        exit_code = AGENT_GENERIC; /* a stop has to follow */
    if (o->has_timed_out) {
        snprintf(said, sizeof(said), "%s did not finish within %" PRIu32 " ms%s%.*s", o->name,
                 o->timeout_ms, *detail ? "; last output: " : "", DETAIL_SIZE / 2, detail);
        text_make_utf8(said);
        exit_code = AGENT_TIMED_OUT;
    } else {
        snprintf(said, sizeof(said), "%s", exit_code == AGENT_OK && !o->has_remark ? "" : detail);
        text_make_utf8(said); /* the text may have been cut within a character */
    }
    log_operation_end(o, exit_code, said);
    mark_overtaken(o, false);
    if (agent_is_running(exit_code) && o->kind != OPERATION_STOP)
        watch_running_resource(o);
    else if (exit_code != AGENT_NOT_RUN)
        watch_stopped_resource(o, exit_code);
    map_remove_number(r->operations, id);
    const struct failure failure = o->failure;
    operation_free(o);
    r->done(r->context, id, exit_code, said, failure);
}

static uint32_t operation_choose_timeout(const struct operation *o)
{
    const struct agent_metadata *m =
        o->class->has_metadata ? map_get(o->runner->metadata, o->spec) : NULL;
    const struct timeouts asked = timeouts_in_metadata(m && m->xml ? m->xml : "", o->check_level);
    const enum timeout_kind kind = agent_timeout_kind(o->kind);

    return timeout_choose(kind, o->timeout_ms, o->pending_timeout_ms, asked.ms[kind]);
}

static int on_operation_deadline(sd_event_source *source, uint64_t usec, void *userdata);
static int on_operation_retry(sd_event_source *source, uint64_t usec, void *userdata);

static void report_agent_obstacle(const struct operation *o, const char *obstacle)
{
    const struct agent_options *options = &o->runner->options;

    if (options->hindered && !o->metadata)
        options->hindered(options->check_context, o->resource_id, *obstacle ? obstacle : NULL);
}

/* Starts an attempt. The start or poll of an address first waits for its link's carrier, and fails
 * without it: only some versions of the stock agent look at the link, and they fail at the shortest
 * interruption. */
static void operation_attempt(struct operation *o)
{
    const bool needs_carrier = o->kind != OPERATION_STOP && o->kind != OPERATION_PROBE;
    char obstacle[DETAIL_SIZE];

    o->obstacle[0] = '\0';
    o->awaits_carrier = needs_carrier && prerequisite_lacks_carrier(o->spec, &o->parameters,
                                                                    o->kind == OPERATION_START,
                                                                    obstacle, sizeof(obstacle));
    if (o->awaits_carrier) {
        operation_retry(o, obstacle);
        if (o->carrier_patience_ms == 0)
            sd_event_source_set_time_relative(o->retry, 0);
        return;
    }
    int r = o->class->start(o);
    if (r < 0)
        operation_retry(o, strerror(-r));
    report_agent_obstacle(o, o->obstacle);
}

int operation_launch(struct operation *o)
{
    sd_event *loop = o->runner->loop;

    o->timeout_ms = operation_choose_timeout(o);
    int r = sd_event_now(loop, CLOCK_MONOTONIC, &o->begun_us);
    o->deadline_us = o->begun_us + o->timeout_ms * 1000ull;
    if (r >= 0)
        r = sd_event_add_time(loop, &o->deadline, CLOCK_MONOTONIC, o->deadline_us, ACCURACY_US,
                              on_operation_deadline, o);
    if (r >= 0)
        r = sd_event_add_time(loop, &o->retry, CLOCK_MONOTONIC, 0, ACCURACY_US, on_operation_retry,
                              o);
    if (r >= 0)
        r = sd_event_source_set_enabled(o->retry, SD_EVENT_OFF);
    if (r < 0)
        return r;
    o->runner->running++;
    o->runner->has_launched = true;
    sd_event_source_set_enabled(o->runner->next_turn, SD_EVENT_ONESHOT);
    operation_attempt(o);
    return 0;
}

static bool runner_has_capacity(const struct agent_runner *r)
{
    return r->running < AGENT_MAX_AT_ONCE && !r->has_launched;
}

/* Returns whether the limit of operations allows another, the agent's metadata is read, and no
 * orphan works on the resource. */
static bool operation_may_launch(const struct operation *o)
{
    const struct agent_runner *r = o->runner;
    const struct agent_metadata *m = o->class->has_metadata ? map_get(r->metadata, o->spec) : NULL;

    return runner_has_capacity(r) && !(m && m->question) &&
           !orphans_hold(r->orphans, o->resource_id);
}

int operation_launch_or_queue(struct operation *o)
{
    struct agent_runner *r = o->runner;

    if (operation_may_launch(o))
        return operation_launch(o);
    const struct agent_metadata *m = map_get(r->metadata, o->spec);
    if (m && m->question) /* it has already tried to run the agent */
        report_agent_obstacle(o, m->question->obstacle);
    *r->waiting_end = o;
    r->waiting_end = &o->next;
    return 0;
}

void launch_waiting_operations(struct agent_runner *r)
{
    for (struct operation **at = &r->waiting, *o; runner_has_capacity(r) && (o = *at);) {
        if (!operation_may_launch(o)) {
            at = &o->next;
            continue;
        }
        *at = o->next;
        if (!*at)
            r->waiting_end = at;
        o->next = NULL;
        int error = operation_launch(o);
        if (error >= 0)
            continue;
        operation_finish(o, AGENT_NOT_RUN, strerror(-error));
        at = &r->waiting; /* the runner's owner may have added operations */
    }
}

void operation_done(struct operation *o, int exit_code, const char *detail)
{
    struct agent_runner *r = o->runner;

    if (!o->has_waited)
        r->running--;
    operation_finish(o, exit_code, detail);
    launch_waiting_operations(r);
}

void operation_retry(struct operation *o, const char *obstacle)
{
    snprintf(o->obstacle, sizeof(o->obstacle), "%s", obstacle);
    o->class->fini(o);
    memset(o + 1, 0, o->class->object_size - sizeof(*o));
    o->class->init(o);
    sd_event_source_set_time_relative(o->retry, RETRY_US);
    sd_event_source_set_enabled(o->retry, SD_EVENT_ONESHOT);
}

bool operation_wait(struct operation *o, uint64_t limit_ms, const char *reason)
{
    const struct agent_options *options = &o->runner->options;
    uint64_t now_us = 0;

    sd_event_now(o->runner->loop, CLOCK_MONOTONIC, &now_us);
    if (now_us >= o->begun_us + limit_ms * 1000)
        return false;
    if (options->said && o->kind == OPERATION_START)
        options->said(options->check_context, o->resource_id, reason);
    if (!o->has_waited) { /* a wait of minutes must not keep other operations from launching */
        o->runner->running--;
        sd_event_source_set_enabled(o->runner->next_turn, SD_EVENT_ONESHOT);
    }
    o->has_waited = true;
    o->deadline_us = now_us + RETRY_US + o->timeout_ms * 1000ull;
    sd_event_source_set_time(o->deadline, o->deadline_us);
    operation_retry(o, reason);
    return true;
}

/* Gives up a start early: the resource's restart properties decide when to try again. */
static int on_operation_retry(sd_event_source *, uint64_t usec, void *userdata)
{
    struct operation *o = userdata;
    bool gives_up = o->metadata || (o->runner->is_shutting_down && o->kind != OPERATION_STOP) ||
                    (o->has_waited && o->is_overtaken) ||
                    (o->kind == OPERATION_START && !o->awaits_carrier && !o->has_waited &&
                     usec >= o->begun_us + AGENT_START_PATIENCE_MS * 1000ull);
    char obstacle[DETAIL_SIZE];

    memcpy(obstacle, o->obstacle, sizeof(obstacle));
    if (o->lacks_systemd && o->kind != OPERATION_START) {
        operation_done(o, o->kind == OPERATION_STOP ? AGENT_OK : AGENT_NOT_RUNNING, obstacle);
        return 0;
    }
    if (gives_up || o->lacks_systemd) {
        operation_done(o, AGENT_NOT_RUN, obstacle);
        return 0;
    }
    operation_attempt(o);
    if (o->awaits_carrier && usec >= o->begun_us + o->carrier_patience_ms * 1000ull) {
        memcpy(obstacle, o->obstacle, sizeof(obstacle));
        operation_done(o, AGENT_NOT_RUN, obstacle);
    }
    return 0;
}

static int on_operation_deadline(sd_event_source *, uint64_t, void *userdata)
{
    struct operation *o = userdata;
    char obstacle[DETAIL_SIZE];

    if (o->obstacle[0]) {
        memcpy(obstacle, o->obstacle, sizeof(obstacle));
        operation_done(o, AGENT_NOT_RUN, obstacle);
        return 0;
    }
    log_warning("agent_late resource=%s operation=%s timeout_ms=%" PRIu32,
                log_quote(o->resource_name), o->name, o->timeout_ms);
    o->has_timed_out = true;
    o->class->expire(o);
    return 0;
}

void agent_overtake(struct agent_runner *r, uint64_t operation)
{
    struct operation *o = map_get_number(r->operations, operation);

    if (!o)
        return;
    o->is_overtaken = true;
    mark_overtaken(o, true);
}
