/* SPDX-License-Identifier: MIT */
#include <limits.h>
#include <linux/futex.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "fixture.h"
#include "support/threads.h"

static void a_wait_ends_at_its_deadline(void **)
{
    struct timespec deadline = clock_deadline(20 * NS_PER_MS);
    assert_int_equal(feed_wait(feed, feed_ticket(feed), 1, &deadline), -ETIMEDOUT);
    assert_true(clock_now_ns(CLOCK_MONOTONIC) >= timespec_to_ns(&deadline));
    /* A change after the ticket ends the wait at once. */
    uint32_t ticket = feed_ticket(feed);
    publish(1, CHANGE_NODE_STATE, 0);
    deadline = clock_deadline(500 * NS_PER_MS);
    assert_int_equal(feed_wait(feed, ticket, 1, &deadline), 0);
    assert_int_equal(feed_wait(feed, ticket, 1, NULL), 0);
}

/* A thread that waits for longer looks again now and then, which is no time-out. */
static void a_long_wait_is_cut_before_its_deadline(void **)
{
    struct timespec deadline = clock_deadline(1200 * NS_PER_MS);
    unsigned looks = 0;
    int r;
    while ((r = feed_wait(feed, feed_ticket(feed), 1, &deadline)) == 0)
        looks++;
    assert_int_equal(r, -ETIMEDOUT);
    assert_int_equal(looks, 1);
    assert_true(clock_now_ns(CLOCK_MONOTONIC) >= timespec_to_ns(&deadline));
}

static void the_kernel_wakes_only_interested_waiters(void **)
{
    uint32_t bits[] = {feed_bits_of_kind(CHANGE_NODE_STATE), feed_bits_of_kind(CHANGE_GROUP_STATE)};
    /* The children count their wake-ups where we can see it, and see there when they shall end. */
    _Atomic uint32_t *counts =
        mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    assert_ptr_not_equal(counts, MAP_FAILED);
    _Atomic uint32_t *is_over = &counts[2];
    pid_t waiters[2];
    const struct timespec begun = clock_deadline(0);
    for (size_t i = 0; i < 2; i++) {
        waiters[i] = fork();
        if (waiters[i] == 0) {
            prctl(PR_SET_PDEATHSIG, SIGKILL);
            struct feed *f = NULL;
            if (try_to_open(&f) < 0)
                _exit(1);
            while (!atomic_load(is_over)) {
                feed_wait(f, feed_ticket(f), bits[i], NULL);
                atomic_fetch_add(&counts[i], 1);
            }
            _exit(0);
        }
    }
    for (uint64_t r = 1; r <= 50; r++) {
        await_in_futex(waiters[0]);
        await_in_futex(waiters[1]);
        uint32_t before = atomic_load(&counts[0]);
        publish(r, CHANGE_NODE_STATE, 0);
        WAIT_WHILE(atomic_load(&counts[0]) == before);
    }
    /* No thread waits for more than a second without a look. */
    const unsigned seconds = (unsigned)(clock_deadline(0).tv_sec - begun.tv_sec);
    assert_in_range(atomic_load(&counts[0]), 50, 55 + seconds);
    assert_in_range(atomic_load(&counts[1]), 0, seconds);
    atomic_store(is_over, 1);
    feed_writer_destroy(TAKE_PTR(writer)); /* ends everyone's wait */
    for (size_t i = 0; i < 2; i++) {
        int status = -1;
        assert_int_equal(waitpid(waiters[i], &status, 0), waiters[i]);
        assert_int_equal(status, 0);
    }
    assert_in_range(atomic_load(&counts[1]), 1, 3 + seconds);
    munmap((void *)counts, 4096);
}

