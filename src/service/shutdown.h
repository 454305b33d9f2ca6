/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_SHUTDOWN_H
#define SERVICE_SHUTDOWN_H

#include <systemd/sd-event.h>

/* A stop of the service and a shutdown of the machine both arrive as SIGTERM. systemd knows
 * which. */

struct shutdown;

/* Asks whether the machine shuts down. Returns 0 if the loop will call answer() once, or -errno.
 * Without systemd the answer is no. */
int shutdown_ask(sd_event *loop, void (*answer)(void *context, bool shuts_down), void *context,
                 struct shutdown **ret);
/* Makes systemd wait for as long as the service needs to end. */
void shutdown_hold(struct shutdown *s);
/* Calls done() once, when Pacemaker's unit has stopped, has not begun to stop within five seconds,
 * or its state is unknown. */
void shutdown_await_pacemaker(struct shutdown *s, void (*done)(void *context));
void shutdown_free(struct shutdown *s); /* accepts NULL */

#endif
