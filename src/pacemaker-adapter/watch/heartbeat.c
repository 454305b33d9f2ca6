/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/watch/heartbeat.h"

#include <glib.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/log.h"
#include "base/silence.h"

struct service_heartbeat {
    struct cib_connection *connection;
    struct report_output *output;
    pid_t service;
    struct silence silence;
    guint timer;
};

/* The adapter exits too, so that it writes nothing to the CIB under the next leader. The log comes
 * last, because it may be what blocks the service. */
static _Noreturn void kill_hung_service(pid_t service)
{
    kill(service, SIGKILL);
    log_error("service_hangs pid=%d consequence=%s", (int)service,
              log_quote("clusportd is killed, so that other nodes can take over"));
    _exit(EXIT_FAILURE);
}

static gboolean on_service_heartbeat_due(void *heartbeat)
{
    struct service_heartbeat *h = heartbeat;
    if (silence_tick(&h->silence, h->service) && getppid() == h->service)
        kill_hung_service(h->service);
    const bool lags = !cib_connection_ping(h->connection);
    report_output_line(h->output, json_pack("{s:s, s:b}", "report", "heartbeat", "lags", lags));
    return G_SOURCE_CONTINUE;
}

void service_heartbeat_answered(struct service_heartbeat *h)
{
    h->silence = (struct silence){0};
}

struct service_heartbeat *service_heartbeat_create(struct cib_connection *connection,
                                                   struct report_output *output)
{
    const char *asker = getenv("CLUSPORT_SERVICE_PID");
    struct service_heartbeat *h = g_new(struct service_heartbeat, 1);
    *h = (struct service_heartbeat){
        .connection = connection, .output = output, .service = getppid()};
    if (!asker || h->service <= 0 || g_ascii_strtoll(asker, NULL, 10) != h->service)
        return h;
    on_service_heartbeat_due(h);
    /* The priority is that of the input, so that ticks cannot overtake the answers. */
    h->timer = g_timeout_add(SILENCE_TICK_MS, on_service_heartbeat_due, h);
    return h;
}

void service_heartbeat_destroy(struct service_heartbeat *h)
{
    g_clear_handle_id(&h->timer, g_source_remove);
    g_free(h);
}