/* The child waits without the limit of feed_wait_locked(), which would hide a missing wake-up. */
static void a_waiter_for_a_group_sleeps_through_others(void **)
{
    static const struct {
        enum change_kind kind;
        const char *id, *parent;
        bool wakes;
    } all[] = {{CHANGE_GROUP_STATE, "theirs", "1", false},
               {CHANGE_GROUP_STATE, "OURS", "1", true},
               {CHANGE_RESOURCE_STATE, "ours", "theirs", false},
               {CHANGE_RESOURCE_STATE, "r", "ours", true},
               {CHANGE_REGISTRY_VALUE, "ours", "ours", false},
               {CHANGE_NODE_GROUP_GAINED, "1", "", false},
               {CHANGE_RESOURCE_OWNER_GROUP, "r", "theirs", true},
               {CHANGE_GROUP_ADDED, "theirs", "1", true},
               {CHANGE_GROUP_DELETED, "theirs", "1", true},
               {CHANGE_NODE_STATE, "1", "", true}};
    _Atomic uint32_t *count =
        mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    assert_ptr_not_equal(count, MAP_FAILED);
    assert_false(feed->wake->has_group_sequence);
    feed_wake_by_groups(writer, USER);
    assert_true(feed->wake->has_group_sequence);
    const pid_t waiter = fork();
    if (waiter == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        for (struct feed *f = NULL; f || try_to_open(&f) == 0; atomic_fetch_add(count, 1))
            syscall(SYS_futex, &f->wake->group_sequence, FUTEX_WAIT_BITSET, feed_ticket(f), NULL,
                    NULL, feed_bits_of_group("ours"));
        _exit(1);
    }
    uint32_t expected = 0;
    for (size_t i = 0; i <= ARRAY_SIZE(all); i++) {
        _cleanup_(buffer_fini) struct buffer record = {};
        WAIT_WHILE(atomic_load(count) < expected);
        await_in_futex(waiter);
        assert_int_equal(atomic_load(count), expected);
        if (i == ARRAY_SIZE(all))
            break;
        const struct change c = {.revision = i + 1,
                                 .transaction = i + 1,
                                 .kind = all[i].kind,
                                 .last = true,
                                 .object_id = all[i].id,
                                 .parent_id = all[i].parent};
        assert_int_equal(change_encode(&c, &record), 0);
        feed_publish(writer, record.data, record.size);
        expected += all[i].wakes;
    }
    feed_set_quorum(writer, false);
    WAIT_WHILE(atomic_load(count) == expected);
    kill(waiter, SIGKILL);
    assert_int_equal(waitpid(waiter, NULL, 0), waiter);
    munmap((void *)count, 4096);
}

static void every_kind_has_a_bit_and_none_is_local(void **)
{
    for (unsigned kind = CHANGE_NONE + 1; kind < CHANGE_KIND_COUNT; kind++) {
        assert_int_not_equal(feed_bits_of_kind(kind), 0);
        assert_int_equal(feed_bits_of_kind(kind) & FEED_BIT_LOCAL, 0);
        if (change_kind_info(kind)->v1)
            assert_int_equal(feed_bits_of_kind(kind), change_kind_info(kind)->v1);
    }
}

/* ---- waking ---- */

struct waiting_room {
    pthread_mutex_t lock;
    struct feed_waiters waiters;
    struct feed *feed;
    bool end;
    unsigned inside;
};

static void *wait_until_end(void *p)
{
    struct waiting_room *d = p;
    pthread_mutex_lock(&d->lock);
    while (!d->end) {
        uint32_t ticket = d->feed ? feed_ticket(d->feed) : 0;
        d->inside++;
        feed_wait_locked(&d->waiters, &d->lock, d->feed, ticket, 1, NULL);
        d->inside--;
    }
    pthread_mutex_unlock(&d->lock);
    return NULL;
}

static void wake_many_rounds(struct feed *f)
{
    struct waiting_room d = {.lock = PTHREAD_MUTEX_INITIALIZER, .feed = f};
    pthread_t threads[3];

    for (unsigned round = 0; round < 400; round++) {
        d.end = false;
        assert_int_equal(feed_waiters_init(&d.waiters), 0);
        for (size_t i = 0; i < ARRAY_SIZE(threads); i++)
            assert_int_equal(pthread_create(&threads[i], NULL, wait_until_end, &d), 0);
        /* Sometimes all wait, sometimes some are about to, sometimes they are not yet there. */
        for (unsigned spin = 0; spin < round % 4; spin++)
            sched_yield();
        pthread_mutex_lock(&d.lock);
        feed_wake_waiters(&d.waiters, &d.lock); /* for nothing: they wait again */
        d.end = true;
        feed_wake_waiters(&d.waiters, &d.lock);
        assert_int_equal(d.inside, 0);
        pthread_mutex_unlock(&d.lock);
        for (size_t i = 0; i < ARRAY_SIZE(threads); i++)
            pthread_join(threads[i], NULL);
        feed_waiters_fini(&d.waiters);
    }
}

static void no_waiting_thread_misses_a_wake_up(void **)
{
    wake_many_rounds(feed);
    wake_many_rounds(NULL);
}

