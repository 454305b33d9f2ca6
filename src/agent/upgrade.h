/* SPDX-License-Identifier: MIT */
#ifndef AGENT_UPGRADE_H
#define AGENT_UPGRADE_H

#include <stdbool.h>
#include <stdint.h>
#include <systemd/sd-event.h>

/* Asks dpkg when the packages of a resource's unit are configured again: those that may have
 * stopped it, and all that name it. Nothing here waits for the answer. Without a clear one, an
 * upgrade never counts as over. */

struct upgrades;

struct upgrades *upgrades_create(sd_event *loop); /* NULL when out of memory */
void upgrades_destroy(struct upgrades *u);        /* accepts NULL */

/* Notes that the unit was stopped at that time of day, by a package on which dpkg was at work. The
 * time is 0 if we have stopped it ourselves. */
void upgrade_begin(struct upgrades *u, const char *resource_id, const char *unit,
                   int64_t stopped_ns);
/* Returns whether an answer has shown its packages as configured. If not, it asks again for a later
 * call. */
bool upgrade_poll(struct upgrades *u, const char *resource_id);
void upgrade_forget(struct upgrades *u, const char *resource_id); /* accepts an unknown one */

#endif
