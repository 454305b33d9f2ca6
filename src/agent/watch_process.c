/* SPDX-License-Identifier: MIT */
#include "agent/watch_process.h"

#include <errno.h>
#include <string.h>
#include <sys/epoll.h>

#include "agent/pid_file.h"
#include "agent/process_find.h"
#include "base/macro.h"
#include "base/process_end.h"
#include "base/text.h"
#include "base/worker.h"

/* A program that ends on purpose has this time to come back before the resource is checked. The
 * same time limits the reading of a pid file, whose disk may not answer. */
#define MOMENT_US 1000000
#define RETURN_POLL_US 250000
#define FIRST_REPEAT_US 2000000
#define END_PATIENCE_S 1
#define MAX_LOOKS 4 /* threads, so that a disk that does not answer delays no others */

/* Searches that need the list of all processes wait for the next round, which reads it once for
 * them all. So no list is older than its search. Each listed process delays later rounds by about
 * ten times its cost, so that a stream of starts does not get a list for each. Rounds may be ahead
 * of that pace by the allowance, so that a few starts do not wait. */
#define ROUND_US_PER_PROCESS 200
#define ROUND_ALLOWANCE_US 500000
#define ROUND_ACCURACY_US 1000

enum process_state {
    PROCESS_UNKNOWN, /* to WATCHED when one is found */
    PROCESS_WATCHED, /* to ENDED */
    /* to WATCHED when the pid file names another one, else to UNKNOWN or LOST with changed() */
    PROCESS_ENDED,
    /* an observer waits for it: to WATCHED with changed() when the pid file names another one */
    PROCESS_LOST,
};

struct process_watcher {
    const struct watch_options *options;
    struct watched_process *first;   /* those in PROCESS_WATCHED */
    struct worker *searches, *looks; /* a search can take long, and a look must not wait for it */
    struct process_search *waiting, **waiting_end; /* for the next round; each is in a job */
    sd_event_source *next_round;
    uint64_t paced_until_us;
    bool is_in_round;
};

struct watched_process {
    struct process_watcher *watcher;
    struct watched_process *next, **at;
    char *resource_id;
    enum process_state state;
    pid_t pid;      /* id of the last process that was found */
    int last_end;   /* how it has ended: base/process_end.h */
    char *pid_file; /* NULL if unknown */
    sd_event_source *end, *moment;
    bool had_moment;
    bool is_guess;                         /* the last search has only guessed the process */
    struct process_job *job;               /* job that runs for this process, or NULL */
    struct process_job *dead_start_search; /* the last search, if an observer's watch repeats it */
    uint64_t repeat_us;
    unsigned renewals; /* renewals since a process was last known */
    int64_t start_began, start_ended;
    struct parameters defaults; /* the agent's defaults, between two searches */
    bool has_defaults;
    void (*changed)(void *context, enum watched_change change);
    void *context;
};

/* A job searches for the process, or reads its pid file, on a thread. */
struct process_job {
    struct worker_job work;
    struct watched_process *owner; /* NULL if the answer is no longer needed */
    struct process_search search;
    bool needs_round;
    char *pid_file; /* the file to read */
    enum pid_file_state pid_file_state;
};

struct search_round {
    struct worker_job work;
    struct process_watcher *watcher;
    struct process_search *searches;
    size_t listed;
    pid_t taken[]; /* the watched processes, and 0 */
};

static struct process_job *job_of_search(struct process_search *s)
{
    return container_of(s, struct process_job, search);
}

static void process_job_free(struct process_job *j)
{
    if (!j)
        return;
    process_search_fini(&j->search);
    free(j->pid_file);
    free(j);
}

static void process_job_forget(struct watched_process *p)
{
    if (p->job)
        p->job->owner = NULL;
    p->job = NULL;
}

static bool has_observer(const struct watched_process *p)
{
    return p->watcher->options->observe != NULL;
}

