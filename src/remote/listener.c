/* SPDX-License-Identifier: MIT */
#include "remote/listener.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <systemd/sd-daemon.h>

#include "remote/connection.h"
#include "remote/log_limit.h"

/* fewer than STREAM_BATCH, so that logins end faster than they begin */
#define ACCEPTS_AT_A_TIME 16
/* a listener stays readable while a connection cannot be accepted */
#define PAUSE_USEC 100000u
#define MAPPER_FD_NAME "mapper"
#define WITHOUT_MAPPER "clients must be given the port; ClusPort's own clients know it"

/* A client that has vanished or does not read must not keep its handles. The kernel gives it up
 * after 90 seconds. */
#define KEEPALIVE_IDLE_S 60
#define KEEPALIVE_INTERVAL_S 10
#define SILENCE_LIMIT_MS 90000

struct remote_listener {
    struct remote_listener *next;
    struct remote *remote;
    enum remote_state first_state;
    sd_event_source *io, *pause;
    int fd;
};

union ip_address {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

static struct in6_addr address_as_v6(const union ip_address *a)
{
    struct in6_addr mapped = {.s6_addr = {[10] = 0xff, [11] = 0xff}};

    if (a->any.sa_family == AF_INET6)
        return a->v6.sin6_addr;
    mapped.s6_addr32[3] = a->v4.sin_addr.s_addr;
    return mapped;
}

static void set_client_socket_options(int fd)
{
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &(int){1}, sizeof(int));
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &(int){KEEPALIVE_IDLE_S}, sizeof(int));
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &(int){KEEPALIVE_INTERVAL_S}, sizeof(int));
    setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &(int){SILENCE_LIMIT_MS}, sizeof(int));
}

/* Closes an unauthenticated client if the newest connection exceeds a limit. That may be the newest
 * one itself. */
static void enforce_connection_limits(struct remote *remote)
{
    const bool is_full = map_count(remote->connections) > remote->max_connections;

    if (!is_full && remote->unauthenticated.count <= remote->max_unauthenticated)
        return;
    struct remote_connection *victim =
        container_of(unauthenticated_choose_victim(&remote->unauthenticated),
                     struct remote_connection, unauthenticated);
    if (is_full)
        log_limited(
            "too_many_connections dropped=%s limit=%zu advice=%s", victim->peer,
            remote->max_connections,
            log_quote(
                "each connection needs two open files; check LimitNOFILE, or use more nodes"));
    else
        log_limited("too_many_logins dropped=%s limit=%zu", victim->peer,
                    remote->max_unauthenticated);
    remote_connection_destroy(victim);
}

static int on_listener_pause_end(sd_event_source *, uint64_t, void *userdata)
{
    struct remote_listener *l = userdata;

    sd_event_source_set_enabled(l->io, SD_EVENT_ON);
    return 0;
}

static int on_listener_ready(sd_event_source *source, int fd, uint32_t, void *userdata)
{
    struct remote_listener *l = userdata;
    int r = 0;

    for (unsigned i = 0; r == 0 && i < ACCEPTS_AT_A_TIME; i++) {
        union ip_address peer = {.v6 = {0}};
        socklen_t size = sizeof(peer);
        const int accepted = accept4(fd, &peer.any, &size, SOCK_CLOEXEC | SOCK_NONBLOCK);

        if (accepted < 0) {
            r = -errno;
            break;
        }
        const struct in6_addr address = address_as_v6(&peer);
        set_client_socket_options(accepted);
        r = remote_connection_create(l->remote, accepted, &address, l->first_state);
        if (r == 0)
            enforce_connection_limits(l->remote);
    }
    if (r == 0 || r == -EAGAIN || r == -EINTR || r == -ECONNABORTED)
        return 0;
    log_limited("accept_failed error=%s", log_quote(strerror(-r)));
    if (sd_event_source_set_time_relative(l->pause, PAUSE_USEC) >= 0 &&
        sd_event_source_set_enabled(l->pause, SD_EVENT_ONESHOT) >= 0)
        sd_event_source_set_enabled(source, SD_EVENT_OFF);
    return 0;
}

