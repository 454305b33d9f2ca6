/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <string.h>

#include "base/error.h"
#include "base/log.h"
#include "base/macro.h"
#include "service/load.h"
#include "service/pipeline_internal.h"

/* On a node of a cluster that does not lead, the leader's commits become the model and the feed.
 * Any node can become the leader. */

static int64_t time_of_last_change(const struct buffer *changes)
{
    struct change last = {0};
    size_t at = 0, size = 0;
    for (; at < changes->size; at += size)
        size = change_size(changes->data + at);
    return size > 0 && change_decode(changes->data + at - size, size, &last) == 0 ? last.time_ns
                                                                                  : 0;
}

/* Replaces the provisional model with an empty one. */
static int make_empty_model(struct pipeline *p)
{
    struct model *m = model_create();
    if (!m)
        return -ENOMEM;
    pipeline_replace_model(p, m);
    p->options.engine.model = m;
    return 0;
}

void pipeline_committed(void *context, const struct journal_batch *b)
{
    struct pipeline *p = context;
    _cleanup_free_ struct model_row *rows = calloc(b->row_count + 1, sizeof(*rows));
    for (size_t i = 0; rows && i < b->row_count; i++)
        rows[i] = (struct model_row){.type = b->rows[i].type,
                                     .key = b->rows[i].key,
                                     .json = b->rows[i].json,
                                     .size = b->rows[i].json ? strlen(b->rows[i].json) : 0};
    const bool has_changes = b->changes.size > 0;
    int r = !rows ? -ENOMEM : 0;
    if (r == 0 && !p->is_stale && has_changes && model_revision(p->model) == 0)
        r = make_empty_model(p);
    if (r == 0 && !p->is_stale)
        r = model_follow(p->model, rows, b->row_count,
                         has_changes ? b->last_revision : model_revision(p->model),
                         has_changes ? time_of_last_change(&b->changes) : model_time(p->model));
    if (r == 0) {
        for (size_t i = 0; i < b->row_count; i++)
            pipeline_prove_row(p, rows[i].type, rows[i].key);
        pipeline_prove_changes(p, &b->changes);
    } else {
        p->is_stale = true; /* the model may be half changed, and proves nothing */
    }
    pipeline_vouch(p);
    if (has_changes) {
        feed_publish(p->writer, b->changes.data, b->changes.size);
        p->options.published(p->options.context);
    }
    if (r == 0)
        return;
    log_error("model_not_followed error=%s", log_quote(strerror(-r)));
    p->options.restart(p->options.context, false);
}

/* Until the cluster has a journal, this node can show only the cluster's name. */
int pipeline_make_provisional_model(struct pipeline *p)
{
    const struct model_command in = {.kind = COMMAND_FORM_CLUSTER,
                                     .new_id = "00000000-0000-0000-0000-000000000000",
                                     .name = p->options.engine.cluster_name,
                                     .number = FORM_AS_MIRROR};
    const struct change_actor actor = {.node = p->options.engine.node_name};
    struct model_output out = {0};
    model_begin(p->model, 0, &actor, &out);
    const uint32_t code = model_apply(p->model, &in);
    int r = model_end(p->model);
    if (r == 0 && code)
        r = -EINVAL;
    model_output_fini(&out);
    return r < 0 ? r : model_load_done(p->model, 0, 0);
}

/* Publishes the changes that only the journal has. Returns 0, -errno, or -ENODATA if the journal
 * does not continue where the feed ends. */
static int publish_from_journal(struct pipeline *p)
{
    uint64_t from = feed_head_revision(p->feed) + 1;
    const uint64_t last = journal_last_revision(p->journal);
    if (from > last)
        return from == last + 1 ? 0 : -ENODATA;
    if (journal_first_revision(p->journal) > from)
        return -ENODATA;
    int r = load_changes(p->journal, p->model, p->options.feed_size, from, p->writer);
    p->options.published(p->options.context);
    return r;
}

void pipeline_follow_journal(struct pipeline *p)
{
    struct model *fresh = NULL;
    _cleanup_free_ char *damage = NULL;
    int r = load_model(p->journal, &fresh, &damage);
    if (r == 0) {
        pipeline_replace_model(p, fresh);
        p->options.engine.model = fresh;
        if (!model_cluster(fresh))
            r = pipeline_make_provisional_model(p);
        p->is_stale = false;
    }
    if (r == 0)
        r = publish_from_journal(p);
    if (r == 0)
        return;
    log_warning("begins_anew reason=%s", log_quote(damage ? damage : strerror(-r)));
    p->options.restart(p->options.context, false);
}

/* The first leader of a cluster forms it, in a new model. */
static void begin_to_lead(struct pipeline *p)
{
    if (model_revision(p->model) == 0 && !(p->forming = model_create())) {
        p->options.restart(p->options.context, false);
        return;
    }
    p->phase = PHASE_RUNNING;
    p->options.engine.model = p->forming ? p->forming : p->model;
    p->engine->methods->lead(p->engine, true);
}

/* Drops the changes that this node has not committed. The next leader may or may not have them. */
static void cease_to_lead(struct pipeline *p)
{
    p->phase = PHASE_FOLLOWING;
    p->is_stale = true;
    model_destroy(TAKE_PTR(p->forming));
    p->options.engine.model = p->model;
    p->is_committing = false;
    model_destroy(TAKE_PTR(p->durable_copy));
    pipeline_accept_changes(p); /* the next leader decides whether it has room */
    p->engine->methods->lead(p->engine, false);
    struct batch lost = p->in_flight;
    p->in_flight = (struct batch){0};
    batch_answer(&lost, PIPELINE_ELECTING);
    batch_fini(&lost);
    pipeline_drop_open(p, PIPELINE_ELECTING);
}

void pipeline_lead(void *context, bool leads)
{
    struct pipeline *p = context;
    if (p->phase == PHASE_STOPPING)
        return;
    pipeline_forget_comparison(p);
    if (leads)
        begin_to_lead(p);
    else
        cease_to_lead(p);
    pipeline_time_reservations(p);
}
