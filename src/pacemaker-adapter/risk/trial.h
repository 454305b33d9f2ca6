/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_RISK_TRIAL_H
#define PACEMAKER_ADAPTER_RISK_TRIAL_H

#include "pacemaker-adapter/cib/state.h"

/* A trial is a copy of the CIB in which a node is lost. These functions record in it what the controller would record. */

/* Returns a copy of the CIB without what is only passing, and without what only makes the scheduler slow. */
xmlDoc *trial_create(const xmlNode *cib, const struct cluster_state *s);

/* Records that a member or remote node has lost its power. `s` is the state from which the trial was created. */
void trial_lose_node(xmlDoc *trial, const struct cluster_state *s, const struct cib_node *n,
                     bool keeps_quorum);

/* Records that each action of a <transition_graph> has succeeded. Returns whether the next transition may differ. */
bool trial_apply_transition(xmlDoc *trial, const xmlNode *graph, int64_t now);

/* Returns the node with which this one is lost: the host of a guest, otherwise the node itself. */
const struct cib_node *trial_host_of(const struct cib_node *n);

#endif
