/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_FENCINGS_H
#define REPLAY_FENCINGS_H

#include "pacemaker-adapter/io/fencer.h"

/* Reads the fencer's history, as stonith_admin, crm_mon and pcs print it. */

struct recorded_fencing {
    struct fencing_event event; /* its strings are interned */
    int64_t ended_ms;
};

/* Returns an array of struct recorded_fencing in chronological order. Each fencing appears once,
 * even if several texts list it. */
GArray *fencings_read(const GPtrArray *texts);
/* Returns the first successful fencing of a node between two files, or NULL. */
const struct recorded_fencing *fencings_find(const GArray *all, const char *node, int64_t since_ms,
                                             int64_t until_ms);

#endif
