/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_OPS_STRAY_UNITS_H
#define SERVICE_OPS_STRAY_UNITS_H

#include "change/effects.h"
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

typedef void stray_units_stopped(struct request *r, struct model_command *command);

/* If the command takes offline what is Offline already, stops its stray units, and the sockets,
 * timers and paths that would start them again. A unit that keeps running becomes a warning. Either
 * answers the request or calls stopped(), now or later. */
void stray_units_stop(struct request *r, struct model_command *command,
                      stray_units_stopped *stopped);
/* Adds those stops to the list of a dry run. Calls done() once, now or later, with a Win32 code. */
void stray_units_foresee(struct request *r, const struct model_command *command,
                         struct effects *all, void (*done)(void *context, uint32_t code),
                         void *context);

#endif
