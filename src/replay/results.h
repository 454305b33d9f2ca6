/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_RESULTS_H
#define REPLAY_RESULTS_H

#include "pacemaker-adapter/adapter.h"
#include "pacemaker-adapter/snapshot.h"
#include "replay/sequence.h"

/* Finds what Pacemaker has done between one scheduler input and the next, from the histories of the
 * nodes, and dates it. */

enum result_kind {
    RESULT_RECORD,    /* the record is written */
    RESULT_PENDING,   /* its operation begins */
    RESULT_FENCING,   /* the node is fenced */
    RESULT_DEPARTURE, /* the node has shut down */
};

struct result {
    enum result_kind kind;
    int64_t at_ms, latest_ms;
    const xmlNode *record; /* <lrm_rsc_op> of the later CIB, or NULL */
    /* If not NULL, this names an operation that is inferred, because its own record was overwritten
     * or erased. */
    const char *inferred;
    bool is_silent; /* the next result is a copy of this one, which marks it as a failure */
    bool is_probe;
    bool is_first; /* the earlier CIB has no completed operation of this resource on this node */
    bool is_under_way; /* the operation has not ended in the later CIB */
    /* The later CIB has lost the resource's whole history on this node, so `record` belongs to the
     * earlier CIB. */
    bool is_erased;
    const char *node_id;                    /* of a fencing or departure */
    const struct recorded_fencing *fencing; /* NULL if it is inferred */
    int64_t began_ms;                       /* start of the successful fencing attempt */
};

struct results {
    GArray *all;   /* of struct result, in the order of time */
    bool has_hole; /* the scheduler has run in between, so a file is missing */
};

/* Compares two CIBs. `earlier` holds the first one, which last changed at `since_ms`. `later` is
 * the CIB of the link at `index` in the sequence. */
struct results results_find(const struct cluster_snapshot *earlier, const xmlNode *later,
                            const struct sequence *sequence, guint index, int64_t since_ms);

#endif
