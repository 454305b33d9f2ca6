/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_SHARED_PORT_H
#define CLI_SERVE_SHARED_PORT_H

#include "cli/objects/selection_options.h"
#include "cli/requests/deadline.h"
#include "cli/serve/mhd.h"

/* All requests that wait for the same selection share one state port, and get the same answer. So
 * a change costs one read of the objects, however many requests wait. */

#define STATE_DIGEST_SIZE sizeof((CLUSPORT_OBJECTS){}.szDigest)
#define TOO_MANY_WAITING "too many requests are waiting; try again later"

struct objects_request {
    struct MHD_Connection *connection;
    struct selection_options selection;
    const char *tags; /* If-None-Match, or "" */
    struct deadline deadline;
    char digest[STATE_DIGEST_SIZE]; /* out: with OBJECTS_UNCHANGED, that of the client's state */
};

enum objects_wait {
    OBJECTS_ANSWERED,  /* the request has its answer: a new state, or an error */
    OBJECTS_UNCHANGED, /* the client has the present state */
    /* The port has another state than the client. It does not keep that state, which may also be
     * older than the client's. */
    OBJECTS_UNEQUAL,
    OBJECTS_DROPPED, /* the client has left, or the answer could not be queued */
};

/* Sets the descriptor that ends all waits once it is readable. Call it before the first request. */
void shared_ports_configure(int end);

/* Waits for a state that the client does not have. With `needs_new_port` it replaces the shared
 * port, and never returns OBJECTS_UNEQUAL. */
enum objects_wait shared_port_wait(struct objects_request *request, bool needs_new_port);

#endif
