/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/macro.h"
#include "base/own_fd.h"
#include "lib/notify/port.h"

/* The descriptor of a port is one end of a pair of sockets. It is readable while a call on the port
 * would not wait. A thread that reads a notification updates the descriptor. When the service
 * publishes changes, the event-fd thread updates it. Each session has one such thread for all its
 * ports, which waits on the feed. Ports without a descriptor cost it no time.
 *
 * If the program closes all its descriptors, the other socket is closed too, which wakes the
 * waiting threads. The next call for the descriptor then returns a new one. */

struct notify_event {
    struct lib_event event; /* the handle has the first reference */
    void *api_handle;
    struct own_fd fd, writer;
    bool set; /* the descriptor is readable */
};

static int notify_event_fd(struct lib_event *e)
{
    return own_fd_get(&container_of(e, struct notify_event, event)->fd);
}

static uint32_t event_open_sockets(struct notify_event *e)
{
    const int r = own_fd_open_socket_pair(&e->fd, &e->writer, SOCK_STREAM | SOCK_NONBLOCK);

    if (r < 0)
        return error_from_errno(r);
    e->set = false;
    return 0;
}

static void notify_event_release(struct handle_object *o)
{
    struct notify_event *e = container_of(o, struct notify_event, event.o);
    own_fd_close(&e->fd);
    own_fd_close(&e->writer);
    free(e);
}

static void notify_event_set(struct notify_event *e, bool set)
{
    char byte = 0;

    if (e->set == set)
        return;
    /* This can fail only if the program has closed the sockets, and then no thread waits for
     * them. */
    ssize_t n = set ? send(own_fd_get(&e->writer), &byte, 1, MSG_NOSIGNAL)
                    : recv(own_fd_get(&e->fd), &byte, 1, 0);
    if (n == 1)
        e->set = set;
}

static uint32_t notify_event_create(struct notify_event **ret)
{
    struct notify_event *e = calloc(1, sizeof(*e));
    if (!e)
        return ERR_NOT_ENOUGH_MEMORY;
    e->event.fd = notify_event_fd;
    e->fd = e->writer = OWN_FD_NONE;
    uint32_t error = event_open_sockets(e);
    if (error != 0) {
        free(e);
        return error;
    }
    if (lib_handle_insert(&e->event.o, LIB_HANDLE_EVENT, notify_event_release, &e->api_handle) <
        0) {
        notify_event_release(&e->event.o);
        return ERR_NOT_ENOUGH_MEMORY;
    }
    *ret = e;
    return 0;
}

void notify_event_close(struct notify_event *e)
{
    if (!e)
        return;
    struct handle_object *o = lib_handle_remove(e->api_handle, LIB_HANDLE_EVENT);
    notify_event_set(e, true);
    handle_unref(o);
}

void notify_event_update_locked(struct notify_port *p)
{
    notify_event_set(p->event, notify_port_ready_locked(p));
}

uint32_t notify_event_get(struct notify_port *p, int *ret_fd, HANDLE *ret_handle)
{
    uint32_t error = 0;

    pthread_mutex_lock(&p->lock);
    bool is_new = !p->event || notify_event_fd(&p->event->event) < 0;
    if (p->state >= NOTIFY_CLOSING)
        error = ERR_INVALID_HANDLE;
    else if (!p->event)
        error = notify_event_create(&p->event);
    else if (is_new)
        error = event_open_sockets(p->event);
    ERGO(error == 0, p->event != NULL);
    if (is_new && p->event)
        notify_event_update_locked(p);
    /* Without a session, the first registration starts the thread. */
    if (error == 0 && p->session) {
        error = notify_event_thread_start(p->session);
        if (is_new)
            notify_event_thread_look(p->session);
    }
    if (error == 0 && ret_fd)
        *ret_fd = p->event->fd.number;
    if (error == 0 && ret_handle)
        *ret_handle = p->event->api_handle;
    pthread_mutex_unlock(&p->lock);
    return error;
}

/* ---- the event-fd thread ---- */

/* Returns the first end of the port's lease or of a close's wait, or INT64_MAX. */
static int64_t next_look_at_port_ns(const struct notify_port *p)
{
    const int64_t lease_end_ns = notify_lease_end_ns_locked(p);
    return p->close_due_ns > clock_now_ns(CLOCK_MONOTONIC) ? MIN(lease_end_ns, p->close_due_ns)
                                                           : lease_end_ns;
}

