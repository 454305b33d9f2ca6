/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/buffer.h"
#include "replication/corosync/group.h"

/* A group of one service without Corosync, for tests of a single node. */

struct message {
    struct message *next;
    struct buffer data;
};

struct group {
    const struct group_events *events;
    void *context;
    int fd; /* counts what waits */
    bool has_joined;
    pthread_mutex_t lock; /* guards the messages */
    struct message *first, **end;
};

static void signal_more(const struct group *g)
{
    uint64_t one = 1;
    ssize_t n = write(g->fd, &one, sizeof(one));
    (void)n;
}

static int lone_join(const char *, const struct group_events *events, void *context,
                     struct group **ret)
{
    struct group *g = calloc(1, sizeof(*g));
    if (!g)
        return -ENOMEM;
    *g = (struct group){.events = events,
                        .context = context,
                        .fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK | EFD_SEMAPHORE)};
    pthread_mutex_init(&g->lock, NULL);
    g->end = &g->first;
    signal_more(g);
    *ret = g;
    return 0;
}

static int lone_fd(const struct group *g)
{
    return g->fd;
}

static int lone_dispatch(struct group *g)
{
    static const uint32_t self = 1;
    uint64_t count;
    ssize_t n = read(g->fd, &count, sizeof(count));
    if (n < 0)
        return 0;
    if (!g->has_joined) {
        g->has_joined = true;
        g->events->members(g->context, &self, 1, NULL, 0);
        g->events->ring(g->context, &self, 1);
        return 0;
    }
    pthread_mutex_lock(&g->lock);
    struct message *m = g->first;
    g->first = m->next;
    if (!g->first)
        g->end = &g->first;
    pthread_mutex_unlock(&g->lock);
    g->events->message(g->context, self, m->data.data, m->data.size);
    buffer_fini(&m->data);
    free(m);
    return 0;
}

static int lone_send(struct group *g, const struct iovec *parts, size_t count)
{
    struct message *m = calloc(1, sizeof(*m));
    if (!m)
        return -ENOMEM;
    for (size_t i = 0; i < count; i++)
        buffer_append(&m->data, parts[i].iov_base, parts[i].iov_len);
    pthread_mutex_lock(&g->lock);
    *g->end = m;
    g->end = &m->next;
    pthread_mutex_unlock(&g->lock);
    signal_more(g);
    return 0;
}

static uint32_t lone_self(const struct group *)
{
    return 1;
}

static int lone_configured(struct group *, struct group_node *nodes, size_t max)
{
    if (max > 0) {
        nodes[0] = (struct group_node){.id = 1};
        snprintf(nodes[0].name, sizeof(nodes[0].name), "node1");
    }
    return 1;
}

static void lone_leave(struct group *g)
{
    if (!g)
        return;
    while (g->first) {
        struct message *m = g->first;
        g->first = m->next;
        buffer_fini(&m->data);
        free(m);
    }
    pthread_mutex_destroy(&g->lock);
    close(g->fd);
    free(g);
}

extern const struct group_methods clusport_group_methods;

__attribute__((visibility("default"))) const struct group_methods clusport_group_methods = {
    .version = GROUP_VERSION,
    .join = lone_join,
    .fd = lone_fd,
    .dispatch = lone_dispatch,
    .send = lone_send,
    .self = lone_self,
    .configured = lone_configured,
    .leave = lone_leave,
};
