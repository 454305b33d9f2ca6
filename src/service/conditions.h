/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_CONDITIONS_H
#define SERVICE_CONDITIONS_H

#include <jansson.h>

#include "service/service.h"

/* One thing that is wrong now. src/cli/problems/conditions.def lists the kinds. Only the kind and
 * the text are required. */
struct service_condition {
    const char *kind, *subject, *node; /* together they identify it */
    const char *text, *remedy;
    int64_t since_ns;
};

/* All append to a JSON array, and return a negative number if out of memory. A text of NULL means
 * that too. */
int conditions_append(json_t *list, struct service_condition c);
/* Appends what is wrong with this node's service. */
int conditions_append_own(json_t *list, const struct service *s);
/* Appends a condition for each type whose fixed parameters override values of its resources. */
int conditions_append_ignored_values(json_t *list, const struct model *m);

#endif
