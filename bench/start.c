/* SPDX-License-Identifier: MIT */
#include <clusport.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <wchar.h>

#include "base/macro.h"
#include "bench.h"
#include "cluster.h"
#include "etcd.h"

/* Measures a program's start: it connects, creates a port, and reads the state, owner and type of
 * each resource. The reference is a new connection to etcd, and one ranged read of as many keys. A
 * large registry must add nothing to that. */

#define RESOURCES_A_GROUP 10
#define CREATORS 16
#define ROUNDS 9
#define NAME_SIZE 64
#define FEW_RESOURCES 100
#define VALUES_A_KEY 1000
#define REGISTRY_ROUNDS 51

struct creation {
    HCLUSTER cluster;
    unsigned first_group, groups;
};

static void *create_some(void *argument)
{
    const struct creation *c = argument;
    WCHAR name[NAME_SIZE];
    for (unsigned g = c->first_group; g < c->groups; g += CREATORS) {
        swprintf(name, NAME_SIZE, L"Group %u", g);
        HGROUP group = CreateClusterGroup(c->cluster, name);
        for (unsigned i = 0; i < RESOURCES_A_GROUP; i++) {
            swprintf(name, NAME_SIZE, L"Application %u", g * RESOURCES_A_GROUP + i);
            if (!CloseClusterResource(
                    CreateClusterResource(group, name, L"Generic Application", 0)))
                fail("no resource: %u", GetLastError());
        }
        CloseClusterGroup(group);
    }
    return NULL;
}

static void create_resources(unsigned count)
{
    struct creation all[CREATORS];
    pthread_t threads[CREATORS];
    HCLUSTER cluster = open_cluster();
    for (unsigned i = 0; i < CREATORS; i++) {
        all[i] = (struct creation){cluster, i, count / RESOURCES_A_GROUP};
        if (pthread_create(&threads[i], NULL, create_some, &all[i]) != 0)
            fail("no thread");
    }
    for (unsigned i = 0; i < CREATORS; i++)
        pthread_join(threads[i], NULL);
    CloseCluster(cluster);
}

/* ---- the ways to read; each returns the number of resources ---- */

static unsigned read_nothing(HCLUSTER)
{
    return 0;
}

static unsigned read_one_by_one(HCLUSTER cluster)
{
    HCLUSENUM all = ClusterOpenEnum(cluster, CLUSTER_ENUM_RESOURCE);
    for (DWORD i = 0;; i++) {
        WCHAR name[NAME_SIZE], node[NAME_SIZE], group[NAME_SIZE], type[NAME_SIZE];
        DWORD kind, size = NAME_SIZE, node_size = NAME_SIZE, group_size = NAME_SIZE;
        if (ClusterEnum(all, i, &kind, name, &size) != ERROR_SUCCESS) {
            ClusterCloseEnum(all);
            return i;
        }
        HRESOURCE r = OpenClusterResource(cluster, name);
        if (GetClusterResourceState(r, node, &node_size, group, &group_size) < 0 ||
            ClusterResourceControl(r, NULL, CLUSCTL_RESOURCE_GET_RESOURCE_TYPE, NULL, 0, type,
                                   sizeof(type), NULL) != ERROR_SUCCESS)
            fail("a resource cannot be read");
        CloseClusterResource(r);
    }
}

/* Only groups have their states and owners here. */
static unsigned read_enum_items(HCLUSTER cluster)
{
    static const WCHAR names[] = L"Type\0";
    uint64_t item[256];
    DWORD count = 0;
    HGROUPENUMEX groups = ClusterGroupOpenEnumEx(cluster, NULL, 0, NULL, 0, 0);
    while (ClusterGroupEnumEx(groups, count, (void *)item, &(DWORD){sizeof(item)}) == 0)
        count++;
    ClusterGroupCloseEnumEx(groups);
    if (count == 0)
        fail("the groups cannot be read");
    HRESENUMEX all = ClusterResourceOpenEnumEx(cluster, names, sizeof(names), NULL, 0, 0);
    count = 0;
    while (ClusterResourceEnumEx(all, count, (void *)item, &(DWORD){sizeof(item)}) == 0)
        count++;
    ClusterResourceCloseEnumEx(all);
    return count;
}

static unsigned read_snapshot_port(HCLUSTER cluster)
{
    const CLUSPORT_OPTIONS options = {.cbSize = sizeof(options), .fSnapshot = TRUE};
    const CLUSPORT_FILTER filter = {.cbSize = sizeof(filter), .pszKinds = "resource.*"};
    CLUSPORT_NOTIFICATION *n;
    HCHANGE port;
    unsigned count = 0;
    if (ClusportCreatePort(cluster, &filter, 1, &options, &port) != ERROR_SUCCESS)
        fail("no port");
    for (; ClusportGetNotification(port, 0, &n) == ERROR_SUCCESS; count++)
        ClusportFreeNotification(n);
    CloseClusterNotifyPort(port);
    return count;
}

static const struct {
    const char *name;
    unsigned (*read)(HCLUSTER cluster);
} ways[] = {{"only a port", read_nothing},
            {"one by one", read_one_by_one},
            {"EnumEx", read_enum_items},
            {"snapshot", read_snapshot_port}};

static void start_once(unsigned way, unsigned count)
{
    HCLUSTER cluster = open_cluster();
    HCHANGE port = ways[way].read == read_snapshot_port
                       ? NULL
                       : CreateClusterNotifyPort(INVALID_HANDLE_VALUE, cluster,
                                                 CLUSTER_CHANGE_RESOURCE_STATE, 1);
    if (ways[way].read(cluster) != (way == 0 ? 0 : count))
        fail("%s: resources are missing", ways[way].name);
    if (port)
        CloseClusterNotifyPort(port);
    CloseCluster(cluster);
}

