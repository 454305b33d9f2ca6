/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <time.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/macro.h"
#include "lib/notify/port.h"
#include "lib/session/internal.h"
#include "rpc/rpc_interface.h"

/* The common data of the ports of a session, and the events that concern all of them: the
 * connection is lost or restored. */

static pthread_mutex_t sessions_lock = PTHREAD_MUTEX_INITIALIZER;
static struct notify_session *first_session;

static void forget_notify_sessions(void)
{
    pthread_mutex_init(&sessions_lock, NULL);
    first_session = NULL;
}
FORGET_AFTER_FORK(forget_notify_sessions)

/* ---- the table of ports, from which the service lists them ---- */

static struct notify_session *find_notify_session_locked(const struct session *s)
{
    struct notify_session *ns = first_session;
    while (ns && ns->session != s)
        ns = ns->next;
    return ns;
}

/* Moves the table to memory that the service reads, once for each connection. If this fails, the
 * service cannot list these ports, but they work, and the next new port tries again. */
static void share_port_table(struct session *s)
{
    uint64_t generation = session_generation(s);

    pthread_mutex_lock(&sessions_lock);
    struct notify_session *ns = find_notify_session_locked(s);
    bool wanted = ns && ns->table && generation != 0 && ns->shared != generation;
    if (wanted)
        ns->shared = generation;
    pthread_mutex_unlock(&sessions_lock);
    if (!wanted)
        return;

    _cleanup_(session_client_unrefp) struct rpc_client *client = session_present_client(s);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    _cleanup_close_ int fd = -1;
    struct private_OpenPortTable a = {0};
    const bool is_answered =
        client &&
        rpc_client_call_fd(client, &rpc_private, &private_op_OpenPortTable, &a, &arena, &fd) == 0 &&
        a.result == 0;

    pthread_mutex_lock(&sessions_lock);
    /* The last port may have been closed during the call to the service. */
    ns = find_notify_session_locked(s);
    if (ns && ns->table && ns->shared == generation &&
        (!is_answered || (fd >= 0 && port_table_move(ns->table, fd) < 0)))
        ns->shared = 0;
    pthread_mutex_unlock(&sessions_lock);
}

/* ---- the connection ---- */

static void on_connection_lost(struct session *s)
{
    for (struct notify_port *p = NULL; (p = notify_port_after(p));) {
        pthread_mutex_lock(&p->lock);
        if (notify_port_wants_lease_locked(p, s))
            notify_port_changed_locked(p);
        pthread_mutex_unlock(&p->lock);
    }
}

static void on_connection_given_up(struct session *s)
{
    for (struct notify_port *p = NULL; (p = notify_port_after(p));) {
        pthread_mutex_lock(&p->lock);
        if (p->state == NOTIFY_BOUND && p->session->session == s) {
            port_cluster_lost(p->port, port_reader_end(&p->reader));
            notify_port_changed_locked(p);
        }
        pthread_mutex_unlock(&p->lock);
    }
}

static bool on_connection_back(struct session *s)
{
    _cleanup_(feed_unrefp) struct feed *feed = NULL;
    uint64_t generation = 0;
    bool is_done = true;

    if (session_feed(s, &feed, &generation) != 0)
        return false;
    share_port_table(s); /* before the loop, in which each port writes its counters again */
    for (struct notify_port *p = NULL; (p = notify_port_after(p));) {
        pthread_mutex_lock(&p->lock);
        if (p->state == NOTIFY_BOUND && p->session->session == s) {
            notify_port_switch_feed_locked(p, feed, generation);
            if (p->port->is_cut_off) /* another thread had switched before this one gave up */
                port_reconnected(p->port, port_reader_end(&p->reader));
            if (notify_rollback_check_locked(p, p->doubt.restart) != 0)
                is_done = false;
            notify_port_changed_locked(p);
        }
        pthread_mutex_unlock(&p->lock);
    }
    return is_done;
}

static bool check_ports_of_session(struct session *s)
{
    const bool has_no_doubts = notify_rollback_settle(s);
    const bool has_all_snapshots = notify_snapshots_supply(s);
    const bool has_no_leases = notify_leases_renew(s);
    const bool has_all_groups = notify_groups_supply(s);
    return has_no_doubts && has_all_snapshots && has_no_leases && has_all_groups;
}

uint32_t notify_session_check_ports(struct notify_session *ns)
{
    return session_repeat(ns->session, check_ports_of_session);
}

/* ---- sessions ---- */

static struct notify_session *notify_session_create(struct session *s)
{
    struct notify_session *ns = calloc(1, sizeof(*ns));
    if (!ns)
        return NULL;
    if (feed_waiters_init(&ns->events.waiters) < 0) {
        free(ns);
        return NULL;
    }
    pthread_mutex_init(&ns->events.lock, NULL);
    /* Without the table the service cannot list these ports. It cannot read the memory of another
     * machine. */
    if (!s->remote)
        port_table_create(&ns->table);
    ns->session = session_ref(s);
    return ns;
}

uint32_t notify_session_open(struct session *s, struct notify_session **ret)
{
    static const struct session_watch watch = {
        .lost = on_connection_lost, .given_up = on_connection_given_up, .back = on_connection_back};

    pthread_mutex_lock(&sessions_lock);
    struct notify_session *ns = find_notify_session_locked(s);
    if (!ns && (ns = notify_session_create(s))) {
        ns->next = first_session;
        first_session = ns;
    }
    if (ns)
        ns->references++;
    pthread_mutex_unlock(&sessions_lock);
    if (!ns)
        return ERR_NOT_ENOUGH_MEMORY;

    uint32_t error = session_watch_start(s, &watch);
    if (error != 0) {
        notify_session_unref(ns);
        return error;
    }
    share_port_table(s);
    *ret = ns;
    return 0;
}

struct notify_session *notify_session_ref(struct notify_session *ns)
{
    pthread_mutex_lock(&sessions_lock);
    ns->references++;
    pthread_mutex_unlock(&sessions_lock);
    return ns;
}

void notify_session_unref(struct notify_session *ns)
{
    if (!ns)
        return;
    pthread_mutex_lock(&sessions_lock);
    bool last = --ns->references == 0;
    if (last) {
        struct notify_session **link = &first_session;
        while (*link != ns)
            link = &(*link)->next;
        *link = ns->next;
    }
    pthread_mutex_unlock(&sessions_lock);
    if (!last)
        return;
    notify_event_thread_stop(ns);
    feed_waiters_fini(&ns->events.waiters);
    pthread_mutex_destroy(&ns->events.lock);
    port_table_destroy(ns->table);
    session_unref(ns->session);
    free(ns);
}
