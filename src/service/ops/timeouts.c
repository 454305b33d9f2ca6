/* SPDX-License-Identifier: MIT */
#include <inttypes.h>
#include <string.h>

#include "base/quote.h"
#include "base/text.h"
#include "model/schema.h"
#include "service/ops/control.h"
#include "service/ops/survey.h"

/* Shows the time limits of resources, and compares them with what their agents advertise. */

static uint32_t encode_timeout_list(const struct timeouts *t, struct buffer *out)
{
    for (enum timeout_kind k = 0; k < TIMEOUT_KINDS; k++)
        buffer_append_u32(out, t->ms[k]);
    return buffer_failed(out) ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}

/* ---- the question to a node ---- */

uint32_t read_advertised_timeouts(const struct node_question *q, struct buffer *answer)
{
    _cleanup_free_ char *definition = strndup(q->input, q->input_size);
    struct timeouts t;
    if (!definition)
        return ERR_NOT_ENOUGH_MEMORY;
    if (timeouts_ask_agent(q->options->ocf_path, definition, &t) < 0)
        return ERR_CAN_NOT_COMPLETE;
    return encode_timeout_list(&t, answer);
}

static struct timeouts decode_advertised_timeouts(const void *answer, size_t size)
{
    struct reader r = reader_over(answer, size);
    struct timeouts t;
    for (enum timeout_kind k = 0; k < TIMEOUT_KINDS; k++)
        t.ms[k] = reader_u32(&r);
    return t;
}

/* ---- the control code ---- */

struct timeouts_call {
    struct replication_call call;
    struct request *request;
    struct rpc_bytes *output;
    uint32_t *required;
    char resource_id[];
};

static uint32_t return_chosen_timeouts(const struct timeouts_call *c, struct timeouts advertised)
{
    _cleanup_(buffer_fini) struct buffer list = {0};
    if (!c->request->service->rpc)
        return ERR_CLUSTER_NODE_SHUTTING_DOWN;
    const struct resource *r = model_resource(request_model(c->request), c->resource_id);
    if (!r)
        return ERR_RESOURCE_NOT_AVAILABLE;
    const struct timeouts chosen = timeouts_choose_all(r, &advertised);
    const uint32_t code = encode_timeout_list(&chosen, &list);
    return code ? code : control_return(c->request, list.data, list.size, c->output, c->required);
}

static void on_timeouts_advertised(struct replication_call *call, uint32_t code, const void *answer,
                                   size_t size)
{
    const struct timeouts_call *c = container_of(call, struct timeouts_call, call);
    if (!code)
        code = return_chosen_timeouts(c, decode_advertised_timeouts(answer, size));
    request_reply(c->request, code);
}

uint32_t control_get_timeouts(struct control *c)
{
    const struct resource *r = container_of(c->object, struct resource, o);
    const struct service *s = c->request->service;
    struct engine_timeouts known;
    if (pipeline_find_timeouts(s->pipeline, r, &known))
        return encode_timeout_list(&known.limits, &c->out);
    const struct node *own = model_node(c->model, s->options->node_name);
    if (!own || model_cluster(c->model)->is_mirror)
        return ERR_CAN_NOT_COMPLETE;

    /* The embedded engine has not run this agent yet. */
    const size_t id_size = strlen(r->o.id) + 1;
    struct timeouts_call *call = request_alloc(c->request, sizeof(*call) + id_size);
    if (!call)
        return ERR_NOT_ENOUGH_MEMORY;
    *call = (struct timeouts_call){.call.answered = on_timeouts_advertised,
                                   .request = c->request,
                                   .output = c->output,
                                   .required = c->required};
    memcpy(call->resource_id, r->o.id, id_size);
    const char *definition = r->resource_type->definition;
    const struct node_question q = {
        .code = READ_TIMEOUTS, .input = definition, .input_size = strlen(definition)};
    const uint32_t code = node_ask(c->request, own, &q, &call->call);
    return code ? code : REQUEST_PENDING;
}

/* ---- the notes of a check ---- */

static bool is_timeout_short(const struct timeouts *has, const struct timeouts *asked,
                             enum timeout_kind kind)
{
    return has->ms[kind] > 0 && has->ms[kind] < asked->ms[kind];
}

static void append_timeout_setting(struct buffer *remedy, enum timeout_kind kind, uint32_t ms,
                                   uint32_t shown_ms)
{
    uint64_t seconds = (ms + 999ull) / 1000;
    if (seconds * 1000 == shown_ms) /* writing back the shown value would change nothing */
        seconds++;
    buffer_printf(remedy, " %s=%" PRIu64 "s", timeout_property(kind), seconds);
}

