/* SPDX-License-Identifier: MIT */
#ifndef REMOTE_REMOTE_H
#define REMOTE_REMOTE_H

#include "base/worker.h"
#include "remote/acceptor.h"
#include "remote/followers.h"
#include "remote/options.h"
#include "remote/stream.h"
#include "remote/unauthenticated.h"

/* clusport-remote reads what other machines send, so that clusportd, which runs as root, does not
 * have to. For each TCP connection whose user has logged in it opens one to the service, says whose
 * it is, and passes the fragments on. It decides nothing about access: the service does not trust
 * it with that. The only call that it reads is FollowJournal.
 *
 * A file calls only files below it:
 *
 *   remote.c            creates and destroys all parts
 *   listener.c          accepts connections, within the limits of unauthenticated.c
 *   connection.c        owns a connection, and gives each fragment to mapper.c, login.c, relay.c or
 *                       admission.c
 *   mapper.c            answers at the port of the endpoint mapper
 *   login.c             answers binds, with acceptor.c and spnego.c
 *   relay.c             unseals requests and seals answers
 *   followers.c         gives the answers of one FollowJournal to all programs that wait for events
 *   shared_call.c       makes that call
 *   admission.c         asks the service to admit the user
 *   connection_state.c  changes the state of a connection, and starts its time limit
 *   acceptor.c, spnego.c, contexts.c, association.c, unauthenticated.c, stream.c and log_limit.c
 *   know no connection
 *
 * Two callbacks lead back up: `resume` of a connection, and `deliver` of the followers.
 *
 * One thread does all this. Other threads only wait for local names and for the service to
 * accept. */
struct remote {
    struct remote_options options;
    sd_event *loop;
    struct stream_set streams;
    struct acceptor acceptor;
    struct worker *lookups;
    size_t lookup_count;      /* lookups that are submitted and not done */
    struct map *connections;  /* all connections, by their address in memory */
    struct map *associations; /* by number */
    struct unauthenticated_clients unauthenticated;
    struct followers followers;
    struct remote_listener *listeners;
    size_t max_connections, max_unauthenticated;
    uint16_t port; /* the port that the endpoint mapper names */
};

/* Returns 0 or -errno. remote_destroy() also closes all listeners and connections, and accepts
 * NULL. */
int remote_create(sd_event *loop, const struct remote_options *options, struct remote **ret);
void remote_destroy(struct remote *remote);

#endif
