/* SPDX-License-Identifier: MIT */
#ifndef CLI_TEXT_TIMES_H
#define CLI_TEXT_TIMES_H

#include <stdint.h>
#include <time.h>

/* Reads a time such as "now", "18:00", "yesterday 18:00", "Dec 24 18:00", "2026-12-24 18:00" or
 * "2h ago". */
bool parse_point_in_time(const char *text, time_t now, time_t *ret);
/* Returns whether a text begins with a date such as 01/02/26, whose order differs between
 * countries. */
bool is_ambiguous_date(const char *text);
/* Returns a malloc'ed error message for an option whose value is not a valid time. */
char *describe_bad_time(const char *option, const char *text);

struct period {
    int64_t since_ns, until_ns; /* since 1970; 0 is no limit */
};
/* Parses the bounds of a period, each of which may be NULL. If the period would be empty, `until`
 * is moved to the end of its day, or failing that to its next occurrence; the period can still be
 * empty. Returns NULL, or the argument that is not a valid time. */
const char *parse_period(const char *since, const char *until, time_t now, struct period *ret);

/* Returns the local time of day, after the date if that is not today. The text is malloc'ed. */
char *local_time_text(time_t at);

/* Reads a time of the library's JSON, such as "2026-12-24T18:00:05.123Z", as milliseconds
 * since 1970. */
bool parse_json_time(const char *text, int64_t *ret_ms);
/* These return a malloc'ed local time. A day of another year is "2025-12-03". */
char *local_day_text(int64_t at_ms);    /* "Dec 3" */
char *local_moment_text(int64_t at_ms); /* "Dec 03 18:00:05", which has a fixed width */
char *local_clock_text(int64_t at_ms);  /* "18:00:05.123" */

#endif
