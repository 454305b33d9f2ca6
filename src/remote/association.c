/* SPDX-License-Identifier: MIT */
#include "remote/association.h"

#include <errno.h>
#include <string.h>
#include <sys/random.h>

/* Numbers are random, so that a client does not find another association under its number after a
 * restart. */
struct remote_association *remote_association_create(struct map *all)
{
    _cleanup_free_ struct remote_association *a = calloc(1, sizeof(*a));
    int r = -EEXIST;

    if (!a)
        return NULL;
    a->connections = 1;
    while (r == -EEXIST) {
        if (getrandom(&a->number, sizeof(a->number), 0) != sizeof(a->number))
            return NULL;
        if (a->number != 0)
            r = map_put_number(all, a->number, a);
    }
    return r < 0 ? NULL : TAKE_PTR(a);
}

/* The maker's last leg may be overtaken by that of the client's next connection, so either can name
 * the user. */
int remote_association_join(struct map *all, uint32_t number, const char *user,
                            struct remote_association **member)
{
    struct remote_association *a = map_get_number(all, number);

    if (!a)
        return -ENOENT;
    if (!a->user)
        a->user = strdup(user);
    if (!a->user)
        return -ENOMEM;
    if (strcmp(a->user, user) != 0)
        return -EPERM;
    if (!*member)
        a->connections++;
    *member = a;
    return 0;
}

void remote_association_leave(struct map *all, struct remote_association *a)
{
    if (!a || --a->connections > 0)
        return;
    map_remove_number(all, a->number);
    free(a->user);
    free(a);
}
