/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <limits.h>
#include <linux/futex.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/macro.h"
#include "feed/feed.h"
#include "feed/layout.h"

/* The call is not FUTEX_PRIVATE, because the service and the waiting thread are different
 * processes. */
void feed_futex_wake(const _Atomic uint32_t *sequence, uint32_t bits)
{
    syscall(SYS_futex, sequence, FUTEX_WAKE_BITSET, INT_MAX, NULL, NULL, bits);
}

#define V1_FLAG_HANDLE_CLOSE 0x80000000u

uint32_t feed_bits_of_kind(unsigned kind)
{
    /* No change is published with these flags: RECONNECT, CLUSTER_STATE, REGISTRY_SUBTREE. */
    static const uint32_t spare[] = {0x00080000u, 0x20000000u, 0x00000080u};
    static_assert(FEED_BIT_LOCAL == V1_FLAG_HANDLE_CLOSE, "never published either");

    if (kind == CHANGE_NONE || kind >= CHANGE_KIND_COUNT)
        return ~FEED_BIT_LOCAL;
    uint32_t flag = change_kind_info(kind)->v1;
    return flag ? flag : spare[kind % ARRAY_SIZE(spare)];
}

/* The service and all libraries must agree on this hash, which is FNV-1a. It ignores case. */
uint32_t feed_bits_of_group(const char *id)
{
    uint32_t hash = 2166136261u;
    for (; *id; id++)
        hash = (hash ^ ((unsigned char)*id | 0x20u)) * 16777619u;
    return 1u << (hash >> 27);
}

uint32_t feed_ticket(const struct feed *f)
{
    return f->wake ? atomic_load_explicit(&f->wake->sequence, memory_order_acquire) : 0;
}

/* The longest wait. Other programs of the same user can move the waiting threads to another futex,
 * which the service never wakes, and a program may wait on the word of a lost connection. */
#define MAX_WAIT_S 1

static int wait_on_shared_word(const _Atomic uint32_t *word, uint32_t ticket, uint32_t bits,
                               const struct timespec *deadline)
{
    const struct timespec until = clock_deadline(MAX_WAIT_S * NS_PER_S);
    bool to_deadline =
        deadline && (deadline->tv_sec < until.tv_sec ||
                     (deadline->tv_sec == until.tv_sec && deadline->tv_nsec <= until.tv_nsec));
    long r = syscall(SYS_futex, word, FUTEX_WAIT_BITSET, ticket, to_deadline ? deadline : &until,
                     NULL, bits);
    return r < 0 && errno == ETIMEDOUT && to_deadline ? -ETIMEDOUT : 0;
}

static void wake_private_word(const struct feed *f, uint32_t bits)
{
    if (atomic_load(&f->sleeping) > 0)
        syscall(SYS_futex, &f->own_wake.sequence, FUTEX_WAKE_BITSET_PRIVATE, INT_MAX, NULL, NULL,
                bits);
}

/* Either the writer sees a thread in `sleeping`, or the kernel sees the new sequence for that
 * thread. */
void feed_signal_private(struct feed *f, uint32_t bits)
{
    atomic_fetch_add(&f->own_wake.sequence, 1);
    wake_private_word(f, bits);
}

static int wait_on_private_word(struct feed *f, uint32_t ticket, uint32_t bits,
                                const struct timespec *deadline)
{
    atomic_fetch_add(&f->sleeping, 1);
    const bool has_timed_out = syscall(SYS_futex, &f->own_wake.sequence, FUTEX_WAIT_BITSET_PRIVATE,
                                       ticket, deadline, NULL, bits | FEED_BIT_LOCAL) < 0 &&
                               errno == ETIMEDOUT;
    atomic_fetch_sub(&f->sleeping, 1);
    return has_timed_out ? -ETIMEDOUT : 0;
}

/* The first thread attends. While any other thread waits, the supply must publish by itself: that
 * thread says so when it comes, and the first one when it leaves. */
static int wait_with_supply(struct feed *f, uint32_t ticket, uint32_t bits,
                            const struct timespec *deadline)
{
    const bool is_first = atomic_fetch_add(&f->waiting, 1) == 0;
    int r = is_first ? f->supply->attend(f->supply, f, ticket, deadline) : -EPIPE;

    if (r == -EPIPE) {
        f->supply->resume(f->supply);
        r = wait_on_private_word(f, ticket, bits, deadline);
    }
    if (atomic_fetch_sub(&f->waiting, 1) > 1 && is_first)
        f->supply->resume(f->supply);
    return r;
}

