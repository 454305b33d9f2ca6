/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_LOCAL_GROUP_H
#define CLI_SERVE_LOCAL_GROUP_H

#include <clusapi.h>

struct group_question {
    const char *group; /* name or id */
    bool wants_promoted;
};

/* Returns NULL if the group, or this node's instance of a clone, is online on the node, and
 * promoted if that is wanted. Otherwise it returns a malloc'ed reason. */
char *explain_group_absence(HCLUSTER cluster, const char *node, const struct group_question *q);

#endif
