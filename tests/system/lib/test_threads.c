/* SPDX-License-Identifier: MIT */
#include "support/events.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <windows.h>

#include "support/rounds.h"

/* Programs call fork(), closefrom() and pthread_cancel() without the library's knowledge. */

#define LAST_FD 500u /* those of tests/support/history lie higher */
#define CHILD_CHECK(what)                                                                          \
    if (!(what))                                                                                   \
    _exit(__LINE__ % 250 + 1)

static void in_children(void (*run)(void), uint64_t count)
{
    for (int status; count > 0; count--) {
        pid_t child = fork();
        assert_true(child >= 0);
        if (child == 0)
            run();
        assert_int_equal(waitpid(child, &status, 0), child);
        assert_int_equal(status, 0);
    }
}

/* ---- fork() ---- */

static struct {
    HGROUP group;
    HCHANGE port;
    HKEY key;
    HANDLE event;
    _Atomic bool over;
} shared;

/* Keeps every lock of the library busy. */
static void *use_everything(void *unused)
{
    while (!shared.over) {
        HCLUSTER own = OpenCluster(NULL);
        HGROUP group = OpenClusterGroup(own, L"Busy");
        HCHANGE port =
            CreateClusterNotifyPort(INVALID_HANDLE_VALUE, own, CLUSTER_CHANGE_HANDLE_CLOSE, 1);
        GetClusterGroupState(shared.group, NULL, NULL);
        CloseClusterGroup(group);
        CloseCluster(own);
        CloseClusterNotifyPort(port);
    }
    return NULL;
}

/* Everything is invalid and says so, and nothing hangs. */
static _Noreturn void use_inherited_handles(void)
{
    DWORD_PTR key;
    DWORD flag;
    int fd;
    alarm(EVENT_WAIT_MS / 1000);
    SetLastError(0);
    CHILD_CHECK(GetClusterGroupState(shared.group, NULL, NULL) == ClusterGroupStateUnknown);
    CHILD_CHECK(GetLastError() == ERROR_INVALID_HANDLE);
    CHILD_CHECK(GetClusterNotify(shared.port, &key, &flag, NULL, NULL, INFINITE) ==
                ERROR_INVALID_HANDLE);
    CHILD_CHECK(ClusportGetFd(shared.port, &fd) == ERROR_INVALID_HANDLE);
    CHILD_CHECK(WaitForSingleObject(shared.event, INFINITE) == WAIT_FAILED);
    CHILD_CHECK(ClusterRegCloseKey(shared.key) == ERROR_INVALID_HANDLE);
    CloseClusterNotifyPort(shared.port);
    CloseClusterGroup(shared.group);
    CloseCluster(cluster);
    _exit(0);
}

static void a_child_has_none_of_the_handles(void **state)
{
    HGROUP group = shared.group = CreateClusterGroup(cluster, L"Busy");
    assert_non_null(group);
    shared.port =
        CreateClusterNotifyPort(INVALID_HANDLE_VALUE, cluster, CLUSTER_CHANGE_GROUP_ADDED, 1);
    shared.key = GetClusterKey(cluster, KEY_READ);
    assert_ok(GetNotifyEventHandle(shared.port, &shared.event));
    pthread_t thread = start_pthread(use_everything, NULL);
    in_children(use_inherited_handles, test_rounds(200, 10000));
    shared.over = true;
    join_pthread(thread);
    assert_int_equal(GetClusterGroupState(group, NULL, NULL), ClusterGroupOffline);
    assert_true(CloseClusterNotifyPort(shared.port));
    assert_ok(ClusterRegCloseKey(shared.key));
    remove_group(group);
}

static bool maps_memory_of_the_service(void)
{
    char line[512];
    bool found = false;
    FILE *maps = fopen("/proc/self/maps", "re");
    CHILD_CHECK(maps);
    while (fgets(line, sizeof(line), maps))
        found |= strstr(line, "memfd:clusport-") != NULL;
    fclose(maps);
    return found;
}

static int count_open_descriptors(void)
{
    int count = 0;
    for (int fd = 0; fd <= (int)LAST_FD; fd++)
        count += fcntl(fd, F_GETFD) >= 0;
    return count;
}

