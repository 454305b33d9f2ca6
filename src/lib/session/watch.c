/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/macro.h"
#include "lib/session/internal.h"

/* Each session with a port has a watch thread. It waits on the connection's descriptor and on a
 * pipe, and reconnects after a loss, so that ports continue even if the program calls no function.
 * If the service is on another machine, the thread follows its changes instead (session/copy.c).
 *
 * If the program closes all its descriptors, as daemons do, the closed pipe wakes the thread. It
 * then creates another pipe and reconnects. */

/* The program may close the descriptors just before the thread waits on their numbers. So the
 * thread wakes up regularly and checks them, at first after a short time. */
#define FIRST_LOOK_MS 4
#define LAST_LOOK_MS 1024

/* Returns whether the watch must end. If not, *ret_fd hangs up when it must, or is -1 if the
 * process has too many open files. */
static bool watch_is_stopped(struct session *s, int *ret_fd)
{
    pthread_mutex_lock(&s->lock);
    bool stopped = s->ending;
    if (!stopped && (own_fd_get(&s->stopped) < 0 || own_fd_get(&s->stop) < 0))
        own_fd_open_pipe(&s->stopped, &s->stop, 0);
    *ret_fd = own_fd_get(&s->stopped);
    pthread_mutex_unlock(&s->lock);
    return stopped;
}

/* Makes *copy a copy of the descriptor that hangs up when the connection of this generation ends.
 * With a copy, another thread can close the client in the meantime. A copy that is still valid
 * stays: the program could take its number while it is made or closed. There is no copy if the
 * connection is not the current one any more. Returns whether the program has closed the
 * connection's descriptor. */
static bool copy_hang_up_fd(struct session *s, uint64_t generation, struct own_fd *copy)
{
    pthread_mutex_lock(&s->lock);
    bool is_present = s->client && s->generation == generation;
    int watched = is_present ? rpc_client_watch_fd(s->client) : -1;
    if (watched < 0)
        own_fd_close(copy);
    else if (own_fd_get(copy) < 0)
        own_fd_duplicate(copy, watched);
    pthread_mutex_unlock(&s->lock);
    return is_present && watched < 0;
}

/* Waits for a time. Returns true if the watch must end. */
static bool wait_for_stop(struct session *s, int ms)
{
    struct pollfd stop = {.events = POLLIN};
    if (watch_is_stopped(s, &stop.fd))
        return true;
    int n = poll(&stop, 1, ms);
    if (n < 0 && errno != EINTR) /* poll() failed for lack of memory */
        nanosleep(&(struct timespec){.tv_nsec = ms * NS_PER_MS}, NULL);
    return n > 0 && watch_is_stopped(s, &stop.fd);
}

/* Waits until the connection of this generation is lost. Returns true if the watch must end. */
static bool wait_for_hang_up(struct session *s, uint64_t generation)
{
    for (int look_ms = FIRST_LOOK_MS; session_generation(s) == generation;
         look_ms = MIN(look_ms * 2, LAST_LOOK_MS)) {
        session_follow_copy(s, generation);
        if (copy_hang_up_fd(s, generation, &s->hang_up)) {
            session_detach(s, generation);
            continue;
        }
        if (own_fd_get(&s->hang_up) < 0) { /* too many open files, or a new connection */
            if (wait_for_stop(s, SESSION_RETRY_STEP_MS))
                return true;
            continue;
        }
        struct pollfd fds[] = {{.events = POLLIN}, {.fd = s->hang_up.number, .events = POLLRDHUP}};
        if (watch_is_stopped(s, &fds[0].fd))
            return true;
        if (fds[0].fd < 0 || poll(fds, ARRAY_SIZE(fds), look_ms) < 0) {
            if (wait_for_stop(s, SESSION_RETRY_FIRST_MS))
                return true;
            continue;
        }
        if (fds[1].revents)
            session_detach(s, generation);
    }
    return false;
}

/* Waits for a random time, or until another thread has connected or the session ends. */
static void wait_for_turn_to_log_in(struct session *s)
{
    const int64_t until_ms = clock_now_ms(CLOCK_MONOTONIC) + random_below(SESSION_SPREAD_MS);
    const struct timespec until = {until_ms / 1000, until_ms % 1000 * 1000000};
    pthread_mutex_lock(&s->lock);
    while (!s->ending && (!s->client || rpc_client_broken(s->client)) &&
           pthread_cond_timedwait(&s->settled, &s->lock, &until) == 0)
        ;
    pthread_mutex_unlock(&s->lock);
}

