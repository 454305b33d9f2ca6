/* SPDX-License-Identifier: MIT */
#ifndef CLI_WATCH_RETRY_H
#define CLI_WATCH_RETRY_H

#include "cli/cli.h"
#include "cli/requests/deadline.h"
#include "cli/watch/batch.h"
#include "cli/watch/streak.h"

/* These functions decide whether a failed command of --exec gets its events again, and when. */

struct retry_rules {
    DWORD asked_ms;     /* time from the first attempt for exit code 75; may be INFINITE */
    DWORD failed_ms;    /* time from the event, or from began_ms, for other failures */
    bool heeds_failure; /* otherwise those are only reported */
    /* This is when the watch could deliver its first event, or when a retry last succeeded, by
     * CLOCK_MONOTONIC. */
    int64_t began_ms;
    bool has_advised; /* a message has advised "exit 0" */
    struct streak streak;
};

/* The attempts to deliver one event. It is zeroed before the first. */
struct hook_attempts {
    ULONGLONG revision; /* revision of the event, or 0 if these attempts may be for several */
    unsigned count;
    uint64_t event_count; /* size of the batch at the first attempt */
    bool is_backlog;      /* the event is older than the watch */
    struct deadline asked_end, failed_end;
    /* The last attempt has set these. */
    bool has_failed;
    bool was_late;  /* it has exceeded its time limit */
    bool has_limit; /* the event will be given up if the hook keeps ending this way */
    DWORD delay_ms; /* time until the next attempt; 0 if none follows */
};

struct hook_ending {
    int status;   /* as from waitpid() */
    bool is_late; /* the hook has exceeded its time limit */
};

/* Counts an attempt that is about to begin. */
void retry_count_attempt(const struct retry_rules *r, const struct hook_batch *b,
                         struct hook_attempts *attempts);
/* Reports a failure, and sets the delay before the next attempt if one follows. */
void retry_judge_attempt(struct cli *cli, struct retry_rules *r, const char *command,
                         const struct hook_batch *b, struct hook_ending ending,
                         struct hook_attempts *attempts);

#endif
