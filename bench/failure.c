/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/pidfd.h>
#include <unistd.h>

#include "base/macro.h"
#include "bench.h"
#include "cluster.h"

/* Measures the time from just before kill() of a Generic Application's process until GetClusterNotify() returns in another
 * program. The service polls once an hour, so its watch has to notice the failure. The first event is the report of the
 * death, and the state Failed follows when the agent has answered. */

#define SETTLE_NS 50000000 /* until the watchers sleep */

struct shared {
    _Atomic uint32_t pid; /* the application's; 0: not started yet */
    _Atomic int64_t report_at, failed_at, pidfd_at;
};

static void watch_port(void *context, unsigned index)
{
    struct shared *s = context;
    HCHANGE port = CreateClusterNotifyPort(
        INVALID_HANDLE_VALUE, open_cluster(),
        CLUSTER_CHANGE_RESOURCE_STATE | CLUSTER_CHANGE_RESOURCE_PROPERTY, index);
    for (;;) {
        DWORD_PTR key;
        DWORD what;
        if (GetClusterNotify(port, &key, &what, NULL, NULL, INFINITE) != ERROR_SUCCESS)
            fail("GetClusterNotify");
        int64_t none = 0;
        atomic_compare_exchange_strong(
            what == CLUSTER_CHANGE_RESOURCE_STATE ? &s->failed_at : &s->report_at, &none, now_ns());
    }
}

/* The reference: a process that waits for nothing but the end of the other. */
static void watch_process(void *context, unsigned)
{
    struct shared *s = context;
    for (uint32_t last = 0;;) {
        uint32_t pid = atomic_load(&s->pid);
        if (pid == last) {
            futex_wait(&s->pid, pid, 1);
            continue;
        }
        _cleanup_close_ int fd = pidfd_open((pid_t)pid, 0);
        if (fd < 0 || poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, -1) != 1)
            fail("no end of process %u", pid);
        atomic_store(&s->pidfd_at, now_ns());
        last = pid;
    }
}

static void run_cli(const char *const args[])
{
    const char *argv[16] = {built_path("src/cli/clusport")};
    char *out = NULL, *error = NULL;
    for (size_t i = 0; args[i] && i < ARRAY_SIZE(argv) - 2; i++)
        argv[i + 1] = args[i];
    if (run_program(argv, &out, &error) != 0)
        fail("clusport %s %s: %s", args[0], args[1], error);
    free(out);
    free(error);
}

static HRESOURCE create_application(const char *pid_file)
{
    char command[512];
    snprintf(command, sizeof(command), "CommandLine=sh -c 'echo $$ >%s; exec sleep 100000'",
             pid_file);
    run_cli((const char *[]){"group", "create", "g", NULL});
    run_cli((const char *[]){"resource", "create", "app", "--group", "g", "--type",
                             "Generic Application", command, NULL});
    run_cli((const char *[]){"resource", "set", "app", "--common", "LooksAlivePollInterval=3600000",
                             "IsAlivePollInterval=3600000", "RestartThreshold=1000000",
                             "RestartDelay=1", NULL});
    run_cli((const char *[]){"resource", "online", "app", "--wait", NULL});
    return OpenClusterResource(open_cluster(), L"app");
}

static uint32_t read_pid(const char *path)
{
    char text[32] = "";
    FILE *f = fopen(path, "re");
    if (!f || !fgets(text, sizeof(text), f))
        fail("no process id in %s", path);
    fclose(f);
    return (uint32_t)strtoul(text, NULL, 10);
}

struct failure_times {
    struct samples pidfd, least; /* `least` is the pidfd and one sync together */
    struct samples report, failed;
};

/* Overwrites a block, which is the cheapest sync. The disk has been idle, as it was before the service's. */
static int64_t time_one_sync(int fd)
{
    static const char block[4096];
    pause_ns(SETTLE_NS);
    const int64_t start = now_ns();
    if (pwrite(fd, block, sizeof(block), 0) != sizeof(block) || fdatasync(fd) < 0)
        fail("cannot write to the disk");
    return now_ns() - start;
}

static void kill_once(struct shared *s, HRESOURCE application, const char *pid_file, int block_fd,
                      struct failure_times *t)
{
    while (GetClusterResourceState(application, NULL, NULL, NULL, NULL) != ClusterResourceOnline)
        pause_ns(1000000);
    uint32_t pid = read_pid(pid_file);
    atomic_store(&s->pid, pid);
    futex_wake(&s->pid, 1);
    const int64_t sync_ns = time_one_sync(block_fd);
    pause_ns(SETTLE_NS);
    atomic_store(&s->pidfd_at, 0);
    atomic_store(&s->report_at, 0);
    atomic_store(&s->failed_at, 0);
    int64_t start = now_ns();
    if (kill((pid_t)pid, SIGKILL) < 0)
        fail("cannot kill the application");
    do
        pause_ns(SETTLE_NS);
    while (!atomic_load(&s->report_at) || !atomic_load(&s->failed_at) ||
           !atomic_load(&s->pidfd_at));
    samples_add(&t->pidfd, (double)(s->pidfd_at - start) / 1000000);
    samples_add(&t->least, (double)(s->pidfd_at - start + sync_ns) / 1000000);
    samples_add(&t->report, (double)(s->report_at - start) / 1000000);
    samples_add(&t->failed, (double)(s->failed_at - start) / 1000000);
}

static void report_failure_times(enum cpus cpus, struct failure_times *t)
{
    struct line l = line_of("failure", cpus, "pidfd", "ms", &t->pidfd, NULL, NULL);
    report(&l);
    l = line_of("failure", cpus, "pidfd and one sync", "ms", &t->least, NULL, NULL);
    report(&l);
    l = line_of("failure", cpus, "ClusPort, first event", "ms", &t->report, &t->least,
                "pidfd and sync");
    l = line_with_target(l, l.ratio <= 3, "up to 3 x");
    report(&l);
    l = line_of("failure", cpus, "ClusPort, Failed", "ms", &t->failed, &t->least, "pidfd and sync");
    report(&l);
    samples_fini(&t->pidfd);
    samples_fini(&t->least);
    samples_fini(&t->report);
    samples_fini(&t->failed);
}

static void fail_with(enum cpus cpus)
{
    struct failure_times times = {0};
    struct shared *s = shared_memory(sizeof(*s));
    char pid_file[256], block[256], state_dir[256], *folder = make_folder(bench_options.folder);
    snprintf(pid_file, sizeof(pid_file), "%s/pid", folder);
    snprintf(state_dir, sizeof(state_dir), "%s/state", folder);
    snprintf(block, sizeof(block), "%s/block", folder);
    _cleanup_close_ int block_fd = open(block, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

    place(cpus, PLACE_FIRST);
    struct test_service *service = cluster_start(state_dir, NULL);
    HRESOURCE application = create_application(pid_file);
    place(cpus, PLACE_SECOND);
    pid_t watchers[] = {start_threads(1, watch_port, s), start_threads(1, watch_process, s)};
    for (unsigned i = 0; i < usual_or(30, 2); i++)
        kill_once(s, application, pid_file, block_fd, &times);
    report_failure_times(cpus, &times);

    for (size_t i = 0; i < ARRAY_SIZE(watchers); i++)
        end_program(watchers[i]);
    run_cli((const char *[]){"resource", "offline", "app", "--wait", NULL});
    service_stop(service);
    remove_folder(folder);
}

void measure_failure(void)
{
    for (enum cpus cpus = CPUS_ONE; cpus <= CPUS_TWO; cpus++)
        fail_with(cpus);
}
