/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_RESTORE_H
#define PACEMAKER_ADAPTER_PLAN_RESTORE_H

#include "pacemaker-adapter/plan/plan.h"

/* Writes the parts again that report/altered.h finds for an anchor or a member, if the request has
 * "restore". `update` is that element in the update. The field "apart" restores a group's
 * colocations. Call this before the request's other changes, which overrule it. */
void plan_restore(struct plan *p, const xmlNode *present, xmlNode *update);

#endif
