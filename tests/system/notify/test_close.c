/* SPDX-License-Identifier: MIT */
#include <limits.h>
#include <linux/futex.h>
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <sys/syscall.h>

#include "support/count.h"
#include "support/events.h"
#include "support/rounds.h"
#include "support/threads.h"

/* Closing: a port under its waiters, a cluster under its port, twice, and by stale handles. */

#define WAITERS 4

/* ---- what the process uses ---- */

struct use {
    size_t fds, threads;
};

static struct use measure(void)
{
    return (struct use){count_paths("/proc/self/fd/*"), count_paths("/proc/self/task/*")};
}

static struct use at_first;

/* ---- a port under its waiters ---- */

struct round {
    pthread_barrier_t begin, end;
    _Atomic(HCHANGE) port;
    _Atomic bool over;
    _Atomic unsigned delivered, wrong;
};

/* Waits until the port is closed. Every other result must be an event. */
static void wait_for_the_end(struct round *r)
{
    DWORD error;

    while ((error = take_event(r->port, INFINITE)) == ERROR_SUCCESS)
        r->delivered++;
    if (error != ERROR_INVALID_HANDLE)
        r->wrong++;
}

static DWORD WINAPI waiter(LPVOID parameter)
{
    struct round *r = parameter;

    for (;;) {
        pthread_barrier_wait(&r->begin);
        if (r->over)
            return 0;
        wait_for_the_end(r);
        pthread_barrier_wait(&r->end);
    }
}

static void start_waiters(struct round *r, HANDLE *threads)
{
    pthread_barrier_init(&r->begin, NULL, WAITERS + 1);
    pthread_barrier_init(&r->end, NULL, WAITERS + 1);
    for (int i = 0; i < WAITERS; i++)
        threads[i] = start_thread(waiter, r);
}

static void end_waiters(struct round *r, HANDLE *threads)
{
    r->over = true;
    pthread_barrier_wait(&r->begin);
    for (int i = 0; i < WAITERS; i++)
        join_thread(threads[i]);
    pthread_barrier_destroy(&r->begin);
    pthread_barrier_destroy(&r->end);
    assert_int_equal(r->wrong, 0);
}

/* They may be before their call, on their way to sleep, asleep, or just woken by an event. */
static void test_closed_under_waiters(void **state)
{
    HGROUP group = make_group(L"Group");
    struct round r = {0};
    HANDLE threads[WAITERS];
    HCHANGE first = NULL;
    uint64_t rounds = test_rounds(1000, 100000);

    start_waiters(&r, threads);
    for (uint64_t i = 0; i < rounds; i++) {
        r.port = watch(CLUSTER_CHANGE_GROUP_PROPERTY, 1);
        first = first ? first : r.port;
        pthread_barrier_wait(&r.begin);
        if (i % 20 == 0)
            assert_ok(SetClusterGroupName(group, i % 40 ? L"One" : L"Other"));
        for (uint64_t spin = 0; spin < i % 1000 * 10; spin++)
            atomic_signal_fence(memory_order_seq_cst);
        assert_true(CloseClusterNotifyPort(r.port));
        pthread_barrier_wait(&r.end);
        /* A stale handle never means another port. */
        expect_stale(first);
    }
    /* All that is made once, for the process or the session, is there by now. */
    at_first = measure();
    at_first.threads -= WAITERS;
    at_first.fds -= WAITERS; /* a handle of a thread has one */
    end_waiters(&r, threads);
    remove_group(group);
}

/* With an event handle, and waited for by that too. */
static DWORD WINAPI waits_for_event(LPVOID parameter)
{
    return WaitForSingleObject(parameter, INFINITE);
}

static void test_closed_under_event_waiters(void **state)
{
    for (int i = 0; i < 50; i++) {
        HCHANGE port = watch(CLUSTER_CHANGE_GROUP_PROPERTY, 1);
        HANDLE event = NULL;

        assert_ok(GetNotifyEventHandle(port, &event));
        HANDLE thread = start_thread(waits_for_event, event);
        assert_true(CloseClusterNotifyPort(port));
        const DWORD code = join_thread(thread);
        assert_true(code == WAIT_OBJECT_0 || code == WAIT_FAILED);
    }
}

/* ---- twice, and at once ---- */

static DWORD WINAPI closer(LPVOID parameter)
{
    struct round *r = parameter;

    pthread_barrier_wait(&r->begin);
    if (!CloseClusterNotifyPort(r->port))
        r->wrong++;
    return 0;
}

