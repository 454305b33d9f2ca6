/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_RECONFIGURE_H
#define PACEMAKER_ADAPTER_PLAN_RECONFIGURE_H

#include "pacemaker-adapter/plan/plan.h"

/* Plans the `set` requests in the field "parts", so that one write gives all their values effect.
 * The next stage cleans up for the parts with "retry", unless Pacemaker does that itself. */
void plan_reconfigure(struct plan *p);

#endif
