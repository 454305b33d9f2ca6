/* SPDX-License-Identifier: MIT */
#include "support/events.h"

#include <signal.h>

/* One case raises each flag of version 1. It is registered cluster-wide, for one handle, and both ways on one port,
 * where each registration is notified under its own key. */

static char types[64]; /* a folder of type definitions that the service reads */
static HNODE node;
static HGROUP group;
static HRESOURCE resource, other;
static HANDLE doomed; /* the object that the next case deletes */

struct flag_case {
    const char *title;
    DWORD flag;
    LPCWSTR name;   /* in the event */
    unsigned count; /* of events, all alike */
    /* The address of the handle to register, or NULL if the flag is only for a whole cluster. */
    void *handle;
    bool of_others; /* a handle goes with the flag, but the event is never about its object */
    void (*raise)(void);
    void (*undo)(void);
};

/* ---- what is done ---- */

static void pause_and_resume(void)
{
    assert_ok(PauseClusterNode(node));
    assert_ok(ResumeClusterNode(node));
}

static void describe_node(void)
{
    assert_ok(control_set(node, CLUSCTL_NODE_SET_COMMON_PROPERTIES,
                          text_property(L"Description", L"in the cellar")));
}

static void online_resource(void)
{
    assert_int_equal(OnlineClusterResource(resource), ERROR_IO_PENDING);
}

static void offline_resource(void)
{
    offline_and_wait(resource);
}

static void add_resource(void)
{
    doomed = make_resource(group, L"Added", L"Dummy");
}

static void delete_resource(void)
{
    assert_ok(DeleteClusterResource(doomed));
}

static void describe_resource(void)
{
    set_common(resource, text_property(L"Description", L"nothing to see"));
}

static void set_private_property(void)
{
    set_private(resource, text_property(L"anything", L"may be kept"));
}

static void rename_resource(void)
{
    assert_ok(SetClusterResourceName(resource, L"Renamed"));
}

static void rename_resource_back(void)
{
    assert_ok(SetClusterResourceName(resource, L"Resource"));
}

static void add_dependency(void)
{
    assert_ok(AddClusterResourceDependency(resource, other));
}

static void remove_dependency(void)
{
    assert_ok(RemoveClusterResourceDependency(resource, other));
}

static void online_group(void)
{
    assert_int_equal(OnlineClusterGroup(group, NULL), ERROR_IO_PENDING);
}

static void offline_group(void)
{
    assert_int_equal(OfflineClusterGroup(group), ERROR_IO_PENDING);
    wait_for_state(resource, ClusterResourceOffline);
    wait_for_state(other, ClusterResourceOffline);
}

static void add_group(void)
{
    doomed = make_group(L"Added");
}

static void delete_group(void)
{
    assert_ok(DeleteClusterGroup(doomed));
}

static void describe_group(void)
{
    assert_ok(control_set(group, CLUSCTL_GROUP_SET_COMMON_PROPERTIES,
                          text_property(L"Description", L"of friends")));
}

static void rename_group(void)
{
    assert_ok(SetClusterGroupName(group, L"Renamed"));
}

static void rename_group_back(void)
{
    assert_ok(SetClusterGroupName(group, L"Group"));
}

static void define_type(void)
{
    shell("echo '{\"name\": \"Novelty\", \"agent\": \"ocf:heartbeat:Dummy\"}' >%s/novelty.json",
          types);
    assert_int_equal(kill(service_pid(service), SIGHUP), 0);
}

static void delete_type(void)
{
    assert_ok(DeleteClusterResourceType(cluster, L"Novelty"));
}

static void describe_type(void)
{
    assert_ok(control_set(L"Dummy", CLUSCTL_RESOURCE_TYPE_SET_COMMON_PROPERTIES,
                          text_property(L"Description", L"does nothing")));
}

static void describe_cluster(void)
{
    assert_ok(control_set(cluster, CLUSCTL_CLUSTER_SET_COMMON_PROPERTIES,
                          text_property(L"Description", L"of grapes")));
}

static void rename_cluster(void)
{
    assert_int_equal(SetClusterName(cluster, L"grapes"), ERROR_RESOURCE_PROPERTIES_STORED);
}

static void rename_cluster_back(void)
{
    assert_int_equal(SetClusterName(cluster, L"testcluster"), ERROR_RESOURCE_PROPERTIES_STORED);
}

