/* SPDX-License-Identifier: MIT */
#include <malloc.h>
#include <sched.h>
#include <stdatomic.h>
#include <windows.h>

#include "support/count.h"
#include "support/events.h"
#include "support/rounds.h"

/* Ports of all versions closed as fast as they can be made, under threads that wait on them,
 * register on them, ask for their descriptors, change what they report, and close what they watch. */

#define SLOTS 3 /* a port of each version */
#define WAITERS 6
#define STALE 64
#define DELIVERY_ROUNDS 50 /* one port of so many is closed only after it has delivered an event */

struct slot {
    _Atomic(HCHANGE) port;
    _Atomic(HCHANGE) closed;    /* the last whose close has returned */
    _Atomic unsigned delivered; /* events from all of its ports */
};

struct race {
    HGROUP group; /* the changer's */
    struct slot slots[SLOTS];
    _Atomic bool over;
    _Atomic unsigned wrong, ended;
};

static struct race race;

/* ---- threads that use the ports ---- */

static DWORD wait_v2(HCHANGE port, DWORD wait)
{
    DWORD_PTR key;
    NOTIFY_FILTER_AND_TYPE what;
    return GetClusterNotifyV2(port, &key, &what, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL,
                              NULL, NULL, wait);
}

static DWORD wait_own(HCHANGE port, DWORD wait)
{
    CLUSPORT_NOTIFICATION *n = NULL;
    DWORD error = ClusportGetNotification(port, wait, &n);
    if (error == ERROR_SUCCESS)
        ClusportFreeNotification(n);
    return error;
}

/* Returns whether a call succeeded. Its only correct failure is that the port is closed. */
static bool check_result(DWORD error)
{
    if (error == ERROR_SUCCESS)
        return true;
    if (error != ERROR_INVALID_HANDLE)
        race.wrong++;
    sched_yield(); /* the closer makes another port meanwhile */
    return false;
}

static void *waiter(void *argument)
{
    static DWORD (*const ways[])(HCHANGE, DWORD) = {take_event, wait_v2, wait_own};
    unsigned me = (unsigned)(size_t)argument;
    struct slot *slot = &race.slots[me % SLOTS];

    for (unsigned i = 0; !race.over; i++) {
        HCHANGE port = slot->port;
        bool was_closed = slot->closed == port; /* then it is so for ever */
        DWORD wait = i % 4 == 0 ? 0 : i % 4 == 1 ? 1 : INFINITE;
        DWORD error = (me < SLOTS ? ways[me % SLOTS] : wait_own)(port, wait);

        if (was_closed && error != ERROR_INVALID_HANDLE) {
            race.wrong++;
        } else if (error == WAIT_TIMEOUT && wait != INFINITE) {
            sched_yield();
        } else if (check_result(error)) {
            slot->delivered++;
        } else {
            race.ended++;
        }
    }
    return NULL;
}

/* With handles of its own, which it closes under the ports. */
static void *registrar(void *unused)
{
    while (!race.over) {
        HCLUSTER own_cluster = OpenCluster(NULL);
        HGROUP group = OpenClusterGroup(cluster, L"Always");
        NOTIFY_FILTER_AND_TYPE filter = {CLUSTER_OBJECT_TYPE_GROUP, CLUSTER_CHANGE_GROUP_ALL_V2};
        for (int i = 0; i < 20; i++) {
            check_result(RegisterClusterNotify(race.slots[0].port, CLUSTER_CHANGE_HANDLE_CLOSE,
                                               own_cluster, 2));
            check_result(
                RegisterClusterNotify(race.slots[0].port, CLUSTER_CHANGE_GROUP_STATE, group, 3));
            check_result(RegisterClusterNotifyV2(race.slots[1].port, filter, group, 4));
        }
        if (!CloseClusterGroup(group) || !CloseCluster(own_cluster))
            race.wrong++;
    }
    return NULL;
}

static void *descriptor_taker(void *unused)
{
    for (unsigned i = 0; !race.over; i++) {
        HANDLE event;
        int fd;
        check_result(GetNotifyEventHandle(race.slots[i % SLOTS].port, &event));
        check_result(ClusportGetFd(race.slots[(i + 1) % SLOTS].port, &fd));
        sched_yield();
    }
    return NULL;
}

static void *changer(void *unused)
{
    for (unsigned i = 0; !race.over; i++)
        if (SetClusterGroupName(race.group, i % 2 ? L"One" : L"Other") != ERROR_SUCCESS)
            race.wrong++;
    return NULL;
}

/* ---- the thread that closes them ---- */

static HCHANGE make_port(unsigned version)
{
    NOTIFY_FILTER_AND_TYPE filter = {CLUSTER_OBJECT_TYPE_GROUP, CLUSTER_CHANGE_GROUP_ALL_V2};
    HCHANGE port = NULL;

    if (version == 0)
        port = CreateClusterNotifyPort(INVALID_HANDLE_VALUE, cluster, CLUSTER_CHANGE_GROUP_PROPERTY,
                                       1);
    else if (version == 1)
        port = CreateClusterNotifyPortV2(INVALID_HANDLE_VALUE, cluster, &filter, 1, 1);
    else
        assert_ok(ClusportCreatePort(cluster, NULL, 0, NULL, &port));
    assert_non_null(port);
    return port;
}

