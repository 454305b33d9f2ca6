/* SPDX-License-Identifier: MIT */
#include <pwd.h>

#include "support/events.h"

/* Ports with a format write their events, with the names of other objects. tests/unit/event has the
 * encoders. */

#define LAP 600 /* more changes than the journal keeps */

static HCHANGE watch_as(DWORD format, const char *kinds, HANDLE object)
{
    return watch_kinds(kinds, object, &(CLUSPORT_OPTIONS){.dwFormat = format});
}

static void assert_has(const char *text, const char *part)
{
    if (!strstr(text, part))
        fail_msg("%s lacks %s", text, part);
}

static void test_names_follow_changes_that_the_filter_hides(void **state)
{
    HGROUP group = make_group(L"first");
    HRESOURCE r = make_resource(group, L"r", L"Dummy");
    HCHANGE port = watch_as(CLUSPORT_FORMAT_JSON, "resource.common-property,resource.deleted", r);
    HCHANGE text = watch_as(CLUSPORT_FORMAT_TEXT, "group.resource-lost", NULL);
    assert_ok(SetClusterResourceName(r, L"s"));
    assert_ok(SetClusterGroupName(group, L"second"));
    assert_ok(DeleteClusterResource(r));
    assert_ok(DeleteClusterGroup(group));
    assert_has(next_notification(port)->pszFormatted, "\"group\":\"first\",\"owner\":\"node1\"");
    const CLUSPORT_NOTIFICATION *n = expect_kind(port, "resource.deleted", L"s");
    assert_has(n->pszFormatted, "\"group\":\"second\"");
    assert_has(n->pszFormatted, "\"cluster\":\"testcluster\"}");
    if (!service_is_remote())
        assert_string_equal(n->pszActorUser, getpwuid(getuid())->pw_name);
    assert_string_equal(next_notification(text)->pszFormatted, "s");
    expect_no_notification(port);
}

static void test_names_are_read_again_after_a_loss(void **state)
{
    HGROUP group = make_group(L"first");
    HCHANGE port = watch_as(CLUSPORT_FORMAT_JSON, "resource.added", NULL);
    HKEY key = GetClusterKey(cluster, KEY_ALL_ACCESS);
    skip_if_remote("a copy of the feed keeps all changes");
    assert_ok(SetClusterGroupName(group, L"second"));
    for (DWORD value[512] = {0}; value[0] < LAP; value[0]++)
        assert_ok(ClusterRegSetValue(key, L"v", REG_BINARY, (const BYTE *)value, sizeof(value)));
    ClusterRegCloseKey(key);
    make_resource(group, L"r", L"Dummy");
    assert_has(expect_kind(port, "port.lost", NULL)->pszFormatted, "\"lost\":{\"first\":");
    assert_has(expect_kind(port, "resource.added", L"r")->pszFormatted, "\"group\":\"second\"");
}

/* Returns the position behind the events, or 0 if that is unknown. */
static ULONGLONG expect_events(HCHANGE port, DWORD max, DWORD count, const char *part)
{
    CLUSPORT_EVENTS *e;
    DWORD lines = 0;
    assert_ok(ClusportGetEvents(port, EVENT_WAIT_MS, max, &e));
    assert_int_equal(e->cbData, strlen(e->pData));
    for (const char *at = e->pData; (at = strchr(at, '\n')); at++)
        lines++;
    assert_int_equal(e->dwCount, count);
    assert_int_equal(lines, count);
    assert_has(e->pData, part);
    const ULONGLONG position = *e->szHistory ? e->ullRevision : 0;
    LocalFree(e);
    return position;
}

static void test_many_events_at_once(void **state)
{
    CLUSPORT_OPTIONS options = {.fSnapshot = TRUE, .dwFormat = CLUSPORT_FORMAT_JSON};
    CLUSPORT_EVENTS *e;
    skip_if_remote("the events arrive one by one");
    make_group(L"a");
    make_group(L"b");
    const ULONGLONG snapshot = last_revision();
    HCHANGE port = watch_kinds("group.added,port.*", NULL, &options);
    HCHANGE witness = watch_kinds("port.stale", NULL, NULL);
    make_group(L"c");
    make_group(L"d");
    assert_int_equal(expect_events(port, 1, 1, "\"Cluster Group\""), 0);
    assert_int_equal(expect_events(port, 100, 2, "\"name\":\"b\""), snapshot);
    assert_int_equal(expect_events(port, 100, 2, "\"name\":\"d\""), last_revision());
    expect_events(port, 100, 1, "port.current");

    make_group(L"unread");
    assert_int_equal(ClusportGetEvents(port, INFINITE, 0, &e), WAIT_TIMEOUT);
    service_kill(service);
    expect_kind(witness, "port.stale", NULL);
    expect_events(port, 0, 1, "\"port.stale\"");
    expect_events(port, 100, 1, "\"unread\"");
    service_again(service);
}

static void test_wrong_arguments(void **state)
{
    CLUSPORT_OPTIONS options = {.cbSize = sizeof(options), .dwFormat = 77};
    CLUSPORT_EVENTS *e;
    HCHANGE port;
    assert_int_equal(ClusportCreatePort(cluster, NULL, 0, &options, &port),
                     ERROR_INVALID_PARAMETER);
    options.cbSize = offsetof(CLUSPORT_OPTIONS, dwFormat); /* a program of 1.7.0 */
    assert_ok(ClusportCreatePort(cluster, NULL, 0, &options, &port));
    close_after_test(port);
    make_group(L"g");
    assert_int_equal(ClusportGetEvents(port, 0, 1, &e), ERROR_INVALID_PARAMETER);
    assert_string_equal(next_notification(port)->pszFormatted, "");
    assert_int_equal(ClusportGetEvents(watch_as(CLUSPORT_FORMAT_JSON, NULL, NULL), 0, 1, NULL),
                     ERROR_INVALID_PARAMETER);
    assert_int_equal(ClusportGetEvents((HCHANGE)cluster, 0, 1, &e), ERROR_INVALID_HANDLE);
}

static int small_journal(void **state)
{
    cluster_start((const char *[]){"--feed-size", "64K", "--keep-changes", "100", NULL});
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        OWN_CLUSTER_TEST(test_names_follow_changes_that_the_filter_hides, cluster_setup),
        OWN_CLUSTER_TEST(test_names_are_read_again_after_a_loss, small_journal),
        OWN_CLUSTER_TEST(test_many_events_at_once, cluster_setup),
        OWN_CLUSTER_TEST(test_wrong_arguments, cluster_setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
