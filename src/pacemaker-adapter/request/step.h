/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_REQUEST_STEP_H
#define PACEMAKER_ADAPTER_REQUEST_STEP_H

#include "pacemaker-adapter/cib/version.h"
#include "pacemaker-adapter/io/cib_connection.h"
#include "pacemaker-adapter/plan/plan.h"

/* Takes the next step of a plan. The step is the first of these that the plan still has: a program
 * to run, an update to write, or elements to remove from the CIB. */

enum step_outcome {
    STEP_DONE,     /* the step has succeeded, and was removed from the plan */
    STEP_OUTDATED, /* the configuration has another version, so Pacemaker has ignored the write */
    STEP_FAILED,   /* the plan has the error */
    STEP_LOST,     /* Pacemaker has not answered, and the write may have happened */
};

/* `warnings` has the warnings of pcs about what it could not reach or clean up in an eviction, or
 * is NULL. */
typedef void step_done(enum step_outcome outcome, const char *warnings, void *context);

/* A write happens only if the configuration still has this version. done() is always called,
 * perhaps at once, and the snapshot is current then. The plan must stay as it is until then. */
void step_take(struct cib_connection *connection, struct plan *p, struct cib_version version,
               step_done *done, void *context);

#endif
