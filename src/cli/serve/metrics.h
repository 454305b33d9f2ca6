/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_METRICS_H
#define CLI_SERVE_METRICS_H

#include "cli/cli.h"

/* Starts a thread that counts the cluster's events until the descriptor `end` is readable. Returns
 * whether it runs. */
bool metrics_start(const struct cli *cli, int end);
void metrics_stop(void); /* waits for the thread */
/* Returns all metrics as a malloc'ed text for Prometheus. `timeout` is the request's header
 * X-Prometheus-Scrape-Timeout-Seconds, or NULL. If the service does not answer within half of that
 * time, clusport_up is 0. Any thread may call it. */
char *metrics_text(bool is_openmetrics, const char *timeout);

#endif
