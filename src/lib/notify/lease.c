/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/macro.h"
#include "lib/notify/port.h"
#include "lib/notify/turn.h"
#include "lib/session/internal.h"
#include "rpc/rpc_interface.h"

/* A frozen service neither hangs up nor writes to the feed. So a port that asks for "port.current"
 * or "port.stale" holds a lease. One thread asks the service for all ports of a session, and each
 * answer renews their leases. That thread may hang with the service, so the threads that wait on a
 * port notice the end of its lease themselves.
 *
 * A service that was silent may lag behind its cluster, and a new connection cannot know that it
 * was. So the first lease begins with a sync. Further ports need none: it waits for the disk, and
 * the other leases would run out meanwhile. An answer that names an obstacle ends all leases.
 * For the alarm of a state port, "checking" is no obstacle, because its reads report that for the
 * selected objects. */

#define RENEW_MS 1000
#define LEASE_MS 3000

/* The leases of the ports of one connection. */
struct lease_survey {
    bool is_any_held, is_any_due, has_alarm;
};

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
    while (p->state == NOTIFY_BOUND && p->port->wanted_currency && !has_lease(p) &&
           !p->lease.feed.lacks_states) {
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
    const int64_t turn_end_ns = p->turn ? notify_turn_lease_end_ns_locked(p) : INT64_MAX;
    if (!has_lease(p))
        return turn_end_ns;
    return MIN(clock_now_ns(CLOCK_MONOTONIC) + (LEASE_MS - lease_age_ms(p)) * NS_PER_MS,
               turn_end_ns);
}

const char *notify_stale_reason_locked(const struct notify_port *p)
{
    if (session_generation(p->session->session) != p->generation)
        return "disconnected";
    if (p->port->quorum_lost)
        return "no-quorum";
    if (*p->lease.feed.obstacle)
        return p->lease.feed.obstacle;
    if (p->lease.asked_ms == 0 && p->port->told == PORT_CURRENT) /* the connection is a new one */
        return "disconnected";
    return has_lease(p) ? NULL : "no-answer";
}

bool notify_port_wants_lease_locked(const struct notify_port *p, const struct session *s)
{
    return p->state == NOTIFY_BOUND && p->session->session == s && p->port->wanted_currency;
}

/* Returns whether any port of the session wants a lease. */
static bool survey_leases(const struct session *s, uint64_t generation, struct lease_survey *ret)
{
    bool has_any = false;
    *ret = (struct lease_survey){0};
    for (struct notify_port *p = NULL; (p = notify_port_after(p));) {
        pthread_mutex_lock(&p->lock);
        if (notify_port_wants_lease_locked(p, s)) {
            has_any = true;
            if (p->generation == generation) {
                ret->is_any_held |= has_lease(p);
                ret->has_alarm |= p->is_alarm;
                ret->is_any_due |= !has_lease(p) || lease_age_ms(p) >= RENEW_MS;
            }
        }
        pthread_mutex_unlock(&p->lock);
    }
    return has_any;
}

static uint32_t call_on_connection(struct session *s, uint64_t generation, const struct rpc_op *op,
                                   void *args, struct rpc_arena *arena)
{
    if (generation == 0)
        return session_ask(s, op, args, arena);
    _cleanup_(session_client_unrefp) struct rpc_client *client = session_present_client(s);
    if (!client || session_generation(s) != generation)
        return ERR_RPC_S_SERVER_UNAVAILABLE;
    const uint32_t error = rpc_client_call(client, &rpc_private, op, args, arena);
    return error ? error : rpc_op_status(op, args);
}

uint32_t notify_read_feed_state(struct session *s, uint64_t generation,
                                struct notify_feed_state *ret)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_FeedState a = {0};
    const uint32_t error = call_on_connection(s, generation, &private_op_FeedState, &a, &arena);
    if (error != 0)
        return error;
    *ret =
        (struct notify_feed_state){.head = (uint64_t)a.revision, .lacks_states = !a.knows_states};
    snprintf(ret->obstacle, sizeof(ret->obstacle), "%s", a.obstacle ? a.obstacle : "");
    return 0;
}

/* A copy of the feed can lag although the service answers. It must have the changes of the first
 * answer at once, and those of another by the next one: until then they may be on their way. */
static void renew_lease_locked(struct notify_port *p, const struct notify_lease *answer,
                               bool may_begin)
{
    const bool had_lease = has_lease(p);
    if (*answer->feed.obstacle || (!had_lease && !may_begin)) {
        const bool is_news = strcmp(p->lease.feed.obstacle, answer->feed.obstacle) != 0 ||
                             p->lease.feed.lacks_states != answer->feed.lacks_states;
        if (!is_news)
            return;
        p->lease = (struct notify_lease){.feed = answer->feed};
        notify_port_changed_locked(p);
        return;
    }
    const uint64_t due = had_lease ? p->lease.feed.head : answer->feed.head;
    const bool lags = due >= port_reader_end(&p->reader);
    if (lags)
        p->reader.expected = due + 1;
    p->lease = *answer;
    if (!had_lease || lags)
        notify_port_changed_locked(p);
}

bool notify_leases_renew(struct session *s)
{
    const uint64_t generation = session_generation(s);
    struct notify_lease answer = {.asked_ms = clock_now_ms(CLOCK_BOOTTIME)};
    struct lease_survey leases;

    if (!survey_leases(s, generation, &leases))
        return true;
    if (!leases.is_any_due || notify_read_feed_state(s, generation, &answer.feed) != 0)
        return false;
    const bool is_checking = strcmp(answer.feed.obstacle, "checking") == 0;
    const bool may_begin =
        !answer.feed.lacks_states &&
        (!*answer.feed.obstacle || (is_checking && leases.has_alarm)) &&
        (leases.is_any_held || notify_read_cluster_head(s, generation, &answer.feed.head));
    struct notify_lease for_alarms = answer;
    if (is_checking)
        for_alarms.feed.obstacle[0] = '\0';
    for (struct notify_port *p = NULL; (p = notify_port_after(p));) {
        pthread_mutex_lock(&p->lock);
        if (notify_port_wants_lease_locked(p, s) && p->generation == generation)
            renew_lease_locked(p, p->is_alarm ? &for_alarms : &answer, may_begin);
        pthread_mutex_unlock(&p->lock);
    }
    return false;
}
