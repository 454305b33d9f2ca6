/* SPDX-License-Identifier: MIT */
#ifndef CLI_COMMANDS_STATUS_SUMMARY_H
#define CLI_COMMANDS_STATUS_SUMMARY_H

#include <clusapi.h>
#include <jansson.h>

/* Returns the number of resources in each state as a malloc'ed "2 failed, 23 online". */
char *status_counts(const json_t *status);
/* Prints a line for each object that needs attention. `cluster` is NULL if the service does not answer. */
void print_status_problems(HCLUSTER cluster, const json_t *status);

#endif
