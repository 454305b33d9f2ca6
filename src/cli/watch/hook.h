/* SPDX-License-Identifier: MIT */
#ifndef CLI_WATCH_HOOK_H
#define CLI_WATCH_HOOK_H

#include <clusport.h>

#include "cli/cli.h"
#include "cli/requests/deadline.h"
#include "cli/watch/alert.h"
#include "cli/watch/batch.h"
#include "cli/watch/retry.h"

/* A hook is a program of the user's to which `watch` passes each event instead of printing it. */

struct hook {
    const char *command;      /* command for sh; NULL if events are printed */
    bool is_pipe;             /* one process gets all events; otherwise each event starts one */
    DWORD limit_ms;           /* time limit for one event */
    int pid, input, output;   /* process of --pipe and its pipes; pid is 0 if none runs */
    uint64_t answers;         /* lines of that process that no event has taken yet */
    ULONGLONG turn;           /* of the next events; 0 without one */
    struct retry_rules retry; /* for --exec */
    bool has_asked_for_retry; /* the last command of --exec has exited with 75 */
    struct alert alert;
    /* These are for hook_defer_stop(). */
    bool defers_stop, is_finishing;
    int stop_fd;                /* is readable while SIGTERM is pending */
    struct deadline last_start; /* while it is finishing, no event begins after this */
};

/* Passes a batch to the hook and waits for its answer. Only --exec takes one without exactly one
 * event. Returns EXIT_DONE even if the hook fails. The events then count as handled, unless
 * attempts->delay_ms asks for a retry. Any other exit code means that they were not handled and an
 * error was printed. */
int hook_run(struct cli *cli, struct hook *h, const struct hook_batch *b,
             struct hook_attempts *attempts);
void hook_end(struct hook *h); /* ends the process of --pipe */

/* At a shutdown the watch gets SIGTERM after the service has ended, and perhaps before it has read
 * that service's last events. So it defers the signal, and lets it in only at these places. */

void hook_defer_stop(struct hook *h);
void hook_allow_stop(struct hook *h); /* undoes that, if it was done */
/* Works as ClusportGetNotification(), but lets the signal in if the port has no event. */
DWORD hook_await_event(struct hook *h, HCHANGE port, DWORD ms, CLUSPORT_NOTIFICATION **ret);
/* Lets the signal in before an event, unless the service is gone, and the time limit has not passed
 * since the watch found that. */
void hook_consider_stop(struct hook *h, HCLUSTER cluster);

#endif
