/* SPDX-License-Identifier: MIT */
#include <wchar.h>

#include "support/events.h"

/* Version 2: type and flag of each event, and all that it carries ([MS-CMRP] 3.1.4.2.138). */

static HNODE node;
static HGROUP group;
static HRESOURCE resource, other;
static LPCWSTR group_id, resource_id, other_id;

/* ---- groups and resources ---- */

static void test_group_life(void **state)
{
    HCHANGE of_cluster = watch_v2(ALL(CLUSTER)), of_groups = watch_v2(ALL(GROUP));

    HGROUP g = make_group(L"g");
    LPCWSTR id = id_of_group(g);
    has_number(expect_v2(of_cluster, CLUSTER, CLUSTER_GROUP_ADDED, id, L"1", L"g", NULL), 9999);
    HRESOURCE r = make_resource(g, L"r", L"Dummy");
    LPCWSTR r_id = id_of_resource(r);
    has_text(expect_v2(of_groups, GROUP, GROUP_RESOURCE_ADDED, r_id, L"1", L"r", NULL), id);
    has_text(expect_v2(of_groups, GROUP, GROUP_RESOURCE_GAINED, id, L"1", L"g", NULL), r_id);

    online_and_wait(r);
    has_number(expect_v2(of_groups, GROUP, GROUP_STATE, id, L"1", L"g", NULL), ClusterGroupPending);
    has_number(expect_v2(of_groups, GROUP, GROUP_STATE, id, L"1", L"g", NULL), ClusterGroupOnline);
    offline_and_wait(r);
    has_number(expect_v2(of_groups, GROUP, GROUP_STATE, id, L"1", L"g", NULL), ClusterGroupPending);
    has_number(expect_v2(of_groups, GROUP, GROUP_STATE, id, L"1", L"g", NULL), ClusterGroupOffline);

    struct property p = text_property(L"Description", L"short-lived");
    assert_ok(control_set(g, CLUSCTL_GROUP_SET_COMMON_PROPERTIES, p));
    has_list(expect_v2(of_groups, GROUP, GROUP_COMMON_PROPERTY, id, L"1", L"g", NULL), p);
    p = dword_property(L"Anything", 7);
    assert_ok(control_set(g, CLUSCTL_GROUP_SET_PRIVATE_PROPERTIES, p));
    has_list(expect_v2(of_groups, GROUP, GROUP_PRIVATE_PROPERTY, id, L"1", L"g", NULL), p);

    assert_ok(DeleteClusterResource(r));
    has_text(expect_v2(of_groups, GROUP, GROUP_RESOURCE_LOST, id, L"1", L"g", NULL), r_id);
    assert_true(CloseClusterResource(r));
    remove_group(g);
    has_nothing(expect_v2(of_groups, GROUP, GROUP_DELETED, id, L"1", L"g", NULL));
    expect_no_v2(of_cluster);
    expect_no_v2(of_groups);
}

static void test_resource_life(void **state)
{
    HCHANGE port = watch_v2(ALL(RESOURCE));

    HRESOURCE r = make_resource(group, L"r", L"Dummy");
    expect_no_v2(port); /* its coming is its group's event */
    LPCWSTR id = id_of_resource(r);
    set_common(r, dword_property(L"RestartDelay", 50));
    has_list(expect_v2(port, RESOURCE, RESOURCE_COMMON_PROPERTY, id, group_id, L"r", L"Dummy"),
             dword_property(L"RestartDelay", 50));
    set_private(r, text_property(L"anything", L"goes"));
    has_nothing(expect_v2(port, RESOURCE, RESOURCE_PRIVATE_PROPERTY, id, group_id, L"r", L"Dummy"));
    online_and_wait(r);
    offline_and_wait(r);
    static const DWORD states[] = {ClusterResourceOnlinePending, ClusterResourceOnline,
                                   ClusterResourceOfflinePending, ClusterResourceOffline};
    for (size_t i = 0; i < ARRAY_SIZE(states); i++)
        has_number(expect_v2(port, RESOURCE, RESOURCE_STATE, id, group_id, L"r", L"Dummy"),
                   states[i]);
    assert_ok(SetClusterResourceName(r, L"R2"));
    has_list(expect_v2(port, RESOURCE, RESOURCE_COMMON_PROPERTY, id, group_id, L"R2", L"Dummy"),
             text_property(L"Name", L"R2"));
    assert_ok(DeleteClusterResource(r));
    has_text(expect_v2(port, RESOURCE, RESOURCE_DELETED, id, group_id, L"R2", L"Dummy"), group_id);
    expect_no_v2(port);
}

