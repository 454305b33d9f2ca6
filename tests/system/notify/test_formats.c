/* SPDX-License-Identifier: MIT */
#include <pwd.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "support/events.h"
#include "support/interpose.h"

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
    assert_ok(SetClusterGroupName(group, L"third"));
    assert_has(expect_kind(port, "port.lost", NULL)->pszFormatted, "\"lost\":{\"first\":");
    assert_has(expect_kind(port, "resource.added", L"r")->pszFormatted, "\"group\":\"second\"");
}

/* ---- ports for some objects ---- */

#define GROUPS 100

static atomic_size_t received;

INSTEAD_OF_LIBC
ssize_t recvmsg(int fd, struct msghdr *message, int flags)
{
    const ssize_t n = BEHIND(recvmsg)(fd, message, flags);
    received += n > 0 && !(flags & MSG_PEEK) ? (size_t)n : 0;
    return n;
}

static HCHANGE watch_selected(const char *kinds, const char *objects, CLUSPORT_OPTIONS options)
{
    const CLUSPORT_SELECTION selection = {sizeof(selection),
                                          .ppszObjects = (const char *[]){objects, NULL}};
    const CLUSPORT_FILTER filter = {sizeof(filter), kinds, .pSelection = &selection};
    HCHANGE port;
    options.cbSize = sizeof(options);
    options.dwFormat = options.dwFormat ?: CLUSPORT_FORMAT_JSON;
    assert_ok(ClusportCreatePort(cluster, &filter, 1, &options, &port));
    return close_after_test(port);
}

/* NULL is an event without a group. */
static void expect_group(HCHANGE port, const char *group)
{
    const char *event = next_notification(port)->pszFormatted;
    char part[64];
    snprintf(part, sizeof(part), "\"group\":\"%s\",\"owner\":\"node1\"", group ?: "");
    if (group)
        assert_has(event, part);
    else
        assert_null(strstr(event, "\"group\":"));
}

/* Returns the bytes that ports for the resource r0 and its group receive. */
static size_t cost_of_one_resource(HRESOURCE r, HGROUP group)
{
    const size_t before = received;
    CLUSPORT_OPTIONS options = {.fSnapshot = TRUE, .dwFormat = CLUSPORT_FORMAT_JSON};
    expect_group(watch_selected("resource.*", "resource/r0", options), "g0");
    expect_group(watch_kinds("*", r, &options), "g0");
    options.dwFormat = CLUSPORT_FORMAT_TEXT;
    assert_string_equal(
        next_notification(watch_kinds("group.resource-gained", group, &options))->pszFormatted,
        "r0");
    return received - before;
}

static void test_one_object_costs_one_object(void **state)
{
    HGROUP group = make_group(L"g0");
    HRESOURCE r = make_resource(group, L"r0", L"Dummy");
    char name[16];
    skip_if_remote("the bytes are counted on the socket");
    const size_t alone = cost_of_one_resource(r, group);
    for (int i = 1; i < GROUPS; i++) {
        snprintf(name, sizeof(name), "g%d", i);
        HGROUP other = make_group(wide(name));
        name[0] = 'r';
        make_resource(other, wide(name), L"Dummy");
    }
    assert_in_range(cost_of_one_resource(r, group), 1, alone);
}

/* The port finds more groups than it asks for one by one. */
static void test_groups_of_stored_events(void **state)
{
    HRESOURCE resources[GROUPS];
    char name[16];
    for (int i = 0; i < GROUPS; i++) {
        snprintf(name, sizeof(name), "g%d", i);
        HGROUP group = make_group(wide(name));
        name[0] = 'r';
        resources[i] = make_resource(group, wide(name), L"Dummy");
    }
    const CLUSPORT_OPTIONS options = {.fSince = TRUE, .ullSince = last_revision()};
    for (int i = 0; i < GROUPS; i++)
        assert_ok(DeleteClusterResource(resources[i]));
    service_restart(service); /* only the journal has the changes */
    HCHANGE port = watch_selected("resource.deleted", "resource/r*", options);
    for (int i = 0; i < GROUPS; i++) {
        snprintf(name, sizeof(name), "g%d", i);
        expect_group(port, name);
    }
}

