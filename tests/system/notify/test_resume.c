/* SPDX-License-Identifier: MIT */
#include <signal.h>
#include <stdatomic.h>
#include <wchar.h>

#include "states.h"

/* The service is killed and started again under its readers: they miss nothing, get nothing
 * twice, and do not notice. */

#define MAX_EVENTS 20000
#define KILLS 8
#define FLAGS                                                                                      \
    (CLUSTER_CHANGE_GROUP_ADDED | CLUSTER_CHANGE_GROUP_DELETED | CLUSTER_CHANGE_GROUP_PROPERTY |   \
     CLUSTER_CHANGE_RESOURCE_ADDED | CLUSTER_CHANGE_RESOURCE_DELETED | CLUSTER_CHANGE_NODE_STATE)

struct event {
    DWORD flag;
    WCHAR name[32];
};

struct watcher {
    HCHANGE port;
    struct event *delivered;
    size_t count;
    DWORD error; /* of the last call */
};

static DWORD WINAPI watch_until_the_end(LPVOID parameter)
{
    struct watcher *me = parameter;

    while (me->count < MAX_EVENTS) {
        struct event *t = &me->delivered[me->count];
        DWORD_PTR key;
        DWORD length = 32;

        me->error = GetClusterNotify(me->port, &key, &t->flag, t->name, &length, INFINITE);
        if (me->error != ERROR_SUCCESS)
            return 1;
        me->count++;
        if (t->flag == CLUSTER_CHANGE_GROUP_ADDED && wcscmp(t->name, L"the end") == 0)
            return 0;
    }
    return 1;
}

/* Changes without a pause. While the service is down a call may fail, and may or may not have been
 * carried out: the journal knows. */
struct worker {
    _Atomic bool stop;
    _Atomic unsigned rounds;
};

static DWORD WINAPI work(LPVOID parameter)
{
    struct worker *me = parameter;

    while (!me->stop) {
        WCHAR name[32];
        swprintf(name, 32, L"group %u", me->rounds++);
        HGROUP group = CreateClusterGroup(cluster, name);
        if (!group)
            continue;
        HRESOURCE resource = CreateClusterResource(group, name, L"Dummy", 0);
        if (resource) {
            SetClusterGroupName(group, L"renamed");
            DeleteClusterResource(resource);
            CloseClusterResource(resource);
        }
        DeleteClusterGroup(group);
        CloseClusterGroup(group);
    }
    return 0;
}

/* Compares the delivered events with the journal after a revision, which another port reads. */
static void compare_with_journal(ULONGLONG since, const struct watcher *me)
{
    ULONGLONG last = since;
    size_t i = 0;

    HCHANGE port = watch_kinds(NULL, NULL, &(CLUSPORT_OPTIONS){.fSince = TRUE, .ullSince = since});
    ULONGLONG head = last_revision();
    while (last < head) {
        const CLUSPORT_NOTIFICATION *n = next_notification(port);
        assert_true(n->ullRevision == last + 1); /* dense, also over the restarts */
        last = n->ullRevision;
        if (n->dwFlag & FLAGS) {
            assert_true(i < me->count);
            if (n->dwFlag != me->delivered[i].flag ||
                wcscmp(n->pszName, me->delivered[i].name) != 0)
                fail_msg("event %zu: the journal has %#x \"%ls\", delivered was %#x \"%ls\"", i,
                         n->dwFlag, n->pszName, me->delivered[i].flag, me->delivered[i].name);
            i++;
        }
    }
    assert_int_equal(i, me->count);
    assert_true(CloseClusterNotifyPort(port));
}

static void test_killed_while_at_work(void **state)
{
    struct watcher me = {.delivered = calloc(MAX_EVENTS, sizeof(struct event))};
    struct worker worker = {0};

    ULONGLONG since = last_revision();
    me.port = watch(FLAGS, 1);
    HANDLE watching = start_thread(watch_until_the_end, &me);
    HANDLE working = start_thread(work, &worker);
    HCHANGE pace = watch(CLUSTER_CHANGE_GROUP_DELETED, 1);
    for (int i = 0; i < KILLS; i++) {
        /* In the middle of its work, a little later each time. */
        for (int round = 0; round < i + 2; round++)
            assert_ok(take_event(pace, EVENT_WAIT_MS));
        service_restart(service);
    }
    worker.stop = true;
    assert_int_equal(join_thread(working), 0);
    HGROUP end = make_group(L"the end");
    assert_int_equal(join_thread(watching), 0);
    assert_true(me.count > KILLS);
    compare_with_journal(since, &me);
    remove_group(end);
    assert_true(CloseClusterNotifyPort(pace));
    assert_true(CloseClusterNotifyPort(me.port));
    free(me.delivered);
}

