/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <limits.h>
#include <linux/futex.h>
#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "base/macro.h"
#include "feed/layout.h"
#include "fixture.h"
#include "support/test.h"

static struct timespec in_ms(long ms)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    t.tv_sec += ms / 1000;
    t.tv_nsec += ms % 1000 * 1000000;
    if (t.tv_nsec >= 1000000000) {
        t.tv_nsec -= 1000000000;
        t.tv_sec++;
    }
    return t;
}

static void a_wait_ends_at_its_deadline(void **state)
{
    (void)state;
    struct feed_writer *w;
    assert_int_equal(feed_writer_create(RING, &w), 0);
    struct feed *f = open_reader(w);
    struct timespec deadline = in_ms(20), now;
    assert_int_equal(feed_wait(f, feed_ticket(f), 1, &deadline), -ETIMEDOUT);
    clock_gettime(CLOCK_MONOTONIC, &now);
    assert_true(now.tv_sec > deadline.tv_sec ||
                (now.tv_sec == deadline.tv_sec && now.tv_nsec >= deadline.tv_nsec));
    /* A change after the ticket ends the wait at once. */
    uint32_t ticket = feed_ticket(f);
    publish(w, 1, CHANGE_NODE_STATE, 0);
    deadline = in_ms(500);
    assert_int_equal(feed_wait(f, ticket, 1, &deadline), 0);
    assert_int_equal(feed_wait(f, ticket, 1, NULL), 0);
    feed_unref(f);
    feed_writer_destroy(w);
}

/* A thread that waits for longer looks again now and then, which is no time-out. */
static void a_long_wait_is_cut_before_its_deadline(void **state)
{
    (void)state;
    struct feed_writer *w;
    assert_int_equal(feed_writer_create(RING, &w), 0);
    struct feed *f = open_reader(w);
    struct timespec deadline = in_ms(1200), now;
    unsigned looks = 0;
    int r;
    while ((r = feed_wait(f, feed_ticket(f), 1, &deadline)) == 0)
        looks++;
    clock_gettime(CLOCK_MONOTONIC, &now);
    assert_int_equal(r, -ETIMEDOUT);
    assert_int_equal(looks, 1);
    assert_true(now.tv_sec > deadline.tv_sec ||
                (now.tv_sec == deadline.tv_sec && now.tv_nsec >= deadline.tv_nsec));
    feed_unref(f);
    feed_writer_destroy(w);
}

/* Until that process waits in the kernel's futex code. */
static void await_in_futex(pid_t pid)
{
    char path[64], text[256];
    snprintf(path, sizeof(path), "/proc/%d/syscall", (int)pid);
    for (;;) {
        _cleanup_close_ int fd = open(path, O_RDONLY);
        assert_true(fd >= 0);
        ssize_t n = read(fd, text, sizeof(text) - 1);
        assert_true(n >= 0);
        text[n] = '\0';
        if (strtol(text, NULL, 10) == 202 /* futex on x86-64 */ || strncmp(text, "98 ", 3) == 0)
            return;
        sched_yield();
    }
}

