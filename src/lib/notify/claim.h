/* SPDX-License-Identifier: MIT */
#ifndef LIB_NOTIFY_CLAIM_H
#define LIB_NOTIFY_CLAIM_H

#include "base/guid.h"
#include "lib/session/session.h"
#include "port/turn.h"

/* A claim is the way of a port's questions about its turn to the service. One thread uses it, and
 * holds no lock meanwhile. */
struct notify_claim {
    struct session *session;
    char *name; /* of the reader */
    char port[GUID_TEXT_SIZE];
};

/* Makes one attempt. A new reader begins after `since`. A failure sets the thread's reason. */
struct turn_answer notify_claim_ask(struct notify_claim *c, const struct turn_question *q,
                                    uint64_t since);
/* Tells the cluster that the port's work has ended. It must follow the last question. Returns
 * false if the cluster could not store that, but may later. */
bool notify_claim_release(struct notify_claim *c, bool may_have_reader);

#endif