/* Nothing happens meanwhile: there is no event, and handles and ports continue to work. */
static void test_handles_survive(void **state)
{
    HGROUP group = make_group(L"Group");
    HRESOURCE resource = make_resource(group, L"Resource", L"Dummy");
    HNODE node = OpenClusterNode(cluster, L"node1");
    HCHANGE port = watch(FLAGS, 1);
    DWORD value = 1;

    HKEY key = make_key(open_root_key(), L"Key");
    watch_too(port, CLUSTER_CHANGE_REGISTRY_VALUE, key, 2);
    watch_too(port, CLUSTER_CHANGE_RESOURCE_PROPERTY, resource, 3);
    watch_too(port, CLUSTER_CHANGE_NODE_PROPERTY, node, 4);
    for (int i = 0; i < 2; i++) {
        service_restart(service);
        expect_nothing(port);
        assert_int_equal(GetClusterGroupState(group, NULL, NULL), ClusterGroupOffline);
        set_common(resource, text_property(L"Description", i ? L"once" : L"twice"));
        expect_event(port, CLUSTER_CHANGE_RESOURCE_PROPERTY, 3, L"Resource");
        value += 1;
        set_dword(key, L"Value", value);
        expect_event(port, CLUSTER_CHANGE_REGISTRY_VALUE, 2, L"Key");
        assert_ok(control_set(node, CLUSCTL_NODE_SET_COMMON_PROPERTIES,
                              text_property(L"Description", i ? L"here" : L"there")));
        expect_event(port, CLUSTER_CHANGE_NODE_PROPERTY, 4, L"node1");
        expect_nothing(port);
    }
    remove_resource(resource);
}

/* Stopped in order, the node says that it leaves, and that it is back. */
static void test_stopped_in_order(void **state)
{
    HCHANGE port = watch_v2(CLUSTER_OBJECT_TYPE_NODE, CLUSTER_CHANGE_NODE_STATE_V2);

    service_halt(service);
    service_again(service);
    expect_state_at(port, CLUSTER_OBJECT_TYPE_NODE, L"node1", ClusterNodeDown, __FILE__, __LINE__);
    expect_state_at(port, CLUSTER_OBJECT_TYPE_NODE, L"node1", ClusterNodeUp, __FILE__, __LINE__);
    expect_no_v2(port);
}

/* An application runs on without the service; one that died meanwhile is found and restarted. */
static void test_applications(void **state)
{
    HGROUP group = make_group(L"g");

    HRESOURCE app = make_application(group, L"app");
    online_and_wait(app);
    pid_t pid = wait_pid(0);
    HCHANGE states = watch_states();

    service_restart(service);
    HGROUP fence = make_group(L"fence");
    remove_group(fence);
    assert_int_equal(kill(pid, 0), 0);
    assert_int_equal(GetClusterResourceState(app, NULL, NULL, NULL, NULL), ClusterResourceOnline);
    expect_no_v2(states);

    service_kill(service);
    assert_int_equal(kill(pid, SIGKILL), 0);
    service_again(service);
    expect_restart(states, L"app");
    assert_int_equal(kill(wait_pid(pid), 0), 0);
    expect_no_v2(states);
    remove_resource(app);
}

/* A start under way when the service is killed is found out about, too. */
static void test_killed_while_starting(void **state)
{
    HGROUP group = make_group(L"g");
    HRESOURCE r = make_resource(group, L"r", L"Dummy");
    HCHANGE states = watch_states();

    for (int i = 0; i < 5; i++) {
        assert_int_equal(OnlineClusterResource(r), ERROR_IO_PENDING);
        service_restart(service);
        expect_start(states, L"r");
        assert_int_equal(OfflineClusterResource(r), ERROR_IO_PENDING);
        service_restart(service);
        expect_stop(states, L"r");
    }
    expect_no_v2(states);
    remove_resource(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        OWN_CLUSTER_TEST(test_killed_while_at_work, cluster_setup),
        OWN_CLUSTER_TEST(test_handles_survive, cluster_setup),
        OWN_CLUSTER_TEST(test_stopped_in_order, cluster_setup),
        OWN_CLUSTER_TEST(test_applications, cluster_setup),
        OWN_CLUSTER_TEST(test_killed_while_starting, cluster_setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
