/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_METRICS_INCIDENTS_H
#define CLI_SERVE_METRICS_INCIDENTS_H

#include <clusport.h>

#include "cli/objects/status.h"
#include "cli/serve/metrics_format.h"

/* These functions count incidents and downtime from the start of the program. Any thread may call
 * them. */

/* Reads the incidents that may still continue, so that only their further downtime counts. Call it
 * before the first event of a port, and when the cluster has a new history. */
void metrics_incidents_begin(HCLUSTER cluster);
void metrics_incidents_count(const CLUSPORT_NOTIFICATION *n); /* accepts events of all kinds */
/* If the status is stale, it is unknown which incidents are ongoing, so only the counters are
 * written. */
void metrics_put_incidents(const struct metrics_page *p, HCLUSTER cluster,
                           const struct cluster_status *s, const struct labelled_rows *group_rows);
/* Writes which nodes have an ongoing outage that was not planned. */
void metrics_put_outages(const struct metrics_page *p, HCLUSTER cluster,
                         const struct status_rows *node_rows);

#endif
