/* SPDX-License-Identifier: MIT */
#ifndef CLI_COMMANDS_HISTORY_NAMES_H
#define CLI_COMMANDS_HISTORY_NAMES_H

#include "cli/cli.h"

/* Checks that the cluster has a group, resource or node with this name, or had one in an incident or outage. Returns 0, or an
 * exit code after printing the error. */
int check_history_name(struct cli *cli, const char *name);

#endif
