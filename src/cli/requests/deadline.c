/* SPDX-License-Identifier: MIT */
#include "cli/requests/deadline.h"

#include <time.h>

#include "base/clock.h"

struct deadline deadline_after(DWORD ms)
{
    return (struct deadline){.none = ms == INFINITE,
                             .at_ms = (uint64_t)clock_now_ms(CLOCK_MONOTONIC) + ms};
}

DWORD deadline_left(const struct deadline *d)
{
    uint64_t now = (uint64_t)clock_now_ms(CLOCK_MONOTONIC);
    return d->none ? INFINITE : now >= d->at_ms ? 0 : (DWORD)(d->at_ms - now);
}
