/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_IO_SCHEDULER_H
#define PACEMAKER_ADAPTER_IO_SCHEDULER_H

#include <time.h>

#include "pacemaker-adapter/cib/state.h"
#include "pacemaker-adapter/scheduler/transition.h"

/* Runs Pacemaker's scheduler, through crm_simulate, on a copy of the CIB. The copy has passwords,
 * so it exists only in memory. */

/* With all fields zero, the scheduler returns the actions, and uses the current time. */
struct scheduler_options {
    time_t time;       /* time that the scheduler uses as the current time */
    unsigned limit_ms; /* after this time the result is unknown */
    bool explains;     /* return only the decisions, instead of the actions and `after` */
    bool is_sanitized; /* the CIB is from a report, which may hide private parameters */
};

/* A field is NULL if it is unknown. Both are freed after the callback, which may keep one by
 * setting its field to NULL. */
struct scheduler_result {
    struct transition *transition;
    xmlDoc *after;   /* the CIB when each action has succeeded */
    bool is_idle;    /* the answer to scheduler_ask_controller() */
    bool was_killed; /* the scheduler has run out of time or memory */
};

struct scheduler_job;
typedef void scheduler_done(struct scheduler_result *result, void *context);

/* Starts the scheduler, and calls done() later from the main loop. Returns NULL if it cannot start.
 * The job is valid until that call begins. Without `limit_ms`, the limit is 30 seconds. */
struct scheduler_job *scheduler_run(const xmlDoc *cib, struct scheduler_options options,
                                    scheduler_done *done, void *context);
/* Asks whether the DC's controller is idle, and calls done() as scheduler_run() does. The
 * controller can be idle although the scheduler would plan actions: after a stuck transition, it
 * runs the scheduler again only at the next change or recheck. It also reports itself as idle
 * during transition-delay, so this returns NULL without asking if that delay, `reaction_ms`, is
 * set. */
struct scheduler_job *scheduler_ask_controller(const struct cluster_state *s, const xmlNode *cib,
                                               int64_t reaction_ms, scheduler_done *done,
                                               void *context);
/* Ends a job without its callback. Accepts NULL. */
void scheduler_cancel(struct scheduler_job *job);

/* Returns whether quorum is missing or a node is joining, as all do after an election. The
 * scheduler plans nothing for such a node. */
bool scheduler_awaits_nodes(const struct cluster_state *s);
/* Returns whether an empty transition would prove nothing: the scheduler awaits nodes, or an
 * operation is pending, which it does not plan again. */
bool scheduler_is_unsettled(const struct cluster_state *s);

/* Returns the actions of the next transition, or NULL if they are unknown. It blocks, so it is not
 * for the main loop. The caller limits its time. */
struct transition *scheduler_run_blocking(const xmlDoc *cib);
/* Works like scheduler_run_blocking(), with options. */
struct transition *scheduler_run_blocking_with(const xmlDoc *cib, struct scheduler_options options);

#endif
