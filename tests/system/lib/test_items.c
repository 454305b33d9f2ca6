/* SPDX-License-Identifier: MIT */
#include "support/cluster.h"

#include <grp.h>
#include <sys/stat.h>
#include <sys/wait.h>

/* Handles with a certain access, and enumerations that give items. */

/* ---- access ---- */

static void a_handle_for_reading_changes_nothing(void **state)
{
    DWORD granted = 0;
    HGROUP group = NULL;
    HRESOURCE resource = make_with_group(L"guarded", DUMMY, &group);
    HCLUSTER reading = OpenClusterEx(NULL, GENERIC_READ, &granted);
    assert_int_equal(granted, GENERIC_READ);
    assert_fails(CreateClusterGroup(reading, L"x"), ERROR_ACCESS_DENIED);
    assert_non_null(strstr(ClusportGetReason(), "GENERIC_ALL"));

    HGROUP read_group = OpenClusterGroupEx(cluster, L"guarded", GENERIC_READ, NULL);
    HRESOURCE read_resource = OpenClusterResourceEx(cluster, L"guarded", GENERIC_READ, &granted);
    DWORD list = 0;
    assert_int_equal(granted, GENERIC_READ);
    for (int round = 0; round < 2; round++) {
        assert_int_equal(GetClusterGroupState(read_group, NULL, NULL), ClusterGroupOffline);
        assert_int_equal(SetClusterGroupName(read_group, L"x"), ERROR_ACCESS_DENIED);
        assert_int_equal(control(read_group, CLUSCTL_GROUP_SET_COMMON_PROPERTIES, &list,
                                 sizeof(list), NULL, 0, NULL),
                         ERROR_ACCESS_DENIED);
        assert_int_equal(OnlineClusterResource(read_resource), ERROR_ACCESS_DENIED);
        assert_int_equal(ClusportForceDeleteResource(read_resource), ERROR_ACCESS_DENIED);
        service_restart(service); /* the handles are reopened, and stay as they are */
    }

    /* An object that is opened through it has an access of its own; its cluster has that of the cluster's handle. */
    HGROUP writing = OpenClusterGroupEx(reading, L"guarded", GENERIC_READ | GENERIC_ALL, &granted);
    assert_int_equal(granted, GENERIC_ALL);
    assert_ok(SetClusterGroupName(writing, L"renamed"));
    HCLUSTER again = GetClusterFromGroup(writing);
    assert_fails(CreateClusterGroup(again, L"x"), ERROR_ACCESS_DENIED);
    CloseCluster(again);
    CloseCluster(reading);
    remove_with_group(resource, group);
}

static void every_kind_can_be_opened_with_an_access(void **state)
{
    DWORD granted[4] = {0};
    HNODE own = OpenClusterNodeEx(cluster, NULL, MAXIMUM_ALLOWED, &granted[0]);
    HNODE node = OpenClusterNodeEx(cluster, L"node1", GENERIC_READ, &granted[1]);
    HNETWORK network =
        OpenClusterNetworkEx(cluster, L"Cluster Network 1", GENERIC_ALL, &granted[2]);
    HNETINTERFACE interface =
        OpenClusterNetInterfaceEx(cluster, L"node1 - lo", GENERIC_READ, &granted[3]);
    assert_int_equal(granted[0], GENERIC_ALL);
    assert_int_equal(granted[1], GENERIC_READ);
    assert_int_equal(granted[2], GENERIC_ALL);
    assert_int_equal(granted[3], GENERIC_READ);
    assert_int_equal(PauseClusterNode(node), ERROR_ACCESS_DENIED);
    assert_int_equal(GetClusterNodeState(own), ClusterNodeUp);
    assert_true(CloseClusterNetInterface(interface));
    assert_true(CloseClusterNetwork(network));
    assert_true(CloseClusterNode(node));
    assert_true(CloseClusterNode(own));
    assert_fails(OpenClusterEx(NULL, 0, NULL), ERROR_INVALID_PARAMETER);
    assert_fails(OpenClusterNodeEx(cluster, NULL, GENERIC_READ | 1, NULL), ERROR_INVALID_PARAMETER);
}

