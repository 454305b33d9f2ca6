/* SPDX-License-Identifier: MIT */
#include "base/error.h"
#include "service/explain.h"
#include "service/pipeline_internal.h"

/* This file answers the operations' questions about the pipeline, and passes on those that are for
 * the engine or the replication. */

const struct model *pipeline_model(const struct pipeline *p)
{
    return p->durable_copy ? p->durable_copy : p->model;
}

enum storage_state pipeline_storage_state(const struct pipeline *p)
{
    if (!p->refusal)
        return STORAGE_WORKS;
    if (p->error || p->refusal != ERR_DISK_FULL)
        return STORAGE_FAILS;
    return p->room == JOURNAL_LOG_IS_HELD ? STORAGE_HELD : STORAGE_FULL;
}

int64_t pipeline_refuses_since_ns(const struct pipeline *p)
{
    return p->refusal_ns;
}

bool pipeline_shows_copy(const struct pipeline *p)
{
    return p->durable_copy != NULL;
}

uint64_t pipeline_history(const struct pipeline *p)
{
    return p->history;
}

uint64_t pipeline_restore_revision(const struct pipeline *p)
{
    return p->restore_revision;
}

struct feed *pipeline_feed(const struct pipeline *p)
{
    return p->feed;
}

struct feed_writer *pipeline_feed_writer(const struct pipeline *p)
{
    return p->writer;
}

uint32_t pipeline_leader(const struct pipeline *p)
{
    return p->replication->methods->leader(p->replication);
}

struct replication_peer pipeline_find_peer(const struct pipeline *p, uint32_t node)
{
    const struct replication *r = p->replication;
    return r->methods->find_peer ? r->methods->find_peer(r, node) : (struct replication_peer){0};
}

uint32_t pipeline_call(struct pipeline *p, uint32_t node, const struct buffer *question,
                       struct replication_call *q)
{
    return p->replication->methods->call(p->replication, node, question->data, question->size, q);
}

void pipeline_reply(struct pipeline *p, uint64_t number, uint32_t code, const struct buffer *answer)
{
    p->replication->methods->reply(p->replication, number, code, answer->data, answer->size);
}

int pipeline_journal_status(const struct pipeline *p, struct buffer *json)
{
    return p->replication->methods->describe(p->replication, pipeline_trouble(p), json);
}

uint32_t pipeline_recover(struct pipeline *p, uint32_t flags, struct buffer *text)
{
    return p->replication->methods->recover(p->replication, flags, text);
}

uint32_t pipeline_restore(const struct pipeline *p, struct journal *restored, bool is_forced,
                          struct buffer *text)
{
    return p->replication->methods->restore(p->replication, restored, is_forced, text);
}

char *pipeline_describe_watch(const struct pipeline *p, const char *resource_id)
{
    return p->engine ? p->engine->methods->describe_watch(p->engine, resource_id) : NULL;
}

bool pipeline_find_timeouts(const struct pipeline *p, const struct resource *r,
                            struct engine_timeouts *ret)
{
    const struct engine *e = p->engine;
    return e && e->methods->find_timeouts && e->methods->find_timeouts(e, r, ret);
}

bool pipeline_awaits_probe(const struct pipeline *p, const char *resource_id)
{
    const struct engine *e = p->engine;
    return e && e->methods->awaits_probe && e->methods->awaits_probe(e, resource_id);
}

void pipeline_preview(struct pipeline *p, const struct model_command *in, size_t count,
                      struct engine_preview *preview)
{
    const uint32_t code = p->engine && !p->error && !p->is_stale && !p->forming
                              ? p->engine->methods->preview(p->engine, in, count, preview)
                              : ERR_CLUSTER_NODE_NOT_READY;
    if (code == ENGINE_ANSWERS_LATER)
        return;
    _cleanup_free_ char *reason =
        count > 0 ? explain_refusal(p->model, &in[preview->refused], code) : NULL;
    preview->done(preview, code, reason);
}
