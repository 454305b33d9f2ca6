/* SPDX-License-Identifier: MIT */
#include "base/silence.h"

#include "base/proc.h"

bool silence_tick(struct silence *s, pid_t pid)
{
    struct proc_stat stat = {0};
    const bool is_known = proc_read_stat(pid, &stat);
    const bool may_work =
        !is_known ||
        (s->ticks > 0 && (stat.cpu_ticks != s->cpu_ticks || proc_has_active_thread(pid)));
    s->cpu_ticks = stat.cpu_ticks;
    s->ticks++;
    s->idle_ticks = may_work ? 0 : s->idle_ticks + 1;
    return s->idle_ticks > SILENCE_IDLE_TICKS || s->ticks > SILENCE_BUSY_TICKS;
}
