/* SPDX-License-Identifier: MIT */
#ifndef MODEL_PROGRESS_H
#define MODEL_PROGRESS_H

#include "model/model.h"

struct json_t;

/* Says how far a group or resource is on its way to Online, or to Offline, as ClusportPartToOnline
 * does. `leader` is the id of the node that leads, or 0 if there is no other node. `stopping` may
 * be NULL, or has a sentence by the id of each resource whose stray unit still stops. Returns a
 * malloc'ed text, or NULL if out of memory. */
char *progress_describe(const struct model *m, const struct object *o, bool to_online,
                        uint32_t leader, const struct json_t *stopping);

#endif
