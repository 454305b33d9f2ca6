/* SPDX-License-Identifier: MIT */
#ifndef REMOTE_FOLLOWERS_H
#define REMOTE_FOLLOWERS_H

#include "remote/association.h"
#include "remote/stream.h"
#include "rpc/pdu.h"

/* Programs that wait for events all make the same call: FollowJournal, from the next revision on.
 * clusport-remote makes it once, on a connection of its own (shared_call.c), and gives the answer
 * to all of them. It marks the answer with PDU_ANOTHER_ANSWER and keeps their calls open for the
 * next one. So an event costs a program one fragment and no request.
 *
 * Any other call goes to the service as usual, such as that of a program that is behind. Whenever
 * sharing fails, the followers get a last answer without changes, and their next calls go that way
 * too. */

/* A client's call that shares the answers. */
struct follower {
    struct follower *next, **link; /* `link` is NULL while the client has no such call */
    uint32_t call_id;
    size_t credit; /* bytes that the call still takes; this bounds what a stopped program is sent */
    bool has_quorum; /* as in the last answer that the client has got */
};

enum shared_state {
    SHARED_CLOSED,
    SHARED_OPENING, /* the service is to admit the connection and tell its last revision */
    SHARED_WAITING, /* the call waits in the service */
    /* the followers in `due` are getting `answer`, a few in each round of the loop */
    SHARED_DELIVERING,
};

struct followers {
    struct follower *waiting, *due;
    struct buffer answer; /* a stub of FollowJournal; empty if the due followers are dismissed */
    sd_event_source *delivery;
    /* Begins to give `answer` to all waiting followers. If it is empty, their calls end. This is
     * the way back from shared_call.c to followers.c. */
    void (*deliver)(struct followers *all);

    enum shared_state state;
    struct stream service;
    /* not the user's, whose handles must end with the user's program */
    struct remote_association *association;
    uint64_t next;     /* the first revision of the next answer */
    bool has_quorum;   /* as in the last answer */
    uint64_t retry_us; /* the connection is not opened again before this time */
};

/* The shared call waits so long. A call that may wait less cannot share it. */
#define SHARED_WAIT_MS 20000u
/* A larger answer is not shared: each follower may hold a copy, and the service has quotas for
 * that. */
#define SHARED_MAX_BYTES (32u << 10)

struct remote;
struct remote_connection;

/* followers.c */

int followers_init(struct remote *remote); /* returns 0 or -errno */
void followers_fini(struct remote *remote);
/* Takes an unsealed request if it can share the answers. Otherwise the caller passes it to the
 * service. */
bool followers_take_call(struct remote_connection *c, const uint8_t *fragment, uint32_t call_id);
void follower_unlink(struct follower *f); /* accepts one without a call */

/* shared_call.c */

/* Opens the connection in the name of this client's user, unless it is open or has just failed. */
void shared_call_open(const struct remote_connection *c);
void shared_call_continue(struct remote *remote); /* asks for the next answer */

#endif
