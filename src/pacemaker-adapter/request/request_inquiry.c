/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/request/request_inquiry.h"

#include "pacemaker-adapter/cib/apply.h"
#include "pacemaker-adapter/cib/version.h"
#include "pacemaker-adapter/io/scheduler.h"

#ifndef MOVE_IDLE_MS /* the tests are less patient */
#define MOVE_IDLE_MS 10000
#endif

struct request_inquiry {
    const struct cluster_snapshot *snapshot;
    const struct cib_connection *connection;
    request_inquiry_idle *on_idle;
    void *context;
    guint timer;
    struct scheduler_job *job;   /* the question to the scheduler or controller, or NULL */
    struct cib_version asked_on; /* an answer holds only for this configuration */
    bool has_work;               /* the last answer of the scheduler */
};

static bool is_inquiry_current(const struct request_inquiry *q)
{
    return cib_connection_is_current(q->connection) &&
           cib_changes_since(q->snapshot->tree, q->asked_on) == 0;
}

static void on_controller_inquired(struct scheduler_result *result, void *context)
{
    struct request_inquiry *q = context;
    q->job = NULL;
    if (result->is_idle && is_inquiry_current(q))
        q->on_idle(q->context);
}

/* The actions of all resources count, because their agents may set the attributes that let the
 * group start. Without an answer the request goes on waiting. */
static void on_remaining_work(struct scheduler_result *result, void *context)
{
    struct request_inquiry *q = context;
    const struct cluster_snapshot *s = q->snapshot;
    const bool had_work = q->has_work;
    q->job = NULL;
    if (!result->transition || !cib_connection_is_current(q->connection))
        return;
    q->has_work = result->transition->actions->len > 0;
    /* The last action may have ended just now, and its attributes come later. */
    if (q->has_work != had_work || !is_inquiry_current(q))
        return;
    if (q->has_work)
        q->job = scheduler_ask_controller(
            s->state, s->tree, objects_timing(s->objects)->reaction_ms, on_controller_inquired, q);
    else
        q->on_idle(q->context);
}

/* Asks the scheduler, because silence proves nothing. The CIB shows no notification, fencing or
 * transition-delay as pending, and with record-pending=false no operation at all. */
static gboolean on_inquiry_due(gpointer context)
{
    struct request_inquiry *q = context;
    const struct cluster_snapshot *snapshot = q->snapshot;
    if (q->job || !cib_connection_is_current(q->connection) ||
        scheduler_is_unsettled(snapshot->state))
        return G_SOURCE_CONTINUE;
    xmlDoc *copy = cib_copy_document(snapshot->tree);
    q->asked_on = cib_version_of(snapshot->tree);
    if (copy)
        q->job = scheduler_run(copy, (struct scheduler_options){0}, on_remaining_work, q);
    xmlFreeDoc(copy);
    return G_SOURCE_CONTINUE;
}

struct request_inquiry *request_inquiry_start(const struct cluster_snapshot *snapshot,
                                              const struct cib_connection *connection,
                                              request_inquiry_idle *on_idle, void *context)
{
    struct request_inquiry *q = g_new(struct request_inquiry, 1);
    *q = (struct request_inquiry){
        .snapshot = snapshot, .connection = connection, .on_idle = on_idle, .context = context};
    q->timer = g_timeout_add(MOVE_IDLE_MS, on_inquiry_due, q);
    return q;
}

void request_inquiry_cancel(struct request_inquiry *q)
{
    if (!q)
        return;
    scheduler_cancel(q->job);
    g_source_remove(q->timer);
    g_free(q);
}
