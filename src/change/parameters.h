/* SPDX-License-Identifier: MIT */
#ifndef CHANGE_PARAMETERS_H
#define CHANGE_PARAMETERS_H

#include "change/change.h"
#include "change/property_list.h"

/* The registry shows an object's private properties as the values of the key FOLDER\ID\Parameters.
 * The log has one change for them, of the properties. Ports derive the changes of the values from
 * it, so these take no revisions, and have no secret that the log lacks. */

#define PARAMETERS "Parameters"
#define MAX_KEY_ID 1024 /* bytes; an object with a longer id has no key */
#define PARAMETERS_PATH_SIZE (sizeof("NetworkInterfaces\\\\" PARAMETERS) + MAX_KEY_ID)

/* Returns the REG_* type of the value that shows a property. */
uint32_t parameters_value_type(enum property_format format);
/* Returns whether changes of this kind change the values of such a key. */
bool parameters_follow_kind(enum change_kind kind);
/* Writes the path of the key whose values `c` changes. Returns false if there is none. */
bool parameters_path(const struct change *c, char path[PARAMETERS_PATH_SIZE]);
/* Appends a record of CHANGE_REGISTRY_VALUE for each property in `c`, with the revision of `c`.
 * Returns 0 or -errno. */
int parameters_encode_changes(const struct change *c, const char *path, struct buffer *out);

#endif
