/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_CRASH_LOOPS_H
#define SERVICE_CRASH_LOOPS_H

#include <jansson.h>

#include "model/model.h"

/* Adds each crash loop to the "conditions" of a forecast, from its second failure until
 * incident.ended. The states alone would look healthy between two failures. Returns 0 or
 * -ENOMEM. */
int crash_loops_add_conditions(const struct model *m, json_t *forecast);

#endif
