/* SPDX-License-Identifier: MIT */
#include "support/events.h"
#include "support/threads.h"

#define GROUPS                                                                                     \
    (CLUSTER_CHANGE_GROUP_ADDED | CLUSTER_CHANGE_GROUP_DELETED | CLUSTER_CHANGE_GROUP_STATE)

/* ---- version 1 ---- */

static void groups_come_and_go(void **state)
{
    make_group(L"before");
    HCHANGE port = watch(GROUPS, 77);
    expect_nothing(port);
    make_group(L"Gruppe \x00e4\x20ac \U0001f427");
    expect_event(port, CLUSTER_CHANGE_GROUP_ADDED, 77, L"Gruppe \x00e4\x20ac \U0001f427");
    remove_group_by_name(L"gruppe \x00c4\x20ac \U0001f427");
    expect_event(port, CLUSTER_CHANGE_GROUP_DELETED, 77, L"Gruppe \x00e4\x20ac \U0001f427");
    expect_nothing(port);
    remove_group_by_name(L"before");
    expect_event(port, CLUSTER_CHANGE_GROUP_DELETED, 77, L"before");
}

static void a_buffer_too_small_keeps_the_event(void **state)
{
    HCHANGE port = watch(GROUPS, 3);
    WCHAR buffer[64];
    DWORD cch = 4, filter = 0;
    DWORD_PTR key = 0;
    make_group(L"name of sorts");
    for (int i = 0; i < 3; i++) {
        cch = 13; /* without capacity for the NUL */
        assert_int_equal(GetClusterNotify(port, &key, &filter, buffer, &cch, 0), ERROR_MORE_DATA);
        assert_int_equal(cch, 13);
        assert_int_equal(filter, CLUSTER_CHANGE_GROUP_ADDED);
        assert_int_equal(key, 3);
    }
    cch++;
    assert_ok(GetClusterNotify(port, &key, &filter, buffer, &cch, 0));
    assert_wide_equal(buffer, L"name of sorts");

    remove_group_by_name(L"name of sorts");
    cch = 0;
    assert_ok(GetClusterNotify(port, &key, &filter, NULL, &cch, EVENT_WAIT_MS));
    assert_int_equal(cch, 13);
    make_group(L"x");
    assert_int_equal(GetClusterNotify(port, NULL, &filter, buffer, &cch, 0),
                     ERROR_INVALID_PARAMETER);
    assert_int_equal(GetClusterNotify(port, &key, NULL, buffer, &cch, 0), ERROR_INVALID_PARAMETER);
    assert_int_equal(GetClusterNotify(port, &key, &filter, buffer, NULL, 0),
                     ERROR_INVALID_PARAMETER);
    assert_ok(GetClusterNotify(port, &key, &filter, NULL, NULL, 0));
    assert_int_equal(filter, CLUSTER_CHANGE_GROUP_ADDED);
    expect_nothing(port);
    remove_group_by_name(L"x");
}

/* ---- threads ---- */

struct waiter {
    HCHANGE port;
    DWORD result;
    _Atomic unsigned events;
};

static void *wait_to_the_end(void *argument)
{
    struct waiter *w = argument;
    for (;;) {
        DWORD_PTR key;
        DWORD filter;
        w->result = GetClusterNotify(w->port, &key, &filter, NULL, NULL, INFINITE);
        if (w->result != ERROR_SUCCESS)
            return NULL;
        w->events++;
    }
}

/* The service's list counts events too, if the port is on its machine. */
static void await_listed_deliveries(HCHANGE port, ULONGLONG events)
{
    bool done = service_is_remote();
    REPEAT_WHILE (!done) {
        CLUSPORT_PORT *ports;
        DWORD count;
        assert_ok(ClusportListPorts(cluster, &ports, &count));
        for (DWORD i = 0; i < count; i++)
            done |= ports[i].ullId == (uintptr_t)port && ports[i].ullDelivered == events;
        ClusportFreePorts(ports);
    }
}

