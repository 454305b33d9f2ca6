/* SPDX-License-Identifier: MIT */
/* The descriptor of a port, and the thread that updates it. The port is the test's own, so that it can change at any step
 * of the thread. */
#include <fcntl.h>
#include <poll.h>
#include <semaphore.h>
#include <signal.h>

#include "base/error.h"
#include "base/macro.h"
#include "lib/notify/port.h"
#include "support/count.h"
#include "support/test.h"
#include "support/threads.h"

#define WAIT_MS 20000 /* only a failure waits so long */

static struct notify_session session;
static struct port registrations = {.wake_bits = FEED_BIT_LOCAL};
static struct notify_port port;
static struct feed_writer *writer;
static struct feed *feed;
static size_t descriptors_before;

static atomic_bool is_ready, takes_signals;
static void (*after_round)(void); /* runs once, after the thread has checked all ports */
static sem_t round_is_over;

struct feed *session_mapped_feed(struct session *, uint64_t *ret_generation)
{
    *ret_generation = 1;
    return feed_ref(feed);
}

bool notify_port_ready_locked(struct notify_port *)
{
    return is_ready;
}

int64_t notify_lease_end_ns_locked(const struct notify_port *)
{
    return INT64_MAX;
}

struct notify_port *notify_port_after(struct notify_port *previous)
{
    void (*run)(void) = after_round;
    sigset_t blocked;

    if (!previous)
        return &port;
    pthread_sigmask(SIG_SETMASK, NULL, &blocked);
    takes_signals = !sigismember(&blocked, SIGTERM);
    after_round = NULL;
    if (run)
        run();
    sem_post(&round_is_over);
    return NULL;
}

static int begin_test(void **)
{
    descriptors_before = count_descriptors();
    is_ready = false;
    session = (struct notify_session){.events.lock = PTHREAD_MUTEX_INITIALIZER};
    port = (struct notify_port){.lock = PTHREAD_MUTEX_INITIALIZER};
    return sem_init(&round_is_over, 0, 0) | feed_waiters_init(&session.events.waiters) |
           feed_create_private(64u << 10, NULL, &writer, &feed);
}

static int end_test(void **)
{
    notify_event_thread_stop(&session);
    notify_event_close(port.event);
    feed_waiters_fini(&session.events.waiters);
    feed_unref(feed);
    feed_writer_destroy(writer);
    return count_descriptors() == descriptors_before ? 0 : -1;
}

static int descriptor_of_port(void)
{
    int fd = -1;

    assert_int_equal(notify_event_get(&port, &fd, NULL), 0);
    assert_int_equal(fcntl(fd, F_GETFD), FD_CLOEXEC);
    return fd;
}

static bool is_readable(int fd, int wait_ms)
{
    struct pollfd p = {.fd = fd, .events = POLLIN};
    return poll(&p, 1, wait_ms) == 1 && p.revents == POLLIN;
}

static void test_the_descriptor_follows_the_port(void **)
{
    is_ready = true;
    const int fd = descriptor_of_port();
    assert_true(is_readable(fd, 0));
    for (const char *ready = "1001100"; *ready; ready++) {
        is_ready = *ready == '1';
        notify_event_update_locked(&port);
        assert_int_equal(is_readable(fd, 0), is_ready);
        assert_int_equal(descriptor_of_port(), fd);
    }
    port.state = NOTIFY_CLOSING;
    assert_int_equal(notify_event_get(&port, &(int){0}, NULL), ERR_INVALID_HANDLE);
}

static void test_a_closed_descriptor_is_replaced_by_a_readable_one(void **)
{
    HANDLE first, second;

    is_ready = true;
    assert_int_equal(notify_event_get(&port, NULL, &first), 0);
    close(descriptor_of_port());
    assert_true(is_readable(descriptor_of_port(), 0));
    assert_int_equal(notify_event_get(&port, NULL, &second), 0);
    assert_ptr_equal(first, second);
}

static void bind_port(void)
{
    port.state = NOTIFY_BOUND;
    port.session = &session;
    port.port = &registrations;
}

static void make_port_ready(void)
{
    is_ready = true;
    notify_event_thread_look(&session);
}

static void test_a_change_just_before_the_thread_waits_is_noticed(void **)
{
    const int fd = descriptor_of_port();
    sigset_t blocked;

    bind_port();
    after_round = make_port_ready;
    assert_int_equal(notify_event_thread_start(&session), 0);
    assert_true(is_readable(fd, WAIT_MS));
    assert_false(takes_signals);
    pthread_sigmask(SIG_SETMASK, NULL, &blocked);
    assert_false(sigismember(&blocked, SIGTERM));
}

/* A thread that missed the stop would keep end_test() waiting. */
static void await_stop(void)
{
    sem_post(&round_is_over);
    bool stops = false;
    REPEAT_WHILE (!stops) {
        pthread_mutex_lock(&session.events.lock);
        stops = session.events.stop;
        pthread_mutex_unlock(&session.events.lock);
    }
}

static void test_a_stop_just_before_the_thread_waits_is_noticed(void **)
{
    after_round = await_stop;
    assert_int_equal(notify_event_thread_start(&session), 0);
    assert_int_equal(sem_wait(&round_is_over), 0);
}

static void await_wait_of_thread(void)
{
    bool waits = false;
    REPEAT_WHILE (!waits) {
        pthread_mutex_lock(&session.events.lock);
        waits = session.events.waiters.list;
        pthread_mutex_unlock(&session.events.lock);
    }
}

static void test_a_new_descriptor_wakes_the_thread(void **)
{
    bind_port();
    assert_int_equal(notify_event_thread_start(&session), 0);
    await_wait_of_thread();
    assert_int_equal(sem_trywait(&round_is_over), 0);
    descriptor_of_port();
    await_wait_of_thread();
    assert_int_equal(sem_trywait(&round_is_over), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin_test, end_test)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_the_descriptor_follows_the_port),
        TEST(test_a_closed_descriptor_is_replaced_by_a_readable_one),
        TEST(test_a_change_just_before_the_thread_waits_is_noticed),
        TEST(test_a_stop_just_before_the_thread_waits_is_noticed),
        TEST(test_a_new_descriptor_wakes_the_thread),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
