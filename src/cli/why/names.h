/* SPDX-License-Identifier: MIT */
#ifndef CLI_WHY_NAMES_H
#define CLI_WHY_NAMES_H

#include <jansson.h>

#include "cli/cli.h"

/* Checks that the cluster has a group, resource or node with this name, or had one in an incident
 * or outage. Returns 0, or an exit code after printing the error. */
int check_history_name(struct cli *cli, const char *name);

/* Returns the gap for the period whose records were discarded, or NULL if there is none. The caller
 * releases it. */
json_t *fetch_discarded_gap(HCLUSTER cluster, bool is_of_nodes);
/* Returns a malloc'ed " since TIME (REASON)" to append to a sentence, where TIME is the end of that
 * gap. Returns "" if there is no such gap. */
char *describe_discarded_time(HCLUSTER cluster, bool is_of_nodes);

#endif
