/* SPDX-License-Identifier: MIT */
#ifndef TESTS_REPLICATION_RULES_H
#define TESTS_REPLICATION_RULES_H

#include "unit/replication/simulation.h"

/* Checks the rules of the protocol against the simulated disks and queues. A broken rule splits the
 * history only after more faults, which few runs have. */

void rules_check_message(const struct node *n, const struct buffer *message); /* as it is sent */
void rules_check_write(const struct node *n);                                 /* as it begins */
void rules_check_node(const struct node *n, const struct replica_info *info); /* after an event */

#endif
