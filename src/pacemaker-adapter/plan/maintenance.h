/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_MAINTENANCE_H
#define PACEMAKER_ADAPTER_PLAN_MAINTENANCE_H

#include "pacemaker-adapter/plan/plan.h"

/* Switches the cluster's maintenance mode, in the place where Pacemaker's own tools look for it. */
void plan_maintenance(struct plan *p);

#endif