/* A loss lasts until the ports can use a new connection. */
struct connection_loss {
    enum { LOSS_NONE, LOSS_RECENT, LOSS_REPORTED } state;
    int64_t since_ms;
};

static void report_long_loss(struct session *s, struct connection_loss *loss)
{
    if (loss->state == LOSS_RECENT &&
        clock_now_ms(CLOCK_MONOTONIC) - loss->since_ms >= SESSION_RETRY_MS) {
        loss->state = LOSS_REPORTED;
        s->watch->given_up(s);
    }
}

/* Tries to connect until it succeeds. Returns true if the watch must end. */
static bool connect_again(struct session *s, struct connection_loss *loss, uint64_t *ret_generation)
{
    for (int step = SESSION_RETRY_FIRST_MS;; step = MIN(step * 2, SESSION_RETRY_STEP_MS)) {
        _cleanup_(session_client_unrefp) struct rpc_client *client = NULL;
        if (s->remote)
            wait_for_turn_to_log_in(s);
        if (session_attach(s, &client, ret_generation) == 0)
            return false;
        report_long_loss(s, loss);
        if (wait_for_stop(s, step))
            return true;
    }
}

/* Reports the new connection until the callback succeeds or the connection is lost too. Returns
 * true if the watch must end. */
static bool report_connection(struct session *s, struct connection_loss *loss, uint64_t generation)
{
    for (int step = SESSION_RETRY_FIRST_MS; session_generation(s) == generation;
         step = MIN(step * 2, SESSION_RETRY_STEP_MS)) {
        if (s->watch->back(s)) {
            loss->state = LOSS_NONE;
            return false;
        }
        report_long_loss(s, loss);
        if (wait_for_stop(s, step))
            return true;
    }
    return false;
}

static void *watch_thread(void *argument)
{
    struct session *s = argument;
    is_session_thread = true;
    pthread_mutex_lock(&s->lock);
    uint64_t generation = s->watched_from;
    pthread_mutex_unlock(&s->lock);
    for (struct connection_loss loss = {0};;) {
        session_majority_start(s);
        const bool must_end = wait_for_hang_up(s, generation);
        own_fd_close(&s->hang_up);
        if (must_end)
            return NULL;
        s->watch->lost(s);
        if (loss.state == LOSS_NONE)
            loss = (struct connection_loss){LOSS_RECENT, clock_now_ms(CLOCK_MONOTONIC)};
        if (connect_again(s, &loss, &generation) || report_connection(s, &loss, generation))
            return NULL;
    }
}

/* Starts the thread. The caller holds the session's lock. */
static uint32_t start_watch_locked(struct session *s, const struct session_watch *watch)
{
    int r = own_fd_open_pipe(&s->stopped, &s->stop, 0);
    if (r < 0)
        return error_from_errno(r);
    s->watch = watch;
    /* Stored here, because the connection may be lost before the thread runs. */
    s->watched_from = s->generation;
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before); /* the program's own threads handle its signals */
    r = pthread_create(&s->watcher, NULL, watch_thread, s);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (r == 0)
        return 0;
    s->watch = NULL;
    own_fd_close(&s->stopped);
    own_fd_close(&s->stop);
    return ERR_NOT_ENOUGH_MEMORY;
}

uint32_t session_watch_start(struct session *s, const struct session_watch *watch)
{
    pthread_mutex_lock(&s->lock);
    uint32_t error = s->watch ? 0 : start_watch_locked(s, watch);
    pthread_mutex_unlock(&s->lock);
    return error;
}

void session_watch_stop(struct session *s)
{
    pthread_mutex_lock(&s->lock);
    INVARIANT(s->ending);
    bool runs = s->watch;
    own_fd_close(&s->stop);
    pthread_mutex_unlock(&s->lock);
    if (runs)
        pthread_join(s->watcher, NULL);
    if (s->majority.has_thread)
        pthread_join(s->majority.thread, NULL);
    own_fd_close(&s->stopped);
}
