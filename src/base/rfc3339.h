/* SPDX-License-Identifier: MIT */
#ifndef BASE_RFC3339_H
#define BASE_RFC3339_H

#include <stdint.h>
#include <time.h>

#define RFC3339_SIZE 32

/* These write nanoseconds since 1970 in UTC, as in "2026-01-31T12:30:05.250Z", with three or nine
 * decimals. They return `ret`. An earlier time becomes that of 1970. */
const char *rfc3339_format_ms(int64_t ns, char ret[RFC3339_SIZE]);
const char *rfc3339_format_ns(int64_t ns, char ret[RFC3339_SIZE]);

/* Writes the 20 characters of "2026-01-31", `between`, "12:30:05" and `after`, without a NUL.
 * Returns their end. */
char *rfc3339_write_seconds(char *at, const struct tm *parts, char between, char after);

#endif
