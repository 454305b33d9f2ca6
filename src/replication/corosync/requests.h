/* SPDX-License-Identifier: MIT */
#ifndef REPLICATION_COROSYNC_REQUESTS_H
#define REPLICATION_COROSYNC_REQUESTS_H

#include "replication/replication.h"

/* Carries out each request of the programs of all nodes once, even if the leader changes.
 *
 * A node keeps the requests of its programs until a committed batch has the answer, and sends them
 * again to each new leader. The leader puts the answers into the batch with their changes, in one
 * row for each node. They stay there until that node confirms them, so the next leader knows which
 * requests are done. The engine of that leader adopts those that are half done. */

struct requests;

struct requests_options {
    const struct replication_host *host;
    /* Sends a message to the leader. */
    void (*send)(void *context, struct buffer *message);
    void *context;
    uint32_t message_type; /* the first word of the messages */
};

int requests_create(const struct requests_options *options, struct requests **ret);
void requests_destroy(struct requests *r); /* accepts NULL */

/* ---- requests of this node's programs ---- */

void requests_set_self(struct requests *r, uint32_t node);
/* Adds a request, and sends it if has_leader. For command see replication_methods.request. Returns
 * 0, or -ENOMEM if the request was not taken. */
int requests_add(struct requests *r, const struct model_command *command,
                 struct replication_request *q, bool has_leader);
/* Sends all unanswered requests to a new leader. Returns 0 or -ENOMEM. */
int requests_send_again(struct requests *r);
/* These two are replication_methods.identify and withdraw. */
void requests_identify(const struct requests *r, const struct replication_request *q,
                       char id[REPLICATION_ID_SIZE]);
void requests_withdraw(struct requests *r, struct replication_request *q);
/* Fails all waiting requests, because there has been no leader for too long. */
void requests_give_up(struct requests *r, uint32_t code, const char *reason);
/* Takes the answers from a committed batch whose changes are published. Returns 0, -ENOMEM or
 * -EBADMSG. */
int requests_committed(struct requests *r, const struct journal_batch *b);
/* Takes the answers from the journal, after a copy or a reload. Returns 0 or -errno. */
int requests_loaded(struct requests *r, struct journal *j);

/* ---- at the leader ---- */

/* Begins to lead. Loads the answers from the journal, so that those requests are not done again.
 * Returns 0 or -errno. */
int requests_lead(struct requests *r, struct journal *j);
void requests_stop_leading(struct requests *r);
int requests_receive(struct requests *r, uint32_t node, const void *message, size_t size);
uint64_t requests_adopt(struct requests *r, const char *id); /* replication_methods.adopt */
void requests_answer(struct requests *r, uint64_t number, uint32_t code, const char *reason);
bool requests_have_answers(const struct requests *r); /* true if no batch has some of them yet */
/* Puts the new answers into the leader's batch with this number. */
int requests_put_answers(struct requests *r, struct journal_batch *b, uint64_t number);
/* Ends this node's requests whose answers are in the leader's batches up to `number`. These are
 * committed and published. */
void requests_own_committed(struct requests *r, uint64_t number);

#endif
