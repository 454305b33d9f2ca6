/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/watch/fence_query.h"

#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/json_fields.h"
#include "pacemaker-adapter/risk/devices.h"

/* A question is two runs of stonith_admin. The first lists the devices that this node may use, and
 * the second those of them that can fence the target. */

/* The fencer reports an agent's timeout as "cannot fence", so our own limit has to come first. */
#define ANSWER_SECONDS 20
#define REFRESH_MS 3600000 /* a node for which there is a device is asked about again after this */
#define DOUBT_MS 300000    /* the same for the other nodes */

struct fence_query {
    const struct cluster_snapshot *snapshot;
    struct cib_connection *connection;
    void (*changed)(void *context);
    void *context;

    char *devices;   /* the configuration to which the answers belong, or NULL */
    json_t *answers; /* see risk_view.fencer_answers */
    json_t *due_ms;  /* maps each node that has been asked about to the time of the next question */
    bool is_active, has_news;
    guint timer;

    struct {
        char *node;     /* NULL if no question is under way */
        json_t *answer; /* NULL during the first run */
        bool is_obsolete;
        GPid pid;
        int output;
        guint limit, exit;
    } question;
};

static void on_stonith_admin_exited(GPid pid, gint status, gpointer query);

/* ---- one question ---- */

static gboolean on_stonith_admin_limit(gpointer query)
{
    struct fence_query *q = query;
    q->question.limit = 0;
    kill(q->question.pid, SIGKILL);
    return G_SOURCE_REMOVE;
}

static bool run_stonith_admin(struct fence_query *q, const char *option)
{
    const char *argv[] = {"stonith_admin", option, "--timeout=" G_STRINGIFY(ANSWER_SECONDS),
                          "--output-as=xml", NULL};
    const int output = memfd_create("fencer", MFD_CLOEXEC);
    if (output < 0)
        return false;
    if (!g_spawn_async_with_fds(NULL, (gchar **)argv, NULL,
                                G_SPAWN_SEARCH_PATH | G_SPAWN_DO_NOT_REAP_CHILD |
                                    G_SPAWN_STDERR_TO_DEV_NULL,
                                NULL, NULL, &q->question.pid, -1, output, -1, NULL)) {
        close(output);
        return false;
    }
    q->question.output = output;
    q->question.limit = g_timeout_add(ANSWER_SECONDS * 1000, on_stonith_admin_limit, q);
    q->question.exit = g_child_watch_add(q->question.pid, on_stonith_admin_exited, q);
    return true;
}

/* Gives each listed device this value in the answer. Returns false if the output is no XML. */
static bool read_listed_devices(int output, json_t *answer, bool value)
{
    g_autoptr(GMappedFile) file = g_mapped_file_new_from_fd(output, FALSE, NULL);
    const size_t size = file ? g_mapped_file_get_length(file) : 0;
    xmlDoc *doc = NULL;
    if (size == 0 || cib_parse(g_mapped_file_get_contents(file), size, &doc) != 0)
        return false;
    CIB_FOREACH (item, cib_first(xmlDocGetRootElement(doc), "list"), "item") {
        char *id = (char *)xmlNodeGetContent(item);
        if (!id)
            abort();
        id[strcspn(id, ":")] = '\0'; /* the instances of a unique clone have numbers */
        json_set_value(answer, id, json_boolean(value));
        xmlFree(id);
    }
    xmlFreeDoc(doc);
    return true;
}

static bool names_a_device(json_t *answer)
{
    for (void *i = json_object_iter(answer); i; i = json_object_iter_next(answer, i))
        if (json_is_true(json_object_iter_value(i)))
            return true;
    return false;
}

static void keep_fencer_answer(struct fence_query *q, const char *node, json_t *answer)
{
    q->has_news |=
        !json_object_get(q->due_ms, node) || !json_equal(json_object_get(q->answers, node), answer);
    json_set_value(q->answers, node, json_incref(answer));
    json_set_value(
        q->due_ms, node,
        json_integer(adapter_now_ms() + (names_a_device(answer) ? REFRESH_MS : DOUBT_MS)));
}

static int64_t read_due_ms(const struct fence_query *q, const char *node)
{
    return json_integer_value(json_object_get(q->due_ms, node));
}

/* The other nodes that are due share the silence, or a device that hangs would be kept busy. */
static void keep_fencer_silence(struct fence_query *q)
{
    const char *node;
    json_t *answer;
    json_object_foreach (q->answers, node, answer) {
        if (read_due_ms(q, node) <= adapter_now_ms())
            keep_fencer_answer(q, node, json_null());
    }
}

static gboolean on_fence_query_timer(gpointer query)
{
    struct fence_query *q = query;
    q->timer = 0;
    cib_connection_update(q->connection);
    if (q->is_active)
        fence_query_update(q);
    if (q->has_news && !q->question.node) {
        q->has_news = false;
        q->changed(q->context);
    }
    return G_SOURCE_REMOVE;
}

