/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_PROPERTY_SCOPE_H
#define CLI_OBJECTS_PROPERTY_SCOPE_H

#include <clusapi.h>
#include <jansson.h>

#include "cli/objects/object.h"

/* A command can name private and common properties of a resource, a group or the cluster
 * together. */
struct scoped_items {
    char **items; /* NAME=VALUE, or NAME to unset; the private ones come first */
    int count, private_count;
};
/* Reorders the items: those with a name among the keys of `common` come last. */
struct scoped_items sort_by_scope(char **items, int count, const json_t *common);
/* Sets or unsets the items, and changes nothing if one of them is invalid. `o` is NULL for the
 * cluster. Sets cli->has_changed if a value differs afterwards. Returns an exit code. */
int change_scoped_items(struct cli *cli, const struct cli_object *o, const struct scoped_items *s,
                        bool unsets, const char *failure);
/* Works as preview_request(), for the change that change_scoped_items() would make to a resource or
 * group. */
int preview_scoped_items(struct cli *cli, const struct cli_object *o, const struct scoped_items *s,
                         bool unsets);

#endif
