/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_REPLICATION_NODES_ASSERT_H
#define TESTS_UNIT_REPLICATION_NODES_ASSERT_H

#include "nodes.h"

#define RECOVER_DO_IT 1u
#define RECOVER_JOIN 2u
#define SECOND 1000u

#define CASE(name) cmocka_unit_test_setup_teardown(name, nodes_setup, nodes_teardown)

void assert_contains(const char *text, const char *part);
void assert_recover(struct test_node *n, uint32_t flags, uint32_t code, const char *part);
void assert_needed(struct test_node *leader, uint32_t node, const char *part);
/* The service learns why there is no leader after a second. */
void assert_away(const struct test_node *n, const char *part);
/* Makes a node leave the group, by a message that has only its type. */
void interrupt(struct test_node *n);
/* Checks that a node which has just left joins again after exactly this time. */
void assert_return(struct test_node *n, unsigned seconds);

#endif