int feed_wait(struct feed *f, uint32_t ticket, uint32_t bits, const struct timespec *deadline)
{
    PRE(f->wake);
    if (f->supply)
        return wait_with_supply(f, ticket, bits, deadline);
    return feed_is_private(f)
               ? wait_on_private_word(f, ticket, bits, deadline)
               : wait_on_shared_word(&f->wake->sequence, ticket, bits | FEED_BIT_LOCAL, deadline);
}

bool feed_has_supply(const struct feed *f)
{
    return f->supply;
}

void feed_wake_local(const struct feed *f)
{
    if (f->supply)
        f->supply->interrupt(f->supply);
    if (feed_is_private(f))
        wake_private_word(f, FEED_BIT_LOCAL);
    else
        feed_futex_wake(&f->wake->sequence, FEED_BIT_LOCAL);
}

/* A thread in feed_wait_locked(). The struct is on its stack. */
struct feed_waiter {
    const struct feed *feed;
    uint32_t group_bits; /* not 0 if the thread waits on group_sequence */
    uint32_t round;      /* number of the last wake-up whose reason the thread has seen */
    struct feed_waiter *next;
};

int feed_waiters_init(struct feed_waiters *w)
{
    pthread_condattr_t attributes;
    int r = pthread_condattr_init(&attributes);
    if (r != 0)
        return -r;
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    r = pthread_cond_init(&w->returned, &attributes);
    pthread_condattr_destroy(&attributes);
    if (r != 0)
        return -r;
    w->list = NULL;
    w->round = 0;
    w->wakers = 0;
    return 0;
}

void feed_waiters_fini(struct feed_waiters *w)
{
    PRE(!w->list && !w->wakers);
    pthread_cond_destroy(&w->returned);
}

static int wait_for_return(struct feed_waiters *w, pthread_mutex_t *lock,
                           const struct timespec *deadline)
{
    return deadline ? -pthread_cond_timedwait(&w->returned, lock, deadline)
                    : -pthread_cond_wait(&w->returned, lock);
}

int feed_wait_locked(struct feed_waiters *w, pthread_mutex_t *lock, struct feed *f, uint32_t ticket,
                     uint32_t bits, const struct timespec *deadline)
{
    struct feed_waiter me = {.feed = f, .round = w->round, .next = w->list};
    int r;

    w->list = &me;
    if (f) {
        feed_ref(f); /* the caller's feed may be replaced during the wait */
        me.group_bits = w->group_bits && f->wake->has_group_sequence ? w->group_bits : 0;
        pthread_mutex_unlock(lock);
        r = me.group_bits
                ? wait_on_shared_word(&f->wake->group_sequence, ticket, me.group_bits, deadline)
                : feed_wait(f, ticket, bits, deadline);
        pthread_mutex_lock(lock);
        feed_unref(f);
    } else {
        r = wait_for_return(w, lock, deadline);
    }

    struct feed_waiter **link = &w->list;
    while (*link != &me)
        link = &(*link)->next;
    *link = me.next;
    if (w->wakers)
        pthread_cond_broadcast(&w->returned);
    return r;
}

/* Wakes the threads that were listed before the round. Returns whether there are any. */
static bool wake_listed_waiters(struct feed_waiters *w, uint32_t round)
{
    const struct feed *woken = NULL;
    bool any = false, without_feed = false;

    for (struct feed_waiter *i = w->list; i; i = i->next) {
        if ((int32_t)(round - i->round) <= 0)
            continue;
        any = true;
        if (!i->feed)
            without_feed = true;
        else if (i->group_bits)
            feed_futex_wake(&i->feed->wake->group_sequence, i->group_bits);
        else if (i->feed != woken)
            feed_wake_local(woken = i->feed);
    }
    if (without_feed)
        pthread_cond_broadcast(&w->returned);
    return any;
}

/* A thread that has not begun to wait yet misses a wake-up, and gets the next one. The pauses grow,
 * because each wake-up reaches other programs too, and so makes a busy machine busier. */
#define WAKE_AGAIN_NS 1000000
#define LAST_WAKE_AGAIN_NS 128000000

void feed_wake_waiters(struct feed_waiters *w, pthread_mutex_t *lock)
{
    uint32_t round = ++w->round;

    w->wakers++;
    for (int64_t pause_ns = WAKE_AGAIN_NS; wake_listed_waiters(w, round);) {
        const struct timespec until = clock_deadline(pause_ns);
        if (wait_for_return(w, lock, &until) < 0)
            pause_ns = MIN(2 * pause_ns, (int64_t)LAST_WAKE_AGAIN_NS);
    }
    w->wakers--;
}
