/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_BATCH_H
#define SERVICE_BATCH_H

#include "journal/journal.h"
#include "model/model.h"
#include "service/pipeline.h"

/* The changes that one commit makes durable, and the actions and replies that follow it. All zeroes
 * is an empty batch. */
struct batch {
    struct journal_batch rows; /* the changes; batch_encode() adds the objects */
    struct batch_object {
        enum object_type type;
        char *key;
    } *objects; /* objects that were changed or deleted */
    size_t object_count, object_capacity;
    struct engine_action *actions, *last_action; /* the engine's actions after the commit */
    struct pipeline_wait *waits, *last_wait;
    bool seeks_room; /* the journal looks for room first */
    bool is_test;    /* the batch only tests whether the disk works again */
};

/* Copies the changes, notes their objects, and takes the actions. Returns 0, or -ENOMEM, after
 * which the batch is unusable. */
int batch_add(struct batch *b, const struct model_output *out, struct engine_action *actions);
int batch_put_object(struct batch *b, const struct object *o);
/* Encodes the current state of the noted objects as rows. So an object that changed often is
 * encoded once. Returns 0 or -ENOMEM. */
int batch_encode(struct batch *b, const struct model *m);
void batch_wait(struct batch *b, struct pipeline_wait *w);
/* Returns whether the batch has no change, no action and no wait. */
bool batch_is_empty(const struct batch *b);
bool batch_needs_commit(const struct batch *b);
/* Removes all waits, and calls their done(). */
void batch_answer(struct batch *b, uint32_t error);
void batch_fini(struct batch *b); /* leaves an empty batch */

#endif
