/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_COPIES_H
#define PACEMAKER_ADAPTER_PLAN_COPIES_H

#include "pacemaker-adapter/plan/plan.h"

/* A <primitive> that was copied from another one still has the original's meta attributes, such as
 * clusapi-id. Reports ignore them, and a request removes them before they would take effect. */

/* If the <primitive> is a copy, removes the original's identity from it, so that it can be
 * renamed. */
void plan_detach_copy(struct plan *p, const xmlNode *primitive);
/* Detaches all copies of a <primitive> that is being deleted, so that none takes over its
 * identity. */
void plan_detach_copies_of(struct plan *p, const xmlNode *original);

#endif
