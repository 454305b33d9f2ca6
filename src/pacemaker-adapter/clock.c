/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/adapter.h"

static int64_t standing_ms; /* 0 while the clocks run */

int64_t adapter_now_ms(void)
{
    return standing_ms ? standing_ms : g_get_monotonic_time() / 1000;
}

/* time() can be some milliseconds late. */
int64_t adapter_wall_seconds(void)
{
    return standing_ms ? standing_ms / 1000 : g_get_real_time() / G_USEC_PER_SEC;
}

void adapter_set_clock(int64_t now_ms)
{
    standing_ms = now_ms;
}
