/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_PACEMAKER_CAUSES_H
#define ENGINE_PACEMAKER_CAUSES_H

#include <jansson.h>

#include "incident/incident.h"

/* Translates between the tracker of incidents and the adapter's lines. */

/* Returns the command `why`, or NULL if out of memory. */
json_t *causes_encode_question(const struct incident_question *q);
/* These pass on the reports `state`, `cause` and `fenced`, within a transaction. The model has the state already. */
void causes_apply_state(struct incidents *t, const json_t *report);
void causes_apply_cause(struct incidents *t, const json_t *report);
void causes_apply_fencing(struct incidents *t, const json_t *report);

#endif