static void test_dependencies(void **state)
{
    WCHAR expression[NAME_ROOM];
    DWORD length = NAME_ROOM;
    HCHANGE port = watch_v2(ALL(RESOURCE));

    assert_ok(AddClusterResourceDependency(resource, other));
    has_text(expect_v2(port, RESOURCE, RESOURCE_DEPENDENCIES, resource_id, group_id, L"Resource",
                       L"Dummy"),
             L"([Other])");
    assert_ok(GetClusterResourceDependencyExpression(resource, expression, &length));
    assert_wide_equal(expression, L"([Other])");
    has_texts(
        expect_v2(port, RESOURCE, RESOURCE_DEPENDENTS, other_id, group_id, L"Other", L"Dummy"),
        resource_id);
    assert_ok(RemoveClusterResourceDependency(resource, other));
    has_text(expect_v2(port, RESOURCE, RESOURCE_DEPENDENCIES, resource_id, group_id, L"Resource",
                       L"Dummy"),
             L"");
    expect_v2(port, RESOURCE, RESOURCE_DEPENDENTS, other_id, group_id, L"Other", L"Dummy");
    expect_no_v2(port);
}

static void test_change_of_group(void **state)
{
    HGROUP to = make_group(L"to");
    HCHANGE of_resources = watch_v2(ALL(RESOURCE)), of_groups = watch_v2(ALL(GROUP));

    LPCWSTR to_id = id_of_group(to);
    assert_ok(ChangeClusterResourceGroup(other, to));
    has_text(expect_v2(of_resources, RESOURCE, RESOURCE_OWNER_GROUP, other_id, to_id, L"Other",
                       L"Dummy"),
             to_id);
    has_text(expect_v2(of_groups, GROUP, GROUP_RESOURCE_LOST, group_id, L"1", L"Group", NULL),
             other_id);
    has_text(expect_v2(of_groups, GROUP, GROUP_RESOURCE_GAINED, to_id, L"1", L"to", NULL),
             other_id);
    assert_ok(ChangeClusterResourceGroup(other, group));
    remove_group(to);
}

/* ---- the others ---- */

static void test_node(void **state)
{
    HCHANGE port = watch_v2(ALL(NODE));

    assert_ok(PauseClusterNode(node));
    has_number(expect_v2(port, NODE, NODE_STATE, L"1", NULL, L"node1", NULL), ClusterNodePaused);
    assert_ok(ResumeClusterNode(node));
    has_number(expect_v2(port, NODE, NODE_STATE, L"1", NULL, L"node1", NULL), ClusterNodeUp);
    struct property p = text_property(L"Description", L"in the attic");
    assert_ok(control_set(node, CLUSCTL_NODE_SET_COMMON_PROPERTIES, p));
    has_list(expect_v2(port, NODE, NODE_COMMON_PROPERTY, L"1", NULL, L"node1", NULL), p);
    p = dword_property(L"Anything", 1);
    assert_ok(control_set(node, CLUSCTL_NODE_SET_PRIVATE_PROPERTIES, p));
    has_list(expect_v2(port, NODE, NODE_PRIVATE_PROPERTY, L"1", NULL, L"node1", NULL), p);
    expect_no_v2(port);
}

static void test_cluster(void **state)
{
    HCHANGE port = watch_v2(ALL(CLUSTER));

    struct property p = text_property(L"Description", L"of stars");
    assert_ok(control_set(cluster, CLUSCTL_CLUSTER_SET_COMMON_PROPERTIES, p));
    has_list(expect_v2(port, CLUSTER, CLUSTER_COMMON_PROPERTY, NULL, NULL, NULL, NULL), p);
    p = dword_property(L"Anything", 1);
    assert_ok(control_set(cluster, CLUSCTL_CLUSTER_SET_PRIVATE_PROPERTIES, p));
    has_list(expect_v2(port, CLUSTER, CLUSTER_PRIVATE_PROPERTY, NULL, NULL, NULL, NULL), p);
    assert_int_equal(SetClusterName(cluster, L"stars"), ERROR_RESOURCE_PROPERTIES_STORED);
    has_nothing(expect_v2(port, CLUSTER, CLUSTER_RENAME, NULL, NULL, L"stars", NULL));
    assert_int_equal(SetClusterName(cluster, L"testcluster"), ERROR_RESOURCE_PROPERTIES_STORED);
}

