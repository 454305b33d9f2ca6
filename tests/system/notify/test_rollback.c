/* SPDX-License-Identifier: MIT */
#include "support/events.h"

static void copy_state(const char *from, const char *to)
{
    const char *const argv[] = {
        "/bin/sh", "-c", "cd \"$0\" && cp -aT \"$1\" \"$2\"", service_folder(service), from,
        to,        NULL};
    assert_int_equal(run_program(argv, NULL, NULL), 0);
}

static void expect_rollback(HCHANGE port, const char *history)
{
    const CLUSPORT_NOTIFICATION *n = next_notification(port);
    while (strcmp(n->pszKind, "port.reconnect") == 0 ||
           strcmp(n->pszKind, "port.cluster-lost") == 0)
        n = next_notification(port);
    assert_string_equal(n->pszKind, "port.lost");
    assert_string_equal(n->pszHistory, history);
}

/* The state directory is replaced with an older copy of itself. */
static void test_rolled_back(void **state)
{
    CLUSPORT_POSITION at = {.cbSize = sizeof(at)};
    service_halt(service);
    copy_state("state", "snapshot");
    service_again(service);
    HKEY key = make_key(open_root_key(), L"Key");
    for (DWORD i = 0; i < 30; i++)
        set_dword(key, L"v", i);
    HCHANGE live = watch_kinds("group.added", NULL, NULL);
    HCHANGE v1 = watch(CLUSTER_CHANGE_GROUP_ADDED, 1);
    HCHANGE v2 =
        watch_v2(CLUSTER_OBJECT_TYPE_CLUSTER, CLUSTER_CHANGE_CLUSTER_LOST_NOTIFICATIONS_V2);
    assert_ok(ClusportGetPosition(live, &at));

    service_halt(service);
    service_forget(service);
    copy_state("snapshot", "state");
    service_again(service);
    expect_rollback(live, at.szHistory);
    expect_v2(v2, CLUSTER, CLUSTER_LOST_NOTIFICATIONS, NULL, NULL, NULL, NULL);
    CLUSPORT_OPTIONS stored = {
        .fSince = TRUE, .ullSince = at.ullRevision, .pszHistory = at.szHistory};
    HCHANGE resumed = watch_kinds("group.added", NULL, &stored);
    expect_rollback(resumed, at.szHistory);

    make_group(L"Later");
    assert_int_equal(take_event(v1, EVENT_WAIT_MS), ERROR_INVALID_DATA);
    expect_event(v1, CLUSTER_CHANGE_GROUP_ADDED, 1, L"Later");
    expect_kind(resumed, "group.added", L"Later");
}

static HCHANGE resume_at(const CLUSPORT_POSITION *at)
{
    CLUSPORT_OPTIONS stored = {.fSince = TRUE,
                               .ullSince = at->ullRevision,
                               .pszHistory = at->szHistory,
                               .llSinceTime = at->llTime};
    return watch_kinds("group.added", NULL, &stored);
}

static CLUSPORT_POSITION present_position(void)
{
    CLUSPORT_POSITION at = {.cbSize = sizeof(at)};
    HCHANGE port = watch_kinds("group.added", NULL, NULL);
    assert_ok(ClusportGetPosition(port, &at));
    assert_true(CloseClusterNotifyPort(port));
    return at;
}

/* The new changes have reached a position's revision again before it is used. */
static void test_overtaken(void **state)
{
    const CLUSPORT_POSITION kept = present_position();
    service_halt(service);
    copy_state("state", "snapshot");
    service_again(service);
    make_group(L"Gone");
    const CLUSPORT_POSITION gone = present_position();

    service_halt(service);
    service_forget(service);
    copy_state("snapshot", "state");
    service_again(service);
    make_group(L"First");
    make_group(L"Second");
    assert_true(present_position().ullRevision > gone.ullRevision);
    HCHANGE resumed = resume_at(&gone);
    expect_rollback(resumed, gone.szHistory);
    make_group(L"Later");
    expect_kind(resumed, "group.added", L"Later");
    expect_kind(resume_at(&kept), "group.added", L"First");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        OWN_CLUSTER_TEST(test_rolled_back, cluster_setup),
        OWN_CLUSTER_TEST(test_overtaken, cluster_setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
