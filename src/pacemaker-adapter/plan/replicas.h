/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_REPLICAS_H
#define PACEMAKER_ADAPTER_PLAN_REPLICAS_H

#include "pacemaker-adapter/plan/plan.h"

/* A failure may be all that keeps a replica with old data from being promoted. So a request with another purpose cleans it up only
 * while a healthy primary runs, or if the instance was the last primary, or if there never was one. The cleanup of one instance
 * treats the other instances in the same way. */

/* Takes all other cleanups of replicas out of the plan, and sets its warning. Returns whether the plan has changed. */
bool plan_keep_failures_of_replicas(struct plan *p);
/* Sets the warning of a plan that opens a node to replicas whose primary is gone. */
void plan_warn_of_replicas_on(struct plan *p, const struct cib_node *n);

#endif
