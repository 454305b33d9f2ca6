/* SPDX-License-Identifier: MIT */
#include <dlfcn.h>
#include <errno.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

/* Preloaded into a program, this moves its time of day by the seconds that the symbolic link
 * $TEST_CLOCK has as its target. $TEST_MONOTONIC_CLOCK does the same for CLOCK_MONOTONIC. */

__attribute__((visibility("default"))) int clock_gettime(clockid_t clock, struct timespec *ret)
{
    static int (*next)(clockid_t, struct timespec *);
    if (!__atomic_load_n(&next, __ATOMIC_RELAXED))
        __atomic_store_n(&next, (typeof(next))dlsym(RTLD_NEXT, "clock_gettime"), __ATOMIC_RELAXED);
    const int result = __atomic_load_n(&next, __ATOMIC_RELAXED)(clock, ret), saved_errno = errno;
    const char *link = result != 0                ? NULL
                       : clock == CLOCK_REALTIME  ? getenv("TEST_CLOCK")
                       : clock == CLOCK_MONOTONIC ? getenv("TEST_MONOTONIC_CLOCK")
                                                  : NULL;
    char seconds[32] = "";
    if (link && readlink(link, seconds, sizeof(seconds) - 1) > 0)
        ret->tv_sec += strtol(seconds, NULL, 10);
    errno = saved_errno;
    return result;
}
