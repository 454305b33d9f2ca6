/* SPDX-License-Identifier: MIT */
#ifndef REMOTE_ASSOCIATION_H
#define REMOTE_ASSOCIATION_H

#include "base/map.h"

/* An association consists of the connections of one client program, which share their handles. The
 * client needs its number in the answer to its bind, before the service is asked. So the numbers
 * are made here, and the service is told. */
struct remote_association {
    uint32_t number;
    unsigned connections;
    char *user; /* the first user who has logged in to it; NULL until then */
};

/* Makes an association with one connection, in a map by number. Returns NULL when out of memory. */
struct remote_association *remote_association_create(struct map *all);
/* Makes *member a connection of this user in the association with this number. *member is NULL, or
 * that association for the connection that has made it. Returns 0, -ENOENT, -EPERM if it is another
 * user's, or -ENOMEM. */
int remote_association_join(struct map *all, uint32_t number, const char *user,
                            struct remote_association **member);
void remote_association_leave(struct map *all, struct remote_association *a); /* accepts NULL */

#endif