#define NOBODY 65534

static bool gets_what_a_reader_may_have(void)
{
    DWORD granted = 0;
    return setgroups(0, NULL) == 0 && setgid(NOBODY) == 0 && setuid(NOBODY) == 0 &&
           !OpenClusterEx(NULL, GENERIC_ALL, NULL) && GetLastError() == ERROR_ACCESS_DENIED &&
           strlen(ClusportGetReason()) > 0 && OpenClusterEx(NULL, MAXIMUM_ALLOWED, &granted) &&
           granted == GENERIC_READ;
}

/* The last test: other services are reached from now on. */
static void a_user_who_may_only_read(void **state)
{
    skip_if_remote("the ticket decides, not the uid");
    skip_unless_root();
    struct test_service *guarded =
        service_start((const char *const[]){"--read-group", "nogroup", NULL});
    assert_int_equal(chmod(service_folder(guarded), 0755), 0);
    fflush(NULL);
    int status;
    pid_t pid = fork();
    if (pid == 0)
        _exit(gets_what_a_reader_may_have() ? 0 : 1);
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_int_equal(status, 0);
    service_stop(guarded);
}

/* ---- items ---- */

/* A text of an item: it lies in the item's buffer, and its size is right. */
static void expect_text(const void *item, DWORD size, LPCWSTR text, DWORD bytes, LPCWSTR expected)
{
    const BYTE *begin = item, *at = (const BYTE *)text;
    assert_true(at > begin && at + bytes <= begin + size);
    assert_int_equal(bytes, size_of_string(text));
    assert_wide_equal(text, expected);
}

typedef DWORD(WINAPI *enum_fn)(HANDLE e, DWORD index, void *item, LPDWORD size);

/* As a program gets it that does not know the size. To be freed. */
static void *get_item(void *function, HANDLE e, DWORD index, DWORD *size)
{
    enum_fn get = (enum_fn)function;
    *size = 0;
    assert_int_equal(get(e, index, NULL, size), ERROR_MORE_DATA);
    void *item = malloc(*size);
    assert_non_null(item);
    assert_ok(get(e, index, item, size));
    return item;
}

/* The enumeration without Ex has the same names in the same order. */
static void cluster_objects(void **state)
{
    HGROUP group = NULL;
    HRESOURCE resource = make_with_group(L"Gr\u00fcn\U0001f600", DUMMY, &group);
    HCLUSENUMEX items = ClusterOpenEnumEx(cluster, CLUSTER_ENUM_ALL, NULL);
    HCLUSENUM names = ClusterOpenEnum(cluster, CLUSTER_ENUM_ALL);
    DWORD count = ClusterGetEnumCountEx(items), size, found = 0;
    assert_int_equal(count, ClusterGetEnumCount(names));
    for (DWORD i = 0; i < count; i++) {
        WCHAR name[256];
        DWORD type = 0, cch = 256;
        assert_ok(ClusterEnum(names, i, &type, name, &cch));
        CLUSTER_ENUM_ITEM *item = get_item(ClusterEnumEx, items, i, &size);
        assert_int_equal(item->dwVersion, CLUSTER_ENUM_ITEM_VERSION_1);
        assert_int_equal(item->dwType, type);
        expect_text(item, size, item->lpszName, item->cbName, name);
        if (type == CLUSTER_ENUM_GROUP) {
            HGROUP by_id = OpenClusterGroup(cluster, item->lpszId);
            found += by_id && lstrcmpW(name, L"Gr\u00fcn\U0001f600") == 0;
            CloseClusterGroup(by_id);
        }
        free(item);
    }
    assert_int_equal(found, 1);
    size = 99;
    assert_int_equal(ClusterEnumEx(items, count, NULL, &size), ERROR_NO_MORE_ITEMS);
    assert_int_equal(size, 99);
    assert_ok(ClusterCloseEnumEx(items));
    assert_int_equal(ClusterCloseEnumEx(items), ERROR_INVALID_HANDLE);
    assert_ok(ClusterCloseEnum(names));
    assert_fails(ClusterOpenEnumEx(cluster, 0x10000000, NULL), ERROR_INVALID_PARAMETER);
    assert_fails(ClusterOpenEnumEx(cluster, CLUSTER_ENUM_ALL, &size), ERROR_INVALID_PARAMETER);
    remove_with_group(resource, group);
}

