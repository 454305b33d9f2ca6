/* SPDX-License-Identifier: MIT */
#ifndef CLI_TIMES_H
#define CLI_TIMES_H

#include <stdbool.h>
#include <time.h>

/* Reads a time such as "18:00", "yesterday 18:00", "2026-12-24 18:00" or "2h ago". */
bool parse_point_in_time(const char *text, time_t now, time_t *ret);
/* Returns the local time of day, after the date if that is not today. The text is malloc'ed. */
char *local_time_text(time_t at);
/* Returns a malloc'ed copy in which each time of the service, such as "2026-12-24 18:00:00 UTC", is a local time. */
char *with_local_times(const char *text);

#endif
