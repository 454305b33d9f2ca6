/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_WORKERS_H
#define REPLAY_WORKERS_H

#include "pacemaker-adapter/adapter.h"

/* Spreads the questions of a replay over the CPUs. A worker is a fork that continues the same replay, but runs the scheduler only in
 * its own turns, and sends those answers to the main process. That finds all others itself, so a lost worker costs only time. */

void workers_start(void); /* returns in each process */
void workers_end(void);   /* returns only in the main process */
/* Returns whether this is a worker, and the present is not its turn. */
bool workers_may_skip(void);
void workers_send(const char *name, json_t *answer);
/* Adds answers to the table until it has this one, or no worker will send it. */
void workers_receive(const char *name, GHashTable *answers);

#endif
