/* SPDX-License-Identifier: MIT */
#ifndef AGENT_LEFTOVERS_H
#define AGENT_LEFTOVERS_H

#include "agent/agent.h"

/* Removes the files of deleted resources: those in the scratch directory and among the agents'
 * output that have the resource's id in their name, and the drop-ins of unit_order.h. One pass
 * serves all deletions of a turn of the loop. A failure only leaves files until the next boot. */

struct leftovers;

struct leftovers *leftovers_create(struct agent_runner *r); /* NULL when out of memory */
void leftovers_destroy(struct leftovers *l);                /* accepts NULL */
void leftovers_remove_soon(struct leftovers *l, const char *resource_id);

#endif