static void test_quorum(void **state)
{
    HCHANGE port = watch_v2(ALL(QUORUM));
    HRESOURCE witness = make_resource(group, L"Witness", L"Witness");

    LPCWSTR id = id_of_resource(witness);
    assert_ok(SetClusterQuorumResource(witness, NULL, 0));
    has_number(expect_v2(port, QUORUM, QUORUM_STATE, id, NULL, L"Witness", NULL),
               ClusterResourceOffline);
    online_and_wait(witness);
    has_number(expect_v2(port, QUORUM, QUORUM_STATE, id, NULL, L"Witness", NULL),
               ClusterResourceOnlinePending);
    has_number(expect_v2(port, QUORUM, QUORUM_STATE, id, NULL, L"Witness", NULL),
               ClusterResourceOnline);
    expect_no_v2(port);
}

static void describe_type(LPCWSTR name, LPCWSTR description)
{
    assert_ok(control_set(name, CLUSCTL_RESOURCE_TYPE_SET_COMMON_PROPERTIES,
                          text_property(L"Description", description)));
}

static void test_resource_type(void **state)
{
    HCHANGE all = watch_v2(ALL(RESOURCE_TYPE));
    NOTIFY_FILTER_AND_TYPE none = {CLUSTER_OBJECT_TYPE_CLUSTER, 0};
    HCHANGE one = CreateClusterNotifyPortV2(INVALID_HANDLE_VALUE, cluster, &none, 1, 0);

    assert_ok(RegisterClusterResourceTypeNotifyV2(one, cluster, CLUSTER_CHANGE_RESOURCE_TYPE_ALL_V2,
                                                  L"talker", V2_KEY));
    assert_int_equal(RegisterClusterResourceTypeNotifyV2(one, cluster,
                                                         CLUSTER_CHANGE_RESOURCE_TYPE_ALL_V2,
                                                         L"no such type", V2_KEY),
                     ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND);
    assert_int_equal(RegisterClusterResourceTypeNotifyV2(one, cluster, 0x40, L"Talker", V2_KEY),
                     ERROR_INVALID_PARAMETER);
    assert_int_equal(RegisterClusterResourceTypeNotifyV2(one, cluster, 1, NULL, V2_KEY),
                     ERROR_INVALID_PARAMETER);
    assert_int_equal(RegisterClusterResourceTypeNotifyV2(one, NULL, 1, L"Talker", V2_KEY),
                     ERROR_INVALID_HANDLE);
    describe_type(L"Dummy", L"one");
    describe_type(L"Talker", L"two");
    has_list(
        expect_v2(all, RESOURCE_TYPE, RESOURCE_TYPE_COMMON_PROPERTY, NULL, NULL, L"Dummy", NULL),
        text_property(L"Description", L"one"));
    has_list(
        expect_v2(all, RESOURCE_TYPE, RESOURCE_TYPE_COMMON_PROPERTY, NULL, NULL, L"Talker", NULL),
        text_property(L"Description", L"two"));
    has_list(
        expect_v2(one, RESOURCE_TYPE, RESOURCE_TYPE_COMMON_PROPERTY, NULL, NULL, L"Talker", NULL),
        text_property(L"Description", L"two"));
    expect_no_v2(all);
    expect_no_v2(one);
    assert_ok(RegisterClusterNotifyV2(one, (NOTIFY_FILTER_AND_TYPE){ALL(RESOURCE_TYPE)}, cluster,
                                      V2_KEY));
    assert_true(CloseClusterNotifyPort(all));
    assert_true(CloseClusterNotifyPort(one));
}

static void test_registry(void **state)
{
    HCHANGE port = watch_v2(ALL(REGISTRY));

    HKEY key = make_key(open_root_key(), L"Key");
    has_nothing(expect_v2(port, REGISTRY, REGISTRY_NAME, NULL, NULL, L"Key", NULL));
    set_dword(key, L"Value", 1);
    has_nothing(expect_v2(port, REGISTRY, REGISTRY_VALUE, L"Value", NULL, L"Key", NULL));
    expect_no_v2(port);
}

