/* SPDX-License-Identifier: MIT */
#ifndef MODEL_PROPERTY_EFFECTS_H
#define MODEL_PROPERTY_EFFECTS_H

#include "model/model.h"

/* Knows what common properties do, and warns of those that will not do what they say. */

/* Returns whether the delay doubles with each restart on one machine. An administrator who has
 * changed one of the restart properties gets what they say instead. */
bool restart_uses_backoff(const struct object *resource);
/* Returns whether each failure is followed by a restart, within minutes. */
bool restart_keeps_trying(const struct object *resource);
/* Returns the wait after RestartThreshold without that backoff, or UINT32_MAX for no retry. */
uint32_t restart_retry_ms(const struct object *resource);

/* Returns whether the command sets only properties of a group or resource that Pacemaker stores
 * without acting on them. Returns false if that is not certain. */
bool property_effects_spare_pacemaker(const struct model *m, const struct model_command *in);

/* Appends "; " and a warning for each change that needs one. Returns 0 or -ENOMEM. */
int property_effects_warn(const struct model *m, const struct object *o,
                          const struct property_table *changes, struct buffer *warnings);

#endif