static int note_short_timeouts(const struct resource *r, const struct timeouts *has,
                               const struct timeouts *asked, json_t *notes)
{
    _cleanup_(buffer_fini) struct buffer text = {0};
    _cleanup_(buffer_fini) struct buffer remedy = {0};
    for (enum timeout_kind k = 0; k < TIMEOUT_KINDS; k++) {
        if (!is_timeout_short(has, asked, k))
            continue;
        if (text.size == 0)
            buffer_printf(&text, "%s has less time than its agent asks for:", r->o.name);
        else
            buffer_printf(&text, ",");
        buffer_printf(&text, " %s %.10g of %.10g s", timeout_operation(k), has->ms[k] / 1000.0,
                      asked->ms[k] / 1000.0);
    }
    if (text.size == 0 && !buffer_failed(&text))
        return 0;
    buffer_printf(&remedy, "clusport resource set %s --common", shell_name(r->o.name, ""));
    if (is_timeout_short(has, asked, TIMEOUT_START) || is_timeout_short(has, asked, TIMEOUT_STOP)) {
        const uint32_t ms = MAX(asked->ms[TIMEOUT_START], asked->ms[TIMEOUT_STOP]);
        const uint32_t shown_ms = has->ms[TIMEOUT_START];
        append_timeout_setting(&remedy, TIMEOUT_START, MAX(ms, shown_ms), shown_ms);
    }
    if (is_timeout_short(has, asked, TIMEOUT_MONITOR))
        append_timeout_setting(&remedy, TIMEOUT_MONITOR,
                               MAX(asked->ms[TIMEOUT_MONITOR], timeout_setting(r, TIMEOUT_MONITOR)),
                               (uint32_t)schema_find(OBJECT_RESOURCE, "DeadlockTimeout")->number);
    if (buffer_failed(&text) || buffer_failed(&remedy))
        return -1;
    return json_array_append_new(
        notes, json_pack("{s:s, s:n, s:s%, s:n, s:s%, s:s}", "kind", "short-timeout", "node",
                         "text", (const char *)text.data, text.size, "time", "remedy",
                         (const char *)remedy.data, remedy.size, "group", r->group->o.name));
}

static bool find_own_timeouts(const struct survey *s, const struct resource *r,
                              struct engine_timeouts *ret)
{
    return pipeline_find_timeouts(s->service->pipeline, r, ret) && ret->is_own;
}

/* The first answer about a type counts. */
static void on_timeouts_surveyed(struct survey *s, const struct survey_answer *a)
{
    if (a->code || survey_error(s) || json_object_del(s->unread_types, a->input) < 0)
        return;
    const struct timeouts asked = decode_advertised_timeouts(a->data, a->size);
    const struct map *resources = model_objects(survey_model(s), OBJECT_RESOURCE);
    json_t *notes = json_object_get(s->forecast, "notes");
    for (struct map_entry *e = map_first(resources); e; e = map_next(resources, e)) {
        const struct resource *r = e->value;
        struct engine_timeouts has;
        if (strcmp(r->resource_type->definition, a->input) == 0 && find_own_timeouts(s, r, &has))
            survey_note_result(s, note_short_timeouts(r, &has.limits, &asked, notes));
    }
}

/* An agent may be installed only on the nodes that run it. */
static void on_local_timeouts_surveyed(struct survey *s, const struct survey_answer *a)
{
    if (!a->code || survey_error(s)) {
        on_timeouts_surveyed(s, a);
        return;
    }
    const struct map *nodes = model_objects(survey_model(s), OBJECT_NODE);
    for (struct map_entry *e = map_first(nodes); e; e = map_next(nodes, e)) {
        const struct node *n = e->value;
        if (survey_can_ask(n) && !text_equal(n->o.name, a->node))
            survey_ask(s, n->o.name, READ_TIMEOUTS, a->input, on_timeouts_surveyed);
    }
}

void survey_ask_for_timeouts(struct survey *s)
{
    const struct map *resources = model_objects(survey_model(s), OBJECT_RESOURCE);
    s->unread_types = json_object();
    for (struct map_entry *e = map_first(resources); e; e = map_next(resources, e)) {
        const struct resource *r = e->value;
        const char *definition = r->resource_type->definition;
        struct engine_timeouts has;
        if (!find_own_timeouts(s, r, &has) || json_object_get(s->unread_types, definition))
            continue;
        survey_note_result(s, json_object_set_new(s->unread_types, definition, json_true()));
        survey_ask(s, s->service->options->node_name, READ_TIMEOUTS, definition,
                   on_local_timeouts_surveyed);
    }
}