struct costs {
    struct samples wall, cpu; /* milliseconds; the CPU time is that of program and server */
};

struct stopwatch {
    pid_t server;
    int64_t wall, cpu;
};

static struct stopwatch start_stopwatch(pid_t server)
{
    const int64_t cpu = process_cpu_ns(0) + process_cpu_ns(server);
    return (struct stopwatch){.server = server, .wall = now_ns(), .cpu = cpu};
}

static void add_costs(struct costs *c, const struct stopwatch *w)
{
    samples_add(&c->wall, (double)(now_ns() - w->wall) / 1e6);
    samples_add(&c->cpu, (double)(process_cpu_ns(0) + process_cpu_ns(w->server) - w->cpu) / 1e6);
}

static void costs_fini(struct costs *c)
{
    samples_fini(&c->wall);
    samples_fini(&c->cpu);
}

static void report_costs(unsigned count, const char *name, struct costs *c, struct costs *etcd)
{
    char side[NAME_SIZE];
    snprintf(side, sizeof(side), "%u, %s", count, name);
    struct line l = line_of("start", 0, side, "ms", &c->wall, etcd ? &etcd->wall : NULL, "etcd");
    report(&l);
    l = line_of("start", 0, side, "ms of CPU", &c->cpu, etcd ? &etcd->cpu : NULL, "etcd");
    report(&l);
}

static void compare_with_etcd(unsigned count)
{
    struct costs ours[ARRAY_SIZE(ways)] = {0}, peer = {0};
    const bool has_etcd = !bench_options.smoke && is_installed("etcd");
    char *folder = make_folder(bench_options.folder);
    struct test_service *service = cluster_start(folder, NULL);
    const pid_t etcd = has_etcd ? etcd_start_with_resources(count) : 0;
    create_resources(count);
    for (unsigned round = 0; round < usual_or(ROUNDS, 1); round++) {
        for (unsigned way = 0; way < ARRAY_SIZE(ways); way++) {
            const struct stopwatch w = start_stopwatch(service_pid(service));
            start_once(way, count);
            add_costs(&ours[way], &w);
        }
        if (has_etcd) {
            const struct stopwatch w = start_stopwatch(etcd);
            etcd_read_resources(count);
            add_costs(&peer, &w);
        }
    }
    if (has_etcd) {
        report_costs(count, "etcd", &peer, NULL);
        etcd_stop_resources();
    }
    for (unsigned way = 0; way < ARRAY_SIZE(ways); way++) {
        report_costs(count, ways[way].name, &ours[way], has_etcd ? &peer : NULL);
        costs_fini(&ours[way]);
    }
    costs_fini(&peer);
    service_stop(service);
    remove_folder(folder);
}

/* ---- beside a large registry ---- */

static void add_registry_values(unsigned values)
{
    HCLUSTER cluster = open_cluster();
    for (unsigned done = 0; done < values; done += VALUES_A_KEY) {
        HKEY key = open_key(cluster, done);
        HREGBATCH batch;
        LONG error = ClusterRegCreateBatch(key, &batch);
        for (DWORD i = 0; i < VALUES_A_KEY && error == ERROR_SUCCESS; i++) {
            WCHAR name[NAME_SIZE];
            swprintf(name, NAME_SIZE, L"Value %u", i);
            error =
                ClusterRegBatchAddCommand(batch, CLUSREG_SET_VALUE, name, REG_DWORD, &i, sizeof(i));
        }
        if (error != ERROR_SUCCESS || ClusterRegCloseBatch(batch, TRUE, NULL) != ERROR_SUCCESS)
            fail("the registry cannot be filled");
        ClusterRegCloseKey(key);
    }
    CloseCluster(cluster);
}

static void run_status_command(void)
{
    const char *argv[] = {built_path("src/cli/clusport"), "status", NULL};
    _cleanup_free_ char *output = NULL, *error = NULL;
    if (run_program(argv, &output, &error) != 0)
        fail("clusport status: %s", error);
}

static void start_with_snapshot(void)
{
    HCLUSTER cluster = open_cluster();
    if (read_snapshot_port(cluster) != FEW_RESOURCES)
        fail("snapshot: resources are missing");
    CloseCluster(cluster);
}

static void compare_registries_by(const char *name, void (*run)(void),
                                  struct test_service *const services[2])
{
    struct samples ms[2] = {0};
    for (unsigned round = 0; round < usual_or(REGISTRY_ROUNDS, 1); round++)
        for (unsigned i = 0; i < 2; i++) {
            service_select(services[i]);
            const int64_t start = now_ns();
            run();
            samples_add(&ms[i], (double)(now_ns() - start) / 1e6);
        }
    struct line l = line_of("start", 0, name, "ms", &ms[1], &ms[0], "an empty registry");
    l = line_with_target(l, l.ratio <= 1.3, "1.3 x or less");
    report(&l);
    samples_fini(&ms[0]);
    samples_fini(&ms[1]);
}

static void compare_registries(void)
{
    char *folders[2];
    struct test_service *services[2];
    for (unsigned i = 0; i < 2; i++) {
        folders[i] = make_folder(bench_options.folder);
        services[i] = cluster_start(folders[i], NULL);
        create_resources(FEW_RESOURCES);
    }
    add_registry_values(usual_or(100000, VALUES_A_KEY));
    compare_registries_by("registry, status", run_status_command, services);
    compare_registries_by("registry, snapshot", start_with_snapshot, services);
    for (unsigned i = 0; i < 2; i++) {
        service_stop(services[i]);
        remove_folder(folders[i]);
    }
}

void measure_start(void)
{
    compare_with_etcd(usual_or(1000, 20));
    if (!bench_options.smoke)
        compare_with_etcd(10000);
    compare_registries();
}
