/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_NODE_H
#define PACEMAKER_ADAPTER_PLAN_NODE_H

#include "pacemaker-adapter/plan/plan.h"

/* Plans the commands for nodes. A paused node is in standby, or it is closed: it keeps its groups
 * and takes no others. */

void plan_pause(struct plan *p);
bool plan_has_drained(struct plan *p);
void plan_resume(struct plan *p);
void plan_evict(struct plan *p);

#endif
