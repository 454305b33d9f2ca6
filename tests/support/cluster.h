/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_CLUSTER_H
#define TESTS_SUPPORT_CLUSTER_H

#include <clusapi.h>

#include "support/service.h"

/* A cluster of the test's own and a handle to it, for tests that use the public API. It is compiled
 * into each program, since there are programs with either width of WCHAR. */

struct test_cluster {
    struct test_service *service;
    HCLUSTER cluster;
};

struct test_cluster *cluster_start(const char *const extra_args[]); /* as service_start() */
/* Fails if a port or another cluster handle is still open. */
void cluster_stop(struct test_cluster *c);
/* Each reference that the library fails to release keeps the connection, and no sanitizer sees that. The program then
 * fails when it ends, because cmocka ignores a failure in the teardown of a group. */
void expect_no_connection(const struct test_service *s);
int cluster_setup(void **state); /* for cmocka: cluster_start(NULL) */
int cluster_teardown(void **state);

#endif
