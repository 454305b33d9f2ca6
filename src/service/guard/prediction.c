/* SPDX-License-Identifier: MIT */
#include "service/guard/prediction.h"

#include "base/clock.h"
#include "base/error.h"
#include "base/text.h"
#include "service/guard/side_effects.h"

/* This covers the way from a preview to its request. The model does not show a replica's lag, so an
 * answer must not get much older than it does on that way anyhow. */
#define PREDICTION_VALID_MS 1000

static void prediction_free(struct prediction *p)
{
    for (size_t i = 0; i < p->count; i++) {
        free((char *)p->commands[i].object_id);
        free((char *)p->commands[i].parent_id);
        free((void *)p->commands[i].data);
    }
    effects_fini(&p->preview.effects);
    free(p->reason);
    free(p);
}

/* Copies the fields that a command uses if it can start or stop something. A group is deleted when
 * it is offline, which stops nothing more. */
static bool copy_predicted_command(const struct model_command *in, struct model_command *ret)
{
    void *data = in->data ? malloc(MAX(in->size, (size_t)1)) : NULL;
    *ret = (struct model_command){.kind = in->kind == COMMAND_DESTROY_GROUP ? COMMAND_OFFLINE_GROUP
                                                                            : in->kind,
                                  .object_type = in->object_type,
                                  .object_id = in->object_id ? strdup(in->object_id) : NULL,
                                  .parent_id = in->parent_id ? strdup(in->parent_id) : NULL,
                                  .number = in->number,
                                  .data = data ? memcpy(data, in->data, in->size) : NULL,
                                  .size = in->size};
    return !ret->object_id == !in->object_id && !ret->parent_id == !in->parent_id &&
           !ret->data == !in->data;
}

static void on_prediction_answered(struct engine_preview *preview, uint32_t code,
                                   const char *reason)
{
    struct prediction *p = container_of(preview, struct prediction, preview);
    if (p->is_released) {
        prediction_free(p);
        return;
    }
    if (!p->service->rpc)
        code = ERR_CLUSTER_NODE_SHUTTING_DOWN;
    if (!code && side_effects_complete(pipeline_model(p->service->pipeline), p->commands, p->count,
                                       &preview->effects) < 0)
        code = ERR_NOT_ENOUGH_MEMORY;
    p->is_answered = true;
    p->code = code;
    p->reason = code && reason && *reason ? strdup(reason) : NULL;
    p->answered_ms = clock_now_ms(CLOCK_MONOTONIC);
    if (p->answered)
        p->answered(p, p->context);
}

struct prediction *prediction_ask(struct service *s, const struct model_command *commands,
                                  size_t count, bool seeks_old_data,
                                  void (*answered)(struct prediction *p, void *context),
                                  void *context)
{
    struct prediction *p = calloc(1, sizeof(*p) + count * sizeof(*commands));
    if (!p)
        return NULL;
    for (size_t i = 0; i < count; i++) {
        if (!copy_predicted_command(&commands[i], &p->commands[p->count++])) {
            prediction_free(p);
            return NULL;
        }
    }
    p->preview =
        (struct engine_preview){.done = on_prediction_answered, .seeks_old_data = seeks_old_data};
    p->service = s;
    p->revision = model_revision(pipeline_model(s->pipeline));
    pipeline_preview(s->pipeline, p->commands, count, &p->preview);
    p->answered = answered;
    p->context = context;
    return p;
}

/* An id decides the type of its object, which not each operation states. */
static bool is_same_command(const struct model_command *a, const struct model_command *b)
{
    return a->kind == b->kind && a->number == b->number && a->size == b->size &&
           strcmp(a->object_id ? a->object_id : "", b->object_id ? b->object_id : "") == 0 &&
           strcmp(a->parent_id ? a->parent_id : "", b->parent_id ? b->parent_id : "") == 0 &&
           (a->size == 0 || memcmp(a->data, b->data, a->size) == 0);
}

bool prediction_holds_for(const struct prediction *p, const struct model_command *commands,
                          size_t count)
{
    if (!p || !p->is_answered || p->code || p->count != count ||
        p->revision != model_revision(pipeline_model(p->service->pipeline)) ||
        clock_now_ms(CLOCK_MONOTONIC) - p->answered_ms > PREDICTION_VALID_MS)
        return false;
    for (size_t i = 0; i < count; i++)
        if (!is_same_command(&p->commands[i], &commands[i]))
            return false;
    return true;
}

void prediction_release(struct prediction *p)
{
    if (p && p->is_answered)
        prediction_free(p);
    else if (p)
        p->is_released = true;
}