static void expect_gone(HCHANGE port)
{
    HANDLE event;

    assert_int_equal(wait_own(port, INFINITE), ERROR_INVALID_HANDLE);
    assert_int_equal(GetNotifyEventHandle(port, &event), ERROR_INVALID_HANDLE);
}

/* The changer never pauses, so a port that stays open must deliver. */
static void await_delivery(const struct slot *slot)
{
    const unsigned before = slot->delivered;
    WAIT_WHILE(slot->delivered == before);
}

static void close_and_replace_ports(uint64_t rounds, struct test_random *random)
{
    HCHANGE stale[STALE] = {NULL};

    for (uint64_t i = 0; i < rounds; i++) {
        unsigned version = random_below(random, SLOTS);
        struct slot *slot = &race.slots[version];
        HCHANGE old = slot->port, *kept = &stale[random_below(random, STALE)];

        if (i % DELIVERY_ROUNDS == 0)
            await_delivery(slot);
        for (uint32_t spin = random_below(random, 3000); spin > 0; spin--)
            atomic_signal_fence(memory_order_seq_cst);
        assert_true(CloseClusterNotifyPort(old));
        slot->closed = old;
        expect_gone(old);
        if (*kept)
            expect_gone(*kept);
        *kept = old;
        slot->port = make_port(version);
    }
}

/* ---- the whole ---- */

struct use {
    size_t fds, bytes;
};

static struct use measure(void)
{
    return (struct use){.fds = count_descriptors(), .bytes = mallinfo2().uordblks};
}

/* Starts and ends with no port. */
static struct use run(uint64_t rounds, struct test_random *random)
{
    void *(*const bodies[])(void *) = {registrar, descriptor_taker, changer};
    pthread_t threads[WAITERS + 3];

    race.over = false;
    for (unsigned i = 0; i < SLOTS; i++)
        race.slots[i].port = make_port(i);
    for (size_t i = 0; i < WAITERS; i++)
        threads[i] = start_pthread(waiter, (void *)i);
    for (size_t i = 0; i < 3; i++)
        threads[WAITERS + i] = start_pthread(bodies[i], NULL);
    close_and_replace_ports(rounds, random);
    for (unsigned i = 0; i < SLOTS; i++)
        await_delivery(&race.slots[i]);
    race.over = true;
    for (unsigned i = 0; i < SLOTS; i++)
        assert_true(CloseClusterNotifyPort(race.slots[i].port));
    for (size_t i = 0; i < WAITERS + 3; i++)
        join_pthread(threads[i]);
    assert_int_equal(race.wrong, 0);
    return measure();
}

#define MAX_GROWTH (256u << 10) /* whatever the rounds are: what connections and threads hold */

static void test_race(void **state)
{
    uint64_t rounds = test_rounds(2000, 1000000), seed = test_seed(1);
    struct test_random random = random_of(seed);

    race.group = make_group(L"One");
    HGROUP always = make_group(L"Always");
    struct use before = run(rounds / 10 + 100, &random);
    struct use after = run(rounds, &random);
    print_message("seed %ju: %u waits ended; %zu and %zu descriptors, %zu and %zu bytes\n",
                  (uintmax_t)seed, race.ended, before.fds, after.fds, before.bytes, after.bytes);
    assert_true(race.ended > 0);
    assert_true(after.fds <= before.fds + WAITERS + 3); /* a connection for each calling thread */
    assert_true(after.bytes <= before.bytes + MAX_GROWTH);
    remove_group(always);
    remove_group(race.group);
}

/* A port with a format refers to its cluster. A thread of the session that looks at the port may
 * keep it beyond its close, and then has the last reference to its own session. */
static void test_the_last_handles_close_under_the_sessions_thread(void **)
{
    const CLUSPORT_FILTER filter = {.cbSize = sizeof(filter), .pszKinds = "port.stale,group.*"};
    const CLUSPORT_OPTIONS options = {.cbSize = sizeof(options), .dwFormat = CLUSPORT_FORMAT_JSON};
    const size_t threads = count_paths("/proc/self/task/*");

    for (uint64_t round = test_rounds(1000, 100000); round > 0; round--) {
        HCHANGE port;
        assert_ok(ClusportCreatePort(cluster, &filter, 1, &options, &port));
        assert_true(CloseClusterNotifyPort(port));
        assert_true(CloseCluster(cluster));
        assert_non_null(cluster = OpenCluster(NULL));
    }
    assert_true(CloseCluster(cluster));
    WAIT_WHILE(count_paths("/proc/self/task/*") > threads);
    assert_non_null(cluster = OpenCluster(NULL));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_race),
        cmocka_unit_test(test_the_last_handles_close_under_the_sessions_thread)};
    return cmocka_run_group_tests(tests, cluster_setup, cluster_teardown);
}
