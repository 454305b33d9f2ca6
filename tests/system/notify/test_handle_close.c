/* SPDX-License-Identifier: MIT */
#include "support/events.h"

/* HANDLE_CLOSE: for a handle that was registered with it, and for no other. */

#define CLOSE CLUSTER_CHANGE_HANDLE_CLOSE

struct kind {
    const char *title;
    DWORD flag; /* one that goes with the handle */
    LPCWSTR name;
    HANDLE (*open)(void);
    BOOL (*close)(HANDLE h);
};

static HANDLE open_cluster(void)
{
    return OpenCluster(NULL);
}

static HANDLE open_node(void)
{
    return OpenClusterNode(cluster, L"node1");
}

static HANDLE open_group(void)
{
    return OpenClusterGroup(cluster, L"Group");
}

static HANDLE open_resource(void)
{
    return OpenClusterResource(cluster, L"Resource");
}

static HANDLE open_key(void)
{
    return GetClusterKey(cluster, KEY_READ);
}

static BOOL close_key(HANDLE h)
{
    return ClusterRegCloseKey(h) == ERROR_SUCCESS;
}

static const struct kind kinds[] = {
    {"cluster", CLUSTER_CHANGE_CLUSTER_PROPERTY, L"testcluster", open_cluster,
     (void *)CloseCluster},
    {"node", CLUSTER_CHANGE_NODE_STATE, L"node1", open_node, (void *)CloseClusterNode},
    {"group", CLUSTER_CHANGE_GROUP_STATE, L"Group", open_group, (void *)CloseClusterGroup},
    {"resource", CLUSTER_CHANGE_RESOURCE_STATE, L"Resource", open_resource,
     (void *)CloseClusterResource},
    {"key", CLUSTER_CHANGE_REGISTRY_VALUE, L"", open_key, close_key},
};
/* Networks and interfaces: test_networks.c, where there are some. */

static void test_each_kind(void **state)
{
    for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
        const struct kind *k = &kinds[i];
        HANDLE registered = k->open(), second = k->open(), without = k->open();
        HCHANGE port = watch(0, 0);

        print_message("%s\n", k->title);
        watch_too(port, k->flag | CLOSE, registered, 11);
        watch_too(port, CLOSE, registered, 12);
        watch_too(port, k->flag, without, 13);
        assert_true(k->close(second));
        expect_nothing(port);
        assert_true(k->close(without));
        expect_nothing(port);
        assert_true(k->close(registered));
        expect_event(port, CLOSE, 11, k->name);
        expect_event(port, CLOSE, 12, k->name);
        expect_nothing(port);
        assert_int_equal(RegisterClusterNotify(port, CLOSE, registered, 14), ERROR_INVALID_HANDLE);
        assert_true(CloseClusterNotifyPort(port));
    }
}

/* All that happened before the close comes before it; what happens after it does not come. */
static void test_order(void **state)
{
    HGROUP watched = open_group(), group = open_group();
    HCHANGE port = watch(0, 0);

    watch_too(port, CLUSTER_CHANGE_GROUP_PROPERTY | CLOSE, watched, 1);
    assert_ok(SetClusterGroupName(group, L"Once"));
    assert_ok(SetClusterGroupName(group, L"Twice"));
    assert_true(CloseClusterGroup(watched));
    assert_ok(SetClusterGroupName(group, L"Group"));
    expect_event(port, CLUSTER_CHANGE_GROUP_PROPERTY, 1, L"Once");
    expect_event(port, CLUSTER_CHANGE_GROUP_PROPERTY, 1, L"Twice");
    /* As the object was called when the handle was registered. */
    expect_event(port, CLOSE, 1, L"Group");
    expect_nothing(port);
}

/* A cluster-wide registration ends with the cluster's handle; the sample's objects, whose handles
 * are closed before, do not end its loop. */
static void test_cluster_wide(void **state)
{
    HCLUSTER own_cluster = OpenCluster(NULL);
    HCHANGE port = CreateClusterNotifyPort(INVALID_HANDLE_VALUE, own_cluster,
                                           CLUSTER_CHANGE_GROUP_PROPERTY | CLOSE, 1);

    assert_non_null(port);
    assert_ptr_equal(CreateClusterNotifyPort(port, own_cluster, CLOSE, 2), port);
    HGROUP group = OpenClusterGroup(own_cluster, L"Group");
    HRESOURCE resource = OpenClusterResource(own_cluster, L"Resource");
    assert_true(CloseClusterResource(resource));
    assert_true(CloseClusterGroup(group));
    expect_nothing(port);
    assert_true(CloseCluster(own_cluster));
    expect_event(port, CLOSE, 1, L"testcluster");
    expect_event(port, CLOSE, 2, L"testcluster");
    expect_nothing(port);

    HGROUP other = open_group();
    assert_ok(SetClusterGroupName(other, L"Other"));
    expect_nothing(port);
    assert_ok(SetClusterGroupName(other, L"Group"));
    assert_true(CloseClusterGroup(other));
    assert_true(CloseClusterNotifyPort(port));
}

/* CloseCluster makes the handles opened through it useless, and their registrations silent. */
static void test_handles_below_a_closed_cluster(void **state)
{
    HCLUSTER own_cluster = OpenCluster(NULL);
    HGROUP group = OpenClusterGroup(own_cluster, L"Group"), other = open_group();
    HCHANGE port = watch(0, 0);

    watch_too(port, CLUSTER_CHANGE_GROUP_PROPERTY | CLOSE, group, 1);
    assert_true(CloseCluster(own_cluster));
    assert_ok(SetClusterGroupName(other, L"Other"));
    expect_nothing(port);
    assert_ok(SetClusterGroupName(other, L"Group"));
    assert_int_equal(GetClusterGroupState(group, NULL, NULL), ClusterGroupStateUnknown);
    assert_int_equal(GetLastError(), ERROR_INVALID_HANDLE);
}

static int fixture_setup(void **state)
{
    cluster_start(NULL);
    HGROUP group = make_group(L"Group");

    assert_true(CloseClusterResource(make_resource(group, L"Resource", L"Dummy")));
    assert_true(CloseClusterGroup(group));
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(test_each_kind),
        CLUSTER_TEST(test_order),
        CLUSTER_TEST(test_cluster_wide),
        CLUSTER_TEST(test_handles_below_a_closed_cluster),
    };
    return cmocka_run_group_tests(tests, fixture_setup, cluster_teardown);
}
