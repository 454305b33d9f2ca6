/* SPDX-License-Identifier: MIT */
#include "support/frozen_clock.h"

#include "base/clock.h"
#include "support/wrap.h"

static _Atomic uint64_t now_us = 1000000000;
static _Atomic bool is_system_frozen;
static int64_t realtime_ahead_ns, boottime_ahead_ns; /* their distance from now_us */

uint64_t frozen_clock_us(void)
{
    return now_us;
}

void clock_skip_to_us(uint64_t us)
{
    now_us = us;
}

WRAP(int, clock_gettime, clockid_t clock, struct timespec *ret)
{
    if (!is_system_frozen)
        return __real_clock_gettime(clock, ret);
    const int64_t ahead_ns = clock == CLOCK_REALTIME   ? realtime_ahead_ns
                             : clock == CLOCK_BOOTTIME ? boottime_ahead_ns
                                                       : 0;
    *ret = timespec_from_ns((int64_t)now_us * NS_PER_US + ahead_ns);
    return 0;
}

void clock_freeze_system(int64_t realtime_ns, int64_t boottime_ns)
{
    realtime_ahead_ns = realtime_ns - (int64_t)now_us * NS_PER_US;
    boottime_ahead_ns = boottime_ns - (int64_t)now_us * NS_PER_US;
    is_system_frozen = true;
}

void clock_thaw_system(void)
{
    is_system_frozen = false;
}
