/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_RISK_DEVICES_H
#define PACEMAKER_ADAPTER_RISK_DEVICES_H

#include "pacemaker-adapter/risk/reason.h"

/* Tells from the CIB whether a node could be fenced, which the scheduler takes for granted. It asks
 * no fence agent, so a device without a list of hosts counts for all nodes. */

/* Returns whether a member other than `lost` has the devices to fence `target`. If not, it appends
 * why. */
bool devices_can_fence(const struct risk_view *view, const struct cib_node *target,
                       const struct cib_node *lost, json_t *reasons);

/* Returns whether two nodes that lose their link would switch each other off at the same moment. */
bool devices_can_race(const struct risk_view *view);

#endif
