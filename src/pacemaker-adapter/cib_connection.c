/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cib_connection.h"

#include <errno.h>
#include <glib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <crm/common/xml.h> /* xml_apply_patchset() */

#include "base/log.h"
#include "pacemaker-adapter/author.h"
#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/json_fields.h"
#include "pacemaker-adapter/output.h"
#include "pacemaker-adapter/properties.h"
#include "pacemaker-adapter/report/report.h"
#include "pacemaker-adapter/running.h"

/* Pacemaker sends each change of the CIB as a patch. A patch is applied at once, because Pacemaker drops a client that is 500
 * patches behind. The state is derived when no patch waits, so that one report covers a burst. After a gap the whole CIB is
 * read again and compared with what was reported, which gives the net difference. */

#define RETRY_MS 250
#define WRITE_SECONDS 60
#define READ_SECONDS 10
#define REREAD_SECONDS 3

#define NO_ANSWER "Pacemaker does not answer on this node"
/* Pacemaker drops an answer that is too large, and says so only in its own log. */
#define NO_CONFIGURATION                                                                           \
    "Pacemaker does not send its configuration to this node; if its log says that a message is "   \
    "too large, set PCMK_ipc_buffer as it suggests on all nodes (/etc/default/pacemaker or "       \
    "/etc/sysconfig/pacemaker), and restart Pacemaker there"

struct cib_write {
    enum adapter_operation operation;
    char *section;
    xmlNode *data; /* has a document of its own; may be NULL */
    int options;
    adapter_done *done;
    void *context;
};

struct cib_connection {
    struct adapter *a;
    guint retry, idle, timer;
    /* These are the numbers of the query for the whole CIB that is under way (0 if none is), and of the last one. */
    guint reading, last_reading;
    const char *trouble; /* reported reason for having no connection, or NULL */
    bool is_outdated;    /* something has changed since the state was derived */
    bool is_whole;       /* more than the CIB changed, so all objects must be compared */
    GQueue writes;       /* the first write is under way if in_flight is set */
    guint in_flight;
    guint last_write;
    bool is_in_done; /* a done() callback runs, and its writes go first */
};

/* libcib's callbacks have no context of their own. */
static struct cib_connection *the_link;

static void forget_cib_state(struct adapter *a)
{
    cib_state_destroy(a->state);
    a->state = NULL;
}

/* libcib must free the tree: it keeps data at each element, which xmlFreeDoc() would leak. */
static void forget_tree(struct adapter *a)
{
    forget_cib_state(a);
    free_xml(a->tree);
    a->tree = NULL;
    json_decref(a->external.author);
    a->external.author = NULL;
}

/* ---- the state ---- */

static gboolean on_state_timer(void *link)
{
    struct cib_connection *l = link;
    l->timer = 0;
    cib_connection_refresh(l);
    return G_SOURCE_REMOVE;
}

/* A state can change although the CIB does not: failures expire, and rules have dates. */
static void set_state_timer(struct cib_connection *l, int64_t until_ms)
{
    int64_t valid_ms =
        l->a->state->valid_until == INT64_MAX
            ? INT64_MAX
            : adapter_now_ms() +
                  MAX(l->a->state->valid_until * 1000 - g_get_real_time() / 1000, 0) + 1;
    until_ms = MIN(until_ms, valid_ms);
    if (l->timer)
        g_source_remove(l->timer);
    l->timer = until_ms == INT64_MAX
                   ? 0
                   : g_timeout_add((guint)CLAMP(until_ms - adapter_now_ms(), 1, 3600000),
                                   on_state_timer, l);
}

static int derive_state(struct adapter *a)
{
    const int64_t now =
        g_get_real_time() / G_USEC_PER_SEC; /* time() can be some milliseconds late */
    int r = a->state ? cib_state_update(a->state, now) : -ESTALE;
    if (r != -ESTALE)
        return r;
    forget_cib_state(a);
    return cib_state_create(a->tree, now, &a->state);
}

