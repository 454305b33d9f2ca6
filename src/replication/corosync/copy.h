/* SPDX-License-Identifier: MIT */
#ifndef REPLICATION_COROSYNC_COPY_H
#define REPLICATION_COROSYNC_COPY_H

#include "base/worker.h"
#include "replication/corosync/channel.h"

/* Sends nodes the entries that their journals lack. This is the primary's side of catching up: one
 * node after the other, a part at a time. A thread of its own reads the journal, beside the
 * writer. */

struct copy;

/* damaged() is called if the journal cannot be copied because it is damaged. */
int copy_create(sd_event *loop, const char *journal_path, struct channel *channel,
                uint32_t message_type, void (*damaged)(void *context), void *context,
                struct copy **ret);
void copy_destroy(struct copy *c); /* accepts NULL */

/* Queues a copy for a node that has everything up to entry `after`, whose last change was
 * `revision`. If the node asks again, its copy starts over with the new number. */
void copy_ask(struct copy *c, uint32_t node, uint32_t number, uint64_t after, uint64_t revision);
void copy_taken(struct copy *c, uint32_t node); /* the node has stored a part */
void copy_step(struct copy *c);                 /* the channel is drained */
void copy_stop(struct copy *c);                 /* the members have changed */

/* Decompresses a part at the receiving node, on any thread. Returns 0, -EBADMSG or -ENOMEM. */
int copy_expand(const void *part, size_t size, struct buffer *ret);

#endif
