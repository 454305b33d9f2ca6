/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_FAILING_LISTENERS_H
#define SERVICE_FAILING_LISTENERS_H

#include <jansson.h>

#include "service/service.h"

/* Programs report their listeners that keep failing: ClusportReportListener(). The reports belong
 * to the client, so they end with its connection, and nothing is stored. */

/* Appends a condition for each such listener on this node. Returns 0, or -1 if out of memory. */
int failing_listeners_append_conditions(json_t *list, const struct service *s);

#endif
