/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_PARKING_H
#define PACEMAKER_ADAPTER_PLAN_PARKING_H

#include "pacemaker-adapter/plan/plan.h"

/* Pacemaker neither probes nor starts a parked resource. A probe with incomplete parameters fails,
 * as does the stop that follows, so each node is fenced. And with some defaults still in place, a
 * probe can find another application, which Pacemaker then stops.
 *
 * A resource is parked from its creation until its first start, and again if it loses a required
 * value. The service decides whether it is complete. cib/parking_ban.h describes the two bans. */

void plan_park(struct plan *p, const xmlNode *primitive);
void plan_remove_parking_twin(struct plan *p, const char *id);
/* Returns a twin ban whose resource was deleted, renamed, grouped or cloned by another tool, or
 * NULL. */
const xmlNode *parking_find_leftover(const struct cluster_snapshot *snapshot);
/* Lets Pacemaker probe and start the resource, unless the request lists it as "incomplete". */
void plan_unpark(struct plan *p, const struct cib_resource *r);
/* Appends the request's field "warning", which says what the incomplete resources lack, to the
 * plan's warning. */
void plan_warn_of_incomplete(struct plan *p);
/* Unparks the resource in the request's field "object", if that resource should be online. */
void plan_unpark_object(struct plan *p);

#endif
