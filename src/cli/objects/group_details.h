/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_GROUP_DETAILS_H
#define CLI_OBJECTS_GROUP_DETAILS_H

#include <clusapi.h>

#include "cli/objects/property_scope.h"

#define SINGLE_NODE "SingleNode" /* private property: the group is limited to one node on purpose */
#define PACEMAKER_KIND "Pacemaker.kind" /* private property */
/* This one names what another tool has taken from the CIB. Its removal restores that. */
#define PACEMAKER_ALTERED "Pacemaker.altered"
#define CORE_GROUP "Cluster Group" /* is created with the cluster, and usually stays empty */

/* Returns "clone", "group" and so on, malloc'ed, if Pacemaker's own tools have configured the
 * group; otherwise NULL. `group` is a name or an id. */
char *pacemaker_kind(HCLUSTER cluster, const char *group);
bool runs_on_several_nodes(HCLUSTER cluster, const char *group); /* true for a clone or bundle */

/* Moves the private items to the front: SingleNode, and those that the group has already, unless a
 * common property has that name. `group` may be NULL. Returns a malloc'ed error, or NULL. */
char *sort_group_items(HGROUP group, struct scoped_items *s);

#endif
