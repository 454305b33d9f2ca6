/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <time.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/macro.h"
#include "lib/session/internal.h"
#include "rpc/rpc_interface.h"

/* A session that knows several nodes leaves a node that has no quorum or hangs, as soon as another
 * node has quorum. It keeps its connection during the search, so it loses nothing if no node is
 * better.
 *
 * A session with ports checks its node in a thread of its own, because a search must delay neither
 * events nor calls. A session without ports has no threads, and checks before a call. */

#define CHECK_INTERVAL_MS 1000
#define GRACE_MS 3000         /* before the first search of a session with ports */
#define LONGEST_PAUSE_MS 8000 /* between two searches that find no better node */

/* Returns 0 if the node has quorum, ERROR_CLUSTER_NODE_NOT_READY if it has none, or the error of
 * the call. */
static uint32_t check_connected_node(struct session *s, struct rpc_client *client)
{
    uint64_t generation;
    _cleanup_(feed_unrefp) struct feed *feed = session_mapped_feed(s, &generation);
    /* The watch thread keeps a copy up to date, and notices a service that hangs. */
    if (feed && session_copies_feed(s) && generation == session_generation(s))
        return feed_has_quorum(feed) ? 0 : ERR_CLUSTER_NODE_NOT_READY;
    return service_check_quorum(client);
}

/* Searches for a better node if the check is due and the connected node is unusable. If
 * `waits_first` is true, the first check without quorum only starts a pause. Returns ERROR_TIMEOUT
 * if the node hangs and the session stays there, and otherwise 0. */
static uint32_t leave_unusable_node(struct session *s, bool waits_first)
{
    struct majority_search *m = &s->majority;
    pthread_mutex_lock(&s->lock);
    const uint64_t generation = s->generation;
    const bool is_due =
        m->has_other_nodes && !m->is_checking && clock_now_ms(CLOCK_MONOTONIC) >= m->due_ms;
    m->is_checking |= is_due;
    const int pause_ms = m->pause_ms;
    pthread_mutex_unlock(&s->lock);
    if (!is_due)
        return 0;

    _cleanup_(session_client_unrefp) struct rpc_client *client = session_present_client(s);
    const uint32_t error = client ? check_connected_node(s, client) : 0;
    const bool is_unusable = error == ERR_CLUSTER_NODE_NOT_READY || error == ERR_TIMEOUT;
    if (is_unusable && (pause_ms > 0 || !waits_first || error == ERR_TIMEOUT))
        session_change_node(s, generation);

    pthread_mutex_lock(&s->lock);
    const bool has_stayed = s->generation == generation;
    m->is_checking = false;
    if (has_stayed && is_unusable) {
        m->pause_ms =
            MIN(MAX(2 * pause_ms, waits_first ? GRACE_MS : CHECK_INTERVAL_MS), LONGEST_PAUSE_MS);
        m->due_ms = clock_now_ms(CLOCK_MONOTONIC) + m->pause_ms +
                    (s->remote ? random_below(SESSION_SPREAD_MS) : 0);
    } else if (has_stayed) {
        m->pause_ms = 0;
        m->due_ms = clock_now_ms(CLOCK_MONOTONIC) + CHECK_INTERVAL_MS;
    }
    if (client && error == 0 && !s->connecting)
        free(TAKE_PTR(s->other)); /* the session's history works, so no other one replaces it */
    pthread_mutex_unlock(&s->lock);
    return has_stayed && error == ERR_TIMEOUT ? error : 0;
}

uint32_t session_majority_check(struct session *s)
{
    pthread_mutex_lock(&s->lock);
    const bool is_needed = s->majority.has_other_nodes && !s->majority.has_thread;
    pthread_mutex_unlock(&s->lock);
    return is_needed ? leave_unusable_node(s, false) : 0;
}

/* Pauses before the first search. Ports report the loss in that time, and an election ends without
 * moving programs. */
static void *majority_thread(void *argument)
{
    struct session *s = argument;
    is_session_thread = true;
    pthread_mutex_lock(&s->lock);
    while (!s->ending) {
        const int64_t until_ms =
            MAX(s->majority.due_ms, clock_now_ms(CLOCK_MONOTONIC) + CHECK_INTERVAL_MS);
        const struct timespec until = {until_ms / 1000, until_ms % 1000 * 1000000};
        if (pthread_cond_timedwait(&s->settled, &s->lock, &until) == 0)
            continue;
        pthread_mutex_unlock(&s->lock);
        leave_unusable_node(s, true);
        pthread_mutex_lock(&s->lock);
    }
    pthread_mutex_unlock(&s->lock);
    return NULL;
}

void session_majority_start(struct session *s)
{
    struct majority_search *m = &s->majority;
    pthread_mutex_lock(&s->lock);
    if (m->has_other_nodes && !m->has_thread)
        m->has_thread = pthread_create(&m->thread, NULL, majority_thread, s) == 0;
    pthread_mutex_unlock(&s->lock);
}

void session_majority_reset_locked(struct session *s, const struct attempt_result *connected)
{
    s->majority.has_other_nodes = connected->has_other_nodes;
    s->majority.pause_ms = 0;
    s->majority.due_ms =
        clock_now_ms(CLOCK_MONOTONIC) + (connected->may_have_better_node ? 0 : CHECK_INTERVAL_MS);
}
