/* SPDX-License-Identifier: MIT */
#ifndef AGENT_BY_HAND_H
#define AGENT_BY_HAND_H

#include "agent/definition.h"
#include "base/buffer.h"

/* Tells people how to stop a resource without ClusPort. */

enum by_hand {
    BY_HAND_COMMAND, /* there is a shell command */
    BY_HAND_NOTHING, /* nothing of the resource is left, as of a job that is done */
    BY_HAND_UNKNOWN, /* only its agent knows */
};

/* Looks for the resource's unit, address, mount or process, and appends the command that ends it,
 * with a NUL. ocf_path may be NULL. Can block on a disk. Returns an enum by_hand or -ENOMEM. */
int by_hand_find_stop(const char *ocf_path, const char *scratch, const char *resource_id,
                      const struct definition *d, struct buffer *command);

#endif
