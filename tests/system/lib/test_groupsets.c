/* SPDX-License-Identifier: MIT */
#include "support.h"

#include <clusport.h>
#include <string.h>

/* Sets of groups, and the order in which groups start. */

struct part {
    HGROUP group;
    HRESOURCE resource;
};

static struct part make_part(LPCWSTR name)
{
    struct part p = {0};
    p.resource = make_resource(name, DUMMY, &p.group);
    return p;
}

static void delete_part(struct part p)
{
    OfflineClusterGroup(p.group);
    wait_for_state(p.resource, ClusterResourceOffline);
    delete_resource(p.resource, p.group);
}

static DWORD set_number(HGROUPSET set, LPCWSTR name, DWORD value)
{
    BYTE list[256] = {0};
    const DWORD name_size = (DWORD)(lstrlenW(name) + 1) * sizeof(WCHAR);
    const DWORD head[] = {1, 0x00040003, name_size}, number[] = {0x00010002, sizeof(value), value};
    memcpy(list, head, sizeof(head)); /* a count of 1, the name, a DWORD */
    memcpy(list + sizeof(head), name, name_size);
    const size_t at = sizeof(head) + (name_size + 3) / 4 * 4;
    memcpy(list + at, number, sizeof(number));
    const DWORD size = (DWORD)(at + sizeof(number) + 2 * sizeof(DWORD)); /* and two end marks */
    return ClusterGroupSetControl(set, NULL, CLUSCTL_GROUPSET_SET_COMMON_PROPERTIES, list, size,
                                  NULL, 0, NULL);
}

static DWORD names_of_set(HGROUPSET set, DWORD code, LPWSTR ret)
{
    DWORD size = 0;
    assert_int_equal(ClusterGroupSetControl(set, NULL, code, NULL, 0, ret, 512, &size),
                     ERROR_SUCCESS);
    return size / sizeof(WCHAR);
}

/* The next two resources that came online after that revision. */
static void expect_order(ULONGLONG since, LPCWSTR first, LPCWSTR second)
{
    const CLUSPORT_FILTER filter = {.cbSize = sizeof(filter), .pszKinds = "resource.state"};
    const CLUSPORT_OPTIONS options = {.cbSize = sizeof(options), .fSince = TRUE, .ullSince = since};
    HCHANGE port = NULL;
    assert_int_equal(ClusportCreatePort(cluster, &filter, 1, &options, &port), ERROR_SUCCESS);
    for (int found = 0; found < 2;) {
        CLUSPORT_NOTIFICATION *n = NULL;
        assert_int_equal(ClusportGetNotification(port, INFINITE, &n), ERROR_SUCCESS);
        if (n->dwNewState == ClusterResourceOnline && n->dwOldState != ClusterResourceOnline)
            assert_wide_equal(n->pszName, found++ ? second : first);
        ClusportFreeNotification(n);
    }
    CloseClusterNotifyPort(port);
}

/* To start the second starts the first too, and only then it starts itself. */
static void a_group_starts_after_another(void **state)
{
    (void)state;
    struct part db = make_part(L"db"), web = make_part(L"web");
    ULONGLONG since = 0;
    WCHAR names[128];
    DWORD size = 0;
    assert_int_equal(AddClusterGroupDependency(web.group, db.group), ERROR_SUCCESS);
    assert_int_equal(AddClusterGroupDependency(web.group, db.group),
                     ERROR_DEPENDENCY_ALREADY_EXISTS);
    assert_int_equal(AddClusterGroupDependency(db.group, web.group), ERROR_CIRCULAR_DEPENDENCY);
    assert_int_equal(AddClusterGroupDependency(db.group, db.group), ERROR_CIRCULAR_DEPENDENCY);
    assert_int_equal(ClusterGroupControl(web.group, NULL, CLUSCTL_GROUP_GET_PROVIDER_GROUPS, NULL,
                                         0, names, sizeof(names), &size),
                     ERROR_SUCCESS);
    assert_int_equal(size, 4 * sizeof(WCHAR));
    assert_wide_equal(names, L"db");
    service_restart(service); /* it is stored */
    assert_int_equal(ClusportGetRevision(cluster, &since), ERROR_SUCCESS);
    assert_int_equal(OnlineClusterGroup(web.group, NULL), ERROR_IO_PENDING);
    wait_for_state(web.resource, ClusterResourceOnline);
    expect_order(since, L"db", L"web");

    /* Only a start waits, and not for a group that the administrator has taken offline. */
    OfflineClusterGroup(db.group);
    wait_for_state(db.resource, ClusterResourceOffline);
    assert_int_equal(GetClusterGroupState(web.group, NULL, NULL), ClusterGroupOnline);
    assert_int_equal(SetGroupDependencyExpression(web.group, L""), ERROR_SUCCESS);
    assert_int_equal(RemoveClusterGroupDependency(web.group, db.group), ERROR_DEPENDENCY_NOT_FOUND);
    assert_int_equal(SetGroupDependencyExpression(web.group, L"([db] or [web])"),
                     ERROR_INVALID_PARAMETER);
    assert_int_equal(SetGroupDependencyExpression(web.group, L"[no such group]"),
                     ERROR_GROUP_NOT_FOUND);
    HGROUPSET set = CreateClusterGroupSet(cluster, L"[first] tier");
    HCLUSTER same = GetClusterFromGroupSet(set);
    assert_non_null(same);
    assert_true(CloseCluster(same));
    assert_int_equal(SetGroupDependencyExpression(web.group, L"([db] and [[first] tier])"),
                     ERROR_SUCCESS);
    assert_int_equal(RemoveClusterGroupToGroupSetDependency(web.group, set), ERROR_SUCCESS);
    assert_int_equal(DeleteClusterGroupSet(set), ERROR_SUCCESS);
    assert_true(CloseClusterGroupSet(set));
    assert_int_equal(RemoveClusterGroupDependency(web.group, db.group), ERROR_SUCCESS);
    delete_part(web);
    delete_part(db);
}

