/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_GUARD_SIDE_EFFECTS_H
#define SERVICE_GUARD_SIDE_EFFECTS_H

#include "service/guard/guard.h"

/* Completes an engine's list with what only the service knows: a resource loses the disk of another
 * group, a drain asks for the stop of the groups that are bound to its node, and the objects may
 * already have what the commands set. Returns 0 or -ENOMEM. */
int side_effects_complete(const struct model *m, const struct model_command *commands, size_t count,
                          struct effects *all);
/* Refuses a request with CLUSPORT_SAFE that would do what it has not asked for, or that has no
 * prediction. */
guard_function side_effects_judge;

#endif
