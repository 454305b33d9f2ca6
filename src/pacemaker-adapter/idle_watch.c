/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/idle_watch.h"

#include "pacemaker-adapter/cib/apply.h"
#include "pacemaker-adapter/cib/version.h"
#include "pacemaker-adapter/scheduler/run.h"

/* An agent's attributes, which may lead to more work, arrive a moment after its result. */
#define IDLE_AFTER_MS 3000
#define SCHEDULER_LIMIT_MS 120000

struct idle_watch {
    const struct cluster_snapshot *snapshot;
    const struct cib_connection *connection;
    struct report_output *output;
    int64_t question; /* 0 if there is none */
    guint timer;
    struct scheduler_job *job;
    struct cib_version version; /* the configuration that the job has got */
    bool was_busy;              /* the last state or run of the scheduler has shown work */
};

static gboolean on_idle_check_due(gpointer watch);

static void postpone_idle_check(struct idle_watch *w)
{
    scheduler_cancel(TAKE_PTR(w->job));
    g_clear_handle_id(&w->timer, g_source_remove);
    if (w->question)
        w->timer = g_timeout_add(IDLE_AFTER_MS, on_idle_check_due, w);
}

/* Without the scheduler's answer the silence decides, or objects would be pending for ever. */
static void on_idle_check_done(struct scheduler_result *result, void *watch)
{
    struct idle_watch *w = watch;
    w->job = NULL;
    w->was_busy = result->transition && result->transition->actions->len > 0;
    if (w->was_busy || !cib_connection_is_current(w->connection) ||
        cib_changes_since(w->snapshot->tree, w->version) != 0) {
        postpone_idle_check(w);
        return;
    }
    report_output_line(
        w->output, json_pack("{s:s, s:I}", "report", "idle", "question", (json_int_t)w->question));
    w->question = 0;
}

static gboolean on_idle_check_due(gpointer watch)
{
    struct idle_watch *w = watch;
    if (!cib_connection_is_current(w->connection) || scheduler_is_unsettled(w->snapshot->state))
        return G_SOURCE_CONTINUE;
    const struct scheduler_options options = {.limit_ms = SCHEDULER_LIMIT_MS};
    xmlDoc *copy = cib_copy_document(w->snapshot->tree);
    w->timer = 0;
    w->version = cib_version_of(w->snapshot->tree);
    w->job = copy ? scheduler_run(copy, options, on_idle_check_done, w) : NULL;
    xmlFreeDoc(copy);
    if (!w->job)
        on_idle_check_done(&(struct scheduler_result){0}, w);
    return G_SOURCE_REMOVE;
}

void idle_watch_ask(struct idle_watch *w, int64_t question)
{
    w->question = question;
    w->was_busy = true;
    postpone_idle_check(w);
}

void idle_watch_state(struct idle_watch *w)
{
    if (!w->question)
        return;
    const bool is_busy = !w->snapshot->tree || scheduler_is_unsettled(w->snapshot->state);
    if (is_busy || w->was_busy)
        postpone_idle_check(w);
    w->was_busy = is_busy;
}

struct idle_watch *idle_watch_create(const struct cluster_snapshot *snapshot,
                                     const struct cib_connection *connection,
                                     struct report_output *output)
{
    struct idle_watch *w = g_new(struct idle_watch, 1);
    *w = (struct idle_watch){.snapshot = snapshot, .connection = connection, .output = output};
    return w;
}

void idle_watch_destroy(struct idle_watch *w)
{
    idle_watch_ask(w, 0);
    g_free(w);
}
