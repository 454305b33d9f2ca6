/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_RESOURCE_DETAILS_H
#define CLI_OBJECTS_RESOURCE_DETAILS_H

#include <jansson.h>

#include "cli/objects/object.h"

/* Returns whether changed properties take effect only after a restart. */
bool resource_awaits_restart(const struct cli_object *resource);
/* Returns the object that `resource show` prints, or NULL after printing the error. */
json_t *resource_details(struct cli *cli, const char *name);

#endif
