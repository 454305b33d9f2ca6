/* SPDX-License-Identifier: MIT */
#include "service/ops/survey.h"

#include <string.h>

#include "base/clock.h"
#include "service/node/node_work.h"

struct survey_call {
    struct replication_call call;
    struct survey *survey;
    survey_answered *answered;
    struct survey_answer answer;
    char texts[]; /* the node and the input of `answer` */
};

void survey_note_result(struct survey *s, int result)
{
    s->lacks_memory = s->lacks_memory || result < 0;
}

void survey_warn(struct survey *s, struct service_condition c)
{
    survey_note_result(s, conditions_append(s->conditions, c));
}

const struct model *survey_model(const struct survey *s)
{
    return s->model ? s->model : pipeline_model(s->service->pipeline);
}

/* Remote and guest nodes have no number. They never run a service, so a warning about them could
 * not be resolved. */
bool survey_can_ask(const struct node *n)
{
    return n && !n->o.id[strspn(n->o.id, "0123456789")];
}

const char *survey_explain_silence(uint32_t code)
{
    return code == ERR_HOST_NODE_NOT_AVAILABLE ? "it does not run clusportd"
                                               : "clusportd gave no answer";
}

uint32_t survey_error(const struct survey *s)
{
    if (!s->service->rpc)
        return ERR_CLUSTER_NODE_SHUTTING_DOWN;
    return s->lacks_memory ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}

static void survey_report(struct survey *s)
{
    s->timeout = sd_event_source_disable_unref(s->timeout);
    s->report(s);
    s->request = NULL;
    s->model = NULL;
    s->is_reported = true;
}

void survey_unref(struct survey *s)
{
    if (--s->references > 0)
        return;
    if (!s->is_reported)
        survey_report(s);
    json_t *const owned[] = {s->forecast,      s->needs,  s->nodes,      s->codes,
                             s->provided,      s->clocks, s->devices,    s->silent,
                             s->fence_devices, s->disks,  s->conditions, s->mounts,
                             s->unread_types,  s->strays, s->sequences};
    for (size_t i = 0; i < ARRAY_SIZE(owned); i++)
        json_decref(owned[i]);
    free(s);
}

static int on_survey_timeout(sd_event_source *, uint64_t, void *data)
{
    survey_report(data);
    return 0;
}

static void on_survey_answered(struct replication_call *call, uint32_t code, const void *answer,
                               size_t size)
{
    _cleanup_free_ struct survey_call *c = container_of(call, struct survey_call, call);
    c->answer.code = code;
    c->answer.data = answer;
    c->answer.size = size;
    if (!c->survey->is_reported)
        c->answered(c->survey, &c->answer);
    survey_unref(c->survey);
}

static uint32_t survey_send(const struct survey *s, const char *node, const struct node_question *q,
                            struct replication_call *call)
{
    const struct node *n = model_node(survey_model(s), node);
    if (!n)
        return ERR_HOST_NODE_NOT_AVAILABLE;
    if (s->request)
        return node_ask(s->request, n, q, call);
    return node_ask_as_service(s->service, n, q, call);
}

void survey_ask(struct survey *s, const char *node, uint32_t question, const char *input,
                survey_answered *answered)
{
    const struct node_question q = {.code = question, .input = input, .input_size = strlen(input)};
    const size_t node_size = strlen(node) + 1;
    struct survey_call *c =
        s->lacks_memory ? NULL : malloc(sizeof(*c) + node_size + q.input_size + 1);
    if (!c) {
        s->lacks_memory = true;
        return;
    }
    *c = (struct survey_call){
        .call.answered = on_survey_answered, .survey = s, .answered = answered};
    c->answer.node = memcpy(c->texts, node, node_size);
    c->answer.input = memcpy(c->texts + node_size, input, q.input_size + 1);
    c->answer.asked_ms = clock_now_ms(CLOCK_MONOTONIC);
    s->references++;
    const uint32_t code = survey_send(s, node, &q, &c->call);
    if (code) {
        s->references--;
        c->answer.code = code;
        answered(s, &c->answer);
        free(c);
    }
}

struct survey *survey_begin(struct request *r, uint64_t timeout_usec,
                            void (*report)(struct survey *s), void *context)
{
    struct survey *s = malloc(sizeof(*s));
    if (!s)
        return NULL;
    *s = (struct survey){
        .service = r->service, .request = r, .report = report, .context = context, .references = 1};
    survey_note_result(s, sd_event_add_time_relative(r->service->loop, &s->timeout, CLOCK_MONOTONIC,
                                                     timeout_usec, 0, on_survey_timeout, s));
    return s;
}

void survey_ask_all(struct survey *s, json_t *forecast)
{
    s->forecast = json_incref(forecast);
    s->conditions = json_array();
    survey_ask_for_disks(s);
    survey_ask_for_files(s);
    survey_ask_machines(s);
}

void survey_report_all(struct survey *s)
{
    survey_report_disks(s);
    survey_report_files(s);
    survey_report_machines(s);
    survey_cache_store(s);
}

static void on_forecast_surveyed(struct survey *s)
{
    json_t *warnings = json_object_get(s->forecast, "warnings");
    survey_report_all(s);
    survey_note_result(s, json_array_extend(warnings, s->conditions));
    s->done(s->request, s->lacks_memory ? NULL : s->forecast);
}

void survey_run(struct request *r, json_t *forecast, survey_done *done)
{
    struct survey *s = survey_begin(r, SURVEY_TIMEOUT_USEC, on_forecast_surveyed, NULL);
    if (!s) {
        done(r, NULL);
        return;
    }
    s->done = done;
    survey_ask_all(s, forecast);
    survey_ask_for_timeouts(s);
    survey_ask_for_units(s);
    survey_unref(s);
}
