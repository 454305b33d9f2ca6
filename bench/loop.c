/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <windows.h>

#include "base/macro.h"
#include "bench.h"
#include "cluster.h"

/* Open, ask and close, against one HGET of Redis on a Unix socket. The CPU time is that of program and server. */

#define TYPE "Generic Application"

enum { ROUNDS = 15 };

static HCLUSTER cluster;
static HCHANGE port; /* has an event for each resource */
static int redis;

static void visit(LPCWSTR name, bool asks_type)
{
    WCHAR type[512];
    HRESOURCE r = OpenClusterResource(cluster, name);
    const bool is_right =
        asks_type ? !ClusterResourceControl(r, NULL, CLUSCTL_RESOURCE_GET_RESOURCE_TYPE, NULL, 0,
                                            type, sizeof(type), NULL) &&
                        lstrcmpiW(type, L"" TYPE) == 0
                  : GetClusterResourceState(r, NULL, NULL, NULL, NULL) == ClusterResourceOffline;
    if (!is_right || !CloseClusterResource(r))
        fail("loop: a wrong answer for %ls", name);
}

static LPCWSTR name_of(unsigned number)
{
    static WCHAR name[16];
    swprintf(name, ARRAY_SIZE(name), L"r%u", number);
    return name;
}

static void visit_next_event(unsigned)
{
    WCHAR name[16];
    if (GetClusterNotify(port, &(DWORD_PTR){0}, &(DWORD){0}, name, &(DWORD){ARRAY_SIZE(name)}, 0))
        fail("loop: an event is missing");
    visit(name, true);
}

static void visit_for_type(unsigned number)
{
    visit(name_of(number), true);
}

static void visit_for_each_in_turn(unsigned number)
{
    visit(name_of(number), number % 2);
}

static void ask_redis(const char *command, unsigned number, const char *rest, const char *expected)
{
    char line[128];
    const int length = snprintf(line, sizeof(line), "%s r%u type%s\r\n", command, number, rest);
    if (write(redis, line, length) != length ||
        read(redis, line, sizeof(line)) != (ssize_t)strlen(expected) ||
        memcmp(line, expected, strlen(expected)) != 0)
        fail("loop: a wrong answer from Redis");
}

static void visit_redis(unsigned number)
{
    ask_redis("HGET", number, "", "$19\r\n" TYPE "\r\n");
}

static pid_t start_redis(const char *folder, unsigned count)
{
    char path[256], log[256];
    snprintf(path, sizeof(path), "%s/redis", folder);
    snprintf(log, sizeof(log), "%s/redis.log", folder);
    const pid_t pid = start_program(
        (const char *[]){"redis-server", "--port", "0", "--unixsocket", path, "--save", "", NULL},
        log);
    redis = connect_unix(path);
    for (unsigned i = 0; i < count; i++)
        ask_redis("HSET", i, " \"" TYPE "\"", ":1\r\n");
    return pid;
}

static void time_visits(void (*each)(unsigned number), unsigned count, pid_t server,
                        struct samples *us)
{
    const int64_t began_ns = process_cpu_ns(0) + process_cpu_ns(server);
    for (unsigned i = 0; i < count; i++)
        each(i);
    samples_add(us, (double)(process_cpu_ns(0) + process_cpu_ns(server) - began_ns) / 1000 / count);
}

void measure_loop(void)
{
    struct {
        const char *name;
        void (*each)(unsigned number);
        double target;
        const char *wanted;
        struct samples us;
    } rows[] = {{"the event just taken", visit_next_event, 0.5, "up to 0.5"},
                {"the same question", visit_for_type, 2, "up to 2"},
                {"another question", visit_for_each_in_turn, 3, "up to 3"}};
    const unsigned count = usual_or(1000, 20), rounds = usual_or(ROUNDS, 1);
    struct samples hget = {0};
    HCHANGE ports[ROUNDS];

    place(CPUS_TWO, PLACE_BOTH);
    char *folder = make_folder("/dev/shm");
    struct test_service *service = cluster_start(folder, NULL);
    const pid_t peer =
        !bench_options.smoke && is_installed("redis-server") ? start_redis(folder, count) : 0;
    cluster = open_cluster();
    for (unsigned i = 0; i < rounds; i++)
        ports[i] = CreateClusterNotifyPort(INVALID_HANDLE_VALUE, cluster,
                                           CLUSTER_CHANGE_RESOURCE_ADDED, 0);
    HGROUP group = CreateClusterGroup(cluster, L"all");
    for (unsigned i = 0; i < count; i++)
        if (!CloseClusterResource(CreateClusterResource(group, name_of(i), L"" TYPE, 0)))
            fail("loop: cannot create a resource");

    for (unsigned round = 0; round < rounds; round++) {
        port = ports[round];
        for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
            time_visits(rows[i].each, count, service_pid(service), &rows[i].us);
        CloseClusterNotifyPort(port);
        if (peer)
            time_visits(visit_redis, count, peer, &hget);
    }
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct line l =
            line_of("loop", 0, rows[i].name, "us CPU", &rows[i].us, peer ? &hget : NULL, "HGET");
        if (peer)
            l = line_with_target(l, l.ratio <= rows[i].target, rows[i].wanted);
        report(&l);
        samples_fini(&rows[i].us);
    }
    samples_fini(&hget);
    if (peer) {
        close(redis);
        end_program(peer);
    }
    CloseCluster(cluster);
    service_stop(service);
    remove_folder(folder);
}