static void test_closed_twice(void **state)
{
    HCHANGE port = watch(CLUSTER_CHANGE_ALL, 1);

    assert_true(CloseClusterNotifyPort(port));
    assert_true(CloseClusterNotifyPort(port));
    assert_true(CloseClusterNotifyPort(NULL));
    assert_true(CloseClusterNotifyPort(INVALID_HANDLE_VALUE));
    assert_true(CloseClusterNotifyPort((HCHANGE)(void *)cluster));
    HGROUP group = make_group(L"Group"); /* the cluster's handle was none of its business */
    remove_group(group);

    for (int i = 0; i < 200; i++) {
        struct round r = {.port = watch(CLUSTER_CHANGE_GROUP_STATE, 1)};
        HANDLE threads[2];
        pthread_barrier_init(&r.begin, NULL, 2);
        for (int t = 0; t < 2; t++)
            threads[t] = start_thread(closer, &r);
        for (int t = 0; t < 2; t++)
            join_thread(threads[t]);
        pthread_barrier_destroy(&r.begin);
        assert_int_equal(r.wrong, 0);
        expect_stale(r.port);
    }
}

/* Registering races with closing: it works or finds no port. */
static DWORD WINAPI registers(LPVOID parameter)
{
    struct round *r = parameter;
    HCLUSTER own_cluster = OpenCluster(NULL);

    pthread_barrier_wait(&r->begin);
    for (int i = 0; i < 20; i++) {
        DWORD error = RegisterClusterNotify(r->port, CLUSTER_CHANGE_CLUSTER_PROPERTY, own_cluster,
                                            (DWORD_PTR)i);
        if (error != ERROR_SUCCESS && error != ERROR_INVALID_HANDLE)
            r->wrong++;
    }
    CloseCluster(own_cluster);
    return 0;
}

static void test_closed_under_registration(void **state)
{
    for (int i = 0; i < 50; i++) {
        struct round r = {.port = watch(CLUSTER_CHANGE_GROUP_STATE, 1)};
        pthread_barrier_init(&r.begin, NULL, 2);
        HANDLE thread = start_thread(registers, &r);
        pthread_barrier_wait(&r.begin);
        assert_true(CloseClusterNotifyPort(r.port));
        join_thread(thread);
        pthread_barrier_destroy(&r.begin);
        assert_int_equal(r.wrong, 0);
    }
}

/* ---- a cluster under its port ---- */

static DWORD WINAPI waits_once(LPVOID parameter)
{
    DWORD_PTR key;
    DWORD flag, error = GetClusterNotify(parameter, &key, &flag, NULL, NULL, INFINITE);

    return error == ERROR_SUCCESS ? flag : error;
}

/* One of the waiters gets the close event; the port's close ends the others. */
static void test_cluster_closed_under_waiters(void **state)
{
    for (int round = 0; round < 50; round++) {
        HCLUSTER own_cluster = OpenCluster(NULL);
        HCHANGE port = CreateClusterNotifyPort(INVALID_HANDLE_VALUE, own_cluster,
                                               CLUSTER_CHANGE_HANDLE_CLOSE, 1);
        HANDLE threads[WAITERS];
        unsigned delivered = 0, ended = 0;

        assert_non_null(port);
        for (int i = 0; i < WAITERS; i++)
            threads[i] = start_thread(waits_once, port);
        assert_true(CloseCluster(own_cluster));
        REPEAT_WHILE (delivered == 0) /* one of them ends with it */
            for (int i = 0; i < WAITERS; i++)
                delivered += WaitForSingleObject(threads[i], 1) == WAIT_OBJECT_0;
        assert_true(CloseClusterNotifyPort(port));
        delivered = 0;
        for (int i = 0; i < WAITERS; i++) {
            const DWORD code = join_thread(threads[i]);
            delivered += code == CLUSTER_CHANGE_HANDLE_CLOSE;
            ended += code == ERROR_INVALID_HANDLE;
        }
        assert_int_equal(delivered, 1);
        assert_int_equal(ended, WAITERS - 1);
    }
}

/* Without HANDLE_CLOSE nothing comes; what was there already can still be had. */
static void test_cluster_closed_silently(void **state)
{
    HCLUSTER own_cluster = OpenCluster(NULL);
    HCHANGE port =
        CreateClusterNotifyPort(INVALID_HANDLE_VALUE, own_cluster, CLUSTER_CHANGE_GROUP_ADDED, 1);

    HGROUP before = make_group(L"Before");
    assert_true(CloseCluster(own_cluster));
    HGROUP after = make_group(L"After");
    expect_event(port, CLUSTER_CHANGE_GROUP_ADDED, 1, L"Before");
    expect_nothing(port);
    HANDLE thread = start_thread(waits_once, port);
    assert_int_equal(WaitForSingleObject(thread, 10), WAIT_TIMEOUT);
    assert_true(CloseClusterNotifyPort(port));
    const DWORD code = join_thread(thread);
    assert_int_equal(code, ERROR_INVALID_HANDLE);
    remove_group(before);
    remove_group(after);
}

