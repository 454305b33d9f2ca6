/* SPDX-License-Identifier: MIT */
#include "libraries.h"

#include <fcntl.h>
#include <glib-unix.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <crm/common/xml.h>
#include <crm/lrmd.h>
#include <crm/stonith-ng.h>

#include "pacemaker-adapter/adapter.h"

/* Linked with the whole adapter, this replaces its connections to Pacemaker and Corosync, and its clock. stage.py plays the
 * other side: each call of the adapter is a line of JSON on $TEST_CALLS, which stage.py answers, and each line on $TEST_EVENTS
 * is an event for the adapter. When the adapter has handled an event completely, it sends the call "idle". An argument with
 * which the real library would not do what the adapter needs ends the program. */

#define EPOCH_SECONDS 1700000000

static FILE *calls, *events;

const json_t *call_stage(const char *format, ...)
{
    static json_t *answer;
    va_list args;
    va_start(args, format);
    json_auto_t *line = json_must(json_vpack_ex(NULL, 0, format, args));
    va_end(args);
    g_autofree char *text = json_dumps(line, JSON_COMPACT);
    dprintf(fileno(calls), "%s\n", text);
    json_decref(answer);
    answer = json_must(json_loadf(calls, JSON_DISABLE_EOF_CHECK, NULL));
    return json_array_get(answer, 0);
}

static char *text_field(const json_t *o, const char *name)
{
    return (char *)json_string_value(json_object_get(o, name));
}

/* ---- the machine ---- */

static int64_t elapsed_ms;

gint64 g_get_monotonic_time(void)
{
    return (1000000 + elapsed_ms) * 1000;
}

gint64 g_get_real_time(void)
{
    return (EPOCH_SECONDS * INT64_C(1000) + elapsed_ms) * 1000;
}

time_t time(time_t *)
{
    return (time_t)(EPOCH_SECONDS + elapsed_ms / 1000);
}

int gethostname(char *name, size_t size)
{
    g_strlcpy(name, "node1.example.org", size);
    return 0;
}

struct timer {
    GSource source;
    int64_t due_ms, interval_ms;
};

static gboolean is_timer_due(GSource *source, gint *ret_timeout)
{
    *ret_timeout = -1;
    return ((struct timer *)source)->due_ms <= elapsed_ms;
}

static gboolean fire_timer(GSource *source, GSourceFunc function, gpointer data)
{
    struct timer *t = (struct timer *)source;
    t->due_ms = elapsed_ms + t->interval_ms;
    return function(data);
}

guint g_timeout_add(guint interval, GSourceFunc function, gpointer data)
{
    static GSourceFuncs functions = {.prepare = is_timer_due, .dispatch = fire_timer};
    struct timer *t = (struct timer *)g_source_new(&functions, sizeof(*t));
    t->interval_ms = interval;
    t->due_ms = elapsed_ms + interval;
    g_source_set_callback(&t->source, function, data, NULL);
    const guint id = g_source_attach(&t->source, NULL);
    g_source_unref(&t->source);
    return id;
}

struct child {
    GPid pid;
    int status;
    GChildWatchFunc function;
    gpointer data;
};

static void deliver_to_cib(const char *kind, const json_t *e);

/* A patch may arrive in the same turn of the loop, so that no report lies between the two. */
static gboolean announce_exit(gpointer child)
{
    g_autofree struct child *c = child;
    elapsed_ms += json_integer_value(call_stage("[s]", "program_duration"));
    json_auto_t *patch = json_incref((json_t *)call_stage("[s]", "program_ends"));
    if (json_is_object(patch))
        deliver_to_cib("patch", patch);
    c->function(c->pid, c->status, c->data);
    return G_SOURCE_REMOVE;
}

static struct child *hung; /* a program that has stopped itself, or NULL */

/* Waits for the program at once, so that its effects always have the same place in the results. */
guint g_child_watch_add(GPid pid, GChildWatchFunc function, gpointer data)
{
    struct child *c = g_new(struct child, 1);
    *c = (struct child){.pid = pid, .function = function, .data = data};
    if (waitpid(pid, &c->status, WUNTRACED) < 0)
        abort();
    if (!WIFSTOPPED(c->status))
        return g_idle_add(announce_exit, c);
    PRE(!hung);
    hung = c;
    return G_MAXUINT;
}