static void choose_quorum(LPCWSTR name)
{
    HRESOURCE witness = OpenClusterResource(cluster, name);
    assert_non_null(witness);
    assert_ok(SetClusterQuorumResource(witness, NULL, 0));
    assert_true(CloseClusterResource(witness));
}

static void make_quorum(void)
{
    choose_quorum(L"Witness");
}

static void make_quorum_anew(void)
{
    choose_quorum(L"Other witness");
}

static void online_quorum(void)
{
    HRESOURCE witness = OpenClusterResource(cluster, L"Other witness");
    assert_int_equal(OnlineClusterResource(witness), ERROR_IO_PENDING);
    assert_true(CloseClusterResource(witness));
}

/* ---- the table ---- */

#define CASE(what) #what, CLUSTER_CHANGE_##what

static const struct flag_case cases[] = {
    {CASE(NODE_STATE), L"node1", 2, &node, false, pause_and_resume, NULL},
    {CASE(NODE_PROPERTY), L"node1", 1, &node, false, describe_node, NULL},

    /* OnlinePending and Online. */
    {CASE(RESOURCE_STATE), L"Resource", 2, &resource, false, online_resource, offline_resource},
    {CASE(RESOURCE_ADDED), L"Added", 1, &resource, true, add_resource, NULL},
    {CASE(RESOURCE_DELETED), L"Added", 1, &doomed, false, delete_resource, NULL},
    {CASE(RESOURCE_PROPERTY), L"Resource", 1, &resource, false, describe_resource, NULL},
    {CASE(RESOURCE_PROPERTY), L"Resource", 1, &resource, false, set_private_property, NULL},
    {CASE(RESOURCE_PROPERTY), L"Renamed", 1, &resource, false, rename_resource,
     rename_resource_back},
    {CASE(RESOURCE_PROPERTY), L"Resource", 1, &resource, false, add_dependency, NULL},
    {CASE(RESOURCE_PROPERTY), L"Resource", 1, &resource, false, remove_dependency, NULL},

    /* Pending and Online. */
    {CASE(GROUP_STATE), L"Group", 2, &group, false, online_group, offline_group},
    {CASE(GROUP_ADDED), L"Added", 1, &group, true, add_group, NULL},
    {CASE(GROUP_DELETED), L"Added", 1, &doomed, false, delete_group, NULL},
    {CASE(GROUP_PROPERTY), L"Group", 1, &group, false, describe_group, NULL},
    {CASE(GROUP_PROPERTY), L"Renamed", 1, &group, false, rename_group, rename_group_back},
    {CASE(GROUP_PROPERTY), L"Group", 1, &group, false, add_resource, NULL},
    {CASE(GROUP_PROPERTY), L"Group", 1, &group, false, delete_resource, NULL},

    {CASE(RESOURCE_TYPE_ADDED), L"Novelty", 1, NULL, false, define_type, NULL},
    {CASE(RESOURCE_TYPE_DELETED), L"Novelty", 1, NULL, false, delete_type, NULL},
    {CASE(RESOURCE_TYPE_PROPERTY), L"Dummy", 1, NULL, false, describe_type, NULL},

    {CASE(CLUSTER_PROPERTY), L"testcluster", 1, &cluster, false, describe_cluster, NULL},
    {CASE(CLUSTER_PROPERTY), L"grapes", 1, &cluster, false, rename_cluster, rename_cluster_back},
    {CASE(CLUSTER_PROPERTY), L"testcluster", 1, &cluster, false, make_quorum, NULL},
    {CASE(QUORUM_STATE), L"Other witness", 1, NULL, false, make_quorum_anew, NULL},
    {CASE(QUORUM_STATE), L"Other witness", 2, NULL, false, online_quorum, NULL},
};

