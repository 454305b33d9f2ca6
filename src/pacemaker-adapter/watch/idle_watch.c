/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/watch/idle_watch.h"

#include "pacemaker-adapter/busy.h"
#include "pacemaker-adapter/cib/apply.h"
#include "pacemaker-adapter/cib/version.h"
#include "pacemaker-adapter/io/scheduler.h"

/* An agent's attributes, which may lead to more work, arrive a moment after its result. */
#define IDLE_AFTER_MS 3000

struct idle_watch {
    const struct cluster_snapshot *snapshot;
    const struct cib_connection *connection;
    struct report_output *output;
    int64_t question; /* 0 if there is none */
    guint timer;
    struct scheduler_job *job;
    struct cib_version version; /* the configuration that the job has got */
    /* These resources had a running or planned operation since the last check, by their XML ids. */
    GHashTable *worked_on;
    bool awaits_nodes;      /* the last state had no quorum, or a joining node */
    bool is_answer_current; /* a check would only repeat the last one */
};

static gboolean on_idle_check_due(gpointer watch);

static void postpone_idle_check(struct idle_watch *w)
{
    scheduler_cancel(TAKE_PTR(w->job));
    g_clear_handle_id(&w->timer, g_source_remove);
    if (w->question)
        w->timer = g_timeout_add(IDLE_AFTER_MS, on_idle_check_due, w);
}

/* Adds the operations that run, and those of a transition, which may be NULL. */
static void note_current_work(struct idle_watch *w, const struct transition *t)
{
    RESOURCES_FOREACH (r, w->snapshot) {
        /* The scheduler plans a stop only after the probe has found the resource running. */
        if (r->pending_operation || (!r->wanted && cluster_snapshot_is_unprobed(w->snapshot, r)))
            g_hash_table_add(w->worked_on, g_strdup(r->id));
    }
    for (guint i = 0; t && i < t->actions->len; i++) {
        const struct transition_action *a = &g_array_index(t->actions, struct transition_action, i);
        g_hash_table_add(w->worked_on, g_strdup(a->resource ? a->resource : ""));
    }
}

/* Without the scheduler's answer the silence decides, or objects would be pending for ever. */
static void answer_idle_question(struct idle_watch *w, const struct transition *t)
{
    const json_int_t question = w->question;
    note_current_work(w, t);
    const guint count = g_hash_table_size(w->worked_on);
    if (count == 0) {
        report_output_line(w->output,
                           json_pack("{s:s, s:I}", "report", "idle", "question", question));
        w->question = 0;
    } else if (t) {
        report_output_line(w->output,
                           json_pack("{s:s, s:I, s:o}", "report", "busy", "question", question,
                                     "objects", busy_list_objects(w->snapshot, w->worked_on)));
    }
    g_hash_table_remove_all(w->worked_on);
    note_current_work(w, t);
    if (g_hash_table_size(w->worked_on) != count)
        w->is_answer_current = false;
}

static void on_idle_check_done(struct scheduler_result *result, void *watch)
{
    struct idle_watch *w = watch;
    w->job = NULL;
    if (cib_connection_is_current(w->connection) &&
        cib_changes_since(w->snapshot->tree, w->version) == 0)
        answer_idle_question(w, result->transition);
    else
        w->is_answer_current = false;
    postpone_idle_check(w);
}

static void on_controller_state(struct scheduler_result *result, void *watch)
{
    struct idle_watch *w = watch;
    w->job = NULL;
    if (result->is_idle && w->is_answer_current && cib_connection_is_current(w->connection)) {
        g_hash_table_remove_all(w->worked_on);
        answer_idle_question(w, NULL);
    }
    postpone_idle_check(w);
}

/* Nothing has happened since the scheduler's last answer. Returns whether the question is asked. */
static bool ask_about_planned_work(struct idle_watch *w)
{
    const struct cluster_snapshot *s = w->snapshot;
    if (!scheduler_is_unsettled(s->state))
        w->job = scheduler_ask_controller(
            s->state, s->tree, objects_timing(s->objects)->reaction_ms, on_controller_state, w);
    return w->job != NULL;
}

static gboolean on_idle_check_due(gpointer watch)
{
    struct idle_watch *w = watch;
    if (!cib_connection_is_current(w->connection) || scheduler_awaits_nodes(w->snapshot->state))
        return G_SOURCE_CONTINUE;
    if (w->is_answer_current) {
        if (!ask_about_planned_work(w))
            return G_SOURCE_CONTINUE;
        w->timer = 0;
        return G_SOURCE_REMOVE;
    }
    xmlDoc *copy = cib_copy_document(w->snapshot->tree);
    w->timer = 0;
    w->is_answer_current = true;
    w->version = cib_version_of(w->snapshot->tree);
    w->job =
        copy ? scheduler_run(copy, (struct scheduler_options){0}, on_idle_check_done, w) : NULL;
    xmlFreeDoc(copy);
    if (!w->job)
        on_idle_check_done(&(struct scheduler_result){0}, w);
    return G_SOURCE_REMOVE;
}

void idle_watch_ask(struct idle_watch *w, int64_t question)
{
    w->question = question;
    w->is_answer_current = false;
    if (question && cib_connection_is_current(w->connection))
        note_current_work(w, NULL);
    postpone_idle_check(w);
}

void idle_watch_state(struct idle_watch *w)
{
    if (!w->question)
        return;
    w->is_answer_current = false;
    const bool awaited_nodes = w->awaits_nodes;
    w->awaits_nodes = !w->snapshot->tree || scheduler_awaits_nodes(w->snapshot->state);
    if (w->awaits_nodes || awaited_nodes)
        postpone_idle_check(w);
    if (w->snapshot->tree)
        note_current_work(w, NULL);
}

struct idle_watch *idle_watch_create(const struct cluster_snapshot *snapshot,
                                     const struct cib_connection *connection,
                                     struct report_output *output)
{
    struct idle_watch *w = g_new(struct idle_watch, 1);
    *w = (struct idle_watch){.snapshot = snapshot, .connection = connection, .output = output};
    w->worked_on = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    return w;
}

void idle_watch_destroy(struct idle_watch *w)
{
    idle_watch_ask(w, 0);
    g_hash_table_destroy(w->worked_on);
    g_free(w);
}
