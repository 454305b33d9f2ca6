/* SPDX-License-Identifier: MIT */
#ifndef CLI_COMMANDS_NODE_DRAIN_H
#define CLI_COMMANDS_NODE_DRAIN_H

#include <clusapi.h>
#include <jansson.h>

#include "cli/cli.h"

/* Returns the names of the groups that run on the node, or NULL after printing the error. */
json_t *groups_to_drain(struct cli *cli, const char *node);
/* Prints that the node is paused, and the resources that still run there. */
int print_paused_node(struct cli *cli, const char *node);
/* Waits until these groups have left the node and run elsewhere, and reports the progress. Returns EXIT_FALSE if one of them
 * runs nowhere, or the node is resumed before that. */
int wait_for_drain(struct cli *cli, const char *node, json_t *groups, DWORD timeout_ms);

#endif