static void each_event_goes_to_one_thread(void **state)
{
    enum { EVENTS = 60 };
    HCHANGE port = watch(CLUSTER_CHANGE_REGISTRY_VALUE, 0);
    HCHANGE observer = watch(CLUSTER_CHANGE_REGISTRY_VALUE, 0);
    struct waiter waiters[3];
    pthread_t threads[ARRAY_SIZE(waiters)];
    for (size_t i = 0; i < ARRAY_SIZE(waiters); i++) {
        waiters[i] = (struct waiter){.port = port};
        threads[i] = start_pthread(wait_to_the_end, &waiters[i]);
    }
    HKEY root = open_root_key();
    for (DWORD i = 1; i <= EVENTS; i++)
        set_dword(root, L"counter", i);
    for (unsigned i = 0; i < EVENTS; i++)
        expect_event(observer, CLUSTER_CHANGE_REGISTRY_VALUE, 0, L"");
    WAIT_WHILE(waiters[0].events + waiters[1].events + waiters[2].events < EVENTS);
    await_listed_deliveries(port, EVENTS);
    assert_true(CloseClusterNotifyPort(port));
    unsigned events = 0;
    for (size_t i = 0; i < ARRAY_SIZE(waiters); i++) {
        join_pthread(threads[i]);
        events += waiters[i].events;
    }
    assert_int_equal(events, EVENTS);
    expect_nothing(observer);
}

/* ---- version 2 ---- */

/* Buffers and sizes are in the program's own WCHARs. */
static void version_2_tells_more(void **state)
{
    HCHANGE port = watch_v2(CLUSTER_OBJECT_TYPE_GROUP, CLUSTER_CHANGE_GROUP_RESOURCE_ADDED_V2 |
                                                           CLUSTER_CHANGE_GROUP_RESOURCE_LOST_V2);
    HGROUP group;
    HRESOURCE resource = make_with_group(L"two", DUMMY, &group);
    LPCWSTR id = id_of_group(group);
    assert_int_equal(lstrlenW(id), 36);
    has_text(
        expect_v2(port, GROUP, GROUP_RESOURCE_ADDED, id_of_resource(resource), L"1", L"two", NULL),
        id);

    remove_with_group(resource, group);
    DWORD small = 3, size = 0, name = 0;
    BYTE byte[4];
    DWORD_PTR key;
    assert_int_equal(GetClusterNotifyV2(port, &key, NULL, byte, &small, NULL, NULL, NULL, NULL,
                                        NULL, &name, NULL, NULL, EVENT_WAIT_MS),
                     ERROR_MORE_DATA);
    assert_int_equal(small, size_of_string(id));
    assert_int_equal(name, 4);
    assert_ok(GetClusterNotifyV2(port, &key, NULL, NULL, &size, NULL, NULL, NULL, NULL, NULL, NULL,
                                 NULL, NULL, 0));
    assert_int_equal(size, size_of_string(id));
    expect_no_v2(port);
}

/* ---- the service goes and comes ---- */

static void a_port_outlives_its_service(void **state)
{
    HCHANGE asks = watch(GROUPS | CLUSTER_CHANGE_CLUSTER_RECONNECT, 1);
    HCHANGE asks_not = watch(GROUPS, 2);
    HCHANGE blocked = watch(CLUSTER_CHANGE_GROUP_ADDED, 3);
    make_group(L"old");
    expect_event(blocked, CLUSTER_CHANGE_GROUP_ADDED, 3, L"old");
    struct waiter w = {.port = blocked};
    pthread_t thread = start_pthread(wait_to_the_end, &w);
    for (int round = 0; round < 3; round++) {
        service_restart(service);
        make_group(L"new"); /* the call finds the new service */
        if (round == 0) {
            expect_event(asks, CLUSTER_CHANGE_GROUP_ADDED, 1, L"old");
            expect_event(asks_not, CLUSTER_CHANGE_GROUP_ADDED, 2, L"old");
        }
        expect_event(asks, CLUSTER_CHANGE_CLUSTER_RECONNECT, 1, L"testcluster");
        expect_event(asks, CLUSTER_CHANGE_GROUP_ADDED, 1, L"new");
        expect_event(asks_not, CLUSTER_CHANGE_GROUP_ADDED, 2, L"new");
        remove_group_by_name(L"new");
        expect_event(asks, CLUSTER_CHANGE_GROUP_DELETED, 1, L"new");
        expect_event(asks_not, CLUSTER_CHANGE_GROUP_DELETED, 2, L"new");
        expect_nothing(asks);
        expect_nothing(asks_not);
    }
    remove_group_by_name(L"old");
    assert_true(CloseClusterNotifyPort(asks));
    assert_true(CloseClusterNotifyPort(asks_not));
    WAIT_WHILE(w.events < 3);
    await_listed_deliveries(blocked, 4);
    assert_true(CloseClusterNotifyPort(blocked));
    join_pthread(thread);
    assert_int_equal(w.result, ERROR_INVALID_HANDLE);
    assert_int_equal(w.events, 3);
}

