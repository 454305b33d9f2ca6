/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_OBJECTS_JSON_H
#define CLI_OBJECTS_OBJECTS_JSON_H

#include <clusport.h>

#include "cli/objects/selection_options.h"

/* These functions write a state as the JSON of /api/v1/objects and of `clusport reconcile`. */

/* Returns the query for the state that objects_json_write() needs. It borrows the selection, which
 * may be NULL. */
CLUSPORT_QUERY objects_json_query(const CLUSPORT_SELECTION *selection);

/* Returns the malloc'ed document, which ends with a line feed. Without `indents` it is one line.
 * `ret_size` may be NULL. */
char *objects_json_write(const CLUSPORT_OBJECTS *state, bool indents, size_t *ret_size);

/* Returns "registry" or "quorum" if the options ask for that type of object, and otherwise NULL.
 * The document never has these, so its empty list would be a wrong answer. */
const char *objects_json_find_missing_type(const struct selection_options *o);

#endif