int kill(pid_t pid, int number)
{
    const int r = (int)syscall(SYS_kill, pid, number);
    if (hung && hung->pid == pid) {
        if (number != SIGKILL || waitpid(pid, &hung->status, 0) < 0)
            abort();
        g_idle_add(announce_exit, g_steal_pointer(&hung));
    }
    return r;
}

/* Replaces the standard output by a full pipe, as if the service did not read; or restores it. */
static void set_output_blocked(bool is_blocked)
{
    static int output, ends[2];
    if (is_blocked) {
        output = dup(STDOUT_FILENO);
        if (pipe2(ends, O_NONBLOCK) < 0)
            abort();
        while (write(ends[1], (char[4096]){0}, 4096) > 0)
            ;
    }
    const int next = is_blocked ? ends[1] : output;
    if (dup2(next, STDOUT_FILENO) < 0 || close(next) < 0 || (!is_blocked && close(ends[0]) < 0))
        abort();
}

/* ---- the CIB ---- */

static struct {
    void (*lost)(gpointer data);
    void (*patch)(const char *event, xmlNode *message);
    struct {
        void (*function)(xmlNode *, int, int, xmlNode *, void *);
        void *data;
    } results[16]; /* by the number of the call */
} cib_client;

static xmlDoc *parse_xml(const char *text)
{
    return text ? xmlReadMemory(text, (int)strlen(text), NULL, NULL, 0) : NULL;
}

static int cib_signon(cib_t *, const char *name, enum cib_conn_type type)
{
    PRE(type == cib_command);
    return CALL_INT("[s, s]", "cib_connect", name);
}

static int cib_signoff(cib_t *)
{
    return CALL_INT("[s]", "cib_disconnect");
}

static int cib_set_lost(cib_t *, void (*lost)(gpointer data))
{
    cib_client.lost = lost;
    return 0;
}

static int cib_subscribe(cib_t *, const char *event, void (*patch)(const char *, xmlNode *))
{
    PRE(strcmp(event, "cib_diff_notify") == 0);
    cib_client.patch = patch;
    return CALL_INT("[s]", "cib_subscribe");
}

static int cib_read(cib_t *cib, const char *section, xmlNode **ret, int options)
{
    PRE(!section);
    if (options == cib_no_children)
        return CALL_INT("[s]", "cib_query_top");
    if (!(options & cib_sync_call))
        return CALL_INT("[s]", "cib_query");
    xmlDoc *doc =
        parse_xml(json_string_value(call_stage("[s, i]", "cib_query_now", cib->call_timeout)));
    if (!doc)
        return -ETIME;
    *ret = copy_xml(xmlDocGetRootElement(doc));
    xmlFreeDoc(doc);
    return 0;
}

static int cib_modify(cib_t *, const char *section, xmlNode *data, int options)
{
    xmlChar *text;
    xmlDocDumpMemory(data->doc, &text, &(int){0});
    const int r = CALL_INT("[s, s, s, b, b]", "cib_modify", section, text, options & cib_xpath,
                           options & cib_can_create);
    xmlFree(text);
    return r;
}

static int cib_remove(cib_t *, const char *section, xmlNode *, int options)
{
    return CALL_INT("[s, s, b]", "cib_remove", section, options == (cib_xpath | cib_multiple));
}

static gboolean cib_await(cib_t *, int number, int timeout, gboolean only_success, void *data,
                          const char *, void (*function)(xmlNode *, int, int, xmlNode *, void *))
{
    PRE(!only_success && timeout >= 10 && timeout <= 60);
    cib_client.results[number % 16].function = function;
    cib_client.results[number % 16].data = data;
    return TRUE;
}

cib_t *cib_new(void)
{
    static cib_api_operations_t operations = {.signon = cib_signon,
                                              .signoff = cib_signoff,
                                              .set_connection_dnotify = cib_set_lost,
                                              .add_notify_callback = cib_subscribe,
                                              .query = cib_read,
                                              .modify = cib_modify,
                                              .remove = cib_remove,
                                              .register_callback = cib_await};
    cib_t *cib = g_new0(cib_t, 1);
    cib->cmds = &operations;
    return cib;
}

