/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_RISK_GROUPS_H
#define PACEMAKER_ADAPTER_RISK_GROUPS_H

#include "pacemaker-adapter/risk/reason.h"

/* Finds which resources of a group run and which are missing, and compares that with a simulated
 * state. */

struct risk_group {
    const struct cib_group *group;
    GPtrArray *members;     /* resources that run; if one is promoted, only the promoted ones */
    GArray *missing;        /* struct obstacle_need: resources that lack their intended role */
    size_t suspended_count; /* number of missing resources that are DESIGN_SUSPENDED */
    bool is_promoted;
    bool is_spread;            /* its members are instances on several machines */
    bool is_stopped_by_design; /* it has stopped resources, all of them stopped on purpose */
    bool is_unpromoted_by_design;
    bool is_complete; /* it is a clone with as many instances as clone-max allows */
};

/* Returns an array of struct risk_group. Fence devices are left out, and a resource that is not
 * meant to run now is not missing. */
GArray *risk_groups_find(const struct risk_view *view);

/* Returns whether a member runs on this node, or on one of its guests. */
bool risk_group_is_on(const struct risk_group *g, const struct cib_node *n);
/* Returns the node on which the resource `was`, or another instance of it, has the same role after
 * the loss. Returns NULL if there is none. */
const struct cib_node *risk_find_successor(const struct cluster_state *after,
                                           const struct cib_node *lost,
                                           const struct cib_resource *was);
/* Returns the first member without a successor, or NULL. */
const struct cib_resource *risk_group_find_lost(const struct risk_group *g,
                                                const struct cluster_state *after,
                                                const struct cib_node *lost);
/* Returns the first entry of `missing` that Pacemaker is not about to start, or NULL. `settled` is
 * the state after Pacemaker has run all planned actions. */
const struct obstacle_need *risk_group_find_stuck(const struct risk_group *g,
                                                  const struct risk_view *now,
                                                  const struct cluster_state *settled);
/* Returns whether the group will be stopped or unpromoted on purpose after Pacemaker has run all
 * planned actions, and if so records that in `g`. `settled` is the result of risk_groups_find() for
 * that state. */
bool risk_group_adopt_design(struct risk_group *g, const GArray *settled);
/* Returns a drained node that could run all missing resources of the group, or NULL. It also
 * returns NULL if the group may be stopped because of a failure or a lost node. */
const struct cib_node *risk_group_find_drained_node(const struct risk_group *g,
                                                    const struct risk_view *now);

#endif
