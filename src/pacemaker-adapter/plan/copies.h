/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_COPIES_H
#define PACEMAKER_ADAPTER_PLAN_COPIES_H

#include "pacemaker-adapter/plan/plan.h"

/* A copy of a resource has meta attributes that belong to its original. Reports ignore them, and
 * a request removes them before they would count. */

/* Prepares a <primitive> for a name of its own, if it is a copy. */
void plan_detach_copy(struct plan *p, const xmlNode *primitive);
/* Keeps the copies of a <primitive> that is deleted from taking its place. */
void plan_detach_copies_of(struct plan *p, const xmlNode *original);

#endif
