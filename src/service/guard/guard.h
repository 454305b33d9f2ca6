/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_GUARD_GUARD_H
#define SERVICE_GUARD_GUARD_H

#include "change/effects.h"
#include "model/possible.h"
#include "service/ops/survey.h"

/* A guard keeps a request from doing harm. It is a function of what is known about the request: it
 * gets no command, does no I/O and changes nothing. judge.c gathers the facts, and calls all guards
 * for each request and each preview. It may call them several times. */

/* One answer of the engine. Both fields are 0 until it has answered. */
struct guard_prediction {
    const struct effects *effects;
    uint32_t error;
};

struct guard_case {
    const struct model *model;
    const struct possible_effects *possible;
    struct guard_prediction whole;
    /* This list is empty if no replica lags, and then costs no run of the scheduler. It may be
     * incomplete while Pacemaker probes. */
    struct guard_prediction of_replicas;
    struct survey *survey;           /* the nodes' answers about disks; NULL if none was asked */
    const struct pipeline *pipeline; /* for what this node knows of probes and of its peers */
    bool is_on_single_machine;
    bool is_safe;
    bool accepts_loss;
    bool ignores_status; /* request.ignores_resource_status */
};

/* The texts are malloc'ed, or NULL. */
struct verdict {
    char *refusal; /* says why, and what to do */
    char *warning;
    struct buffer rivals;  /* "[ID]" of each resource that the leader must still find offline */
    int64_t configuration; /* if not 0, the verdict holds only for this effects.configuration */
};

/* A guard returns one of these to be called again when the engine has given that answer. */
#define GUARD_NEEDS_WHOLE (UINT32_MAX - 1)
#define GUARD_NEEDS_REPLICAS (UINT32_MAX - 2)

/* Returns ERROR_SUCCESS, the Win32 code of a refusal, or GUARD_NEEDS_*. */
typedef uint32_t guard_function(const struct guard_case *c, struct verdict *v);

/* Calls the guards until one returns anything but ERROR_SUCCESS, and returns that. */
uint32_t guards_judge(const struct guard_case *c, struct verdict *v);

/* These return `code` and ERROR_SUCCESS, or ERROR_NOT_ENOUGH_MEMORY. */
uint32_t verdict_refuse(struct verdict *v, uint32_t code, const char *format, ...) _printf_(3, 4);
uint32_t verdict_warn(struct verdict *v, const char *format, ...) _printf_(2, 3);
void verdict_fini(struct verdict *v);

/* Returns whether the engine's error says nothing about the request. Any other error is the one
 * with which the leader will refuse it. */
static inline bool is_unpredictable(uint32_t error)
{
    return error == ERR_CAN_NOT_COMPLETE || error == ERR_CLUSTER_NODE_NOT_READY;
}

/* Returns whether the request can start anything. Other requests pass all guards but that of
 * CLUSPORT_SAFE. */
static inline bool guard_case_may_start(const struct guard_case *c)
{
    return c->possible->reach != REACH_INERT && c->possible->reach != REACH_STOPS;
}

#define EFFECT_FOREACH(e, all)                                                                     \
    for (const struct effect *e = (all)->items; e && e < (all)->items + (all)->count; e++)

#endif