static void set_fence_query_timer(struct fence_query *q, int64_t delay_ms)
{
    g_clear_handle_id(&q->timer, g_source_remove);
    q->timer = g_timeout_add((guint)delay_ms, on_fence_query_timer, q);
}

static void end_fencer_question(struct fence_query *q, bool is_answered)
{
    g_autofree char *node = TAKE_PTR(q->question.node);
    json_auto_t *answer = TAKE_PTR(q->question.answer);
    if (q->question.is_obsolete)
        q->has_news = true; /* a forecast may wait for this end */
    else if (is_answered)
        keep_fencer_answer(q, node, answer);
    else
        keep_fencer_silence(q);
    set_fence_query_timer(q, 0);
}

static void on_stonith_admin_exited(GPid pid, gint status, gpointer query)
{
    struct fence_query *q = query;
    const bool is_first = !q->question.answer;
    g_spawn_close_pid(pid);
    g_clear_handle_id(&q->question.limit, g_source_remove);
    q->question.exit = 0;
    if (is_first)
        q->question.answer = json_must(json_object());
    const bool is_read =
        status == 0 && read_listed_devices(q->question.output, q->question.answer, !is_first);
    close(q->question.output);
    g_autofree char *option = g_strconcat("--list=", q->question.node, NULL);
    if (!is_first || !is_read || q->question.is_obsolete)
        end_fencer_question(q, is_read);
    else if (!run_stonith_admin(q, option))
        end_fencer_question(q, false);
}

/* ---- when to ask ---- */

static void forget_fencer_answer(struct fence_query *q, const char *node)
{
    json_object_del(q->answers, node);
    json_object_del(q->due_ms, node);
    q->question.is_obsolete |= g_strcmp0(q->question.node, node) == 0;
}

static void follow_fence_devices(struct fence_query *q)
{
    g_autofree char *devices = devices_describe_unlisted(q->snapshot->state, q->snapshot->tree);
    if (g_strcmp0(devices, q->devices) == 0)
        return;
    g_free(q->devices);
    q->devices = TAKE_PTR(devices);
    json_object_clear(q->answers);
    json_object_clear(q->due_ms);
    q->question.is_obsolete = true;
}

static bool is_fencing_due(const struct cluster_state *s)
{
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++)
        if (n->unclean)
            return true;
    return false;
}

/* Returns the name of the node whose question is due first, or NULL. A device may not know a node
 * that is off, so that one is asked about when it is back. */
static const char *follow_fencing_targets(struct fence_query *q)
{
    const struct cluster_state *s = q->snapshot->state;
    const bool may_ask = q->devices && !is_fencing_due(s);
    const char *next = NULL;
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++) {
        const bool is_new = !json_object_get(q->due_ms, n->name);
        if (n->kind == CIB_NODE_GUEST || (!n->online && !n->unclean) || (is_new && !may_ask)) {
            forget_fencer_answer(q, n->name);
            continue;
        }
        if (is_new)
            json_set_value(q->answers, n->name, json_null());
        if (may_ask && (!next || read_due_ms(q, n->name) < read_due_ms(q, next)))
            next = n->name;
    }
    return next;
}

void fence_query_update(struct fence_query *q)
{
    q->is_active = true;
    if (!q->snapshot->state)
        return;
    follow_fence_devices(q);
    const char *node = follow_fencing_targets(q);
    if (!node || q->question.node)
        return;
    const int64_t delay_ms = read_due_ms(q, node) - adapter_now_ms();
    if (delay_ms > 0) {
        set_fence_query_timer(q, q->has_news ? 0 : delay_ms);
        return;
    }
    q->question.node = g_strdup(node);
    q->question.is_obsolete = false;
    if (!run_stonith_admin(q, "--list-registered"))
        end_fencer_question(q, false);
}

void fence_query_pause(struct fence_query *q)
{
    q->is_active = false;
}

bool fence_query_is_awaited(const struct fence_query *q)
{
    return json_object_size(q->answers) > json_object_size(q->due_ms);
}

const json_t *fence_query_answers(const struct fence_query *q)
{
    return q->answers;
}

struct fence_query *fence_query_create(const struct cluster_snapshot *snapshot,
                                       struct cib_connection *connection,
                                       void (*changed)(void *context), void *context)
{
    struct fence_query *q = g_new(struct fence_query, 1);
    *q = (struct fence_query){.snapshot = snapshot,
                              .connection = connection,
                              .changed = changed,
                              .context = context,
                              .answers = json_must(json_object()),
                              .due_ms = json_must(json_object())};
    return q;
}

void fence_query_destroy(struct fence_query *q)
{
    if (q->question.node) {
        kill(q->question.pid, SIGKILL);
        close(q->question.output);
    }
    g_clear_handle_id(&q->question.exit, g_source_remove);
    g_clear_handle_id(&q->question.limit, g_source_remove);
    g_clear_handle_id(&q->timer, g_source_remove);
    json_decref(q->question.answer);
    json_decref(q->answers);
    json_decref(q->due_ms);
    g_free(q->question.node);
    g_free(q->devices);
    g_free(q);
}