void cib_delete(cib_t *cib)
{
    g_free(cib);
    cib_client.lost = NULL;
    cib_client.patch = NULL;
}

static void deliver_to_cib(const char *kind, const json_t *e)
{
    xmlDoc *doc = parse_xml(text_field(e, "xml"));
    xmlNode *root = doc ? xmlDocGetRootElement(doc) : NULL;
    const int number = int_field(e, "call");
    if (strcmp(kind, "lost") == 0)
        cib_client.lost(NULL);
    else if (strcmp(kind, "patch") == 0)
        cib_client.patch("cib_diff_notify", root);
    else
        cib_client.results[number % 16].function(NULL, number, int_field(e, "code"), root,
                                                 cib_client.results[number % 16].data);
    xmlFreeDoc(doc);
}

/* ---- the fencer ---- */

static void (*fencer_event)(stonith_t *, stonith_event_t *);
static void (*fencer_lost)(stonith_t *, stonith_event_t *);
static void (*fencer_history_changed)(stonith_t *, stonith_event_t *);

static int fencer_connect(stonith_t *, const char *, int *)
{
    return CALL_INT("[s]", "fencer_connect");
}

static int fencer_disconnect(stonith_t *)
{
    return CALL_INT("[s]", "fencer_disconnect");
}

/* Like the library, this tells a new fencer only about registrations that it does not remember. */
static int fencer_subscribe(stonith_t *, const char *event,
                            void (*function)(stonith_t *, stonith_event_t *))
{
    const bool is_fence = strcmp(event, "st_notify_fence") == 0;
    if (strcmp(event, "st_notify_history") == 0) {
        fencer_history_changed = function;
        return 0;
    }
    PRE(is_fence || strcmp(event, "st_notify_disconnect") == 0);
    if (is_fence && !fencer_event)
        call_stage("[s]", "fencer_subscribe");
    *(is_fence ? &fencer_event : &fencer_lost) = function;
    return 0;
}

static int fencer_unsubscribe(stonith_t *, const char *)
{
    fencer_event = fencer_lost = NULL;
    return 0;
}

static int fencer_history(stonith_t *, int options, const char *node, stonith_history_t **ret,
                          int timeout)
{
    const json_t *states = call_stage("[s, s?]", "fencer_history", node);
    PRE(options == st_opt_sync_call && timeout >= 1 && timeout <= 10);
    for (size_t i = 0; i < json_array_size(states); i++, ret = &(*ret)->next) {
        /* The history of all nodes has objects in place of states. */
        const json_t *entry = json_array_get(states, i);
        const char *state = node ? json_string_value(entry) : text_field(entry, "state");
        *ret = calloc(1, sizeof(**ret));
        int second; /* since the start of the scenario */
        if (sscanf(state, "done-at-%d", &second) == 1) {
            (*ret)->completed = EPOCH_SECONDS + second;
            state = "done";
        }
        (*ret)->target = g_strdup(node ? node : text_field(entry, "target"));
        (*ret)->client = g_strdup(text_field(entry, "client"));
        (*ret)->state = strcmp(state, "done") == 0     ? st_done
                        : strcmp(state, "failed") == 0 ? st_failed
                                                       : st_exec;
    }
    return json_is_array(states) ? 0 : -ETIME;
}

static int fencer_metadata(stonith_t *, int options, const char *agent, const char *, char **ret,
                           int timeout)
{
    const char *text = json_string_value(call_stage("[s, s]", "fencer_metadata", agent));
    PRE(options == st_opt_sync_call && timeout >= 2 && timeout <= 10);
    *ret = text ? strdup(text) : NULL;
    return text ? 0 : -ENOENT;
}

stonith_t *stonith_api_new(void)
{
    static stonith_api_operations_t operations = {.connect = fencer_connect,
                                                  .disconnect = fencer_disconnect,
                                                  .register_notification = fencer_subscribe,
                                                  .remove_notification = fencer_unsubscribe,
                                                  .history = fencer_history,
                                                  .metadata = fencer_metadata};
    stonith_t *api = g_new0(stonith_t, 1);
    api->cmds = &operations;
    return api;
}

