/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_IO_EXECUTOR_H
#define PACEMAKER_ADAPTER_IO_EXECUTOR_H

/* Listens to Pacemaker's executor on this node, which runs the agents. It knows the fate of a
 * recurring monitor before the CIB does. Above all, it announces that a monitor is cancelled before
 * it runs the stop that follows.
 *
 * The adapter asks the executor for nothing. A second request for a monitor would run it at once,
 * but under a new call id, and Pacemaker's controller could no longer cancel it. */

struct executor;

enum monitor_fate { MONITOR_SUCCEEDS, MONITOR_FAILS, MONITOR_CANCELLED };

/* This callback is called for the first result of a recurring monitor, whenever the result changes,
 * and when the monitor is cancelled. `call` is the monitor's call id in the CIB. */
typedef void executor_event(void *context, const char *id, int call, enum monitor_fate fate);

struct executor *executor_create(executor_event *event, void *context);
void executor_destroy(struct executor *x); /* accepts NULL */
bool executor_is_connected(const struct executor *x);

#endif
