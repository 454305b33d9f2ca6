/* SPDX-License-Identifier: MIT */
#include <clusport.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backlog.h"
#include "bench.h"
#include "cluster.h"
#include "etcd.h"
#include "rate.h"
#include "support/service.h"

/* The journal that three nodes share, in a lab on this machine (tools/lab). */

#define NODES 3
#define WRITERS 64
#define ROUNDS 7
#define CHANGES_A_ROUND 30
#define MISSING_CHANGES 1000000
#define STEP_NS 1000000

struct lab {
    char name[64], folder[128];
    FILE *guard;
    unsigned leader, other;
};

/* ---- the nodes ---- */

static int run(const struct lab *l, const char *command)
{
    char *line = NULL;
    if (asprintf(&line, "'%s' --name %s %s >>'%s/lab.log' 2>&1", source_path("tools/lab"), l->name,
                 command, bench_options.folder) < 0)
        fail("no memory");
    int result = system(line);
    free(line);
    return result;
}

static void must_run(const struct lab *l, const char *command)
{
    if (run(l, command) != 0)
        fail("'tools/lab %s' failed; %s/lab.log says why", command, bench_options.folder);
}

/* It ends the lab however this program ends. */
static FILE *start_guard(const struct lab *l)
{
    char *line = NULL;
    if (asprintf(&line, "trap '' INT TERM; cat; '%s' --name %s down", source_path("tools/lab"),
                 l->name) < 0)
        fail("no memory");
    FILE *guard = popen(line, "we");
    free(line);
    return guard;
}

static void use_node(const struct lab *l, unsigned node)
{
    char path[256];
    snprintf(path, sizeof(path), "%s/node%u/clusport.sock", l->folder, node);
    setenv("CLUSPORT_SOCKET", path, 1);
}

static unsigned leader_now(const struct lab *l)
{
    char text[16384], name[16];
    DWORD size = sizeof(text);
    unsigned leader = 0;
    use_node(l, 1);
    HCLUSTER cluster = open_cluster();
    if (ClusportGetJournalStatus(cluster, text, &size) == ERROR_SUCCESS) {
        json_t *status = json_loads(text, 0, NULL);
        const char *found = json_string_value(json_object_get(status, "leader"));
        for (unsigned i = 1; found && i <= NODES; i++) {
            snprintf(name, sizeof(name), "node%u", i);
            leader = strcmp(found, name) == 0 ? i : leader;
        }
        json_decref(status);
    }
    CloseCluster(cluster);
    return leader;
}

static void find_leader(struct lab *l)
{
    while ((l->leader = leader_now(l)) == 0)
        pause_ns(STEP_NS * 100);
    l->other = l->leader % NODES + 1;
}

/* ---- one writer, and a watcher on another node ---- */

struct watcher {
    _Atomic uint64_t count;
    _Atomic int64_t at;
};

static _Noreturn void watch(struct watcher *w)
{
    HCLUSTER cluster = open_cluster();
    HCHANGE port =
        CreateClusterNotifyPort(INVALID_HANDLE_VALUE, cluster,
                                CLUSTER_CHANGE_REGISTRY_VALUE | CLUSTER_CHANGE_REGISTRY_SUBTREE, 1);
    for (;;) {
        WCHAR name[64];
        DWORD what, size = 64;
        DWORD_PTR key;
        if (!port || GetClusterNotify(port, &key, &what, name, &size, INFINITE) != ERROR_SUCCESS)
            fail("no notification");
        atomic_store(&w->at, now_ns());
        atomic_fetch_add(&w->count, 1);
    }
}

/* Changes until the watcher's port is there: it sees the last one. */
static void wait_for_watcher(struct watcher *w, HKEY key)
{
    for (uint64_t value = UINT64_MAX; atomic_load(&w->count) == 0; value--) {
        write_value(key, value);
        pause_ns(STEP_NS * 100);
    }
}

static void change_once(struct watcher *w, HKEY key, uint64_t value, struct samples *answer,
                        struct samples *event)
{
    uint64_t before = atomic_load(&w->count);
    int64_t start = now_ns();
    write_value(key, value);
    int64_t answered = now_ns();
    while (atomic_load(&w->count) == before)
        pause_ns(STEP_NS / 20);
    samples_add(answer, (double)(answered - start) / 1e3);
    samples_add(event, (double)(atomic_load(&w->at) - answered) / 1e3);
}

