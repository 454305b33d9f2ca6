/* SPDX-License-Identifier: MIT */
#ifndef BASE_TIME_PROPERTY_H
#define BASE_TIME_PROPERTY_H

#include <stdint.h>

/* A common property that is a time. */
struct time_property {
    const char *name;
    double unit_ms;
    const char *unit;
    const char *highest; /* meaning of 0xFFFFFFFF, or NULL */
    double shortest;     /* a lower number is probably meant in seconds */
};

const struct time_property *find_time_property(const char *name); /* NULL for others */

#define COMMON_NUMBER_SIZE 64

/* Writes the number of a common property, with its unit if that is a time, such as "180000 ms
 * (3 min)". Returns `ret`. */
const char *common_number_format(const char *name, uint64_t number, char ret[COMMON_NUMBER_SIZE]);

#endif
