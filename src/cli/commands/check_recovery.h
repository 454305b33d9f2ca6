/* SPDX-License-Identifier: MIT */
#ifndef CLI_COMMANDS_CHECK_RECOVERY_H
#define CLI_COMMANDS_CHECK_RECOVERY_H

#include <clusapi.h>
#include <jansson.h>

/* Returns the names of the online resources of a Pacemaker cluster for which immediate recovery is not switched on, but could be:
 * never instances of promotable clones. `status` is the result of cluster_status(). `group` limits them to one group, or is NULL.
 * It asks no other node. */
json_t *resources_without_recovery(HCLUSTER cluster, const json_t *status, const json_t *forecast,
                                   const char *group);

#endif
