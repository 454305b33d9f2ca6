/* SPDX-License-Identifier: MIT */
#ifndef BASE_EDIT_DISTANCE_H
#define BASE_EDIT_DISTANCE_H

#include <stddef.h>

#define LONGEST_SLIPS 40 /* longer words resemble no other */

/* Returns how many letters have to be added, removed, replaced, or swapped with the next one, to
 * make one word of the other, ignoring case. */
size_t edit_distance(const char *a, const char *b);

#endif
