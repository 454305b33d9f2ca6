/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_IDLE_WATCH_H
#define PACEMAKER_ADAPTER_IDLE_WATCH_H

#include "pacemaker-adapter/cib_connection.h"
#include "pacemaker-adapter/output.h"

/* Answers `await-idle` when Pacemaker has nothing left to do, and until then reports what it is busy
 * with. Silence proves nothing, because the CIB shows no transition, notification or fencing. So the
 * scheduler is asked, and the controller if nothing comes of its plan. */
struct idle_watch;

struct idle_watch *idle_watch_create(const struct cluster_snapshot *snapshot,
                                     const struct cib_connection *connection,
                                     struct report_output *output);
void idle_watch_destroy(struct idle_watch *w);
/* Replaces the last question. */
void idle_watch_ask(struct idle_watch *w, int64_t question);
void idle_watch_state(struct idle_watch *w); /* the snapshot has changed */

#endif
