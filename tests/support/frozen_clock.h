/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_FROZEN_CLOCK_H
#define TESTS_SUPPORT_FROZEN_CLOCK_H

#include <stdint.h>
#include <systemd/sd-event.h>

/* A clock that only the test advances. So a test can check each delay exactly, and neither waits nor depends on the machine's
 * load. */

uint64_t frozen_clock_us(void);
void clock_skip_to_us(uint64_t us); /* runs no timer */
/* Makes clock_gettime() follow this clock. CLOCK_MONOTONIC is then frozen_clock_us(), and the other two clocks continue
 * from these values. */
void clock_freeze_system(int64_t realtime_ns, int64_t boottime_ns);
void clock_thaw_system(void);

/* With frozen_clock_dep the timers of sd-event follow the clock, and one that is due runs at the next turn of its loop. With
 * frozen_system_clock_dep they stay real, and the following functions do not exist. */

/* Returns whether an enabled timer is due in exactly this time. */
bool clock_has_timer(uint64_t ms);
/* Runs the loop until there is such a timer. */
void clock_await_timer(sd_event *loop, uint64_t ms);
uint64_t clock_next_timer_ms(void); /* the time until a timer is due, or UINT64_MAX */
/* Advances the clock, and runs each timer at its time. */
void clock_run_ms(uint64_t ms);
/* Returns the number of timers that exist, including disabled ones. */
size_t clock_count_timers(void);

#endif
