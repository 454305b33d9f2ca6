/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_COUNT_H
#define TESTS_SUPPORT_COUNT_H

#include <glob.h>
#include <stdlib.h>

/* Returns the number of paths that match a pattern. There must be at least one. */
static inline size_t count_paths(const char *pattern)
{
    glob_t found;
    if (glob(pattern, 0, NULL, &found) != 0)
        abort();
    const size_t count = found.gl_pathc;
    globfree(&found);
    return count;
}

static inline size_t count_descriptors(void)
{
    return count_paths("/proc/self/fd/*");
}

#endif
