/* SPDX-License-Identifier: MIT */
#ifndef CLI_WATCH_STOP_H
#define CLI_WATCH_STOP_H

#include <signal.h>

#include <clusapi.h>

/* SIGINT, SIGTERM and SIGHUP stop a watch, but never between an event and its position. */

/* Keeps those signals from ending the watch until stop_release(). */
void stop_hold(sigset_t *ret_before);
void stop_release(const sigset_t *before);
bool stop_is_pending(void); /* returns whether such a signal is being held back */

/* The cluster sees the exit only of a program on a node. So a stop first closes the port of a named
 * reader, which ends its turn. A thread does that, whatever the watch is waiting for. */

void stop_guard_port(HCHANGE port);
void stop_close_port(HCHANGE port); /* closes any port, guarded or not */
/* Does not return if a stop is under way. A call on the port may have failed because of that. */
void stop_yield(void);

#endif
