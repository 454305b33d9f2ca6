/* SPDX-License-Identifier: MIT */
#ifndef INCIDENT_SPANS_H
#define INCIDENT_SPANS_H

#include <stddef.h>
#include <stdint.h>

/* The times in which a group may have been down. They are offsets from the incident's beginning, and may be
 * negative. Spans may overlap: a moment counts once, however many reasons it has. */

#define MAX_SPANS 16

enum span_kind {
    SPAN_DOWN,   /* the states show the group as down */
    SPAN_DOUBT,  /* it may have been down, whatever they show */
    SPAN_UNSEEN, /* it may have served, whatever they show */
};

struct span {
    unsigned kind; /* an enum span_kind */
    int64_t from_ms, until_ms;
};

struct spans {
    struct span all[MAX_SPANS]; /* those of one kind do not touch each other */
    size_t count;
    int64_t least_ms, most_ms; /* the bounds for the spans that have had to make room */
};

void spans_add(struct spans *s, enum span_kind kind, int64_t from_ms, int64_t until_ms);
void spans_shift(struct spans *s, int64_t by_ms);
void spans_cut_after(struct spans *s, int64_t until_ms);
/* Drops what only a part of the incident that has ended by this time needs. */
void spans_forget_before(struct spans *s, int64_t from_ms);
/* Returns the beginning of the last span of this kind, or 0. */
int64_t spans_last_beginning(const struct spans *s, enum span_kind kind);

/* Returns for how long in this period the group was seen to be down. Nothing before the incident counts. */
int64_t spans_least(const struct spans *s, int64_t from_ms, int64_t until_ms);
/* Returns for how long it can have been down until this time, without what an earlier incident has counted. */
int64_t spans_most(const struct spans *s, int64_t until_ms);

#endif