/* Two programs within the nodes, which send each other messages: round_trip.c. */
struct round_trips {
    FILE *answers, *asks, *times;
};

static FILE *in_node(const struct lab *l, unsigned node, const char *arguments, const char *mode)
{
    char *line = NULL;
    if (asprintf(&line, "exec '%s' --name %s node%u '%s' '%s' %s", source_path("tools/lab"),
                 l->name, node, built_path("bench/round_trip"),
                 built_path("src/replication/clusport-corosync.so"), arguments) < 0)
        fail("no memory");
    FILE *f = popen(line, mode);
    free(line);
    if (!f)
        fail("no process");
    return f;
}

static struct round_trips start_round_trips(const struct lab *l)
{
    struct round_trips r;
    char arguments[512], fifo[256];
    snprintf(fifo, sizeof(fifo), "%s/times", l->folder);
    snprintf(arguments, sizeof(arguments), "ask '%s/block' >'%s'", l->folder, fifo);
    if (mkfifo(fifo, 0600) < 0)
        fail("no fifo");
    r.answers = in_node(l, l->other, "answer", "we");
    r.asks = in_node(l, l->leader, arguments, "we");
    r.times = fopen(fifo, "re");
    if (!r.times)
        fail("no fifo");
    return r;
}

static double round_trip(struct round_trips *r)
{
    long long ns;
    if (fputc('\n', r->asks) == EOF || fflush(r->asks) != 0 || fscanf(r->times, "%lld", &ns) != 1)
        fail("no round trip");
    return (double)ns / 1e3;
}

static void report_one_writer(struct samples *answer, struct samples *event, struct samples *trips)
{
    struct line l = line_of("replication", 0, "round trip + fdatasync", "us", trips, NULL, NULL);
    report(&l);
    l = line_of("replication", 0, "one writer", "us", answer, trips, "round trip + fdatasync");
    l = line_with_target(l, l.ratio <= 1.5, "1.5 x or less");
    report(&l);
    l = line_of("replication", 0, "answer to event elsewhere", "us", event, NULL, NULL);
    l = line_with_target(l, l.median <= 1000, "1 ms or less");
    report(&l);
}

static void one_writer(const struct lab *l)
{
    struct samples answer = {0}, event = {0}, trips = {0};
    struct watcher *w = shared_memory(sizeof(*w));
    use_node(l, l->other);
    pid_t watcher = start_child();
    if (watcher == 0)
        watch(w);
    use_node(l, l->leader);
    HCLUSTER cluster = open_cluster();
    HKEY key = open_key(cluster, WRITERS);
    struct round_trips r = start_round_trips(l);
    wait_for_watcher(w, key);
    for (unsigned round = 1; round <= ROUNDS * CHANGES_A_ROUND; round++) {
        samples_add(&trips, round_trip(&r));
        change_once(w, key, round, &answer, &event);
    }
    report_one_writer(&answer, &event, &trips);
    pclose(r.asks);
    fclose(r.times);
    end_program(watcher);
    ClusterRegCloseKey(key);
    CloseCluster(cluster);
    samples_fini(&answer);
    samples_fini(&event);
    samples_fini(&trips);
}

/* ---- many writers ---- */

static void many_writers(const struct lab *l)
{
    struct samples ours = {0}, theirs = {0};
    struct gate *gate = gate_create(), *etcd_gate = gate_create();
    struct etcd etcd = {0};
    pid_t etcd_writers = 0;
    use_node(l, l->leader);
    pid_t writers = start_writers(gate, WRITERS);
    if (is_installed("etcd")) {
        etcd_start(&etcd, l->folder, NODES);
        etcd_writers = start_child();
        if (etcd_writers == 0)
            etcd_write(&etcd, WRITERS, &etcd_gate->open, &etcd_gate->done);
    }
    for (unsigned round = 0; round < ROUNDS; round++) {
        samples_add(&ours, rate_of_turn(gate));
        if (etcd_writers)
            samples_add(&theirs, rate_of_turn(etcd_gate));
    }
    end_program(writers);
    struct line line = line_of("replication", 0, "64 writers", "per second", &ours, NULL, NULL);
    if (etcd_writers) {
        end_program(etcd_writers);
        etcd_stop(&etcd);
        struct line peer =
            line_of("replication", 0, "etcd, 64 writers", "per second", &theirs, NULL, NULL);
        report(&peer);
        line = line_of("replication", 0, "64 writers", "per second", &ours, &theirs, "etcd");
        line = line_with_target(line, line.ratio >= 1.3, "1.3 x or more");
    }
    report(&line);
    samples_fini(&ours);
    samples_fini(&theirs);
}

