/* SPDX-License-Identifier: MIT */
#include "base/rfc3339.h"

#include <time.h>

#include "base/clock.h"
#include "base/macro.h"

/* Writes a number with so many digits and the character after it, and returns the place behind
 * them. strftime() would take longer than all the rest of an event. */
static char *write_time_field(char *at, int number, int digits, char after)
{
    for (int i = digits; i-- > 0; number /= 10)
        at[i] = (char)('0' + number % 10);
    at[digits] = after;
    return at + digits + 1;
}

char *rfc3339_write_seconds(char *at, const struct tm *parts, char between, char after)
{
    at = write_time_field(at, parts->tm_year + 1900, 4, '-');
    at = write_time_field(at, parts->tm_mon + 1, 2, '-');
    at = write_time_field(at, parts->tm_mday, 2, between);
    at = write_time_field(at, parts->tm_hour, 2, ':');
    at = write_time_field(at, parts->tm_min, 2, ':');
    return write_time_field(at, parts->tm_sec, 2, after);
}

static const char *write_rfc3339(int64_t ns, int decimals, int64_t unit_ns, char ret[RFC3339_SIZE])
{
    const struct timespec t = timespec_from_ns(MAX(ns, 0));
    struct tm parts;
    gmtime_r(&t.tv_sec, &parts);
    char *at = rfc3339_write_seconds(ret, &parts, 'T', '.');
    *write_time_field(at, (int)(t.tv_nsec / unit_ns), decimals, 'Z') = '\0';
    return ret;
}

const char *rfc3339_format_ms(int64_t ns, char ret[RFC3339_SIZE])
{
    return write_rfc3339(ns, 3, NS_PER_MS, ret);
}

const char *rfc3339_format_ns(int64_t ns, char ret[RFC3339_SIZE])
{
    return write_rfc3339(ns, 9, 1, ret);
}
