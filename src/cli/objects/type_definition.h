/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_TYPE_DEFINITION_H
#define CLI_OBJECTS_TYPE_DEFINITION_H

#include <clusapi.h>
#include <jansson.h>

#include "cli/cli.h"
#include "cli/objects/property_arguments.h"

/* Returns the type's definition. On failure it returns NULL, and the last error says why. */
json_t *read_type_definition(struct cli *cli, const char *type);
/* Returns the definition's entry for the NAME of `item`, or NULL. `item` is NAME or NAME=VALUE. */
const json_t *find_type_property(const json_t *definition, const char *item);
/* Returns the formats of the properties of a new resource. The private ones are those that the
 * type itself declares, unlike its agent. */
json_t *ask_resource_formats(struct cli *cli, const char *type, bool are_common);
/* Returns an object whose keys are the names of the common properties, except those that also name
 * a private property of the type or are in `own`. `own` may be NULL. The object is empty if the
 * type accepts any property name. */
json_t *unambiguous_common_names(struct cli *cli, const char *type, const json_t *own);
/* If the type accepts any property name, prints a note for each pair that names a common property,
 * because that pair sets a private property instead. */
void warn_of_common_names(struct cli *cli, const char *type, char **pairs, int count);
/* Returns a malloc'ed message if the type does not accept these NAME=VALUE pairs. Returns NULL if
 * it accepts them or if its properties are unknown. */
char *check_type_properties(struct cli *cli, const char *type, char **pairs, int count);
/* Returns the service's malloc'ed message if a resource with these encoded properties would be
 * incomplete, or NULL. */
char *ask_what_is_missing(struct cli *cli, const char *type,
                          const struct property_arguments *given);

#endif
