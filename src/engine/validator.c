/* SPDX-License-Identifier: MIT */
#include "engine/validator.h"

#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/macro.h"
#include "base/worker.h"

#define MAX_AGENTS_AT_ONCE 4
/* An answer lasts from a preview to its request, and while a request waits in the engine's
 * queue. */
#define VERDICT_LIFE_MS 3000

/* A question to an agent, and later its answer. Its thread uses nothing outside this struct. */
struct agent_verdict {
    struct worker_job job;
    struct validator *validator;
    struct agent_options agents;
    char *definition, *resource_id, *resource_name;
    struct property_table properties;
    struct completeness result;
    /* A question about a type has the resource_id "", and these results. */
    struct timeouts advertised;
    int error;
    int64_t expires_ms; /* 0 until all agents have answered */
    struct agent_verdict *next;
};

struct deferred_call {
    struct deferred_call *next;
    struct engine_preview *preview; /* NULL for a request */
    uint64_t number;
    struct buffer encoded; /* a request's command borrows from this and from `request_id` */
    char *request_id;
    size_t count;
    struct model_command in[];
};

struct validator {
    struct engine *engine;
    const struct engine_options *options;
    enum completeness_rules rules;
    void (*answered)(struct engine *e);
    struct worker *worker; /* NULL before the first question, and during the destruction */
    size_t open_questions;
    bool is_repeating; /* the deferred calls are being repeated */
    struct agent_verdict *verdicts;
    struct deferred_call *deferred; /* the oldest is the first */
};

/* ---- deferred calls ---- */

static void deferred_call_free(struct deferred_call *d)
{
    buffer_fini(&d->encoded);
    free(d->request_id);
    free(d);
}

static uint32_t append_deferred_call(struct validator *v, struct deferred_call *d)
{
    struct deferred_call **end = &v->deferred;
    while (*end)
        end = &(*end)->next;
    *end = d;
    return ENGINE_ANSWERS_LATER;
}

uint32_t validator_defer_request(struct validator *v, uint64_t number,
                                 const struct model_command *in)
{
    struct deferred_call *d = calloc(1, sizeof(*d) + sizeof(*in));
    if (!d)
        return ERR_NOT_ENOUGH_MEMORY;
    d->number = number;
    d->request_id = strdup(in->request_id ? in->request_id : "");
    if (!d->request_id || model_command_encode(in, &d->encoded) < 0 ||
        model_command_decode(d->encoded.data, d->encoded.size, d->in) < 0) {
        deferred_call_free(d);
        return ERR_NOT_ENOUGH_MEMORY;
    }
    d->in->request_id = d->request_id;
    return append_deferred_call(v, d);
}

uint32_t validator_defer_preview(struct validator *v, const struct model_command *in, size_t count,
                                 struct engine_preview *preview)
{
    struct deferred_call *d = calloc(1, sizeof(*d) + count * sizeof(*in));
    if (!d)
        return ERR_NOT_ENOUGH_MEMORY;
    d->preview = preview;
    d->count = count;
    memcpy(d->in, in, count * sizeof(*in));
    return append_deferred_call(v, d);
}

static void repeat_deferred_call(const struct validator *v, const struct deferred_call *d)
{
    const struct engine_host *host = &v->options->host;
    if (!d->preview) {
        host->execute(host->context, d->number, d->in);
        return;
    }
    const uint32_t code = v->engine->methods->preview(v->engine, d->in, d->count, d->preview);
    if (code != ENGINE_ANSWERS_LATER)
        d->preview->done(d->preview, code, NULL);
}

void validator_forget_deferred(struct validator *v)
{
    while (v && v->deferred) {
        struct deferred_call *d = v->deferred;
        v->deferred = d->next;
        if (d->preview)
            d->preview->done(d->preview, ERR_CAN_NOT_COMPLETE, NULL);
        deferred_call_free(d);
    }
}

/* ---- questions to agents ---- */

static void agent_verdict_free(struct agent_verdict *a)
{
    if (!a)
        return;
    free(a->definition);
    free(a->resource_id);
    free(a->resource_name);
    property_table_fini(&a->properties);
    completeness_fini(&a->result);
    free(a);
}

