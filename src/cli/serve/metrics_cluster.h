/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_METRICS_CLUSTER_H
#define CLI_SERVE_METRICS_CLUSTER_H

#include "cli/serve/metrics_format.h"

/* Writes clusport_up, and the metrics that need the service if it answers. It waits as long as the
 * library does. */
void metrics_put_cluster(const struct metrics_page *p);
void metrics_put_up(const struct metrics_page *p, bool is_up);

#endif
