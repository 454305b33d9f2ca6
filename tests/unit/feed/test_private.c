/* SPDX-License-Identifier: MIT */
#include <sched.h>
#include <semaphore.h>

#include "base/macro.h"
#include "feed/layout.h"
#include "fixture.h"
#include "support/test.h"

/* A private feed, and how its waiting threads use the supply. The supply's attend() waits for interrupt(). */

static struct feed_writer *writer;
static struct feed *feed;
static sem_t interrupted;
static _Atomic unsigned attends, resumes, releases;
static _Atomic int attend_result;

static int count_attend(_unused_ struct feed_supply *s, _unused_ const struct feed *f,
                        _unused_ uint32_t ticket, _unused_ const struct timespec *deadline)
{
    attends++;
    if (attend_result == 0)
        sem_wait(&interrupted);
    return attend_result;
}

static void post_interrupt(_unused_ struct feed_supply *s)
{
    sem_post(&interrupted);
}

static void count_resume(_unused_ struct feed_supply *s)
{
    resumes++;
}

static void count_release(_unused_ struct feed_supply *s)
{
    releases++;
}

static struct feed_supply supply = {count_attend, post_interrupt, count_resume, count_release};

static void create_feed(struct feed_supply *s)
{
    attends = resumes = releases = 0;
    attend_result = 0;
    sem_init(&interrupted, 0, 0);
    assert_int_equal(feed_create_private(RING, s, &writer, &feed), 0);
    assert_int_equal(feed_has_supply(feed), s != NULL);
}

/* A reader keeps the memory and the supply after the writer's end. */
static int destroy_feed(_unused_ void **state)
{
    const bool has_supply = feed_has_supply(feed);
    feed_writer_destroy(writer);
    assert_true(feed_has_quorum(feed) && releases == 0);
    feed_unref(feed);
    assert_int_equal(releases, has_supply);
    return 0;
}

static void *wait_for_a_node(_unused_ void *argument)
{
    return (void *)(intptr_t)feed_wait(feed, 0, feed_bits_of_kind(CHANGE_NODE_STATE), NULL);
}

/* Returns when the thread has increased the counter. */
static pthread_t begin_to_wait(_Atomic unsigned *counter)
{
    const unsigned before = *counter;
    pthread_t thread;
    assert_int_equal(pthread_create(&thread, NULL, wait_for_a_node, NULL), 0);
    while (*counter == before)
        sched_yield();
    return thread;
}

static void end_wait(pthread_t thread)
{
    void *result = &result;
    pthread_join(thread, &result);
    assert_null(result);
}

static void changes_wake_and_are_read(_unused_ void **state)
{
    _cleanup_(buffer_fini) struct buffer chunk = {0}, expected = {0};
    struct feed_cursor cursor;
    create_feed(NULL);
    assert_int_equal(feed_wait(feed, 0, 1, &(struct timespec){0}), -ETIMEDOUT);
    pthread_t thread = begin_to_wait(&feed->sleeping);
    while (pthread_tryjoin_np(thread, NULL) != 0)
        feed_wake_local(feed);
    thread = begin_to_wait(&feed->sleeping);
    publish(writer, 1, CHANGE_NODE_STATE, 5000);
    end_wait(thread);
    assert_int_equal(feed->sleeping, 0);
    append(&expected, 1, CHANGE_NODE_STATE, 5000);
    assert_int_equal(feed_seek(feed, 1, &cursor), 0);
    assert_int_equal(feed_read(feed, &cursor, NULL, RING, &chunk), FEED_RECORD);
    assert_int_equal(chunk.size, expected.size);
    assert_memory_equal(chunk.data, expected.data, chunk.size);
}

static void a_single_thread_attends_and_leaves_silently(_unused_ void **state)
{
    create_feed(&supply);
    for (int i = 0; i < 2; i++) {
        const pthread_t thread = begin_to_wait(&attends);
        feed_wake_local(feed);
        end_wait(thread);
    }
    assert_int_equal(resumes, 0);
}

static void a_second_thread_never_depends_on_the_first(_unused_ void **state)
{
    create_feed(&supply);
    const pthread_t first = begin_to_wait(&attends), second = begin_to_wait(&feed->sleeping);
    assert_int_equal(resumes, 1);
    sem_post(&interrupted);
    end_wait(first);
    assert_int_equal(resumes, 2);
    publish(writer, 1, CHANGE_NODE_STATE, 0);
    end_wait(second);
    assert_int_equal(attends, 1);
}

static void a_supply_that_cannot_wait_publishes_by_itself(_unused_ void **state)
{
    create_feed(&supply);
    attend_result = -EPIPE;
    const pthread_t thread = begin_to_wait(&feed->sleeping);
    assert_int_equal(resumes, 1);
    publish(writer, 1, CHANGE_NODE_STATE, 0);
    end_wait(thread);
    attend_result = -ETIMEDOUT;
    assert_int_equal(feed_wait(feed, 0, 1, NULL), -ETIMEDOUT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(changes_wake_and_are_read, destroy_feed),
        cmocka_unit_test_teardown(a_single_thread_attends_and_leaves_silently, destroy_feed),
        cmocka_unit_test_teardown(a_second_thread_never_depends_on_the_first, destroy_feed),
        cmocka_unit_test_teardown(a_supply_that_cannot_wait_publishes_by_itself, destroy_feed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
