/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/uio.h>

#include "base/clock.h"
#include "engine/pacemaker/internal.h"
#include "support/wrap.h"

/* Makes clusportd append all that reaches its engine to the file $CLUSPORT_TAPE, one line of JSON each. player.c reads them. */

#define TICK_US 1000000

static int tape = -1;
static const struct engine_options *options;
static struct engine_methods real_methods;
static struct engine_host real_host;
static struct adapter_events real_events;
static void (*real_paused)(void *context, int64_t ms);
static bool is_repeating; /* the engine passes a request to itself */

static json_t *encode_taped_wait(void)
{
    const struct corosync_wait *w = &options->corosync_wait;
    return json_pack("[I, I, I, I, I, s, b, b]", (json_int_t)w->since_ns, (json_int_t)w->until_ns,
                     (json_int_t)w->ended_ns, (json_int_t)w->since_ms, (json_int_t)w->length_ms,
                     w->node, w->is_overdue, w->has_new_members);
}

/* Takes the reference of `value`. Each line has the options that the service changes. */
static void append_to_tape(const char *kind, json_t *value)
{
    json_auto_t *line = json_pack("{s:s, s:I, s:I, s:I, s:o?, s:o}", "kind", kind, "boot_us",
                                  (json_int_t)(clock_now_ns(CLOCK_BOOTTIME) / NS_PER_US), "real_us",
                                  (json_int_t)(clock_now_ns(CLOCK_REALTIME) / NS_PER_US),
                                  "recorded_until_ns", (json_int_t)options->recorded_until_ns,
                                  "value", value, "wait", encode_taped_wait());
    _cleanup_free_ char *text = json_dumps(line, JSON_COMPACT);
    if (!text || writev(tape, (struct iovec[]){{text, strlen(text)}, {"\n", 1}}, 2) < 0)
        abort();
}

/* The mark is equal on all nodes that have the same transactions. Notes change without a new revision. */
static json_t *make_model_mark(void)
{
    const struct map *notes = model_notes(options->model);
    uint32_t sum = 0;
    for (const struct map_entry *e = map_first(notes); e; e = map_next(notes, e)) {
        uint32_t hash = 0;
        for (const char *c = e->value; *c; c++)
            hash = hash * 31 + (uint8_t)*c;
        sum += hash;
    }
    return json_pack("[I, I]", (json_int_t)model_revision(options->model), (json_int_t)sum);
}

/* ---- the host ---- */

static void on_taped_store(void *context, struct model_output *out, struct engine_action *actions)
{
    append_to_tape("stored", make_model_mark());
    real_host.store(context, out, actions);
}

static void on_taped_execute(void *context, uint64_t number, const struct model_command *in)
{
    const bool was_repeating = is_repeating;
    is_repeating = true;
    real_host.execute(context, number, in);
    is_repeating = was_repeating;
}

static uint64_t on_taped_adopt(void *context, const char *request_id)
{
    const uint64_t number = real_host.adopt(context, request_id);
    append_to_tape("adopted", json_pack("{s:I}", request_id, (json_int_t)number));
    return number;
}

/* Missing ticks show when the service has not run, and so none of its timers. */
static int on_tape_tick(sd_event_source *source, uint64_t, void *)
{
    append_to_tape("tick", NULL);
    sd_event_source_set_time_relative(source, TICK_US);
    return sd_event_source_set_enabled(source, SD_EVENT_ONESHOT);
}

/* ---- the engine ---- */

static int start_taped_engine(struct engine *e, const struct engine_options *o)
{
    struct engine_host *host = (struct engine_host *)&o->host;
    struct incident_clock clock;
    PRE(!options && getenv("CLUSPORT_TAPE"));
    options = o;
    real_host = *host;
    host->store = on_taped_store;
    host->execute = on_taped_execute;
    host->adopt = on_taped_adopt;
    tape = open(getenv("CLUSPORT_TAPE"), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    recorder_read_clock(o->state_dir, &clock);
    append_to_tape("start", json_pack("{s:s, s:s?, s:s}", "node", o->node_name, "node_id",
                                      o->node_id, "clock", clock.name));
    sd_event_add_time_relative(o->loop, NULL, CLOCK_MONOTONIC, TICK_US, 0, on_tape_tick, NULL);
    return real_methods.start(e, o);
}

static uint32_t tape_request(struct engine *e, uint64_t number, const struct model_command *in)
{
    _cleanup_(buffer_fini) struct buffer bytes = {0}, hex = {0};
    if (model_command_encode(in, &bytes) < 0)
        abort();
    for (size_t i = 0; i < bytes.size; i++)
        buffer_printf(&hex, "%02x", bytes.data[i]);
    if (!is_repeating)
        append_to_tape("request", json_pack("{s:s, s:I, s:s?, s:s%}", "name",
                                            command_name(in->kind), "number", (json_int_t)number,
                                            "id", in->request_id, "bytes", hex.data, hex.size));
    return real_methods.request(e, number, in);
}

static void tape_waited(struct engine *e)
{
    append_to_tape("waited", NULL);
    if (real_methods.waited)
        real_methods.waited(e);
}

static void tape_lead(struct engine *e, bool leads)
{
    append_to_tape(leads ? "lead" : "follow", leads ? make_model_mark() : NULL);
    real_methods.lead(e, leads);
}

WRAP(int, engine_pacemaker_create, struct engine **ret)
{
    static struct engine_methods methods;
    const int r = __real_engine_pacemaker_create(ret);
    if (r < 0)
        return r;
    methods = real_methods = *(*ret)->methods;
    methods.start = start_taped_engine;
    methods.request = tape_request;
    methods.lead = tape_lead;
    methods.waited = tape_waited;
    (*ret)->methods = &methods;
    return 0;
}

/* ---- the adapter and the node's record ---- */

static void on_taped_line(void *context, const json_t *line)
{
    append_to_tape("report", json_incref((json_t *)line));
    real_events.line(context, line);
}

static void on_taped_adapter_end(void *context)
{
    append_to_tape("adapter-ended", NULL);
    real_events.ended(context);
}

static void on_taped_lag(void *context, bool lags)
{
    append_to_tape("lags", json_boolean(lags));
    real_events.lags(context, lags);
}

WRAP(int, adapter_create, sd_event *loop, const char *program, const struct adapter_events *events,
     struct adapter_process **ret)
{
    struct adapter_events taped = real_events = *events;
    taped.line = on_taped_line;
    taped.ended = on_taped_adapter_end;
    taped.lags = on_taped_lag;
    return __real_adapter_create(loop, program, &taped, ret);
}

WRAP(int, adapter_send, struct adapter_process *a, const struct buffer *line)
{
    json_auto_t *command = json_loadb((const char *)line->data, line->size, 0, NULL);
    if (json_object_get(command, "question"))
        append_to_tape("asked", json_incref(command));
    return __real_adapter_send(a, line);
}

static void on_taped_pause(void *context, int64_t ms)
{
    append_to_tape("paused", json_integer(ms));
    real_paused(context, ms);
}

WRAP(int, own_record_create, const struct engine_options *o,
     void (*paused)(void *context, int64_t ms), void *context, struct own_record **ret)
{
    real_paused = paused;
    return __real_own_record_create(o, on_taped_pause, context, ret);
}
