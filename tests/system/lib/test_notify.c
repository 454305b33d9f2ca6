/* SPDX-License-Identifier: MIT */
#include "support.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clusport.h"

#define NO_PORT ((HCHANGE)INVALID_HANDLE_VALUE)
#define GROUPS                                                                                     \
    (CLUSTER_CHANGE_GROUP_ADDED | CLUSTER_CHANGE_GROUP_DELETED | CLUSTER_CHANGE_GROUP_STATE)
#define COUNT(a) (sizeof(a) / sizeof((a)[0]))

/* Something is wrong if an event takes longer. */
#define LONG_MS 20000

static HCHANGE make_port(DWORD filter, DWORD_PTR key)
{
    HCHANGE port = CreateClusterNotifyPort(NO_PORT, cluster, filter, key);
    assert_non_null(port);
    return port;
}

static void expect(HCHANGE port, DWORD_PTR key, DWORD flag, LPCWSTR name)
{
    WCHAR buffer[256];
    DWORD cch = COUNT(buffer), filter = 0;
    DWORD_PTR got = 0;
    assert_int_equal(GetClusterNotify(port, &got, &filter, buffer, &cch, LONG_MS), ERROR_SUCCESS);
    assert_int_equal(filter, flag);
    assert_wide_equal(buffer, name);
    assert_int_equal(cch, lstrlenW(name));
    assert_int_equal(got, key);
}

static void expect_nothing(HCHANGE port)
{
    WCHAR buffer[256] = L"untouched";
    DWORD cch = COUNT(buffer), filter = 12345;
    DWORD_PTR key = 54321;
    assert_int_equal(GetClusterNotify(port, &key, &filter, buffer, &cch, 0), WAIT_TIMEOUT);
    assert_int_equal(cch, COUNT(buffer));
    assert_int_equal(filter, 12345);
    assert_int_equal(key, 54321);
    assert_wide_equal(buffer, L"untouched");
}

static void make_group(LPCWSTR name)
{
    HGROUP group = CreateClusterGroup(cluster, name);
    assert_non_null(group);
    assert_true(CloseClusterGroup(group));
}

static void drop_group(LPCWSTR name)
{
    HGROUP group = OpenClusterGroup(cluster, name);
    assert_non_null(group);
    assert_int_equal(DeleteClusterGroup(group), ERROR_SUCCESS);
    assert_true(CloseClusterGroup(group));
}

/* ---- version 1 ---- */

static void groups_come_and_go(void **state)
{
    (void)state;
    make_group(L"before");
    HCHANGE port = make_port(GROUPS, 77);
    expect_nothing(port);
    make_group(L"Gruppe \x00e4\x20ac \U0001f427");
    expect(port, 77, CLUSTER_CHANGE_GROUP_ADDED, L"Gruppe \x00e4\x20ac \U0001f427");
    drop_group(L"gruppe \x00c4\x20ac \U0001f427");
    expect(port, 77, CLUSTER_CHANGE_GROUP_DELETED, L"Gruppe \x00e4\x20ac \U0001f427");
    expect_nothing(port);
    drop_group(L"before");
    expect(port, 77, CLUSTER_CHANGE_GROUP_DELETED, L"before");
    assert_true(CloseClusterNotifyPort(port));
}

