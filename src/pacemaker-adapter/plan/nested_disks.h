/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_NESTED_DISKS_H
#define PACEMAKER_ADAPTER_PLAN_NESTED_DISKS_H

#include "pacemaker-adapter/plan/plan.h"

/* The disks of a group with an anchor start from the outside in, because an outer one would hide
 * an inner one. This is an optional order, so a disk neither starts another nor waits for one that
 * stays down. It yields to dependencies, and is not shown as one. */

#define PLAN_NESTED "clusapi-nested-" /* prefix of the ids of the constraints */

/* Adds and removes the constraints for that order, to fit the configuration after the plan's
 * edit. */
void plan_order_nested_disks(struct plan *p);

#endif
