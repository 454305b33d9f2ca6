/* SPDX-License-Identifier: MIT */
#include "support/cluster.h"

/* The functions that say what would happen and what has happened, on one machine. */

#define MS 1000000LL

static void assert_contains(LPSTR json, const char *part)
{
    if (!strstr(json, part))
        fail_msg("%s is not in %s", part, json);
    LocalFree(json);
}

static LPSTR get_incidents(CLUSPORT_INCIDENT_FILTER filter)
{
    LPSTR json = NULL;
    filter.cbSize = sizeof(filter);
    assert_ok(ClusportGetIncidents(cluster, &filter, &json));
    return json;
}

/* `expected` has the ids, which are single digits. */
static void assert_ids(CLUSPORT_INCIDENT_FILTER filter, const char *expected)
{
    static const char start[] = "{\"id\":";
    char ids[16] = "";
    LPSTR json = get_incidents(filter);
    for (const char *at = json; (at = strstr(at, start)); at++)
        strncat(ids, at + strlen(start), 1);
    assert_string_equal(ids, expected);
    assert_int_equal(strstr(json, "\"steps\"") != NULL,
                     *expected && (filter.dwFlags & CLUSPORT_INCIDENTS_STEPS));
    LocalFree(json);
}

static void make_incident(HRESOURCE resource)
{
    online_and_wait(resource);
    offline_and_wait(resource);
}

static void filters_select_incidents(void **state)
{
    static const struct {
        CLUSPORT_INCIDENT_FILTER filter;
        const char *ids;
    } cases[] = {
        {{.dwFlags = 0}, "123"},
        {{.dwFlags = CLUSPORT_INCIDENTS_STEPS}, "123"},
        {{.dwFlags = CLUSPORT_INCIDENTS_NODES}, ""},
        {{.dwFlags = CLUSPORT_INCIDENTS_SAME_CAUSE, .ullId = 2}, "2"},
        {{.ullId = 2}, "2"},
        {{.ullId = 4}, ""},
        {{.ullId = ~0ULL}, ""},
        {{.dwNewest = 2}, "23"},
        {{.pszName = L"SHOP"}, "13"}, /* the group's new name */
        {{.pszName = L"web", .dwNewest = 1}, "3"},
        {{.pszName = L"we"}, ""},
        {{.pszName = L"K\u00c4SE"}, "2"}, /* a resource of a deleted group */
        {{.pszName = L"node1"}, "123"},
        {{.pszName = L"db", .ullId = 1}, ""},
        {{.llSince = MS, .llUntil = INT64_MAX}, "123"},
        {{.llSince = INT64_MAX}, ""},
        {{.llUntil = 1}, ""},
    };
    HGROUP web_group, db_group = make_group(L"db");
    HRESOURCE web = make_with_group(L"web", DUMMY, &web_group);
    HRESOURCE db = make_resource(db_group, L"K\u00e4se", DUMMY);
    make_incident(web);
    make_incident(db);
    make_incident(web);
    remove_with_group(db, db_group);
    assert_ok(SetClusterGroupName(web_group, L"shop"));
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_ids(cases[i].filter, cases[i].ids);
}

static void a_reason_outlasts_the_connection(void **state)
{
    WCHAR longest[1002] = {0};
    HGROUP group;
    HRESOURCE resource = make_with_group(L"web", DUMMY, &group);
    assert_ok(ClusportSetRequestReason(cluster, L"kernel update"));
    for (size_t i = 0; i < 1001; i++)
        longest[i] = L'x';
    assert_int_equal(ClusportSetRequestReason(cluster, longest), ERROR_INVALID_PARAMETER);
    service_restart(service);
    assert_int_equal(GetClusterGroupState(group, NULL, NULL), ClusterGroupOffline);
    make_incident(resource);
    assert_contains(get_incidents((CLUSPORT_INCIDENT_FILTER){.ullId = 1}),
                    "\"reason\":\"kernel update\"");
    assert_ok(ClusportSetRequestReason(cluster, longest + 1));
    assert_ok(ClusportSetRequestReason(cluster, NULL));
    make_incident(resource);
    assert_contains(get_incidents((CLUSPORT_INCIDENT_FILTER){.ullId = 2}), "\"reason\":null");
}

