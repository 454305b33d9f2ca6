/* SPDX-License-Identifier: MIT */
#include "cli/watch/streak.h"

#include <clusport.h>

#include "base/clock.h"
#include "base/macro.h"
#include "cli/text/diagnostics.h"
#include "cli/text/text.h"

void streak_note_failure(struct cli *cli, struct streak *s, const char *ending)
{
    const int64_t now_ms = clock_now_ms(CLOCK_MONOTONIC);
    if (!s->name)
        return;
    if (!s->is_running)
        *s = (struct streak){.name = s->name, .is_running = true, .since_ms = now_ms};
    const DWORD failing_ms = (DWORD)MIN(now_ms - s->since_ms, (int64_t)UINT32_MAX);
    /* The report leaves out the command, which may have a password. */
    _cleanup_free_ char *failure = formatted_text("its hook ends with %s", ending);
    ClusportReportListener(cli->cluster, s->name, failure, failing_ms);
    if (failing_ms >= CLUSPORT_FAILING_MS && !s->is_logged) {
        cli_note(cli, "the hook of '%s' has kept failing for a minute", s->name);
        s->is_logged = true;
    }
}

void streak_end(struct cli *cli, struct streak *s)
{
    if (!s->is_running)
        return;
    ClusportReportListener(cli->cluster, s->name, NULL, 0);
    if (s->is_logged)
        cli_note(cli, "the hook of '%s' has succeeded again", s->name);
    s->is_running = false;
}
