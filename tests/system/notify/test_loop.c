/* SPDX-License-Identifier: MIT */
#include "support/events.h"

#include <semaphore.h>
#include <wchar.h>

/* The documented loop: one thread waits in GetClusterNotify, while another works with the cluster;
 * closing the cluster ends the first. */

#define MAX_EVENTS 64
#define KEY ((DWORD_PTR)0xfeedfacecafebeefu)

struct event {
    DWORD flag;
    DWORD_PTR key;
    WCHAR name[NAME_ROOM];
};

struct watcher {
    HCHANGE port;
    struct event delivered[MAX_EVENTS];
    size_t count;
    bool dummy_was_there; /* RESOURCE_ADDED led to a resource of type Dummy */
    sem_t one_delivered;
};

static bool is_dummy(LPCWSTR name)
{
    WCHAR type[NAME_ROOM];
    DWORD size = 0;
    HRESOURCE resource = OpenClusterResource(cluster, name);

    if (!resource)
        return false;
    DWORD error =
        control(resource, CLUSCTL_RESOURCE_GET_RESOURCE_TYPE, NULL, 0, type, sizeof type, &size);
    CloseClusterResource(resource);
    return error == ERROR_SUCCESS && size == sizeof L"Dummy" && lstrcmpi(type, L"DUMMY") == 0;
}

static DWORD WINAPI wait_for_events(LPVOID parameter)
{
    struct watcher *me = parameter;
    DWORD error = ERROR_SUCCESS, flag = 0;

    while (flag != CLUSTER_CHANGE_HANDLE_CLOSE && me->count < MAX_EVENTS) {
        struct event *t = &me->delivered[me->count];
        DWORD length = NAME_ROOM;

        error = GetClusterNotify(me->port, &t->key, &flag, t->name, &length, EVENT_WAIT_MS);
        if (error != ERROR_SUCCESS)
            return error;
        t->flag = flag;
        me->count++;
        if (flag == CLUSTER_CHANGE_RESOURCE_ADDED)
            me->dummy_was_there = is_dummy(t->name);
        sem_post(&me->one_delivered);
    }
    return 4711;
}

static HANDLE start_watcher(struct watcher *me, DWORD filter)
{
    *me = (struct watcher){0};
    sem_init(&me->one_delivered, 0, 0);
    me->port = watch(filter, KEY);
    HANDLE thread = start_thread(wait_for_events, me);
    return thread;
}

/* The watcher has received that many events. */
static void await(struct watcher *me, size_t count)
{
    while (count-- > 0)
        sem_wait(&me->one_delivered);
}

struct step {
    DWORD flag;
    LPCWSTR name;
};

static void assert_told(const struct watcher *me, const struct step *steps, size_t count)
{
    for (size_t i = 0; i < count && i < me->count; i++) {
        const struct event *t = &me->delivered[i];
        if (t->flag != steps[i].flag || wcscmp(t->name, steps[i].name) != 0)
            fail_msg("event %zu: wanted %#x \"%ls\", got %#x \"%ls\"", i, steps[i].flag,
                     steps[i].name, t->flag, t->name);
        assert_true(t->key == KEY);
    }
    assert_int_equal(me->count, count);
}

static void end_watcher(struct watcher *me, HANDLE thread)
{
    assert_int_equal(join_thread(thread), 4711);
    /* The cluster's handle is closed already; the port is not. */
    expect_nothing(me->port);
    assert_true(CloseClusterNotifyPort(me->port));
    sem_destroy(&me->one_delivered);
}

/* The filter of the documented program. */
#define SAMPLE_FILTER                                                                              \
    (CLUSTER_CHANGE_GROUP_ADDED | CLUSTER_CHANGE_GROUP_DELETED | CLUSTER_CHANGE_GROUP_STATE |      \
     CLUSTER_CHANGE_RESOURCE_ADDED | CLUSTER_CHANGE_RESOURCE_DELETED |                             \
     CLUSTER_CHANGE_RESOURCE_STATE | CLUSTER_CHANGE_HANDLE_CLOSE)

static void work(struct watcher *me)
{
    HGROUP group = make_group(L"Group");
    HRESOURCE resource = make_resource(group, L"Resource", L"Dummy");
    await(me, 2); /* the program looks at the resource before its start continues */

    assert_int_equal(OnlineClusterGroup(group, NULL), ERROR_IO_PENDING);
    await(me, 4);
    assert_int_equal(GetClusterGroupState(group, NULL, NULL), ClusterGroupOnline);
    assert_int_equal(OfflineClusterGroup(group), ERROR_IO_PENDING);
    await(me, 4);
    assert_int_equal(GetClusterGroupState(group, NULL, NULL), ClusterGroupOffline);
    assert_ok(DeleteClusterResource(resource));
    assert_true(CloseClusterResource(resource));
    remove_group(group);
    /* Not waited for: what happened before the close is delivered before it. */
    assert_true(CloseCluster(cluster));
    cluster = NULL;
}

