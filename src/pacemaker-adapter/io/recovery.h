/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_IO_RECOVERY_H
#define PACEMAKER_ADAPTER_IO_RECOVERY_H

#include <stdint.h>

/* The two steps of an immediate recovery. Each is one run of crm_resource, with options that
 * Pacemaker documents. */

struct recovery_step;

enum recovery_outcome {
    /* The check found the resource stopped, or recovery_fail() has reported the failure. */
    RECOVERY_DONE,
    RECOVERY_RUNS,    /* the agent says that the resource runs */
    RECOVERY_UNCLEAR, /* the agent or crm_resource ended with another code */
};

/* This callback is called when a step has ended; the step is freed afterwards. `reason` is the
 * agent's exit reason, or explains RECOVERY_UNCLEAR. It may be "". */
typedef void recovery_ended(void *context, enum recovery_outcome outcome, const char *reason);

/* Runs the agent's monitor on this node, outside Pacemaker. Returns NULL if the program cannot be
 * started. */
struct recovery_step *recovery_check(const char *id, const char *node, int64_t interval_ms,
                                     recovery_ended *ended, void *context);
/* Tells Pacemaker that the resource has failed. Returns NULL if the program cannot be started. */
struct recovery_step *recovery_fail(const char *id, const char *node, recovery_ended *ended,
                                    void *context);
/* Cancels a step, so that ended() is not called. Accepts NULL. */
void recovery_cancel(struct recovery_step *step);
/* Returns whether another step may begin. Each reads the whole CIB, and hundreds at once would
 * starve Pacemaker. */
bool recovery_has_capacity(void);

#endif
