/* SPDX-License-Identifier: MIT */
#ifndef AGENT_UNIT_FACTS_H
#define AGENT_UNIT_FACTS_H

#include "agent/unit_walk.h"

/* Interprets the result of a walk from a resource's unit to its parts. A part is a unit that is
 * PartOf= that unit, directly or indirectly. */

/* Returns the full name of a unit, malloc'ed: "nginx" is "nginx.service", and "php8.2-fpm" too;
 * other kinds of units are named in full. */
char *systemd_unit_name(const char *name);

bool unit_is_down(const json_t *unit);
bool unit_is_running_part(const json_t *unit); /* also while it starts or stops, or has a job */

extern const char *const unit_links_to_parts[];

/* The next four need the properties of this query. */
extern const struct unit_query unit_query_monitor;
/* Returns whether the first unit is active, and would stay so after a crash of what it started. */
bool units_hide_crash(const json_t *units);
/* Returns a malloc'ed note that says so and names the running and the failed parts, or NULL if out
 * of memory. */
char *units_explain_hidden_crash(const json_t *units);
/* Skips timers, paths and parts that hide a crash themselves. A part that is starting counts. */
bool units_have_running_part(const json_t *units);
/* Returns the name of the only part that runs or has failed, or else NULL. */
const char *units_find_only_part(const json_t *units);

/* This query has the properties of unit_query_monitor too. */
extern const struct unit_query unit_query_wrapper;
/* Returns the name of an active part that is meant to keep running, or else NULL. */
const char *units_find_serving_part(const json_t *units);
/* Returns the name of a failed part that the first unit wants, or of a server that has failed since
 * that unit's start, or else NULL. */
const char *units_find_failed_part(const json_t *units);
/* Returns such a part if it has run since that start. If no part runs, it returns any such part, or
 * the one that has ended last since then, or else `seen`, which may be NULL. PRE:
 * units_hide_crash(). */
const char *units_find_ended_part(const json_t *units, const char *seen);
bool unit_awaits_restart_after_failure(const json_t *unit);

/* The next two need the properties of this query. */
extern const struct unit_query unit_query_stop;
/* Returns the name of the unit to stop next, in systemd's order, or NULL if none is left. The keys
 * of `stopped` are the units that have had their turn. */
const char *units_choose_stop(const json_t *units, const json_t *stopped);
/* Returns the name of an active socket, timer or path that starts the first unit, or NULL. */
const char *units_find_active_trigger(const json_t *units);

#endif
