/* SPDX-License-Identifier: MIT */
#include "base/rfc3339.h"

#include <stdio.h>
#include <time.h>

#include "base/clock.h"
#include "base/macro.h"

static const char *write_rfc3339(int64_t ns, int decimals, int64_t unit_ns, char ret[RFC3339_SIZE])
{
    const struct timespec t = timespec_from_ns(MAX(ns, 0));
    struct tm parts;
    const size_t length =
        strftime(ret, RFC3339_SIZE, "%Y-%m-%dT%H:%M:%S", gmtime_r(&t.tv_sec, &parts));
    snprintf(ret + length, RFC3339_SIZE - length, ".%0*dZ", decimals, (int)(t.tv_nsec / unit_ns));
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
