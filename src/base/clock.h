/* SPDX-License-Identifier: MIT */
#ifndef BASE_CLOCK_H
#define BASE_CLOCK_H

#include <stdint.h>
#include <time.h>

/* Reads the system's clocks. Timeouts use CLOCK_MONOTONIC, periods that include a suspension use
 * CLOCK_BOOTTIME, and timestamps use CLOCK_REALTIME. The functions are inline because each
 * notification reads a clock. */

#define NS_PER_US INT64_C(1000)
#define NS_PER_MS INT64_C(1000000)
#define NS_PER_S INT64_C(1000000000)

/* The time must not be negative. */
static inline struct timespec timespec_from_ns(int64_t ns)
{
    return (struct timespec){.tv_sec = (time_t)(ns / NS_PER_S), .tv_nsec = (long)(ns % NS_PER_S)};
}

static inline int64_t timespec_to_ns(const struct timespec *t)
{
    return t->tv_sec * NS_PER_S + t->tv_nsec;
}

static inline int64_t clock_now_ns(clockid_t clock)
{
    struct timespec now;
    clock_gettime(clock, &now);
    return timespec_to_ns(&now);
}

static inline int64_t clock_now_ms(clockid_t clock)
{
    return clock_now_ns(clock) / NS_PER_MS;
}

/* Returns the time of CLOCK_MONOTONIC after this many nanoseconds. */
static inline struct timespec clock_deadline(int64_t ns)
{
    return timespec_from_ns(clock_now_ns(CLOCK_MONOTONIC) + ns);
}

/* Returns the time of CLOCK_REALTIME at which the machine started. */
static inline int64_t clock_boot_time_ns(void)
{
    const int64_t now_ns = clock_now_ns(CLOCK_REALTIME);
    return now_ns - clock_now_ns(CLOCK_BOOTTIME);
}

#endif
