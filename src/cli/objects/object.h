/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_OBJECT_H
#define CLI_OBJECTS_OBJECT_H

#include <clusapi.h>
#include <jansson.h>

#include "base/macro.h"
#include "cli/cli.h"
#include "cli/objects/reading.h"

/* The API has separate functions for the same operation on groups, resources and nodes. These
 * wrappers call the right one, so that commands need to be written only once. */

struct cli_object {
    enum cli_object_type type;
    const char *name; /* name or id as the caller gave it */
    HCLUSTER cluster;
    char *id; /* reading uses it, so that it follows the handle through a rename */
    union {
        void *handle; /* NULL if the object is not open */
        HGROUP group;
        HRESOURCE resource;
        HNODE node;
    };
};

#define _cleanup_object_ _cleanup_(cli_object_close)

const char *object_type_word(enum cli_object_type type); /* "group", "resource" or "node" */
/* Opens the object. On failure its handle is NULL, and the last error says why. */
struct cli_object cli_object_find(HCLUSTER cluster, enum cli_object_type type, const char *name);
/* Opens the object, and prints the error on failure. */
struct cli_object cli_object_open(struct cli *cli, enum cli_object_type type, const char *name);
/* Closes the object if it is open. Keeps the last error. */
void cli_object_close(struct cli_object *o);
/* Returns an array of handles that ends with NULL, or NULL after printing the error. */
HNODE *open_named_nodes(struct cli *cli, int count, char **names);
void close_named_nodes(HNODE **nodes);

/* These work as the functions of reading.h. */
json_t *cli_object_row(const struct cli_object *o, const struct keyed_part *parts);
json_t *cli_object_part(const struct cli_object *o, DWORD part);
/* Works as cli_object_row(), and prints the error on failure. */
json_t *cli_object_details(struct cli *cli, const struct cli_object *o,
                           const struct keyed_part *parts);
char *cli_object_text(const struct cli_object *o, DWORD part); /* malloc'ed; "" on failure */
bool cli_object_is(const struct cli_object *o, const char *state);
/* Returns the names in an enumeration of a group or resource that is no part: its owners, or its
 * dependents. The array is empty on failure. */
json_t *cli_object_related_names(const struct cli_object *o, DWORD kind);
/* Returns the names of a group's resources, or the name of a resource itself, in an array. On
 * failure it returns NULL. */
json_t *cli_object_resource_names(const struct cli_object *o);
bool has_any_resource(const struct cli_object *o);

#endif
