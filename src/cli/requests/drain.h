/* SPDX-License-Identifier: MIT */
#ifndef CLI_REQUESTS_DRAIN_H
#define CLI_REQUESTS_DRAIN_H

#include <clusapi.h>

#include "cli/cli.h"
#include "cli/objects/status.h"

/* Returns the cluster's status, or NULL after printing the error. */
struct cluster_status *read_drain_status(struct cli *cli);
bool has_groups_to_drain(const struct cluster_status *status, const char *node);
/* Prints that the node is paused, and the resources that still run there. */
int print_paused_node(struct cli *cli, const char *node);
/* Waits until the groups and resources that ran on the node, according to the status `before`, have
 * left it and run elsewhere. Reports the progress meanwhile. Returns EXIT_FALSE if a group ends up
 * running nowhere, a resource fails on the node, or the node goes down or is resumed during the
 * drain. */
int wait_for_drain(struct cli *cli, const char *node, const struct cluster_status *before,
                   DWORD timeout_ms);

#endif