static void agent_verdict_freep(struct agent_verdict **a)
{
    agent_verdict_free(*a);
}

static struct agent_question question_of_verdict(const struct agent_verdict *a)
{
    return (struct agent_question){.definition = a->definition,
                                   .resource_id = a->resource_id,
                                   .resource_name = a->resource_name,
                                   .properties = &a->properties};
}

static void ask_for_verdict(struct worker_job *job)
{
    struct agent_verdict *a = container_of(job, struct agent_verdict, job);
    const struct agent_question q = question_of_verdict(a);
    completeness_ask_agent(&a->agents, &q, &a->result);
}

static void on_verdict_given(struct worker_job *job)
{
    struct validator *v = container_of(job, struct agent_verdict, job)->validator;
    if (--v->open_questions > 0 || !v->worker)
        return;
    for (struct agent_verdict *a = v->verdicts; a; a = a->next)
        if (a->expires_ms == 0)
            a->expires_ms = clock_now_ms(CLOCK_MONOTONIC) + VERDICT_LIFE_MS;
    v->is_repeating = true;
    for (struct deferred_call *d = TAKE_PTR(v->deferred), *next; d; d = next) {
        next = d->next;
        repeat_deferred_call(v, d);
        deferred_call_free(d);
    }
    v->answered(v->engine);
    v->is_repeating = false;
}

static int apply_private_changes(const struct resource_type *type,
                                 const struct property_table *changes,
                                 struct property_table *values)
{
    int r = 0;
    for (size_t i = 0; i < changes->count && r == 0; i++) {
        const struct property *change = &changes->items[i];
        const struct property *value =
            property_asks_for_default(change) ? property_find(&type->schema, change->name) : change;
        if (value)
            r = property_set(values, value);
        else
            property_remove(values, change->name);
    }
    return r;
}

/* Returns NULL if out of memory. */
static struct agent_verdict *agent_verdict_create(struct validator *v, const struct resource *r,
                                                  const struct property_table *changes)
{
    const struct engine_options *o = v->options;
    _cleanup_(agent_verdict_freep) struct agent_verdict *a = malloc(sizeof(*a));
    if (!a)
        return NULL;
    *a = (struct agent_verdict){.job = {.run = ask_for_verdict, .done = on_verdict_given},
                                .validator = v,
                                .agents = {.ocf_path = o->ocf_path,
                                           .node_name = o->node_name,
                                           .cluster_name = o->cluster_name},
                                .definition = strdup(r->resource_type->definition),
                                .resource_id = strdup(r->o.id),
                                .resource_name = strdup(r->o.name)};
    if (!a->definition || !a->resource_id || !a->resource_name)
        return NULL;
    if (model_properties(o->model, &r->o, PROPERTIES_PRIVATE, &a->properties) < 0)
        return NULL;
    if (changes && apply_private_changes(r->resource_type, changes, &a->properties) < 0)
        return NULL;
    return TAKE_PTR(a);
}

static bool is_same_question(const struct agent_verdict *a, const struct agent_verdict *b)
{
    if (strcmp(a->resource_id, b->resource_id) != 0 || strcmp(a->definition, b->definition) != 0)
        return false;
    if (a->properties.count != b->properties.count)
        return false;
    for (size_t i = 0; i < a->properties.count; i++) {
        const struct property *x = &a->properties.items[i], *y = &b->properties.items[i];
        if (strcmp(x->name, y->name) != 0 || !property_equal(x, y))
            return false;
    }
    return true;
}

static void drop_expired_verdicts(struct validator *v)
{
    const int64_t now_ms = clock_now_ms(CLOCK_MONOTONIC);
    for (struct agent_verdict **at = &v->verdicts; *at;) {
        struct agent_verdict *a = *at;
        if (a->expires_ms == 0 || a->expires_ms > now_ms) {
            at = &a->next;
            continue;
        }
        *at = a->next;
        agent_verdict_free(a);
    }
}

