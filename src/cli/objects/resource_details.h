/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_RESOURCE_DETAILS_H
#define CLI_OBJECTS_RESOURCE_DETAILS_H

#include <stdbool.h>

#include <jansson.h>

#include "cli/cli.h"

/* Returns the resource's row in `resource list`. */
json_t *describe_resource(HRESOURCE resource, const char *name);
/* Returns the dependency expression as a string, or NULL on failure. */
json_t *ask_dependency_expression(HRESOURCE resource);
/* Returns whether changed properties take effect only after a restart. */
bool resource_awaits_restart(HRESOURCE resource);
/* Returns the object that `resource show` prints, or NULL after printing the error. */
json_t *resource_details(struct cli *cli, const char *name);

#endif
