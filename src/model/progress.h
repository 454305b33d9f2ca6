/* SPDX-License-Identifier: MIT */
#ifndef MODEL_PROGRESS_H
#define MODEL_PROGRESS_H

#include "model/model.h"

/* Says how far a group or resource is on its way to Online, or to Offline, as ClusportPartToOnline
 * does. `leader` is the id of the node that leads, or 0 if there is no other node. Returns a
 * malloc'ed text, or NULL if out of memory. */
char *progress_describe(const struct model *m, const struct object *o, bool to_online,
                        uint32_t leader);

#endif
