/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_OPERATION_H
#define PACEMAKER_ADAPTER_PLAN_OPERATION_H

#include "pacemaker-adapter/plan/plan.h"

/* Writes the field "operations" of a request to a <primitive>. */

void plan_put_operations(struct plan *p, xmlNode *primitive);

#endif
