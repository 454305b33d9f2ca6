/* SPDX-License-Identifier: MIT */
#ifndef AGENT_WATCH_UNIT_H
#define AGENT_WATCH_UNIT_H

#include <systemd/sd-event.h>

#include "agent/watch.h"

/* Notices when systemd units end. While a unit has a job or restarts automatically, only the
 * outcome is reported. Only watch.c uses this file. */

struct unit_link; /* a connection to systemd, for all units */
struct watched_unit;

struct unit_link *unit_link_create(sd_event *loop); /* NULL when out of memory */
void unit_link_destroy(struct unit_link *l);        /* PRE: no unit is watched. Accepts NULL */

/* changed() is called when the unit is no longer active, and when it is active again. With is_guess
 * nothing is reported until the unit has been active. changed may be NULL. Returns NULL if systemd
 * cannot be asked. */
struct watched_unit *watched_unit_create(struct unit_link *l, const char *name, bool is_guess,
                                         void (*changed)(void *context, enum watched_change change),
                                         void *context);
void watched_unit_destroy(struct watched_unit *u);           /* accepts NULL */
const char *watched_unit_name(const struct watched_unit *u); /* "nginx.service" */
bool watched_unit_is_down(
    const struct watched_unit *u); /* true from its end until it is active again */
bool watched_unit_is_connected(const struct watched_unit *u); /* if false, create a new one */
/* The course is empty if u is NULL or not connected. */
const struct unit_course *watched_unit_course(const struct watched_unit *u);

#endif