static void a_buffer_too_small_keeps_the_event(void **state)
{
    (void)state;
    HCHANGE port = make_port(GROUPS, 3);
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
    assert_int_equal(GetClusterNotify(port, &key, &filter, buffer, &cch, 0), ERROR_SUCCESS);
    assert_wide_equal(buffer, L"name of sorts");

    drop_group(L"name of sorts");
    cch = 0;
    assert_int_equal(GetClusterNotify(port, &key, &filter, NULL, &cch, LONG_MS), ERROR_SUCCESS);
    assert_int_equal(cch, 13);
    make_group(L"x");
    assert_int_equal(GetClusterNotify(port, NULL, &filter, buffer, &cch, 0),
                     ERROR_INVALID_PARAMETER);
    assert_int_equal(GetClusterNotify(port, &key, NULL, buffer, &cch, 0), ERROR_INVALID_PARAMETER);
    assert_int_equal(GetClusterNotify(port, &key, &filter, buffer, NULL, 0),
                     ERROR_INVALID_PARAMETER);
    assert_int_equal(GetClusterNotify(port, &key, &filter, NULL, NULL, 0), ERROR_SUCCESS);
    assert_int_equal(filter, CLUSTER_CHANGE_GROUP_ADDED);
    expect_nothing(port);
    drop_group(L"x");
    assert_true(CloseClusterNotifyPort(port));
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

static void each_event_goes_to_one_thread(void **state)
{
    (void)state;
    enum { EVENTS = 60 };
    HCHANGE port = make_port(CLUSTER_CHANGE_REGISTRY_VALUE, 0);
    HCHANGE observer = make_port(CLUSTER_CHANGE_REGISTRY_VALUE, 0);
    struct waiter waiters[3];
    pthread_t threads[COUNT(waiters)];
    for (size_t i = 0; i < COUNT(waiters); i++) {
        waiters[i] = (struct waiter){.port = port};
        assert_int_equal(pthread_create(&threads[i], NULL, wait_to_the_end, &waiters[i]), 0);
    }
    HKEY root = GetClusterKey(cluster, KEY_ALL_ACCESS);
    assert_non_null(root);
    for (DWORD i = 1; i <= EVENTS; i++)
        assert_int_equal(
            ClusterRegSetValue(root, L"counter", REG_DWORD, (const BYTE *)&i, sizeof(i)),
            ERROR_SUCCESS);
    for (unsigned i = 0; i < EVENTS; i++)
        expect(observer, 0, CLUSTER_CHANGE_REGISTRY_VALUE, L"");
    while (waiters[0].events + waiters[1].events + waiters[2].events < EVENTS)
        sched_yield();
    /* The service's list counts them too, if the port is on its machine. */
    for (bool done = service_is_remote(); !done;) {
        CLUSPORT_PORT *ports;
        DWORD count;
        assert_int_equal(ClusportListPorts(cluster, &ports, &count), ERROR_SUCCESS);
        for (DWORD i = 0; i < count; i++)
            done |= ports[i].ullId == (ULONGLONG)(uintptr_t)port && ports[i].ullDelivered == EVENTS;
        ClusportFreePorts(ports);
    }
    assert_true(CloseClusterNotifyPort(port));
    unsigned events = 0;
    for (size_t i = 0; i < COUNT(waiters); i++) {
        pthread_join(threads[i], NULL);
        events += waiters[i].events;
    }
    assert_int_equal(events, EVENTS);
    expect_nothing(observer);
    assert_true(CloseClusterNotifyPort(observer));
    ClusterRegCloseKey(root);
}

/* ---- version 2 ---- */

struct v2_event {
    DWORD_PTR key;
    NOTIFY_FILTER_AND_TYPE filter;
    BYTE buffer[512];
    DWORD size;
    WCHAR id[64], parent[64], name[64], type[64];
};

static DWORD get_v2(HCHANGE port, struct v2_event *e)
{
    DWORD id = COUNT(e->id), parent = COUNT(e->parent), name = COUNT(e->name),
          type = COUNT(e->type);
    e->size = sizeof(e->buffer);
    return GetClusterNotifyV2(port, &e->key, &e->filter, e->buffer, &e->size, e->id, &id, e->parent,
                              &parent, e->name, &name, e->type, &type, LONG_MS);
}

static void version_2_tells_more(void **state)
{
    (void)state;
    NOTIFY_FILTER_AND_TYPE filters[] = {
        {CLUSTER_OBJECT_TYPE_CLUSTER, CLUSTER_CHANGE_CLUSTER_GROUP_ADDED_V2},
        {CLUSTER_OBJECT_TYPE_GROUP,
         CLUSTER_CHANGE_GROUP_RESOURCE_ADDED_V2 | CLUSTER_CHANGE_GROUP_DELETED_V2},
        {CLUSTER_OBJECT_TYPE_RESOURCE, CLUSTER_CHANGE_RESOURCE_DELETED_V2}};
    HCHANGE port = CreateClusterNotifyPortV2(NO_PORT, cluster, filters, COUNT(filters), 42);
    assert_non_null(port);
    HGROUP group;
    HRESOURCE resource = make_resource(L"two", DUMMY, &group);
    struct v2_event e, added;
    assert_int_equal(get_v2(port, &added), ERROR_SUCCESS);
    assert_int_equal(added.key, 42);
    assert_int_equal(added.filter.dwObjectType, CLUSTER_OBJECT_TYPE_CLUSTER);
    assert_int_equal(added.filter.FilterFlags, CLUSTER_CHANGE_CLUSTER_GROUP_ADDED_V2);
    assert_wide_equal(added.name, L"two");
    assert_int_equal(lstrlenW(added.id), 36);
    assert_int_equal(added.size, sizeof(DWORD)); /* the group's type */

    assert_int_equal(get_v2(port, &e), ERROR_SUCCESS);
    assert_int_equal(e.filter.dwObjectType, CLUSTER_OBJECT_TYPE_GROUP);
    assert_int_equal(e.filter.FilterFlags, CLUSTER_CHANGE_GROUP_RESOURCE_ADDED_V2);
    assert_wide_equal(e.name, L"two");
    assert_int_equal(e.size, 37 * sizeof(WCHAR)); /* the group's id, in this library's WCHARs */
    assert_wide_equal((const WCHAR *)(const void *)e.buffer, added.id);

    delete_resource(resource, group);
    DWORD small = 3, size = 0, name = 0;
    BYTE byte[4];
    DWORD_PTR key;
    assert_int_equal(GetClusterNotifyV2(port, &key, NULL, byte, &small, NULL, NULL, NULL, NULL,
                                        NULL, &name, NULL, NULL, LONG_MS),
                     ERROR_MORE_DATA);
    assert_int_equal(small, 37 * sizeof(WCHAR));
    assert_int_equal(name, 4);
    assert_int_equal(GetClusterNotifyV2(port, &key, NULL, NULL, &size, NULL, NULL, NULL, NULL, NULL,
                                        NULL, NULL, NULL, 0),
                     ERROR_SUCCESS);
    assert_int_equal(size, 37 * sizeof(WCHAR));
    assert_int_equal(get_v2(port, &e), ERROR_SUCCESS);
    assert_int_equal(e.filter.FilterFlags, CLUSTER_CHANGE_GROUP_DELETED_V2);
    assert_wide_equal(e.id, added.id);
    assert_int_equal(GetClusterNotifyV2(port, &key, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL,
                                        NULL, NULL, NULL, 0),
                     WAIT_TIMEOUT);
    assert_true(CloseClusterNotifyPort(port));
}

/* ---- the service goes and comes ---- */

static void a_port_outlives_its_service(void **state)
{
    (void)state;
    HCHANGE asks = make_port(GROUPS | CLUSTER_CHANGE_CLUSTER_RECONNECT, 1);
    HCHANGE asks_not = make_port(GROUPS, 2);
    HCHANGE blocked = make_port(CLUSTER_CHANGE_GROUP_ADDED, 3);
    make_group(L"old");
    expect(blocked, 3, CLUSTER_CHANGE_GROUP_ADDED, L"old");
    struct waiter w = {.port = blocked};
    pthread_t thread;
    assert_int_equal(pthread_create(&thread, NULL, wait_to_the_end, &w), 0);
    for (int round = 0; round < 3; round++) {
        service_restart(service);
        make_group(L"new"); /* the call finds the new service */
        if (round == 0) {
            expect(asks, 1, CLUSTER_CHANGE_GROUP_ADDED, L"old");
            expect(asks_not, 2, CLUSTER_CHANGE_GROUP_ADDED, L"old");
        }
        expect(asks, 1, CLUSTER_CHANGE_CLUSTER_RECONNECT, L"testcluster");
        expect(asks, 1, CLUSTER_CHANGE_GROUP_ADDED, L"new");
        expect(asks_not, 2, CLUSTER_CHANGE_GROUP_ADDED, L"new");
        drop_group(L"new");
        expect(asks, 1, CLUSTER_CHANGE_GROUP_DELETED, L"new");
        expect(asks_not, 2, CLUSTER_CHANGE_GROUP_DELETED, L"new");
        expect_nothing(asks);
        expect_nothing(asks_not);
    }
    drop_group(L"old");
    assert_true(CloseClusterNotifyPort(asks));
    assert_true(CloseClusterNotifyPort(asks_not));
    while (w.events < 3)
        sched_yield();
    for (bool done = service_is_remote(); !done;) {
        CLUSPORT_PORT *ports;
        DWORD count;
        assert_int_equal(ClusportListPorts(cluster, &ports, &count), ERROR_SUCCESS);
        for (DWORD i = 0; i < count; i++)
            done |= ports[i].ullId == (ULONGLONG)(uintptr_t)blocked && ports[i].ullDelivered == 4;
        ClusportFreePorts(ports);
    }
    assert_true(CloseClusterNotifyPort(blocked));
    pthread_join(thread, NULL);
    assert_int_equal(w.result, ERROR_INVALID_HANDLE);
    assert_int_equal(w.events, 3);
}

static void a_reader_that_was_lapped_reads_the_journal(void **state)
{
    (void)state;
    enum { VALUES = 160, SIZE = 60000 }; /* old and new: more than the ring holds */
    HCHANGE port = make_port(CLUSTER_CHANGE_REGISTRY_VALUE | CLUSTER_CHANGE_CLUSTER_RECONNECT, 0);
    HCHANGE own = NULL;
    assert_int_equal(ClusportCreatePort(cluster, NULL, 0, NULL, &own), ERROR_SUCCESS);
    HKEY root = GetClusterKey(cluster, KEY_ALL_ACCESS);
    BYTE *data = calloc(1, SIZE);
    for (unsigned i = 0; i < VALUES; i++) {
        memcpy(data, &i, sizeof(i));
        assert_int_equal(ClusterRegSetValue(root, L"big", REG_BINARY, data, SIZE), ERROR_SUCCESS);
    }
    for (unsigned i = 0; i < VALUES; i++) {
        expect(port, 0, CLUSTER_CHANGE_REGISTRY_VALUE, L"");
        CLUSPORT_NOTIFICATION *n = NULL;
        unsigned got;
        assert_int_equal(ClusportGetNotification(own, LONG_MS, &n), ERROR_SUCCESS);
        assert_string_equal(n->pszKind, "registry.value");
        assert_int_equal(n->NewValue.cbData, SIZE);
        memcpy(&got, n->NewValue.pData, sizeof(got));
        assert_int_equal(got, i);
        ClusportFreeNotification(n);
    }
    expect_nothing(port);
    assert_int_equal(ClusterRegDeleteValue(root, L"big"), ERROR_SUCCESS);
    expect(port, 0, CLUSTER_CHANGE_REGISTRY_VALUE, L"");
    free(data);
    ClusterRegCloseKey(root);
    assert_true(CloseClusterNotifyPort(port));
    assert_true(CloseClusterNotifyPort(own));
}

/* ---- clusport.h ---- */

static void the_list_shows_ports(void **state)
{
    (void)state;
    skip_if_remote("the service lists only the ports of its own machine");
    HCHANGE port = make_port(GROUPS, 0);
    make_group(L"listed");
    drop_group(L"listed");
    expect(port, 0, CLUSTER_CHANGE_GROUP_ADDED, L"listed");
    CLUSPORT_PORT *ports = NULL;
    DWORD count = 0, found = 0;
    assert_int_equal(ClusportListPorts(cluster, &ports, &count), ERROR_SUCCESS);
    for (DWORD i = 0; i < count; i++) {
        if (ports[i].ullId != (ULONGLONG)(uintptr_t)port)
            continue;
        found++;
        assert_int_equal(ports[i].dwPid, getpid());
        assert_int_equal(ports[i].dwVersion, 1);
        assert_int_equal(ports[i].dwRegistrations, 1);
        assert_int_equal(ports[i].ullDelivered, 1);
        assert_int_equal(ports[i].ullLost, 0);
        assert_true(ports[i].ullLag > 0);
        assert_string_equal(ports[i].pszKinds, "group.added,group.deleted,group.state");
    }
    assert_int_equal(found, 1);
    ClusportFreePorts(ports);
    assert_true(CloseClusterNotifyPort(port));

    CLUSPORT_SERVICE_INFO info = {.cbSize = sizeof(info)};
    assert_int_equal(ClusportGetServiceInfo(cluster, &info), ERROR_SUCCESS);
    assert_int_equal(info.dwPid, service_pid(service));
    assert_wide_equal(info.szClusterName, L"testcluster");
    assert_wide_equal(info.szNodeName, L"node1");
    assert_int_equal(info.ullFirstRevision, 1);
    ULONGLONG revision = 0;
    assert_int_equal(ClusportGetRevision(cluster, &revision), ERROR_SUCCESS);
    assert_int_equal(info.ullLastRevision, revision);
    info.cbSize = 4;
    assert_int_equal(ClusportGetServiceInfo(cluster, &info), ERROR_INVALID_PARAMETER);
}

/* 32-bit programs and JNA widen -1 without its sign. */
static void minus_one_of_32_bits(void **state)
{
    (void)state;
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
        cmocka_unit_test(groups_come_and_go),
        cmocka_unit_test(a_buffer_too_small_keeps_the_event),
        cmocka_unit_test(each_event_goes_to_one_thread),
        cmocka_unit_test(version_2_tells_more),
        cmocka_unit_test(a_port_outlives_its_service),
        cmocka_unit_test(a_reader_that_was_lapped_reads_the_journal),
        cmocka_unit_test(the_list_shows_ports),
        cmocka_unit_test(minus_one_of_32_bits),
    };
    return cmocka_run_group_tests(tests, start_service, stop_service);
}
