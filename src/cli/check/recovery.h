/* SPDX-License-Identifier: MIT */
#ifndef CLI_CHECK_RECOVERY_H
#define CLI_CHECK_RECOVERY_H

#include "cli/objects/status.h"

/* Returns the names of the online resources of a Pacemaker cluster for which immediate recovery is
 * off but could be enabled. Instances of promotable clones are never included. `group` limits the
 * result to one group, or is NULL. No other node is contacted. */
json_t *resources_without_recovery(HCLUSTER cluster, const struct cluster_status *status,
                                   const json_t *forecast, const char *group);

#endif
