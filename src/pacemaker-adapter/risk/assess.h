/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_RISK_ASSESS_H
#define PACEMAKER_ADAPTER_RISK_ASSESS_H

#include "pacemaker-adapter/risk/reason.h"
#include "pacemaker-adapter/risk/votes.h"
#include "pacemaker-adapter/scheduler/transition.h"
#include "pacemaker-adapter/snapshot.h"

/* Finds for each group the worst effect that the loss of one node would have. The scheduler decides
 * where resources go, and this module checks what the scheduler assumes, such as quorum and
 * fencing. Its only I/O is through `schedule`. */

struct risk_question {
    const struct cluster_snapshot *snapshot;
    const struct votes *votes;    /* NULL if unknown */
    const json_t *memory;         /* see patches.h */
    const json_t *fencer_answers; /* see struct risk_view */
    enum risk_editor editor;
    /* Returns the next transition as scheduler_run_blocking() does. */
    struct transition *(*schedule)(const xmlDoc *cib);
    /* This is called before the loss of each node. It may be NULL. */
    void (*progress)(unsigned done, unsigned total);
};

/* Returns an object with the lists of the report `forecast`, or NULL if the scheduler gives no
 * answer. */
json_t *risk_assess(const struct risk_question *q);

/* Returns whether the scheduler needs more than a moment for this cluster. */
bool risk_is_costly(const struct cluster_state *s);

#endif