/* Forks while the port's threads are starting. The program has put a file of its own in place of one descriptor. */
static _Noreturn void fork_with_a_new_port(void)
{
    int fd, status;
    alarm(EVENT_WAIT_MS / 1000);
    const int before = count_open_descriptors();
    HCHANGE port = CreateClusterNotifyPort(INVALID_HANDLE_VALUE, OpenCluster(NULL),
                                           CLUSTER_CHANGE_GROUP_ADDED, 1);
    CHILD_CHECK(ClusportGetFd(port, &fd) == ERROR_SUCCESS);
    CHILD_CHECK(dup2(STDERR_FILENO, fd) == fd);
    const pid_t child = fork();
    if (child == 0) {
        CHILD_CHECK(fcntl(fd, F_GETFD) >= 0);
        CHILD_CHECK(count_open_descriptors() == before + 1);
        CHILD_CHECK(!maps_memory_of_the_service());
        _exit(0);
    }
    CHILD_CHECK(waitpid(child, &status, 0) == child && WIFEXITED(status));
    _exit(WEXITSTATUS(status));
}

static void test_a_child_keeps_nothing_of_its_parent_alive(void **state)
{
    in_children(fork_with_a_new_port, test_rounds(10, 2000));
}

/* ---- a thread is preempted while it closes a port ---- */

static thread_local void (*on_last_unlock)(void);
static thread_local int held_locks;

__attribute__((visibility("default"))) int pthread_mutex_lock(pthread_mutex_t *mutex)
{
    held_locks++;
    return ((int (*)(pthread_mutex_t *))dlsym(RTLD_NEXT, "pthread_mutex_lock"))(mutex);
}

__attribute__((visibility("default"))) int pthread_mutex_unlock(pthread_mutex_t *mutex)
{
    int r = ((int (*)(pthread_mutex_t *))dlsym(RTLD_NEXT, "pthread_mutex_unlock"))(mutex);
    if (--held_locks == 0 && on_last_unlock)
        on_last_unlock();
    return r;
}

static struct {
    HCHANGE port;
    HCLUSTER cluster;
    HGROUP group;
    pthread_t waiter;
    atomic_bool has_begun;
    DWORD result;
} closing;

static void *run_waiter_of_closing_port(void *unused)
{
    closing.has_begun = true;
    closing.result = take_event(closing.port, EVENT_WAIT_MS);
    return unused;
}

static void change_cluster_if_port_is_invalid(void)
{
    on_last_unlock = NULL;
    if (take_event(closing.port, 0) != ERROR_INVALID_HANDLE) {
        on_last_unlock = change_cluster_if_port_is_invalid;
        return;
    }
    CloseCluster(closing.cluster);
    closing.group = CreateClusterGroup(cluster, L"Late");
    join_pthread(closing.waiter);
}

/* CloseCluster() skips such a port, so its waiter would get an event for a registration that has ended. */
static void test_a_port_delivers_nothing_once_its_handle_is_invalid(void **state)
{
    closing.cluster = OpenCluster(NULL);
    closing.port = CreateClusterNotifyPort(INVALID_HANDLE_VALUE, closing.cluster,
                                           CLUSTER_CHANGE_GROUP_ADDED, 1);
    assert_non_null(closing.port);
    closing.waiter = start_pthread(run_waiter_of_closing_port, NULL);
    WAIT_WHILE(!closing.has_begun);
    await_sleep_of_other_threads();
    held_locks = 0;
    on_last_unlock = change_cluster_if_port_is_invalid;
    assert_true(CloseClusterNotifyPort(closing.port));
    on_last_unlock = NULL;
    assert_non_null(closing.group);
    remove_group(closing.group);
    assert_int_equal(closing.result, ERROR_INVALID_HANDLE);
}

/* ---- closefrom() ---- */

#define SOCKETS 40

/* The library's thread connects again while the sockets are made, so their numbers have gaps and no order. */
static bool is_among(int fd, const int sockets[SOCKETS])
{
    for (int i = 0; i < SOCKETS; i++)
        if (sockets[i] == fd)
            return true;
    return false;
}

/* The program's own files get the numbers that the library's had. The library must not write, read or close them, and
 * the handles keep working. */
