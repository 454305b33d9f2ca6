/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <linux/futex.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>

#include "support/events.h"
#include "support/threads.h"

/* Programs of other users that mean harm. */

#define PAGE 4096
#define NOBODY 65534

/* Moves all threads that wait on any word of the memory that this process shares with the service. */
static long move_waiting_threads(void)
{
    static uint32_t grave;
    char line[512];
    long moved = 0, pages = 0;
    FILE *maps = fopen("/proc/self/maps", "r");
    while (maps && fgets(line, sizeof(line), maps)) {
        char *page = NULL;
        if (!strstr(line, "memfd:clusport") || sscanf(line, "%p", (void **)&page) != 1)
            continue;
        pages++;
        for (size_t at = 0; at < PAGE; at += sizeof(uint32_t)) {
            long n = syscall(SYS_futex, page + at, FUTEX_REQUEUE, 0, (void *)(intptr_t)INT_MAX,
                             &grave, 0);
            moved += n > 0 ? n : 0;
        }
    }
    if (maps)
        fclose(maps);
    return pages > 0 ? moved : -1;
}

struct attacker {
    pid_t pid;
    int go, result; /* pipes */
};

static _Noreturn void attack(int go, int result)
{
    char byte;
    long moved = -2;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (setgroups(0, NULL) == 0 && setgid(NOBODY) == 0 && setuid(NOBODY) == 0 &&
        read(go, &byte, 1) == 1) {
        HCLUSTER own_cluster = OpenCluster(NULL);
        if (CreateClusterNotifyPort(INVALID_HANDLE_VALUE, own_cluster, CLUSTER_CHANGE_GROUP_STATE,
                                    1))
            moved = move_waiting_threads();
    }
    _exit(write(result, &moved, sizeof(moved)) == sizeof(moved) ? 0 : 1);
}

/* Before this process has threads. */
static struct attacker attacker_start(void)
{
    int go[2], result[2];
    assert_int_equal(pipe(go), 0);
    assert_int_equal(pipe(result), 0);
    fflush(NULL);
    struct attacker a = {.pid = fork(), .go = go[1], .result = result[0]};
    assert_true(a.pid >= 0);
    if (a.pid == 0)
        attack(go[0], result[1]);
    close(go[0]);
    close(result[1]);
    return a;
}

static long attacker_run(const struct attacker *a)
{
    long moved = -3;
    int status;
    assert_int_equal(write(a->go, "g", 1), 1);
    assert_int_equal(read(a->result, &moved, sizeof(moved)), sizeof(moved));
    assert_int_equal(waitpid(a->pid, &status, 0), a->pid);
    assert_int_equal(status, 0);
    close(a->go);
    close(a->result);
    return moved;
}

struct waiter {
    HCHANGE port;
    pid_t thread;
    DWORD error, flag;
};

static void *wait_for_event(void *context)
{
    struct waiter *w = context;
    WCHAR name[NAME_ROOM];
    DWORD length = NAME_ROOM;
    DWORD_PTR key;
    __atomic_store_n(&w->thread, (pid_t)syscall(SYS_gettid), __ATOMIC_RELEASE);
    w->error = GetClusterNotify(w->port, &key, &w->flag, name, &length, EVENT_WAIT_MS);
    return NULL;
}

/* Waits until the thread is in a futex call. That must be the wait, because no other thread has the port's lock. */
static void await_waiting(const struct waiter *w)
{
    bool waits = false;
    REPEAT_WHILE (!waits) {
        char path[64], text[16] = "";
        snprintf(path, sizeof(path), "/proc/self/task/%d/syscall",
                 (int)__atomic_load_n(&w->thread, __ATOMIC_ACQUIRE));
        FILE *file = fopen(path, "r");
        waits = file && fgets(text, sizeof(text), file) && strtol(text, NULL, 10) == SYS_futex;
        if (file)
            fclose(file);
    }
}

static void readers_cannot_silence_others(void **state)
{
    skip_unless_root();
    service = service_start((const char *const[]){"--read-group", "nogroup", NULL});
    assert_int_equal(chmod(service_folder(service), 0755), 0);
    struct attacker attacker = attacker_start();
    cluster = OpenCluster(NULL);
    struct waiter w = {.port = watch(CLUSTER_CHANGE_GROUP_ADDED, 1)};
    pthread_t thread = start_pthread(wait_for_event, &w);
    await_waiting(&w);
    assert_int_equal(attacker_run(&attacker), 0);
    make_group(L"noticed");
    join_pthread(thread);
    assert_ok(w.error);
    assert_int_equal(w.flag, CLUSTER_CHANGE_GROUP_ADDED);
    cluster_stop();
}

