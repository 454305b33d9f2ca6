/* SPDX-License-Identifier: MIT */
#ifndef INCIDENT_BOUNDS_H
#define INCIDENT_BOUNDS_H

#include "incident/record.h"

/* A time in which the leader has not followed the cluster. */
struct blind_period {
    enum blind_reason reason;
    int64_t from_ms, until_ms;
    int64_t starts_until_ms; /* until then a group may have started without a record */
};

/* The bounds of a downtime depend on these facts, in addition to the incident itself. */
struct bounds_input {
    const struct blind_period *blind;
    size_t blind_count;
    int64_t notice_ms;                  /* see tracker_notice_ms() */
    const struct incident *host_outage; /* the latest one of the group's node, or NULL */
    /* The engine also shows a group as down when it has only lost track of it, so the lower bound
     * needs evidence from the steps. */
    bool needs_proof;
    bool is_of_clone, is_from_files;
};

struct bounds {
    int64_t least_ms, most_ms;
    bool has_gap;
    struct spans spans; /* the incident's spans, plus the blind periods that affect it */
};

/* This is a pure function. README.md has its rules. */
struct bounds bounds_compute(const struct incident *i, const struct bounds_input *in);

#endif