/* ---- registrations ---- */

static void test_one_object(void **state)
{
    HCHANGE port =
        CreateClusterNotifyPortV2(INVALID_HANDLE_VALUE, INVALID_HANDLE_VALUE, NULL, 0, 0);
    NOTIFY_FILTER_AND_TYPE of_group = {ALL(GROUP)}, of_resource = {ALL(RESOURCE)};

    assert_ok(RegisterClusterNotifyV2(port, of_resource, resource, V2_KEY));
    assert_ok(RegisterClusterNotifyV2(port, of_group, group, V2_KEY));
    HGROUP another = make_group(L"another");
    assert_ok(SetClusterGroupName(another, L"yet another"));
    set_common(other, text_property(L"Description", L"not asked for"));
    expect_no_v2(port);
    set_common(resource, text_property(L"Description", L"asked for"));
    expect_v2(port, RESOURCE, RESOURCE_COMMON_PROPERTY, resource_id, group_id, L"Resource",
              L"Dummy");
    HRESOURCE r = make_resource(group, L"r", L"Dummy");
    LPCWSTR id = id_of_resource(r);
    expect_v2(port, GROUP, GROUP_RESOURCE_ADDED, id, L"1", L"r", NULL);
    expect_v2(port, GROUP, GROUP_RESOURCE_GAINED, group_id, L"1", L"Group", NULL);
    remove_resource(r);
    expect_v2(port, GROUP, GROUP_RESOURCE_LOST, group_id, L"1", L"Group", NULL);
    expect_no_v2(port);
    remove_group(another);
    assert_true(CloseClusterNotifyPort(port));
}

static void test_handle_close(void **state)
{
    HCHANGE port =
        CreateClusterNotifyPortV2(INVALID_HANDLE_VALUE, INVALID_HANDLE_VALUE, NULL, 0, 0);
    HCLUSTER own_cluster = OpenCluster(NULL);
    HGROUP own = OpenClusterGroup(own_cluster, L"Group");
    NOTIFY_FILTER_AND_TYPE f = {ALL(GROUP)}, of_cluster = {ALL(CLUSTER)};

    assert_ok(RegisterClusterNotifyV2(port, f, own, V2_KEY));
    assert_ptr_equal(CreateClusterNotifyPortV2(port, own_cluster, &of_cluster, 1, V2_KEY), port);
    assert_true(CloseClusterGroup(own));
    has_nothing(expect_v2(port, GROUP, GROUP_HANDLE_CLOSE, NULL, NULL, L"Group", NULL));
    assert_true(CloseCluster(own_cluster));
    has_nothing(expect_v2(port, CLUSTER, CLUSTER_HANDLE_CLOSE, NULL, NULL, L"testcluster", NULL));
    expect_no_v2(port);
    assert_true(CloseClusterNotifyPort(port));
}

/* ---- buffers ---- */

static void test_more_data(void **state)
{
    HCHANGE port = watch_v2(ALL(RESOURCE));
    struct property p = text_property(L"Description", L"more data");
    DWORD wanted[] = {p.size, (DWORD)wcslen(resource_id) + 1, (DWORD)wcslen(group_id) + 1, 9, 6};
    NOTIFY_FILTER_AND_TYPE what;
    DWORD_PTR key;
    BYTE buffer[1024];
    WCHAR texts[4][NAME_ROOM];

    set_common(resource, p);
    /* Each in turn too small by one: its size is set to what is needed, and the event is kept. */
    for (int small = 0; small < 5; small++) {
        DWORD sizes[5] = {sizeof buffer, NAME_ROOM, NAME_ROOM, NAME_ROOM, NAME_ROOM};
        const DWORD after[5] = {sizeof buffer, NAME_ROOM, NAME_ROOM, NAME_ROOM, NAME_ROOM};
        sizes[small] = wanted[small] - 1;
        key = 0;
        what = (NOTIFY_FILTER_AND_TYPE){0};
        assert_int_equal(GetClusterNotifyV2(port, &key, &what, buffer, &sizes[0], texts[0],
                                            &sizes[1], texts[1], &sizes[2], texts[2], &sizes[3],
                                            texts[3], &sizes[4], 0),
                         ERROR_MORE_DATA);
        for (int i = 0; i < 5; i++)
            assert_int_equal(sizes[i], i == small ? wanted[i] : after[i]);
        assert_true(key == V2_KEY);
        assert_int_equal(what.dwObjectType, CLUSTER_OBJECT_TYPE_RESOURCE);
    }
    /* Exactly enough. */
    DWORD sizes[5];
    memcpy(sizes, wanted, sizeof sizes);
    assert_ok(GetClusterNotifyV2(port, &key, &what, buffer, &sizes[0], texts[0], &sizes[1],
                                 texts[1], &sizes[2], texts[2], &sizes[3], texts[3], &sizes[4], 0));
    assert_memory_equal(sizes, wanted, sizeof sizes);
    assert_memory_equal(buffer, p.data, p.size);
    expect_no_v2(port);
}

