/* SPDX-License-Identifier: MIT */
#include "support/events.h"

/* CLUSTER_RECONNECT and CLUSTER_STATE: what the way to the cluster's service does. */

#define RECONNECT CLUSTER_CHANGE_CLUSTER_RECONNECT
#define STATE CLUSTER_CHANGE_CLUSTER_STATE

/* Each registration that asks for it is notified once that the connection was restored. No registration misses an
 * event. */
static void test_reconnect(void **state)
{
    HCHANGE asks = watch(RECONNECT | CLUSTER_CHANGE_GROUP_ADDED, 1);
    HCHANGE does_not = watch(CLUSTER_CHANGE_GROUP_ADDED, 2);

    watch_too(asks, RECONNECT, cluster, 3);
    HGROUP before = make_group(L"Before");
    service_restart(service);
    HGROUP after = make_group(L"After");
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
}

/* A service that does not come back for longer than a call is patient. */
static void test_cluster_lost(void **state)
{
    HGROUP group = make_group(L"Group");
    HCHANGE asks = watch(STATE | RECONNECT | CLUSTER_CHANGE_GROUP_DELETED, 1);
    HCHANGE does_not = watch(CLUSTER_CHANGE_GROUP_DELETED, 2);
    HCHANGE own = watch(0, 0);

    watch_too(own, STATE, cluster, 3);
    service_kill(service);
    expect_event(asks, STATE, 1, L"testcluster");
    const CLUSPORT_NOTIFICATION *n = expect_kind(own, "port.cluster-lost", NULL);
    assert_true(n->dwFlag == STATE && n->dwKey == 3 && lstrcmpW(n->pszName, L"testcluster") == 0 &&
                !n->pszObject[0]);
    expect_nothing(asks);
    expect_nothing(does_not);
    assert_int_equal(GetClusterGroupState(group, NULL, NULL), ClusterGroupStateUnknown);
    assert_int_equal(GetLastError(), RPC_S_SERVER_UNAVAILABLE);

    service_again(service);
    expect_event(asks, RECONNECT, 1, L"testcluster");
    assert_int_equal(GetClusterGroupState(group, NULL, NULL), ClusterGroupOffline);
    remove_group(group);
    expect_event(asks, CLUSTER_CHANGE_GROUP_DELETED, 1, L"Group");
    expect_event(does_not, CLUSTER_CHANGE_GROUP_DELETED, 2, L"Group");
    expect_nothing(own);
}

/* Another cluster's service is at the same place: it is not taken for the one that is down. */
static void test_another_cluster(void **state)
{
    HGROUP group = make_group(L"Group");
    HCHANGE port = watch(STATE | RECONNECT | CLUSTER_CHANGE_GROUP_ADDED, 1);
    struct test_service *elsewhere = service_start(NULL);
    HCLUSTER far = OpenCluster(NULL);

    service_kill(service);
    shell("ln -sf %s %s", service_socket(elsewhere), service_socket(service));
    HGROUP foreign = CreateClusterGroup(far, L"Foreign");
    expect_event(port, STATE, 1, L"testcluster");
    assert_int_equal(GetClusterGroupState(group, NULL, NULL), ClusterGroupStateUnknown);
    assert_int_equal(GetLastError(), RPC_S_SERVER_UNAVAILABLE);
    assert_int_equal(RegisterClusterNotify(port, CLUSTER_CHANGE_GROUP_STATE, foreign, 2),
                     ERROR_INVALID_PARAMETER);
    assert_true(CloseClusterGroup(foreign));
    assert_true(CloseCluster(far));
    expect_no_connection(elsewhere);
    service_stop(elsewhere);

    shell("rm %s", service_socket(service));
    service_again(service);
    expect_event(port, RECONNECT, 1, L"testcluster");
    HGROUP own = make_group(L"Own");
    expect_event(port, CLUSTER_CHANGE_GROUP_ADDED, 1, L"Own");
    assert_int_equal(GetClusterGroupState(group, NULL, NULL), ClusterGroupOffline);
    remove_group(own);
    remove_group(group);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(test_reconnect),
        CLUSTER_TEST(test_cluster_lost),
        CLUSTER_TEST(test_another_cluster),
    };
    return cmocka_run_group_tests(tests, cluster_setup, cluster_teardown);
}
