/* SPDX-License-Identifier: MIT */
#ifndef BASE_DURATION_H
#define BASE_DURATION_H

#include <stdint.h>

#define DURATION_TEXT_SIZE 96

/* Writes "40 ms", "2.1 s", "41 s", "5 min 3 s", "3 h 5 min" or "2 d 4 h", and returns `ret`. */
const char *duration_format(int64_t ms, char ret[DURATION_TEXT_SIZE]);
/* Writes "1.2 s to 26 s" if the bounds differ by more than a second and a quarter of the lower one,
 * otherwise only that. */
const char *duration_format_bounds(int64_t least_ms, int64_t most_ms, char ret[DURATION_TEXT_SIZE]);

#endif
