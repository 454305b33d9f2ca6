/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_METRICS_EVENTS_H
#define CLI_SERVE_METRICS_EVENTS_H

#include "cli/cli.h"
#include "cli/objects/status.h"
#include "cli/serve/metrics_format.h"

/* A thread counts the cluster's events since the program started. Any thread may write the counters
 * to a page. */

/* Starts the thread, which runs until the descriptor `end` is readable. Returns whether it runs. */
bool metrics_events_start(const struct cli *cli, int end);
void metrics_events_stop(void); /* waits for the thread */

void metrics_put_events(const struct metrics_page *p);
void metrics_put_failures(const struct metrics_page *p, const struct labelled_rows *resource_rows);
void metrics_put_fencings(const struct metrics_page *p, const struct status_rows *node_rows);

#endif
