/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_COMMANDS_H
#define PACEMAKER_ADAPTER_PLAN_COMMANDS_H

#include "pacemaker-adapter/plan/plan.h"

/* Fills in the plan; an unknown command is an error. */
void plan_request(struct plan *p);

#endif
