/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_COMMANDS_H
#define PACEMAKER_ADAPTER_PLAN_COMMANDS_H

#include "pacemaker-adapter/plan/plan.h"

/* Fills in the plan; an unknown command is an error. */
void plan_request(struct plan *p);
/* Completes a request from the service with the fields that planning needs. Call it once, before
 * the request's first plan. */
void plan_prepare_request(const struct cluster_snapshot *snapshot, json_t *in);

#endif
