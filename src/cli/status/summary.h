/* SPDX-License-Identifier: MIT */
#ifndef CLI_STATUS_SUMMARY_H
#define CLI_STATUS_SUMMARY_H

#include "cli/objects/status.h"

/* Returns the number of resources in each state as a malloc'ed "2 failed, 23 online". */
char *status_counts(const struct cluster_status *s);
/* Returns the first line of a problem, malloc'ed. */
char *describe_problem(const json_t *problem);
/* Returns a malloc'ed line, which is empty unless the cluster's messages are silenced. */
char *describe_silence(const struct cluster_status *s);
/* Prints the problems. A row's note that one of them has told becomes "see above". */
void print_status_problems(struct cluster_status *s);

#endif
