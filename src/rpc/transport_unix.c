/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "base/macro.h"
#include "base/own_fd.h"
#include "base/proc.h"
#include "base/text.h"
#include "rpc/transport.h"

/* A message may bring up to 253 descriptors. The kernel would close those that do not fit, in the
 * thread that reads. */
#define CONTROL_SIZE CMSG_SPACE(253 * sizeof(int))

struct unix_transport {
    struct rpc_transport base;
    struct own_fd fd;
    int received; /* a client's received descriptor, -1, or -EMFILE if it got no number */
    rpc_dispose_fn dispose;
};

static struct unix_transport *unix_transport_of(const struct rpc_transport *t)
{
    return container_of((struct rpc_transport *)t, struct unix_transport, base);
}

/* Checks the descriptor only in a client: a server is our own program, and closes nothing by
 * mistake. */
static int unix_fd(const struct rpc_transport *t)
{
    return unix_transport_of(t)->dispose ? unix_transport_of(t)->fd.number
                                         : own_fd_get(&unix_transport_of(t)->fd);
}

/* Takes the descriptors of a message. Returns false if there are more than the other end may
 * send. */
static bool take_received_descriptors(struct unix_transport *u, struct msghdr *message)
{
    bool allowed = true;

    for (struct cmsghdr *c = CMSG_FIRSTHDR(message); c; c = CMSG_NXTHDR(message, c)) {
        size_t count;

        if (c->cmsg_level != SOL_SOCKET || c->cmsg_type != SCM_RIGHTS)
            continue;
        count = (c->cmsg_len - CMSG_LEN(0)) / sizeof(int);
        for (size_t i = 0; i < count; i++) {
            int fd;

            memcpy(&fd, CMSG_DATA(c) + i * sizeof(int), sizeof(fd));
            if (!u->dispose && u->received < 0) {
                u->received = fd;
                continue;
            }
            allowed = false;
            if (u->dispose)
                u->dispose(u->base.account, fd);
            else
                close(fd);
        }
    }
    return allowed;
}

static ssize_t unix_receive(struct rpc_transport *t, void *data, size_t size)
{
    struct unix_transport *u = unix_transport_of(t);
    alignas(struct cmsghdr) uint8_t control[CONTROL_SIZE];
    struct iovec io = {.iov_base = data, .iov_len = size};
    struct msghdr message = {
        .msg_iov = &io, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof(control)};
    ssize_t n;

    do
        n = recvmsg(u->fd.number, &message, MSG_CMSG_CLOEXEC);
    while (n < 0 && errno == EINTR);
    if (n < 0)
        return -errno;
    if (message.msg_controllen > 0 && !take_received_descriptors(u, &message))
        return -EPROTO;
    if (message.msg_flags & MSG_CTRUNC && u->received < 0)
        u->received = -EMFILE;
    return n;
}

/* Peeks without room for descriptors first. That tells whether there are any, and leaves them in
 * the socket. */
static ssize_t unix_receive_plain(struct rpc_transport *t, void *data, size_t size)
{
    struct iovec io = {.iov_base = data, .iov_len = size};
    struct msghdr message = {.msg_iov = &io, .msg_iovlen = 1};
    ssize_t n;

    do
        n = recvmsg(unix_transport_of(t)->fd.number, &message, MSG_PEEK);
    while (n < 0 && errno == EINTR);
    if (n <= 0)
        return n < 0 ? -errno : 0;
    return message.msg_flags & MSG_CTRUNC ? -EPROTO : unix_receive(t, data, (size_t)n);
}

static ssize_t unix_send(struct rpc_transport *t, const void *data, size_t size, int descriptor)
{
    alignas(struct cmsghdr) uint8_t control[CMSG_SPACE(sizeof(int))] = {0};
    struct iovec io = {.iov_base = (void *)data, .iov_len = size};
    struct msghdr message = {.msg_iov = &io, .msg_iovlen = 1};
    ssize_t n;

    if (descriptor >= 0) {
        struct cmsghdr *c;

        message.msg_control = control;
        message.msg_controllen = sizeof(control);
        c = CMSG_FIRSTHDR(&message);
        c->cmsg_level = SOL_SOCKET;
        c->cmsg_type = SCM_RIGHTS;
        c->cmsg_len = CMSG_LEN(sizeof(int));
        memcpy(CMSG_DATA(c), &descriptor, sizeof(int));
    }
    do
        n = sendmsg(unix_fd(t), &message, MSG_NOSIGNAL);
    while (n < 0 && errno == EINTR);
    return n < 0 ? -errno : n;
}

static int unix_take_descriptor(struct rpc_transport *t)
{
    return TAKE_FD(unix_transport_of(t)->received);
}

static void read_program_name(struct principal *p)
{
    proc_read_name((pid_t)p->pid, p->program);
    text_make_utf8(p->program);
}