/* Listens where a service may have been, as another user. Ends with its input. */
static _Noreturn void impersonate(const char *path, int ready, int end)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    char byte;
    snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
    int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    if (setgroups(0, NULL) < 0 || setgid(NOBODY) < 0 || setuid(NOBODY) < 0 ||
        bind(fd, (struct sockaddr *)&address, sizeof(address)) < 0 || listen(fd, 8) < 0 ||
        write(ready, "r", 1) != 1)
        _exit(1);
    _exit(read(end, &byte, 1) == 0 ? 0 : 2);
}

static void a_service_of_another_user_is_not_trusted(void **state)
{
    char folder[] = "/tmp/clusport-users-XXXXXX", path[64], byte;
    int ready[2], end[2], status;
    skip_unless_root();
    assert_non_null(mkdtemp(folder));
    assert_int_equal(chmod(folder, 0777), 0);
    snprintf(path, sizeof(path), "%s/socket", folder);
    assert_int_equal(pipe2(ready, O_CLOEXEC), 0);
    assert_int_equal(pipe2(end, O_CLOEXEC), 0);
    fflush(NULL);
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        close(end[1]);
        impersonate(path, ready[1], end[0]);
    }
    assert_int_equal(read(ready[0], &byte, 1), 1);
    setenv("CLUSPORT_SOCKET", path, 1);
    setenv("CLUSPORT_CALL_TIMEOUT", "1", 1); /* it never answers */
    assert_fails(OpenCluster(NULL), ERROR_ACCESS_DENIED);
    assert_non_null(strstr(ClusportGetReason(), path));
    assert_non_null(strstr(ClusportGetReason(), "is run by uid 65534"));
    unsetenv("CLUSPORT_CALL_TIMEOUT");
    close(end[1]);
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_int_equal(status, 0);
    close(end[0]);
    close(ready[0]);
    close(ready[1]);
    unlink(path);
    assert_int_equal(rmdir(folder), 0);
}

static DWORD open_as_member_of(gid_t group)
{
    assert_int_equal(seteuid(0), 0);
    assert_int_equal(setgroups(1, &group), 0);
    assert_int_equal(seteuid(NOBODY), 0);
    return OpenCluster(NULL) ? ERROR_SUCCESS : GetLastError(); /* and stays open */
}

/* A new handle has the rights of now, also if the program has another one from before. */
static void a_process_that_leaves_a_group_loses_its_rights(void **state)
{
    int status;
    skip_unless_root();
    service = service_start((const char *const[]){"--read-group", "nogroup", NULL});
    assert_int_equal(chmod(service_folder(service), 0755), 0);
    fflush(NULL);
    pid_t child = fork();
    if (child == 0)
        _exit(setegid(12345) != 0 || open_as_member_of(NOBODY) != ERROR_SUCCESS ||
              open_as_member_of(54321) != ERROR_ACCESS_DENIED ||
              open_as_member_of(NOBODY) != ERROR_SUCCESS);
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    service_stop(service);
}

/* Returns NULL if all reads succeed. */
static void *read_group_states(void *group)
{
    for (int i = 0; i < 200; i++)
        if (GetClusterGroupState(group, NULL, NULL) == ClusterGroupStateUnknown)
            return group;
    return NULL;
}

static int read_after_dropping_privileges(void)
{
    pthread_t threads[4];
    int failures = 0;
    HGROUP group = OpenClusterGroup(OpenCluster(NULL), L"Cluster Group");
    if (!group || setgroups(0, NULL) < 0 || setgid(NOBODY) < 0 || setuid(NOBODY) < 0)
        return 100;
    for (size_t i = 0; i < ARRAY_SIZE(threads); i++)
        threads[i] = start_pthread(read_group_states, group);
    for (size_t i = 0; i < ARRAY_SIZE(threads); i++)
        failures += join_pthread(threads[i]) != NULL;
    return failures;
}

static void the_threads_of_a_daemon_read_after_it_drops_privileges(void **state)
{
    int status;
    skip_unless_root();
    service = service_start((const char *const[]){"--read-group", "nogroup", NULL});
    assert_int_equal(chmod(service_folder(service), 0755), 0);
    fflush(NULL);
    pid_t child = fork();
    if (child == 0)
        _exit(read_after_dropping_privileges());
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    service_stop(service);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(readers_cannot_silence_others),
        cmocka_unit_test(a_process_that_leaves_a_group_loses_its_rights),
        cmocka_unit_test(the_threads_of_a_daemon_read_after_it_drops_privileges),
        cmocka_unit_test(a_service_of_another_user_is_not_trusted),
    };
    return cmocka_run_group_tests_name("users", tests, NULL, NULL);
}
