/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_RISK_DEVICES_H
#define PACEMAKER_ADAPTER_RISK_DEVICES_H

#include "pacemaker-adapter/risk/reason.h"

/* Tells whether a node could be fenced, which the scheduler takes for granted. The CIB says that,
 * except for an unlisted device: one whose hosts only its agent knows. There the fencer's answer
 * counts. Where no question was asked, as for files, such a device counts for all nodes. */

/* Returns whether a member other than `lost` has the devices to fence `target`. If not, it appends
 * why. If it has them only by assuming an answer that the fencer did not give, that goes into
 * `doubts`. */
bool devices_can_fence(const struct risk_view *view, const struct cib_node *target,
                       const struct cib_node *lost, json_t *reasons, json_t *doubts);

/* Returns an object with an entry for the id of each unlisted device that the cluster uses. It has
 * the device's "xml", and "may_list" unless the fencer asks it about single nodes. */
json_t *devices_find_unlisted(const struct cluster_state *state, const xmlNode *cib);

/* Returns whether two nodes that lose their link would switch each other off at the same moment. */
bool devices_can_race(const struct risk_view *view);

#endif