static void set_process_timer(struct watched_process *p, uint64_t usec)
{
    sd_event_source_set_time_relative(p->moment, usec);
    sd_event_source_set_enabled(p->moment, SD_EVENT_ONESHOT);
}

static void forget_ended_process(struct watched_process *p)
{
    process_job_forget(p);
    sd_event_source_set_enabled(p->moment, SD_EVENT_OFF);
    free(TAKE_PTR(p->pid_file));
    p->state = PROCESS_UNKNOWN;
    p->renewals = 0;
    p->repeat_us = 0;
}

static void report_process_end(struct watched_process *p, enum watched_change change)
{
    if (has_observer(p)) {
        process_job_forget(p);
        p->state = PROCESS_LOST;
        if (p->pid_file)
            set_process_timer(p, RETURN_POLL_US);
    } else {
        forget_ended_process(p);
    }
    p->changed(p->context, change);
}

/* ---- a process that is watched ---- */

static void start_pid_file_read(struct watched_process *p);

static void enter_watched_list(struct watched_process *p)
{
    p->next = p->watcher->first;
    p->at = &p->watcher->first;
    if (p->next)
        p->next->at = &p->next;
    p->watcher->first = p;
}

static void leave_watched_list(const struct watched_process *p)
{
    *p->at = p->next;
    if (p->next)
        p->next->at = p->at;
}

static int on_process_end(sd_event_source *, int fd, uint32_t, void *userdata)
{
    struct watched_process *p = userdata;

    p->last_end = process_end_read(fd, p->pid);
    p->end = sd_event_source_disable_unref(p->end);
    p->state = PROCESS_ENDED;
    leave_watched_list(p);
    p->had_moment = false;
    if (p->pid_file)
        start_pid_file_read(p);
    else
        report_process_end(p, WATCHED_DIED);
    return 0;
}

/* Takes *pidfd on success. */
static void begin_to_watch(struct watched_process *p, pid_t pid, int *pidfd)
{
    /* Without descriptors or memory a later check tries again. */
    if (sd_event_add_io(p->watcher->options->loop, &p->end, *pidfd, EPOLLIN, on_process_end, p) < 0)
        return;
    sd_event_source_set_io_fd_own(p->end, true);
    TAKE_FD(*pidfd);
    sd_event_source_set_enabled(p->moment, SD_EVENT_OFF);
    p->pid = pid;
    p->last_end = PROCESS_END_UNKNOWN;
    p->state = PROCESS_WATCHED;
    enter_watched_list(p);
    p->renewals = 0;
}

/* ---- reading the pid file of a process that has ended ---- */

static void run_pid_file_read(struct worker_job *work)
{
    struct process_job *j = container_of(work, struct process_job, work);
    j->pid_file_state = pid_file_open(j->pid_file, &j->search.pid, &j->search.pidfd);
}

static void finish_pid_file_read(struct worker_job *work)
{
    struct process_job *j = container_of(work, struct process_job, work);
    struct watched_process *p = j->owner;

    if (p) {
        const bool was_lost = p->state == PROCESS_LOST;
        p->job = NULL;
        if (j->pid_file_state == PID_FILE_RUNS && j->search.pid != p->pid)
            begin_to_watch(p, j->search.pid, &j->search.pidfd);
        if (p->state == PROCESS_LOST)
            set_process_timer(p, RETURN_POLL_US);
        else if (was_lost)
            p->changed(p->context, WATCHED_BACK);
        else if (p->state == PROCESS_ENDED && j->pid_file_state != PID_FILE_GONE)
            report_process_end(p, WATCHED_DIED);
        else if (p->state == PROCESS_ENDED && (p->had_moment || has_observer(p)))
            report_process_end(p, WATCHED_STOPPED);
    }
    process_job_free(j);
}

static struct process_job *process_job_new(struct watched_process *p)
{
    struct process_job *j = calloc(1, sizeof(*j));

    if (!j)
        return NULL;
    j->owner = p;
    j->search.pidfd = -1;
    return j;
}

