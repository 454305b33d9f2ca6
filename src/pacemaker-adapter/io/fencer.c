/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/io/fencer.h"

#include <errno.h>
#include <glib.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* Pacemaker 3.0.1 deprecates this API in favour of libpacemaker. That library cannot replace it: it
 * has no events, which alone prove a fencing. The header marks the API in comments only, so
 * compilers do not warn. */
#include <crm/stonith-ng.h>

#include "pacemaker-adapter/json_fields.h"

#define RETRY_MS 1000
#define HISTORY_SECONDS 2
#define METADATA_SECONDS 5
#define EVENT_DELAY_SECONDS 5
#define MANUAL_EXECUTOR "a human"

struct fencer {
    struct external_state *external;
    json_t *event_times; /* name of a node → when the last event about it came, in seconds */
    time_t connected_at;
    struct fencer_events events;
    stonith_t *api;
    guint retry, history_idle;
};

static struct fencer *the_fencer; /* libstonithd's callbacks have no context */

static gboolean on_fencer_retry(void *fencer);

/* The fencer gives these error numbers meanings of their own. */
static const char *describe_fencing_error(int code)
{
    switch (code) {
    case -ENODATA:
        return "the fence agent failed without a message";
    case -ENODEV:
        return "no fencing device is responsible for the node";
    case -ETIME:
        return "it timed out";
    default:
        return pcmk_strerror(code);
    }
}

static bool is_manual_fencing(const stonith_event_t *e)
{
    return e->executioner && strcmp(e->executioner, MANUAL_EXECUTOR) == 0;
}

static char *describe_fencing_outcome(const stonith_event_t *e)
{
    const char *by = e->executioner ? e->executioner : "?", *asked = e->origin ? e->origin : "?";
    if (e->result == 0 && is_manual_fencing(e))
        return g_strdup("a person confirmed that it is off");
    if (e->result == 0)
        return g_strdup_printf("fenced by %s, requested by %s", by, asked);
    return g_strdup_printf("fencing failed: %s", describe_fencing_error(e->result));
}

/* The fencer appends a dot and the process id to the name of a client. */
static char *name_fencing_client(const char *client)
{
    const char *dot = client ? strrchr(client, '.') : NULL;
    return dot ? g_strndup(client, (gsize)(dot - client)) : g_strdup(client ? client : "");
}

/* All nodes get the same event. Attempts that fail in the same way give the same text, and so one
 * report. */
static void on_fencing_ended(stonith_t *, stonith_event_t *e)
{
    const struct fencer *f = the_fencer;
    if (!e->target || !e->action)
        return;
    json_set_value(f->event_times, e->target, json_integer(time(NULL)));
    g_autofree char *client = name_fencing_client(e->client_origin);
    f->events.fencing(
        f->events.context,
        &(struct fencing_event){.node = e->target,
                                .action = e->action,
                                .id = e->id ? e->id : "",
                                .executor = e->executioner ? e->executioner : "",
                                .origin = e->origin ? e->origin : "",
                                .client = client,
                                .error = e->result == 0 ? "" : describe_fencing_error(e->result),
                                .has_succeeded = e->result == 0,
                                .is_manual = is_manual_fencing(e)});
    if (strcmp(e->action, "on") == 0)
        return;
    if (e->result != 0 && json_object_get(f->external->fenced, e->target) &&
        json_is_true(json_object_get(f->external->is_off, e->target)))
        return; /* the node was already fenced, or confirmed to be off */
    json_set_value(f->external->is_off, e->target, json_boolean(e->result == 0));
    if (e->result != 0)
        json_set_text(f->external->fencing_errors, e->target, describe_fencing_error(e->result));
    g_autofree char *text = describe_fencing_outcome(e);
    if (json_object_set_new(f->external->fenced, e->target, json_string(text)) < 0)
        abort();
    f->events.changed(f->events.context);
}

static bool has_worked_since(const stonith_history_t *list, const stonith_history_t *failed)
{
    for (const stonith_history_t *h = list; h; h = h->next)
        if (h->state == st_done && h->completed >= failed->completed &&
            g_strcmp0(h->target, failed->target) == 0 && g_strcmp0(h->action, "on") != 0 &&
            g_strcmp0(h->delegate, MANUAL_EXECUTOR) != 0)
            return true;
    return false;
}

/* The history outlives this process, and the administrator can clear it. Only an event has the
 * error. */
static void note_failed_fencings(const struct fencer *f, const stonith_history_t *list)
{
    json_auto_t *before = f->external->fencing_errors;
    json_t *now = f->external->fencing_errors = json_must(json_object());
    for (const stonith_history_t *h = list; h; h = h->next)
        if (h->state == st_failed && h->target && g_strcmp0(h->action, "on") != 0 &&
            !has_worked_since(list, h))
            json_set_text(now, h->target, json_text_field(before, h->target));
    if (!json_equal(before, now))
        f->events.changed(f->events.context);
}

