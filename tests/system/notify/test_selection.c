/* SPDX-License-Identifier: MIT */
#include "support/events.h"

/* Filters with a selection. The shared memory is small here, and the journal keeps little. */

#define LIST(...) ((const char *const[]){__VA_ARGS__, NULL})
#define KEPT "600"
#define LAP 400 /* more changes than the memory holds */

static HCHANGE watch_selection(const char *kinds, CLUSPORT_SELECTION selection,
                               CLUSPORT_OPTIONS options)
{
    const CLUSPORT_FILTER filter = {
        .cbSize = sizeof(filter), .pszKinds = kinds, .pSelection = &selection};
    HCHANGE port = NULL;
    selection.cbSize = sizeof(selection);
    options.cbSize = sizeof(options);
    assert_ok(ClusportCreatePort(cluster, &filter, 1, &options, &port));
    return close_after_test(port);
}

#define GROUPS(...) ((CLUSPORT_SELECTION){.ppszGroups = LIST(__VA_ARGS__)})
#define OBJECTS(...) ((CLUSPORT_SELECTION){.ppszObjects = LIST(__VA_ARGS__)})
#define LIVE ((CLUSPORT_OPTIONS){0})
#define SINCE(revision) ((CLUSPORT_OPTIONS){.fSince = TRUE, .ullSince = (revision)})
#define expect_word(port, kind, name, word)                                                        \
    assert_string_equal(expect_kind(port, kind, name)->pszSelection, word)

static void pass_changes(DWORD count)
{
    static DWORD last;
    HKEY key = make_key(open_root_key(), L"Key");
    while (count-- > 0) {
        /* A program on another machine has a ring of its own, which only larger values fill. */
        const DWORD value[512] = {++last}, size = service_is_remote() ? sizeof(value) : 4;
        assert_ok(ClusterRegSetValue(key, L"v", REG_BINARY, (const BYTE *)value, size));
    }
}

static void test_renames_and_moves(void **state)
{
    HGROUP web = make_group(L"web"), spare = make_group(L"spare");
    HRESOURCE a = make_resource(web, L"a", DUMMY);
    HCHANGE by_name = watch_selection("resource.state", OBJECTS("resource/A"), LIVE);
    HCHANGE by_group = watch_selection("resource.added,resource.deleted", GROUPS("web"), LIVE);
    HCHANGE later = watch_selection("resource.state", GROUPS("sh*"), LIVE);
    HCHANGE deletions = watch_selection("resource.deleted", OBJECTS("resource/a"), LIVE);
    HCHANGE groups = watch_selection("group.at-risk", GROUPS("web"), LIVE);
    HCHANGE by_handle = watch_kinds("resource.deleted", a, NULL);

    assert_ok(SetClusterResourceName(a, L"c"));
    assert_ok(SetClusterGroupName(web, L"shop"));
    make_resource(web, L"b", DUMMY);
    assert_ok(ChangeClusterResourceGroup(a, spare));
    remove_resource(a);

    expect_word(by_name, "resource.common-property", L"c", "left");
    expect_word(by_group, "group.common-property", L"shop", "left");
    expect_word(groups, "group.common-property", L"shop", "left");
    expect_word(later, "group.common-property", L"shop", "entered");
    expect_word(later, "resource.owner-group", L"c", "left");
    expect_word(by_handle, "resource.deleted", L"c", "");
    const HCHANGE all[] = {by_name, by_group, later, deletions, groups, by_handle};
    for (size_t i = 0; i < ARRAY_SIZE(all); i++)
        expect_no_notification(all[i]);
}

static void test_a_snapshot_and_the_warning(void **state)
{
    const CLUSPORT_OPTIONS snapshot = {.fSnapshot = TRUE};
    HGROUP web = make_group(L"web");
    make_resource(web, L"a", DUMMY);
    make_resource(make_group(L"db"), L"b", DUMMY);
    HCHANGE port = watch_selection("resource.*", GROUPS("web"), snapshot);
    assert_string_equal(ClusportGetReason(), "");
    assert_true(expect_kind(port, "resource.added", L"a")->fInitial);
    expect_no_notification(port);

    watch_selection("resource.deleted", OBJECTS("resource/b"), snapshot);
    assert_string_equal(ClusportGetReason(), "");
    watch_selection("resource.state", OBJECTS("group/web"), LIVE);
    assert_string_equal(ClusportGetReason(), "the selection matches nothing at present");
    watch_selection("resource.state", GROUPS("wbe"), LIVE);
    assert_string_not_equal(ClusportGetReason(), "");
    watch_kinds(NULL, NULL, NULL);
    assert_string_equal(ClusportGetReason(), "");
}

/* Only changes behind the position tell which group had the name, and those are in the journal. */
static void test_groups_at_a_stored_position(void **state)
{
    HGROUP gone = make_group(L"web"), next = make_group(L"next");
    const ULONGLONG since = last_revision();
    remove_resource(make_resource(gone, L"first", DUMMY));
    make_resource(next, L"early", DUMMY);
    remove_group(gone);
    assert_ok(SetClusterGroupName(next, L"web"));
    make_resource(next, L"second", DUMMY);
    assert_ok(SetClusterGroupName(next, L"old"));
    const ULONGLONG behind_the_renames = last_revision();
    make_resource(next, L"third", DUMMY);
    pass_changes(LAP);

    HCHANGE port = watch_selection("resource.added", GROUPS("web"), SINCE(since));
    expect_kind(port, "resource.added", L"first");
    expect_kind(port, "resource.added", L"second");
    HCHANGE resumed = watch_selection("resource.added", GROUPS("web"), SINCE(behind_the_renames));
    make_resource(make_group(L"web"), L"fourth", DUMMY);
    expect_kind(port, "resource.added", L"fourth");
    expect_kind(resumed, "resource.added", L"fourth");
}

