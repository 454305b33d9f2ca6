/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "engine/pacemaker/causes.h"
#include "engine/pacemaker/internal.h"
#include "engine/transaction.h"
#include "model/forecast.h"

/* Runs the engine's transactions, and records forecasts and incidents in them. */

int send_adapter_command(struct pacemaker *p, json_t *command)
{
    _cleanup_(buffer_fini) struct buffer line = {0};
    _cleanup_free_ char *text = command ? json_dumps(command, JSON_COMPACT) : NULL;
    json_decref(command);
    const int r =
        !text || buffer_printf(&line, "%s\n", text) < 0 ? -ENOMEM : adapter_send(p->adapter, &line);
    if (r < 0)
        log_warning("adapter_not_told command=%s", log_quote(text ? text : ""));
    return r;
}

struct deferred_command {
    struct engine_action action;
    json_t *command;
};

static void deferred_command_free(struct engine_action *a)
{
    json_decref(container_of(a, struct deferred_command, action)->command);
    free(a);
}

struct engine_action *defer_adapter_command(json_t *command)
{
    struct deferred_command *d = command ? malloc(sizeof(*d)) : NULL;
    if (!d) {
        json_decref(command);
        return NULL;
    }
    *d = (struct deferred_command){.action.free = deferred_command_free, .command = command};
    return &d->action;
}

void pacemaker_perform(struct engine *e, struct engine_action *a)
{
    struct pacemaker *p = pacemaker_of(e);
    struct deferred_command *d = container_of(a, struct deferred_command, action);
    if (p->adapter && send_adapter_command(p, TAKE_PTR(d->command)) == -ENOMEM) {
        p->model_is_broken = true; /* the adapter would wait for ever */
        p->options->host.fail(p->options->host.context);
    }
    a->free(a);
}

/* ---- transactions ---- */

void pacemaker_begin(struct pacemaker *p, const struct change_actor *actor,
                     struct model_output *out)
{
    engine_begin(p->options, actor, out);
    recorder_begin(&p->recorder);
}

void pacemaker_end(struct pacemaker *p, struct model_output *out)
{
    recorder_end(&p->recorder, out);
    p->model_is_broken = !engine_end(p->options, out, NULL);
}

static void take_node_record(struct pacemaker *p, const struct model_command *in)
{
    struct node_record record;
    const int r = node_record_decode(in->detail, strlen(in->detail), &record);
    if (r == 0)
        incidents_take_record(p->recorder.tracker, in->object_id, &record);
    else if (r == -ENOMEM)
        model_fail(p->options->model);
    else
        log_warning("node_record_ignored node=%s", log_quote(in->object_id));
}

uint32_t apply_in_transaction(struct pacemaker *p, const struct change_actor *actor,
                              const struct model_command *in)
{
    struct model_output out = {0};
    if (p->model_is_broken)
        return ERR_NOT_ENOUGH_MEMORY;
    pacemaker_begin(p, actor, &out);
    uint32_t code = model_apply(p->options->model, in);
    if (!code && in->kind == COMMAND_DESCRIBE_NODE && in->detail && p->recorder.tracker)
        take_node_record(p, in);
    if (!code && in->kind == COMMAND_DESCRIBE_NODE && in->number != TOLD_KILL_NONE &&
        p->recorder.tracker)
        incidents_note_kill(p->recorder.tracker, in->object_id, in->name,
                            in->number == TOLD_KILL_NO_MEMORY);
    pacemaker_end(p, &out);
    return p->model_is_broken ? ERR_NOT_ENOUGH_MEMORY : code;
}

void apply_observation(void *engine, const struct model_command *in)
{
    struct pacemaker *p = engine;
    const struct change_actor actor = engine_actor(p->options, REASON_ENGINE);
    uint32_t code = apply_in_transaction(p, &actor, in);
    if (code && !p->model_is_broken)
        log_warning("report_refused kind=%s name=%s error=%s", command_name(in->kind),
                    log_quote(in->name), log_quote(error_sentence(code)));
}

