/* SPDX-License-Identifier: MIT */
#ifndef BASE_SILENCE_H
#define BASE_SILENCE_H

#include <stdint.h>
#include <sys/types.h>

/* Tells a hung process from a busy one. A process hangs if it sends no heartbeat, and does not work
 * either.
 *
 * Time is counted in ticks of the observer's timer, and not read from a clock. So a pause of the
 * whole machine, or of the observer, counts as one tick. */

#define SILENCE_TICK_MS 1000u
#define SILENCE_IDLE_TICKS 10
#define SILENCE_BUSY_TICKS 300 /* work that takes this long is an endless loop */

/* The observer zeroes this at each sign of life. */
struct silence {
    unsigned ticks;
    unsigned idle_ticks; /* the last ticks in a row at which the process did not work */
    uint64_t cpu_ticks;
};

/* Counts a tick, and returns whether the process hangs. */
bool silence_tick(struct silence *s, pid_t pid);

#endif
