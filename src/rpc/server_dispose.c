/* SPDX-License-Identifier: MIT */
#include <pthread.h>
#include <signal.h>
#include <time.h>
#include <unistd.h>

#include "base/macro.h"
#include "rpc/server_internal.h"

/* close() can block for a long time: a socket may linger, a file may be on a FUSE file system. A
 * client can send any descriptor, and the service closes those that it did not read with the
 * connection.
 * So a thread closes them, not the main loop, and another thread continues if it hangs. close()
 * frees the number before it blocks: a hanging one costs a thread, but no entry in the descriptor
 * table. Descriptors that are not closed yet count for the client that sent them. */

#define MAX_LINGER_NS 100000
#define MAX_CLOSE_NS 2000000 /* after this time another thread continues */

struct disposal {
    struct disposal *next;
    struct account *account; /* used by the loop only; NULL if no client is charged */
    int fd;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t more = PTHREAD_COND_INITIALIZER;
static struct disposal *open_ones, **last_open = &open_ones, *closed_ones;
static unsigned begun;  /* number of descriptors that were taken from the list */
static unsigned closer; /* number of the thread that takes them */

static void on_linger_signal(int)
{
}

/* Closes a descriptor while a timer sends signals. They end a wait for lingering data, also that of
 * sockets inside an unread connection. */
static void close_soon(int fd, timer_t *timer)
{
    const struct itimerspec off = {0}, on = {.it_value.tv_nsec = MAX_LINGER_NS,
                                             .it_interval.tv_nsec = MAX_LINGER_NS};

    if (timer)
        timer_settime(*timer, 0, &on, NULL);
    close(fd);
    if (timer)
        timer_settime(*timer, 0, &off, NULL);
}

static struct disposal *take_disposal_locked(void)
{
    struct disposal *d;

    while (!open_ones)
        pthread_cond_wait(&more, &lock);
    d = open_ones;
    open_ones = d->next;
    if (!open_ones)
        last_open = &open_ones;
    begun++;
    return d;
}

static void *close_disposed_descriptors(void *number)
{
    struct sigevent event = {.sigev_notify = SIGEV_THREAD_ID, .sigev_signo = SIGURG};
    timer_t timer;

    event._sigev_un._tid = gettid();
    bool has_timer = timer_create(CLOCK_MONOTONIC, &event, &timer) == 0;
    pthread_mutex_lock(&lock);
    while (closer == (uintptr_t)number) {
        struct disposal *d = take_disposal_locked();
        pthread_mutex_unlock(&lock);
        close_soon(d->fd, has_timer ? &timer : NULL);
        pthread_mutex_lock(&lock);
        if (d->account) {
            d->next = closed_ones;
            closed_ones = d;
        } else {
            free(d);
        }
    }
    pthread_mutex_unlock(&lock);
    if (has_timer)
        timer_delete(timer);
    return NULL;
}

static int start_dispose_thread(void *(*run)(void *argument), uintptr_t argument)
{
    pthread_t thread;
    sigset_t all_but_one, before;

    sigfillset(&all_but_one);
    sigdelset(&all_but_one, SIGURG);
    pthread_sigmask(SIG_SETMASK, &all_but_one, &before);
    int r = pthread_create(&thread, NULL, run, (void *)argument);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (r == 0)
        pthread_detach(thread);
    return -r;
}

/* Starts another closing thread when descriptors wait and none was taken for MAX_CLOSE_NS. */
static void *replace_closers(void *unused)
{
    pthread_mutex_lock(&lock);
    for (;;) {
        while (!open_ones)
            pthread_cond_wait(&more, &lock);
        unsigned before = begun;
        pthread_mutex_unlock(&lock);
        nanosleep(&(struct timespec){.tv_nsec = MAX_CLOSE_NS}, NULL);
        pthread_mutex_lock(&lock);
        if (open_ones && begun == before &&
            start_dispose_thread(close_disposed_descriptors, closer + 1) == 0)
            closer++;
    }
    return unused;
}

static void start_dispose_threads(void)
{
    const struct sigaction action = {.sa_handler = on_linger_signal, .sa_flags = SA_RESTART};

    sigaction(SIGURG, &action, NULL);
    start_dispose_thread(close_disposed_descriptors, closer);
    start_dispose_thread(replace_closers, 0);
}

void dispose_start(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    pthread_once(&once, start_dispose_threads);
}

/* Returns the quota of closed descriptors. Only the loop's thread may use accounts. */
static void settle_accounts(void)
{
    struct disposal *next;

    pthread_mutex_lock(&lock);
    struct disposal *d = TAKE_PTR(closed_ones);
    pthread_mutex_unlock(&lock);
    for (; d; d = next) {
        next = d->next;
        quota_give(&d->account->of[RPC_DESCRIPTORS], 1);
        account_unref(d->account);
        free(d);
    }
}

void dispose_descriptor(struct account *account, int fd)
{
    struct disposal *d = fd < 0 ? NULL : malloc(sizeof(*d));

    if (!d)
        return; /* out of memory: leaking the descriptor is better than blocking the loop */
    *d = (struct disposal){.account = account ? account_ref(account) : NULL, .fd = fd};
    if (account)
        quota_take_anyway(&account->of[RPC_DESCRIPTORS], 1);
    pthread_mutex_lock(&lock);
    if (!open_ones)
        pthread_cond_broadcast(&more);
    *last_open = d;
    last_open = &d->next;
    pthread_mutex_unlock(&lock);
}

bool dispose_is_behind(struct account *account)
{
    struct quota *q = &account->of[RPC_DESCRIPTORS];

    if (quota_take(q, 0)) /* the account is within its limits */
        return false;
    settle_accounts();
    return !quota_take(q, 0);
}
