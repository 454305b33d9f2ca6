/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_CLUSTER_IDENTITY_H
#define CLI_OBJECTS_CLUSTER_IDENTITY_H

#include "cli/objects/configuration.h"

/* A complete file ends with this line. " of " and a cluster's identity may follow. */
#define END_LINE "# end"
/* An export's commented `unset` ends with this text, unlike a line that a user has disabled. */
#define UNSET_REMARK_END " # apply obeys this comment"

/* Returns a malloc'ed text such as "cluster 'shop'". Many clusters have the default name, so that
 * is followed by the oldest node: "cluster 'cluster' with node 'node1'". */
char *cluster_identity(const struct configuration *c);
/* Returns whether the text means this cluster. It may name any of the present nodes. */
bool is_cluster_identity(const struct configuration *c, const char *text);

#endif