static void report_now(struct cib_connection *l)
{
    struct adapter *a = l->a;
    int64_t until;
    if (l->idle)
        g_source_remove(l->idle);
    l->idle = 0;
    l->is_outdated = false;
    if (!a->tree)
        return;
    int r = derive_state(a);
    if (r < 0) { /* Pacemaker validates its CIB, so this is the adapter's fault */
        log_error("cib_not_understood reason=%s", log_quote(strerror(-r)));
        exit(1);
    }
    a->state->is_update = a->state->is_update && !l->is_whole;
    l->is_whole = false;
    json_t *report =
        report_state(a->objects, a->state, a->tree, &a->external, adapter_now_ms(), &until);
    if (report && a->protocol == 1)
        properties_convert_to_protocol_1(report);
    if (report)
        report_output_line(a->output, report);
    running_update(a->running);
    set_state_timer(l, until);
    request_state_changed(a);
}

/* Reports only when the service has read the last report. A slow service gets fewer and larger reports. */
static gboolean on_report_idle(void *link)
{
    struct cib_connection *l = link;
    l->idle = 0;
    if (!report_output_is_busy(l->a->output))
        report_now(l);
    return G_SOURCE_REMOVE;
}

static void report_soon(struct cib_connection *l)
{
    l->is_outdated = true;
    if (!l->idle && l->a->tree)
        l->idle = g_idle_add_full(G_PRIORITY_DEFAULT_IDLE, on_report_idle, l, NULL);
}

void cib_connection_refresh(struct cib_connection *l)
{
    l->is_whole = true;
    report_soon(l);
}

bool adapter_has_current_state(const struct adapter *a)
{
    return a->state && !a->link->is_outdated;
}

void cib_connection_update(struct cib_connection *l)
{
    if (!adapter_has_current_state(l->a))
        report_now(l);
}

/* ---- changes ---- */

/* Reads the CIB again synchronously, because requests may need it. If it has become too large for an answer, the next
 * connection reports that. */
static int reread_cib(struct adapter *a)
{
    xmlNode *tree = NULL;
    a->cib->call_timeout = REREAD_SECONDS; /* libcib would wait for two minutes */
    int r = a->cib->cmds->query(a->cib, NULL, &tree, cib_sync_call);
    if (r < 0 || !tree)
        return r < 0 ? r : -ENODATA;
    forget_tree(a);
    a->tree = tree;
    running_reread(a->running);
    return 0;
}

static void read_author(struct adapter *a, const xmlNode *message)
{
    json_t *author = author_of_change(message);
    if (!author)
        return;
    json_decref(a->external.author);
    a->external.author = author;
}

/* Notes the nodes whose history the patch changes. A node that has come back has its old history until Pacemaker has probed
 * it. */
static void note_heard_nodes(struct adapter *a, const xmlNode *patch)
{
    CIB_FOREACH (change, patch, "change") {
        const char *path = cib_attribute(change, "path");
        char id[64];
        int used = 0;
        if (!path || sscanf(path, "/cib/status/node_state[@id='%63[^']']%n", id, &used) != 1 ||
            !used)
            continue;
        const char *rest = path + used;
        if ((strncmp(rest, "/lrm[", 5) != 0 && (*rest || !cib_first(change, "lrm"))) ||
            json_object_get(a->external.heard, id))
            continue;
        json_set_value(a->external.heard, id, json_true());
        cib_connection_refresh(a->link); /* this ends the holds of all its resources */
    }
}

static void on_cib_patch(const char *event, xmlNode *message)
{
    struct cib_connection *l = the_link;
    xmlNode *patch = cib_first(cib_first(message, "cib_update_result"), NULL);
    (void)event;
    /* A refused change is announced too, with its patch. */
    if (!l->a->tree || !patch || cib_number(cib_attribute(message, "cib_rc"), 0) != 0)
        return;
    read_author(l->a, message);
    running_touch(l->a->running, patch);
    note_heard_nodes(l->a, patch);
    if (l->a->state && !cib_state_touch(l->a->state, patch))
        forget_cib_state(l->a); /* the state points into the tree */
    int r = xml_apply_patchset(l->a->tree, patch, TRUE);
    if (r == -pcmk_err_old_data)
        return; /* the answer to the query already had this change */
    if (r < 0)
        forget_cib_state(l->a);
    if (r < 0)
        log_info("cib_read_again reason=%s", log_quote(pcmk_strerror(r)));
    if (r < 0 && reread_cib(l->a) < 0)
        l->a->cib->cmds->signoff(l->a->cib); /* on_cib_lost() follows */
    report_soon(l);
}

