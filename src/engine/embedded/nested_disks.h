/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_EMBEDDED_NESTED_DISKS_H
#define ENGINE_EMBEDDED_NESTED_DISKS_H

#include "engine/embedded/manager.h"

/* The disks of one group start from the outside in, because an outer one would hide an inner one.
 * This is only an order: a disk neither starts another, nor waits for one that stays down. */

/* Returns the outer disk for which the start of r has to wait, or NULL. */
const struct resource *nested_disks_find_awaited(struct failover *f, const struct resource *r);

#endif
