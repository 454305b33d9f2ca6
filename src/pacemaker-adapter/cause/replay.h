/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CAUSE_REPLAY_H
#define PACEMAKER_ADAPTER_CAUSE_REPLAY_H

#include "pacemaker-adapter/cause/timeline.h"
#include "pacemaker-adapter/scheduler/transition.h"

/* A CIB of the past, and the time at which the scheduler reads it. */
struct moment {
    uint64_t position;
    int64_t time; /* seconds since 1970 */
};

/* A replay says what the scheduler would do at a moment. */
struct replay {
    struct moment moment;
    struct transition *transition; /* only its decisions; NULL if the scheduler gave no answer */
};

/* Takes the transition. */
struct replay *replay_create(struct moment moment, struct transition *t);
void replay_destroy(void *replay);

/* Returns the replay for this moment from a list of them, or NULL. */
const struct replay *replay_find(const GPtrArray *replays, struct moment moment);
/* Returns whether the scheduler plans an operation of this kind for any of `resources`, a set of
 * XML ids. */
bool replay_has_action(const struct replay *v, GHashTable *resources,
                       enum timeline_operation_kind kind);
bool replay_has_stop_on(const struct replay *v, const char *resource, const char *node);

#endif
