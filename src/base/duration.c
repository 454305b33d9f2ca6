/* SPDX-License-Identifier: MIT */
#include "base/duration.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/macro.h"

#define ONE_SIZE 46

static int write_duration(int64_t ms, char ret[ONE_SIZE])
{
    const int64_t tenths = (ms + 50) / 100, seconds = (ms + 500) / 1000, minutes = seconds / 60,
                  hours = minutes / 60;
    if (ms > 0 && ms < 100)
        return snprintf(ret, ONE_SIZE, "%" PRId64 " ms", ms);
    if (ms > 0 && tenths < 100)
        return snprintf(ret, ONE_SIZE, "%" PRId64 ".%" PRId64 " s", tenths / 10, tenths % 10);
    if (seconds < 120)
        return snprintf(ret, ONE_SIZE, "%" PRId64 " s", seconds);
    if (minutes < 60)
        return snprintf(ret, ONE_SIZE, "%" PRId64 " min %" PRId64 " s", minutes, seconds % 60);
    if (hours < 48)
        return snprintf(ret, ONE_SIZE, "%" PRId64 " h %" PRId64 " min", hours, minutes % 60);
    return snprintf(ret, ONE_SIZE, "%" PRId64 " d %" PRId64 " h", hours / 24, hours % 24);
}

const char *duration_format(int64_t ms, char ret[DURATION_TEXT_SIZE])
{
    write_duration(ms, ret);
    return ret;
}

const char *duration_format_bounds(int64_t least_ms, int64_t most_ms, char ret[DURATION_TEXT_SIZE])
{
    char *end = ret + write_duration(least_ms, ret);
    if (most_ms - least_ms > MAX(least_ms / 4, 1000))
        write_duration(most_ms, end + sprintf(end, " to "));
    return ret;
}