static void the_kernel_wakes_only_interested_waiters(void **state)
{
    (void)state;
    struct feed_writer *w;
    assert_int_equal(feed_writer_create(RING, &w), 0);
    uint32_t bits[] = {feed_bits_of_kind(CHANGE_NODE_STATE), feed_bits_of_kind(CHANGE_GROUP_STATE)};
    /* The children count their wake-ups where we can see it, and see there when they shall end. */
    _Atomic uint32_t *counts =
        mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    assert_ptr_not_equal(counts, MAP_FAILED);
    _Atomic uint32_t *is_over = &counts[2];
    struct feed_wake_word *word;
    assert_int_equal(feed_wake_word_open(w, USER, &word), 0);
    pid_t waiters[2];
    const struct timespec begun = in_ms(0);
    for (size_t i = 0; i < 2; i++) {
        waiters[i] = fork();
        if (waiters[i] == 0) {
            prctl(PR_SET_PDEATHSIG, SIGKILL);
            struct feed *f = NULL;
            if (try_to_open(w, &f) < 0)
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
        publish(w, r, CHANGE_NODE_STATE, 0);
        while (atomic_load(&counts[0]) == before)
            sched_yield();
    }
    /* No thread waits for more than a second without a look. */
    const unsigned seconds = (unsigned)(in_ms(0).tv_sec - begun.tv_sec);
    assert_in_range(atomic_load(&counts[0]), 50, 55 + seconds);
    assert_in_range(atomic_load(&counts[1]), 0, seconds);
    atomic_store(is_over, 1);
    feed_writer_destroy(w); /* ends everyone's wait */
    for (size_t i = 0; i < 2; i++) {
        int status = -1;
        assert_int_equal(waitpid(waiters[i], &status, 0), waiters[i]);
        assert_int_equal(status, 0);
    }
    assert_in_range(atomic_load(&counts[1]), 1, 3 + seconds);
    munmap((void *)counts, 4096);
}

static void every_kind_has_a_bit_and_none_is_local(void **state)
{
    (void)state;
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
    unsigned reason; /* counted up by the waker */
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

static void no_waiting_thread_misses_a_wake_up(void **state)
{
    (void)state;
    struct feed_writer *w;
    assert_int_equal(feed_writer_create(RING, &w), 0);
    struct feed *f = open_reader(w);
    wake_many_rounds(f);
    wake_many_rounds(NULL);
    feed_unref(f);
    feed_writer_destroy(w);
}

/* Every process of the same user can do that to all threads that wait on its wake word. */
static void a_thread_moved_to_another_futex_is_woken(void **state)
{
    (void)state;
    static uint32_t elsewhere;
    struct feed_writer *w;
    pthread_t thread;
    assert_int_equal(feed_writer_create(RING, &w), 0);
    struct waiting_room d = {.lock = PTHREAD_MUTEX_INITIALIZER, .feed = open_reader(w)};
    assert_int_equal(feed_waiters_init(&d.waiters), 0);
    assert_int_equal(pthread_create(&thread, NULL, wait_until_end, &d), 0);
    while (syscall(SYS_futex, &d.feed->wake->sequence, FUTEX_REQUEUE, 0, (void *)(intptr_t)INT_MAX,
                   &elsewhere, 0) == 0)
        sched_yield();
    pthread_mutex_lock(&d.lock);
    d.end = true;
    feed_wake_waiters(&d.waiters, &d.lock);
    assert_int_equal(d.inside, 0);
    pthread_mutex_unlock(&d.lock);
    pthread_join(thread, NULL);
    feed_waiters_fini(&d.waiters);
    feed_unref(d.feed);
    feed_writer_destroy(w);
}

/* Each user has a word, which goes with its last reader, and all are woken. */
static void users_wait_on_words_of_their_own(void **state)
{
    (void)state;
    struct feed_writer *w;
    struct feed_wake_word *a, *again, *b;
    struct feed *of_a, *of_b;
    assert_int_equal(feed_writer_create(RING, &w), 0);
    assert_int_equal(feed_wake_word_open(w, 1, &a), 0);
    assert_int_equal(feed_wake_word_open(w, 2, &b), 0);
    assert_int_equal(feed_wake_word_open(w, 1, &again), 0);
    assert_ptr_equal(a, again);
    assert_ptr_not_equal(a, b);
    assert_int_equal(feed_open(feed_writer_fd(w), feed_wake_word_fd(a), &of_a), 0);
    assert_int_equal(feed_open(feed_writer_fd(w), feed_wake_word_fd(b), &of_b), 0);
    uint32_t before_a = feed_ticket(of_a), before_b = feed_ticket(of_b);
    publish(w, 1, CHANGE_NODE_STATE, 0);
    assert_int_not_equal(feed_ticket(of_a), before_a);
    assert_int_not_equal(feed_ticket(of_b), before_b);
    feed_wake_word_close(a);
    before_a = feed_ticket(of_a);
    publish(w, 2, CHANGE_NODE_STATE, 0);
    assert_int_not_equal(feed_ticket(of_a), before_a);
    before_a = feed_ticket(of_a);
    feed_wake_word_close(again); /* who still waits here has to look where to wait now */
    assert_int_not_equal(feed_ticket(of_a), before_a);
    before_a = feed_ticket(of_a);
    publish(w, 3, CHANGE_NODE_STATE, 0);
    assert_int_equal(feed_ticket(of_a), before_a);
    feed_unref(of_a);
    feed_unref(of_b);
    feed_writer_destroy(w);
}

static void quorum_wakes_at_once(void **state)
{
    (void)state;
    struct feed_writer *w;
    assert_int_equal(feed_writer_create(RING, &w), 0);
    struct feed *f = open_reader(w);
    for (int quorate = 0; quorate < 2; quorate++) {
        const uint32_t before = feed_ticket(f);
        feed_set_quorum(w, quorate);
        assert_int_equal(feed_has_quorum(f), quorate);
        const uint32_t after = feed_ticket(f);
        assert_int_not_equal(after, before);
        feed_set_quorum(w, quorate); /* nothing new */
        assert_int_equal(feed_ticket(f), after);
    }
    feed_unref(f);
    feed_writer_destroy(w);
}

static void a_wait_without_a_feed_has_a_deadline(void **state)
{
    (void)state;
    struct waiting_room d = {.lock = PTHREAD_MUTEX_INITIALIZER};
    struct timespec deadline = in_ms(5);
    assert_int_equal(feed_waiters_init(&d.waiters), 0);
    pthread_mutex_lock(&d.lock);
    int r;
    while ((r = feed_wait_locked(&d.waiters, &d.lock, NULL, 0, 0, &deadline)) == 0)
        ;
    assert_int_equal(r, -ETIMEDOUT);
    pthread_mutex_unlock(&d.lock);
    feed_waiters_fini(&d.waiters);
}

/* ---- private feeds ---- */

struct waiting_thread {
    struct feed *feed;
    uint32_t ticket;
    pthread_t thread;
    _Atomic pid_t id;
    atomic_int result; /* 1 while the thread waits */
};

static void *wait_once(void *argument)
{
    struct waiting_thread *t = argument;
    const struct timespec deadline = in_ms(20000);
    t->id = (pid_t)syscall(SYS_gettid);
    t->result = feed_wait(
        t->feed, t->ticket,
        feed_bits_of_kind(CHANGE_NODE_STATE) | feed_bits_of_kind(CHANGE_QUORUM_STATE), &deadline);
    return NULL;
}

static void start_waiting(struct waiting_thread *t, struct feed *f)
{
    *t = (struct waiting_thread){.feed = f, .ticket = feed_ticket(f), .result = 1};
    assert_int_equal(pthread_create(&t->thread, NULL, wait_once, t), 0);
}

static void await_sleep(const struct waiting_thread *t)
{
    while (t->feed->sleeping == 0 && t->result == 1)
        sched_yield();
    assert_int_equal(t->result, 1);
    await_in_futex(t->id);
}

static void expect_woken(struct waiting_thread *t)
{
    assert_int_equal(pthread_join(t->thread, NULL), 0);
    assert_int_equal(t->result, 0);
}

static void test_each_reason_ends_a_wait_on_a_private_feed(void **state)
{
    _cleanup_(buffer_fini) struct buffer chunk = {0};
    const struct timespec past = in_ms(0);
    struct waiting_thread t;
    struct feed_cursor cursor;
    struct feed_writer *w;
    struct feed *f;
    (void)state;
    assert_int_equal(feed_create_private(RING, NULL, &w, &f), 0);
    assert_false(feed_has_supply(f));
    assert_int_equal(feed_writer_fd(w), -1);
    assert_int_equal(feed_wait(f, feed_ticket(f), 1, &past), -ETIMEDOUT);
    const uint32_t ticket = feed_ticket(f);
    publish(w, 1, CHANGE_GROUP_STATE, 8000);
    assert_int_equal(feed_wait(f, ticket, 1, &past), 0);

    start_waiting(&t, f);
    await_sleep(&t);
    publish(w, 2, CHANGE_NODE_STATE, 0);
    expect_woken(&t);
    start_waiting(&t, f);
    await_sleep(&t);
    feed_set_quorum(w, false);
    expect_woken(&t);
    start_waiting(&t, f);
    for (; t.result == 1; sched_yield())
        feed_wake_local(f);
    expect_woken(&t);
    assert_int_equal(f->sleeping, 0);

    feed_writer_destroy(w); /* the reader keeps the memory */
    assert_int_equal(feed_seek(f, 1, &cursor), 0);
    assert_int_equal(feed_read(f, &cursor, NULL, RING, &chunk), FEED_RECORD);
    assert_int_equal(cursor.revision, 3);
    feed_unref(f);
}

struct counting_supply {
    struct feed_supply supply;
    int result; /* of attend(); with 0 it waits for an interrupt first */
    sem_t interrupted;
    atomic_uint attends, resumes, releases;
};

static struct counting_supply *counts_of(struct feed_supply *s)
{
    return container_of(s, struct counting_supply, supply);
}

static int attend(struct feed_supply *supply, const struct feed *f, uint32_t ticket,
                  const struct timespec *deadline)
{
    struct counting_supply *s = counts_of(supply);
    if (ticket != feed_ticket(f) || !deadline)
        return -EINVAL;
    s->attends++;
    return s->result == 0 ? sem_wait(&s->interrupted) : s->result;
}

static void interrupt(struct feed_supply *s)
{
    sem_post(&counts_of(s)->interrupted);
}

static void resume(struct feed_supply *s)
{
    counts_of(s)->resumes++;
}

static void release(struct feed_supply *s)
{
    counts_of(s)->releases++;
}

static void test_a_supply_publishes_for_the_threads_that_do_not_attend(void **state)
{
    struct counting_supply s = {.supply = {attend, interrupt, resume, release},
                                .result = -ETIMEDOUT};
    const struct timespec past = in_ms(0);
    struct waiting_thread first, second;
    struct feed_writer *w;
    struct feed *f;
    (void)state;
    assert_int_equal(sem_init(&s.interrupted, 0, 0), 0);
    assert_int_equal(feed_create_private(RING, &s.supply, &w, &f), 0);
    assert_true(feed_has_supply(f));
    publish(w, 1, CHANGE_NODE_STATE, 0);
    assert_int_equal(feed_wait(f, feed_ticket(f), 1, &past), -ETIMEDOUT);
    assert_true(s.attends == 1 && s.resumes == 0);
    s.result = -EPIPE;
    assert_int_equal(feed_wait(f, feed_ticket(f), 1, &past), -ETIMEDOUT);
    assert_true(s.attends == 2 && s.resumes == 1);

    s.result = 0;
    start_waiting(&first, f);
    while (s.attends < 3 && first.result == 1)
        sched_yield();
    assert_int_equal(feed_wait(f, feed_ticket(f), 1, &past), -ETIMEDOUT);
    assert_true(s.attends == 3 && s.resumes == 2);
    start_waiting(&second, f);
    await_sleep(&second);
    assert_int_equal(s.resumes, 3);
    interrupt(&s.supply);
    expect_woken(&first);
    assert_int_equal(s.resumes, 4); /* the second thread still waits */
    publish(w, 2, CHANGE_NODE_STATE, 0);
    expect_woken(&second);
    assert_true(s.attends == 3 && s.resumes == 4);

    feed_wake_local(f);
    assert_int_equal(sem_trywait(&s.interrupted), 0);
    feed_unref(f);
    assert_int_equal(s.releases, 0);
    feed_writer_destroy(w);
    assert_int_equal(s.releases, 1);
    sem_destroy(&s.interrupted);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_wait_ends_at_its_deadline),
        cmocka_unit_test(a_long_wait_is_cut_before_its_deadline),
        cmocka_unit_test(the_kernel_wakes_only_interested_waiters),
        cmocka_unit_test(every_kind_has_a_bit_and_none_is_local),
        cmocka_unit_test(no_waiting_thread_misses_a_wake_up),
        cmocka_unit_test(a_thread_moved_to_another_futex_is_woken),
        cmocka_unit_test(users_wait_on_words_of_their_own),
        cmocka_unit_test(quorum_wakes_at_once),
        cmocka_unit_test(a_wait_without_a_feed_has_a_deadline),
        cmocka_unit_test(test_each_reason_ends_a_wait_on_a_private_feed),
        cmocka_unit_test(test_a_supply_publishes_for_the_threads_that_do_not_attend),
    };
    return cmocka_run_group_tests_name("feed-wait", tests, NULL, NULL);
}
