/* SPDX-License-Identifier: MIT */
#ifndef MODEL_DRAIN_H
#define MODEL_DRAIN_H

#include "model/model.h"

/* Derives a node's properties NodeDrainStatus and NodeDrainTarget from what still runs there. */

/* Adds both properties to a table. Returns 0 or -ENOMEM. */
int drain_read_properties(const struct model *m, const struct node *n, struct property_table *ret);

/* Returns whether a resource may still run on a node that is being drained. */
bool drain_is_unfinished(const struct model *m, const struct node *n);

/* An engine encloses a report in these two. The second one emits an event for each node whose drain
 * has changed. */
void model_note_drains(struct model *m);
void model_announce_drains(struct model *m);

#endif
