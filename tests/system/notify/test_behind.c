/* SPDX-License-Identifier: MIT */
#include <poll.h>
#include <stdatomic.h>
#include <sys/socket.h>

#include "support/events.h"
#include "support/interpose.h"

/* Readers that fall behind: the shared memory is small here, and in the second half of the tests
 * the journal keeps little too. Lost changes are reported with their exact extent. */

#define CHANGES 1500
#define LAP 400 /* more than the memory holds */
#define KEPT "100"

static void set_first(void)
{
    set_dword(make_key(open_root_key(), L"First"), L"v", 1);
}

#define WRITERS 8

struct writer {
    HKEY key;
    DWORD times;
};

static void *write_values(void *context)
{
    const struct writer *self = context;
    static _Atomic DWORD last;

    for (DWORD i = 0; i < self->times; i++) {
        /* A program on another machine has a ring of its own, which only larger values fill. */
        const DWORD value[512] = {++last}, size = service_is_remote() ? sizeof(value) : 4;
        if (ClusterRegSetValue(self->key, L"v", size > 4 ? REG_BINARY : REG_DWORD,
                               (const BYTE *)value, size) != ERROR_SUCCESS)
            return "a value was not set";
    }
    return NULL;
}

/* By several at once: one write to the disk serves them all. */
static void change_values(DWORD times)
{
    HKEY root = open_root_key();
    struct writer writers[WRITERS];
    pthread_t threads[WRITERS];

    HKEY key = make_key(root, L"Key");
    for (DWORD i = 0; i < WRITERS; i++) {
        writers[i] = (struct writer){.key = key, .times = times / WRITERS + (i < times % WRITERS)};
        threads[i] = start_pthread(write_values, &writers[i]);
    }
    for (DWORD i = 0; i < WRITERS; i++)
        assert_null(join_pthread(threads[i]));
    assert_ok(ClusterRegCloseKey(key));
    assert_ok(ClusterRegCloseKey(root));
}

#define FLAGS (CLUSTER_CHANGE_REGISTRY_VALUE | CLUSTER_CHANGE_REGISTRY_SUBTREE)

static void test_out_of_the_journal(void **state)
{
    HCHANGE v1 = watch(FLAGS | CLUSTER_CHANGE_CLUSTER_RECONNECT, 1);

    HCHANGE own = watch_kinds(NULL, NULL, NULL);
    ULONGLONG revision = last_revision();
    change_values(CHANGES);
    for (int i = 0; i < CHANGES; i++)
        expect_event(v1, CLUSTER_CHANGE_REGISTRY_VALUE, 1, L"Key");
    expect_nothing(v1);
    ULONGLONG last = last_revision();
    while (revision < last) {
        const CLUSPORT_NOTIFICATION *n = next_notification(own);
        assert_true(n->ullRevision == ++revision);
    }
    expect_no_notification(own);
}

/* Delivered and lost together are all that there was. */
static void test_lost_with_its_extent(void **state)
{
    ULONGLONG lost = 0;

    HCHANGE own = watch_kinds(NULL, NULL, NULL);
    ULONGLONG revision = last_revision();
    change_values(CHANGES);
    ULONGLONG last = last_revision();
    while (revision < last) {
        const CLUSPORT_NOTIFICATION *n = next_notification(own);
        if (strcmp(n->pszKind, "port.lost") == 0) {
            assert_true(n->ullLostFirst == revision + 1);
            assert_true(n->ullLostCount == n->ullLostLast - n->ullLostFirst + 1);
            lost += n->ullLostCount;
            revision = n->ullLostLast;
        } else {
            assert_true(n->ullRevision == ++revision);
        }
    }
    expect_no_notification(own);
    assert_true(lost > 0);
}

/* Version 1 is notified by RECONNECT, version 2 by LOST_NOTIFICATIONS, where they asked for them, and
 * otherwise by an error. The list of ports counts for all. */
