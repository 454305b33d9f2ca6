/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <time.h>

#include "base/clock.h"
#include "base/macro.h"
#include "rpc/server_internal.h"

/* The connections have an epoll set of their own, which is one source of the loop. As sources of
 * the loop themselves they would take a quarter more CPU time, because sd-event checks all ready
 * sources before each one. */

#define MAX_AT_ONCE 512
#define LONGEST_TURN_NS 2000000u /* after this time the rest of the loop has its turn */

struct turn {
    struct connection *connection;
    uint32_t events;
    uint64_t rank;
};

/* Orders connections by rank, and those of equal rank by the time that they have waited. */
static int compare_turns(const void *a, const void *b)
{
    const struct turn *x = a, *y = b;
    const uint64_t x_served = x->connection->served_ns, y_served = y->connection->served_ns;

    if (x->rank != y->rank)
        return x->rank < y->rank ? -1 : 1;
    return x_served < y_served ? -1 : x_served > y_served;
}

/* A connection that is not served now is reported again. Serving one may destroy it, but no
 * other. */
static int on_connections_ready(sd_event_source *, int fd, uint32_t, void *)
{
    struct epoll_event ready[MAX_AT_ONCE];
    struct turn turns[MAX_AT_ONCE];
    const int64_t begun = clock_now_ns(CLOCK_MONOTONIC);
    int count = epoll_wait(fd, ready, MAX_AT_ONCE, 0);

    for (int i = 0; i < count; i++) {
        struct connection *c = ready[i].data.ptr;
        turns[i] = (struct turn){
            .connection = c, .events = ready[i].events, .rank = account_turn(c->account, begun)};
    }
    if (count > 1)
        qsort(turns, (size_t)count, sizeof(*turns), compare_turns);
    for (int i = 0;
         i < count && (i == 0 || clock_now_ns(CLOCK_MONOTONIC) - begun < LONGEST_TURN_NS); i++)
        connection_serve(turns[i].connection, turns[i].events);
    return 0;
}

int poller_create(struct poller *p, sd_event *loop)
{
    int r;

    *p = (struct poller){.fd = epoll_create1(EPOLL_CLOEXEC)};
    if (p->fd >= 0)
        r = sd_event_add_io(loop, &p->source, p->fd, EPOLLIN, on_connections_ready, p);
    else
        r = -errno;
    if (r < 0)
        poller_destroy(p);
    return MIN(r, 0);
}

void poller_destroy(struct poller *p)
{
    p->source = sd_event_source_disable_unref(p->source);
    cleanup_close(&p->fd);
}

static int poller_ctl(const struct poller *p, struct connection *c, int operation)
{
    struct epoll_event event = {.events = c->events, .data.ptr = c};

    return epoll_ctl(p->fd, operation, c->transport->methods->fd(c->transport), &event) < 0 ? -errno
                                                                                            : 0;
}

int poller_add(struct poller *p, struct connection *c)
{
    return poller_ctl(p, c, EPOLL_CTL_ADD);
}

void poller_remove(struct poller *p, struct connection *c)
{
    poller_ctl(p, c, EPOLL_CTL_DEL);
}

int poller_update(struct poller *p, struct connection *c, uint32_t events)
{
    c->events = events;
    return poller_ctl(p, c, EPOLL_CTL_MOD);
}
