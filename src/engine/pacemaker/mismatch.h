/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_PACEMAKER_MISMATCH_H
#define ENGINE_PACEMAKER_MISMATCH_H

#include <jansson.h>

#include "model/model.h"

/* A mismatch is an object that the model cannot show as the adapter reports it. A request on it
 * could reach another object than the caller means. The mismatches are in a note, so all nodes know
 * them. */

/* Removes the nodes and interfaces whose names the report gives to other ids, as after a cluster
 * was rebuilt. Runs before mirror_apply(), which adds them again. Returns whether it has removed
 * any. */
bool mismatch_remove_renumbered(struct model *m, const json_t *report);
/* Compares the model with the report after mirror_apply(), and returns whether there are
 * mismatches. Only a whole report clears them. */
bool mismatch_record(struct model *m, const json_t *report);
/* Describes the mismatch that concerns a command, or any mismatch if `in` is NULL. *ret is
 * malloc'ed, and stays as it is if there is none. Returns 0 or -ENOMEM. */
int mismatch_describe(const struct model *m, const struct model_command *in, char **ret);

#endif
