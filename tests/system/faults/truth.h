/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SYSTEM_FAULTS_TRUTH_H
#define TESTS_SYSTEM_FAULTS_TRUTH_H

#include <clusport.h>

#include "base/macro.h"
#include "driver.h"

/* Compares what a call has reported with what the cluster has. */

#define LONG_MS 20000 /* only a failure waits so long */

/* The meaning of an error for the requested change. */
enum truth { TRUTH_DONE, TRUTH_NOT_DONE, TRUTH_MAY_BE_DONE };

/* Each test defines the errors that its faults may cause before a change is done. The list ends with 0. */
extern const DWORD refusals[];

enum truth truth_of(DWORD error); /* fails for an error that no fault explains */
void expect_truth(DWORD error, bool is_done, const char *what);
/* Checks the result of a call that changes nothing. It may be an error only after a fault. */
void expect_read(DWORD error, const char *what);
DWORD error_of(bool success);

bool group_is_there(HCLUSTER cluster, LPCWSTR name);
bool resource_is_there(HCLUSTER cluster, LPCWSTR name);
/* These delete the object if it exists. */
void drop_group(HCLUSTER cluster, LPCWSTR name);
void drop_resource(HCLUSTER cluster, LPCWSTR name);

#endif
