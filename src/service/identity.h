/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_IDENTITY_H
#define SERVICE_IDENTITY_H

#include "model/model.h"
#include "service/options.h"

/* A node has one name, options.node_name. On Pacemaker it comes from the cluster, and need not
 * resemble the host name. */

/* Returns Pacemaker's name for this node, given its name or address in corosync.conf. */
const char *identity_choose_name(const struct options *o, const char *configured);
/* Returns the value of --node-name if there is one, because the library accepts this name in
 * OpenCluster(). */
const char *identity_name_for_clients(const struct options *o);
/* Finds a node by its id or name. This node also answers to the names of its machine, because
 * programs pass the result of GetComputerName() to OpenClusterNode(). Returns NULL if there is no
 * such node. */
const struct node *identity_find_node(const struct options *o, const struct model *m,
                                      const char *name);

#endif
