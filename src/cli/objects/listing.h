/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_LISTING_H
#define CLI_OBJECTS_LISTING_H

#include <clusapi.h>

#include "cli/cli.h"
#include "cli/objects/enums.h"
#include "cli/text/output.h"

/* Prints the objects of a CLUSTER_ENUM_* type, as print_list() does. Returns an exit code. */
int list_objects(struct cli *cli, DWORD type, const char *key, describe_fn describe,
                 const struct column *columns);

#endif
