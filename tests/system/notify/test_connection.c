/* SPDX-License-Identifier: MIT */
#include <clusport.h>

#include "loop.h"

/* CLUSTER_RECONNECT and CLUSTER_STATE: what the way to the cluster's service does. */

#define RECONNECT CLUSTER_CHANGE_CLUSTER_RECONNECT
#define STATE CLUSTER_CHANGE_CLUSTER_STATE

/* Each registration that asks for it is notified once that the connection was restored. No registration misses an
 * event. */
static void test_reconnect(void **state)
{
    struct test_cluster *c = *state;
    HCHANGE asks = watch(c, RECONNECT | CLUSTER_CHANGE_GROUP_ADDED, 1);
    HCHANGE does_not = watch(c, CLUSTER_CHANGE_GROUP_ADDED, 2);

    watch_too(asks, RECONNECT, c->cluster, 3);
    HGROUP before = make_group(c, L"Before");
    service_restart(c->service);
    HGROUP after = make_group(c, L"After");
    expect_event(asks, CLUSTER_CHANGE_GROUP_ADDED, 1, L"Before");
    expect_event(asks, RECONNECT, 1, L"testcluster");
    expect_event(asks, RECONNECT, 3, L"testcluster");
    expect_event(asks, CLUSTER_CHANGE_GROUP_ADDED, 1, L"After");
    expect_event(does_not, CLUSTER_CHANGE_GROUP_ADDED, 2, L"Before");
    expect_event(does_not, CLUSTER_CHANGE_GROUP_ADDED, 2, L"After");
    expect_nothing(asks);
    expect_nothing(does_not);
    remove_group(before);
    remove_group(after);
    assert_true(CloseClusterNotifyPort(asks));
    assert_true(CloseClusterNotifyPort(does_not));
}

/* A service that does not come back for longer than a call is patient. */
static void test_cluster_lost(void **state)
{
    struct test_cluster *c = *state;
    HGROUP group = make_group(c, L"Group");
    HCHANGE asks = watch(c, STATE | RECONNECT | CLUSTER_CHANGE_GROUP_DELETED, 1);
    HCHANGE does_not = watch(c, CLUSTER_CHANGE_GROUP_DELETED, 2);
    HCHANGE own = watch(c, 0, 0);

    watch_too(own, STATE, c->cluster, 3);
    service_kill(c->service);
    expect_event(asks, STATE, 1, L"testcluster");
    CLUSPORT_NOTIFICATION *n = NULL;
    assert_int_equal(ClusportGetNotification(own, EVENT_WAIT_MS, &n), ERROR_SUCCESS);
    assert_string_equal(n->pszKind, "port.cluster-lost");
    assert_true(n->dwFlag == STATE && n->dwKey == 3 && lstrcmpW(n->pszName, L"testcluster") == 0 &&
                !n->pszObject[0]);
    ClusportFreeNotification(n);
    expect_nothing(asks);
    expect_nothing(does_not);
    assert_int_equal(GetClusterGroupState(group, NULL, NULL), ClusterGroupStateUnknown);
    assert_int_equal(GetLastError(), RPC_S_SERVER_UNAVAILABLE);

    service_again(c->service);
    expect_event(asks, RECONNECT, 1, L"testcluster");
    assert_int_equal(GetClusterGroupState(group, NULL, NULL), ClusterGroupOffline);
    remove_group(group);
    expect_event(asks, CLUSTER_CHANGE_GROUP_DELETED, 1, L"Group");
    expect_event(does_not, CLUSTER_CHANGE_GROUP_DELETED, 2, L"Group");
    expect_nothing(own);
    assert_true(CloseClusterNotifyPort(asks));
    assert_true(CloseClusterNotifyPort(does_not));
    assert_true(CloseClusterNotifyPort(own));
}

/* Another cluster's service is at the same place: it is not taken for the one that is down. */
static void test_another_cluster(void **state)
{
    struct test_cluster *c = *state;
    HGROUP group = make_group(c, L"Group");
    HCHANGE port = watch(c, STATE | RECONNECT | CLUSTER_CHANGE_GROUP_ADDED, 1);
    struct test_cluster *elsewhere = cluster_start(NULL);

    service_kill(c->service);
    shell("ln -sf %s %s", service_socket(elsewhere->service), service_socket(c->service));
    HGROUP foreign = make_group(elsewhere, L"Foreign");
    expect_event(port, STATE, 1, L"testcluster");
    assert_int_equal(GetClusterGroupState(group, NULL, NULL), ClusterGroupStateUnknown);
    assert_int_equal(GetLastError(), RPC_S_SERVER_UNAVAILABLE);
    assert_int_equal(RegisterClusterNotify(port, CLUSTER_CHANGE_GROUP_STATE, foreign, 2),
                     ERROR_INVALID_PARAMETER);
    assert_true(CloseClusterGroup(foreign));
    cluster_stop(elsewhere);

    shell("rm %s", service_socket(c->service));
    service_again(c->service);
    expect_event(port, RECONNECT, 1, L"testcluster");
    HGROUP own = make_group(c, L"Own");
    expect_event(port, CLUSTER_CHANGE_GROUP_ADDED, 1, L"Own");
    assert_int_equal(GetClusterGroupState(group, NULL, NULL), ClusterGroupOffline);
    remove_group(own);
    remove_group(group);
    assert_true(CloseClusterNotifyPort(port));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_reconnect),
        cmocka_unit_test(test_cluster_lost),
        cmocka_unit_test(test_another_cluster),
    };
    return cmocka_run_group_tests(tests, cluster_setup, cluster_teardown);
}
