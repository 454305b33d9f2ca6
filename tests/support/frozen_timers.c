/* SPDX-License-Identifier: MIT */
#include "base/macro.h"
#include "support/frozen_clock.h"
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

WRAP(int, sd_event_now, sd_event *, clockid_t, uint64_t *ret)
{
    *ret = frozen_clock_us();
    return 0;
}

WRAP(int, sd_event_source_set_time, sd_event_source *source, uint64_t usec)
{
    struct frozen_timer *t = source ? sd_event_source_get_userdata(source) : NULL;
    if (t)
        t->due_us = usec;
    return __real_sd_event_source_set_time(source,
                                           usec <= frozen_clock_us() ? LONG_AGO : UINT64_MAX);
}

WRAP(int, sd_event_source_set_time_relative, sd_event_source *source, uint64_t usec)
{
    return __wrap_sd_event_source_set_time(source, frozen_clock_us() + usec);
}

static int on_frozen_timer(sd_event_source *source, uint64_t, void *context)
{
    const struct frozen_timer *t = context;
    return t->handler(source, t->due_us, t->context);
}

static void on_frozen_timer_freed(void *context)
{
    ((struct frozen_timer *)context)->source = NULL;
}

WRAP(int, sd_event_add_time, sd_event *loop, sd_event_source **ret, clockid_t clock, uint64_t usec,
     uint64_t, sd_event_time_handler_t handler, void *context)
{
    struct frozen_timer *t = timers;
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
    return __wrap_sd_event_add_time(loop, ret, clock, frozen_clock_us() + usec, accuracy, handler,
                                    context);
}

static bool is_timer_enabled(const struct frozen_timer *t)
{
    return t->source && sd_event_source_get_enabled(t->source, NULL) > 0;
}

bool clock_has_timer(uint64_t ms)
{
    for (struct frozen_timer *t = timers; t < timers + used; t++)
        if (is_timer_enabled(t) && t->due_us == frozen_clock_us() + ms * 1000)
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
    return t ? (MAX(t->due_us, frozen_clock_us()) - frozen_clock_us() + 999) / 1000 : UINT64_MAX;
}

/* Calls the handlers itself, because the loop runs timers of the same time in any order. */
void clock_run_ms(uint64_t ms)
{
    const uint64_t until_us = frozen_clock_us() + ms * 1000;
    for (struct frozen_timer *t; (t = find_next_timer(until_us));) {
        int mode;
        clock_skip_to_us(MAX(frozen_clock_us(), t->due_us));
        sd_event_source_get_enabled(t->source, &mode);
        if (mode == SD_EVENT_ONESHOT)
            sd_event_source_set_enabled(t->source, SD_EVENT_OFF);
        assert_true(on_frozen_timer(t->source, 0, t) >= 0);
    }
    clock_skip_to_us(until_us);
}

size_t clock_count_timers(void)
{
    size_t count = 0;
    for (struct frozen_timer *t = timers; t < timers + used; t++)
        count += t->source != NULL;
    return count;
}
