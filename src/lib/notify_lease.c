/* SPDX-License-Identifier: MIT */
#include "base/clock.h"
#include "base/macro.h"
#include "lib/notify_port.h"
#include "lib/session_internal.h"
#include "rpc/rpc_interface.h"

/* A frozen service neither hangs up nor writes to the feed. So a port that asks for "port.current"
 * or "port.stale" holds a lease. One thread asks the service for all ports of a session, and each
 * answer renews their leases. That thread may hang with the service, so the threads that wait on a
 * port notice the end of its lease themselves.
 *
 * A service that was silent may lag behind its cluster, and a new connection cannot know that it
 * was. So only a sync begins a lease. */

#define RENEW_MS 1000
#define LEASE_MS 3000

enum lease_need { NEEDS_NOTHING, NEEDS_ANSWER, NEEDS_SYNC };

static int64_t lease_age_ms(const struct notify_port *p)
{
    return clock_now_ms(CLOCK_BOOTTIME) - p->lease.asked_ms;
}

static bool has_lease(const struct notify_port *p)
{
    return p->lease.asked_ms != 0 && lease_age_ms(p) < LEASE_MS;
}

void notify_lease_await(struct notify_port *p)
{
    const struct timespec deadline = clock_deadline(LEASE_MS * NS_PER_MS);

    pthread_mutex_lock(&p->lock);
    while (p->state == NOTIFY_BOUND && p->port->wanted_currency && !has_lease(p)) {
        struct feed *feed = p->reader.feed;
        const uint32_t ticket = feed_ticket(feed);
        if (!feed_has_quorum(feed) || feed_wait_locked(&p->waiters, &p->lock, feed, ticket,
                                                       p->port->wake_bits, &deadline) < 0)
            break;
    }
    pthread_mutex_unlock(&p->lock);
}

int64_t notify_lease_end_ns_locked(const struct notify_port *p)
{
    if (!has_lease(p))
        return INT64_MAX;
    return clock_now_ns(CLOCK_MONOTONIC) + (LEASE_MS - lease_age_ms(p)) * NS_PER_MS;
}

const char *notify_stale_reason_locked(const struct notify_port *p)
{
    if (session_generation(p->session->session) != p->generation)
        return "disconnected";
    if (p->port->quorum_lost)
        return "no-quorum";
    if (p->lease.asked_ms == 0 && p->port->told == PORT_CURRENT) /* the connection is a new one */
        return "disconnected";
    return has_lease(p) ? NULL : "no-answer";
}

bool notify_port_wants_lease_locked(const struct notify_port *p, const struct session *s)
{
    return p->state == NOTIFY_BOUND && p->session->session == s && p->port->wanted_currency;
}

static enum lease_need need_of_lease(const struct notify_port *p)
{
    if (!has_lease(p))
        return NEEDS_SYNC;
    return lease_age_ms(p) >= RENEW_MS ? NEEDS_ANSWER : NEEDS_NOTHING;
}

/* Returns whether any port of the session wants a lease. *ret is the greatest need among the ports
 * of this connection. */
static bool find_lease_need(const struct session *s, uint64_t generation, enum lease_need *ret)
{
    bool has_any = false;
    *ret = NEEDS_NOTHING;
    for (struct notify_port *p = NULL; (p = notify_port_after(p));) {
        pthread_mutex_lock(&p->lock);
        if (notify_port_wants_lease_locked(p, s)) {
            const enum lease_need need = need_of_lease(p);
            has_any = true;
            if (p->generation == generation && need > *ret)
                *ret = need;
        }
        pthread_mutex_unlock(&p->lock);
    }
    return has_any;
}

/* Returns whether the service has told the last revision of its node. */
static bool read_node_head(struct session *s, uint64_t generation, uint64_t *ret)
{
    _cleanup_(session_client_unrefp) struct rpc_client *client = session_present_client(s);
    struct private_FeedHead a = {0};
    if (!client || session_generation(s) != generation)
        return false;
    if (rpc_client_call(client, &rpc_private, &private_op_FeedHead, &a, NULL) != 0)
        return false;
    *ret = (uint64_t)a.revision;
    return true;
}

/* A copy of the feed can lag although the service answers. It must have the changes of a sync at
 * once, and those of another answer by the next one: until then they may just be on their way. */
static void renew_lease_locked(struct notify_port *p, struct notify_lease answer, bool is_sync)
{
    const bool had_lease = has_lease(p);
    if (!had_lease && !is_sync)
        return;
    const uint64_t due = had_lease ? p->lease.head : answer.head;
    const bool lags = due >= port_reader_end(&p->reader);
    if (lags)
        p->reader.expected = due + 1;
    p->lease = answer;
    if (!had_lease || lags)
        notify_port_changed_locked(p);
}

bool notify_leases_renew(struct session *s)
{
    const uint64_t generation = session_generation(s);
    struct notify_lease answer = {.asked_ms = clock_now_ms(CLOCK_BOOTTIME)};
    enum lease_need need;

    if (!find_lease_need(s, generation, &need))
        return true;
    if (need == NEEDS_NOTHING)
        return false;
    const bool is_sync =
        need == NEEDS_SYNC && notify_read_cluster_head(s, generation, &answer.head);
    if (!is_sync && !read_node_head(s, generation, &answer.head))
        return false;
    for (struct notify_port *p = NULL; (p = notify_port_after(p));) {
        pthread_mutex_lock(&p->lock);
        if (notify_port_wants_lease_locked(p, s) && p->generation == generation)
            renew_lease_locked(p, answer, is_sync);
        pthread_mutex_unlock(&p->lock);
    }
    return false;
}
