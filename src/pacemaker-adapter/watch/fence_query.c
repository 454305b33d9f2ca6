/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/watch/fence_query.h"

#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/json_fields.h"
#include "pacemaker-adapter/risk/devices.h"

/* A question is `stonith_admin --list-targets DEVICE`, which takes its turn at the device as a
 * monitor does. `--list NODE` would do harm: it runs the agent beside a fencing, which a device
 * with a single session then refuses, and its timeout switches the device to another host check. */

#define ANSWER_SECONDS 10
#define FIRST_RETRY_MS 60000 /* after no answer; the time doubles up to REFRESH_MS */
#define REFRESH_MS 3600000

struct fence_query {
    const struct cluster_snapshot *snapshot;
    struct cib_connection *connection;
    void (*changed)(void *context);
    void *context;

    json_t *devices; /* the result of devices_find_unlisted() to which the answers belong */
    json_t *nodes;   /* the names of the nodes that have been up since the answers, as keys */
    json_t *answers; /* see risk_view.fencer_answers */
    json_t *rounds;  /* maps each device that has been asked to its "due_ms" and "delay_ms" */
    bool is_active, has_news;
    guint timer;

    struct {
        char *device; /* NULL if no question is under way */
        bool is_obsolete;
        GPid pid;
        int output;
        guint limit, exit;
    } question;
};

/* ---- one question ---- */

static gboolean on_fence_query_timer(gpointer query)
{
    struct fence_query *q = query;
    q->timer = 0;
    cib_connection_update(q->connection);
    if (q->is_active)
        fence_query_update(q);
    if (q->has_news && !q->question.device) {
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

/* Returns the names in the tool's output, or JSON's null if it has none. An agent without a list
 * action may succeed without any output. */
static json_t *read_listed_hosts(int output)
{
    g_autoptr(GMappedFile) file = g_mapped_file_new_from_fd(output, FALSE, NULL);
    const size_t size = file ? g_mapped_file_get_length(file) : 0;
    xmlDoc *doc = NULL;
    if (size == 0 || cib_parse(g_mapped_file_get_contents(file), size, &doc) != 0)
        return json_null();
    json_auto_t *hosts = json_must(json_array());
    CIB_FOREACH (item, cib_first(xmlDocGetRootElement(doc), "list"), "item") {
        char *name = (char *)xmlNodeGetContent(item);
        if (json_array_append_new(hosts, json_string(name)) < 0)
            abort();
        xmlFree(name);
    }
    xmlFreeDoc(doc);
    return json_array_size(hosts) > 0 ? json_incref(hosts) : json_null();
}

static int64_t read_round_number(const struct fence_query *q, const char *device, const char *name)
{
    return json_integer_value(json_object_get(json_object_get(q->rounds, device), name));
}

static void keep_fencer_answer(struct fence_query *q, const char *device, json_t *answer)
{
    const int64_t retry_ms =
        CLAMP(2 * read_round_number(q, device, "delay_ms"), FIRST_RETRY_MS, REFRESH_MS);
    const int64_t delay_ms = json_is_null(answer) ? retry_ms : REFRESH_MS;
    q->has_news |= !json_object_get(q->rounds, device) ||
                   !json_equal(json_object_get(q->answers, device), answer);
    json_set_value(q->answers, device, json_incref(answer));
    const json_int_t due_ms = adapter_now_ms() + delay_ms;
    const json_int_t last_delay_ms = json_is_null(answer) ? delay_ms : 0;
    json_set_value(q->rounds, device,
                   json_must(json_pack("{s:I, s:I}", "due_ms", due_ms, "delay_ms", last_delay_ms)));
}

static void end_fencer_question(struct fence_query *q, json_t *answer)
{
    g_autofree char *device = TAKE_PTR(q->question.device);
    if (q->question.is_obsolete)
        q->has_news = true; /* a forecast may wait for this end */
    else
        keep_fencer_answer(q, device, answer);
    set_fence_query_timer(q, 0);
}

static void on_stonith_admin_exited(GPid pid, gint status, gpointer query)
{
    struct fence_query *q = query;
    g_spawn_close_pid(pid);
    g_clear_handle_id(&q->question.limit, g_source_remove);
    q->question.exit = 0;
    json_auto_t *answer = status == 0 ? read_listed_hosts(q->question.output) : json_null();
    close(q->question.output);
    end_fencer_question(q, answer);
}

static gboolean on_stonith_admin_limit(gpointer query)
{
    struct fence_query *q = query;
    q->question.limit = 0;
    kill(q->question.pid, SIGKILL);
    return G_SOURCE_REMOVE;
}

static void begin_fencer_question(struct fence_query *q, const char *device)
{
    g_autofree char *option = g_strconcat("--list-targets=", device, NULL);
    const char *argv[] = {"stonith_admin", option, "--timeout=" G_STRINGIFY(ANSWER_SECONDS),
                          "--output-as=xml", NULL};
    q->question.device = g_strdup(device);
    q->question.is_obsolete = false;
    q->question.output = memfd_create("fencer", MFD_CLOEXEC);
    if (q->question.output >= 0 &&
        g_spawn_async_with_fds(NULL, (gchar **)argv, NULL,
                               G_SPAWN_SEARCH_PATH | G_SPAWN_DO_NOT_REAP_CHILD |
                                   G_SPAWN_STDERR_TO_DEV_NULL,
                               NULL, NULL, &q->question.pid, -1, q->question.output, -1, NULL)) {
        q->question.limit = g_timeout_add(2 * ANSWER_SECONDS * 1000, on_stonith_admin_limit, q);
        q->question.exit = g_child_watch_add(q->question.pid, on_stonith_admin_exited, q);
        return;
    }
    if (q->question.output >= 0)
        close(q->question.output);
    end_fencer_question(q, json_null());
}

/* ---- when to ask ---- */

/* A device may not list a node that is off, so the answers also end when a node has joined. */
static void forget_outdated_answers(struct fence_query *q)
{
    const struct cluster_state *s = q->snapshot->state;
    json_t *devices = devices_find_unlisted(s, q->snapshot->tree);
    json_t *nodes = json_must(json_object());
    bool is_outdated = !json_equal(devices, q->devices);
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++) {
        const bool is_known = json_object_get(q->nodes, n->name);
        if (n->kind == CIB_NODE_GUEST || (!n->online && !(n->unclean && is_known)))
            continue;
        is_outdated |= !is_known;
        json_set_value(nodes, n->name, json_true());
    }
    json_decref(q->devices);
    json_decref(q->nodes);
    q->devices = devices;
    q->nodes = nodes;
    if (!is_outdated)
        return;
    json_object_clear(q->answers);
    json_object_clear(q->rounds);
    q->question.is_obsolete = true;
}

static bool is_fencing_due(const struct cluster_state *s)
{
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++)
        if (n->unclean)
            return true;
    return false;
}

