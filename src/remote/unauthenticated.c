/* SPDX-License-Identifier: MIT */
#include "remote/unauthenticated.h"

#include <errno.h>
#include <string.h>

struct stranger_origin {
    uint64_t key;
    size_t count;
    struct stranger ring; /* ring.newer is the oldest stranger */
};

/* One machine can use all addresses of an IPv6 network, so these count as one origin. */
static uint64_t origin_key(const struct in6_addr *address)
{
    uint64_t key;

    memcpy(&key, address->s6_addr + (IN6_IS_ADDR_V4MAPPED(address) ? 8 : 0), sizeof(key));
    return key;
}

int strangers_add(struct strangers *all, struct stranger *s, const struct in6_addr *address)
{
    const uint64_t key = origin_key(address);
    struct stranger_origin *o = map_get_number(all->origins, key);

    if (!o) {
        o = calloc(1, sizeof(*o));
        if (!o || map_put_number(all->origins, key, o) < 0) {
            free(o);
            return -ENOMEM;
        }
        o->key = key;
        o->ring.older = o->ring.newer = &o->ring;
    }
    *s = (struct stranger){.origin = o, .older = o->ring.older, .newer = &o->ring};
    s->older->newer = s->newer->older = s;
    o->count++;
    all->count++;
    return 0;
}

void strangers_remove(struct strangers *all, struct stranger *s)
{
    struct stranger_origin *o = TAKE_PTR(s->origin);

    if (!o)
        return;
    s->older->newer = s->newer;
    s->newer->older = s->older;
    all->count--;
    if (--o->count == 0)
        free(map_remove_number(all->origins, o->key));
}

struct stranger *strangers_choose_victim(const struct strangers *all)
{
    const struct stranger_origin *busiest = NULL;

    for (const struct map_entry *e = map_first(all->origins); e; e = map_next(all->origins, e)) {
        const struct stranger_origin *o = e->value;

        if (!busiest || o->count > busiest->count)
            busiest = o;
    }
    return busiest ? busiest->ring.newer : NULL;
}
