/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_RISK_GROUPS_H
#define PACEMAKER_ADAPTER_RISK_GROUPS_H

#include "pacemaker-adapter/risk/reason.h"

/* Says what of a group runs and what is missing, and compares that with a simulated state. */

struct risk_group {
    const struct cib_group *group;
    GPtrArray *members;     /* resources that run; if one is promoted, only the promoted ones */
    GArray *missing;        /* struct obstacle_need: what should run or be promoted, and is not */
    size_t suspended_count; /* so many of those wait for the administrator: see DESIGN_SUSPENDED */
    bool is_promoted;
    bool is_spread; /* its members are instances on several machines */
    bool
        is_stopped_by_design; /* it has stopped resources, and the administrator keeps each of them so */
    bool is_unpromoted_by_design;
    bool is_complete; /* it is a clone with as many instances as clone-max allows */
};

/* Returns an array of struct risk_group. Fence devices are left out, and a resource that is not meant to run now is not missing. */
GArray *risk_groups_find(const struct risk_view *view);

/* Returns whether a member runs on this node, or on one of its guests. */
bool risk_group_is_on(const struct risk_group *g, const struct cib_node *n);
/* Returns where a resource, or an instance like it, runs in its role after the loss; or NULL. */
const struct cib_node *risk_find_successor(const struct cluster_state *after,
                                           const struct cib_node *lost,
                                           const struct cib_resource *was);
/* Returns the first member without a successor, or NULL. */
const struct cib_resource *risk_group_find_lost(const struct risk_group *g,
                                                const struct cluster_state *after,
                                                const struct cib_node *lost);
/* Returns the first of `missing` that Pacemaker is not about to start, or NULL. `settled` is the state when it has done all that
 * it plans. */
const struct obstacle_need *risk_group_find_stuck(const struct risk_group *g,
                                                  const struct risk_view *now,
                                                  const struct cluster_state *settled);
/* Returns whether the design keeps the group from running once Pacemaker has done all that it
 * plans, and then records that in `g`. `settled` has the groups of that state. */
bool risk_group_adopt_design(struct risk_group *g, const GArray *settled);
/* Returns a drained node on which all that is missing could run, or NULL. It is also NULL if a
 * failure or the loss of a node may be what keeps the group stopped. */
const struct cib_node *risk_group_find_drained_node(const struct risk_group *g,
                                                    const struct risk_view *now);

#endif
