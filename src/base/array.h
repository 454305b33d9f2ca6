/* SPDX-License-Identifier: MIT */
#ifndef BASE_ARRAY_H
#define BASE_ARRAY_H

#include <stdlib.h>

#include "base/macro.h"

/* Makes space for `needed` items in a malloc'ed array, which may move, and updates its capacity.
 * Yields false if out of memory, and then changes nothing. */
#define ARRAY_RESERVE(items, capacity, needed)                                                     \
    ({                                                                                             \
        const size_t needed_ = (needed), larger_ = MAX(needed_, MAX(2 * (capacity), (size_t)4));   \
        typeof(items) moved_ =                                                                     \
            needed_ > (capacity) ? reallocarray(items, larger_, sizeof(typeof(*(items)))) : NULL;  \
        if (moved_) {                                                                              \
            (items) = moved_;                                                                      \
            (capacity) = larger_;                                                                  \
        }                                                                                          \
        needed_ <= (capacity);                                                                     \
    })

#endif
