/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_WORKERS_H
#define REPLAY_WORKERS_H

#include "pacemaker-adapter/adapter.h"

/* Spreads the scheduler runs of a replay over the CPUs. A worker is a forked process that continues
 * the same replay, but runs the scheduler only in its own slices of the replayed time, and sends
 * those answers to the main process. The main process computes every answer that it does not
 * receive, so a lost worker costs only time. */

void workers_start(void); /* returns in each process */
void workers_end(void);   /* returns only in the main process */
/* Returns whether this process is a worker and the current time slice belongs to another
 * process. */
bool workers_may_skip(void);
void workers_send(const char *name, json_t *answer);
/* Reads a worker's answers into the table until the answer called `name` is there, or can no longer
 * arrive. */
void workers_receive(const char *name, GHashTable *answers);

#endif
