/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_REPLICAS_H
#define PACEMAKER_ADAPTER_PLAN_REPLICAS_H

#include "pacemaker-adapter/plan/plan.h"

/* A recorded failure may be the only thing that keeps a replica with old data from being promoted.
 * So a request whose purpose is not the cleanup clears the failure only if a healthy primary runs,
 * the instance was the last primary, or there has never been a primary. A request to clean up one
 * instance applies the same rule to the other instances. */

/* Removes the cleanups that this rule forbids from the plan, and sets the plan's warning. Returns
 * whether the plan has changed. */
bool plan_keep_failures_of_replicas(struct plan *p);
/* Sets the warning of a plan that opens a node to replicas whose primary is gone. */
void plan_warn_of_replicas_on(struct plan *p, const struct cib_node *n);

#endif