/* The other flags: where they are tested, or why not. */
static const struct {
    DWORD flags;
    const char *where;
} elsewhere[] = {
    {CLUSTER_CHANGE_REGISTRY_NAME | CLUSTER_CHANGE_REGISTRY_ATTRIBUTES |
         CLUSTER_CHANGE_REGISTRY_VALUE | CLUSTER_CHANGE_REGISTRY_SUBTREE,
     "test_registry.c"},
    {CLUSTER_CHANGE_NETWORK_STATE | CLUSTER_CHANGE_NETWORK_DELETED | CLUSTER_CHANGE_NETWORK_ADDED |
         CLUSTER_CHANGE_NETWORK_PROPERTY | CLUSTER_CHANGE_NETINTERFACE_STATE |
         CLUSTER_CHANGE_NETINTERFACE_DELETED | CLUSTER_CHANGE_NETINTERFACE_ADDED |
         CLUSTER_CHANGE_NETINTERFACE_PROPERTY,
     "test_networks.c"},
    {CLUSTER_CHANGE_CLUSTER_RECONNECT | CLUSTER_CHANGE_CLUSTER_STATE, "test_connection.c"},
    {CLUSTER_CHANGE_HANDLE_CLOSE, "test_handle_close.c"},
    /* Changes made up by the test: */
    {CLUSTER_CHANGE_NODE_ADDED | CLUSTER_CHANGE_NODE_DELETED,
     "tests/unit/port: a cluster of one node neither gains nor loses one"},
};

static void test_every_flag_has_a_case(void **state)
{
    DWORD seen = 0;

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        seen |= cases[i].flag;
    for (size_t i = 0; i < ARRAY_SIZE(elsewhere); i++) {
        assert_int_equal(seen & elsewhere[i].flags, 0);
        seen |= elsewhere[i].flags;
    }
    assert_int_equal(seen, CLUSTER_CHANGE_ALL);
}

#define KEY_OF_ALL 0x100000001
#define KEY_OF_ONE 0x200000002

static void run_case(const struct flag_case *c)
{
    HANDLE object = NULL;
    if (c->handle)
        memcpy(&object, c->handle, sizeof(object));
    HCHANGE all = watch(c->flag, KEY_OF_ALL);
    HCHANGE one = watch(0, 0);
    HCHANGE both = watch(c->flag, KEY_OF_ALL);
    bool is_told = object && !c->of_others;

    print_message("%s\n", c->title);
    if (object) {
        watch_too(one, c->flag, object, KEY_OF_ONE);
        watch_too(both, c->flag, object, KEY_OF_ONE);
    }
    c->raise();
    for (unsigned i = 0; i < c->count; i++) {
        expect_event(all, c->flag, KEY_OF_ALL, c->name);
        expect_event(both, c->flag, KEY_OF_ALL, c->name);
        if (is_told) {
            expect_event(one, c->flag, KEY_OF_ONE, c->name);
            expect_event(both, c->flag, KEY_OF_ONE, c->name);
        }
    }
    expect_nothing(all);
    expect_nothing(one);
    expect_nothing(both);
    assert_true(CloseClusterNotifyPort(all));
    assert_true(CloseClusterNotifyPort(one));
    assert_true(CloseClusterNotifyPort(both));
    if (c->undo)
        c->undo();
}

static void test_cases(void **state)
{
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        run_case(&cases[i]);
}

/* A handle's registration hears nothing of other objects of the kind. */
static void test_other_objects(void **state)
{
    HCHANGE port = watch(0, 0);

    watch_too(port, CLUSTER_CHANGE_RESOURCE_STATE | CLUSTER_CHANGE_RESOURCE_PROPERTY, resource,
              KEY_OF_ONE);
    online_and_wait(other);
    set_common(other, text_property(L"Description", L"another"));
    offline_and_wait(other);
    expect_nothing(port);
    describe_resource(); /* as it is already: no change */
    expect_nothing(port);
}

/* Two registrations get two events. */
static void test_twice(void **state)
{
    HCHANGE port = watch(0, 0);

    watch_too(port, CLUSTER_CHANGE_GROUP_PROPERTY, group, 1);
    watch_too(port, CLUSTER_CHANGE_GROUP_PROPERTY, group, 2);
    rename_group();
    expect_event(port, CLUSTER_CHANGE_GROUP_PROPERTY, 1, L"Renamed");
    expect_event(port, CLUSTER_CHANGE_GROUP_PROPERTY, 2, L"Renamed");
    expect_nothing(port);
    rename_group_back();
}