static void test_the_documented_loop(void **state)
{
    static const struct step steps[] = {
        {CLUSTER_CHANGE_GROUP_ADDED, L"Group"},
        {CLUSTER_CHANGE_RESOURCE_ADDED, L"Resource"},
        {CLUSTER_CHANGE_RESOURCE_STATE, L"Resource"}, /* OnlinePending */
        {CLUSTER_CHANGE_GROUP_STATE, L"Group"},       /* Pending */
        {CLUSTER_CHANGE_RESOURCE_STATE, L"Resource"}, /* Online */
        {CLUSTER_CHANGE_GROUP_STATE, L"Group"},       /* Online */
        {CLUSTER_CHANGE_RESOURCE_STATE, L"Resource"}, /* OfflinePending */
        {CLUSTER_CHANGE_GROUP_STATE, L"Group"},       /* Pending */
        {CLUSTER_CHANGE_RESOURCE_STATE, L"Resource"}, /* Offline */
        {CLUSTER_CHANGE_GROUP_STATE, L"Group"},       /* Offline */
        {CLUSTER_CHANGE_RESOURCE_DELETED, L"Resource"},
        {CLUSTER_CHANGE_GROUP_DELETED, L"Group"},
        {CLUSTER_CHANGE_HANDLE_CLOSE, L"testcluster"},
    };
    struct watcher me;
    HANDLE thread = start_watcher(&me, SAMPLE_FILTER);
    DWORD code = 0;

    assert_true(GetExitCodeThread(thread, &code));
    assert_int_equal(code, STILL_ACTIVE);
    work(&me);
    end_watcher(&me, thread);
    assert_told(&me, steps, ARRAY_SIZE(steps));
    assert_true(me.dummy_was_there);
}

/* The same with all flags: the resource's coming and going is a change of the group's too. */
static void test_with_all_flags(void **state)
{
    static const struct step steps[] = {
        {CLUSTER_CHANGE_GROUP_ADDED, L"Group"},
        {CLUSTER_CHANGE_RESOURCE_ADDED, L"Resource"},
        {CLUSTER_CHANGE_GROUP_PROPERTY, L"Group"},
        {CLUSTER_CHANGE_RESOURCE_DELETED, L"Resource"},
        {CLUSTER_CHANGE_GROUP_PROPERTY, L"Group"},
        {CLUSTER_CHANGE_GROUP_DELETED, L"Group"},
        {CLUSTER_CHANGE_HANDLE_CLOSE, L"testcluster"},
    };
    struct watcher me;
    HANDLE thread = start_watcher(&me, CLUSTER_CHANGE_ALL);

    HGROUP group = make_group(L"Group");
    HRESOURCE resource = make_resource(group, L"Resource", L"Dummy");
    assert_ok(DeleteClusterResource(resource));
    assert_true(CloseClusterResource(resource));
    remove_group(group);
    assert_true(CloseCluster(cluster));
    cluster = NULL;
    end_watcher(&me, thread);
    assert_told(&me, steps, ARRAY_SIZE(steps));
}

/* ---- examples/sample.cpp, as it is built ---- */

static const char *const sample_lines[] = {
    "group added: SampleGroup",
    "resource added: SampleShare",
    "resource state: SampleShare",
    "group state: SampleGroup",
};

/* The program's thread starts beside its other work, so it may miss the first events, or even all of them. The states
 * of a share that is brought online and offline at once depend on timing. Only the order is certain, and that the
 * close comes last and ends the thread. */
static void test_the_sample_program(void **state)
{
    const char *argv[] = {built_path("examples/sample"), NULL};
    char *out = NULL, *err = NULL;

    /* As programs for Windows do, it gives what new[] made to LocalFree. */
    setenv("ASAN_OPTIONS", "alloc_dealloc_mismatch=0", 1);
    assert_int_equal(run_program(argv, &out, &err), 0);
    assert_string_equal(err, "");
    assert_int_equal(strncmp(out, "on ", 3), 0);
    const char *rest = strchr(out, '\n') + 1, *at = rest;
    const char *close = strstr(out, "cluster handle close: testcluster\n");
    if (*rest != '\0') {
        assert_non_null(close);
        assert_string_equal(close, "cluster handle close: testcluster\n");
    }
    for (size_t i = 0; i < ARRAY_SIZE(sample_lines); i++) {
        const char *found = strstr(rest, sample_lines[i]);
        if (!found)
            continue;
        assert_true(found >= at);
        at = found;
    }
    assert_null(strstr(out, "other"));
    free(out);
    free(err);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        OWN_CLUSTER_TEST(test_the_documented_loop, cluster_setup),
        OWN_CLUSTER_TEST(test_with_all_flags, cluster_setup),
        OWN_CLUSTER_TEST(test_the_sample_program, cluster_setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