static void node_objects(void **state)
{
    HGROUP group = make_group(L"here");
    HNODE node = OpenClusterNode(cluster, NULL);
    HNODEENUMEX items = ClusterNodeOpenEnumEx(node, CLUSTER_NODE_ENUM_GROUPS, NULL);
    DWORD size, found = 0;
    assert_int_equal(ClusterNodeGetEnumCountEx(items), 2); /* with "Cluster Group" */
    for (DWORD i = 0; i < 2; i++) {
        CLUSTER_ENUM_ITEM *item = get_item(ClusterNodeEnumEx, items, i, &size);
        assert_int_equal(item->dwType, CLUSTER_NODE_ENUM_GROUPS);
        found += lstrcmpW(item->lpszName, L"here") == 0;
        free(item);
    }
    assert_int_equal(found, 1);
    assert_ok(ClusterNodeCloseEnumEx(items));
    remove_group(group);
}

static void expect_one_property(const void *list, DWORD size, LPCWSTR name, DWORD value)
{
    const struct property expected = dword_property(name, value);
    const DWORD least = expected.size - sizeof(DWORD); /* the second end mark may be missing */
    assert_int_equal((uintptr_t)list % sizeof(void *), 0);
    assert_in_range(size, least, expected.size);
    assert_memory_equal(list, expected.data, least);
}

static void expect_empty_list(const void *list)
{
    assert_memory_equal(list, &(DWORD){0}, sizeof(DWORD));
}

static CLUSTER_GROUP_ENUM_ITEM *find_group(HGROUPENUMEX items, LPCWSTR name, DWORD *size)
{
    for (DWORD i = 0; i < ClusterGroupGetEnumCountEx(items); i++) {
        CLUSTER_GROUP_ENUM_ITEM *item = get_item(ClusterGroupEnumEx, items, i, size);
        if (lstrcmpW(item->lpszName, name) == 0)
            return item;
        free(item);
    }
    fail_msg("the group is not there");
    return NULL;
}

static void all_groups(void **state)
{
    static const WCHAR names[] = L"priority\0No such property\0", ro_names[] = L"GroupType\0";
    HCLUSTER own = OpenCluster(NULL);
    HGROUP group = make_group(L"listed");
    HGROUPENUMEX items =
        ClusterGroupOpenEnumEx(own, names, sizeof(names), ro_names, sizeof(ro_names), 0);
    HGROUPENUMEX bare = ClusterGroupOpenEnumEx(own, NULL, 0, NULL, 0, 0);
    DWORD size;
    LPCWSTR id = id_of_group(group);
    CloseCluster(own);
    assert_ok(DeleteClusterGroup(group)); /* the items stay as they were */
    CloseClusterGroup(group);
    CLUSTER_GROUP_ENUM_ITEM *item = find_group(items, L"listed", &size);
    assert_int_equal(item->dwVersion, CLUSTER_GROUP_ENUM_ITEM_VERSION_1);
    assert_int_equal(item->state, ClusterGroupOffline);
    expect_text(item, size, item->lpszName, item->cbName, L"listed");
    expect_text(item, size, item->lpszId, item->cbId, id);
    expect_text(item, size, item->lpszOwnerNode, item->cbOwnerNode, L"node1");
    expect_one_property(item->pProperties, item->cbProperties, L"Priority", 2000);
    expect_one_property(item->pRoProperties, item->cbRoProperties, L"GroupType", 9999);
    assert_int_equal(item->dwFlags, 0);
    free(item);
    item = find_group(items, L"Cluster Group", &size);
    expect_one_property(item->pRoProperties, item->cbRoProperties, L"GroupType",
                        ClusGroupTypeCoreCluster);
    assert_int_equal(item->dwFlags, CLUS_FLAG_CORE);
    free(item);
    item = find_group(bare, L"listed", &size);
    expect_empty_list(item->pProperties);
    expect_empty_list(item->pRoProperties);
    free(item);
    assert_ok(ClusterGroupCloseEnumEx(items));
    assert_ok(ClusterGroupCloseEnumEx(bare));
    assert_fails(ClusterGroupOpenEnumEx(cluster, NULL, 0, NULL, 0, 1), ERROR_INVALID_PARAMETER);
    assert_fails(ClusterGroupOpenEnumEx(cluster, names, 70000, NULL, 0, 0),
                 ERROR_INVALID_PARAMETER);
}