static _Noreturn void close_all_descriptors(void)
{
    HANDLE event;
    DWORD_PTR key;
    DWORD flag, size = 0;
    int sockets[SOCKETS], fd;
    char byte;
    alarm(EVENT_WAIT_MS / 1000);
    HCLUSTER own = OpenCluster(NULL);
    HCHANGE port =
        CreateClusterNotifyPort(INVALID_HANDLE_VALUE, own, CLUSTER_CHANGE_GROUP_ADDED, 1);
    CHILD_CHECK(GetNotifyEventHandle(port, &event) == ERROR_SUCCESS);
    await_sleep_of_other_threads(); /* avoids the race that clusapi.h describes */
    close_range(3, LAST_FD, 0);
    for (int i = 0; i < SOCKETS; i += 2)
        CHILD_CHECK(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, &sockets[i]) == 0);

    CHILD_CHECK(WaitForSingleObject(event, 0) == WAIT_FAILED);
    HGROUP group = CreateClusterGroup(own, L"After closefrom");
    CHILD_CHECK(group);
    CHILD_CHECK(GetNotifyEventHandle(port, &event) == ERROR_SUCCESS);
    CHILD_CHECK(WaitForSingleObject(event, INFINITE) == WAIT_OBJECT_0);
    CHILD_CHECK(GetClusterNotify(port, &key, &flag, NULL, &size, 0) == ERROR_SUCCESS);
    CHILD_CHECK(flag == CLUSTER_CHANGE_GROUP_ADDED);
    CHILD_CHECK(ClusportGetFd(port, &fd) == ERROR_SUCCESS);
    CHILD_CHECK(!is_among(fd, sockets));
    CHILD_CHECK(DeleteClusterGroup(group) == ERROR_SUCCESS);
    await_sleep_of_other_threads();
    for (int each = 3; each <= (int)LAST_FD; each++)
        if (!is_among(each, sockets))
            close(each);
    CHILD_CHECK(CloseClusterGroup(group));
    CHILD_CHECK(CloseClusterNotifyPort(port));
    CHILD_CHECK(CloseCluster(own));
    for (int i = 0; i < SOCKETS; i++)
        CHILD_CHECK(read(sockets[i], &byte, 1) < 0 && errno == EAGAIN);
    _exit(0);
}

static void a_program_may_close_all_descriptors(void **state)
{
    in_children(close_all_descriptors, test_rounds(20, 5000));
}

/* ---- pthread_cancel() ---- */

static void *open_and_close(void *unused)
{
    for (;;) {
        CloseCluster(OpenCluster(NULL));
        CloseClusterNode(OpenClusterNode(cluster, NULL));
    }
    return NULL;
}

/* Wherever it is: the thread ends, and leaves nothing locked. */
static void a_cancelled_thread_hangs_nobody(void **state)
{
    for (uint64_t i = test_rounds(300, 10000); i > 0; i--) {
        pthread_t thread = start_pthread(open_and_close, NULL);
        for (int turn = 0; turn < (int)(i % 50); turn++)
            sched_yield();
        assert_int_equal(pthread_cancel(thread), 0);
        assert_ptr_equal(join_pthread(thread), PTHREAD_CANCELED);
        HNODE node = OpenClusterNode(cluster, NULL);
        assert_int_equal(GetClusterNodeState(node), ClusterNodeUp);
        assert_true(CloseClusterNode(node));
    }
}

static void *wait_for_ever(void *port)
{
    DWORD_PTR key;
    DWORD flag;
    for (;;)
        GetClusterNotify(port, &key, &flag, NULL, NULL, INFINITE);
    return NULL;
}

static void a_cancelled_wait_ends_with_the_port(void **state)
{
    HCHANGE port =
        CreateClusterNotifyPort(INVALID_HANDLE_VALUE, cluster, CLUSTER_CHANGE_GROUP_ADDED, 1);
    pthread_t thread = start_pthread(wait_for_ever, port);
    assert_int_equal(pthread_cancel(thread), 0);
    assert_true(CloseClusterNotifyPort(port));
    assert_ptr_equal(join_pthread(thread), PTHREAD_CANCELED);
}

static void *sleep_for_ever(void *ret_has_begun)
{
    *(atomic_bool *)ret_has_begun = true;
    Sleep(INFINITE);
    return NULL;
}

static void test_a_sleeping_thread_can_be_cancelled(void **state)
{
    void *result = NULL;
    atomic_bool has_begun = false;
    pthread_t thread = start_pthread(sleep_for_ever, &has_begun);
    WAIT_WHILE(!atomic_load(&has_begun));
    await_sleep_of_other_threads();
    assert_int_equal(pthread_cancel(thread), 0);
    assert_int_equal(pthread_timedjoin_np(thread, &result, &(struct timespec){time(NULL) + 20, 0}),
                     0);
    assert_ptr_equal(result, PTHREAD_CANCELED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_child_has_none_of_the_handles),
        cmocka_unit_test(test_a_child_keeps_nothing_of_its_parent_alive),
        cmocka_unit_test(test_a_port_delivers_nothing_once_its_handle_is_invalid),
        cmocka_unit_test(a_program_may_close_all_descriptors),
        cmocka_unit_test(a_cancelled_thread_hangs_nobody),
        cmocka_unit_test(a_cancelled_wait_ends_with_the_port),
        cmocka_unit_test(test_a_sleeping_thread_can_be_cancelled),
    };
    /* A cancelled thread leaves its handles open. */
    return cmocka_run_group_tests(tests, cluster_setup_with_network, cluster_teardown_in_use);
}
