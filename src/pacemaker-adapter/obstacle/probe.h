/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_OBSTACLE_PROBE_H
#define PACEMAKER_ADAPTER_OBSTACLE_PROBE_H

#include "pacemaker-adapter/cib/state.h"

/* Returns whether Pacemaker probes a <primitive> on a node that has no history of it (rule 31).
 * A <bundle> stands for its containers. Returns false for NULL, and for the resource of a bundle.
 * location.c implements it. */
bool obstacle_allows_probe(const struct cluster_state *state, const xmlNode *cib,
                           const xmlNode *primitive, const struct cib_node *n);

#endif