static void start_pid_file_read(struct watched_process *p)
{
    struct process_job *j = process_job_new(p);

    if (j)
        j->pid_file = strdup(p->pid_file);
    if (!j || !j->pid_file) {
        process_job_free(j);
        report_process_end(p, WATCHED_STOPPED); /* the end may have been intended */
        return;
    }
    j->work = (struct worker_job){.run = run_pid_file_read, .done = finish_pid_file_read};
    p->job = j;
    if (p->state == PROCESS_ENDED)
        set_process_timer(p, MOMENT_US);
    worker_submit(p->watcher->looks, &j->work);
}

static void start_process_search(struct watched_process *p, const char *agent,
                                 const struct parameters *parameters);

static int on_moment_passed(sd_event_source *, uint64_t, void *userdata)
{
    struct watched_process *p = userdata;

    if (p->state == PROCESS_UNKNOWN) {
        if (!p->job)
            start_process_search(p, p->dead_start_search->search.agent,
                                 &p->dead_start_search->search.parameters);
        return 0;
    }
    if (p->state == PROCESS_ENDED && (p->job || p->had_moment)) {
        report_process_end(p, WATCHED_STOPPED);
        return 0;
    }
    p->had_moment = true;
    start_pid_file_read(p);
    return 0;
}

/* ---- a search ---- */

static void run_process_search(struct worker_job *work)
{
    struct process_job *j = container_of(work, struct process_job, work);
    j->needs_round = !process_search_alone(&j->search);
}

/* Keeps the defaults of the agent's metadata for the next search. */
static void keep_defaults(struct watched_process *p, struct process_search *s)
{
    p->defaults = s->defaults;
    p->has_defaults = s->has_defaults;
    s->defaults = (struct parameters){0};
}

static void take_defaults(struct watched_process *p, struct process_search *s)
{
    s->defaults = p->defaults;
    s->has_defaults = p->has_defaults;
    p->defaults = (struct parameters){0};
    p->has_defaults = false;
}

static bool is_watched_for_another(const struct watched_process *p, pid_t pid)
{
    for (const struct watched_process *other = p->watcher->first; other; other = other->next)
        if (other->pid == pid)
            return true;
    return false;
}

/* An observer does not hear of the monitors that succeed, so the watch repeats the search itself,
 * at growing intervals. The program may be down for a moment. Takes the job. */
static void repeat_search_later(struct watched_process *p, struct process_job *j)
{
    process_job_free(p->dead_start_search);
    p->dead_start_search = j;
    p->repeat_us = p->repeat_us ? 2 * p->repeat_us : FIRST_REPEAT_US;
    set_process_timer(p, p->repeat_us);
}

static void finish_process_search(struct process_job *j)
{
    struct watched_process *p = j->owner;
    struct process_search *s = &j->search;

    if (p) {
        keep_defaults(p, s);
        p->is_guess = s->is_guess;
        p->job = NULL;
    }
    if (p && s->is_guess && has_observer(p))
        p = NULL; /* the end of an unrelated process must not be reported as a crash */
    if (p && (s->is_outdated || (s->is_guess && is_watched_for_another(p, s->pid)))) {
        start_process_search(p, s->agent, &s->parameters);
    } else if (p && s->pidfd >= 0) {
        begin_to_watch(p, s->pid, &s->pidfd);
        free(p->pid_file);
        p->pid_file = TAKE_PTR(s->pid_file);
    } else if (p && s->pid > 0 && s->pid != p->pid) {
        /* The process ended after the agent's answer. This is reported once, because some agents
         * accept it. */
        p->pid = s->pid;
        p->last_end = PROCESS_END_UNKNOWN;
        free(p->pid_file);
        p->pid_file = TAKE_PTR(s->stale_file);
        report_process_end(p, WATCHED_STOPPED);
    } else if (p && has_observer(p)) {
        repeat_search_later(p, j);
        return;
    }
    process_job_free(j);
}

/* ---- rounds of searches ---- */

static void plan_search_round(struct process_watcher *w);

