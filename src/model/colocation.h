/* SPDX-License-Identifier: MIT */
#ifndef MODEL_COLOCATION_H
#define MODEL_COLOCATION_H

#include "model/model.h"

/* Keeps, as a note, which groups Pacemaker runs only on the node of another group. */

/* Records the group that `group_id` follows. "" means none. */
void colocation_record(struct model *m, const char *group_id, const char *followed_id);
/* Returns the group that decides on the node of `g`, which may be `g` itself. Accepts NULL. */
const struct group *colocation_find_root(const struct model *m, const struct group *g);

#endif
