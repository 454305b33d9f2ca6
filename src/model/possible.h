/* SPDX-License-Identifier: MIT */
#ifndef MODEL_POSSIBLE_H
#define MODEL_POSSIBLE_H

#include "model/starts.h"

/* This lists what the commands of a request may do, judging by the model alone. It covers what
 * Pacemaker's scheduler cannot foresee, and stands in when it gives no answer. The guards read it
 * in place of the commands. It points into the model and into the commands. */

/* A resource gets one of three things. */
struct resource_edit {
    const struct resource *resource;
    const void *data; /* a list of private properties */
    size_t size;
    const struct node *owner;  /* another possible owner */
    const struct group *group; /* another group */
};

/* The lists have resources. */
struct possible_effects {
    enum command_reach reach;
    struct pointer_list starts;      /* they are brought online, or get another attempt */
    struct pointer_list retried;     /* the request names them, and their failures are forgotten */
    struct pointer_list interrupted; /* a restart, a move or another start may start these disks */
    struct pointer_list reloaded;    /* new parameters may restart these disks */
    struct resource_edit *edits;
    size_t edit_count;
    bool brings_online;  /* the request is an online */
    bool restarts;       /* it is a restart or a reconfiguration */
    bool probes_group;   /* it is a start, which first clears the failures on all nodes */
    bool cleans_up;      /* it clears failures, node by node */
    bool drains;         /* it is a drain */
    bool lifts_hold;     /* command_lifts_hold() */
    bool disturbs_disks; /* it adjusts something that runs or should run, beside a wanted disk */
};

enum command_reach command_find_reach(const struct model_command *in);
/* Returns 0 or -ENOMEM; the caller calls possible_effects_fini() in both cases. */
int possible_effects_list(const struct model *m, const struct model_command *commands, size_t count,
                          struct possible_effects *ret);
void possible_effects_fini(struct possible_effects *p);

#endif
