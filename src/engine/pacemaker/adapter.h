/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_PACEMAKER_ADAPTER_H
#define ENGINE_PACEMAKER_ADAPTER_H

#include <jansson.h>
#include <systemd/sd-event.h>

#include "base/buffer.h"

/* Runs the adapter, the process that talks to Pacemaker (src/pacemaker-adapter/README.md). When it
 * ends, it is restarted after a growing delay. When it hangs, it is killed. */

struct adapter_process;

struct adapter_events {
    void (*line)(void *context, const json_t *line);
    /* The adapter has ended: pending requests will get no answer. */
    void (*ended)(void *context);
    /* The adapter's heartbeat is overdue, or says that Pacemaker does not answer; or that is over.
     * May be NULL. */
    void (*lags)(void *context, bool lags);
    void *context;
};

/* Starts the adapter. Returns 0, -ENOENT if there is no such program, or another -errno. */
int adapter_create(sd_event *loop, const char *program, const struct adapter_events *events,
                   struct adapter_process **ret);
void adapter_destroy(struct adapter_process *a); /* accepts NULL */
/* Sends one or more lines, each with its '\n'. Returns 0, -ENOTCONN while the adapter does not run,
 * or -ENOMEM. */
int adapter_send(struct adapter_process *a, const struct buffer *line);

#endif
