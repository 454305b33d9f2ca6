/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>

#include "base/macro.h"
#include "base/own_fd.h"
#include "rpc/client_internal.h"
#include "rpc/kerberos_module.h"

/* A client's connection to clusport-remote. Fragments travel as they are during the login, and
 * sealed after it. */

/* A node that is switched off ends no connection. So the kernel sends a probe after each second of
 * a silence that has lasted PROBE_AFTER_S, and ends the connection when the node has not answered
 * for SILENCE_MS. */
#define PROBE_AFTER_S 3
#define SILENCE_MS 6000

struct tcp_transport {
    struct rpc_transport base;
    struct own_fd fd;
    const struct kerberos_module *kerberos;
    struct kerberos_login *login; /* NULL until the connection is sealed */
    pthread_mutex_t login_lock;   /* one thread may seal while another one unseals */
};

static struct tcp_transport *tcp_transport_of(const struct rpc_transport *t)
{
    return container_of((struct rpc_transport *)t, struct tcp_transport, base);
}

static int tcp_fd(const struct rpc_transport *t)
{
    return own_fd_get(&tcp_transport_of(t)->fd);
}

static ssize_t tcp_receive(struct rpc_transport *t, void *data, size_t size)
{
    ssize_t n;

    do
        n = recv(tcp_fd(t), data, size, 0);
    while (n < 0 && errno == EINTR);
    return n < 0 ? -errno : n;
}

static ssize_t tcp_send(struct rpc_transport *t, const void *data, size_t size, int descriptor)
{
    ssize_t n;

    if (descriptor >= 0)
        return -EOPNOTSUPP;
    do
        n = send(tcp_fd(t), data, size, MSG_NOSIGNAL);
    while (n < 0 && errno == EINTR);
    return n < 0 ? -errno : n;
}

static int tcp_take_descriptor(struct rpc_transport *)
{
    return -1;
}

static void tcp_shut_down(struct rpc_transport *t)
{
    shutdown(tcp_fd(t), SHUT_RDWR);
}

static void tcp_destroy(struct rpc_transport *t)
{
    struct tcp_transport *tcp = tcp_transport_of(t);

    if (tcp->login)
        tcp->kerberos->end_login(tcp->login);
    own_fd_close(&tcp->fd);
    pthread_mutex_destroy(&tcp->login_lock);
    free(tcp);
}

static int tcp_protect(struct rpc_transport *t, const uint8_t *fragment, size_t size,
                       struct buffer *out)
{
    struct tcp_transport *tcp = tcp_transport_of(t);

    if (!tcp->login)
        return buffer_append(out, fragment, size);
    pthread_mutex_lock(&tcp->login_lock);
    const int r = tcp->kerberos->seal(tcp->login, fragment, size, out);
    pthread_mutex_unlock(&tcp->login_lock);
    return r;
}

static int tcp_unprotect(struct rpc_transport *t, uint8_t *fragment, size_t size)
{
    struct tcp_transport *tcp = tcp_transport_of(t);

    if (!tcp->login)
        return 0;
    pthread_mutex_lock(&tcp->login_lock);
    const int r = tcp->kerberos->unseal(tcp->login, fragment, size);
    pthread_mutex_unlock(&tcp->login_lock);
    return MIN(r, 0);
}

static const struct rpc_transport_methods tcp_methods = {
    .fd = tcp_fd,
    .receive = tcp_receive,
    .send = tcp_send,
    .take_descriptor = tcp_take_descriptor,
    .shut_down = tcp_shut_down,
    .destroy = tcp_destroy,
    .protect = tcp_protect,
    .unprotect = tcp_unprotect,
    .growth = PDU_MAX_PROTECTION,
};

static int set_tcp_options(int fd)
{
    static const struct {
        int level, name, value;
    } options[] = {{IPPROTO_TCP, TCP_NODELAY, 1},
                   {SOL_SOCKET, SO_KEEPALIVE, 1},
                   {IPPROTO_TCP, TCP_KEEPIDLE, PROBE_AFTER_S},
                   {IPPROTO_TCP, TCP_KEEPINTVL, 1},
                   {IPPROTO_TCP, TCP_USER_TIMEOUT, SILENCE_MS}};

    for (size_t i = 0; i < ARRAY_SIZE(options); i++)
        if (setsockopt(fd, options[i].level, options[i].name, &options[i].value, sizeof(int)) < 0)
            return -errno;
    return fcntl(fd, F_SETFL, 0) < 0 ? -errno : 0; /* from now on it blocks */
}

static int wait_until_connected(int fd, int64_t deadline_ms, int cancel_fd)
{
    struct pollfd fds[] = {{.fd = fd, .events = POLLOUT}, {.fd = cancel_fd, .events = POLLIN}};
    int n, error = 0;

    do
        n = poll(fds, ARRAY_SIZE(fds), client_ms_until(deadline_ms));
    while (n < 0 && errno == EINTR);
    if (n <= 0)
        return n < 0 ? -errno : -EAGAIN;
    if (fds[1].revents)
        return -ECANCELED;
    if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){sizeof(error)}) < 0)
        return -errno;
    return -error;
}

/* Returns 0 or -errno. The caller closes the socket in both cases. */
static int connect_tcp_socket(struct own_fd *own, const struct addrinfo *a, unsigned timeout_ms,
                              int cancel_fd)
{
    int r = own_fd_open_socket(own, a->ai_family, SOCK_STREAM | SOCK_NONBLOCK);
    const int fd = own->number;

    if (r < 0)
        return r;
    if (connect(fd, a->ai_addr, a->ai_addrlen) < 0 && errno != EINPROGRESS)
        return -errno;
    r = wait_until_connected(fd, client_deadline(timeout_ms), cancel_fd);
    if (r == 0)
        r = set_tcp_options(fd);
    if (r == 0)
        r = rpc_socket_set_timeout(fd, timeout_ms);
    return r;
}

int rpc_transport_tcp_connect(const char *address, unsigned timeout_ms, int cancel_fd,
                              struct rpc_transport **ret)
{
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV,
                                   .ai_socktype = SOCK_STREAM};
    const char *colon = strrchr(address, ':');
    const int brackets = *address == '[';
    struct addrinfo *found;
    char host[NI_MAXHOST];

    if (!colon || colon - address <= 2)
        return -EINVAL;
    snprintf(host, sizeof(host), "%.*s", (int)(colon - address) - 2 * brackets, address + brackets);
    int r = getaddrinfo(host, colon + 1, &hints, &found);
    if (r != 0)
        return r == EAI_MEMORY ? -ENOMEM : -EINVAL;
    struct tcp_transport *tcp = calloc(1, sizeof(*tcp));
    if (!tcp) {
        freeaddrinfo(found);
        return -ENOMEM;
    }
    tcp->base.methods = &tcp_methods;
    tcp->fd = OWN_FD_NONE;
    pthread_mutex_init(&tcp->login_lock, NULL);
    r = connect_tcp_socket(&tcp->fd, found, timeout_ms, cancel_fd);
    freeaddrinfo(found);
    if (r < 0) {
        tcp_destroy(&tcp->base);
        return r;
    }
    *ret = &tcp->base;
    return 0;
}

int rpc_transport_tcp_seal(struct rpc_transport *t, const struct kerberos_module *kerberos,
                           struct kerberos_login *login, unsigned timeout_ms)
{
    struct tcp_transport *tcp = tcp_transport_of(t);

    tcp->kerberos = kerberos;
    tcp->login = login;
    return rpc_socket_set_timeout(tcp_fd(t), timeout_ms);
}
