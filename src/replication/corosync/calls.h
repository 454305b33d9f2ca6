/* SPDX-License-Identifier: MIT */
#ifndef REPLICATION_COROSYNC_CALLS_H
#define REPLICATION_COROSYNC_CALLS_H

#include "replication/replication.h"

/* Sends questions from one node to another, and the answers. The group delivers each message to all
 * nodes; only the addressed node reads it. */

struct calls;

struct calls_options {
    sd_event *loop;
    const struct replication_host *host;
    void (*send)(void *context, struct buffer *message);
    void *context;
    uint32_t question_type, answer_type; /* the first word of the messages */
};

int calls_create(const struct calls_options *options, struct calls **ret);
void calls_destroy(struct calls *c); /* ends the waiting calls; accepts NULL */

/* Returns 0, and then q->answered() follows, or a Win32 code. */
uint32_t calls_ask(struct calls *c, uint32_t node, const void *question, size_t size,
                   struct replication_call *q);
void calls_reply(struct calls *c, uint64_t number, uint32_t code, const void *answer, size_t size);
/* Returns the age of the oldest call that waits for this node, or 0. */
uint64_t calls_oldest_usec(const struct calls *c, uint32_t node);

/* Sets the members, and ends the calls to nodes that have left. */
void calls_members(struct calls *c, uint32_t self, const uint32_t *nodes, size_t count);
/* Handles a question or an answer. Returns false for other messages. */
bool calls_receive(struct calls *c, uint32_t node, const void *message, size_t size);

#endif
