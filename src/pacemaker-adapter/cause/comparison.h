/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CAUSE_COMPARISON_H
#define PACEMAKER_ADAPTER_CAUSE_COMPARISON_H

#include "pacemaker-adapter/cause/disturbance.h"
#include "pacemaker-adapter/cause/scope.h"

/* Lists how two moments differ, as possible causes. It compares the CIBs and does not read the
 * patches, because tools can write the same change in many ways. */

/* The adapter's record of past events. */
struct recollection {
    struct timeline *timeline;
    struct outages *outages;
    struct disturbances *disturbances;
};

struct finding {
    json_t *answer;
    GHashTable *groups;    /* set of the groups that it concerns directly */
    struct outage *outage; /* the outage from which the answer comes, or NULL */
    const char *node; /* node name if the finding is only a change of a node attribute, else NULL */
    bool forces_stop; /* its groups must stop or leave their node, regardless of other scores */
};

struct comparison {
    const struct recollection *past;
    struct moment from, to;
    int64_t at_ms; /* when the entry at `to` arrived */
    struct scope *before, *after;
    json_t *author;      /* NULL unless the configuration differs */
    GPtrArray *findings; /* of struct finding, the most telling first */
};

/* Returns NULL if the timeline no longer has one of the moments, or if the positions differ and the
 * entry at `to` follows a gap. */
struct comparison *comparison_create(const struct recollection *past, struct moment from,
                                     struct moment to);
void comparison_destroy(struct comparison *c); /* accepts NULL */

#endif
