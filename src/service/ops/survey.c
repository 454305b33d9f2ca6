/* SPDX-License-Identifier: MIT */
#include "service/ops/survey.h"

#include <string.h>

#include "base/clock.h"
#include "service/node/node_work.h"

#define FORECAST_TIMEOUT_USEC 3000000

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

void survey_warn(struct survey *s, const char *kind, const char *node, const char *text)
{
    json_t *warning = json_pack("{s:s, s:s?, s:s, s:n, s:n}", "kind", kind, "node", node, "text",
                                text, "time", "remedy");
    survey_note_result(s, json_array_append_new(json_object_get(s->forecast, "warnings"), warning));
}

/* Remote and guest nodes have no number. They never run a service, so a warning about them could not be resolved. */
bool survey_can_ask(const struct node *n)
{
    return n && !n->o.id[strspn(n->o.id, "0123456789")];
}

const char *survey_explain_silence(uint32_t code)
{
    return code == ERR_INVALID_FUNCTION          ? "it runs an older release"
           : code == ERR_HOST_NODE_NOT_AVAILABLE ? "it does not run clusportd"
                                                 : "clusportd gave no answer";
}

uint32_t survey_error(const struct survey *s)
{
    if (!s->request->service->rpc)
        return ERR_CLUSTER_NODE_SHUTTING_DOWN;
    return s->lacks_memory ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}

static void survey_report(struct survey *s)
{
    s->timeout = sd_event_source_disable_unref(s->timeout);
    s->report(s);
    s->request = NULL;
}

void survey_unref(struct survey *s)
{
    if (--s->references > 0)
        return;
    if (s->request)
        survey_report(s);
    json_t *const owned[] = {s->forecast, s->needs,   s->nodes,  s->codes,         s->provided,
                             s->clocks,   s->devices, s->silent, s->fence_devices, s->disks};
    for (size_t i = 0; i < ARRAY_SIZE(owned); i++)
        json_decref(owned[i]);
    free(s);
}

static int on_survey_timeout(_unused_ sd_event_source *source, _unused_ uint64_t usec, void *data)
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
    if (c->survey->request)
        c->answered(c->survey, &c->answer);
    survey_unref(c->survey);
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
    const struct node *n = model_node(request_model(s->request), node);
    s->references++;
    const uint32_t code = n ? node_ask(s->request, n, &q, &c->call) : ERR_HOST_NODE_NOT_AVAILABLE;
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
    *s = (struct survey){.request = r, .report = report, .context = context, .references = 1};
    survey_note_result(s, sd_event_add_time_relative(r->service->loop, &s->timeout, CLOCK_MONOTONIC,
                                                     timeout_usec, 0, on_survey_timeout, s));
    return s;
}

static void on_forecast_surveyed(struct survey *s)
{
    survey_report_disks(s);
    survey_report_files(s);
    survey_report_machines(s);
    s->done(s->request, s->lacks_memory ? NULL : s->forecast);
}

void survey_run(struct request *r, json_t *forecast, survey_done *done)
{
    struct survey *s = survey_begin(r, FORECAST_TIMEOUT_USEC, on_forecast_surveyed, NULL);
    if (!s) {
        done(r, NULL);
        return;
    }
    s->done = done;
    s->forecast = json_incref(forecast);
    survey_ask_for_disks(s);
    survey_ask_for_files(s);
    survey_ask_machines(s);
    survey_unref(s);
}
