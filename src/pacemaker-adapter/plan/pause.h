/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_PAUSE_H
#define PACEMAKER_ADAPTER_PLAN_PAUSE_H

#include "pacemaker-adapter/plan/plan.h"

/* Plans the constraint of a closed node, which keeps its groups and takes no others. */

/* Writes the constraint of a closed node, or brings it up to date. */
void plan_close_node(struct plan *p, const struct cib_node *node);
void plan_open_node(struct plan *p, const struct cib_node *node);
/* Lets a node run one more resource if it is closed. Accepts NULL for `node`. */
void plan_keep_on(struct plan *p, const struct cib_node *node, const char *id);
/* Adds the field "owner" to a request `restart`: the node where the resource runs before it
 * stops. */
void plan_note_owner(const struct cluster_snapshot *snapshot, json_t *in);
/* Returns the constraint of a node that is no longer closed, or NULL. Older releases leave it when
 * they resume a node. */
const xmlNode *pause_leftover(const struct cluster_snapshot *snapshot);

#endif
