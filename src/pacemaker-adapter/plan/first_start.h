/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_FIRST_START_H
#define PACEMAKER_ADAPTER_PLAN_FIRST_START_H

#include "pacemaker-adapter/plan/plan.h"

/* An anchor starts before its group has preferred owners or class names, and then sticks to its
 * node. So the first start repeats both as constraints that outweigh the stickiness. Their scores
 * are finite and positive, so they keep the group from no node. They end when it begins to run. */

#define FIRST_START "clusapi-first-"

/* Writes these constraints for an unplaced group, or places it if it needs none. Accepts NULL. */
void plan_first_start(struct plan *p, const struct cib_group *g);
/* Removes those that have done their work, in one write: a remaining one would move the group. */
void first_start_remove_leftovers(const struct cluster_snapshot *snapshot, struct cib_edit *e);

#endif
