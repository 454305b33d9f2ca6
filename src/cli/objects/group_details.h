/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_GROUP_DETAILS_H
#define CLI_OBJECTS_GROUP_DETAILS_H

#include <stdbool.h>

#include <clusapi.h>
#include <jansson.h>

#define SINGLE_NODE "SingleNode" /* private property: the group is limited to one node on purpose */
#define CORE_GROUP "Cluster Group" /* is created with the cluster, and usually stays empty */

json_t *group_provider_groups(HGROUP group); /* names of the groups after which it starts */
/* Returns "clone", "group" and so on, malloc'ed, if Pacemaker's own tools have configured the
 * group; otherwise NULL. */
char *pacemaker_kind(HGROUP group);
bool runs_on_several_nodes(HGROUP group); /* true for a clone or bundle */

#endif
