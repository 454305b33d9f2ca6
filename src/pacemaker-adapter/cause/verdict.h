/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CAUSE_VERDICT_H
#define PACEMAKER_ADAPTER_CAUSE_VERDICT_H

#include "pacemaker-adapter/cause/timeline.h"

/* A CIB of the past, and the time at which the scheduler reads it. */
struct moment {
    uint64_t position;
    int64_t time; /* seconds since 1970 */
};

/* A verdict says what the scheduler would do at a moment. */
struct verdict {
    struct moment moment;
    bool is_known;       /* false if the scheduler gave no answer */
    GHashTable *actions; /* XML id of a resource → TIMELINE_STOP, TIMELINE_START or both */
    GHashTable *fenced;  /* name of a node → reason for fencing it */
};

/* `actions` is that of struct forecast_result. */
struct verdict *verdict_create(struct moment moment, bool is_known, const xmlNode *actions);
void verdict_destroy(void *verdict);

/* Returns the verdict for this moment from a list of them, or NULL. */
const struct verdict *verdict_find(const GPtrArray *verdicts, struct moment moment);
/* Returns whether the scheduler would do this to one of the resources, which are the keys of the table. */
bool verdict_has_action(const struct verdict *v, GHashTable *resources,
                        enum timeline_operation_kind kind);

#endif
