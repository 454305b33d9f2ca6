/* SPDX-License-Identifier: MIT */
#include "support/events.h"

/* Sets of groups, and the order in which groups start. */

struct part {
    HGROUP group;
    HRESOURCE resource;
};

static struct part make_part(LPCWSTR name)
{
    struct part p = {0};
    p.resource = make_with_group(name, DUMMY, &p.group);
    return p;
}

static void delete_part(struct part p)
{
    OfflineClusterGroup(p.group);
    wait_for_state(p.resource, ClusterResourceOffline);
    remove_with_group(p.resource, p.group);
}

static DWORD set_number(HGROUPSET set, LPCWSTR name, DWORD value)
{
    return control_set(set, CLUSCTL_GROUPSET_SET_COMMON_PROPERTIES, dword_property(name, value));
}

static DWORD names_of_set(HGROUPSET set, DWORD code, LPWSTR ret)
{
    return control_get(set, code, ret, 512) / sizeof(WCHAR);
}

/* The next two resources that came online after that revision. */
static void expect_order(ULONGLONG since, LPCWSTR first, LPCWSTR second)
{
    HCHANGE port =
        watch_kinds("resource.state", NULL, &(CLUSPORT_OPTIONS){.fSince = TRUE, .ullSince = since});
    for (int found = 0; found < 2;) {
        const CLUSPORT_NOTIFICATION *n = next_notification(port);
        if (n->dwNewState == ClusterResourceOnline && n->dwOldState != ClusterResourceOnline)
            assert_wide_equal(n->pszName, found++ ? second : first);
    }
}

/* To start the second starts the first too, and only then it starts itself. */
static void a_group_starts_after_another(void **state)
{
    struct part db = make_part(L"db"), web = make_part(L"web");
    WCHAR names[128];
    assert_ok(AddClusterGroupDependency(web.group, db.group));
    assert_int_equal(AddClusterGroupDependency(web.group, db.group),
                     ERROR_DEPENDENCY_ALREADY_EXISTS);
    assert_int_equal(AddClusterGroupDependency(db.group, web.group), ERROR_CIRCULAR_DEPENDENCY);
    assert_int_equal(AddClusterGroupDependency(db.group, db.group), ERROR_CIRCULAR_DEPENDENCY);
    DWORD size = 0;
    assert_ok(ClusterGroupControl(web.group, NULL, CLUSCTL_GROUP_GET_PROVIDER_GROUPS, NULL, 0,
                                  names, sizeof(names), &size));
    assert_int_equal(size, 4 * sizeof(WCHAR));
    assert_wide_equal(names, L"db");
    service_restart(service); /* it is stored */
    ULONGLONG since = last_revision();
    assert_int_equal(OnlineClusterGroup(web.group, NULL), ERROR_IO_PENDING);
    wait_for_state(web.resource, ClusterResourceOnline);
    expect_order(since, L"db", L"web");

    /* Only a start waits, and not for a group that the administrator has taken offline. */
    OfflineClusterGroup(db.group);
    wait_for_state(db.resource, ClusterResourceOffline);
    assert_int_equal(GetClusterGroupState(web.group, NULL, NULL), ClusterGroupOnline);
    assert_ok(SetGroupDependencyExpression(web.group, L""));
    assert_int_equal(RemoveClusterGroupDependency(web.group, db.group), ERROR_DEPENDENCY_NOT_FOUND);
    assert_int_equal(SetGroupDependencyExpression(web.group, L"([db] or [web])"),
                     ERROR_INVALID_PARAMETER);
    assert_int_equal(SetGroupDependencyExpression(web.group, L"[no such group]"),
                     ERROR_GROUP_NOT_FOUND);
    HGROUPSET set = CreateClusterGroupSet(cluster, L"[first] tier");
    HCLUSTER same = GetClusterFromGroupSet(set);
    assert_non_null(same);
    assert_true(CloseCluster(same));
    assert_ok(SetGroupDependencyExpression(web.group, L"([db] and [[first] tier])"));
    assert_ok(RemoveClusterGroupToGroupSetDependency(web.group, set));
    assert_ok(DeleteClusterGroupSet(set));
    assert_true(CloseClusterGroupSet(set));
    assert_ok(RemoveClusterGroupDependency(web.group, db.group));
    delete_part(web);
    delete_part(db);
}

