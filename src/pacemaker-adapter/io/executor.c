/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/io/executor.h"

#include "base/macro.h" /* before GLib, which replaces MIN and MAX */

#include <glib.h>
#include <stdlib.h>

#include <crm/lrmd.h>

#include "pacemaker-adapter/adapter.h"

#define RETRY_MS 1000

struct executor {
    lrmd_t *api;
    executor_event *event;
    void *context;
    guint retry;
};

static struct executor *the_executor; /* liblrmd's callback has no context */

static gboolean on_executor_retry(void *executor)
{
    struct executor *x = executor;
    if (x->api->cmds->connect(x->api, ADAPTER_NAME, NULL) != 0)
        return G_SOURCE_CONTINUE;
    x->retry = 0;
    return G_SOURCE_REMOVE;
}

static gboolean on_executor_loss_idle(void *executor)
{
    struct executor *x = executor;
    x->api->cmds->disconnect(x->api);
    if (!x->retry)
        x->retry = g_timeout_add(RETRY_MS, on_executor_retry, x);
    return G_SOURCE_REMOVE;
}

static enum monitor_fate fate_of_monitor(const lrmd_event_data_t *e)
{
    const bool runs = e->rc == PCMK_OCF_OK || e->rc == PCMK_OCF_RUNNING_PROMOTED ||
                      e->rc == PCMK_OCF_DEGRADED || e->rc == PCMK_OCF_DEGRADED_PROMOTED;
    if (e->op_status == PCMK_EXEC_CANCELLED)
        return MONITOR_CANCELLED;
    return e->op_status == PCMK_EXEC_DONE && runs ? MONITOR_SUCCEEDS : MONITOR_FAILS;
}

static void on_executor_event(lrmd_event_data_t *e)
{
    struct executor *x = the_executor;
    if (e->type == lrmd_event_disconnect) /* liblrmd still uses the connection after this call */
        g_idle_add(on_executor_loss_idle, x);
    if (e->type == lrmd_event_exec_complete && e->rsc_id && e->interval_ms > 0)
        x->event(x->context, e->rsc_id, e->call_id, fate_of_monitor(e));
}

bool executor_is_connected(const struct executor *x)
{
    return !x->retry;
}

struct executor *executor_create(executor_event *event, void *context)
{
    struct executor *x = g_new0(struct executor, 1);
    x->api = lrmd_api_new();
    if (!x->api)
        abort();
    x->event = event;
    x->context = context;
    x->api->cmds->set_callback(x->api, on_executor_event);
    the_executor = x;
    if (on_executor_retry(x))
        x->retry = g_timeout_add(RETRY_MS, on_executor_retry, x);
    return x;
}

void executor_destroy(struct executor *x)
{
    if (!x)
        return;
    if (x->retry)
        g_source_remove(x->retry);
    lrmd_api_delete(x->api);
    g_free(x);
}
