/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_EMBEDDED_INTERNAL_H
#define ENGINE_EMBEDDED_INTERNAL_H

#include "agent/prerequisite.h"
#include "engine/embedded/failover.h"
#include "engine/node_recorder.h"
#include "engine/recorder.h"

struct links;
struct destruction;

/* The reason of a transaction, as far as it explains an incident that begins in it. */
enum occasion {
    OCCASION_OTHER,
    OCCASION_REQUEST,
    OCCASION_START,
    OCCASION_RESTORE,
    OCCASION_SHUTDOWN
};

struct embedded {
    struct engine e;
    const struct engine_options *options;
    struct agent_options agents;
    struct agent_runner *runner; /* NULL before the start and after the stop */
    struct failover *failover;
    struct map *timers; /* id → struct failover_timer */
    struct prerequisites prerequisites;
    struct validator *validator;            /* NULL before the start and after the stop */
    struct engine_action *unchecked_starts; /* these wait for the validator */
    struct links *links;
    struct destruction *destructions;
    struct recorder recorder;
    struct node_recorder *node_recorder; /* NULL without options->keeps_record */
    enum occasion occasion;              /* that of the current transaction */
    bool model_is_broken;                /* a transaction ran out of memory */
};

/* Applies a command in a transaction, and returns its error code. */
uint32_t embedded_apply(struct embedded *m, const struct model_command *in);

/* Applies an observation of this node's service in a transaction. Logs it if the model refuses
 * it. */
void embedded_report(void *engine,
                     const struct model_command *in); /* engine is a struct embedded */

/* Implements recorder.ask. */
void embedded_explain_incident(void *engine, const struct incident_question *q);

/* destructions.c: the request is answered when the group is gone. Returns ENGINE_ANSWERS_LATER or
 * ERR_NOT_ENOUGH_MEMORY. */
uint32_t destructions_add(struct embedded *m, uint64_t request, const struct model_command *in);
void destructions_continue(struct embedded *m); /* after each result of an agent */
void destructions_drop(struct embedded *m);     /* without an answer */

/* labels.c: these tell the model which properties need no restart: those that a command sets, or
 * those that have changed before the types were read. They return 0 or -ENOMEM. */
int labels_learn_from_command(const struct embedded *m, const struct resource *r,
                              const struct model_command *set);
int labels_learn_from_model(const struct embedded *m);

/* These follow the node's network links, as the kernel reports them. */
int links_start(struct embedded *m,
                struct links **ret); /* reports the current links; 0 or -errno */
void links_stop(struct links *l);    /* accepts NULL */

#endif
