/* SPDX-License-Identifier: MIT */
#ifndef LIB_SHORTCUT_H
#define LIB_SHORTCUT_H

#include <stdatomic.h>

#include "base/buffer.h"
#include "change/change.h"
#include "feed/feed.h"
#include "rpc/rpc.h"

/* Programs open an object, ask one question, and close it. This module saves round trips of that:
 *
 * - The handle of a node, group, resource, network or interface begins without a context. Its
 *   questions contain its id, and its close needs no call.
 * - An open brings the answer to the question that the previous handle of the type was asked first.
 * - The resource of the event that a thread has just taken needs no call to be opened, or to tell
 *   its name, id or type.
 *
 * The last two count only while the feed proves that the service would answer the same: feed.h.
 * Everything holds only on the connection on which the handle was opened. Otherwise the functions
 * return SHORTCUT_NONE, and the caller uses MS-CMRP. Their other results are Win32 codes. */

#define SHORTCUT_NONE UINT32_MAX

struct api_object;

/* A request of MS-CMRP with an empty context handle. All zeroes is none. */
struct shortcut_question {
    uint32_t opnum, size;
    uint8_t stub[48];
};

/* This is under the session's lock. */
struct shortcut_session {
    struct shortcut_question guesses[OBJECT_NODE + 1]; /* for the next open of each type */
    struct shortcut_question declined;                 /* the last one that needed a context */
    unsigned unproven_guesses;                         /* the feed was not mapped for these */
    const void *newest[64]; /* open handles that may have no context, the oldest first */
    size_t newest_count;
};

/* This is under the session's lock, once the object has its handle. */
struct shortcut_object {
    uint64_t generation; /* of the connection on which it was opened, or 0 without shortcuts */
    bool was_asked;
    struct shortcut_question guess;
    struct buffer answer; /* to the guess, or empty */
    uint64_t version;     /* of the feed, before the answer */
};

/* Only a program that has opened a resource pays for shortcut_note_event(). */
extern atomic_bool shortcut_wants_events;
/* Notes the event that this thread has taken. It is a record of this feed, as change_decode() has
 * returned it. */
void shortcut_note_event(const struct feed *feed, const struct change *c);
/* Replaces the name of a new object by its id. */
uint32_t shortcut_open(struct api_object *o);
void shortcut_add_handle(struct api_object *o); /* follows when o has its handle */
/* Works like object_call(), for one handle. */
uint32_t shortcut_ask(struct api_object *o, const struct rpc_op *op, void *args,
                      struct rpc_arena *arena);
/* Opens a context although o's object has been deleted, so that calls fail as for a handle that has
 * always had one. On another connection it returns `not_found`. */
uint32_t shortcut_open_deleted(const struct api_object *o, struct rpc_client *client,
                               uint32_t not_found, struct rpc_context *ret);
void shortcut_close(struct api_object *o);

#endif
