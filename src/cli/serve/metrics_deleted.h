/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_METRICS_DELETED_H
#define CLI_SERVE_METRICS_DELETED_H

#include "cli/serve/metrics_format.h"

/* A page first lists the objects, and then writes their counters. An object that is deleted in
 * between has lost those, so the page must omit it: a counter may not fall to 0.
 * Any thread may call these functions, but for only one page of each format at a time. */

void metrics_deleted_begin(const struct metrics_page *p);
void metrics_deleted_end(const struct metrics_page *p);

/* Call these two with the lock of the object's counters. */
void metrics_deleted_add(const char *id);
bool metrics_deleted_has(const struct metrics_page *p, const char *id);

#endif
