/* SPDX-License-Identifier: MIT */
#include <stdlib.h>

#include "base/clock.h"
#include "base/macro.h"
#include "lib/notify/port.h"
#include "lib/session/internal.h"
#include "rpc/slow_job.h"

/* Ends the registrations of a handle that the program closes. They end after all changes so far,
 * so their HANDLE_CLOSE may have to wait for the service.
 *
 * Programs end their loop by closing the cluster handle, so that wait is limited. Only waiting
 * counts: a program that is slow to read loses nothing while the service answers. */

#define CLUSTER_CLOSE_WAIT_MS 3000

/* One attempt to get the complete feed of the current service. */
struct feed_attempt {
    struct slow_job job;
    struct notify_session *session;
    struct feed *feed; /* NULL after a failure */
    uint64_t generation;
};

static void feed_attempt_run(struct slow_job *job)
{
    struct feed_attempt *a = container_of(job, struct feed_attempt, job);
    session_feed_now(a->session->session, &a->feed, &a->generation);
}

static void feed_attempt_destroy(struct slow_job *job)
{
    struct feed_attempt *a = container_of(job, struct feed_attempt, job);
    feed_unref(a->feed);
    notify_session_unref(a->session);
    free(a);
}

/* Switches the port to the complete feed, and returns false if the attempt did not end by due_ns,
 * or could not be made. 0 is no limit. It releases the lock in the meantime. */
static bool notify_port_catch_up_locked(struct notify_port *p, int64_t due_ns)
{
    struct feed_attempt *a = calloc(1, sizeof(*a));
    if (!a)
        return false;
    a->job = (struct slow_job){.run = feed_attempt_run, .destroy = feed_attempt_destroy};
    a->session = notify_session_ref(p->session);
    pthread_mutex_unlock(&p->lock);

    if (!due_ns)
        feed_attempt_run(&a->job);
    const bool has_ended = !due_ns || slow_job_run_until(&a->job, due_ns) == 0;
    if (has_ended) {
        pthread_mutex_lock(&p->lock);
        if (a->feed && p->state == NOTIFY_BOUND) {
            notify_port_switch_feed_locked(p, a->feed, a->generation);
            notify_port_changed_locked(p);
        }
        pthread_mutex_unlock(&p->lock);
        feed_attempt_destroy(&a->job);
    }
    pthread_mutex_lock(&p->lock);
    return has_ended;
}

/* Returns whether the port has not switched to the current connection yet, or there is none. */
static bool notify_port_is_behind_locked(const struct notify_port *p)
{
    return session_generation(p->session->session) != p->generation;
}

static bool notify_port_has_owner_locked(const struct notify_port *p, uint64_t owner)
{
    return p->state == NOTIFY_BOUND && port_has_owner(p->port, owner);
}

static void limit_closes_locked(struct notify_port *p, int64_t due_ns)
{
    port_limit_closes(p->port);
    p->close_due_ns = due_ns;
}

/* Returns whether the port has a HANDLE_CLOSE or a loss to report by due_ns. */
static bool end_registrations_locked(struct notify_port *p, uint64_t owner, int64_t closed_ns,
                                     int64_t due_ns, bool is_in_time)
{
    const uint64_t end = port_reader_end(&p->reader);
    const bool is_behind = notify_port_is_behind_locked(p);

    if (is_behind || !is_in_time)
        port_handle_closed_disconnected(p->port, owner, closed_ns);
    else
        port_handle_closed(p->port, owner, end);
    const bool is_end_unknown = !is_behind && !is_in_time; /* no new connection will tell it */
    const bool is_limited = due_ns && (is_end_unknown || port_owes_close(p->port, owner));
    if (is_limited)
        limit_closes_locked(p, due_ns);
    else if (is_end_unknown)
        port_resolve_closes(p->port, 0, end, end);
    notify_port_changed_locked(p);
    return is_limited;
}

int64_t notify_handle_closed(const void *handle, bool is_cluster)
{
    const uint64_t owner = lib_handle_number(handle);
    /* Must be earlier than the start of a service that is found below. */
    const int64_t closed_ns = clock_now_ns(CLOCK_MONOTONIC);
    const int64_t due_ns = is_cluster ? closed_ns + CLUSTER_CLOSE_WAIT_MS * NS_PER_MS : 0;
    bool is_limited = false;

    for (struct notify_port *p = NULL; (p = notify_port_after(p));) {
        bool is_in_time = true;

        pthread_mutex_lock(&p->lock);
        /* This is for handles that were closed before the cluster. */
        if (is_cluster && p->state == NOTIFY_BOUND && port_owes_close(p->port, owner)) {
            limit_closes_locked(p, due_ns);
            notify_port_changed_locked(p);
            is_limited = true;
        }
        if (notify_port_has_owner_locked(p, owner) &&
            (notify_port_is_behind_locked(p) || session_copies_feed(p->session->session)))
            is_in_time = notify_port_catch_up_locked(p, due_ns);
        if (notify_port_has_owner_locked(p, owner))
            is_limited |= end_registrations_locked(p, owner, closed_ns, due_ns, is_in_time);
        pthread_mutex_unlock(&p->lock);
    }
    return is_limited ? due_ns : 0;
}

void notify_close_postpone_locked(struct notify_port *p)
{
    p->close_due_ns = clock_now_ns(CLOCK_MONOTONIC) + CLUSTER_CLOSE_WAIT_MS * NS_PER_MS;
    if (p->event)
        notify_event_thread_look(p->session);
}

bool notify_close_give_up_locked(struct notify_port *p)
{
    if (p->close_due_ns > clock_now_ns(CLOCK_MONOTONIC)) /* it has just been postponed */
        return false;
    p->close_due_ns = 0;
    return port_cut_closes(p->port, port_reader_end(&p->reader));
}
