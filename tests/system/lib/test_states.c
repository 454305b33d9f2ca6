/* SPDX-License-Identifier: MIT */
#include <poll.h>

#include "support/cluster.h"

/* The functions for states, on one machine. test_state_model.py checks which states come. */

enum { NAME, PRIVATE, PARTS };
static const char *const web[] = {"web*", NULL};
static const CLUSPORT_QUERY query = {
    .cbSize = sizeof(query),
    .dwTypes = CLUSPORT_TYPE_BIT(CLUSTER_OBJECT_TYPE_RESOURCE),
    .pSelection = &(const CLUSPORT_SELECTION){sizeof(CLUSPORT_SELECTION), .ppszGroups = web},
    .pdwParts = (const DWORD[]){ClusportPartName, ClusportPartPrivate},
    .cParts = PARTS};

#define OPTIONS(...)                                                                               \
    (&(CLUSPORT_STATE_OPTIONS){sizeof(CLUSPORT_STATE_OPTIONS), .dwPauseMs = 1, __VA_ARGS__})

static HCHANGE open_states(const CLUSPORT_STATE_OPTIONS *options)
{
    HCHANGE port = NULL;
    assert_ok(ClusportCreateStatePort(cluster, &query, options, &port));
    return close_after_test(port);
}

/* Skips notices. The result has no strings. */
static CLUSPORT_OBJECTS take_state(HCHANGE port)
{
    CLUSPORT_OBJECTS *state;
    DWORD error;
    while ((error = ClusportGetState(port, EVENT_WAIT_MS, &state)) == ERROR_IO_PENDING)
        ;
    assert_ok(error);
    const CLUSPORT_OBJECTS head = *state;
    LocalFree(state);
    assert_string_equal(head.szStale, "");
    return head;
}

static CLUSPORT_OBJECTS handle_state(HCHANGE port)
{
    const CLUSPORT_OBJECTS head = take_state(port);
    assert_ok(ClusportFinishState(port, NULL));
    return head;
}

static void expect_notice(HCHANGE port, const char *reason)
{
    CLUSPORT_OBJECTS *state;
    assert_int_equal(ClusportGetState(port, EVENT_WAIT_MS, &state), ERROR_IO_PENDING);
    assert_string_equal(ClusportGetReason(), reason);
}

static bool is_readable(HCHANGE port, int ms)
{
    struct pollfd readable = {.events = POLLIN};
    assert_ok(ClusportGetFd(port, &readable.fd));
    return poll(&readable, 1, ms) == 1;
}

static void the_descriptor_is_readable_while_a_state_waits(void **)
{
    CLUSPORT_OBJECTS *state;
    HCHANGE port = open_states(OPTIONS(.dwRetryMs = 1));
    assert_string_equal(ClusportGetReason(), "the selection matches nothing at present");
    assert_true(is_readable(port, EVENT_WAIT_MS));
    assert_int_equal(ClusportFinishState(port, NULL), ERROR_INVALID_STATE);
    assert_int_equal(take_state(port).cObjects, 0);

    HGROUP group = make_group(L"web");
    make_resource(group, L"a", DUMMY);
    make_resource(group, L"b", DUMMY);
    assert_false(is_readable(port, 0));
    assert_int_equal(ClusportGetState(port, INFINITE, &state), ERROR_INVALID_STATE);
    assert_ok(ClusportFinishState(port, NULL));
    assert_true(is_readable(port, EVENT_WAIT_MS));
    const CLUSPORT_OBJECTS failed = take_state(port);
    assert_int_equal(failed.cObjects, 2);

    assert_ok(ClusportFinishState(port, ""));
    assert_true(is_readable(port, EVENT_WAIT_MS));
    assert_string_equal(handle_state(port).szDigest, failed.szDigest);
    assert_false(is_readable(port, 0));
    assert_int_equal(ClusportGetState(port, 0, &state), WAIT_TIMEOUT);
}

static void a_state_has_no_secrets(void **)
{
    CLUSPORT_OBJECTS *state, *all;
    HRESOURCE a = make_resource(make_group(L"web"), L"a", DUMMY);
    set_private(a, text_property(L"password", L"first"));
    set_private(a, text_property(L"fake", L"https://me:hunter2@example.com/"));
    set_private(a, text_property(L"CommandLine", L"run -p hunter2"));
    assert_ok(ClusportReadObjects(cluster, &query, &all));
    assert_string_equal(ClusportFindProperty(all->ppszParts[PRIVATE], "PASSWORD"), "first");
    assert_ok(ClusportReadState(cluster, &query, &state));
    const char *list = state->ppszParts[PRIVATE];
    assert_string_equal(ClusportFindProperty(list, "password"), "");
    assert_string_equal(ClusportFindProperty(list, "CommandLine"), "");
    assert_string_equal(ClusportFindProperty(list, "fake"), "https://***@example.com/");
    assert_null(ClusportFindProperty("3:a\0=3:b\0=c\0", "b"));
    assert_null(ClusportFindProperty("5:a\0003:b\0=c\0", "a"));
    assert_null(ClusportFindProperty(NULL, "a"));

    set_private(a, text_property(L"password", L"second")); /* the digest must not betray it */
    const CLUSPORT_OBJECTS later = handle_state(open_states(NULL));
    assert_string_equal(later.szDigest, state->szDigest);
    assert_int_equal(later.ullRevision, state->ullRevision + 1);
    assert_string_equal(later.szHistory, all->szHistory);
    LocalFree(state);
    LocalFree(all);
}