static void test_groups_that_the_port_has_not_heard_of(void **state)
{
    HGROUP renamed, deleted, target = make_group(L"target"), home = make_group(L"home");
    HRESOURCE a = make_resource(make_group(L"kept"), L"a", L"Dummy"),
              b = make_resource(renamed = make_group(L"renamed"), L"b", L"Dummy"),
              c = make_resource(deleted = make_group(L"deleted"), L"c", L"Dummy");
    HCHANGE port = watch_selected("resource.state,resource.added,resource.owner-group",
                                  "resource/web-*", (CLUSPORT_OPTIONS){0});
    HCHANGE text = watch_as(CLUSPORT_FORMAT_TEXT, "resource.owner-group", a);
    assert_ok(SetClusterResourceName(a, L"web-a"));
    assert_ok(SetClusterResourceName(b, L"web-b"));
    assert_ok(SetClusterResourceName(c, L"web-c"));
    assert_ok(ChangeClusterResourceGroup(a, target));
    make_resource(home, L"web-d", L"Dummy");
    assert_ok(SetClusterGroupName(renamed, L"later"));
    assert_ok(SetClusterGroupName(target, L"later still"));
    assert_ok(DeleteClusterResource(c));
    assert_ok(DeleteClusterGroup(deleted));
    expect_group(port, "kept");
    expect_group(port, "renamed");
    expect_group(port, "deleted");
    expect_group(port, "target");
    expect_group(port, "home");
    assert_string_equal(next_notification(text)->pszFormatted, "kept → target");
}

static void test_resumed_events_have_the_names_of_their_time(void **state)
{
    HGROUP shop = make_group(L"shop"), live = make_group(L"live"), next = make_group(L"next");
    HRESOURCE web = make_resource(shop, L"web", L"Dummy"),
              blue = make_resource(live, L"blue", L"Dummy");
    CLUSPORT_OPTIONS options = {
        .fSince = TRUE, .ullSince = last_revision(), .dwFormat = CLUSPORT_FORMAT_JSON};
    const char *kinds = "resource.common-property,resource.deleted";
    assert_ok(DeleteClusterResource(web));
    assert_ok(DeleteClusterGroup(shop));
    assert_ok(SetClusterResourceName(blue, L"navy"));
    assert_ok(SetClusterGroupName(live, L"spare"));
    assert_ok(SetClusterGroupName(next, L"live"));
    assert_ok(SetClusterResourceName(blue, L"blue"));
    assert_ok(SetClusterGroupName(live, L"next"));
    for (int is_in_journal = 0; is_in_journal < 2; is_in_journal++) {
        const HCHANGE ports[] = {watch_kinds(kinds, NULL, &options),
                                 watch_selected(kinds, "resource", options),
                                 watch_kinds(kinds, blue, &options)};
        for (size_t i = 0; i < ARRAY_SIZE(ports); i++) {
            if (i < 2)
                expect_group(ports[i], "shop");
            expect_group(ports[i], "live");
            expect_group(ports[i], "spare");
        }
        service_restart(service);
    }
}

/* Stores more changes than a port reads from the journal at once. */
static void pass_a_lap(void)
{
    const ULONGLONG before = last_revision();
    HKEY key = GetClusterKey(cluster, KEY_ALL_ACCESS);
    HREGBATCH batch;
    assert_ok(ClusterRegCreateBatch(key, &batch));
    for (DWORD value[80] = {}; *value < LAP; ++*value)
        assert_ok(ClusterRegBatchAddCommand(batch, CLUSREG_SET_VALUE, L"v", REG_BINARY, value,
                                            sizeof(value)));
    assert_ok(ClusterRegCloseBatch(batch, TRUE, NULL));
    ClusterRegCloseKey(key);
    assert_true(last_revision() >= before + LAP);
}

/* The port reads ahead only in those parts of the journal in which a name ends. */
static void test_names_end_far_apart_in_the_journal(void **state)
{
    HGROUP shop = make_group(L"shop"), live = make_group(L"live");
    HRESOURCE web = make_resource(shop, L"web", L"Dummy");
    CLUSPORT_OPTIONS options = {
        .fSince = TRUE, .ullSince = last_revision(), .dwFormat = CLUSPORT_FORMAT_JSON};
    pass_a_lap();
    make_resource(live, L"blue", L"Dummy");
    pass_a_lap();
    HGROUP late = make_group(L"late");
    pass_a_lap();
    make_resource(late, L"green", L"Dummy");
    assert_ok(DeleteClusterResource(web));
    pass_a_lap();
    assert_ok(DeleteClusterGroup(shop));
    pass_a_lap();
    assert_ok(SetClusterGroupName(live, L"spare"));
    pass_a_lap();
    assert_ok(SetClusterGroupName(late, L"live"));
    make_resource(late, L"red", L"Dummy");
    pass_a_lap();
    for (int is_restarted = 0; is_restarted < 2; is_restarted++) {
        const HCHANGE all = watch_kinds("resource.added,resource.deleted", NULL, &options);
        expect_group(all, "live");
        expect_group(all, "late");
        expect_group(all, "shop");
        expect_group(all, "live");
        const CLUSPORT_SELECTION group = {.cbSize = sizeof(group),
                                          .ppszGroups = (const char *[]){"live", NULL}};
        const CLUSPORT_FILTER filter = {
            .cbSize = sizeof(filter), .pszKinds = "resource.added", .pSelection = &group};
        HCHANGE selected;
        options.cbSize = sizeof(options);
        assert_ok(ClusportCreatePort(cluster, &filter, 1, &options, &selected));
        expect_kind(selected, "resource.added", L"blue");
        expect_kind(selected, "resource.added", L"red");
        CloseClusterNotifyPort(selected);
        service_restart(service);
    }
}

