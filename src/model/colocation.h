/* SPDX-License-Identifier: MIT */
#ifndef MODEL_COLOCATION_H
#define MODEL_COLOCATION_H

#include <jansson.h>

#include "model/model.h"

/* Keeps, as a note, which groups Pacemaker runs only on the node of another group. */

/* Records the group that `group_id` follows. "" means none. */
void colocation_record(struct model *m, const char *group_id, const char *followed_id);
/* Returns the group that decides on the node of `g`, which may be `g` itself. Accepts NULL. */
const struct group *colocation_find_root(const struct model *m, const struct group *g);
/* Records the array of the ids of the groups that must run beside an instance of the clone. NULL
 * means none. */
void colocation_record_followers(struct model *m, const char *clone_id, const json_t *ids);
/* Returns that array, or NULL if there is none. Without memory it fails the transaction. */
json_t *colocation_read_followers(struct model *m, const struct group *clone);

#endif
