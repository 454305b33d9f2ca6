/* SPDX-License-Identifier: MIT */
#include "engine/pacemaker/daemons.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/pidfd.h>
#include <sys/stat.h>

#include "base/clock.h"
#include "base/macro.h"
#include "base/proc.h"
#include "base/process_end.h"
#include "base/worker.h"
#include "engine/pacemaker/causes.h"

#define KERNEL_NAME_LENGTH 15
#define HUNG_MS 1900       /* an idle Corosync has a timer of 1.5 s */
#define AFTERMATH_MS 10000 /* when one daemon ends, the others follow */
#define LONGEST_SEARCH_TICKS 256
#define END_PATIENCE_S 1

enum { COROSYNC, PACEMAKERD };
static const char *const daemon_names[] = {
    "corosync",        "pacemakerd",       "pacemaker-based", "pacemaker-controld",
    "pacemaker-execd", "pacemaker-fenced", "pacemaker-attrd", "pacemaker-schedulerd"};
#define DAEMON_COUNT ARRAY_SIZE(daemon_names)

struct daemon_search {
    struct worker_job work;
    struct daemons *owner; /* NULL if the answer is no longer needed */
    pid_t pids[DAEMON_COUNT];
    int pidfds[DAEMON_COUNT];
};

struct daemons {
    const struct engine_options *options;
    struct node_recorder *recorder;
    struct watched_daemon {
        struct daemons *all;
        pid_t pid;
        sd_event_source *end; /* NULL while it is not watched */
    } each[DAEMON_COUNT];
    struct worker *worker;
    struct daemon_search *search; /* the one that runs, or NULL */
    bool do_run;
    unsigned ticks; /* since a daemon was last expected again */
    int64_t exited_ms;
    int64_t corosync_cpu_ns, corosync_ran_ms;
};

/* ---- the search, on a thread ---- */

/* Any user can give a process one of these names, and a container can run its own cluster. */
static bool is_node_daemon(pid_t pid, size_t index, struct proc_stat *ret)
{
    char path[48], parent[PROC_NAME_SIZE];
    struct stat own, other;
    snprintf(path, sizeof(path), "/proc/%d/ns/net", (int)pid);
    if (!proc_read_stat(pid, ret) || ret->is_zombie || stat("/proc/self/ns/net", &own) < 0 ||
        stat(path, &other) < 0 || own.st_ino != other.st_ino)
        return false;
    proc_read_name(ret->parent, parent);
    snprintf(path, sizeof(path), "/proc/%d", (int)(index > PACEMAKERD ? ret->parent : pid));
    return stat(path, &other) == 0 && other.st_uid == 0 &&
           (index > PACEMAKERD) == (strcmp(parent, daemon_names[PACEMAKERD]) == 0);
}

/* Takes the oldest process of each name: a younger one may be `corosync -v`. */
static void run_daemon_search(struct worker_job *work)
{
    struct daemon_search *s = container_of(work, struct daemon_search, work);
    _cleanup_(proc_list_close) struct proc_list list = {0};
    uint64_t started[DAEMON_COUNT] = {0};
    char name[PROC_NAME_SIZE];
    struct proc_stat stat;
    proc_list_open(&list);
    for (pid_t pid; (pid = proc_list_next(&list));) {
        size_t k = 0;
        proc_read_name(pid, name);
        while (k < DAEMON_COUNT && strncmp(name, daemon_names[k], KERNEL_NAME_LENGTH) != 0)
            k++;
        _cleanup_close_ int pidfd = k < DAEMON_COUNT ? pidfd_open(pid, 0) : -1;
        if (pidfd < 0 || !is_node_daemon(pid, k, &stat) ||
            (s->pidfds[k] >= 0 && stat.start_ticks >= started[k]))
            continue;
        cleanup_close(&s->pidfds[k]);
        s->pidfds[k] = TAKE_FD(pidfd);
        s->pids[k] = pid;
        started[k] = stat.start_ticks;
    }
}

/* ---- on the loop ---- */

