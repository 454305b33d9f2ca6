/* SPDX-License-Identifier: MIT */
#include "agent/unit_course.h"

#include <string.h>

#define LOOP_FAILURES 3

static bool has_stayed_up(const struct unit_course *c, int64_t now_ms)
{
    return c->runs && now_ms - c->running_since_ms >= UNIT_STEADY_MS;
}

static void count_unit_exit(struct unit_course *c, const struct unit_state *s, int64_t now_ms)
{
    if (!unit_state_has_failure(s)) {
        c->failures = 0;
        return;
    }
    if (c->failures++ == 0)
        c->first_failure_ms = now_ms;
    c->last_failure_ms = now_ms;
    c->last_failure = *s;
}

void unit_course_follow(struct unit_course *c, const struct unit_state *s, int64_t now_ms)
{
    const bool runs = unit_state_runs(s), awaits_restart = unit_state_awaits_restart(s);
    const bool is_active = strcmp(s->active, "active") == 0;

    if (has_stayed_up(c, now_ms))
        c->failures = 0;
    if (awaits_restart && !c->awaits_restart)
        count_unit_exit(c, s, now_ms);
    if (runs && !c->runs)
        c->running_since_ms = now_ms;
    if (!runs && c->runs)
        c->left_active_us = s->left_active_us;
    c->runs = runs;
    c->had_job = s->job != 0 || (c->had_job && !is_active);
    c->was_active = c->was_active || is_active;
    c->awaits_restart = awaits_restart;
    c->is_recovering = awaits_restart || (c->is_recovering && !runs);
    if (runs || strcmp(s->active, "activating") == 0) {
        c->was_started = true;
        c->is_stopped_by_job = false;
    } else if (strcmp(s->active, "deactivating") == 0 && s->job != 0 && !c->is_recovering) {
        c->is_stopped_by_job = true;
    }
}

bool unit_course_has_died(const struct unit_course *c)
{
    return c->was_active && !c->runs && !c->had_job;
}

/* A shorter burst of failures heals before a report could help, or ends at systemd's own limit. */
bool unit_course_is_loop(const struct unit_course *c, int64_t now_ms)
{
    return c->failures >= LOOP_FAILURES && !has_stayed_up(c, now_ms) &&
           c->last_failure_ms - c->first_failure_ms >= UNIT_STEADY_MS;
}