void stonith_api_delete(stonith_t *api)
{
    g_free(api);
}

static void deliver_to_fencer(const char *kind, const json_t *e)
{
    stonith_event_t event = {.action = text_field(e, "action"),
                             .target = text_field(e, "target"),
                             .executioner = text_field(e, "by"),
                             .origin = text_field(e, "origin"),
                             .id = text_field(e, "id"),
                             .client_origin = text_field(e, "client"),
                             .result = int_field(e, "code")};
    if (strcmp(kind, "history") == 0)
        fencer_history_changed(NULL, &event);
    else
        (strcmp(kind, "lost") == 0 ? fencer_lost : fencer_event)(NULL, &event);
}

/* ---- the executor ---- */

static lrmd_event_callback executor_event;

static int executor_connect(lrmd_t *, const char *, int *)
{
    return CALL_INT("[s]", "executor_connect");
}

static int executor_disconnect(lrmd_t *)
{
    return CALL_INT("[s]", "executor_disconnect");
}

static void executor_subscribe(lrmd_t *, lrmd_event_callback function)
{
    executor_event = function;
}

/* The adapter may only listen, so a request would call NULL. */
lrmd_t *lrmd_api_new(void)
{
    static lrmd_api_operations_t operations = {.connect = executor_connect,
                                               .disconnect = executor_disconnect,
                                               .set_callback = executor_subscribe};
    lrmd_t *api = g_new0(lrmd_t, 1);
    api->cmds = &operations;
    return api;
}

void lrmd_api_delete(lrmd_t *api)
{
    g_free(api);
}

static void deliver_to_executor(const char *kind, const json_t *e)
{
    executor_event(&(lrmd_event_data_t){.type = strcmp(kind, "lost") == 0 ? lrmd_event_disconnect
                                                : strcmp(kind, "result") == 0
                                                    ? lrmd_event_exec_complete
                                                    : lrmd_event_register,
                                        .rsc_id = text_field(e, "resource"),
                                        .call_id = int_field(e, "call"),
                                        .interval_ms = (guint)int_field(e, "interval"),
                                        .op_status = int_field(e, "status"),
                                        .rc = int_field(e, "code")});
}

/* ---- events ---- */

static gboolean say_idle(gpointer)
{
    call_stage("[s]", "idle");
    return G_SOURCE_REMOVE;
}

static gboolean deliver_event(int fd, GIOCondition condition, gpointer)
{
    json_auto_t *e = json_loadf(events, JSON_DISABLE_EOF_CHECK, NULL);
    const char *to = json_text_field(e, "to"), *kind = json_text_field(e, "kind");
    if (!e)
        return G_SOURCE_REMOVE;
    elapsed_ms += int_field(e, "ms");
    if (strcmp(to, "cib") == 0)
        deliver_to_cib(kind, e);
    if (strcmp(to, "fencer") == 0)
        deliver_to_fencer(kind, e);
    if (strcmp(to, "executor") == 0)
        deliver_to_executor(kind, e);
    if (strcmp(to, "corosync") == 0)
        deliver_to_corosync(e);
    if (strcmp(to, "output") == 0)
        set_output_blocked(strcmp(kind, "blocked") == 0);
    /* With "is_burst" the next event arrives before the adapter is idle. */
    if (json_is_true(json_object_get(e, "is_burst"))) {
        say_idle(NULL);
        return deliver_event(fd, condition, NULL);
    }
    g_idle_add_full(G_PRIORITY_LOW + 1, say_idle, NULL, NULL);
    return G_SOURCE_CONTINUE;
}

__attribute__((constructor)) static void connect_to_stage(void)
{
    calls = fdopen(atoi(getenv("TEST_CALLS")), "r");
    events = fdopen(atoi(getenv("TEST_EVENTS")), "r");
    g_unix_fd_add(fileno(events), G_IO_IN, deliver_event, NULL);
    g_idle_add_full(G_PRIORITY_LOW + 1, say_idle, NULL, NULL);
}
