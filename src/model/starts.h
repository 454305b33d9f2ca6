/* SPDX-License-Identifier: MIT */
#ifndef MODEL_STARTS_H
#define MODEL_STARTS_H

#include "model/model.h"

/* Decides once what a command starts, so that the guards judge what Pacemaker is asked to do. */

struct starts {
    struct pointer_list resources; /* some may be online already */
    struct pointer_list groups;    /* the groups that start as a whole */
};

/* Returns the group in which the command brings something online, or NULL. */
const struct group *command_find_started_group(const struct model *m,
                                               const struct model_command *in);
/* Returns whether the command ends a pause or maintenance, after which Pacemaker may start what is
 * wanted. */
bool command_lifts_hold(const struct model_command *in);
/* Returns whether a resource should run, and has neither started nor failed. It stays pending for
 * some seconds after Pacemaker has given up on its provider. */
bool resource_awaits_start(const struct resource *r);
/* Lists what the command brings online, with providers and earlier groups, or what it gives
 * another attempt, with the disks that wait for that. Returns 0 or -ENOMEM; the caller calls
 * starts_fini() in both cases. */
int command_list_starts(const struct model *m, const struct model_command *in, struct starts *ret);
void starts_fini(struct starts *s);

#endif
