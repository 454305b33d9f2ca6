/* SPDX-License-Identifier: MIT */
#ifndef REMOTE_LOG_LIMIT_H
#define REMOTE_LOG_LIMIT_H

#include <time.h>

#include "base/log.h"

/* Unauthenticated clients cause most warnings of this program, and must not fill the disk or hide
 * other warnings. So each place in the code logs only some lines per minute. */
struct log_limit {
    time_t begun_s;
    unsigned count;
};

/* Counts a line, and returns whether to write it. `format` begins with the name of the event. */
bool log_limit_allows(struct log_limit *limit, const char *format);

#define log_limited(format, ...)                                                                   \
    do {                                                                                           \
        static struct log_limit limit_;                                                            \
        if (log_limit_allows(&limit_, format))                                                     \
            log_warning(format, __VA_ARGS__);                                                      \
    } while (0)

#endif
