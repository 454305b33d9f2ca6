/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_PACEMAKER_MIRROR_H
#define ENGINE_PACEMAKER_MIRROR_H

#include <jansson.h>

#include "model/model.h"

/* Makes the model show what a report of the adapter says. It remembers no earlier report: a whole
 * report yields the net difference, whatever the model held. PRE: a transaction is open. */
void mirror_apply(struct model *m, const json_t *report);

/* Marks each online resource as unprobed, until a report names it. PRE: a transaction is open. */
void mirror_doubt_states(struct model *m, const char *note);

/* Returns the reason that the adapter gives for a change. */
enum change_reason mirror_reason(const json_t *report);

/* Sets *ret to the parts of the cluster's warning, or to NULL if there is none or an older leader
 * has reported it. Returns 0 or -ENOMEM. */
int mirror_read_warnings(const struct model *m, json_t **ret);

#endif
