/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <string.h>

#include "base/error.h"
#include "base/macro.h"
#include "base/text.h"
#include "service/load.h"
#include "service/pipeline_internal.h"

/* Opens the parts of a pipeline, and stops and closes them. */

static void on_stop_durable(struct pipeline_wait *w, uint32_t error)
{
    struct pipeline *p = container_of(w, struct pipeline, stop_wait);
    p->options.stopped(p->options.context, error ? pipeline_storage_errno(error) : 0);
}

static int pipeline_open_journal(struct pipeline *p, char **ret_error)
{
    struct journal_options options = {.keep_changes = p->options.keep_changes,
                                      .keep_bytes = p->options.keep_bytes,
                                      .reserve = true};
    int r = journal_open(p->options.journal_path, &options, &p->journal, ret_error);
    if (r < 0)
        return r;
    p->room = journal_room(p->journal);
    p->history = journal_history(p->journal);
    _cleanup_free_ char *damage = NULL;
    r = load_model(p->journal, &p->model, &damage);
    if (r == 0)
        r = journal_find_last_gap(p->journal, &p->restore_revision);
    if (r == 0)
        r = load_feed(p->journal, p->model, p->options.feed_size, &p->writer);
    if (damage)
        *ret_error = text_format("%s is damaged: %s", p->options.journal_path, damage);
    else if (r < 0)
        *ret_error = text_format("%s cannot be read: %s", p->options.journal_path, strerror(-r));
    return r;
}

static int pipeline_open_feed(struct pipeline *p)
{
    feed_writer_begin_incarnation(p->writer);
    const int r = feed_open(feed_writer_fd(p->writer), -1, &p->feed);
    if (r == 0)
        pipeline_begin_proofs(p);
    return r;
}

static int open_replication(struct pipeline *p, char **ret_error)
{
    const struct replication_host host = pipeline_replication_host(p);
    const struct replication_corosync_options options = {.loop = p->options.loop,
                                                         .journal = p->journal,
                                                         .journal_path = p->options.journal_path,
                                                         .module = p->options.group_module,
                                                         .named = p->options.named,
                                                         .copying = p->options.copying,
                                                         .context = p->options.context,
                                                         .has_lost_journal =
                                                             p->options.has_lost_journal};
    if (!p->options.is_replicated)
        return replication_local_create(p->options.loop, p->journal, &host, &p->replication);
    p->phase = PHASE_FOLLOWING;
    p->options.engine.follows = true;
    int r = model_cluster(p->model) ? 0 : pipeline_make_provisional_model(p);
    if (r == 0)
        r = replication_corosync_create(&options, &host, &p->replication, ret_error);
    if (r == 0)
        pipeline_check_state(p); /* programs can connect after the answer, or if no node leads */
    return r;
}

int pipeline_create(const struct pipeline_options *options, struct pipeline **ret, char **ret_error)
{
    struct pipeline *p = calloc(1, sizeof(*p));
    if (!p)
        return -ENOMEM;
    p->options = *options;
    p->options.engine.loop = options->loop;
    p->has_quorum = true;
    p->stop_wait.done = on_stop_durable;
    int r = pipeline_open_journal(p, ret_error);
    if (r == 0)
        r = pipeline_open_feed(p);
    if (r == 0)
        r = pipeline_attach(p);
    if (r >= 0)
        r = open_replication(p, ret_error);
    if (r >= 0)
        r = pipeline_start_engine(p);
    if (r < 0) {
        pipeline_destroy(p);
        return r;
    }
    *ret = p;
    return 0;
}

void pipeline_shut_down(struct pipeline *p)
{
    if (p->phase != PHASE_RUNNING || !p->engine->methods->shut_down) {
        pipeline_stop(p);
        return;
    }
    p->is_shutting_down = true; /* stop_if_at_rest() continues */
    p->engine->methods->shut_down(p->engine);
}

void pipeline_shut_down_for_restore(struct pipeline *p)
{
    p->is_restoring = true;
    pipeline_shut_down(p);
}

void pipeline_stop(struct pipeline *p)
{
    const bool can_store =
        p->replication->methods->leave(p->replication) && p->phase == PHASE_RUNNING;
    p->phase = PHASE_STOPPING;
    if (!can_store) {
        p->options.stopped(p->options.context, 0);
        return;
    }
    p->engine->methods->stop(p->engine);
    pipeline_when_durable(p, &p->stop_wait);
}

void pipeline_destroy(struct pipeline *p)
{
    if (!p)
        return;
    p->phase = PHASE_STOPPING;
    if (p->replication)
        p->replication->methods->free(p->replication);
    p->replication = NULL;
    pipeline_end_syncs(p);
    pipeline_end_engine(p);
    pipeline_drop_open(p, ERR_CLUSTER_NODE_SHUTTING_DOWN);
    /* After END_SERVICE a batch is still in flight. The connections of its programs are closed. */
    batch_answer(&p->in_flight, ERR_IO_DEVICE);
    batch_fini(&p->in_flight);
    sd_event_source_disable_unref(p->after_events);
    sd_event_source_disable_unref(p->next_round);
    sd_event_source_disable_unref(p->retry);
    sd_event_source_disable_unref(p->reservation_timer);
    reservations_fini(&p->reservations);
    map_destroy(p->fenced_nodes);
    pipeline_forget_told(p);
    feed_unref(p->feed);
    feed_writer_destroy(p->writer);
    journal_close(p->journal);
    model_destroy(p->model);
    model_destroy(p->durable_copy);
    model_destroy(p->forming);
    free(p->refusal_reason);
    free(p->no_leader_text);
    buffer_fini(&p->early_syncs);
    free(p);
}