/* Returns the device whose question is due first, or NULL. */
static const char *choose_device_to_ask(struct fence_query *q)
{
    const char *id, *next = NULL;
    const json_t *device;
    json_object_foreach (q->devices, id, device) {
        if (!json_object_get(q->answers, id))
            json_set_value(q->answers, id, json_null());
        if (json_is_true(json_object_get(device, "may_list")) &&
            (!next || read_round_number(q, id, "due_ms") < read_round_number(q, next, "due_ms")))
            next = id;
    }
    return is_fencing_due(q->snapshot->state) ? NULL : next;
}

void fence_query_update(struct fence_query *q)
{
    q->is_active = true;
    if (!q->snapshot->state)
        return;
    forget_outdated_answers(q);
    const char *device = choose_device_to_ask(q);
    if (!device || q->question.device)
        return;
    const int64_t delay_ms = read_round_number(q, device, "due_ms") - adapter_now_ms();
    if (delay_ms > 0)
        set_fence_query_timer(q, q->has_news ? 0 : delay_ms);
    else
        begin_fencer_question(q, device);
}

void fence_query_pause(struct fence_query *q)
{
    q->is_active = false;
}

bool fence_query_is_awaited(const struct fence_query *q)
{
    return q->question.device &&
           (q->question.is_obsolete || !json_object_get(q->rounds, q->question.device));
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
                              .rounds = json_must(json_object())};
    return q;
}

void fence_query_destroy(struct fence_query *q)
{
    if (q->question.device) {
        kill(q->question.pid, SIGKILL);
        close(q->question.output);
    }
    g_clear_handle_id(&q->question.exit, g_source_remove);
    g_clear_handle_id(&q->question.limit, g_source_remove);
    g_clear_handle_id(&q->timer, g_source_remove);
    json_decref(q->devices);
    json_decref(q->nodes);
    json_decref(q->answers);
    json_decref(q->rounds);
    g_free(q->question.device);
    g_free(q);
}