static void a_reader_that_was_lapped_reads_the_journal(void **state)
{
    enum { VALUES = 160, SIZE = 60000 }; /* old and new: more than the ring holds */
    HCHANGE port = watch(CLUSTER_CHANGE_REGISTRY_VALUE | CLUSTER_CHANGE_CLUSTER_RECONNECT, 0);
    HCHANGE own = NULL;
    assert_ok(ClusportCreatePort(cluster, NULL, 0, NULL, &own));
    HKEY root = open_root_key();
    BYTE *data = calloc(1, SIZE);
    for (unsigned i = 0; i < VALUES; i++) {
        memcpy(data, &i, sizeof(i));
        assert_ok(ClusterRegSetValue(root, L"big", REG_BINARY, data, SIZE));
    }
    for (unsigned i = 0; i < VALUES; i++) {
        expect_event(port, CLUSTER_CHANGE_REGISTRY_VALUE, 0, L"");
        unsigned got;
        const CLUSPORT_NOTIFICATION *n = expect_kind(own, "registry.value", NULL);
        assert_int_equal(n->NewValue.cbData, SIZE);
        memcpy(&got, n->NewValue.pData, sizeof(got));
        assert_int_equal(got, i);
    }
    expect_nothing(port);
    assert_ok(ClusterRegDeleteValue(root, L"big"));
    expect_event(port, CLUSTER_CHANGE_REGISTRY_VALUE, 0, L"");
    free(data);
    ClusterRegCloseKey(root);
    assert_true(CloseClusterNotifyPort(port));
    assert_true(CloseClusterNotifyPort(own));
}

/* ---- clusport.h ---- */

static void service_info_has_wide_names(void **state)
{
    CLUSPORT_SERVICE_INFO info = {.cbSize = sizeof(info)};
    assert_ok(ClusportGetServiceInfo(cluster, &info));
    assert_wide_equal(info.szClusterName, L"testcluster");
    assert_wide_equal(info.szNodeName, L"node1");
}

/* 32-bit programs and JNA widen -1 without its sign. */
static void minus_one_of_32_bits(void **state)
{
    const HCHANGE narrow = (HCHANGE)0xffffffffUL;
    HCHANGE port = CreateClusterNotifyPort(narrow, cluster, GROUPS, 1);
    assert_non_null(port);
    CloseClusterNotifyPort(port);
    port = CreateClusterNotifyPortV2(narrow, (HCLUSTER)narrow, NULL, 0, 0);
    assert_non_null(port);
    assert_fails(CreateClusterNotifyPortV2(port, (HCLUSTER)narrow, NULL, 0, 0),
                 ERROR_INVALID_PARAMETER);
    CloseClusterNotifyPort(port);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(groups_come_and_go),
        CLUSTER_TEST(a_buffer_too_small_keeps_the_event),
        CLUSTER_TEST(each_event_goes_to_one_thread),
        CLUSTER_TEST(version_2_tells_more),
        CLUSTER_TEST(a_port_outlives_its_service),
        CLUSTER_TEST(a_reader_that_was_lapped_reads_the_journal),
        CLUSTER_TEST(service_info_has_wide_names),
        CLUSTER_TEST(minus_one_of_32_bits),
    };
    return cmocka_run_group_tests(tests, cluster_setup_with_network, cluster_teardown);
}
