/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_ORDER_H
#define PACEMAKER_ADAPTER_PLAN_ORDER_H

#include "pacemaker-adapter/plan/plan.h"

/* Plans the order in which groups start. */

void plan_start_order(struct plan *p);

#endif
