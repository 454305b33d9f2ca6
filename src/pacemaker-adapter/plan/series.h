/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_SERIES_H
#define PACEMAKER_ADAPTER_PLAN_SERIES_H

#include "pacemaker-adapter/plan/plan.h"

/* Plans the requests of a series one after another on a draft of the CIB, and gives `p` one edit
 * with the effect of all. If one is refused, so is the series. `plan_one` prepares and plans a
 * request, whose `in` it may change. */
void plan_series(struct plan *p, void (*plan_one)(struct plan *p, json_t *in));

#endif
