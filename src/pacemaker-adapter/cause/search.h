/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CAUSE_SEARCH_H
#define PACEMAKER_ADAPTER_CAUSE_SEARCH_H

#include "pacemaker-adapter/cause/replay.h"

/* Searches the timeline backwards for the turning point: the moment from which the scheduler has
 * planned a given operation for a group. */

struct search_goal {
    GHashTable *resources; /* the keys are XML ids */
    enum timeline_operation_kind kind;
    struct moment end; /* a moment at which the scheduler presumably plans the operation */
    bool has_begun;    /* the operation was seen, so the scheduler has wanted it at some time */
    /* If these are set, only the stop of this resource on the node with this name counts. */
    const char *instance, *node;
};

enum search_outcome {
    SEARCH_FOUND,        /* the scheduler plans the operation at `after`, but not at `before` */
    SEARCH_NEEDS_REPLAY, /* search again when the replay for `after` is in the list */
    SEARCH_UNANSWERED,   /* the scheduler has given no answer for `after` */
    SEARCH_FAILED,
};

struct search_result {
    enum search_outcome outcome;
    struct moment before, after;
};

struct search_result search_turning_point(const struct timeline *t, const GPtrArray *replays,
                                          const struct search_goal *goal);
/* Narrows a result whose moments differ only in time down to one second. */
struct search_result search_turning_second(const GPtrArray *replays, const struct search_goal *goal,
                                           struct search_result found);

#endif
