/* SPDX-License-Identifier: MIT */
#ifndef INCIDENT_SPANS_H
#define INCIDENT_SPANS_H

#include <stddef.h>
#include <stdint.h>

/* The times in which a group may have been down. Spans may overlap: a moment counts once, however
 * many reasons it has. */

#define MAX_SPANS 16

enum span_kind {
    SPAN_DOWN,   /* the states show the group as down */
    SPAN_DOUBT,  /* the group may have been down, whatever the states show */
    SPAN_UNSEEN, /* the group may have been serving, whatever the states show */
};

struct span {
    unsigned kind; /* an enum span_kind */
    int64_t from_ms, until_ms;
};

struct spans {
    struct span all[MAX_SPANS]; /* those of one kind do not touch each other */
    size_t count;
    /* When the array is full, the oldest spans are dropped, and their minimum and maximum downtime
     * is added to these sums. */
    int64_t least_ms, most_ms;
    int64_t settled_ms; /* time by which the dropped spans, if any, had ended */
};

void spans_add(struct spans *s, enum span_kind kind, int64_t from_ms, int64_t until_ms);
void spans_keep_within(struct spans *s, int64_t from_ms, int64_t until_ms);
bool spans_touch(const struct spans *s, enum span_kind kind, int64_t from_ms, int64_t until_ms);
/* These return the minimum and the maximum time for which the group was down in the given
 * period. */
int64_t spans_least(const struct spans *s, int64_t from_ms, int64_t until_ms);
int64_t spans_most(const struct spans *s, int64_t until_ms);

#endif