static void one_port_of_a_reader_gets_states(void **)
{
    CLUSPORT_OBJECTS *state;
    HCHANGE first = open_states(OPTIONS(.pszReader = "dns", .dwEveryMs = 1));
    const ULONGLONG turn = handle_state(first).ullTurn;
    assert_true(turn > 0);
    HCHANGE second = open_states(OPTIONS(.pszReader = "dns", .dwFlags = CLUSPORT_STATE_NOTICES));
    expect_notice(second, "standby");
    assert_int_equal(handle_state(first).ullTurn, turn);
    assert_int_equal(ClusportGetState(second, 0, &state), WAIT_TIMEOUT);
    assert_true(CloseClusterNotifyPort(first));
    assert_true(handle_state(second).ullTurn > turn);
}

static void an_offer_does_not_outlast_the_service(void **)
{
    HCHANGE port = open_states(OPTIONS(.dwFlags = CLUSPORT_STATE_NOTICES));
    handle_state(port);
    service_kill(service);
    expect_notice(port, "disconnected");
    service_again(service);
    expect_notice(port, "");

    make_resource(make_group(L"web"), L"a", DUMMY);
    assert_true(is_readable(port, EVENT_WAIT_MS));
    HCHANGE other = open_states(OPTIONS(.dwFlags = CLUSPORT_STATE_NOTICES));
    handle_state(other);
    service_kill(service);
    expect_notice(other, "disconnected");
    expect_notice(port, "disconnected");
    service_again(service);
    assert_int_equal(handle_state(port).cObjects, 1);
}

static DWORD WINAPI wait_for_state_of(void *port)
{
    CLUSPORT_OBJECTS *state;
    return ClusportGetState(port, INFINITE, &state);
}

static void a_port_outlasts_its_cluster_handle_and_ends_a_wait(void **)
{
    HCHANGE port;
    HCLUSTER own = OpenCluster(NULL);
    assert_ok(ClusportCreateStatePort(own, &query, OPTIONS(), &port));
    assert_true(CloseCluster(own));
    handle_state(port);
    make_resource(make_group(L"web"), L"a", DUMMY);
    assert_int_equal(handle_state(port).cObjects, 1);
    HANDLE thread = start_thread(wait_for_state_of, port);
    await_sleep_of_other_threads();
    assert_true(CloseClusterNotifyPort(port));
    assert_int_equal(join_thread(thread), ERROR_INVALID_HANDLE);
    assert_int_equal(ClusportFinishState(port, NULL), ERROR_INVALID_HANDLE);
}

static void wrong_arguments_are_refused(void **)
{
    CLUSPORT_OBJECTS *state;
    CLUSPORT_NOTIFICATION *n;
    HCHANGE port, events;
    CLUSPORT_QUERY wrong = query;
    wrong.pdwParts = (const DWORD[]){ClusportPartName, ClusportPartReadOnly};
    assert_int_equal(ClusportReadState(cluster, &wrong, &state), ERROR_INVALID_PARAMETER);
    assert_int_equal(ClusportCreateStatePort(cluster, &wrong, NULL, &port),
                     ERROR_INVALID_PARAMETER);
    assert_non_null(strstr(ClusportGetReason(), "does not have the part 36"));
    wrong.pdwParts = (const DWORD[]){ClusportPartName, ClusportPartRole};
    assert_int_equal(ClusportReadObjects(cluster, &wrong, &state), ERROR_INVALID_PARAMETER);
    assert_int_equal(ClusportCreateStatePort(cluster, NULL, NULL, &port), ERROR_INVALID_PARAMETER);
    assert_int_equal(ClusportCreateStatePort(cluster, &query, NULL, NULL), ERROR_INVALID_PARAMETER);
    assert_int_equal(ClusportCreateStatePort(cluster, &query, OPTIONS(.dwFlags = 2), &port),
                     ERROR_INVALID_PARAMETER);
    assert_int_equal(ClusportCreateStatePort(cluster, &query, OPTIONS(.pszReader = ""), &port),
                     ERROR_INVALID_NAME);
    assert_int_equal(ClusportCreateStatePort(NULL, &query, NULL, &port), ERROR_INVALID_HANDLE);

    port = open_states(NULL);
    assert_int_equal(ClusportGetState(port, 0, NULL), ERROR_INVALID_PARAMETER);
    assert_int_equal(ClusportGetNotification(port, 0, &n), ERROR_INVALID_HANDLE);
    assert_int_equal(ClusportAcknowledge(port), ERROR_INVALID_HANDLE);
    assert_ok(ClusportCreatePort(cluster, NULL, 0, NULL, &events));
    assert_int_equal(ClusportGetState(close_after_test(events), 0, &state), ERROR_INVALID_HANDLE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        OWN_CLUSTER_TEST(the_descriptor_is_readable_while_a_state_waits, cluster_setup),
        OWN_CLUSTER_TEST(a_state_has_no_secrets, cluster_setup),
        OWN_CLUSTER_TEST(one_port_of_a_reader_gets_states, cluster_setup),
        OWN_CLUSTER_TEST(an_offer_does_not_outlast_the_service, cluster_setup),
        OWN_CLUSTER_TEST(a_port_outlasts_its_cluster_handle_and_ends_a_wait, cluster_setup),
        OWN_CLUSTER_TEST(wrong_arguments_are_refused, cluster_setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
