/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "replication/corosync/group.h"

/* A group of services without Corosync: tests/support/network.py stands in for it, so that a test can
 * disturb it at will. $TEST_NETWORK is its folder, $TEST_NODE this node's number, $TEST_NODES how many there
 * are. The network has a socket for each node, which is there while that node's Corosync is.
 *
 * What comes from it begins with a letter; what goes there is a message as it is. */

#define FRAME_SIZE (512u << 10)
#define CALLBACKS_PER_DISPATCH 64

struct group {
    const struct group_events *events;
    void *context;
    int fd;
    _Atomic bool is_busy; /* another thread may send */
    bool is_lost;
    union {
        uint8_t bytes[FRAME_SIZE];
        struct {
            uint32_t type, count; /* count: the message's sender, or how many have ended */
            uint32_t nodes[GROUP_MAX_NODES * 2];
        };
    } frame;
};

static uint32_t number_of(const char *variable)
{
    const char *text = getenv(variable);
    return text ? (uint32_t)strtoul(text, NULL, 10) : 1;
}

static void net_leave(struct group *g)
{
    if (!g)
        return;
    if (g->fd >= 0)
        close(g->fd);
    free(g);
}

static int net_join(const char *, const struct group_events *events, void *context,
                    struct group **ret)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const int size = FRAME_SIZE;
    const char *folder = getenv("TEST_NETWORK");
    snprintf(address.sun_path, sizeof(address.sun_path), "%s/%u", folder ? folder : "",
             (unsigned)number_of("TEST_NODE"));
    struct group *g = calloc(1, sizeof(*g));
    if (!g)
        return -ENOMEM;
    g->events = events;
    g->context = context;
    g->fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    int r = g->fd < 0 ? -errno : 0;
    if (r == 0 && (setsockopt(g->fd, SOL_SOCKET, SO_SNDBUF, &size, sizeof(size)) < 0 ||
                   connect(g->fd, (struct sockaddr *)&address, sizeof(address)) < 0))
        r = errno == EAGAIN ? -EAGAIN : -ECONNREFUSED;
    if (r < 0) {
        net_leave(g);
        return r;
    }
    *ret = g;
    return 0;
}

static int net_fd(const struct group *g)
{
    return g->fd;
}

static void take_frame(struct group *g, size_t size)
{
    const size_t head = 2 * sizeof(uint32_t);
    const size_t count = (size - head) / sizeof(uint32_t), ended = g->frame.count;
    switch (g->frame.type) {
    case 'm':
        g->events->message(g->context, g->frame.count, g->frame.bytes + head, size - head);
        break;
    case 'g':
        g->events->members(g->context, g->frame.nodes + ended, count - ended, g->frame.nodes,
                           ended);
        break;
    case 'r':
        g->events->ring(g->context, g->frame.nodes, count);
        break;
    default:
        g->is_busy = g->frame.count;
        break;
    }
}

static int net_dispatch(struct group *g)
{
    for (int i = 0; i < CALLBACKS_PER_DISPATCH && !g->is_lost; i++) {
        ssize_t size = recv(g->fd, g->frame.bytes, sizeof(g->frame.bytes), 0);
        if (size < 0 && (errno == EAGAIN || errno == EINTR))
            return 0;
        if (size >= (ssize_t)(2 * sizeof(uint32_t))) {
            take_frame(g, (size_t)size);
        } else {
            g->is_lost = true;
            g->events->lost(g->context);
        }
    }
    return g->is_lost ? -ENOTCONN : 0;
}

static int net_send(struct group *g, const struct iovec *parts, size_t count)
{
    const struct msghdr message = {.msg_iov = (struct iovec *)parts, .msg_iovlen = count};
    if (g->is_busy)
        return -EAGAIN;
    if (sendmsg(g->fd, &message, MSG_NOSIGNAL) >= 0)
        return 0;
    return errno == EAGAIN || errno == EMSGSIZE ? -errno : -ENOTCONN;
}

static uint32_t net_self(const struct group *)
{
    return number_of("TEST_NODE");
}

static int net_configured(struct group *, struct group_node *nodes, size_t max)
{
    const uint32_t count = number_of("TEST_NODES");
    for (uint32_t i = 0; i < count && i < max; i++) {
        nodes[i] = (struct group_node){.id = i + 1};
        snprintf(nodes[i].name, sizeof(nodes[i].name), "node%u", (unsigned)i + 1);
    }
    return (int)count;
}

extern const struct group_methods clusport_group_methods;

__attribute__((visibility("default"))) const struct group_methods clusport_group_methods = {
    .version = GROUP_VERSION,
    .join = net_join,
    .fd = net_fd,
    .dispatch = net_dispatch,
    .send = net_send,
    .self = net_self,
    .configured = net_configured,
    .leave = net_leave,
};