static void all_resources(void **state)
{
    static const WCHAR names[] = L"RestartPeriod\0", ro_names[] = L"Flags\0";
    HGROUP group = NULL;
    HRESOURCE resource = make_with_group(L"item", DUMMY, &group);
    assert_ok(SetClusterGroupName(group, L"of a group"));
    HRESENUMEX items =
        ClusterResourceOpenEnumEx(cluster, names, sizeof(names), ro_names, sizeof(ro_names), 0);
    DWORD size;
    assert_int_equal(ClusterResourceGetEnumCountEx(items), 1);
    CLUSTER_RESOURCE_ENUM_ITEM *item = get_item(ClusterResourceEnumEx, items, 0, &size);
    assert_int_equal(item->dwVersion, CLUSTER_RESOURCE_ENUM_ITEM_VERSION_1);
    expect_text(item, size, item->lpszName, item->cbName, L"item");
    expect_text(item, size, item->lpszOwnerGroupName, item->cbOwnerGroupName, L"of a group");
    expect_one_property(item->pProperties, item->cbProperties, L"RestartPeriod", 900000);
    expect_one_property(item->pRoProperties, item->cbRoProperties, L"Flags", 0);
    HRESOURCE by_id = OpenClusterResource(cluster, item->lpszId);
    HGROUP owner = OpenClusterGroup(cluster, item->lpszOwnerGroupId);
    assert_true(CloseClusterResource(by_id));
    assert_true(CloseClusterGroup(owner));
    free(item);
    assert_ok(ClusterResourceCloseEnumEx(items));
    assert_ok(ClusportForceDeleteResource(resource));
    remove_group(group);
}

/* Their order is that of the control, whatever the order of the names. */
static void all_properties_of_a_resource(void **state)
{
    static DWORD list[2048];
    static WCHAR names[2048], backwards[2048];
    DWORD list_size, names_size, size;
    HGROUP group = NULL;
    HRESOURCE resource = make_with_group(L"item", DUMMY, &group);
    assert_ok(ClusterResourceControl(resource, NULL, CLUSCTL_RESOURCE_GET_COMMON_PROPERTIES, NULL,
                                     0, list, sizeof(list), &list_size));
    assert_ok(ClusterResourceControl(resource, NULL, CLUSCTL_RESOURCE_ENUM_COMMON_PROPERTIES, NULL,
                                     0, names, sizeof(names), &names_size));
    WCHAR *at = backwards + names_size / sizeof(WCHAR) - 1;
    for (LPCWSTR name = names; *name; name += lstrlenW(name) + 1) {
        at -= lstrlenW(name) + 1;
        memcpy(at, name, size_of_string(name));
    }
    HRESENUMEX items = ClusterResourceOpenEnumEx(cluster, backwards, names_size, NULL, 0, 0);
    CLUSTER_RESOURCE_ENUM_ITEM *item = get_item(ClusterResourceEnumEx, items, 0, &size);
    assert_int_equal(item->cbProperties, list_size);
    assert_memory_equal(item->pProperties, list, list_size);
    free(item);
    assert_ok(ClusterResourceCloseEnumEx(items));
    remove_with_group(resource, group);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_handle_for_reading_changes_nothing),
        cmocka_unit_test(every_kind_can_be_opened_with_an_access),
        cmocka_unit_test(cluster_objects),
        cmocka_unit_test(node_objects),
        cmocka_unit_test(all_groups),
        cmocka_unit_test(all_resources),
        cmocka_unit_test(all_properties_of_a_resource),
        cmocka_unit_test(a_user_who_may_only_read),
    };
    return cmocka_run_group_tests(tests, cluster_setup_with_network, cluster_teardown);
}