static bool status_has(const char *part)
{
    static char status[1 << 16];
    DWORD size = sizeof(status);
    assert_ok(ClusportGetJournalStatus(cluster, status, &size));
    return strstr(status, part);
}

static void await_status(const char *part, bool is_present)
{
    for (int i = 0; status_has(part) != is_present; i++) {
        assert_true(i < 6000);
        Sleep(10);
    }
}

static void a_failing_listener_is_a_condition_until_it_succeeds(void **state)
{
    assert_int_equal(ClusportReportListener(NULL, "dns", NULL, 0), ERROR_INVALID_HANDLE);
    assert_int_equal(ClusportReportListener(cluster, NULL, NULL, 0), ERROR_INVALID_PARAMETER);
    assert_int_equal(ClusportReportListener(cluster, "", NULL, 0), ERROR_INVALID_PARAMETER);
    assert_int_equal(ClusportReportListener(cluster, "dns", "", 0), ERROR_INVALID_PARAMETER);
    assert_ok(ClusportReportListener(cluster, "brief", "refused", CLUSPORT_FAILING_MS - 1));
    assert_ok(ClusportReportListener(cluster, "dns", "no \xff answer", CLUSPORT_FAILING_MS));
    await_status("no ? answer", true);
    assert_false(status_has("brief"));
    service_restart(service);
    await_status("the listener 'dns' keeps failing in process", true);
    assert_false(status_has("brief"));
    assert_ok(ClusportReportListener(cluster, "dns", NULL, 0));
    await_status("listener-failing", false);

    char name[400];
    for (int i = 1; i <= 64; i++) {
        snprintf(name, sizeof(name), "%-300d", i);
        assert_int_equal(ClusportReportListener(cluster, name, name, INFINITE),
                         i < 64 ? ERROR_SUCCESS : ERROR_NOT_ENOUGH_QUOTA);
    }
}

static void one_machine_answers_what_would_happen(void **state)
{
    HGROUP group;
    HRESOURCE resource = make_with_group(L"web", DUMMY, &group);
    LPSTR json = NULL;
    online_and_wait(resource);
    assert_ok(ClusportGetForecast(cluster, 1000, &json));
    assert_contains(json, "there is no other node");
    const ULONGLONG before = last_revision();
    assert_ok(ClusportPreviewRequest(group, ClusportRequestOffline, NULL, &json));
    assert_contains(json, "{\"action\":\"stop\",\"resource\":\"web\",\"group\":\"web\",\"from\":"
                          "\"node1\",\"to\":null,\"unasked\":false}");
    assert_int_equal(last_revision(), before);
    assert_int_equal(ClusportPreviewRequest(group, ClusportRequestMove, NULL, &json),
                     ERROR_HOST_NODE_NOT_AVAILABLE);
    assert_int_equal(ClusportPreviewRequest(resource, ClusportRequestMove, NULL, &json),
                     ERROR_INVALID_PARAMETER);
    assert_int_equal(ClusportPreviewRequest(cluster, ClusportRequestOffline, NULL, &json),
                     ERROR_INVALID_HANDLE);
    assert_int_equal(ClusportSetMaintenanceMode(cluster, TRUE), ERROR_NOT_SUPPORTED);
    CLUSPORT_INCIDENT_FILTER filter = {.cbSize = sizeof(filter), .dwFlags = 1u << 31};
    assert_int_equal(ClusportGetIncidents(cluster, &filter, &json), ERROR_INVALID_PARAMETER);
    filter = (CLUSPORT_INCIDENT_FILTER){.cbSize = sizeof(filter) - 1};
    assert_int_equal(ClusportGetIncidents(cluster, &filter, &json), ERROR_INVALID_PARAMETER);
    offline_and_wait(resource);
}

static LPSTR get_forecast(DWORD flags)
{
    LPSTR json = NULL;
    assert_ok(ClusportGetForecastEx(cluster, 0, flags, &json));
    return json;
}

