/* SPDX-License-Identifier: MIT */
#ifndef CHANGE_EFFECTS_H
#define CHANGE_EFFECTS_H

#include <jansson.h>

#include "base/buffer.h"

/* The list of what a request would do. An engine makes it, the guards judge it, and clients get it
 * as the JSON of ClusportPreviewRequest(). It has names and no pointers into the model, so it stays
 * valid while the cluster changes. A text is NULL where it does not apply. */

enum effect_action {
    ACTION_START,
    ACTION_STOP,
    ACTION_MOVE,
    ACTION_RESTART,
    ACTION_PROMOTE,
    ACTION_DEMOTE,
};

struct old_replica {
    const char *resource;
    const char *old_data;     /* why it may lack writes; NULL if there is no such replica */
    const char *lagging_node; /* its node, if it can catch up there */
    const char *spare_node;   /* its node, if only the request would start it */
    bool lacks_peer;          /* a missing DRBD peer hides whether it has caught up */
};

struct effect {
    enum effect_action action;
    const char *resource, *group;
    const char *from, *to; /* nodes */
    bool is_unasked;       /* it is a loss or an interruption for which the request has not asked */
    bool happens_anyway;   /* it is under way without the request, so clients do not get it */
    const char *disk;      /* the resource is not stopped, but loses this disk of another group */
    const char *unit;      /* only this unit stops, which runs without the cluster */
    const char *unchecked; /* why the lag of the promoted replica is unknown */
    const char *awaited_disk;     /* its restart would wait for this disk; clients do not get it */
    const char *last_primary;     /* the node of the primary that the started replica has missed */
    struct old_replica replica;   /* the resource itself, if it has old data */
    struct old_replica successor; /* a replica with old data that could follow the demoted one */
};

/* All zeroes is an empty list. */
struct effects {
    struct effect *items;
    size_t count, capacity;
    json_t *cleanups; /* the failures that the request clears, as in the JSON; may be NULL */
    json_t *awaited;  /* the replica whose catching up would let the request pass; may be NULL */
    char *warning;
    bool is_unchanged; /* the objects already have all that the request sets */
    /* If not 0, the request demotes a primary or starts a replica while another one lags. The list
     * then holds only for the configuration with this token. */
    int64_t configuration;
};

/* These functions return 0 or -ENOMEM. The caller calls effects_fini() in both cases. */
int effects_add(struct effects *all, struct effect e);             /* copies the texts */
int effects_add_warning(struct effects *all, const char *warning); /* accepts NULL */
int effects_copy(const struct effects *all, struct effects *ret);
/* Reads the JSON of a preview. It leaves out the actions that it does not know. */
int effects_from_json(const json_t *preview, struct effects *ret);
/* Appends that JSON, with the field "refusal" unless `code` is 0. */
int effects_to_json(const struct effects *all, uint32_t code, const char *refusal,
                    struct buffer *out);
void effects_fini(struct effects *all);

/* Returns the replica with old data that the effect promotes, starts or lets follow, or NULL. */
const struct old_replica *effect_find_old_replica(const struct effect *e);
/* Returns what a safe request must not do, as a malloc'ed "stop 'app' of group 'web', demote 'db'
 * of group 'pair'". Returns "" if there is nothing, and NULL if out of memory. */
char *effects_describe_side_effects(const struct effects *all, bool minds_old_data);

#endif