/* Updates the descriptors of all ports of a session, and returns the bits that the thread has to
 * wait for, and until when. */
static uint32_t update_port_events(const struct notify_session *ns, int64_t *ret_until_ns)
{
    uint32_t bits = 0;

    *ret_until_ns = INT64_MAX;
    for (struct notify_port *p = NULL; (p = notify_port_after(p));) {
        pthread_mutex_lock(&p->lock);
        if (p->event && p->session == ns) {
            const int64_t look_ns = next_look_at_port_ns(p);
            *ret_until_ns = MIN(*ret_until_ns, look_ns);
            if (!p->event->set)
                notify_event_update_locked(p);
            bits |= p->port->wake_bits;
        }
        pthread_mutex_unlock(&p->lock);
    }
    return bits;
}

static void *notify_event_thread_main(void *argument)
{
    struct notify_session *ns = argument;
    struct notify_event_thread *t = &ns->events;

    pthread_mutex_lock(&t->lock);
    while (!t->stop) {
        t->look_again = false;
        pthread_mutex_unlock(&t->lock);
        uint64_t generation;
        struct feed *feed = session_mapped_feed(ns->session, &generation);
        uint32_t ticket = feed_ticket(feed);
        int64_t until_ns;
        uint32_t bits = update_port_events(ns, &until_ns);
        const struct timespec until = timespec_from_ns(until_ns);
        pthread_mutex_lock(&t->lock);
        t->feed = feed;
        t->bits = bits;
        t->until_ns = until_ns;
        if (!feed_has_supply(feed)) /* a wait on the shared feed lasts at most a second */
            t->until_ns = MIN(until_ns, clock_now_ns(CLOCK_MONOTONIC) + NS_PER_S);
        if (!t->stop && !t->look_again)
            feed_wait_locked(&t->waiters, &t->lock, feed, ticket, bits,
                             until_ns == INT64_MAX ? NULL : &until);
        feed_unref(feed);
    }
    pthread_mutex_unlock(&t->lock);
    return NULL;
}

uint32_t notify_event_thread_start(struct notify_session *ns)
{
    struct notify_event_thread *t = &ns->events;
    sigset_t all, before;

    pthread_mutex_lock(&t->lock);
    if (!t->runs) {
        sigfillset(&all);
        /* The program's own threads handle its signals. */
        pthread_sigmask(SIG_SETMASK, &all, &before);
        t->runs = pthread_create(&t->id, NULL, notify_event_thread_main, ns) == 0;
        pthread_sigmask(SIG_SETMASK, &before, NULL);
    }
    uint32_t error = t->runs ? 0 : ERR_NOT_ENOUGH_MEMORY;
    pthread_mutex_unlock(&t->lock);
    return error;
}

void notify_event_thread_look(struct notify_session *ns)
{
    struct notify_event_thread *t = &ns->events;

    pthread_mutex_lock(&t->lock);
    t->look_again = true;
    feed_wake_waiters(&t->waiters, &t->lock);
    pthread_mutex_unlock(&t->lock);
}

/* All waiting programs of the user wake with the thread, and the port of a named reader changes
 * with each event. */
void notify_event_thread_follow_locked(const struct notify_port *p)
{
    struct notify_event_thread *t = &p->session->events;
    const int64_t look_ns = next_look_at_port_ns(p);

    pthread_mutex_lock(&t->lock);
    const bool is_covered = t->waiters.list && t->feed == p->reader.feed &&
                            !(p->port->wake_bits & ~t->bits) && t->until_ns <= look_ns;
    pthread_mutex_unlock(&t->lock);
    if (!is_covered)
        notify_event_thread_look(p->session);
}

void notify_event_thread_stop(struct notify_session *ns)
{
    struct notify_event_thread *t = &ns->events;

    pthread_mutex_lock(&t->lock);
    t->stop = true;
    feed_wake_waiters(&t->waiters, &t->lock);
    bool runs = t->runs;
    pthread_mutex_unlock(&t->lock);
    if (runs)
        pthread_join(t->id, NULL);
}
