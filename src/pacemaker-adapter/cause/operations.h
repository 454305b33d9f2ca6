/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CAUSE_OPERATIONS_H
#define PACEMAKER_ADAPTER_CAUSE_OPERATIONS_H

#include "pacemaker-adapter/cause/timeline.h"
#include "pacemaker-adapter/snapshot.h"

/* Turns the results in the timeline into the list "operations" of a `state` report (README.md). */
struct operations;

struct operations *operations_create(void);
void operations_destroy(struct operations *all);

/* Learns the ids of the resources in a `state` report, which may be NULL. */
void operations_note_state(struct operations *all, const struct cluster_snapshot *snapshot,
                           const json_t *report);
/* Returns the operations that ended after the position `reported`. Operations that were already
 * reported are listed again, marked as repeated, if their results arrived at `repeats_ms` or
 * later. */
json_t *operations_list(const struct operations *all, const struct timeline *t, uint64_t reported,
                        int64_t repeats_ms);

#endif
