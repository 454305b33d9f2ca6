/* SPDX-License-Identifier: MIT */
#ifndef AGENT_UNIT_STATE_H
#define AGENT_UNIT_STATE_H

#include <stdint.h>
#include <systemd/sd-bus.h>

#include "base/failure.h"

/* Reads the state of a unit from systemd's properties, and explains a failure to people. */

struct unit_process_end {
    int code, status; /* as si_code and si_status of waitid() */
    uint64_t at_us;
};

/* A string is "" until systemd has sent it. */
struct unit_state {
    char id[256]; /* the unit's own name, which differs from an alias */
    char active[32], sub[48], result[32];
    char unmet_condition[192]; /* the first one, as the unit's file has it */
    uint32_t job;              /* id of the unit's job, or 0 */
    uint32_t restarts;         /* by Restart=, since it was last started otherwise */
    uint64_t active_since_us;  /* by CLOCK_MONOTONIC */
    uint64_t down_since_us;    /* by CLOCK_MONOTONIC */
    uint64_t asserted_us;      /* by CLOCK_MONOTONIC: systemd has last tried to start it */
    int has_passed_assertions; /* sd-bus reads a boolean into an int */
    uint64_t left_active_us;   /* by CLOCK_REALTIME */
    struct unit_process_end main;
    struct unit_process_end command; /* the first command of the start that has failed */
};

/* Reads the properties that a reply to GetAll or a signal has. The others keep their values. */
void unit_state_read(struct unit_state *s, sd_bus_message *m);

bool unit_state_runs(const struct unit_state *s);
bool unit_state_is_down(const struct unit_state *s);        /* false while it starts or stops */
bool unit_state_awaits_restart(const struct unit_state *s); /* by its own Restart= */
bool unit_state_has_failure(const struct unit_state *s);
/* Returns whether StartLimitBurst= has made a start fail that was asked for at that time. */
bool unit_state_is_at_start_limit(const struct unit_state *s, uint64_t asked_us);

/* Writes `what`, then systemd's result and the exit status if the unit has failed, and the command
 * that shows its log. It quotes no line of that log, which may hold secrets. */
void unit_state_explain(const struct unit_state *s, const char *unit, const char *what, char *ret,
                        size_t size);
/* Adds the exit status that unit_state_explain() names. */
void unit_state_read_end(const struct unit_state *s, struct failure *f);

#endif
