/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/random.h>
#include <sys/socket.h>

#include "base/log.h"
#include "base/macro.h"
#include "rpc/server_internal.h"

/* A listener stays readable while a connection cannot be accepted, so it is not polled for this
 * long. */
#define PAUSE_USEC 100000u

struct listener {
    struct listener *next;
    struct rpc_server *server;
    const struct rpc_transport_type *transport;
    sd_event_source *io, *pause;
    bool is_paused; /* accept() has failed since the last accepted connection */
    int fd;
};

static void listener_destroy(struct listener *l)
{
    sd_event_source_disable_unref(l->io);
    sd_event_source_disable_unref(l->pause);
    cleanup_close(&l->fd);
    free(l);
}

static bool is_privileged_client(void *, const struct principal *client)
{
    return client->privileged;
}

static void server_set_defaults(struct rpc_server_options *o)
{
    static const uint64_t max[RPC_LIMIT_COUNT] = {
        [RPC_CONNECTIONS] = MAX_CONNECTIONS, [RPC_CONTEXTS] = MAX_CONTEXTS,
        [RPC_MEMORY] = MAX_MEMORY,           [RPC_REGISTRATIONS] = MAX_REGISTRATIONS,
        [RPC_DESCRIPTORS] = MAX_DESCRIPTORS, [RPC_QUESTIONS] = MAX_QUESTIONS,
    };

    if (!o->trusted)
        o->trusted = is_privileged_client;
    if (!o->transports)
        o->transports = rpc_transports;
    for (unsigned i = 0; i < RPC_LIMIT_COUNT; i++)
        if (o->max[i] == 0)
            o->max[i] = max[i];
}

static void open_spare_fd(struct rpc_server *s)
{
    if (s->spare_fd < 0)
        s->spare_fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
}

int rpc_server_create(const struct rpc_server_options *options, struct rpc_server **ret)
{
    struct rpc_server *s = calloc(1, sizeof(*s));
    int r = -ENOMEM;

    if (!s)
        return -ENOMEM;
    s->options = *options;
    server_set_defaults(&s->options);
    s->account = account_create(s->options.max);
    s->associations = map_create();
    if (s->account && s->associations)
        r = poller_create(&s->poller, options->loop);
    if (r < 0) {
        account_unref(s->account);
        map_destroy(s->associations);
        free(s);
        return r;
    }
    /* Each start of the service has other numbers of associations, so that an old one is not taken
     * for a new one. */
    if (getrandom(&s->last_group, sizeof(s->last_group), 0) < 0)
        s->last_group = (uint32_t)getpid();
    s->spare_fd = -1;
    open_spare_fd(s);
    dispose_start();
    sd_event_ref(s->options.loop);
    *ret = s;
    return 0;
}

void rpc_server_destroy(struct rpc_server *s)
{
    struct listener *next;

    if (!s)
        return;
    for (struct listener *l = s->listeners; l; l = next) {
        next = l->next;
        listener_destroy(l);
    }
    while (s->connections)
        server_connection_destroy(s->connections);
    poller_destroy(&s->poller);
    map_destroy(s->associations);
    account_unref(s->account);
    cleanup_close(&s->spare_fd);
    sd_event_unref(s->options.loop);
    free(s);
}

/* Accepts and closes a connection when there are no descriptors left, so that the client does not
 * wait. Returns false if even that is impossible. */
