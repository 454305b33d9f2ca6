/* SPDX-License-Identifier: MIT */
#ifndef REMOTE_UNAUTHENTICATED_H
#define REMOTE_UNAUTHENTICATED_H

#include <netinet/in.h>

#include "base/map.h"

/* A stranger is a connection that the service has not admitted, or no longer does. Anybody can make one, so their number
 * is limited. They are counted by address: a machine that floods the port displaces only its own connections. */

struct stranger {
    struct stranger_origin *origin; /* NULL if the connection is no stranger */
    struct stranger *older, *newer; /* ring of the strangers from the same origin */
};

struct strangers {
    struct map *origins;
    size_t count;
};

/* An IPv4 address is given as a mapped one. Returns 0 or -ENOMEM. */
int strangers_add(struct strangers *all, struct stranger *s, const struct in6_addr *address);
void strangers_remove(struct strangers *all,
                      struct stranger *s); /* accepts one that was not added */
/* Returns the oldest stranger from the address that has the most, or NULL if there is none. */
struct stranger *strangers_choose_victim(const struct strangers *all);

#endif
