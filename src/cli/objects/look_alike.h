/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_LOOK_ALIKE_H
#define CLI_OBJECTS_LOOK_ALIKE_H

#include <clusapi.h>
#include <jansson.h>

#include "base/map.h"
#include "cli/cli.h"

/* Returns a malloc'ed form of the name that is equal for all names that look the same. */
char *name_appearance(const char *name);
/* Warns if a new name looks like that of another object of a CLUSTER_ENUM_* type. */
void warn_of_look_alike(struct cli *cli, DWORD type, const char *name);
/* Returns an object whose keys are the names that look like another one. The map has all objects of
 * a type by name, and each value points to a pointer to that name. */
json_t *names_that_look_alike(const struct map *objects);

#endif