static void finish_process_searches(struct process_search *first)
{
    while (first) {
        struct process_job *j = job_of_search(first);
        first = first->next;
        finish_process_search(j);
    }
}

static void run_search_round(struct worker_job *work)
{
    struct search_round *r = container_of(work, struct search_round, work);
    r->listed = process_search_together(r->searches, r->taken);
}

static void finish_search_round(struct worker_job *work)
{
    _cleanup_free_ struct search_round *r = container_of(work, struct search_round, work);
    struct process_watcher *w = r->watcher;

    w->paced_until_us += r->listed * ROUND_US_PER_PROCESS;
    w->is_in_round = false;
    finish_process_searches(r->searches);
    plan_search_round(w);
}

/* Frees the searches that are no longer needed, because they could take another one's guess. */
static struct process_search *take_waiting_searches(struct process_watcher *w)
{
    for (struct process_search **at = &w->waiting; *at;) {
        struct process_job *j = job_of_search(*at);
        if (j->owner) {
            at = &j->search.next;
            continue;
        }
        *at = j->search.next;
        process_job_free(j);
    }
    w->waiting_end = &w->waiting;
    return TAKE_PTR(w->waiting);
}

static void begin_search_round(struct process_watcher *w)
{
    struct process_search *searches = take_waiting_searches(w);
    size_t count = 0;

    for (const struct watched_process *p = w->first; p; p = p->next)
        count++;
    struct search_round *r = searches ? calloc(1, sizeof(*r) + (count + 1) * sizeof(pid_t)) : NULL;
    if (!r) {
        finish_process_searches(searches); /* a later check tries again */
        return;
    }
    r->work = (struct worker_job){.run = run_search_round, .done = finish_search_round};
    r->watcher = w;
    r->searches = searches;
    for (const struct watched_process *p = w->first; p; p = p->next)
        r->taken[--count] = p->pid;
    w->is_in_round = true;
    worker_submit(w->searches, &r->work);
}

static void plan_search_round(struct process_watcher *w)
{
    uint64_t now_us = 0;

    if (w->is_in_round || !w->waiting)
        return;
    sd_event_now(w->options->loop, CLOCK_MONOTONIC, &now_us);
    w->paced_until_us = MAX(w->paced_until_us, now_us);
    if (w->paced_until_us <= now_us + ROUND_ALLOWANCE_US) {
        begin_search_round(w);
        return;
    }
    sd_event_source_set_time(w->next_round, w->paced_until_us - ROUND_ALLOWANCE_US);
    sd_event_source_set_enabled(w->next_round, SD_EVENT_ONESHOT);
}

static int on_search_round_due(sd_event_source *, uint64_t, void *watcher)
{
    plan_search_round(watcher);
    return 0;
}

/* ---- the beginning of a search ---- */

static void continue_process_search(struct worker_job *work)
{
    struct process_job *j = container_of(work, struct process_job, work);

    if (!j->owner || !j->needs_round) {
        finish_process_search(j);
        return;
    }
    struct process_watcher *w = j->owner->watcher;
    *w->waiting_end = &j->search;
    w->waiting_end = &j->search.next;
    plan_search_round(w);
}

static int copy_parameters(const struct parameters *from, struct parameters *to)
{
    for (size_t i = 0; from && i < from->count; i++)
        if (parameters_add(to, from->items[i].name, from->items[i].value) < 0)
            return -ENOMEM;
    return 0;
}

static void start_process_search(struct watched_process *p, const char *agent,
                                 const struct parameters *parameters)
{
    const struct watch_options *o = p->watcher->options;
    struct process_job *j = process_job_new(p);

    if (!j)
        return;
    struct process_search *s = &j->search;
    s->ocf_path = strdup(o->ocf_path);
    s->scratch = strdup(o->scratch);
    s->resource_id = strdup(p->resource_id);
    s->agent = strdup(agent);
    s->start_began = p->start_began;
    s->start_ended = p->start_ended;
    if (!s->ocf_path || !s->scratch || !s->resource_id || !s->agent ||
        copy_parameters(parameters, &s->parameters) < 0) {
        process_job_free(j);
        return;
    }
    take_defaults(p, s);
    j->work = (struct worker_job){.run = run_process_search, .done = continue_process_search};
    p->job = j;
    worker_submit(p->watcher->searches, &j->work);
}

