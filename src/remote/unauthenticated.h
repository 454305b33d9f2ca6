/* SPDX-License-Identifier: MIT */
#ifndef REMOTE_UNAUTHENTICATED_H
#define REMOTE_UNAUTHENTICATED_H

#include <netinet/in.h>

#include "base/map.h"

/* A client counts as unauthenticated before the service admits it, and again while its connection
 * closes. Any machine can connect, so the number of these clients is limited. They are counted by
 * address: a machine that floods the port displaces only its own connections. */

struct unauthenticated_client {
    struct unauthenticated_origin *origin;        /* NULL if the client is not counted */
    struct unauthenticated_client *older, *newer; /* ring of the origin's clients */
};

struct unauthenticated_clients {
    struct map *origins;
    size_t count;
};

/* An IPv4 address is given as a mapped one. Returns 0 or -ENOMEM. */
int unauthenticated_add(struct unauthenticated_clients *all, struct unauthenticated_client *client,
                        const struct in6_addr *address);
/* Accepts a client that was not added. */
void unauthenticated_remove(struct unauthenticated_clients *all,
                            struct unauthenticated_client *client);
/* Returns the oldest client from the address that has the most, or NULL if there is none. */
struct unauthenticated_client *
unauthenticated_choose_victim(const struct unauthenticated_clients *all);

#endif
