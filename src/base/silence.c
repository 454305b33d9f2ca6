/* SPDX-License-Identifier: MIT */
#include "base/silence.h"

#include "base/proc.h"

bool silence_tick(struct silence *s, pid_t pid)
{
    struct proc_stat stat = {0};
    /* A healthy process never gets beyond the first tick, so that one reads nothing. */
    const bool may_work =
        s->ticks > 0 && (!proc_read_stat(pid, &stat) || proc_has_active_thread(pid) ||
                         (s->ticks > 1 && stat.cpu_ticks != s->cpu_ticks));
    s->cpu_ticks = stat.cpu_ticks;
    s->ticks++;
    s->idle_ticks = may_work ? 0 : s->idle_ticks + 1;
    return s->idle_ticks > SILENCE_IDLE_TICKS || s->ticks > SILENCE_BUSY_TICKS;
}