static void test_lost_to_the_versions(void **state)
{
    HCHANGE asks = watch(FLAGS | CLUSTER_CHANGE_CLUSTER_RECONNECT, 1);
    HCHANGE does_not = watch(FLAGS, 2);
    HCHANGE v2 = watch_v2(ALL(REGISTRY)), plain_v2 = watch_v2(ALL(REGISTRY));
    NOTIFY_FILTER_AND_TYPE filter = {ALL(CLUSTER)};
    CLUSPORT_PORT *ports = NULL;
    DWORD count = 0;

    assert_ptr_equal(CreateClusterNotifyPortV2(v2, cluster, &filter, 1, V2_KEY), v2);
    change_values(CHANGES);
    expect_event(asks, CLUSTER_CHANGE_CLUSTER_RECONNECT, 1, L"testcluster");
    expect_event(asks, CLUSTER_CHANGE_REGISTRY_VALUE, 1, L"Key");
    assert_int_equal(take_event(does_not, EVENT_WAIT_MS), ERROR_INVALID_DATA);
    expect_event(does_not, CLUSTER_CHANGE_REGISTRY_VALUE, 2, L"Key");
    assert_int_equal(get_v2(plain_v2, &(struct event_v2){0}, EVENT_WAIT_MS), ERROR_INVALID_DATA);
    has_nothing(expect_v2(plain_v2, REGISTRY, REGISTRY_VALUE, L"v", NULL, L"Key", NULL));
    has_nothing(expect_v2(v2, CLUSTER, CLUSTER_LOST_NOTIFICATIONS, NULL, NULL, NULL, NULL));
    has_nothing(expect_v2(v2, REGISTRY, REGISTRY_VALUE, L"v", NULL, L"Key", NULL));
    assert_ok(ClusportListPorts(cluster, &ports, &count));
    assert_int_equal(count, service_is_remote() ? 0 : 4);
    for (DWORD i = 0; i < count; i++)
        assert_true(ports[i].ullLost > 0 && ports[i].ullLost < CHANGES);
    ClusportFreePorts(ports);
}

static void expect_more_data(HCHANGE port)
{
    WCHAR name[3] = L"";
    DWORD_PTR key = 0;
    DWORD flag = 0, length = 3;

    assert_int_equal(GetClusterNotify(port, &key, &flag, name, &length, EVENT_WAIT_MS),
                     ERROR_MORE_DATA);
    assert_int_equal(flag, CLUSTER_CHANGE_REGISTRY_VALUE);
    assert_int_equal(length, wcslen(L"First"));
}

/* An event that did not fit the buffer is kept for the next call, though memory and journal hold it no
 * longer and the service was killed in between. */
static void shown_is_kept(HCHANGE port)
{
    expect_more_data(port);
    change_values(2 * LAP);
    expect_more_data(port);
    service_restart(service);
    expect_more_data(port);
    expect_event(port, CLUSTER_CHANGE_REGISTRY_VALUE, 1, L"First");
}

static void test_shown_is_kept(void **state)
{
    HCHANGE port = watch(FLAGS | CLUSTER_CHANGE_CLUSTER_RECONNECT, 1);

    set_first();
    shown_is_kept(port);
    expect_event(port, CLUSTER_CHANGE_CLUSTER_RECONNECT, 1, L"testcluster");
    expect_event(port, CLUSTER_CHANGE_REGISTRY_VALUE, 1, L"Key");
}

static void test_shown_by_the_journal_is_kept(void **state)
{
    HCHANGE port = watch(FLAGS | CLUSTER_CHANGE_CLUSTER_RECONNECT, 1);

    set_first();
    change_values(LAP); /* out of the memory */
    shown_is_kept(port);
    expect_event(port, CLUSTER_CHANGE_REGISTRY_VALUE, 1, L"Key");
}

/* The registrations of a port are notified of a change one after the other; in between it falls behind.
 */
static void test_told_is_not_lost(void **state)
{
    static const CLUSPORT_FILTER filters[] = {{.cbSize = sizeof(filters[0]), .dwKey = 1},
                                              {.cbSize = sizeof(filters[0]), .dwKey = 2}};
    const CLUSPORT_NOTIFICATION *n = NULL;
    HCHANGE own = NULL;

    ULONGLONG revision = last_revision();
    assert_ok(ClusportCreatePort(cluster, filters, 2, NULL, &own));
    set_first(); /* two changes, which the port fetches together */
    for (unsigned i = 0; i < 4; i++) {
        n = next_notification(own);
        assert_true(n->ullRevision == revision + 1 + i / 2 && n->dwKey == 1 + i % 2);
        change_values(LAP);
    }
    n = expect_kind(own, "port.lost", NULL);
    assert_true(n->ullLostFirst == revision + 3);
    assert_true(CloseClusterNotifyPort(own));
}

/* The thread of the descriptor finds the loss first, and must leave it for the program. */
static void test_each_loss_is_reported_unasked(void **state)
{
    HCHANGE port = watch(FLAGS, 1);
    int fd;

    change_values(LAP);
    assert_ok(ClusportGetFd(port, &fd));
    assert_true(is_readable(fd, EVENT_WAIT_MS));
    assert_int_equal(take_event(port, 0), ERROR_INVALID_DATA);
    change_values(LAP);
    DWORD error;
    while ((error = take_event(port, EVENT_WAIT_MS)) == ERROR_SUCCESS)
        ; /* the port has fetched these before */
    assert_int_equal(error, ERROR_INVALID_DATA);
    expect_event(port, CLUSTER_CHANGE_REGISTRY_VALUE, 1, L"Key");
}

