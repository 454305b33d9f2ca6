/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_COMMANDS_H
#define PACEMAKER_ADAPTER_PLAN_COMMANDS_H

#include "pacemaker-adapter/plan/plan.h"

/* Fills in the plan; an unknown command is an error. */
void plan_request(struct plan *p);
/* Adds to a request of the service what its plans need. It is called once, before the first. */
void plan_prepare_request(const struct cluster_snapshot *snapshot, json_t *in);

#endif