static struct principal_id principal_id_of_number(uint32_t number)
{
    struct principal_id id = {.bytes = "unix"};

    memcpy(id.bytes + 4, &number, sizeof(number));
    return id;
}

/* Returns the identity that the kernel noted when the other end connected. The groups come from
 * there too: a process may have dropped some of its user's groups, and the system's databases may
 * answer slowly. */
static struct principal *unix_principal(const struct rpc_transport *t)
{
    const struct ucred nobody = {.uid = (uid_t)-1, .gid = (gid_t)-1};
    struct ucred who = nobody;
    socklen_t size = sizeof(who), groups_size = 0;
    int fd = unix_fd(t);
    struct principal *p;

    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &who, &size) < 0)
        who = nobody;
    if (getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, NULL, &groups_size) < 0 && errno != ERANGE)
        groups_size = 0;
    p = principal_create(1 + groups_size / sizeof(gid_t));
    if (!p)
        return NULL;
    if (groups_size > 0 &&
        getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, p->groups + 1, &groups_size) < 0)
        p->group_count = 1;
    p->groups[0] = who.gid;
    p->user = principal_id_of_number(who.uid);
    p->process = principal_id_of_number((uint32_t)who.pid);
    snprintf(p->name, sizeof(p->name), "uid %u", who.uid);
    p->local = true;
    p->privileged = who.uid == 0 || who.uid == geteuid();
    p->uid = who.uid;
    p->pid = (uint32_t)who.pid;
    read_program_name(p);
    return p;
}

static void unix_shut_down(struct rpc_transport *t)
{
    shutdown(unix_fd(t), SHUT_RDWR);
}

static void unix_destroy(struct rpc_transport *t)
{
    struct unix_transport *u = unix_transport_of(t);
    char byte;

    cleanup_close(&u->received);
    /* Unread messages may hold descriptors. This process never had them, so they count against no
     * account. */
    if (u->dispose && recv(unix_fd(t), &byte, 1, MSG_PEEK | MSG_DONTWAIT) > 0)
        u->dispose(NULL, u->fd.number);
    else
        own_fd_close(&u->fd);
    free(u);
}

static const struct rpc_transport_methods unix_methods = {
    .fd = unix_fd,
    .receive = unix_receive,
    .receive_plain = unix_receive_plain,
    .send = unix_send,
    .take_descriptor = unix_take_descriptor,
    .principal = unix_principal,
    .shut_down = unix_shut_down,
    .destroy = unix_destroy,
};

struct rpc_transport *rpc_transport_unix(int fd, rpc_dispose_fn dispose)
{
    struct unix_transport *u = malloc(sizeof(*u));

    if (!u) {
        if (dispose)
            dispose(NULL, fd);
        else
            cleanup_close(&fd);
        return NULL;
    }
    *u = (struct unix_transport){
        .base.methods = &unix_methods, .fd = own_fd(fd), .received = -1, .dispose = dispose};
    return &u->base;
}

/* If the service's queue of new connections is full, connect() waits for its turn. After this time
 * it checks whether it must give up. */
#define CONNECT_AGAIN_MS 50

static int connect_within(int fd, const struct sockaddr_un *address, unsigned timeout_ms,
                          int cancel_fd)
{
    struct pollfd cancel = {.fd = cancel_fd, .events = POLLIN};

    for (unsigned waited_ms = 0;; waited_ms += CONNECT_AGAIN_MS) {
        if (connect(fd, (const struct sockaddr *)address, sizeof(*address)) == 0)
            return 0;
        if (errno != EAGAIN && errno != EINTR)
            return -errno;
        if (timeout_ms != 0 && waited_ms >= timeout_ms)
            return -EAGAIN;
        if (poll(&cancel, 1, 0) > 0)
            return -ECANCELED;
    }
}

int rpc_transport_unix_connect(const char *path, unsigned timeout_ms, int cancel_fd,
                               struct rpc_transport **ret)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    struct rpc_transport *t;
    int r;

    if (strlen(path) >= sizeof(address.sun_path))
        return -ENAMETOOLONG;
    memcpy(address.sun_path, path, strlen(path));
    t = rpc_transport_unix(-1, NULL);
    if (!t)
        return -ENOMEM;
    struct own_fd *fd = &unix_transport_of(t)->fd;
    r = own_fd_open_socket(fd, AF_UNIX, SOCK_STREAM);
    if (r == 0)
        r = rpc_socket_set_timeout(fd->number, CONNECT_AGAIN_MS);
    if (r == 0)
        r = connect_within(fd->number, &address, timeout_ms, cancel_fd);
    if (r == 0)
        r = rpc_socket_set_timeout(fd->number, timeout_ms);
    if (r < 0) {
        unix_destroy(t);
        return r;
    }
    *ret = t;
    return 0;
}
