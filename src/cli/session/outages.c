/* SPDX-License-Identifier: MIT */
#include "cli/session/outages.h"

#include <pthread.h>
#include <signal.h>

#include <clusport.h>

#include "cli/session/connection.h"
#include "cli/text/diagnostics.h"

/* Commands that run for long tell the user when the service is unreachable, and when it is back. A
 * short interruption or a change to another node is not reported. */

/* Another machine also refuses a user whose ticket has ended, until there is a new one. */
bool is_outage(const struct cli *cli, DWORD error)
{
    return error == RPC_S_SERVER_UNAVAILABLE || error == RPC_S_CALL_FAILED ||
           error == ERROR_TIMEOUT || (error == ERROR_ACCESS_DENIED && cli->name);
}

/* A cluster on other machines has more reasons to be silent, such as an expired ticket. A call on
 * the command's own handle tells which: a new handle could belong to another user. */
static void report_outage(const struct outage_reports *o)
{
    CLUSPORT_SERVICE_INFO info = {.cbSize = sizeof(info)};
    const bool has_failed =
        is_reached_by_tcp(o->cluster) && ClusportGetServiceInfo(o->cluster, &info) != ERROR_SUCCESS;
    const char *reason = has_failed ? ClusportGetReason() : "";
    if (*reason)
        cli_note(NULL, "%s: the connection to the cluster is lost: %s; waiting for it", o->command,
                 reason);
    else
        cli_note(NULL, "%s: the cluster service does not answer; waiting for it", o->command);
}

static void *report_service_outages(void *argument)
{
    const struct outage_reports *o = argument;
    WCHAR name[256];
    DWORD what, size = 256;
    DWORD_PTR key;
    bool is_away = false;
    for (; GetClusterNotify(o->port, &key, &what, name, &size, INFINITE) == ERROR_SUCCESS;
         size = 256) {
        if (what == CLUSTER_CHANGE_CLUSTER_RECONNECT && o->on_reconnect)
            o->on_reconnect(o->cluster);
        if (what == CLUSTER_CHANGE_CLUSTER_STATE) {
            is_away = true;
            report_outage(o);
        } else if (what == CLUSTER_CHANGE_CLUSTER_RECONNECT && is_away) {
            is_away = false;
            cli_note(NULL, "%s: %s is back, and so are its events", o->command,
                     is_reached_by_tcp(o->cluster) ? "the connection" : "the cluster service");
        }
    }
    return NULL;
}

bool start_thread(pthread_t *thread, void *(*run)(void *), void *argument)
{
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    bool runs = pthread_create(thread, NULL, run, argument) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return runs;
}

void outage_reports_start(struct outage_reports *o, HCLUSTER cluster, const char *command,
                          void (*on_reconnect)(HCLUSTER cluster))
{
    *o = (struct outage_reports){
        .cluster = cluster, .command = command, .on_reconnect = on_reconnect};
    o->port =
        CreateClusterNotifyPort(INVALID_HANDLE_VALUE, cluster,
                                CLUSTER_CHANGE_CLUSTER_STATE | CLUSTER_CHANGE_CLUSTER_RECONNECT, 0);
    if (o->port && !start_thread(&o->thread, report_service_outages, o)) {
        CloseClusterNotifyPort(o->port);
        o->port = NULL;
    }
}

void outage_reports_stop(struct outage_reports *o)
{
    if (!o->port)
        return;
    CloseClusterNotifyPort(o->port);
    pthread_join(o->thread, NULL);
}
