/* SPDX-License-Identifier: MIT */
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>

#include "support/events.h"

/* A port without shared memory gets a transaction only when all of it has arrived. Its copy of the
 * feed holds 1 MiB, and no change above a quarter of that. */

static pid_t forwarder;
static HCLUSTER far;
static HCHANGE port;

static int watch_from_afar(void **state)
{
    char path[256];
    cluster_start(NULL);
    snprintf(path, sizeof(path), "%s/forwarded", service_folder(service));
    const char *argv[] = {source_path("tests/support/forward"), path, service_socket(service),
                          NULL};
    if (!service_is_remote()) {
        assert_int_equal(posix_spawn(&forwarder, argv[0], NULL, NULL, (char **)argv, environ), 0);
        assert_int_equal(setenv("CLUSPORT_SOCKET", path, 1), 0);
    }
    WAIT_WHILE(!(far = OpenCluster(NULL)));
    service_select(service);
    assert_ok(ClusportCreatePort(far, NULL, 0, NULL, &port));
    return 0;
}

static int stop_watching(void **state)
{
    assert_true(CloseClusterNotifyPort(port));
    assert_true(CloseCluster(far));
    if (!service_is_remote()) {
        assert_int_equal(kill(forwarder, SIGTERM), 0);
        assert_int_equal(waitpid(forwarder, NULL, 0), forwarder);
    }
    return cluster_teardown(state);
}

/* Commits new values in one batch. The last value has a size of its own. */
static void commit_values(HKEY key, unsigned count, DWORD size, DWORD last_size)
{
    static const BYTE data[1 << 20];
    static unsigned serial;
    HREGBATCH batch;
    char name[16];
    assert_ok(ClusterRegCreateBatch(key, &batch));
    for (unsigned i = 1; i <= count; i++) {
        snprintf(name, sizeof(name), "v%u", ++serial);
        assert_ok(ClusterRegBatchAddCommand(batch, CLUSREG_SET_VALUE, wide(name), REG_BINARY, data,
                                            i == count ? last_size : size));
    }
    assert_ok(ClusterRegCloseBatch(batch, TRUE, NULL));
}

/* Takes the rest of the transaction without waiting, and returns the revision of its end. */
static ULONGLONG expect_rest_at_once(const CLUSPORT_NOTIFICATION *first)
{
    ULONGLONG revision = first->ullRevision;
    for (BOOL is_last = first->fLast; !is_last;) {
        CLUSPORT_NOTIFICATION *n;
        assert_ok(ClusportGetNotification(port, 0, &n));
        assert_int_equal(n->ullRevision, ++revision);
        is_last = n->fLast;
        ClusportFreeNotification(n);
    }
    return revision;
}

static void expect_whole_transactions(void)
{
    const ULONGLONG last = last_revision();
    while (expect_rest_at_once(next_notification(port)) < last)
        ;
}

static void test_transactions_that_the_copy_cannot_hold(void **state)
{
    commit_values(open_root_key(), 40, 30000, 30000);
    expect_whole_transactions();
    commit_values(open_root_key(), 3, 4, 300000);
    expect_whole_transactions();
    commit_values(open_root_key(), 4096, 900, 900); /* near both limits of a batch */
    expect_whole_transactions();
}

static void test_later_changes_do_not_interrupt_a_transaction(void **state)
{
    HKEY root = open_root_key();
    commit_values(root, 10, 30000, 30000);
    const CLUSPORT_NOTIFICATION *first = next_notification(port);
    commit_values(root, 40, 30000, 30000);
    HCHANGE later; /* a registration brings the copy up to date */
    assert_ok(ClusportCreatePort(far, NULL, 0, NULL, &later));
    assert_true(CloseClusterNotifyPort(later));
    expect_rest_at_once(first);
    expect_whole_transactions();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_later_changes_do_not_interrupt_a_transaction),
        cmocka_unit_test(test_transactions_that_the_copy_cannot_hold),
    };
    return cmocka_run_group_tests(tests, watch_from_afar, stop_watching);
}
