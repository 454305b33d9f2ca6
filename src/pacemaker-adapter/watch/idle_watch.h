/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_WATCH_IDLE_WATCH_H
#define PACEMAKER_ADAPTER_WATCH_IDLE_WATCH_H

#include "pacemaker-adapter/io/cib_connection.h"
#include "pacemaker-adapter/io/output.h"

/* Answers `await-idle` when Pacemaker has nothing left to do, and until then reports what Pacemaker
 * is busy with. An unchanged CIB does not prove that Pacemaker is idle, because the CIB shows no
 * transitions, notifications or fencings. So this module runs the scheduler. If the scheduler plans
 * actions and nothing happens, it also asks the controller whether it is idle. */
struct idle_watch;

struct idle_watch *idle_watch_create(const struct cluster_snapshot *snapshot,
                                     const struct cib_connection *connection,
                                     struct report_output *output);
void idle_watch_destroy(struct idle_watch *w);
/* Starts to answer the `await-idle` with the number `question`, and drops any earlier one. */
void idle_watch_ask(struct idle_watch *w, int64_t question);
void idle_watch_state(struct idle_watch *w); /* the snapshot has changed */

#endif