/* Flags that do not go together are refused, and none of them is registered. */
static void test_refused(void **state)
{
    HCHANGE port = watch(0, 0);
    HKEY root = GetClusterKey(cluster, KEY_READ);

    assert_int_equal(RegisterClusterNotify(port, CLUSTER_CHANGE_GROUP_STATE, resource, 1),
                     ERROR_INVALID_HANDLE);
    assert_int_equal(RegisterClusterNotify(port, CLUSTER_CHANGE_RESOURCE_STATE, root, 1),
                     ERROR_INVALID_HANDLE);
    assert_int_equal(
        RegisterClusterNotify(port, CLUSTER_CHANGE_GROUP_STATE | CLUSTER_CHANGE_RESOURCE_STATE,
                              group, 1),
        ERROR_INVALID_PARAMETER);
    online_and_wait(resource);
    offline_and_wait(resource);
    expect_nothing(port);

    assert_fails(CreateClusterNotifyPort(port, INVALID_HANDLE_VALUE, CLUSTER_CHANGE_ALL, 1),
                 ERROR_INVALID_PARAMETER);
    /* The port is as before: it can be added to. */
    assert_ptr_equal(CreateClusterNotifyPort(port, cluster, CLUSTER_CHANGE_GROUP_ADDED, 1), port);
    add_group();
    expect_event(port, CLUSTER_CHANGE_GROUP_ADDED, 1, L"Added");
    delete_group();
}

/* A port of no cluster at first. */
static void test_port_of_no_cluster(void **state)
{
    HCHANGE port = CreateClusterNotifyPort(INVALID_HANDLE_VALUE, INVALID_HANDLE_VALUE, 0, 0);

    assert_non_null(port);
    expect_nothing(port);
    add_group();
    assert_ptr_equal(CreateClusterNotifyPort(port, cluster, CLUSTER_CHANGE_GROUP_DELETED, 7), port);
    watch_too(port, CLUSTER_CHANGE_GROUP_PROPERTY, group, 8);
    /* A change from before the registration is not reported. */
    expect_nothing(port);
    delete_group();
    rename_group();
    expect_event(port, CLUSTER_CHANGE_GROUP_DELETED, 7, L"Added");
    expect_event(port, CLUSTER_CHANGE_GROUP_PROPERTY, 8, L"Renamed");
    rename_group_back();
    assert_true(CloseClusterNotifyPort(port));
}

/* Handles of before and after a new name are of one cluster. */
static void test_renamed_cluster(void **state)
{
    HCHANGE port = watch(CLUSTER_CHANGE_GROUP_ADDED, 1);

    rename_cluster();
    HCLUSTER again = OpenCluster(L"grapes");
    assert_non_null(again);
    assert_ptr_equal(CreateClusterNotifyPort(port, again, CLUSTER_CHANGE_GROUP_DELETED, 2), port);
    rename_cluster_back();
    remove_group(make_group(L"g"));
    expect_event(port, CLUSTER_CHANGE_GROUP_ADDED, 1, L"g");
    expect_event(port, CLUSTER_CHANGE_GROUP_DELETED, 2, L"g");
    expect_nothing(port);
    assert_true(CloseCluster(again));
}

/* ---- the fixture ---- */

static int fixture_setup(void **state)
{
    char paths[1024];

    strcpy(types, "/tmp/clusport-types-XXXXXX");
    assert_non_null(mkdtemp(types));
    snprintf(paths, sizeof paths, "%s:%s", types, source_path("tests/support/types"));
    cluster_start((const char *[]){"--types", paths, NULL});
    node = OpenClusterNode(cluster, L"node1");
    assert_non_null(node);
    group = make_group(L"Group");
    resource = make_resource(group, L"Resource", L"Dummy");
    other = make_resource(group, L"Other", L"Dummy");
    HGROUP core = make_group(L"Witnesses");
    make_resource(core, L"Witness", L"Witness");
    make_resource(core, L"Other witness", L"Witness");
    return 0;
}

static int fixture_teardown(void **state)
{
    cluster_stop();
    shell("rm -rf %s", types);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(test_every_flag_has_a_case),
        CLUSTER_TEST(test_cases),
        CLUSTER_TEST(test_other_objects),
        CLUSTER_TEST(test_twice),
        CLUSTER_TEST(test_refused),
        CLUSTER_TEST(test_port_of_no_cluster),
        CLUSTER_TEST(test_renamed_cluster),
    };
    return cmocka_run_group_tests(tests, fixture_setup, fixture_teardown);
}
