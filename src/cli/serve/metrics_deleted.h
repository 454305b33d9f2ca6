/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_METRICS_DELETED_H
#define CLI_SERVE_METRICS_DELETED_H

#include "cli/serve/metrics_format.h"

/* A metrics page first lists the objects, and then writes their counters. An object that is deleted
 * in between loses its counters, so the page must omit it: a counter must not drop to 0. Any thread
 * may call these functions, but only one page of each format may be in progress at a time. */

void metrics_deleted_begin(const struct metrics_page *p);
void metrics_deleted_end(const struct metrics_page *p);

/* Call these two functions while holding the lock that protects the object's counters. */
void metrics_deleted_add(const char *id);
bool metrics_deleted_has(const struct metrics_page *p, const char *id);

#endif
