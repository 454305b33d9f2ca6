/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_DEFEATED_H
#define PACEMAKER_ADAPTER_PLAN_DEFEATED_H

#include "pacemaker-adapter/plan/plan.h"

/* Warns if the request changes a property that has no effect because of other Pacemaker
 * settings. */
void plan_warn_of_defeated(struct plan *p);

#endif
