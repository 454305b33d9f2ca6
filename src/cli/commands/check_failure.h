/* SPDX-License-Identifier: MIT */
#ifndef CLI_COMMANDS_CHECK_FAILURE_H
#define CLI_COMMANDS_CHECK_FAILURE_H

#include <clusapi.h>
#include <jansson.h>

/* `down` has the names of groups that are down. Returns an object whose keys name those that a failure has brought down, as
 * opposed to planned work. A group counts if the service does not tell; a fence device never does. */
json_t *find_failed_groups(HCLUSTER cluster, const json_t *down);

#endif