static uint32_t copy_completeness(const struct completeness *c, struct completeness *ret)
{
    char *flaw = c->flaw ? strdup(c->flaw) : NULL;
    if (c->flaw && !flaw)
        return ERR_NOT_ENOUGH_MEMORY;
    *ret = (struct completeness){.missing_count = c->missing_count, .flaw = flaw};
    return ERR_SUCCESS;
}

static const struct agent_verdict *find_known_verdict(struct validator *v,
                                                      const struct agent_verdict *a)
{
    /* A repeated call needs all its earlier answers, however long the latest one has taken. */
    if (v->open_questions == 0 && !v->is_repeating)
        drop_expired_verdicts(v);
    for (const struct agent_verdict *known = v->verdicts; known; known = known->next)
        if (is_same_question(a, known))
            return known;
    return NULL;
}

/* Takes the question, unless it fails. */
static uint32_t submit_agent_question(struct validator *v, struct agent_verdict **a)
{
    if (!v->worker &&
        worker_create(v->options->loop, "validate", MAX_AGENTS_AT_ONCE, &v->worker) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    (*a)->next = v->verdicts;
    v->verdicts = TAKE_PTR(*a);
    v->open_questions++;
    worker_submit(v->worker, &v->verdicts->job);
    return VALIDATOR_ASKS;
}

uint32_t validator_check(struct validator *v, const struct resource *r,
                         const struct property_table *changes, struct completeness *ret)
{
    _cleanup_(agent_verdict_freep) struct agent_verdict *a = agent_verdict_create(v, r, changes);
    if (!a)
        return ERR_NOT_ENOUGH_MEMORY;
    const struct agent_verdict *known = find_known_verdict(v, a);
    if (known)
        return known->expires_ms ? copy_completeness(&known->result, ret) : VALIDATOR_ASKS;

    const struct agent_question q = question_of_verdict(a);
    if (completeness_examine(&a->agents, &q, v->rules, &a->result) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    if (!a->result.needs_agent)
        return copy_completeness(&a->result, ret);
    return submit_agent_question(v, &a);
}

static void ask_for_advertised_timeouts(struct worker_job *job)
{
    struct agent_verdict *a = container_of(job, struct agent_verdict, job);
    a->error = timeouts_ask_agent(a->agents.ocf_path, a->definition, &a->advertised);
}

uint32_t validator_read_timeouts(struct validator *v, const struct resource_type *t,
                                 struct timeouts *ret)
{
    _cleanup_(agent_verdict_freep) struct agent_verdict *a = malloc(sizeof(*a));
    if (!a)
        return ERR_NOT_ENOUGH_MEMORY;
    *a = (struct agent_verdict){
        .job = {.run = ask_for_advertised_timeouts, .done = on_verdict_given},
        .validator = v,
        .agents.ocf_path = v->options->ocf_path,
        .definition = strdup(t->definition),
        .resource_id = strdup("")};
    if (!a->definition || !a->resource_id)
        return ERR_NOT_ENOUGH_MEMORY;
    const struct agent_verdict *known = find_known_verdict(v, a);
    if (!known)
        return submit_agent_question(v, &a);
    if (!known->expires_ms)
        return VALIDATOR_ASKS;
    if (known->error < 0)
        return ERR_CAN_NOT_COMPLETE;
    *ret = known->advertised;
    return ERR_SUCCESS;
}

/* ---- beginning and end ---- */

struct validator *validator_create(struct engine *e, const struct engine_options *options,
                                   enum completeness_rules rules,
                                   void (*answered)(struct engine *e))
{
    struct validator *v = malloc(sizeof(*v));
    if (v)
        *v = (struct validator){
            .engine = e, .options = options, .rules = rules, .answered = answered};
    return v;
}

void validator_destroy(struct validator *v)
{
    if (!v)
        return;
    validator_forget_deferred(v);
    worker_destroy(TAKE_PTR(v->worker));
    while (v->verdicts) {
        struct agent_verdict *a = v->verdicts;
        v->verdicts = a->next;
        agent_verdict_free(a);
    }
    free(v);
}