void record_while_leading(struct pacemaker *p,
                          void (*record)(struct pacemaker *p, const json_t *line),
                          const json_t *line)
{
    const struct change_actor actor = engine_actor(p->options, REASON_ENGINE);
    struct model_output out = {0};
    if (!p->recorder.tracker || p->awaits_whole_report || p->model_is_broken)
        return;
    pacemaker_begin(p, &actor, &out);
    if (record)
        record(p, line);
    pacemaker_end(p, &out);
}

/* ---- forecasts and incidents ---- */

void record_forecast(struct pacemaker *p, const json_t *line)
{
    forecast_record_report(p->options->model, p->options->node_name, line);
}

void record_lost_view(struct pacemaker *p)
{
    const struct change_actor actor = engine_actor(p->options, REASON_ENGINE);
    struct model_output out = {0};
    if (!p->recorder.tracker || p->model_is_broken || !model_cluster(p->options->model))
        return;
    p->is_suspended = true;
    pacemaker_begin(p, &actor, &out);
    if (p->is_probing)
        incidents_await_start(p->recorder.tracker, p->options->recorded_until_ns);
    else
        incidents_suspend(p->recorder.tracker, p->options->recorded_until_ns);
    if (!p->awaits_whole_report)
        forecast_record_outdated(p->options->model, p->options->node_name,
                                 "the leading node has lost its connection to Pacemaker");
    pacemaker_end(p, &out);
}

/* While the only node that could lead is paused, nobody records anything. It may lead only
 * afterwards. */
static void record_last_pause(struct pacemaker *p, const json_t *)
{
    if (p->unpaused_ns > 0)
        incidents_note_pause(p->recorder.tracker, p->options->node_name, p->paused_ns,
                             p->unpaused_ns);
}

void record_pause(void *engine, int64_t ms)
{
    struct pacemaker *p = engine;
    if (ms < SHORTEST_PAUSE_MS)
        return;
    p->unpaused_ns = clock_now_ns(CLOCK_REALTIME);
    p->paused_ns = p->unpaused_ns - ms * NS_PER_MS;
    record_while_leading(p, record_last_pause, NULL);
}

void record_cause(struct pacemaker *p, const json_t *line)
{
    causes_apply_cause(p->recorder.tracker, line);
}

void record_fencing(struct pacemaker *p, const json_t *line)
{
    causes_apply_fencing(p->recorder.tracker, line);
}

static void on_incident_question(void *engine, const struct incident_question *q)
{
    send_adapter_command(engine, causes_encode_question(q));
}

static void on_recorder_due(void *engine)
{
    record_while_leading(engine, NULL, NULL);
}

void begin_to_record(struct pacemaker *p, const json_t *report)
{
    struct model *m = p->options->model;
    json_t *memory = NULL;
    if (p->recorder.tracker)
        causes_prepare_state(p->recorder.tracker, report);
    if (p->recorder.tracker && (!p->adapter_leads || p->is_suspended)) {
        causes_resume(p->recorder.tracker, p->options->recorded_until_ns, report);
        record_last_pause(p, NULL);
    }
    p->is_suspended = false;
    if (p->adapter_leads)
        return;
    if (!p->recorder.tracker || forecast_read_memory(m, &memory) < 0) {
        model_fail(m);
        return;
    }
    p->adapter_leads = true;
    forecast_record_outdated(m, p->options->node_name, "it is being computed");
    json_t *lead =
        json_pack("{s:s, s:b, s:o*}", "command", "lead", "leads", true, "memory", memory);
    if (send_adapter_command(p, lead) == -ENOMEM)
        model_fail(m);
}

int open_pacemaker_recorder(struct pacemaker *p)
{
    p->recorder.ask = on_incident_question;
    p->recorder.due = on_recorder_due;
    p->recorder.context = p;
    return recorder_open(&p->recorder, p->options);
}
