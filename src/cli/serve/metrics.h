/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_METRICS_H
#define CLI_SERVE_METRICS_H

#include <stdbool.h>

#include "cli/cli.h"

/* Starts a thread that counts the cluster's events until the descriptor `end` is readable. Returns whether it runs. */
bool metrics_start(const struct cli *cli, int end);
void metrics_stop(void); /* waits for the thread */
/* Returns all metrics as a malloc'ed text for Prometheus. */
char *metrics_text(bool is_openmetrics);

#endif
