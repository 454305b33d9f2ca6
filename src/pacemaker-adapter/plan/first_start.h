/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_FIRST_START_H
#define PACEMAKER_ADAPTER_PLAN_FIRST_START_H

#include "pacemaker-adapter/plan/plan.h"

/* An anchor starts before its group has preferred owners or anti-affinity class names, and
 * stickiness then keeps it on its node. So the group's first start adds temporary location
 * constraints that express both settings and outweigh the stickiness. Their scores are finite and
 * positive, so they ban the group from no node. They are removed when the group begins to run. */

#define FIRST_START "clusapi-first-"

/* Writes these constraints for an unplaced group. If the group needs none, marks it as placed.
 * Accepts NULL. */
void plan_first_start(struct plan *p, const struct cib_group *g);
/* Removes the first-start constraints that are no longer needed. It uses one write, because a
 * constraint that remained would move the group. */
void first_start_remove_leftovers(const struct cluster_snapshot *snapshot, struct cib_edit *e);

#endif
