/* SPDX-License-Identifier: MIT */
#ifndef CLI_COMMANDS_STATUS_SUMMARY_H
#define CLI_COMMANDS_STATUS_SUMMARY_H

#include <jansson.h>

/* Returns the number of resources in each state as a malloc'ed "2 failed, 23 online". */
char *status_counts(const json_t *status);
/* Returns the first line of a problem, malloc'ed. */
char *describe_problem(const json_t *problem);
/* Returns a malloc'ed line, which is empty unless the cluster's messages are silenced. */
char *describe_silence(const json_t *status);
void print_status_problems(const json_t *status);

#endif
