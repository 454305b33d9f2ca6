/* SPDX-License-Identifier: MIT */
#include "remote/unauthenticated.h"

#include <errno.h>
#include <string.h>

struct unauthenticated_origin {
    uint64_t key;
    size_t count;
    struct unauthenticated_client ring; /* ring.newer is the oldest client */
};

/* One machine can use all addresses of an IPv6 network, so these count as one origin. */
static uint64_t origin_key(const struct in6_addr *address)
{
    uint64_t key;

    memcpy(&key, address->s6_addr + (IN6_IS_ADDR_V4MAPPED(address) ? 8 : 0), sizeof(key));
    return key;
}

int unauthenticated_add(struct unauthenticated_clients *all, struct unauthenticated_client *client,
                        const struct in6_addr *address)
{
    const uint64_t key = origin_key(address);
    struct unauthenticated_origin *o = map_get_number(all->origins, key);

    if (!o) {
        o = calloc(1, sizeof(*o));
        if (!o || map_put_number(all->origins, key, o) < 0) {
            free(o);
            return -ENOMEM;
        }
        o->key = key;
        o->ring.older = o->ring.newer = &o->ring;
    }
    *client =
        (struct unauthenticated_client){.origin = o, .older = o->ring.older, .newer = &o->ring};
    client->older->newer = client->newer->older = client;
    o->count++;
    all->count++;
    return 0;
}

void unauthenticated_remove(struct unauthenticated_clients *all,
                            struct unauthenticated_client *client)
{
    struct unauthenticated_origin *o = TAKE_PTR(client->origin);

    if (!o)
        return;
    client->older->newer = client->newer;
    client->newer->older = client->older;
    all->count--;
    if (--o->count == 0)
        free(map_remove_number(all->origins, o->key));
}

struct unauthenticated_client *
unauthenticated_choose_victim(const struct unauthenticated_clients *all)
{
    const struct unauthenticated_origin *busiest = NULL;

    for (const struct map_entry *e = map_first(all->origins); e; e = map_next(all->origins, e)) {
        const struct unauthenticated_origin *o = e->value;

        if (!busiest || o->count > busiest->count)
            busiest = o;
    }
    return busiest ? busiest->ring.newer : NULL;
}
