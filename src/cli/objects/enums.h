/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_ENUMS_H
#define CLI_OBJECTS_ENUMS_H

#include <clusapi.h>
#include <jansson.h>

#include "cli/cli.h"

/* Returns an array with the result of describe() for each object of a CLUSTER_ENUM_* type.
 * describe() returns NULL for an object that was deleted meanwhile. On failure the result is NULL,
 * and the last error says why. */
typedef json_t *(*describe_fn)(struct cli *cli, const char *name);
json_t *cluster_objects(struct cli *cli, DWORD type, describe_fn describe);
json_t *cluster_names(struct cli *cli, DWORD type); /* returns only the names */

#endif
