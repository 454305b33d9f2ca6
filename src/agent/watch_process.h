/* SPDX-License-Identifier: MIT */
#ifndef AGENT_WATCH_PROCESS_H
#define AGENT_WATCH_PROCESS_H

#include <sys/types.h>

#include "agent/watch.h"

/* Notices when the main process of a resource ends. A program may replace its process. Then its pid
 * file names the new one, which is watched, and nothing is reported. If the pid file is gone, the
 * program has ended on purpose, perhaps because its owner restarts it, and has a moment to come
 * back. An observer is told at once instead, and again when the pid file names a new process. Only
 * watch.c uses this file. */

struct process_watcher; /* state that all resources share */
struct watched_process;

/* Returns NULL when out of memory or threads. The options must stay as they are. */
struct process_watcher *process_watcher_create(const struct watch_options *o);
void process_watcher_destroy(
    struct process_watcher *w); /* PRE: no process is watched. Accepts NULL */

/* changed() is called when the process has ended and no other has replaced it. Returns NULL when
 * out of memory. */
struct watched_process *
watched_process_create(struct process_watcher *w, const char *resource_id,
                       void (*changed)(void *context, enum watched_change change), void *context);
void watched_process_destroy(struct watched_process *p); /* accepts NULL */

/* Searches for the process if none is watched. Call it when the agent says that the resource
 * runs. */
void watched_process_renew(struct watched_process *p, const struct watched_resource *r);
pid_t watched_process_pid(const struct watched_process *p);      /* 0 if none is watched */
pid_t watched_process_last_pid(const struct watched_process *p); /* the process may have ended */
int watched_process_last_end(const struct watched_process *p);   /* see base/process_end.h */
bool watched_process_is_guess(const struct watched_process *p);
/* Stops waiting for the return of a process, so that the next renewal searches. */
void watched_process_forget_loss(struct watched_process *p);

#endif