static gboolean on_fencing_history_idle(void *fencer)
{
    struct fencer *f = fencer;
    stonith_history_t *list = NULL;
    f->history_idle = 0;
    if (f->api->cmds->history(f->api, st_opt_sync_call, NULL, &list, HISTORY_SECONDS) != 0)
        return G_SOURCE_REMOVE;
    json_auto_t *pending = json_must(json_object());
    for (const stonith_history_t *h = list; h; h = h->next) {
        if ((h->state != st_query && h->state != st_exec) || !h->target ||
            g_strcmp0(h->action, "on") == 0)
            continue;
        g_autofree char *client = name_fencing_client(h->client);
        json_set_text(pending, h->target, client);
    }
    note_failed_fencings(f, list);
    stonith_history_free(list);
    f->events.pending(f->events.context, pending);
    return G_SOURCE_REMOVE;
}

/* Only the history tells that a fencing has begun. Reports go first, because reading it waits for
 * the fencer. */
static void on_fencing_history_changed(stonith_t *, stonith_event_t *)
{
    struct fencer *f = the_fencer;
    if (!f->history_idle)
        f->history_idle = g_idle_add_full(G_PRIORITY_LOW, on_fencing_history_idle, f, NULL);
}

static gboolean on_fencer_loss_idle(void *fencer)
{
    struct fencer *f = fencer;
    f->events.connected(f->events.context, NULL);
    g_clear_handle_id(&f->history_idle, g_source_remove);
    f->api->cmds->disconnect(f->api);
    if (!f->retry)
        f->retry = g_timeout_add(RETRY_MS, on_fencer_retry, f);
    return G_SOURCE_REMOVE;
}

static void on_fencer_lost(stonith_t *, stonith_event_t *)
{
    g_idle_add(on_fencer_loss_idle, the_fencer);
}

static gboolean on_fencer_retry(void *fencer)
{
    struct fencer *f = fencer;
    /* The library remembers its registrations, and would not repeat them for a new fencer. */
    f->api->cmds->remove_notification(f->api, NULL);
    if (f->api->cmds->connect(f->api, ADAPTER_NAME, NULL) != 0)
        return G_SOURCE_CONTINUE;
    f->api->cmds->register_notification(f->api, "st_notify_fence", on_fencing_ended);
    f->api->cmds->register_notification(f->api, "st_notify_history", on_fencing_history_changed);
    f->api->cmds->register_notification(f->api, "st_notify_disconnect", on_fencer_lost);
    on_fencing_history_changed(f->api, NULL);
    f->retry = 0;
    f->connected_at = time(NULL);
    f->events.connected(f->events.context, f);
    return G_SOURCE_REMOVE;
}

char *fencer_read_metadata(struct fencer *f, const char *agent)
{
    char *text = NULL;
    if (f->api->cmds->metadata(f->api, st_opt_sync_call, agent, NULL, &text, METADATA_SECONDS) == 0)
        return text;
    free(text);
    return NULL;
}

/* The fencer that was asked records a success at once, but sends the event only when its message to
 * all nodes has come back, and Corosync can hold that up. The event of a success from before our
 * connection has most likely passed us by, so that wait is short. */
static bool is_fencing_event_to_come(const struct fencer *f, const stonith_history_t *h)
{
    if (h->state != st_done)
        return h->state != st_failed;
    const json_int_t last_event = json_integer_value(json_object_get(f->event_times, h->target));
    const time_t age = time(NULL) - h->completed;
    time_t longest_delay = EVENT_DELAY_SECONDS;
    if (h->completed >= f->connected_at)
        longest_delay += (time_t)(timing_stall_ms(&f->external->timing) / 1000);
    return h->completed > last_event && age >= 0 && age <= longest_delay;
}

bool fencer_may_be_fencing(struct fencer *f, const char *node)
{
    stonith_history_t *list = NULL;
    bool is_pending = false;
    if (f->api->cmds->history(f->api, st_opt_sync_call, node, &list, HISTORY_SECONDS) != 0)
        return true;
    for (const stonith_history_t *h = list; h; h = h->next)
        is_pending = is_pending || is_fencing_event_to_come(f, h);
    stonith_history_free(list);
    return is_pending;
}

struct fencer *fencer_create(struct external_state *external, const struct fencer_events *events)
{
    struct fencer *f = g_new0(struct fencer, 1);
    f->external = external;
    f->events = *events;
    f->api = stonith_api_new();
    f->external->fenced = json_object();
    if (!f->api || !f->external->fenced)
        abort();
    f->external->fencing_errors = json_must(json_object());
    f->external->is_off = json_must(json_object());
    f->event_times = json_must(json_object());
    the_fencer = f;
    if (on_fencer_retry(f))
        f->retry = g_timeout_add(RETRY_MS, on_fencer_retry, f);
    return f;
}

void fencer_destroy(struct fencer *f)
{
    if (!f)
        return;
    if (f->retry)
        g_source_remove(f->retry);
    g_clear_handle_id(&f->history_idle, g_source_remove);
    stonith_api_delete(f->api);
    json_decref(f->external->fenced);
    json_decref(f->external->fencing_errors);
    json_decref(f->external->is_off);
    json_decref(f->event_times);
    g_free(f);
}
