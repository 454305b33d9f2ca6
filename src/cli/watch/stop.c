/* SPDX-License-Identifier: MIT */
#include "cli/watch/stop.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "base/macro.h"
#include "cli/session/outages.h"

static const int stop_signal_numbers[] = {SIGINT, SIGTERM, SIGHUP};

/* While the guard runs, all threads block the signals. The thread that first finds one pending
 * under the lock ends the process, and never releases the lock. */
static struct {
    pthread_mutex_t lock;
    bool is_running; /* only the main thread uses this field */
    int signal_fd;
    HCHANGE port; /* NULL between two ports */
} guard = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* Leaves out ignored signals, as under nohup: blocking one would keep it pending. */
static const sigset_t *stop_signals(void)
{
    static sigset_t set;
    static bool is_known; /* the main thread asks before the guard starts */
    if (is_known)
        return &set;
    sigemptyset(&set);
    for (size_t i = 0; i < ARRAY_SIZE(stop_signal_numbers); i++) {
        struct sigaction now;
        if (sigaction(stop_signal_numbers[i], NULL, &now) == 0 && now.sa_handler != SIG_IGN)
            sigaddset(&set, stop_signal_numbers[i]);
    }
    is_known = true;
    return &set;
}

bool stop_is_pending(void)
{
    sigset_t pending;
    sigpending(&pending);
    for (size_t i = 0; i < ARRAY_SIZE(stop_signal_numbers); i++)
        if (sigismember(&pending, stop_signal_numbers[i]))
            return true;
    return false;
}

static void stop_if_pending_locked(void)
{
    if (!stop_is_pending())
        return;
    if (guard.port)
        CloseClusterNotifyPort(TAKE_PTR(guard.port));
    pthread_sigmask(SIG_UNBLOCK, stop_signals(), NULL);
}

void stop_hold(sigset_t *ret_before)
{
    pthread_sigmask(SIG_BLOCK, stop_signals(), ret_before);
    if (!guard.is_running)
        return;
    pthread_mutex_lock(&guard.lock);
    stop_if_pending_locked();
}

void stop_release(const sigset_t *before)
{
    if (guard.is_running) {
        stop_if_pending_locked();
        pthread_mutex_unlock(&guard.lock);
    }
    pthread_sigmask(SIG_SETMASK, before, NULL);
}

void stop_yield(void)
{
    sigset_t before;
    stop_hold(&before);
    stop_release(&before);
}

static void *await_stop_signal(void *unused)
{
    while (poll(&(struct pollfd){.fd = guard.signal_fd, .events = POLLIN}, 1, -1) < 0 &&
           errno == EINTR)
        ;
    pthread_mutex_lock(&guard.lock);
    stop_if_pending_locked();
    pthread_mutex_unlock(&guard.lock);
    return unused;
}

/* Without the thread, a signal ends the watch at once, and its successor may have to wait. */
static void start_stop_guard(void)
{
    sigset_t before;
    pthread_t thread;
    pthread_sigmask(SIG_BLOCK, stop_signals(), &before);
    guard.signal_fd = signalfd(-1, stop_signals(), SFD_CLOEXEC);
    guard.is_running = guard.signal_fd >= 0 && start_thread(&thread, await_stop_signal, NULL);
    if (guard.is_running) {
        pthread_detach(thread);
        return;
    }
    if (guard.signal_fd >= 0)
        close(guard.signal_fd);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
}

void stop_guard_port(HCHANGE port)
{
    pthread_mutex_lock(&guard.lock);
    guard.port = port;
    pthread_mutex_unlock(&guard.lock);
    if (!guard.is_running)
        start_stop_guard();
}

void stop_close_port(HCHANGE port)
{
    pthread_mutex_lock(&guard.lock);
    guard.port = NULL;
    CloseClusterNotifyPort(port);
    if (guard.is_running)
        stop_if_pending_locked();
    pthread_mutex_unlock(&guard.lock);
}
