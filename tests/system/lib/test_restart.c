/* SPDX-License-Identifier: MIT */
#include "support/cluster.h"
#include "support/threads.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <sys/wait.h>

/* The service is killed and restarted, and the handles keep working. */

static void handles_go_on(void **state)
{
    HGROUP group;
    HRESOURCE resource = make_with_group(L"lasting", DUMMY, &group);
    HNODE node = OpenClusterNode(cluster, NULL);
    HKEY root = open_root_key();
    HKEY key = make_key(root, L"Lasting");
    assert_ok(SetClusterResourceName(resource, L"under another name"));
    for (int round = 0; round < 3; round++) {
        service_restart(service);
        assert_int_equal(GetClusterResourceState(resource, NULL, NULL, NULL, NULL),
                         ClusterResourceOffline);
        assert_int_equal(GetClusterGroupState(group, NULL, NULL), ClusterGroupOffline);
        assert_int_equal(GetClusterNodeState(node), ClusterNodeUp);
        const DWORD number = (DWORD)round;
        set_dword(key, L"n", number);
        HNODE other = OpenClusterNode(cluster, L"node1");
        assert_non_null(other);
        assert_true(CloseClusterNode(other));
    }
    service_halt(service); /* in order this time */
    service_again(service);
    WCHAR name[64];
    control_get(resource, CLUSCTL_RESOURCE_GET_NAME, name, sizeof(name));
    assert_wide_equal(name, L"under another name");
    assert_ok(ClusterRegCloseKey(key));
    assert_ok(ClusterRegDeleteKey(root, L"Lasting"));
    ClusterRegCloseKey(root);
    CloseClusterNode(node);
    remove_with_group(resource, group);
}

/* Closed, or used first, while there is no service. */
static void without_a_service(void **state)
{
    HNODE node = OpenClusterNode(cluster, NULL), kept = OpenClusterNode(cluster, NULL);
    service_kill(service);
    assert_true(CloseClusterNode(node));
    SetLastError(ERROR_SUCCESS);
    assert_int_equal(GetClusterNodeState(kept), ClusterNodeStateUnknown);
    assert_int_equal(GetLastError(), RPC_S_SERVER_UNAVAILABLE);
    assert_fails(OpenCluster(NULL), RPC_S_SERVER_UNAVAILABLE);
    service_again(service);
    assert_int_equal(GetClusterNodeState(kept), ClusterNodeUp);
    CloseClusterNode(kept);
}

static void *call_meanwhile(void *context)
{
    if (GetClusterNodeState(context) != ClusterNodeUp)
        return NULL;
    return CreateClusterGroup(cluster, L"after");
}

/* A call made while the service is away waits for it. */
static void a_call_waits(void **state)
{
    HNODE node = OpenClusterNode(cluster, NULL);
    service_kill(service);
    pthread_t t = start_pthread(call_meanwhile, node);
    service_again(service);
    void *group = NULL;
    pthread_join(t, &group);
    assert_non_null(group);
    remove_group(group);
    CloseClusterNode(node);
}

struct readers {
    HNODE node;
    atomic_bool ended;
    atomic_uint count, answers[4]; /* number of threads, and the answers of each */
};

static void *read_on(void *context)
{
    struct readers *r = context;
    atomic_uint *answers = &r->answers[atomic_fetch_add(&r->count, 1)];
    DWORD error = ERROR_SUCCESS;
    while (!atomic_load(&r->ended)) {
        if (GetClusterNodeState(r->node) == ClusterNodeStateUnknown)
            error = GetLastError();
        atomic_fetch_add(answers, 1);
    }
    return (void *)(uintptr_t)error;
}

/* No reader learns that the service was killed under it again and again. */
static void threads_read_through_kills(void **state)
{
    struct readers r = {.node = OpenClusterNode(cluster, NULL)};
    pthread_t threads[4];
    for (int i = 0; i < 4; i++)
        threads[i] = start_pthread(read_on, &r);
    for (int round = 0; round < 4; round++) {
        /* Each thread gets an answer of this service, because a call gives up if three services die under it. */
        for (int i = 0; i < 4; i++) {
            const unsigned before = atomic_load(&r.answers[i]);
            WAIT_WHILE(atomic_load(&r.answers[i]) < before + 2);
        }
        service_restart(service);
    }
    atomic_store(&r.ended, true);
    for (int i = 0; i < 4; i++)
        assert_ok((uintptr_t)join_pthread(threads[i]));
    CloseClusterNode(r.node);
}

struct writer {
    HKEY key;
    atomic_bool ended;
    atomic_uint acknowledged; /* the last number that was */
    atomic_uint unknown;      /* calls whose outcome is unknown */
};