/* Every process of the same user can do that to all threads that wait on its wake word. */
static void a_thread_moved_to_another_futex_is_woken(void **)
{
    static uint32_t elsewhere;
    pthread_t thread;
    struct waiting_room d = {.lock = PTHREAD_MUTEX_INITIALIZER, .feed = feed};
    assert_int_equal(feed_waiters_init(&d.waiters), 0);
    assert_int_equal(pthread_create(&thread, NULL, wait_until_end, &d), 0);
    WAIT_WHILE(syscall(SYS_futex, &d.feed->wake->sequence, FUTEX_REQUEUE, 0,
                       (void *)(intptr_t)INT_MAX, &elsewhere, 0) == 0);
    pthread_mutex_lock(&d.lock);
    d.end = true;
    feed_wake_waiters(&d.waiters, &d.lock);
    assert_int_equal(d.inside, 0);
    pthread_mutex_unlock(&d.lock);
    pthread_join(thread, NULL);
    feed_waiters_fini(&d.waiters);
}

/* Each user has a word, which goes with its last reader, and all are woken. */
static void users_wait_on_words_of_their_own(void **)
{
    struct feed_wake_word *a, *again, *b;
    struct feed *of_a, *of_b;
    assert_int_equal(feed_wake_word_open(writer, 1, &a), 0);
    assert_int_equal(feed_wake_word_open(writer, 2, &b), 0);
    assert_int_equal(feed_wake_word_open(writer, 1, &again), 0);
    assert_ptr_equal(a, again);
    assert_ptr_not_equal(a, b);
    assert_int_equal(feed_open(feed_writer_fd(writer), feed_wake_word_fd(a), &of_a), 0);
    assert_int_equal(feed_open(feed_writer_fd(writer), feed_wake_word_fd(b), &of_b), 0);
    uint32_t before_a = feed_ticket(of_a), before_b = feed_ticket(of_b);
    publish(1, CHANGE_NODE_STATE, 0);
    assert_int_not_equal(feed_ticket(of_a), before_a);
    assert_int_not_equal(feed_ticket(of_b), before_b);
    feed_wake_word_close(a);
    before_a = feed_ticket(of_a);
    publish(2, CHANGE_NODE_STATE, 0);
    assert_int_not_equal(feed_ticket(of_a), before_a);
    before_a = feed_ticket(of_a);
    feed_wake_word_close(again); /* who still waits here has to look where to wait now */
    assert_int_not_equal(feed_ticket(of_a), before_a);
    before_a = feed_ticket(of_a);
    publish(3, CHANGE_NODE_STATE, 0);
    assert_int_equal(feed_ticket(of_a), before_a);
    feed_unref(of_a);
    feed_unref(of_b);
}

static void quorum_wakes_at_once(void **)
{
    for (int quorate = 0; quorate < 2; quorate++) {
        const uint32_t before = feed_ticket(feed);
        feed_set_quorum(writer, quorate);
        assert_int_equal(feed_has_quorum(feed), quorate);
        const uint32_t after = feed_ticket(feed);
        assert_int_not_equal(after, before);
        feed_set_quorum(writer, quorate); /* nothing new */
        assert_int_equal(feed_ticket(feed), after);
    }
}

static void a_wait_without_a_feed_has_a_deadline(void **)
{
    struct waiting_room d = {.lock = PTHREAD_MUTEX_INITIALIZER};
    struct timespec deadline = clock_deadline(5 * NS_PER_MS);
    assert_int_equal(feed_waiters_init(&d.waiters), 0);
    pthread_mutex_lock(&d.lock);
    int r;
    while ((r = feed_wait_locked(&d.waiters, &d.lock, NULL, 0, 0, &deadline)) == 0)
        ;
    assert_int_equal(r, -ETIMEDOUT);
    pthread_mutex_unlock(&d.lock);
    feed_waiters_fini(&d.waiters);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        FEED_TEST(a_wait_ends_at_its_deadline),
        FEED_TEST(a_long_wait_is_cut_before_its_deadline),
        FEED_TEST(the_kernel_wakes_only_interested_waiters),
        FEED_TEST(a_waiter_for_a_group_sleeps_through_others),
        FEED_TEST(every_kind_has_a_bit_and_none_is_local),
        FEED_TEST(no_waiting_thread_misses_a_wake_up),
        FEED_TEST(a_thread_moved_to_another_futex_is_woken),
        FEED_TEST(users_wait_on_words_of_their_own),
        FEED_TEST(quorum_wakes_at_once),
        FEED_TEST(a_wait_without_a_feed_has_a_deadline),
    };
    return cmocka_run_group_tests_name("feed-wait", tests, NULL, NULL);
}