/* ---- catching up ---- */

static void stop_service(const struct lab *l, unsigned node)
{
    char command[160];
    snprintf(command, sizeof(command),
             "node%u sh -c 'p=$(pgrep -x clusportd) && kill $p && while test -e /proc/$p; do "
             "sleep 0.1; done'",
             node);
    must_run(l, command);
}

/* Either of two. */
static int64_t wait_for_log(FILE *log, const char *what, const char *other)
{
    char line[4096];
    for (int64_t until = now_ns() + 300000000000; now_ns() < until; pause_ns(STEP_NS)) {
        while (fgets(line, sizeof(line), log))
            if (strstr(line, what) || strstr(line, other))
                return now_ns();
        clearerr(log);
    }
    fail("the log of the node does not say %s", what);
}

/* Gives two nodes changes that the third, which starts with an empty journal, has to copy from them. */
static void catch_up(const struct lab *l)
{
    char path[256];
    struct samples rate = {0}, theirs = {0};
    const bool has_etcd = is_installed("etcd");
    if (has_etcd)
        etcd_start_with_history(MISSING_CHANGES);
    for (unsigned node = 1; node <= NODES; node++)
        stop_service(l, node);
    for (unsigned node = 1; node < NODES; node++) {
        snprintf(path, sizeof(path), "%s/node%u/clusport", l->folder, node);
        cluster_add_changes(path, MISSING_CHANGES);
    }
    must_run(l, "start node1 node2");
    snprintf(path, sizeof(path), "%s/node%u/log/clusportd", l->folder, NODES);
    FILE *log = fopen(path, "re");
    if (!log)
        fail("no log of the node");
    for (unsigned round = 0; round < 3; round++) {
        if (round > 0)
            stop_service(l, NODES);
        snprintf(path, sizeof(path), "%s/node%u/clusport", l->folder, NODES);
        remove_folder(strdup(path));
        fseek(log, 0, SEEK_END);
        pid_t starter = start_child();
        if (starter == 0)
            _exit(run(l, "start node3") != 0);
        int64_t start = wait_for_log(log, "catching_up", "catching_up");
        int64_t end =
            wait_for_log(log, "caught_up", "starts_again"); /* with the history of the others */
        samples_add(&rate, MISSING_CHANGES * 1e9 / (double)(end - start));
        end_program(starter);
        if (has_etcd)
            samples_add(&theirs, MISSING_CHANGES * 1e9 / (double)etcd_time_new_member());
    }
    fclose(log);
    struct line line = line_of("replication", 0, "catching up", "changes/s", &rate, NULL, NULL);
    if (has_etcd) {
        backlog_etcd.stop();
        line = line_of("replication", 0, "etcd, a new member", "changes/s", &theirs, NULL, NULL);
        report(&line);
        line = line_of("replication", 0, "catching up", "changes/s", &rate, &theirs, "etcd");
        line = line_with_target(line, line.ratio > 1, "ahead of etcd");
    }
    report(&line);
    samples_fini(&rate);
    samples_fini(&theirs);
}

void measure_replication(void)
{
    struct lab l = {0};
    if (bench_options.smoke)
        return;
    if (geteuid() != 0 || !is_installed("corosync") || !is_installed("pacemakerd")) {
        note("replication needs root, Corosync and Pacemaker, and is skipped");
        return;
    }
    snprintf(l.name, sizeof(l.name), "bench-%d", getpid());
    snprintf(l.folder, sizeof(l.folder), "/tmp/clusport-lab-%s", l.name);
    setenv("BUILD", built_path("."), 1);
    l.guard = start_guard(&l);
    must_run(&l, "up 3");
    find_leader(&l);
    one_writer(&l);
    many_writers(&l);
    catch_up(&l);
    pclose(l.guard);
}
