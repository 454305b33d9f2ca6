/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_PACEMAKER_MIRROR_INTERRUPTIONS_H
#define ENGINE_PACEMAKER_MIRROR_INTERRUPTIONS_H

#include <jansson.h>

#include "model/model.h"

/* Finds the interruptions that began and ended while no leader followed Pacemaker. A resource is
 * online in the model and in the report, but Pacemaker has another start or promotion on record
 * than the one that the model has stored. That holds whatever has caused the gap. */

/* Stores the operation of the resource's report `o`. Call it after the state and the node. */
void mirror_activation(struct model *m, const struct resource *r, const json_t *o);

/* Shows the interrupted resources and their groups as they were during the interruption. The caller
 * then shows the reported states. Returns a new reference for mirror_restore_groups(), or NULL. */
json_t *mirror_interruptions(struct model *m, const json_t *report);
/* Gives their former states back to the interrupted groups that the report does not name. */
void mirror_restore_groups(struct model *m, const json_t *interrupted);

#endif
