/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_GUARD_DISK_GUARD_H
#define SERVICE_GUARD_DISK_GUARD_H

#include "service/guard/disk_claims.h"
#include "service/guard/guard.h"

/* Refuses requests that would give a file system a second owner on another node, or would mount it
 * on another node than the one that has it mounted by hand, or may have. A client can accept the
 * loss of data for all but a second owner, which would outlast the request.
 *
 * On a single machine it refuses only a second owner whose mount the stop of the first would take,
 * or the reverse. That corrupts nothing, so a client can accept it. */
guard_function disk_guard_judge;

/* These functions tell judge.c what to ask the nodes. */

/* Lists the claims as they would be after the request, or none if it concerns no disk. Returns 0 or
 * -ENOMEM; the caller calls disk_claims_fini() in both cases. */
int disk_guard_list_claims(const struct guard_case *gc, struct disk_claims *all);
bool disk_guard_needs_answers(const struct guard_case *gc, const struct disk_claims *all);
/* Returns whether the node has named a writer that would make the guard refuse the request. */
bool disk_guard_minds_writer(const struct guard_case *gc, const char *node);

#endif
