/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_SCHEDULER_SIMULATED_CIB_H
#define PACEMAKER_ADAPTER_SCHEDULER_SIMULATED_CIB_H

#include "pacemaker-adapter/cib/state.h"
#include "pacemaker-adapter/scheduler/transition.h"

/* Records in a copy of the CIB what the controller would record. */

/* Returns a copy of the CIB for simulation. The copy omits temporary things (pending operations,
 * and the constraints of moves). To speed up the scheduler, it also disables probes and omits those
 * that found a resource other than a clone instance stopped. */
xmlDoc *simulated_cib_create(const xmlNode *cib, const struct cluster_state *s);

/* Returns whether a node is down. A remote node is, until an attempt to connect has succeeded. */
bool simulated_cib_is_node_down(const struct cib_node *n);

/* Bans the connections to the remote nodes that are down in `s`, because the scheduler assumes
 * that each attempt to connect succeeds. simulated_cib_create() includes this. */
void simulated_cib_keep_remotes_down(xmlDoc *copy, const struct cluster_state *s);

/* Records that a member or remote node has lost its power. `s` is the state from which the copy was
 * created. */
void simulated_cib_lose_node(xmlDoc *copy, const struct cluster_state *s, const struct cib_node *n,
                             bool keeps_quorum);

/* Sets a transient attribute of a node. */
void simulated_cib_set_attribute(xmlDoc *copy, const struct cib_node *n, const char *name,
                                 const char *value);

/* Records what "crm_resource --fail" does to a resource that runs on the node. */
void simulated_cib_fail_resource(xmlDoc *copy, const struct cib_node *n, const char *resource,
                                 int64_t now);

/* Records that each action of a transition has succeeded. Returns whether the next transition may
 * differ. */
bool simulated_cib_apply(xmlDoc *copy, const struct transition *t, int64_t now);

/* Returns the <lrm_resource> in a <node_state>, or NULL. */
xmlNode *simulated_cib_find_history(const xmlNode *node_state, const char *resource);

/* Returns the node with which this one is lost: the host of a guest, otherwise the node itself. */
const struct cib_node *simulated_cib_host_of(const struct cib_node *n);

#endif
