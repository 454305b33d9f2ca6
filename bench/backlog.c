/* SPDX-License-Identifier: MIT */
#include "backlog.h"

#include "base/macro.h"
#include "bench.h"
#include "cluster.h"

/* How fast one port reads a backlog. The service is stopped, events are added to its journal, and it
 * starts again; the port then continues. It reads all events from the ring or, with the smallest ring,
 * nearly all from the journal. The clock starts after the first event, so reconnecting does not
 * count. The peers replay as many events in each round. */

struct backlog {
    const char *measure, *side;
    const char *feed_size;
    unsigned events;
    double target; /* times the rate of the best peer */
    const char *target_text;
    const struct backlog_peer *equal; /* one more peer, which carries as much as we do; or NULL */
};

struct replayer {
    const struct backlog_peer *peer;
    struct samples rate;
};

static void get_one(HCHANGE port)
{
    WCHAR name[64];
    DWORD what, size = 64;
    DWORD_PTR key;
    DWORD error = GetClusterNotify(port, &key, &what, name, &size, INFINITE);
    if (error != ERROR_SUCCESS || what != CLUSTER_CHANGE_RESOURCE_STATE)
        fail("GetClusterNotify: %u", error);
}

static double drain(HCHANGE port, unsigned events)
{
    WCHAR name[64];
    DWORD what, size = 64;
    DWORD_PTR key;

    get_one(port);
    int64_t start = now_ns();
    for (unsigned i = 1; i < events; i++)
        get_one(port);
    double seconds = (double)(now_ns() - start) / 1e9;
    if (GetClusterNotify(port, &key, &what, name, &size, 0) != WAIT_TIMEOUT)
        fail("more events than were added");
    return (events - 1) / seconds / 1e6;
}

static size_t start_replayers(struct replayer *all, const struct backlog *b)
{
    const struct backlog_peer *peers[] = {&backlog_redis, &backlog_nats, &backlog_etcd, b->equal};
    size_t count = 0;
    for (size_t i = 0; i < ARRAY_SIZE(peers) && !bench_options.smoke; i++) {
        if (!peers[i] || !is_installed(peers[i]->program))
            continue;
        peers[i]->start(b->events);
        all[count++].peer = peers[i];
    }
    return count;
}

static void replay_once(struct replayer *r, unsigned events)
{
    const int64_t start = now_ns();
    r->peer->replay(events);
    samples_add(&r->rate, events * 1e3 / (double)(now_ns() - start));
}

static void report_backlog(const struct backlog *b, enum cpus cpus, struct samples *rate,
                           struct replayer *peers, size_t count)
{
    struct replayer *best = NULL;
    for (size_t i = 0; i < count; i++) {
        const struct line l =
            line_of(b->measure, cpus, peers[i].peer->name, "million/s", &peers[i].rate, NULL, NULL);
        report(&l);
        if (!best || l.median > samples_quantile(&best->rate, 0.5))
            best = &peers[i];
    }
    struct line l = line_of(b->measure, cpus, b->side, "million/s", rate, best ? &best->rate : NULL,
                            best ? best->peer->name : NULL);
    if (best)
        l = line_with_target(l, l.ratio >= b->target, b->target_text);
    report(&l);
    for (size_t i = 0; i < count; i++)
        if (peers[i].peer == b->equal) {
            l = line_of(b->measure, cpus, "beside equal events", "million/s", rate, &peers[i].rate,
                        b->equal->name);
            l = line_with_target(l, l.ratio >= b->target, "as fast as that peer");
            report(&l);
        }
}

static void run_backlog(const struct backlog *b, enum cpus cpus)
{
    const char *const extra[] = {
        "--feed-size", b->feed_size, "--keep-changes", "100000000", "--keep-bytes", "64G", NULL};
    char *folder = make_folder(bench_options.folder);
    struct samples rate = {0};
    struct replayer peers[4] = {0};

    place(cpus, PLACE_FIRST);
    const size_t count = start_replayers(peers, b);
    struct test_service *service = cluster_start(folder, extra);
    HCLUSTER cluster = open_cluster();
    HCHANGE port =
        CreateClusterNotifyPort(INVALID_HANDLE_VALUE, cluster, CLUSTER_CHANGE_RESOURCE_STATE, 1);
    for (unsigned round = 0; round < usual_or(5, 1); round++) {
        place(cpus, PLACE_FIRST);
        service_halt(service);
        cluster_add_changes(folder, b->events);
        service_again(service);
        place(cpus, PLACE_SECOND);
        samples_add(&rate, drain(port, b->events));
        for (size_t i = 0; i < count; i++)
            replay_once(&peers[i], b->events);
    }
    report_backlog(b, cpus, &rate, peers, count);
    for (size_t i = 0; i < count; i++) {
        peers[i].peer->stop();
        samples_fini(&peers[i].rate);
    }
    samples_fini(&rate);
    CloseClusterNotifyPort(port);
    CloseCluster(cluster);
    service_stop(service);
    remove_folder(folder);
}

void measure_drain(void)
{
    struct backlog b = {"drain", "GetClusterNotify",          "64M", usual_or(200000, 500),
                        2,       "2 x the best peer or more", NULL};
    for (enum cpus cpus = CPUS_ONE; cpus <= CPUS_TWO; cpus++)
        run_backlog(&b, cpus);
}

void measure_catch_up(void)
{
    struct backlog b = {"catch-up",
                        "GetClusterNotify",
                        "64K",
                        usual_or(300000, 500),
                        1,
                        "as fast as the best peer",
                        &backlog_redis_detailed};
    for (enum cpus cpus = CPUS_ONE; cpus <= CPUS_TWO; cpus++)
        run_backlog(&b, cpus);
}