/* Takes the socket, also on failure. */
static int add_remote_listener(struct remote *remote, int fd, enum remote_state first_state)
{
    struct remote_listener *l = calloc(1, sizeof(*l));
    union ip_address own = {.v6 = {0}};
    socklen_t size = sizeof(own);

    if (!l) {
        close(fd);
        return -ENOMEM;
    }
    *l = (struct remote_listener){
        .next = remote->listeners, .remote = remote, .first_state = first_state, .fd = fd};
    remote->listeners = l;
    if (getsockname(fd, &own.any, &size) < 0 || fcntl(fd, F_SETFL, O_NONBLOCK) < 0)
        return -errno;
    if (first_state == REMOTE_UNBOUND && remote->port == 0)
        remote->port = ntohs(own.any.sa_family == AF_INET6 ? own.v6.sin6_port : own.v4.sin_port);
    int r = sd_event_add_io(remote->loop, &l->io, fd, EPOLLIN, on_listener_ready, l);
    if (r >= 0)
        r = sd_event_add_time(remote->loop, &l->pause, CLOCK_MONOTONIC, UINT64_MAX, 0,
                              on_listener_pause_end, l);
    return MIN(r, 0);
}

/* Returns a listening socket or -errno; -EINVAL if the text is no IP address. */
static int open_tcp_port(const char *address, uint16_t port)
{
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV,
                                   .ai_socktype = SOCK_STREAM};
    struct addrinfo *found;
    char service[8];

    snprintf(service, sizeof(service), "%u", port);
    if (getaddrinfo(address, service, &hints, &found) != 0)
        return -EINVAL;
    _cleanup_close_ int fd = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    int r = fd < 0 ? -errno : 0;
    if (r == 0) {
        setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
        if (found->ai_family == AF_INET6)
            setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){0}, sizeof(int));
        if (bind(fd, found->ai_addr, found->ai_addrlen) < 0 || listen(fd, SOMAXCONN) < 0)
            r = -errno;
    }
    freeaddrinfo(found);
    return r < 0 ? r : TAKE_FD(fd);
}

static int listen_at_port(struct remote *remote, uint16_t port, enum remote_state first_state)
{
    const char *address = remote->options.address;
    int fd = open_tcp_port(address ? address : "::", port);

    if (fd == -EAFNOSUPPORT && !address)
        fd = open_tcp_port("0.0.0.0", port);
    return fd < 0 ? fd : add_remote_listener(remote, fd, first_state);
}

static int listen_by_options(struct remote *remote)
{
    const struct remote_options *o = &remote->options;
    int r = listen_at_port(remote, o->port, REMOTE_UNBOUND);

    if (r < 0) {
        log_error(
            "port_unavailable port=%u error=%s advice=%s", o->port, log_quote(strerror(-r)),
            log_quote(r == -EADDRINUSE
                          ? "ss -ltnp shows which program has it; stop that, or give another --port"
                          : "--address must be an IP address of this machine, and --port one that "
                            "this user may bind"));
        return r;
    }
    r = o->mapper_port != 0 ? listen_at_port(remote, o->mapper_port, REMOTE_MAPPING) : 0;
    if (r < 0)
        log_warning("mapper_unavailable port=%u error=%s consequence=%s", o->mapper_port,
                    log_quote(strerror(-r)), log_quote(WITHOUT_MAPPER));
    return 0;
}

static int listen_at_inherited(struct remote *remote, int count, char **names)
{
    bool has_mapper = false;
    int r = 0;

    for (int i = 0; r == 0 && i < count; i++) {
        const bool is_mapper = strcmp(names[i], MAPPER_FD_NAME) == 0;
        const int fd = SD_LISTEN_FDS_START + i;

        has_mapper |= is_mapper;
        r = sd_is_socket_inet(fd, AF_UNSPEC, SOCK_STREAM, 1, 0) > 0
                ? add_remote_listener(remote, fd, is_mapper ? REMOTE_MAPPING : REMOTE_UNBOUND)
                : -ENOTSOCK;
    }
    if (r == 0 && remote->port == 0)
        r = -ENOTSOCK;
    if (r < 0)
        log_error("port_unavailable error=%s advice=%s", log_quote(strerror(-r)),
                  log_quote("systemd must pass listening TCP sockets; see systemctl status "
                            "clusport-remote.socket"));
    else if (!has_mapper)
        log_info("mapper_unavailable error=%s consequence=%s",
                 log_quote("clusport-remote-mapper.socket is not active: it is masked, or another "
                           "program has port 135"),
                 log_quote(WITHOUT_MAPPER));
    return r;
}

int listeners_open(struct remote *remote)
{
    char **names = NULL;
    const int count = sd_listen_fds_with_names(1, &names);
    const int r = count > 0 ? listen_at_inherited(remote, count, names) : listen_by_options(remote);

    for (int i = 0; i < count; i++)
        free(names[i]);
    free(names);
    return r;
}

void listeners_close(struct remote *remote)
{
    while (remote->listeners) {
        struct remote_listener *l = remote->listeners;

        remote->listeners = l->next;
        sd_event_source_disable_unref(l->io);
        sd_event_source_disable_unref(l->pause);
        close(l->fd);
        free(l);
    }
}