static void sets_are_made_and_listed(void **state)
{
    struct part db = make_part(L"db"), web = make_part(L"web");
    HGROUPSET first = CreateClusterGroupSet(cluster, L"first"),
              second = CreateClusterGroupSet(cluster, L"second");
    WCHAR name[256];
    DWORD cch = 256;
    assert_non_null(first);
    assert_fails(CreateClusterGroupSet(cluster, L"First"), ERROR_OBJECT_ALREADY_EXISTS);
    assert_fails(OpenClusterGroupSet(cluster, L"third"), ERROR_GROUPSET_NOT_FOUND);
    assert_ok(ClusterAddGroupToGroupSet(first, db.group));
    assert_int_equal(ClusterAddGroupToGroupSet(second, db.group), ERROR_ALREADY_EXISTS);
    assert_ok(AddClusterGroupSetDependency(second, first));
    assert_ok(AddClusterGroupToGroupSetDependency(db.group, second));
    assert_int_equal(ClusterAddGroupToGroupSet(second, web.group), ERROR_CIRCULAR_DEPENDENCY);
    assert_ok(RemoveClusterGroupToGroupSetDependency(db.group, second));
    assert_ok(ClusterAddGroupToGroupSet(second, web.group));
    assert_int_equal(AddClusterGroupToGroupSetDependency(db.group, second),
                     ERROR_CIRCULAR_DEPENDENCY);
    /* The first would start after it. */
    assert_int_equal(set_number(second, L"IsGlobal", 1), ERROR_CIRCULAR_DEPENDENCY);
    assert_ok(set_number(first, L"IsGlobal", 1));
    assert_ok(set_number(first, L"IsGlobal", 0));
    service_restart(service);
    assert_int_equal(names_of_set(first, CLUSCTL_GROUPSET_GET_GROUPS, name), 4);
    assert_wide_equal(name, L"db");
    assert_int_equal(names_of_set(second, CLUSCTL_GROUPSET_GET_PROVIDER_GROUPSETS, name), 7);
    assert_wide_equal(name, L"first");
    HGROUPSETENUM all = ClusterGroupSetOpenEnum(cluster);
    assert_int_equal(ClusterGroupSetGetEnumCount(all), 2);
    assert_ok(ClusterGroupSetEnum(all, 1, name, &cch));
    assert_wide_equal(name, L"second");
    assert_ok(ClusterGroupSetCloseEnum(all));

    assert_ok(ClusterRemoveGroupFromGroupSet(db.group));
    assert_int_equal(ClusterRemoveGroupFromGroupSet(db.group), ERROR_GROUPSET_NOT_FOUND);
    assert_ok(SetClusterGroupSetDependencyExpression(second, L""));
    assert_int_equal(RemoveClusterGroupSetDependency(second, first), ERROR_DEPENDENCY_NOT_FOUND);
    assert_ok(DeleteClusterGroupSet(first));
    assert_int_equal(DeleteClusterGroupSet(first), ERROR_GROUPSET_NOT_FOUND);
    assert_ok(DeleteClusterGroupSet(second));
    assert_true(CloseClusterGroupSet(first));
    assert_true(CloseClusterGroupSet(second));
    delete_part(web);
    delete_part(db);
}

/* A group of the second set waits for the first set, and then for its delay. */
static void a_set_starts_after_another(void **state)
{
    struct part db = make_part(L"db"), web = make_part(L"web");
    HGROUPSET data = CreateClusterGroupSet(cluster, L"data"),
              pages = CreateClusterGroupSet(cluster, L"pages");
    assert_ok(set_number(data, L"StartupDelay", 1));
    assert_ok(ClusterAddGroupToGroupSet(data, db.group));
    assert_ok(ClusterAddGroupToGroupSet(pages, web.group));
    assert_ok(AddClusterGroupSetDependency(pages, data));
    ULONGLONG since = last_revision();
    assert_int_equal(OnlineClusterGroup(web.group, NULL), ERROR_IO_PENDING);
    wait_for_state(db.resource, ClusterResourceOnline);
    assert_int_equal(GetClusterGroupState(web.group, NULL, NULL), ClusterGroupPending);
    wait_for_state(web.resource, ClusterResourceOnline);
    expect_order(since, L"db", L"web");

    /* Without the delay it starts as soon as the other is online. */
    OfflineClusterGroup(web.group);
    OfflineClusterGroup(db.group);
    wait_for_state(web.resource, ClusterResourceOffline);
    wait_for_state(db.resource, ClusterResourceOffline);
    assert_ok(set_number(data, L"StartupDelay", 3600));
    assert_ok(set_number(data, L"StartupSetting", 2));
    assert_int_equal(OnlineClusterGroup(web.group, NULL), ERROR_IO_PENDING);
    wait_for_state(web.resource, ClusterResourceOnline);
    assert_ok(DeleteClusterGroupSet(data));
    assert_ok(DeleteClusterGroupSet(pages));
    delete_part(web);
    delete_part(db);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(a_group_starts_after_another),
        CLUSTER_TEST(sets_are_made_and_listed),
        CLUSTER_TEST(a_set_starts_after_another),
    };
    return cmocka_run_group_tests(tests, cluster_setup_with_network, cluster_teardown);
}