static void sets_are_made_and_listed(void **state)
{
    (void)state;
    struct part db = make_part(L"db"), web = make_part(L"web");
    HGROUPSET first = CreateClusterGroupSet(cluster, L"first"),
              second = CreateClusterGroupSet(cluster, L"second");
    WCHAR name[256];
    DWORD cch = 256;
    assert_non_null(first);
    assert_fails(CreateClusterGroupSet(cluster, L"First"), ERROR_OBJECT_ALREADY_EXISTS);
    assert_fails(OpenClusterGroupSet(cluster, L"third"), ERROR_GROUPSET_NOT_FOUND);
    assert_int_equal(ClusterAddGroupToGroupSet(first, db.group), ERROR_SUCCESS);
    assert_int_equal(ClusterAddGroupToGroupSet(second, db.group), ERROR_ALREADY_EXISTS);
    assert_int_equal(AddClusterGroupSetDependency(second, first), ERROR_SUCCESS);
    assert_int_equal(AddClusterGroupToGroupSetDependency(db.group, second), ERROR_SUCCESS);
    assert_int_equal(ClusterAddGroupToGroupSet(second, web.group), ERROR_CIRCULAR_DEPENDENCY);
    assert_int_equal(RemoveClusterGroupToGroupSetDependency(db.group, second), ERROR_SUCCESS);
    assert_int_equal(ClusterAddGroupToGroupSet(second, web.group), ERROR_SUCCESS);
    assert_int_equal(AddClusterGroupToGroupSetDependency(db.group, second),
                     ERROR_CIRCULAR_DEPENDENCY);
    /* The first would start after it. */
    assert_int_equal(set_number(second, L"IsGlobal", 1), ERROR_CIRCULAR_DEPENDENCY);
    assert_int_equal(set_number(first, L"IsGlobal", 1), ERROR_SUCCESS);
    assert_int_equal(set_number(first, L"IsGlobal", 0), ERROR_SUCCESS);
    service_restart(service);
    assert_int_equal(names_of_set(first, CLUSCTL_GROUPSET_GET_GROUPS, name), 4);
    assert_wide_equal(name, L"db");
    assert_int_equal(names_of_set(second, CLUSCTL_GROUPSET_GET_PROVIDER_GROUPSETS, name), 7);
    assert_wide_equal(name, L"first");
    HGROUPSETENUM all = ClusterGroupSetOpenEnum(cluster);
    assert_int_equal(ClusterGroupSetGetEnumCount(all), 2);
    assert_int_equal(ClusterGroupSetEnum(all, 1, name, &cch), ERROR_SUCCESS);
    assert_wide_equal(name, L"second");
    assert_int_equal(ClusterGroupSetCloseEnum(all), ERROR_SUCCESS);

    assert_int_equal(ClusterRemoveGroupFromGroupSet(db.group), ERROR_SUCCESS);
    assert_int_equal(ClusterRemoveGroupFromGroupSet(db.group), ERROR_GROUPSET_NOT_FOUND);
    assert_int_equal(SetClusterGroupSetDependencyExpression(second, L""), ERROR_SUCCESS);
    assert_int_equal(RemoveClusterGroupSetDependency(second, first), ERROR_DEPENDENCY_NOT_FOUND);
    assert_int_equal(DeleteClusterGroupSet(first), ERROR_SUCCESS);
    assert_int_equal(DeleteClusterGroupSet(first), ERROR_GROUPSET_NOT_FOUND);
    assert_int_equal(DeleteClusterGroupSet(second), ERROR_SUCCESS);
    assert_true(CloseClusterGroupSet(first));
    assert_true(CloseClusterGroupSet(second));
    delete_part(web);
    delete_part(db);
}

/* A group of the second set waits for the first set, and then for its delay. */
static void a_set_starts_after_another(void **state)
{
    (void)state;
    struct part db = make_part(L"db"), web = make_part(L"web");
    HGROUPSET data = CreateClusterGroupSet(cluster, L"data"),
              pages = CreateClusterGroupSet(cluster, L"pages");
    ULONGLONG since = 0;
    assert_int_equal(set_number(data, L"StartupDelay", 1), ERROR_SUCCESS);
    assert_int_equal(ClusterAddGroupToGroupSet(data, db.group), ERROR_SUCCESS);
    assert_int_equal(ClusterAddGroupToGroupSet(pages, web.group), ERROR_SUCCESS);
    assert_int_equal(AddClusterGroupSetDependency(pages, data), ERROR_SUCCESS);
    assert_int_equal(ClusportGetRevision(cluster, &since), ERROR_SUCCESS);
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
    assert_int_equal(set_number(data, L"StartupDelay", 3600), ERROR_SUCCESS);
    assert_int_equal(set_number(data, L"StartupSetting", 2), ERROR_SUCCESS);
    assert_int_equal(OnlineClusterGroup(web.group, NULL), ERROR_IO_PENDING);
    wait_for_state(web.resource, ClusterResourceOnline);
    assert_int_equal(DeleteClusterGroupSet(data), ERROR_SUCCESS);
    assert_int_equal(DeleteClusterGroupSet(pages), ERROR_SUCCESS);
    delete_part(web);
    delete_part(db);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_group_starts_after_another),
        cmocka_unit_test(sets_are_made_and_listed),
        cmocka_unit_test(a_set_starts_after_another),
    };
    return cmocka_run_group_tests(tests, start_service, stop_service);
}
