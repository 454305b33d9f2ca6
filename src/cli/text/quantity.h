/* SPDX-License-Identifier: MIT */
#ifndef CLI_TEXT_QUANTITY_H
#define CLI_TEXT_QUANTITY_H

#include <stdint.h>

#include <clusapi.h>

/* Reads a decimal number, also with leading zeros, or a hexadecimal one after "0x". */
bool parse_unsigned(const char *text, uint64_t *ret);
/* Reads "500ms", "30s", "5 min", "0,5h", or seconds. Returns NULL, or a malloc'ed error message. */
char *read_duration(const char *text, DWORD *ret_ms);
/* Reads a duration as read_duration() does, but without its limit. */
bool parse_long_duration(const char *text, double *ret_ms);
/* Returns a malloc'ed "40 ms", "2.1 s", "41 s", "5 min 3 s", "3 h 5 min" or "2 d 4 h". */
char *duration_text(int64_t ms);
/* Reads a value of a common property that is not a plain number: "5m" for a time, "22:00" for an
 * hour of the day. Returns NULL, or a malloc'ed error message. */
char *read_common_time(const char *name, const char *text, uint64_t *ret);
/* Returns a malloc'ed warning if the number, which counts milliseconds, was probably meant in
 * seconds; otherwise NULL. */
char *short_time_warning(const char *name, const char *text);
/* Returns the number with its unit if the property is a time, such as "180000 ms (3 min)".
 * malloc'ed. */
char *common_number_text(const char *name, uint64_t number);

#endif