/* ---- the connection ---- */

static void cib_write_free(struct cib_write *w)
{
    if (w->data)
        xmlFreeDoc(w->data->doc);
    g_free(w->section);
    g_free(w);
}

static void fail_writes(struct cib_connection *l)
{
    struct cib_write *w;
    l->in_flight = 0;
    while ((w = g_queue_pop_head(&l->writes))) {
        w->done(l->a, -ENOTCONN, w->context);
        cib_write_free(w);
    }
}

static void say_unavailable(struct cib_connection *l, const char *trouble)
{
    if (l->trouble != trouble)
        report_output_line(l->a->output,
                           json_pack("{s:s, s:s}", "report", "unavailable", "detail", trouble));
    l->trouble = trouble;
}

const char *cib_connection_trouble(const struct cib_connection *l)
{
    return l->trouble ? l->trouble : NO_ANSWER;
}

void cib_connection_repeat(struct cib_connection *l)
{
    objects_repeat(l->a->objects);
    if (l->a->tree) {
        cib_connection_refresh(l);
        return;
    }
    if (!l->trouble && l->reading)
        return; /* the report that follows is whole */
    const char *trouble = cib_connection_trouble(l);
    l->trouble = NULL;
    say_unavailable(l, trouble);
}

static gboolean on_cib_retry(void *link);

static void disconnect_cib(struct cib_connection *l)
{
    struct adapter *a = l->a;
    forget_tree(a);
    if (a->cib) {
        a->cib->cmds->signoff(a->cib);
        cib_delete(a->cib);
        a->cib = NULL;
    }
    l->reading = 0;
    objects_forget(a->objects);
    fail_writes(l);
}

static gboolean on_cib_loss_idle(void *link)
{
    struct cib_connection *l = link;
    disconnect_cib(l);
    if (!l->trouble)
        say_unavailable(l, NO_ANSWER);
    request_state_changed(l->a);
    if (!l->retry)
        l->retry = g_timeout_add(RETRY_MS, on_cib_retry, l);
    return G_SOURCE_REMOVE;
}

/* libcib still uses the connection after this call. */
static void on_cib_lost(void *link)
{
    (void)link;
    g_idle_add_full(G_PRIORITY_HIGH, on_cib_loss_idle, the_link, NULL);
}

/* This answer contains the changes that were announced before it, and no later ones. */
static void on_cib_read(xmlNode *message, int call, int result, xmlNode *output, void *number)
{
    struct cib_connection *l = the_link;
    (void)message, (void)call;
    if (!l->reading || l->reading != GPOINTER_TO_UINT(number))
        return; /* the answer belongs to a broken connection */
    l->reading = 0;
    if (result < 0 || !output) {
        log_debug("cib_not_read reason=%s", log_quote(pcmk_strerror(result)));
        say_unavailable(l, NO_CONFIGURATION);
        on_cib_lost(l);
        return;
    }
    forget_tree(l->a);
    l->a->tree = copy_xml(output);
    running_reread(l->a->running);
    l->trouble = NULL;
    cib_connection_refresh(l);
}

/* Subscribes before it queries, so that no change is missed. The query is asynchronous, because the CIB can be large. */
static int connect_cib(struct cib_connection *l)
{
    struct adapter *a = l->a;
    a->cib = cib_new();
    if (!a->cib)
        return -ENOMEM;
    int r = a->cib->cmds->signon(a->cib, ADAPTER_NAME, cib_command);
    if (r == 0)
        r = a->cib->cmds->set_connection_dnotify(a->cib, on_cib_lost);
    if (r == 0)
        r = a->cib->cmds->add_notify_callback(a->cib, "cib_diff_notify", on_cib_patch);
    if (r < 0)
        return r;
    l->reading = l->last_reading = l->last_reading % G_MAXUINT + 1;
    r = a->cib->cmds->query(a->cib, NULL, NULL, cib_none);
    if (r <= 0)
        return r < 0 ? r : -EIO;
    a->cib->cmds->register_callback(a->cib, r, READ_SECONDS, FALSE, GUINT_TO_POINTER(l->reading),
                                    "on_cib_read", on_cib_read);
    return 0;
}