/* ---- for the watch ---- */

void watched_process_renew(struct watched_process *p, const struct watched_resource *r)
{
    const char *agent = strncmp(r->agent, "ocf:", 4) == 0 ? r->agent + 4 : NULL;

    if (r->start_began > 0) {
        p->start_began = r->start_began;
        p->start_ended = r->start_ended;
    }
    if (!agent || !strchr(agent, ':') || p->state != PROCESS_UNKNOWN || p->job)
        return;
    /* A resource without a process, such as an address, is searched at growing intervals. */
    const unsigned n = ++p->renewals;
    if ((n & (n - 1)) == 0)
        start_process_search(p, agent, r->parameters);
}

pid_t watched_process_pid(const struct watched_process *p)
{
    return p->state == PROCESS_WATCHED ? p->pid : 0;
}

pid_t watched_process_last_pid(const struct watched_process *p)
{
    return p->pid;
}

int watched_process_last_end(const struct watched_process *p)
{
    return p->last_end;
}

bool watched_process_is_guess(const struct watched_process *p)
{
    return p->is_guess;
}

void watched_process_forget_loss(struct watched_process *p)
{
    if (p->state == PROCESS_LOST)
        forget_ended_process(p);
}

struct watched_process *
watched_process_create(struct process_watcher *w, const char *resource_id,
                       void (*changed)(void *context, enum watched_change change), void *context)
{
    struct watched_process *p = calloc(1, sizeof(*p));

    if (!p)
        return NULL;
    *p = (struct watched_process){.watcher = w, .changed = changed, .context = context};
    p->resource_id = strdup(resource_id);
    if (p->resource_id &&
        sd_event_add_time(w->options->loop, &p->moment, CLOCK_MONOTONIC, 0, 0, on_moment_passed,
                          p) >= 0 &&
        sd_event_source_set_enabled(p->moment, SD_EVENT_OFF) >= 0)
        return p;
    watched_process_destroy(p);
    return NULL;
}

void watched_process_destroy(struct watched_process *p)
{
    if (!p)
        return;
    process_job_forget(p);
    if (p->state == PROCESS_WATCHED)
        leave_watched_list(p);
    sd_event_source_disable_unref(p->end);
    sd_event_source_disable_unref(p->moment);
    process_job_free(p->dead_start_search);
    parameters_fini(&p->defaults);
    free(p->resource_id);
    free(p->pid_file);
    free(p);
}

struct process_watcher *process_watcher_create(const struct watch_options *o)
{
    struct process_watcher *w = calloc(1, sizeof(*w));

    if (!w)
        return NULL;
    w->options = o;
    w->waiting_end = &w->waiting;
    if (sd_event_add_time(o->loop, &w->next_round, CLOCK_MONOTONIC, 0, ROUND_ACCURACY_US,
                          on_search_round_due, w) >= 0 &&
        sd_event_source_set_enabled(w->next_round, SD_EVENT_OFF) >= 0 &&
        worker_create(o->loop, "find-process", 1, &w->searches) >= 0 &&
        worker_create(o->loop, "read-pid-file", MAX_LOOKS, &w->looks) >= 0)
        return w;
    process_watcher_destroy(w);
    return NULL;
}

void process_watcher_destroy(struct process_watcher *w)
{
    if (!w)
        return;
    PRE(!w->first);
    finish_process_searches(take_waiting_searches(w));
    sd_event_source_disable_unref(w->next_round);
    if (w->searches)
        worker_abandon(w->searches, END_PATIENCE_S);
    if (w->looks)
        worker_abandon(w->looks, END_PATIENCE_S);
    free(w);
}
