/* SPDX-License-Identifier: MIT */
#ifndef CLI_APPLY_STEPS_H
#define CLI_APPLY_STEPS_H

#include "cli/apply/plan.h"

/* A plan ends as a list of steps. actions.c derives from it what is printed, and carry_out.c takes
 * it, so the plan cannot promise what no step causes. Steps of one kind that follow each other are
 * taken together, which is one request or one wait for the kinds that say so. */

enum step_kind {
    STEP_RENAME,
    STEP_CREATE,       /* with properties, owners and dependencies; together */
    STEP_SET,          /* the properties and owners that restart nothing */
    STEP_REMOVE_ORDER, /* the group no longer starts after `earlier` */
    STEP_ADD_ORDER,
    STEP_LINK_READY, /* sets only the dependencies whose providers are online by now */
    STEP_LINK,
    STEP_RECONFIGURE, /* sets the private properties, and restarts or retries; together */
    STEP_START,
    STEP_STOP,
    STEP_AWAIT_ONLINE, /* together */
    STEP_AWAIT_OFFLINE,
    STEP_AWAIT_UPTIME, /* together */
    STEP_CONFIRM,      /* checks that the groups lack only what the later steps do; no object */
    STEP_DELETE,
};

struct step {
    enum step_kind kind;
    struct plan_object *o;
    struct plan_object *earlier; /* of an order */
    /* If this wait fails, the run ends. After another wait fails, it goes on without that group. */
    bool is_vital;
    bool is_pruning; /* it is left out once the change of any group has failed */
};

void plan_make_steps(struct plan *p);
/* Returns the index after the steps that are taken together with the one at `first`. */
size_t plan_run_end(const struct plan *p, size_t first);

#endif
