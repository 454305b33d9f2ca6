/* SPDX-License-Identifier: MIT */
#include "base/fd_limit.h"

#include <stddef.h>
#include <sys/resource.h>

static struct rlimit original;
static bool is_raised;

void fd_limit_raise(void)
{
    if (is_raised || getrlimit(RLIMIT_NOFILE, &original) < 0)
        return;
    is_raised = setrlimit(RLIMIT_NOFILE, &(struct rlimit){.rlim_cur = original.rlim_max,
                                                          .rlim_max = original.rlim_max}) == 0;
}

void fd_limit_restore(pid_t child)
{
    if (is_raised)
        prlimit(child, RLIMIT_NOFILE, &original, NULL);
}
