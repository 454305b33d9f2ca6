/* SPDX-License-Identifier: MIT */
#include "frozen_clock.h"

#include <time.h>

#include "base/clock.h"
#include "base/macro.h"
#include "support/test.h"
#include "support/wrap.h"

#define PATIENCE_US 30000000u
#define LONG_AGO 1 /* a real time at which a timer is due */

static struct frozen_timer {
    sd_event_source *source; /* NULL if this place is free */
    sd_event_time_handler_t handler;
    void *context;
    uint64_t due_us;
} timers[512];
static size_t used;
static _Atomic uint64_t now_us = 1000000000;
static _Atomic bool is_system_frozen;
static int64_t realtime_ahead_ns, boottime_ahead_ns; /* their distance from now_us */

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

WRAP(int, sd_event_now, sd_event *loop, clockid_t clock, uint64_t *ret)
{
    (void)loop, (void)clock;
    *ret = now_us;
    return 0;
}

WRAP(int, sd_event_source_set_time, sd_event_source *source, uint64_t usec)
{
    struct frozen_timer *t = source ? sd_event_source_get_userdata(source) : NULL;
    if (t)
        t->due_us = usec;
    return __real_sd_event_source_set_time(source, usec <= now_us ? LONG_AGO : UINT64_MAX);
}

WRAP(int, sd_event_source_set_time_relative, sd_event_source *source, uint64_t usec)
{
    return __wrap_sd_event_source_set_time(source, now_us + usec);
}

static int on_frozen_timer(sd_event_source *source, uint64_t usec, void *context)
{
    const struct frozen_timer *t = context;
    (void)usec;
    return t->handler(source, t->due_us, t->context);
}

static void on_frozen_timer_freed(void *context)
{
    ((struct frozen_timer *)context)->source = NULL;
}

WRAP(int, sd_event_add_time, sd_event *loop, sd_event_source **ret, clockid_t clock, uint64_t usec,
     uint64_t accuracy, sd_event_time_handler_t handler, void *context)
{
    struct frozen_timer *t = timers;
    (void)accuracy;
    while (t < timers + used && t->source)
        t++;
    assert_true(t < timers + ARRAY_SIZE(timers));
    used += t == timers + used;
    const int r = __real_sd_event_add_time(loop, ret, clock, UINT64_MAX, 1, on_frozen_timer, t);
    if (r < 0)
        return r;
    *t = (struct frozen_timer){.source = *ret, .handler = handler, .context = context};
    sd_event_source_set_destroy_callback(*ret, on_frozen_timer_freed);
    return __wrap_sd_event_source_set_time(*ret, usec);
}

WRAP(int, sd_event_add_time_relative, sd_event *loop, sd_event_source **ret, clockid_t clock,
     uint64_t usec, uint64_t accuracy, sd_event_time_handler_t handler, void *context)
{
    return __wrap_sd_event_add_time(loop, ret, clock, now_us + usec, accuracy, handler, context);
}

uint64_t frozen_clock_us(void)
{
    return now_us;
}

static bool is_timer_enabled(const struct frozen_timer *t)
{
    return t->source && sd_event_source_get_enabled(t->source, NULL) > 0;
}

bool clock_has_timer(uint64_t ms)
{
    for (struct frozen_timer *t = timers; t < timers + used; t++)
        if (is_timer_enabled(t) && t->due_us == now_us + ms * 1000)
            return true;
    return false;
}

void clock_await_timer(sd_event *loop, uint64_t ms)
{
    while (!clock_has_timer(ms))
        if (sd_event_run(loop, PATIENCE_US) <= 0)
            fail_msg("no timer is set to %llu ms", (unsigned long long)ms);
}

static struct frozen_timer *find_next_timer(uint64_t until_us)
{
    struct frozen_timer *next = NULL;
    for (struct frozen_timer *t = timers; t < timers + used; t++)
        if (is_timer_enabled(t) && t->due_us <= until_us && (!next || t->due_us < next->due_us))
            next = t;
    return next;
}

uint64_t clock_next_timer_ms(void)
{
    const struct frozen_timer *t = find_next_timer(UINT64_MAX);
    return t ? (MAX(t->due_us, now_us) - now_us + 999) / 1000 : UINT64_MAX;
}

/* Calls the handlers itself, because the loop runs timers of the same time in any order. */
void clock_run_ms(uint64_t ms)
{
    const uint64_t until_us = now_us + ms * 1000;
    for (struct frozen_timer *t; (t = find_next_timer(until_us));) {
        int mode;
        now_us = MAX(now_us, t->due_us);
        sd_event_source_get_enabled(t->source, &mode);
        if (mode == SD_EVENT_ONESHOT)
            sd_event_source_set_enabled(t->source, SD_EVENT_OFF);
        assert_true(on_frozen_timer(t->source, 0, t) >= 0);
    }
    now_us = until_us;
}

size_t clock_count_timers(void)
{
    size_t count = 0;
    for (struct frozen_timer *t = timers; t < timers + used; t++)
        count += t->source != NULL;
    return count;
}
