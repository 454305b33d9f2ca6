/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_NO_MEMORY_H
#define TESTS_SUPPORT_NO_MEMORY_H

/* Makes an allocation of the linked modules fail, also under a sanitizer. The test depends on no_memory_dep, and has one
 * thread. Allocations within other libraries never fail: tests/system/faults/ tries those, in whole programs. */

/* Makes the n-th allocation from now on fail, counted from 1. */
void fail_allocation(unsigned n);
/* Lets all allocations succeed again. Returns whether one has failed. */
bool allocation_has_failed(void);
/* Makes each allocation fail for which this function returns true. NULL ends that. */
void fail_allocations_if(bool (*should_fail)(void));

#endif
