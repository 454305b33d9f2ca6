/* SPDX-License-Identifier: MIT */
#ifndef CLI_WATCH_STREAK_H
#define CLI_WATCH_STREAK_H

#include <stdint.h>

#include "cli/cli.h"

/* A streak is the time for which the calls of a hook have kept failing. The service makes a long
 * one a warning in `status`. */
struct streak {
    char *name; /* the watch's reader or position file; NULL if it has neither */
    bool is_running, is_logged;
    int64_t since_ms; /* CLOCK_MONOTONIC */
};

/* `ending` says how the call has ended, such as "exit code 7". */
void streak_note_failure(struct cli *cli, struct streak *s, const char *ending);
void streak_end(struct cli *cli, struct streak *s); /* does nothing unless it is running */

#endif