/* ---- the event handle ---- */

static void check_event_handle(HCHANGE port)
{
    HANDLE event = NULL, again = NULL;
    DWORD_PTR key;
    struct event_v2 t;

    assert_int_equal(GetNotifyEventHandle(port, NULL), ERROR_INVALID_PARAMETER);
    assert_ok(GetNotifyEventHandle(port, &event));
    assert_ok(GetNotifyEventHandle(port, &again));
    assert_ptr_equal(event, again);
    assert_int_equal(WaitForSingleObject(event, 0), WAIT_TIMEOUT);
    remove_group(make_group(L"g"));
    /* Signalled as long as something is there. */
    for (int left = 2; left > 0; left--) {
        assert_int_equal(WaitForSingleObject(event, EVENT_WAIT_MS), WAIT_OBJECT_0);
        assert_int_equal(WaitForSingleObject(event, 0), WAIT_OBJECT_0);
        DWORD flag, error = GetClusterNotify(port, &key, &flag, NULL, NULL, 0);
        if (error == ERROR_INVALID_HANDLE)
            error = get_v2(port, &t, 0);
        assert_ok(error);
    }
    assert_int_equal(WaitForSingleObject(event, 0), WAIT_TIMEOUT);
    assert_true(CloseHandle(event)); /* it is the port's, and stays */
    assert_int_equal(WaitForSingleObject(event, 0), WAIT_TIMEOUT);
    assert_true(CloseClusterNotifyPort(port));
    assert_int_equal(WaitForSingleObject(event, 0), WAIT_FAILED);
    assert_int_equal(GetLastError(), ERROR_INVALID_HANDLE);
    assert_int_equal(GetNotifyEventHandle(port, &event), ERROR_INVALID_HANDLE);
}

static void test_event_handle(void **state)
{
    NOTIFY_FILTER_AND_TYPE filters[] = {
        {CLUSTER_OBJECT_TYPE_CLUSTER, CLUSTER_CHANGE_CLUSTER_GROUP_ADDED_V2},
        {CLUSTER_OBJECT_TYPE_GROUP, CLUSTER_CHANGE_GROUP_DELETED_V2}};

    check_event_handle(CreateClusterNotifyPortV2(INVALID_HANDLE_VALUE, cluster, filters, 2, 1));
    check_event_handle(watch(CLUSTER_CHANGE_GROUP_ADDED | CLUSTER_CHANGE_GROUP_DELETED, 1));
}

/* ---- the fixture ---- */

static int fixture_setup(void **state)
{
    cluster_start(NULL);
    node = OpenClusterNode(cluster, L"node1");
    group = make_group(L"Group");
    resource = make_resource(group, L"Resource", L"Dummy");
    other = make_resource(group, L"Other", L"Dummy");
    group_id = id_of_group(group);
    resource_id = id_of_resource(resource);
    other_id = id_of_resource(other);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(test_group_life),    CLUSTER_TEST(test_resource_life),
        CLUSTER_TEST(test_dependencies),  CLUSTER_TEST(test_change_of_group),
        CLUSTER_TEST(test_node),          CLUSTER_TEST(test_cluster),
        CLUSTER_TEST(test_resource_type), CLUSTER_TEST(test_registry),
        CLUSTER_TEST(test_one_object),    CLUSTER_TEST(test_handle_close),
        CLUSTER_TEST(test_more_data),     CLUSTER_TEST(test_event_handle),
        CLUSTER_TEST(test_quorum),
    };
    return cmocka_run_group_tests(tests, fixture_setup, cluster_teardown);
}
