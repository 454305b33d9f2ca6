/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_INTENT_H
#define PACEMAKER_ADAPTER_PLAN_INTENT_H

#include "pacemaker-adapter/cib/version.h"
#include "pacemaker-adapter/plan/plan.h"

/* An intent describes the step that a request is about to take: one write, or one run of a program.
 * The service stores it before the step begins, and the adapter of the next leader continues from
 * it. README.md explains why that is safe. Nodes of different releases read each other's intents,
 * so a field keeps its meaning. */

/* How far a request has come. */
struct request_progress {
    int64_t begun;    /* seconds since 1970 */
    unsigned stage;   /* the stage with which the current plan began */
    bool has_changed; /* a part of the request is done */
};

enum intent_outcome {
    INTENT_DONE,
    INTENT_NOT_DONE, /* the step may be taken now */
    INTENT_UNKNOWN,  /* the request must not continue */
};

/* Returns the intent for the plan's next step: its first program if it has one, else the update of
 * its edit, else the removal. */
json_t *intent_describe(const struct plan *p, const struct request_progress *progress);
/* Returns the version of the configuration on which the step depends. */
struct cib_version intent_version(const json_t *intent);
/* Returns whether the request began too long ago to take its first step now. */
bool intent_is_late(const json_t *intent);
/* Finds out from the CIB what has become of the step. */
enum intent_outcome intent_judge(const json_t *intent, const struct cluster_snapshot *snapshot);
struct request_progress intent_progress(const json_t *intent);
/* Fills an empty plan with the work that remains: the work after the step if `is_done` is set,
 * otherwise the work from the step on. The plan's update and programs are not restored. */
void intent_restore_plan(const json_t *intent, bool is_done, struct plan *p);

#endif
