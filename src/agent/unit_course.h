/* SPDX-License-Identifier: MIT */
#ifndef AGENT_UNIT_COURSE_H
#define AGENT_UNIT_COURSE_H

#include "agent/unit_state.h"

/* Remembers what the changes of a unit have shown, and its present state does not. */

/* A unit that fails sooner after its start has not stayed up. */
#define UNIT_STEADY_MS 10000

/* Zeroes describe a unit of which nothing is known. */
struct unit_course {
    unsigned failures; /* those in a row after which systemd has restarted it, without staying up */
    int64_t first_failure_ms, last_failure_ms;
    struct unit_state last_failure;
    int64_t running_since_ms;
    uint64_t left_active_us;   /* systemd forgets it when it unloads the stopped unit */
    bool runs, awaits_restart; /* as in its last state */
    bool is_recovering;        /* Restart= has acted, and the unit has not run since */
    bool is_stopped_by_job;    /* a job has stopped it, perhaps with an error, or is doing so */
    bool had_job;              /* a job has run since it was last active without one */
    bool was_active;
    bool was_started; /* it was active, or has begun to start */
};

void unit_course_follow(struct unit_course *c, const struct unit_state *s, int64_t now_ms);
/* Returns whether systemd keeps restarting the unit after failures. */
bool unit_course_is_loop(const struct unit_course *c, int64_t now_ms);

/* Returns whether the unit's run was seen to end without a job, whatever its exit status. */
bool unit_course_has_died(const struct unit_course *c);

#endif
