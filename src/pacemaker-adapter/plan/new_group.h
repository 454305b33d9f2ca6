/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_NEW_GROUP_H
#define PACEMAKER_ADAPTER_PLAN_NEW_GROUP_H

#include "pacemaker-adapter/plan/plan.h"

/* Programs expect a new group on the node on which they created it, but an installer's groups
 * should not all start there. So Pacemaker places the anchor, and a meta attribute of the anchor,
 * the "mark", names the node that programs see. The group is "unplaced" until its first start or
 * move, or until it gets a running resource. */

/* Marks a new anchor with the request's node, if it has one. */
void plan_mark_new_group(struct plan *p, xmlNode *anchor);
/* Removes the mark, if there is one. Accepts NULL. */
void plan_place_group(struct plan *p, const struct cib_group *g);
/* Returns whether the group's anchor has been started. */
bool plan_is_anchor_online(const struct plan *p, const struct cib_group *g);
/* Returns the mark of a group that has begun to run, or NULL. */
const xmlNode *new_group_find_leftover(const struct cluster_snapshot *snapshot);

#endif