static void a_forecast_folds_only_neighbours_that_are_alike(void **state)
{
    HGROUP group;
    LPSTR json = NULL;
    HRESOURCE running[] = {make_with_group(L"a", DUMMY, &group),
                           make_with_group(L"b", DUMMY, &group), NULL};
    make_with_group(L"c", DUMMY, &group);
    running[2] = make_with_group(L"d", DUMMY, &group);
    for (size_t i = 0; i < 3; i++)
        online_and_wait(running[i]);
    const DWORD folded = CLUSPORT_FORECAST_FOLDED, brief = CLUSPORT_FORECAST_NO_SINGLE_GROUPS;
    assert_contains(get_forecast(folded),
                    "\"groups\":[{\"name\":[\"a\",\"b\",\"d\"],\"at_risk\":true");
    assert_contains(get_forecast(folded), "\"health\":\"offline\"},{\"name\":[\"a\",\"b\"],");
    assert_contains(get_forecast(folded), "\"health\":\"whole\"},{\"name\":\"c\",");
    assert_contains(get_forecast(brief), "\"groups\":[],");
    assert_contains(get_forecast(brief), "\"health\":\"whole\"},{\"name\":\"b\",");
    assert_int_equal(ClusportGetForecastEx(cluster, 0, 4, &json), ERROR_INVALID_PARAMETER);
    for (size_t i = 0; i < 3; i++)
        offline_and_wait(running[i]);
}

static void the_preview_of_a_change_checks_its_arguments(void **state)
{
    HGROUP group;
    HRESOURCE resource = make_with_group(L"web", DUMMY, &group);
    const HANDLE others[] = {group, NULL};
    const DWORD size = sizeof(CLUSPORT_CHANGE);
    const struct {
        CLUSPORT_CHANGE change;
        DWORD code;
    } cases[] = {
        {{size - 1, ClusportChangeCleanUp}, ERROR_INVALID_PARAMETER},
        {{size, 0}, ERROR_INVALID_PARAMETER},
        {{size, ClusportChangeResume}, ERROR_INVALID_PARAMETER},
        {{size, ClusportChangeGroup}, ERROR_INVALID_PARAMETER},
        {{size, ClusportChangeGroup, NULL, 1}, ERROR_INVALID_PARAMETER},
        {{size, ClusportChangeGroup, others, 1}, ERROR_ALREADY_EXISTS},
        {{size, ClusportChangeOwners, others, 1}, ERROR_CLUSTER_NODE_NOT_FOUND},
        {{size, ClusportChangeOwners, others, 2}, ERROR_INVALID_HANDLE},
        {{size, ClusportChangeProperties, .cbPrivate = 4}, ERROR_INVALID_PARAMETER},
        {{size, ClusportChangeDependencies, .pszExpression = L"[x]"}, ERROR_RESOURCE_NOT_FOUND},
    };
    const CLUSPORT_CHANGE good = {size, ClusportChangeCleanUp};
    LPSTR json = NULL;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_int_equal(ClusportPreviewChange(resource, &cases[i].change, &json), cases[i].code);
    assert_int_equal(ClusportPreviewChange(NULL, &good, &json), ERROR_INVALID_HANDLE);
    assert_int_equal(ClusportPreviewChange(resource, NULL, &json), ERROR_INVALID_PARAMETER);
    assert_int_equal(ClusportPreviewChange(resource, &good, NULL), ERROR_INVALID_PARAMETER);
    assert_ok(ClusportPreviewChange(resource, &good, &json));
    assert_contains(json, "\"actions\":[]");
    assert_ok(DeleteClusterResource(resource));
    assert_int_equal(ClusportPreviewChange(resource, &good, &json), ERROR_RESOURCE_NOT_FOUND);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        OWN_CLUSTER_TEST(filters_select_incidents, cluster_setup),
        OWN_CLUSTER_TEST(a_reason_outlasts_the_connection, cluster_setup),
        OWN_CLUSTER_TEST(a_failing_listener_is_a_condition_until_it_succeeds, cluster_setup),
        OWN_CLUSTER_TEST(one_machine_answers_what_would_happen, cluster_setup),
        OWN_CLUSTER_TEST(a_forecast_folds_only_neighbours_that_are_alike, cluster_setup),
        OWN_CLUSTER_TEST(the_preview_of_a_change_checks_its_arguments, cluster_setup),
    };
    return cmocka_run_group_tests_name("answers", tests, NULL, NULL);
}