static void commit_batch(HKEY key, LPCWSTR name)
{
    HREGBATCH batch = NULL;
    assert_ok(ClusterRegCreateBatch(key, &batch));
    assert_ok(ClusterRegBatchAddCommand(batch, CLUSREG_SET_VALUE, name, REG_SZ, NULL, 0));
    assert_ok(ClusterRegCloseBatch(batch, TRUE, NULL));
}

static void test_lost_batches(void **state)
{
    HKEY root = open_root_key();
    HREGBATCHPORT port = NULL;
    HREGBATCHNOTIFICATION n = NULL;
    CLUSTER_BATCH_COMMAND command;

    assert_ok(ClusterRegCreateBatchNotifyPort(root, &port));
    commit_batch(root, L"lost");
    change_values(LAP);
    commit_batch(root, L"kept");
    assert_int_equal(ClusterRegGetBatchNotification(port, &n), ERROR_INVALID_DATA);
    assert_ok(ClusterRegGetBatchNotification(port, &n));
    assert_ok(ClusterRegBatchReadCommand(n, &command));
    assert_wide_equal(command.wzName, L"kept");
    assert_ok(ClusterRegBatchCloseNotification(n));
    assert_ok(ClusterRegCloseBatchNotifyPort(port));
}

static int small_memory(void **state)
{
    cluster_start((const char *[]){"--feed-size", "64K", "--log-level", "info", NULL});
    return 0;
}

static int medium_journal(void **state)
{
    cluster_start((const char *[]){"--feed-size", "64K", "--keep-changes", "600", "--log-level",
                                   "info", NULL});
    return 0;
}

static int small_journal(void **state)
{
    cluster_start((const char *[]){"--feed-size", "64K", "--keep-changes", KEPT, "--log-level",
                                   "info", NULL});
    return 0;
}

static atomic_bool journal_fails;

/* While `journal_fails` is set, turns each ReadJournal into an operation that the service lacks. */
INSTEAD_OF_LIBC
ssize_t sendmsg(int fd, const struct msghdr *m, int flags)
{
    BYTE *pdu = journal_fails && m->msg_iov[0].iov_len >= 24 ? m->msg_iov[0].iov_base : NULL;
    if (pdu && pdu[2] == 0 && pdu[20] != 0 && pdu[22] == 1)
        pdu[22] = 250;
    return BEHIND(sendmsg)(fd, m, flags);
}

static void test_a_failed_read_of_the_journal_is_reported_and_repeated(void **state)
{
    CLUSPORT_NOTIFICATION *n = NULL;
    struct pollfd polled = {.events = POLLIN};

    skip_if_remote("the requests are encrypted");
    HCHANGE port = watch(FLAGS, 1);
    change_values(LAP);
    journal_fails = true;
    assert_ok(ClusportGetFd(port, &polled.fd));
    assert_int_equal(poll(&polled, 1, EVENT_WAIT_MS), 1);
    const DWORD error = ClusportGetNotification(port, EVENT_WAIT_MS, &n);
    journal_fails = false;
    assert_int_equal(error, RPC_S_PROCNUM_OUT_OF_RANGE);
    /* The descriptor's thread may have read once more in between. */
    if (ClusportGetNotification(port, EVENT_WAIT_MS, &n) == error)
        assert_ok(ClusportGetNotification(port, EVENT_WAIT_MS, &n));
    assert_non_null(n);
    ClusportFreeNotification(n);
    for (int i = 1; i < LAP; i++)
        expect_event(port, CLUSTER_CHANGE_REGISTRY_VALUE, 1, L"Key");
    expect_nothing(port);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        OWN_CLUSTER_TEST(test_out_of_the_journal, small_memory),
        OWN_CLUSTER_TEST(test_lost_with_its_extent, small_journal),
        OWN_CLUSTER_TEST(test_shown_is_kept, small_journal),
        OWN_CLUSTER_TEST(test_shown_by_the_journal_is_kept, medium_journal),
        OWN_CLUSTER_TEST(test_told_is_not_lost, small_journal),
        OWN_CLUSTER_TEST(test_each_loss_is_reported_unasked, small_journal),
        OWN_CLUSTER_TEST(test_lost_to_the_versions, small_journal),
        OWN_CLUSTER_TEST(test_lost_batches, small_journal),
        OWN_CLUSTER_TEST(test_a_failed_read_of_the_journal_is_reported_and_repeated, small_memory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