static gboolean on_cib_retry(void *link)
{
    struct cib_connection *l = link;
    int r = connect_cib(l);
    if (r < 0) {
        log_debug("cib_not_connected reason=%s", log_quote(pcmk_strerror(r)));
        disconnect_cib(l);
        if (!l->trouble)
            say_unavailable(l, NO_ANSWER);
        return G_SOURCE_CONTINUE;
    }
    l->retry = 0;
    return G_SOURCE_REMOVE;
}

struct cib_connection *cib_connection_create(struct adapter *a)
{
    struct cib_connection *l = g_new0(struct cib_connection, 1);
    l->a = a;
    a->external.heard = json_object();
    the_link = l;
    g_queue_init(&l->writes);
    if (on_cib_retry(l))
        l->retry = g_timeout_add(RETRY_MS, on_cib_retry, l);
    return l;
}

void cib_connection_destroy(struct cib_connection *l)
{
    if (!l)
        return;
    disconnect_cib(l);
    if (l->retry)
        g_source_remove(l->retry);
    if (l->idle)
        g_source_remove(l->idle);
    if (l->timer)
        g_source_remove(l->timer);
    json_decref(l->a->external.heard);
    g_free(l);
}

/* ---- writes ---- */

static void write_next(struct cib_connection *l);

/* Pacemaker has sent the patch before this answer. */
static void on_cib_written(xmlNode *message, int call, int result, xmlNode *output, void *number)
{
    struct cib_connection *l = the_link;
    (void)message, (void)call, (void)output;
    if (!l->in_flight || l->in_flight != GPOINTER_TO_UINT(number))
        return; /* the answer belongs to a broken connection */
    struct cib_write *w = g_queue_pop_head(&l->writes);
    report_now(l); /* a write that this queues must wait, because done() may put one before it */
    l->in_flight = 0;
    l->is_in_done = true;
    w->done(l->a, result, w->context);
    l->is_in_done = false;
    cib_write_free(w);
    write_next(l);
}

static int send_write(const struct adapter *a, const struct cib_write *w)
{
    cib_t *cib = a->cib;
    return w->operation == ADAPTER_MODIFY ? cib->cmds->modify(cib, w->section, w->data, w->options)
                                          : cib->cmds->remove(cib, w->section, w->data, w->options);
}

/* Writes one change at a time: a burst makes Pacemaker's own controllers fall behind and restart. */
static void write_next(struct cib_connection *l)
{
    const struct cib_write *w = g_queue_peek_head(&l->writes);
    if (!w || l->in_flight)
        return;
    l->last_write = l->last_write % G_MAXUINT + 1;
    l->in_flight = l->last_write;
    void *number = GUINT_TO_POINTER(l->in_flight);
    int call = send_write(l->a, w);
    if (call > 0)
        l->a->cib->cmds->register_callback(l->a->cib, call, WRITE_SECONDS, FALSE, number,
                                           "on_cib_written", on_cib_written);
    else
        on_cib_written(NULL, 0, call < 0 ? call : -EIO, NULL, number);
}

void adapter_update_state(struct adapter *a)
{
    cib_connection_update(a->link);
}

int adapter_write(struct adapter *a, enum adapter_operation operation, const char *section,
                  const xmlNode *data, int options, adapter_done *done, void *context)
{
    struct cib_connection *l = a->link;
    if (!a->tree)
        return -ENOTCONN;
    struct cib_write *w = g_new0(struct cib_write, 1);
    *w = (struct cib_write){.operation = operation,
                            .section = g_strdup(section),
                            .options = options,
                            .done = done,
                            .context = context};
    if (data) {
        xmlDoc *document = xmlNewDoc((const xmlChar *)"1.0");
        w->data = document ? xmlDocCopyNode((xmlNode *)data, document, 1) : NULL;
        if (!w->data)
            abort();
        xmlDocSetRootElement(document, w->data);
    }
    if (l->is_in_done)
        g_queue_push_head(&l->writes, w);
    else
        g_queue_push_tail(&l->writes, w);
    if (!l->is_in_done)
        write_next(l);
    return 0;
}