static void *write_on(void *context)
{
    struct writer *w = context;
    for (DWORD n = 1; !atomic_load(&w->ended); n++) {
        DWORD error = ClusterRegSetValue(w->key, L"n", REG_DWORD, (const BYTE *)&n, sizeof(n));
        if (error == ERROR_SUCCESS)
            atomic_store(&w->acknowledged, n);
        else if (error == RPC_S_CALL_FAILED)
            atomic_fetch_add(&w->unknown, 1);
        else
            return (void *)(uintptr_t)error;
    }
    return NULL;
}

/* A change is done once, or its caller learns that it may have been; what was acknowledged stays.
 */
static void changes_through_kills(void **state)
{
    HKEY root = open_root_key();
    struct writer w = {0};
    w.key = make_key(root, L"Written");
    pthread_t t = start_pthread(write_on, &w);
    for (unsigned round = 0; round < 4; round++) {
        unsigned before = atomic_load(&w.acknowledged);
        WAIT_WHILE(atomic_load(&w.acknowledged) < before + 5);
        service_kill(service);
        unsigned kept = atomic_load(&w.acknowledged);
        service_again(service);
        DWORD n = 0, size = sizeof(n);
        assert_ok(ClusterRegQueryValue(w.key, L"n", NULL, (BYTE *)&n, &size));
        assert_true(n >= kept);
        assert_true(atomic_load(&w.unknown) <= round + 1);
    }
    atomic_store(&w.ended, true);
    assert_ok((uintptr_t)join_pthread(t));
    ClusterRegCloseKey(w.key);
    assert_ok(ClusterRegDeleteKey(root, L"Written"));
    ClusterRegCloseKey(root);
}

/* An object that was deleted while the handle's connection was down is gone. */
static void deleted_meanwhile(void **state)
{
    HCLUSTER second = OpenCluster(NULL);
    HGROUP group = make_group(L"short"), same = OpenClusterGroup(second, L"short");
    HKEY root = open_root_key();
    HKEY key = make_key(root, L"Short");
    service_restart(service);
    assert_ok(DeleteClusterGroup(group));
    assert_ok(ClusterRegDeleteKey(root, L"Short"));
    SetLastError(ERROR_SUCCESS);
    assert_int_equal(GetClusterGroupState(same, NULL, NULL), ClusterGroupStateUnknown);
    assert_true(GetLastError() == ERROR_GROUP_NOT_FOUND ||
                GetLastError() == ERROR_GROUP_NOT_AVAILABLE);
    assert_int_equal(ClusterRegDeleteValue(key, L"v"), ERROR_KEY_DELETED);
    ClusterRegCloseKey(key);
    ClusterRegCloseKey(root);
    CloseClusterGroup(group);
    CloseCluster(second);
}

/* A child process has handles of its own only, and leaves its parent's connection alone. */
static void after_a_fork(void **state)
{
    HNODE node = OpenClusterNode(cluster, NULL);
    pid_t child = fork();
    if (child == 0) {
        HCLUSTER own = OpenCluster(NULL);
        HNODE same = OpenClusterNode(own, NULL);
        bool works = GetClusterNodeState(same) == ClusterNodeUp && same != node &&
                     GetClusterNodeState(node) == ClusterNodeStateUnknown &&
                     GetLastError() == ERROR_INVALID_HANDLE && CloseCluster(own);
        _exit(works ? 0 : 1);
    }
    int status = -1;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    assert_int_equal(GetClusterNodeState(node), ClusterNodeUp);
    assert_true(CloseClusterNode(node));
}

/* ---- backup ---- */

