/* SPDX-License-Identifier: MIT */
#ifndef CLI_SESSION_OUTAGES_H
#define CLI_SESSION_OUTAGES_H

#include <pthread.h>

#include <clusapi.h>

#include "cli/cli.h"

/* Returns whether a read has failed only because the open cluster cannot be reached at the
 * moment. */
bool is_outage(const struct cli *cli, DWORD error);

/* A thread with its own port reports on standard error when the service is unreachable, and when it
 * is back. */
struct outage_reports {
    HCLUSTER cluster;
    const char *command;
    void (*on_reconnect)(HCLUSTER cluster); /* is called on the thread; may be NULL */
    HCHANGE port;                           /* NULL if the thread does not run */
    pthread_t thread;
};
void outage_reports_start(struct outage_reports *o, HCLUSTER cluster, const char *command,
                          void (*on_reconnect)(HCLUSTER cluster));
void outage_reports_stop(struct outage_reports *o);
/* Starts a thread with all signals blocked: they are for the main thread. */
bool start_thread(pthread_t *thread, void *(*run)(void *), void *argument);

#endif