static void test_events_do_not_wait_for_a_frozen_service(void **state)
{
    skip_if_remote("the events need the service");
    HGROUP target = make_group(L"target");
    HRESOURCE known = make_resource(make_group(L"known"), L"web-a", L"Dummy"),
              other = make_resource(make_group(L"other"), L"b", L"Dummy");
    HCHANGE port = watch_selected("resource.common-property,resource.owner-group", "resource/web-*",
                                  (CLUSPORT_OPTIONS){0});
    assert_ok(SetClusterResourceName(known, L"web-c"));
    assert_ok(ChangeClusterResourceGroup(known, target));
    assert_ok(SetClusterResourceName(other, L"web-b"));
    assert_int_equal(kill(service_pid(service), SIGSTOP), 0);
    assert_int_equal(waitid(P_PID, (id_t)service_pid(service), &(siginfo_t){0}, WSTOPPED), 0);
    expect_group(port, "known");
    expect_group(port, "target");
    expect_group(port, NULL);
    assert_int_equal(kill(service_pid(service), SIGCONT), 0);
}

/* ---- many events at once ---- */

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

static void test_a_snapshot_that_is_too_large(void **state)
{
    /* A list with the property "a", of a million zeroes. */
    static DWORD list[250008] = {
        1, CLUSPROP_SYNTAX_NAME, 4, 'a', CLUSPROP_SYNTAX_LIST_VALUE_BINARY, 1000000};
    const CLUSPORT_FILTER filter = {sizeof(filter), .pszKinds = "group.private-property"};
    const CLUSPORT_OPTIONS options = {.cbSize = sizeof(options), .fSnapshot = TRUE};
    HCHANGE port;
    skip_if_remote("the service refuses it, whatever the transport is");
    for (WCHAR name[2] = {0x4e00}; name[0] < 0x4e00 + 68; name[0]++) /* 64 MiB */
        assert_ok(control_set(make_group(name), CLUSCTL_GROUP_SET_PRIVATE_PROPERTIES,
                              (struct property){list, sizeof(list)}));
    assert_int_equal(ClusportCreatePort(cluster, &filter, 1, &options, &port),
                     ERROR_NOT_ENOUGH_QUOTA);
    assert_has(ClusportGetReason(), "ask for fewer");
}

static int small_journal(void **state)
{
    cluster_start((const char *[]){"--feed-size", "64K", "--keep-changes", "100", NULL});
    return 0;
}

static int small_feed(void **state)
{
    cluster_start((const char *[]){"--feed-size", "64K", NULL});
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        OWN_CLUSTER_TEST(test_names_follow_changes_that_the_filter_hides, cluster_setup),
        OWN_CLUSTER_TEST(test_names_are_read_again_after_a_loss, small_journal),
        OWN_CLUSTER_TEST(test_one_object_costs_one_object, cluster_setup),
        OWN_CLUSTER_TEST(test_groups_of_stored_events, cluster_setup),
        OWN_CLUSTER_TEST(test_groups_that_the_port_has_not_heard_of, cluster_setup),
        OWN_CLUSTER_TEST(test_resumed_events_have_the_names_of_their_time, cluster_setup),
        OWN_CLUSTER_TEST(test_names_end_far_apart_in_the_journal, small_feed),
        /* The abandoned question may still use the connection. */
        cmocka_unit_test_setup_teardown(test_events_do_not_wait_for_a_frozen_service, cluster_setup,
                                        cluster_teardown_in_use),
        OWN_CLUSTER_TEST(test_many_events_at_once, cluster_setup),
        OWN_CLUSTER_TEST(test_a_snapshot_that_is_too_large, cluster_setup),
        OWN_CLUSTER_TEST(test_wrong_arguments, cluster_setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