static void expect_refusals(const char *folder, const char *own_folder)
{
    WCHAR path[300];
    char file[300];
    const struct {
        const char *path;
        DWORD error;
    } wrong[] = {
        {"backup", ERROR_BAD_PATHNAME},
        {"/no/such/folder", ERROR_FILE_NOT_FOUND},
        {"/etc/passwd", ERROR_DIRECTORY},
        {own_folder, ERROR_INVALID_PARAMETER}, /* the copy would take the journal's place */
        {folder, ERROR_ACCESS_DENIED},
    };
    assert_int_equal(chmod(folder, 01777), 0); /* as /tmp: others could add a log for SQLite */
    for (size_t i = 0; i < ARRAY_SIZE(wrong); i++) {
        lstrcpyW(path, wide(wrong[i].path));
        assert_int_equal(BackupClusterDatabase(cluster, path), wrong[i].error);
        assert_int_equal(RestoreClusterDatabase(path, TRUE, NULL), wrong[i].error);
    }
    assert_int_equal(chmod(folder, 0700), 0);
    lstrcpyW(path, wide(folder)); /* nothing is in it */
    assert_int_equal(RestoreClusterDatabase(path, TRUE, NULL), ERROR_FILE_NOT_FOUND);
    snprintf(file, sizeof(file), "%s/clusport.db", folder);
    int copy = open(file, O_CREAT | O_CLOEXEC, 0600);
    assert_int_equal(fchmod(copy, 0666), 0); /* others could have changed it */
    assert_int_equal(RestoreClusterDatabase(path, TRUE, NULL), ERROR_ACCESS_DENIED);
    close(copy);
    assert_int_equal(unlink(file), 0);
    assert_int_equal(mkfifo(file, 0600), 0); /* no process writes to it */
    assert_int_equal(RestoreClusterDatabase(path, TRUE, NULL), ERROR_INVALID_DATA);
    snprintf(file, sizeof(file), "%s/clusport.db-wal",
             folder); /* of a copy that was made by hand */
    close(open(file, O_CREAT | O_CLOEXEC, 0600));
}

/* Objects that were created since the backup are gone, even running ones. Resources that were online are started
 * again. The old handles wait, because the history is different. */
static void a_backup_is_restored(void **state)
{
    char folder[256], own_folder[256], file[300];
    WCHAR path[300];
    snprintf(own_folder, sizeof(own_folder), "%s/state", service_folder(service));
    snprintf(folder, sizeof(folder), "%s/backup", service_folder(service));
    snprintf(file, sizeof(file), "%s/clusport.db", folder);
    lstrcpyW(path, wide(folder));
    assert_int_equal(mkdir(folder, 0700), 0);
    expect_refusals(folder, own_folder);

    HGROUP group = NULL, later = NULL;
    HRESOURCE resource = make_with_group(L"saved", DUMMY, &group);
    online_and_wait(resource);
    for (int i = 0; i < 2; i++) /* the second replaces the first */
        assert_ok(BackupClusterDatabase(cluster, path));
    struct stat st;
    assert_int_equal(stat(file, &st), 0);
    assert_int_equal(st.st_mode & 07777, 0600);
    snprintf(file, sizeof(file), "%s/clusport.db-wal", folder);
    assert_int_equal(access(file, F_OK), -1); /* it is no part of this backup */

    /* A damaged backup is refused while the service can still continue. */
    snprintf(file, sizeof(file), "%s/clusport.db", folder);
    const char *const damage[] = {"sqlite3", file,
                                  "UPDATE change SET record = zeroblob(size) WHERE revision = "
                                  "(SELECT max(revision) - 3 FROM change)",
                                  NULL};
    assert_int_equal(run_program(damage, NULL, NULL), 0);
    assert_int_equal(RestoreClusterDatabase(path, FALSE, NULL), ERROR_INVALID_DATA);
    assert_ok(BackupClusterDatabase(cluster, path));
    HRESOURCE unsaved = make_with_group(L"unsaved", DUMMY, &later);
    online_and_wait(unsaved);

    const pid_t before = service_pid(service);
    assert_ok(RestoreClusterDatabase(path, FALSE, NULL));
    HCLUSTER restored = NULL;
    HGROUP gone = NULL;
    /* Waits until the service has started again. */
    REPEAT_WHILE (!restored || gone || GetLastError() != ERROR_GROUP_NOT_FOUND) {
        CloseCluster(restored);
        restored = OpenCluster(NULL);
        gone = OpenClusterGroup(restored, L"unsaved");
    }
    assert_int_equal(service_pid(service), before);
    snprintf(file, sizeof(file), "%s/state/clusport.restored.db", service_folder(service));
    assert_int_equal(access(file, F_OK), -1);
    CloseCluster(cluster);
    cluster = restored;
    HRESOURCE saved = OpenClusterResource(cluster, L"saved");
    assert_non_null(saved);
    wait_for_state(saved, ClusterResourceOnline);
    offline_and_wait(saved);
    remove_with_group(saved, OpenClusterGroup(cluster, L"saved"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(handles_go_on),         cmocka_unit_test(without_a_service),
        cmocka_unit_test(a_call_waits),          cmocka_unit_test(threads_read_through_kills),
        cmocka_unit_test(changes_through_kills), cmocka_unit_test(deleted_meanwhile),
        cmocka_unit_test(after_a_fork),          cmocka_unit_test(a_backup_is_restored),
    };
    return cmocka_run_group_tests(tests, cluster_setup_with_network, cluster_teardown);
}
