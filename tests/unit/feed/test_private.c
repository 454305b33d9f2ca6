/* SPDX-License-Identifier: MIT */
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <sys/syscall.h>

#include "fixture.h"
#include "support/threads.h"

/* A private feed, and how its waiting threads use the supply. */

struct waiting_thread {
    uint32_t ticket;
    pthread_t thread;
    _Atomic pid_t id;
    atomic_int result; /* 1 while the thread waits */
};

static void *wait_once(void *argument)
{
    struct waiting_thread *t = argument;
    const struct timespec deadline = clock_deadline(20000 * NS_PER_MS);
    t->id = (pid_t)syscall(SYS_gettid);
    t->result = feed_wait(
        feed, t->ticket,
        feed_bits_of_kind(CHANGE_NODE_STATE) | feed_bits_of_kind(CHANGE_QUORUM_STATE), &deadline);
    return NULL;
}

static void start_waiting(struct waiting_thread *t)
{
    *t = (struct waiting_thread){.ticket = feed_ticket(feed), .result = 1};
    assert_int_equal(pthread_create(&t->thread, NULL, wait_once, t), 0);
}

static void await_sleep(const struct waiting_thread *t)
{
    WAIT_WHILE(feed->sleeping == 0 && t->result == 1);
    assert_int_equal(t->result, 1);
    await_in_futex(t->id);
}

static void expect_woken(struct waiting_thread *t)
{
    assert_int_equal(pthread_join(t->thread, NULL), 0);
    assert_int_equal(t->result, 0);
}

static void test_each_reason_ends_a_wait_on_a_private_feed(void **)
{
    const struct timespec past = clock_deadline(0);
    struct waiting_thread t;
    assert_int_equal(feed_create_private(RING, NULL, &writer, &feed), 0);
    assert_false(feed_has_supply(feed));
    assert_int_equal(feed_writer_fd(writer), -1);
    assert_int_equal(feed_wait(feed, feed_ticket(feed), 1, &past), -ETIMEDOUT);
    const uint32_t ticket = feed_ticket(feed);
    publish(1, CHANGE_GROUP_STATE, 8000);
    assert_int_equal(feed_wait(feed, ticket, 1, &past), 0);

    start_waiting(&t);
    await_sleep(&t);
    publish(2, CHANGE_NODE_STATE, 0);
    expect_woken(&t);
    start_waiting(&t);
    await_sleep(&t);
    feed_set_quorum(writer, false);
    expect_woken(&t);
    start_waiting(&t);
    REPEAT_WHILE (t.result == 1)
        feed_wake_local(feed);
    expect_woken(&t);
    assert_int_equal(feed->sleeping, 0);

    feed_writer_destroy(TAKE_PTR(writer)); /* the reader keeps the memory */
    seek(1);
    assert_int_equal(feed_read(feed, &cursor, NULL, RING, &chunk), FEED_RECORD);
    assert_int_equal(cursor.revision, 3);
    _cleanup_(buffer_fini) struct buffer expected = {0};
    append(&expected, 1, CHANGE_GROUP_STATE, 8000);
    assert_memory_equal(chunk.data, expected.data, expected.size);
}

static void test_the_end_of_a_transaction_wakes_for_its_earlier_kinds(void **)
{
    _cleanup_(buffer_fini) struct buffer first = {0};
    struct waiting_thread t;
    assert_int_equal(feed_create_private(RING, NULL, &writer, &feed), 0);
    append(&first, 1, CHANGE_NODE_STATE, 0);
    change_put_revision(first.data, 1, 1, false);
    feed_publish_chunk(writer, first.data, first.size);
    start_waiting(&t);
    await_sleep(&t);
    publish(2, CHANGE_GROUP_STATE, 0);
    expect_woken(&t);
}

/* A reader that slept on would be overrun, and in the end report changes of other kinds as lost. */
static void test_other_kinds_wake_a_reader_before_they_overrun_it(void **)
{
    struct waiting_thread t;
    assert_int_equal(feed_create_private(RING, NULL, &writer, &feed), 0);
    start_waiting(&t);
    await_sleep(&t);
    for (uint64_t revision = 1; revision <= 4; revision++)
        publish(revision, CHANGE_GROUP_STATE, RING / 8);
    expect_woken(&t);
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

static void test_a_supply_publishes_for_the_threads_that_do_not_attend(void **)
{
    struct counting_supply s = {.supply = {attend, interrupt, resume, release},
                                .result = -ETIMEDOUT};
    const struct timespec past = clock_deadline(0);
    struct waiting_thread first, second;
    assert_int_equal(sem_init(&s.interrupted, 0, 0), 0);
    assert_int_equal(feed_create_private(RING, &s.supply, &writer, &feed), 0);
    assert_true(feed_has_supply(feed));
    publish(1, CHANGE_NODE_STATE, 0);
    assert_int_equal(feed_wait(feed, feed_ticket(feed), 1, &past), -ETIMEDOUT);
    assert_true(s.attends == 1 && s.resumes == 0);
    s.result = -EPIPE;
    assert_int_equal(feed_wait(feed, feed_ticket(feed), 1, &past), -ETIMEDOUT);
    assert_true(s.attends == 2 && s.resumes == 1);

    s.result = 0;
    start_waiting(&first);
    WAIT_WHILE(s.attends < 3 && first.result == 1);
    assert_int_equal(feed_wait(feed, feed_ticket(feed), 1, &past), -ETIMEDOUT);
    assert_true(s.attends == 3 && s.resumes == 2);
    start_waiting(&second);
    await_sleep(&second);
    assert_int_equal(s.resumes, 3);
    interrupt(&s.supply);
    expect_woken(&first);
    assert_int_equal(s.resumes, 4); /* the second thread still waits */
    publish(2, CHANGE_NODE_STATE, 0);
    expect_woken(&second);
    assert_true(s.attends == 3 && s.resumes == 4);

    feed_wake_local(feed);
    assert_int_equal(sem_trywait(&s.interrupted), 0);
    feed_unref(TAKE_PTR(feed));
    assert_int_equal(s.releases, 0);
    feed_writer_destroy(TAKE_PTR(writer));
    assert_int_equal(s.releases, 1);
    sem_destroy(&s.interrupted);
}

static void test_a_single_thread_attends_and_leaves_silently(void **)
{
    struct counting_supply s = {.supply = {attend, interrupt, resume, release}};
    struct waiting_thread t;
    assert_int_equal(sem_init(&s.interrupted, 0, 0), 0);
    assert_int_equal(feed_create_private(RING, &s.supply, &writer, &feed), 0);
    for (unsigned round = 1; round <= 2; round++) {
        start_waiting(&t);
        WAIT_WHILE(s.attends < round && t.result == 1);
        feed_wake_local(feed);
        expect_woken(&t);
    }
    assert_int_equal(s.resumes, 0);

    feed_writer_destroy(TAKE_PTR(writer)); /* the reader keeps the supply */
    assert_true(feed_has_quorum(feed) && s.releases == 0);
    feed_unref(TAKE_PTR(feed));
    assert_int_equal(s.releases, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(test_each_reason_ends_a_wait_on_a_private_feed, tear_down),
        cmocka_unit_test_teardown(test_the_end_of_a_transaction_wakes_for_its_earlier_kinds,
                                  tear_down),
        cmocka_unit_test_teardown(test_other_kinds_wake_a_reader_before_they_overrun_it, tear_down),
        cmocka_unit_test_teardown(test_a_supply_publishes_for_the_threads_that_do_not_attend,
                                  tear_down),
        cmocka_unit_test_teardown(test_a_single_thread_attends_and_leaves_silently, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