static void test_groups_behind_a_loss(void **state)
{
    HGROUP old = make_group(L"web");
    HCHANGE port = watch_selection("resource.added", GROUPS("web"), LIVE);
    expect_no_notification(port);
    assert_ok(SetClusterGroupName(old, L"old"));
    HGROUP new = make_group(L"web");
    pass_changes(4 * LAP);
    make_resource(make_group(L"other"), L"c", DUMMY);
    make_resource(old, L"a", DUMMY);
    make_resource(new, L"b", DUMMY);
    assert_ok(SetClusterGroupName(new, L"newer"));

    int fd;
    expect_kind(port, "port.lost", NULL);
    assert_ok(ClusportGetFd(port, &fd));
    assert_true(is_readable(fd, EVENT_WAIT_MS));
    expect_kind(port, "resource.added", L"b");
    service_restart(service);
    make_resource(new, L"e", DUMMY);
    assert_ok(SetClusterGroupName(old, L"web"));
    make_resource(old, L"d", DUMMY);
    expect_kind(port, "resource.added", L"d");
}

static void test_groups_in_another_history(void **state)
{
    HGROUP web = make_group(L"web");
    CLUSPORT_OPTIONS options = SINCE(1);
    options.pszHistory = "0123";
    HCHANGE port = watch_selection("resource.added", GROUPS("web"), options);
    make_resource(web, L"a", DUMMY);
    expect_kind(port, "port.lost", NULL);
    expect_kind(port, "resource.added", L"a");
}

static void test_filters_of_release_1_7(void **state)
{
    const struct {
        DWORD cbSize;
        const char *pszKinds;
        HANDLE hObject;
        DWORD_PTR dwKey;
    } old[] = {{sizeof(old[0]), "group.deleted", NULL, 1},
               {sizeof(old[0]), "group.added", NULL, 2}};
    HCHANGE port = NULL;
    assert_ok(ClusportCreatePort(cluster, (const void *)old, 2, NULL, &port));
    remove_group(make_group(L"web"));
    assert_int_equal(expect_kind(close_after_test(port), "group.added", L"web")->dwKey, 2);
    assert_int_equal(expect_kind(port, "group.deleted", L"web")->dwKey, 1);
}

static void test_bad_selections(void **state)
{
    const CLUSPORT_SELECTION bad[] = {{.cbSize = 4},
                                      {.cbSize = sizeof(*bad), .ppszObjects = LIST("thing/a")},
                                      {.cbSize = sizeof(*bad), .ppszGroups = LIST("\xff")}};
    for (size_t i = 0; i < ARRAY_SIZE(bad); i++) {
        const CLUSPORT_FILTER filter = {.cbSize = sizeof(filter), .pSelection = &bad[i]};
        assert_int_equal(ClusportCreatePort(cluster, &filter, 1, NULL, &(HCHANGE){0}),
                         ERROR_INVALID_PARAMETER);
    }
}

static DWORD read_groups(const char *const *patterns, const char *const *objects)
{
    const CLUSPORT_SELECTION selection = {
        .cbSize = sizeof(selection), .ppszGroups = patterns, .ppszObjects = objects};
    const CLUSPORT_QUERY query = {.cbSize = sizeof(query),
                                  .dwTypes = CLUSPORT_TYPE_BIT(CLUSTER_OBJECT_TYPE_GROUP),
                                  .pSelection = &selection,
                                  .pdwParts = (DWORD[]){ClusportPartName},
                                  .cParts = 1};
    CLUSPORT_OBJECTS *found = NULL;
    const DWORD r = ClusportReadObjects(cluster, &query, &found);
    assert_true(r != ERROR_SUCCESS || found->cObjects == 1);
    LocalFree(found);
    return r;
}

static void test_more_patterns_than_the_service_compares(void **state)
{
    const char *patterns[65] = {"w*"};
    for (size_t i = 1; i < 64; i++)
        patterns[i] = "x*";
    make_resource(make_group(L"web"), L"a", DUMMY);
    make_resource(make_group(L"db"), L"b", DUMMY);
    assert_ok(read_groups(patterns, LIST("group", "group/web", "group/*")));
    assert_ok(read_groups(patterns, LIST("group/w*")));

    HCHANGE port = watch_selection(
        "resource.*",
        (CLUSPORT_SELECTION){.ppszGroups = patterns, .ppszObjects = LIST("resource/**")},
        (CLUSPORT_OPTIONS){.fSnapshot = TRUE});
    assert_true(expect_kind(port, "resource.added", L"a")->fInitial);
    expect_no_notification(port);
}

static int small_journal(void **state)
{
    cluster_start((const char *[]){"--feed-size", "64K", "--keep-changes", KEPT, NULL});
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        OWN_CLUSTER_TEST(test_renames_and_moves, small_journal),
        OWN_CLUSTER_TEST(test_a_snapshot_and_the_warning, small_journal),
        OWN_CLUSTER_TEST(test_groups_at_a_stored_position, small_journal),
        OWN_CLUSTER_TEST(test_groups_behind_a_loss, small_journal),
        OWN_CLUSTER_TEST(test_groups_in_another_history, small_journal),
        OWN_CLUSTER_TEST(test_filters_of_release_1_7, small_journal),
        OWN_CLUSTER_TEST(test_bad_selections, small_journal),
        OWN_CLUSTER_TEST(test_more_patterns_than_the_service_compares, small_journal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