/* Unread events are gone with the port. */
static void test_closed_with_events(void **state)
{
    HCHANGE port = watch(CLUSTER_CHANGE_GROUP_ADDED, 1);

    remove_group(make_group(L"Group"));
    assert_true(CloseClusterNotifyPort(port));
    expect_stale(port);
}

/* ---- beside a reader that disturbs the others ---- */

struct thief {
    void *futex;
    _Atomic bool over;
    _Atomic long moved;
};

/* The memory that the user's programs wait on. */
static void *find_wake_word(void)
{
    char line[512];
    char *word = NULL;
    FILE *f = fopen("/proc/self/maps", "re");

    assert_non_null(f);
    while (!word && fgets(line, sizeof(line), f))
        if (strstr(line, "clusport-wake"))
            assert_int_equal(sscanf(line, "%p", (void **)&word), 1);
    fclose(f);
    assert_non_null(word);
    return word;
}

/* Moves all waiting threads to a futex that is never woken. Another program of the same user can do that. */
static DWORD WINAPI steals_waiters(LPVOID parameter)
{
    static unsigned elsewhere;
    struct thief *t = parameter;

    while (!t->over) {
        long n =
            syscall(SYS_futex, t->futex, FUTEX_REQUEUE, 0, (void *)(long)INT_MAX, &elsewhere, 0);
        if (n > 0)
            t->moved += n;
        sched_yield();
    }
    return 0;
}

/* Starts a thread that waits, and returns when it has been moved. No other thread sleeps there. */
static HANDLE wait_and_be_moved(HCHANGE port, struct thief *t)
{
    long before = t->moved;
    HANDLE thread = start_thread(waits_once, port);

    WAIT_WHILE(t->moved == before);
    return thread;
}

static DWORD WINAPI closes(LPVOID parameter)
{
    return (DWORD)CloseClusterNotifyPort(parameter);
}

static void test_waiters_are_stolen(void **state)
{
    skip_if_remote("no other program can map the futex of a copied feed");
    HCHANGE port = watch(CLUSTER_CHANGE_GROUP_ADDED, 1);
    HCHANGE with_event = watch(CLUSTER_CHANGE_GROUP_ADDED, 1);
    struct thief thief = {.futex = find_wake_word()};
    HANDLE event = NULL;

    HANDLE stealing = start_thread(steals_waiters, &thief);
    HANDLE waiting = wait_and_be_moved(port, &thief);
    long before = thief.moved;
    assert_ok(GetNotifyEventHandle(with_event, &event));
    WAIT_WHILE(thief.moved == before);
    HGROUP group = make_group(L"Group");
    assert_int_equal(join_thread(waiting), CLUSTER_CHANGE_GROUP_ADDED);
    assert_int_equal(WaitForSingleObject(event, EVENT_WAIT_MS), WAIT_OBJECT_0);
    assert_true(CloseClusterNotifyPort(with_event));

    waiting = wait_and_be_moved(port, &thief);
    HANDLE closing = start_thread(closes, port);
    assert_int_equal(join_thread(closing), TRUE);
    assert_int_equal(join_thread(waiting), ERROR_INVALID_HANDLE);
    thief.over = true;
    assert_int_equal(join_thread(stealing), 0);
    remove_group(group);
}

/* ---- nothing is left behind ---- */

static void open_and_close_all(void)
{
    HCLUSTER own_cluster = OpenCluster(NULL);
    HCHANGE port =
        CreateClusterNotifyPort(INVALID_HANDLE_VALUE, own_cluster, CLUSTER_CHANGE_ALL, 1);
    HANDLE event = NULL;

    assert_ok(GetNotifyEventHandle(port, &event));
    remove_group(make_group(L"Group"));
    assert_int_equal(WaitForSingleObject(event, EVENT_WAIT_MS), WAIT_OBJECT_0);
    assert_true(CloseCluster(own_cluster));
    assert_true(CloseClusterNotifyPort(port));
}

static void test_nothing_is_left(void **state)
{
    for (int i = 0; i < 50; i++)
        open_and_close_all();
    struct use now = measure();
    /* A thread that was waited for is the kernel's for a moment more. */
    for (int i = 0; i < 1000 && now.threads > at_first.threads; i++, now = measure())
        sched_yield();
    assert_int_equal(now.fds, at_first.fds);
    assert_int_equal(now.threads, at_first.threads);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(test_closed_under_waiters),
        CLUSTER_TEST(test_closed_under_event_waiters),
        CLUSTER_TEST(test_closed_twice),
        CLUSTER_TEST(test_closed_under_registration),
        CLUSTER_TEST(test_cluster_closed_under_waiters),
        CLUSTER_TEST(test_cluster_closed_silently),
        CLUSTER_TEST(test_closed_with_events),
        CLUSTER_TEST(test_waiters_are_stolen),
        CLUSTER_TEST(test_nothing_is_left),
    };
    return cmocka_run_group_tests(tests, cluster_setup, cluster_teardown);
}
