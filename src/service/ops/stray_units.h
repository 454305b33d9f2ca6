/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_OPS_STRAY_UNITS_H
#define SERVICE_OPS_STRAY_UNITS_H

#include "service/ops/survey.h"

/* A unit is stray if it runs on a node where its resource does not, as after a client has connected
 * to its socket. Neither engine checks a resource where it is stopped, so the service asks the
 * nodes. */

/* A single machine has no other strays than those of Offline resources. */
bool has_offline_unit(const struct model *m);
/* The second stores what the first has found in the service's cache. */
void survey_ask_for_strays(struct survey *s);
void survey_report_strays(struct survey *s);
/* Appends a condition for each stray in that cache whose resource has kept its state since. Returns
 * a negative number if out of memory. */
int stray_units_append_conditions(json_t *list, const struct service *s);

/* ---- for stray_stop.c ---- */

/* The strays are a JSON object {NODE: {RESOURCE: stray}}, by the node's name and the resource's id.
 * A stray has the "sequence" of the resource's state, the "time" when it was first found, and the
 * names of the running "units" and "triggers". It has "needed_by" if systemd would stop that other
 * unit along with them, and "stays" if its node could not stop it. */

typedef bool stray_choice(const struct resource *r, const void *context);
/* Works like survey_ask_for_strays(), for the chosen resources. `is_chosen` may be NULL for all. */
void survey_ask_for_chosen_strays(struct survey *s, stray_choice *is_chosen, const void *context);
/* Asks a node a question whose input is a JSON array of unit names. */
void survey_ask_about_units(struct survey *s, const char *node, uint32_t question,
                            const json_t *names, survey_answered *answered);
/* Returns whether the resource's unit should not run on the node, or on any node if `n` is NULL. A
 * resource that is pending or has failed may be anywhere. */
bool resource_may_stray_on(const struct resource *r, const struct node *n);
/* Returns NULL after a change of state, which may have started or stopped the unit. */
const struct resource *stray_find_resource(const struct model *m, const char *id,
                                           const json_t *sequence);
/* Returns a new array with the names of the triggers and then the units, or NULL. */
json_t *stray_list_units_to_stop(const json_t *stray);
const char *stray_name_first_unit(const json_t *stray);

#endif
