/* SPDX-License-Identifier: MIT */
#include "remote/log_limit.h"

#include <string.h>

#include "base/clock.h"

#define PERIOD_S 60
#define LINES_PER_PERIOD 30

bool log_limit_allows(struct log_limit *limit, const char *format)
{
    const time_t now_s = (time_t)(clock_now_ns(CLOCK_MONOTONIC) / NS_PER_S);

    if (limit->count == 0 || now_s - limit->begun_s >= PERIOD_S)
        *limit = (struct log_limit){.begun_s = now_s};
    if (limit->count == LINES_PER_PERIOD)
        log_warning("log_limited event=%.*s seconds=%d", (int)strcspn(format, " "), format,
                    (int)(limit->begun_s + PERIOD_S - now_s));
    if (limit->count <= LINES_PER_PERIOD)
        limit->count++;
    return limit->count <= LINES_PER_PERIOD;
}