static int on_daemon_end(sd_event_source *, int fd, uint32_t, void *daemon)
{
    struct watched_daemon *w = daemon;
    struct daemons *d = w->all;
    const int end = process_end_read(fd, w->pid);
    const int64_t now_ms = clock_now_ms(CLOCK_BOOTTIME);
    const bool is_corosync = w == &d->each[COROSYNC];
    char how[PROCESS_END_TEXT_SIZE];
    w->end = sd_event_source_disable_unref(w->end);
    d->ticks = 0;
    /* On older kernels a clean exit is often unknown too. */
    if (!is_corosync && process_end_may_be_kill(end) &&
        (end != PROCESS_END_UNKNOWN || process_end_lacks_memory()))
        causes_tell_kill(d->options, daemon_names[w - d->each], process_end_format(end, how));
    if (is_corosync)
        node_recorder_set(d->recorder, FACT_COROSYNC_HUNG, NULL, false, 0);
    else if (end == 0 || (d->exited_ms > 0 && now_ms - d->exited_ms < AFTERMATH_MS))
        return 0;
    d->exited_ms = now_ms;
    /* Pacemaker's daemons allow no such guess: systemd stops them when the kernel kills an
     * application. */
    const bool seems_killed =
        is_corosync && end == PROCESS_END_UNKNOWN && process_end_lacks_memory();
    node_recorder_add_exit(d->recorder, daemon_names[w - d->each],
                           seems_killed ? PROCESS_END_GUESSED_KILL : end);
    return 0;
}

static void on_daemons_found(struct worker_job *work)
{
    struct daemon_search *s = container_of(work, struct daemon_search, work);
    struct daemons *d = s->owner;
    for (size_t k = 0; k < DAEMON_COUNT; k++) {
        struct watched_daemon *w = d ? &d->each[k] : NULL;
        /* A daemon that has ended during the search has its fact. */
        if (w && !w->end && s->pidfds[k] >= 0 && s->pids[k] != w->pid &&
            sd_event_add_io(d->options->loop, &w->end, s->pidfds[k], EPOLLIN, on_daemon_end, w) >=
                0) {
            sd_event_source_set_io_fd_own(w->end, true);
            sd_event_source_set_priority(w->end, SD_EVENT_PRIORITY_IMPORTANT);
            w->all = d;
            w->pid = s->pids[k];
        } else {
            cleanup_close(&s->pidfds[k]);
        }
    }
    if (d)
        d->search = NULL;
    free(s);
}

static void search_missing_daemons(struct daemons *d)
{
    size_t k = 0;
    while (k < DAEMON_COUNT && d->each[k].end)
        k++;
    if (k == DAEMON_COUNT || !d->do_run || d->search || !(d->search = malloc(sizeof(*d->search))))
        return;
    *d->search = (struct daemon_search){
        .work = {.run = run_daemon_search, .done = on_daemons_found}, .owner = d};
    memset(d->search->pidfds, -1, sizeof(d->search->pidfds));
    worker_submit(d->worker, &d->search->work);
}

void daemons_expect(struct daemons *d, bool do_run)
{
    if (d->do_run == do_run)
        return;
    d->do_run = do_run;
    d->ticks = 0;
    search_missing_daemons(d);
}

/* Without this fact a node whose Corosync hangs would seem to have stopped running. */
static void check_corosync_runs(struct daemons *d, bool was_paused)
{
    const int64_t now_ms = clock_now_ms(CLOCK_BOOTTIME);
    struct timespec used = {0};
    clockid_t clock;
    if (!daemons_have_corosync(d) || clock_getcpuclockid(d->each[COROSYNC].pid, &clock) != 0 ||
        clock_gettime(clock, &used) < 0 || was_paused ||
        timespec_to_ns(&used) != d->corosync_cpu_ns)
        d->corosync_ran_ms = now_ms;
    d->corosync_cpu_ns = timespec_to_ns(&used);
    node_recorder_set(d->recorder, FACT_COROSYNC_HUNG, NULL, now_ms - d->corosync_ran_ms >= HUNG_MS,
                      now_ms - d->corosync_ran_ms);
}

void daemons_tick(struct daemons *d, bool was_paused)
{
    check_corosync_runs(d, was_paused);
    d->ticks++;
    if ((d->ticks & (d->ticks - 1)) == 0 || d->ticks % LONGEST_SEARCH_TICKS == 0)
        search_missing_daemons(d);
}

bool daemons_have_corosync(const struct daemons *d)
{
    return d->each[COROSYNC].end != NULL;
}

int daemons_create(const struct engine_options *options, struct node_recorder *recorder,
                   struct daemons **ret)
{
    struct daemons *d = calloc(1, sizeof(*d));
    const int r = d ? worker_create(options->loop, "find-daemons", 1, &d->worker) : -ENOMEM;
    if (r < 0) {
        free(d);
        return r;
    }
    d->options = options;
    d->recorder = recorder;
    *ret = d;
    return 0;
}

void daemons_destroy(struct daemons *d)
{
    if (!d)
        return;
    if (d->search)
        d->search->owner = NULL;
    worker_abandon(d->worker, END_PATIENCE_S);
    for (size_t k = 0; k < DAEMON_COUNT; k++)
        sd_event_source_disable_unref(d->each[k].end);
    free(d);
}
