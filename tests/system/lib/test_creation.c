/* SPDX-License-Identifier: MIT */
#include "support/cluster.h"

/* ClusportCreateObjects() on one machine. */

#define RESOURCE(name, group) .lpszName = name, .lpszGroup = group, .lpszType = DUMMY

static void assert_dependencies(LPCWSTR name, LPCWSTR expected)
{
    WCHAR text[64];
    DWORD length = ARRAY_SIZE(text);
    HRESOURCE r = OpenClusterResource(cluster, name);
    assert_ok(GetClusterResourceDependencyExpression(r, text, &length));
    assert_wide_equal(text, expected);
}

static void objects_come_with_their_settings_in_any_order(void **)
{
    BYTE list[4096];
    const struct property p = dword_property(L"FailoverPeriod", 7);
    const LPCWSTR owner = L"node1";
    make_resource(make_group(L"old"), L"first", DUMMY);
    const CLUSPORT_NEW_OBJECT all[] = {
        {RESOURCE(L"server", L"web"), .lpszDependencies = L"[db]"},
        {RESOURCE(L"db", L"WEB"), .plpszOwners = &owner, .cOwners = 1},
        {.lpszName = L"web",
         .lpCommon = p.data,
         .cbCommon = p.size,
         .plpszOwners = &owner,
         .cOwners = 1},
        {RESOURCE(L"second", L"old"), .lpszDependencies = L"[first]"},
    };
    assert_ok(ClusportCreateObjects(cluster, all, ARRAY_SIZE(all)));
    assert_dependencies(L"server", L"([db])");
    assert_dependencies(L"second", L"([first])");
    const DWORD size = control_get(OpenClusterGroup(cluster, L"web"),
                                   CLUSCTL_GROUP_GET_COMMON_PROPERTIES, list, sizeof(list));
    assert_int_equal(*(const DWORD *)find_value(list, size, L"FailoverPeriod"), 7);
    online_and_wait(OpenClusterResource(cluster, L"server"));
    wait_for_state(OpenClusterResource(cluster, L"db"), ClusterResourceOnline);
}

static void one_bad_object_is_named_and_nothing_is_created(void **)
{
    const struct property p = text_property(L"RestartThreshold", L"no number");
    const LPCWSTR nowhere = L"nowhere";
    const struct {
        CLUSPORT_NEW_OBJECT object;
        DWORD code;
    } cases[] = {
        {{RESOURCE(L"bad", L"missing")}, ERROR_GROUP_NOT_FOUND},
        {{RESOURCE(L"bad", L"web"), .lpszDependencies = L"[good]"}, ERROR_CIRCULAR_DEPENDENCY},
        {{RESOURCE(L"bad", L"web"), .lpCommon = p.data, .cbCommon = p.size}, ERROR_INVALID_DATA},
        {{RESOURCE(L"bad", L"web"), .plpszOwners = &nowhere, .cOwners = 1},
         ERROR_CLUSTER_NODE_NOT_FOUND},
        {{RESOURCE(L"GOOD", L"web")}, ERROR_OBJECT_ALREADY_EXISTS},
    };
    remove_resource(make_resource(make_group(L"old"), L"defines the type", DUMMY));
    const ULONGLONG revision = last_revision();
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const CLUSPORT_NEW_OBJECT all[] = {
            {.lpszName = L"web"},
            {RESOURCE(L"good", L"web"), .lpszDependencies = L"[bad]"},
            cases[i].object};
        assert_int_equal(ClusportCreateObjects(cluster, all, ARRAY_SIZE(all)), cases[i].code);
        assert_non_null(strstr(ClusportGetReason(), narrow(cases[i].object.lpszName)));
        assert_int_equal(last_revision(), revision);
    }
}

static void equal_warnings_are_joined(void **)
{
    const struct property p = dword_property(L"PendingTimeout", 1000);
    const CLUSPORT_NEW_OBJECT all[] = {
        {.lpszName = L"web"},
        {RESOURCE(L"a", L"web"), .lpCommon = p.data, .cbCommon = p.size},
        {RESOURCE(L"b", L"web"), .lpCommon = p.data, .cbCommon = p.size}};
    assert_ok(ClusportCreateObjects(cluster, all, ARRAY_SIZE(all)));
    assert_non_null(strstr(ClusportGetReason(), "'a' and 1 more: a start gets 1 s"));
}

static void arguments_are_checked(void **)
{
    const LPCWSTR none = NULL;
    const CLUSPORT_NEW_OBJECT good = {.lpszName = L"web"};
    const CLUSPORT_NEW_OBJECT bad[] = {{},
                                       {.lpszName = L"a", .lpszGroup = L"web"},
                                       {.lpszName = L"a", .lpszType = DUMMY},
                                       {.lpszName = L"a", .lpszDependencies = L"[b]"},
                                       {.lpszName = L"a", .cOwners = 1},
                                       {.lpszName = L"a", .plpszOwners = &none, .cOwners = 1}};
    for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
        assert_int_equal(ClusportCreateObjects(cluster, &bad[i], 1), ERROR_INVALID_PARAMETER);
    assert_int_equal(ClusportCreateObjects(NULL, &good, 1), ERROR_INVALID_HANDLE);
    assert_int_equal(ClusportCreateObjects(cluster, NULL, 1), ERROR_INVALID_PARAMETER);
    assert_int_equal(ClusportCreateObjects(cluster, &good, 0), ERROR_INVALID_PARAMETER);
    assert_int_equal(ClusportCreateObjects(cluster, &good, CLUSPORT_MAX_NEW_OBJECTS + 1),
                     ERROR_INVALID_PARAMETER);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        OWN_CLUSTER_TEST(objects_come_with_their_settings_in_any_order, cluster_setup),
        OWN_CLUSTER_TEST(one_bad_object_is_named_and_nothing_is_created, cluster_setup),
        OWN_CLUSTER_TEST(equal_warnings_are_joined, cluster_setup),
        OWN_CLUSTER_TEST(arguments_are_checked, cluster_setup),
    };
    return cmocka_run_group_tests_name("creation", tests, NULL, NULL);
}
