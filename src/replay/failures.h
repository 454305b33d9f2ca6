/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_FAILURES_H
#define REPLAY_FAILURES_H

#include "pacemaker-adapter/adapter.h"

/* A CIB keeps the last failure of each resource on each node until a cleanup, so it also shows
 * failures from periods that no scheduler input covers. */

/* Appends the failures since a time to the array `failures` of clusport-history(1). All times are
 * seconds since 1970, or 0. */
void failures_collect(json_t *all, const xmlNode *cib, int64_t since);
/* Does the same for the entries of the fencing history in a period. */
void failures_collect_fencings(json_t *all, const GArray *fencings, int64_t since, int64_t until);

#endif