static bool refuse_one_connection(const struct listener *l)
{
    struct rpc_server *s = l->server;
    struct rpc_transport *t;
    int fd;

    cleanup_close(&s->spare_fd);
    fd = accept4(l->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
    t = fd >= 0 ? l->transport->accept(fd, dispose_descriptor) : NULL;
    if (t)
        t->methods->destroy(t);
    open_spare_fd(s);
    return fd >= 0;
}

static void pause_listener(struct listener *l, int error)
{
    if (!l->is_paused)
        log_warning("accept_failed error=%s", log_quote(strerror(error)));
    l->is_paused = true;
    if (sd_event_source_set_time_relative(l->pause, PAUSE_USEC) >= 0 &&
        sd_event_source_set_enabled(l->pause, SD_EVENT_ONESHOT) >= 0)
        sd_event_source_set_enabled(l->io, SD_EVENT_OFF);
}

static int on_listener_pause_ended(sd_event_source *, uint64_t, void *userdata)
{
    struct listener *l = userdata;

    open_spare_fd(l->server);
    sd_event_source_set_enabled(l->io, SD_EVENT_ON);
    return 0;
}

/* Sends a refusal as the answer to the bind that the client is about to send. */
static void send_refusal(struct rpc_transport *t, const char *text)
{
    _cleanup_(buffer_fini) struct buffer pdu = {0};

    pdu_bind_nak_encode(&pdu, 1, PDU_NAK_REASON_NOT_SPECIFIED, text);
    if (!buffer_failed(&pdu) && rpc_transport_protect(t, &pdu) == 0)
        t->methods->send(t, pdu.data, pdu.size, -1);
}

static void admit_connection(struct rpc_server *s, struct rpc_transport *t)
{
    const struct rpc_server_options *o = &s->options;
    struct principal *client = t->methods->principal(t);
    char refusal[RPC_REFUSAL_SIZE] = "";
    struct account *account = NULL;

    if (client && o->admits && !o->admits(o->context, client, refusal))
        send_refusal(t, refusal);
    else if (client)
        account = account_of_process(s->account, client, o->trusted, o->context);
    if (account && !dispose_is_behind(account) && quota_take(&account->of[RPC_CONNECTIONS], 1))
        connection_create(s, t, client, account);
    else
        t->methods->destroy(t);
    account_unref(account);
    principal_unref(client);
}

static int on_listener_readable(sd_event_source *, int fd, uint32_t, void *userdata)
{
    struct listener *l = userdata;
    struct rpc_transport *t;

    open_spare_fd(l->server); /* a refused connection may have been closed only now */
    int accepted = accept4(fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK), error = errno;
    if (accepted < 0) {
        bool gone = error == EAGAIN || error == EINTR || error == ECONNABORTED;
        bool full = error == EMFILE || error == ENFILE;
        if (!gone && !(full && refuse_one_connection(l)))
            pause_listener(l, error);
        return 0;
    }
    l->is_paused = false;
    t = l->transport->accept(accepted, dispose_descriptor);
    if (t)
        admit_connection(l->server, t);
    return 0;
}

static int listener_add_sources(struct listener *l, int fd)
{
    sd_event *loop = l->server->options.loop;
    int r = sd_event_add_io(loop, &l->io, fd, EPOLLIN, on_listener_readable, l);

    if (r >= 0)
        r = sd_event_add_time_relative(loop, &l->pause, CLOCK_MONOTONIC, PAUSE_USEC, 0,
                                       on_listener_pause_ended, l);
    return r < 0 ? r : sd_event_source_set_enabled(l->pause, SD_EVENT_OFF);
}

/* Returns the transport for the socket's family, or NULL. */
static const struct rpc_transport_type *find_transport(const struct rpc_server *s, int fd)
{
    const struct rpc_transport_type *t = s->options.transports;
    int family = AF_UNSPEC;
    socklen_t size = sizeof(family);

    if (getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &family, &size) < 0)
        return NULL;
    while (t->prefix && t->family != family)
        t++;
    return t->prefix ? t : NULL;
}

int rpc_server_listen(struct rpc_server *s, int fd)
{
    struct listener *l = calloc(1, sizeof(*l));
    int r = -EAFNOSUPPORT;

    if (!l) {
        close(fd);
        return -ENOMEM;
    }
    l->server = s;
    l->fd = fd;
    l->transport = find_transport(s, fd);
    /* Clients may not send descriptors. If the kernel cannot refuse them, server_dispose.c closes
     * them. */
    setsockopt(fd, SOL_SOCKET, SO_PASSRIGHTS, &(int){0}, sizeof(int));
    /* accept() must not block the loop if a connection has ended before it. */
    if (l->transport)
        r = fcntl(fd, F_SETFL, O_NONBLOCK) < 0 ? -errno : listener_add_sources(l, fd);
    if (r < 0) {
        listener_destroy(l);
        return r;
    }
    l->next = s->listeners;
    s->listeners = l;
    return 0;
}
