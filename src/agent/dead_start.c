/* SPDX-License-Identifier: MIT */
#include "agent/dead_start.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/pidfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "agent/agent.h"
#include "base/buffer.h"
#include "base/child.h"
#include "base/macro.h"
#include "base/proc.h"

#define LOOK_US 500000u
#define LOOKS 3 /* the agent sleeps at this many checks in a row before its monitor is asked */
#define LOOKS_AFTER_ANSWER 10 /* the same, after the monitor has found a program */
#define MAX_DEPTH 8           /* depth of the tree of an agent's processes */

struct dead_start {
    struct dead_start_options o;
    int looks_left;
    pid_t monitor; /* 0 if none runs */
    sd_event_source *look;
    /* waits for the monitor, and then for the search; NULL in between checks */
    sd_event_source *answer;
};

/* ---- the agent ---- */

/* Returns whether the process waits only for `sleep`. */
static bool only_sleeps(pid_t pid, int depth)
{
    _cleanup_(buffer_fini) struct buffer children = {0};
    char file[32], name[PROC_NAME_SIZE];
    bool has_children = false;

    snprintf(file, sizeof(file), "task/%d/children", (int)pid);
    if (depth > MAX_DEPTH || proc_read_file(pid, file, &children) < 0)
        return false;
    for (char *at = (char *)children.data, *end; *at; at = end) {
        pid_t child = (pid_t)strtol(at, &end, 10);
        if (end == at)
            break;
        if (!only_sleeps(child, depth + 1))
            return false;
        has_children = true;
    }
    if (has_children)
        return true;
    proc_read_name(pid, name);
    return strcmp(name, "sleep") == 0;
}

/* ---- the processes that it has started ---- */

/* Searches all processes on a thread of its own: their number has no limit, and reading the
 * environment of one that hangs blocks. The thread owns this struct, so that the loop never waits
 * for its end. */
struct leftover_search {
    pid_t agent;
    char *resource_id, *scratch;
    int fd; /* gets one byte if no process is left */
};

static void leftover_search_free(struct leftover_search *s)
{
    close(s->fd);
    free(s->resource_id);
    free(s->scratch);
    free(s);
}

static bool is_process_of_start(const struct leftover_search *s, pid_t pid)
{
    _cleanup_(buffer_fini) struct buffer environment = {0};

    if (proc_read_file(pid, "environ", &environment) < 0)
        return false;
    const char *instance = proc_find_variable(&environment, "OCF_RESOURCE_INSTANCE"),
               *scratch = proc_find_variable(&environment, "HA_RSCTMP");
    return instance && scratch && strcmp(instance, s->resource_id) == 0 &&
           strcmp(scratch, s->scratch) == 0;
}

/* Returns whether a process outside the agent's session was started for the resource, or may have
 * been. */
static bool has_left_a_process(const struct leftover_search *s)
{
    _cleanup_(proc_list_close) struct proc_list all = {0};
    bool found = proc_list_open(&all) < 0;

    for (pid_t pid; !found && (pid = proc_list_next(&all));)
        found = getsid(pid) != s->agent && is_process_of_start(s, pid);
    return found;
}

static void *run_leftover_search(void *search)
{
    struct leftover_search *s = search;
    if (!has_left_a_process(s))
        send(s->fd, "", 1, MSG_NOSIGNAL);
    leftover_search_free(s);
    return NULL;
}

/* Starts a search. Returns the descriptor that gets its result, or -1. */
static int leftover_search_start(const struct dead_start_options *o)
{
    struct leftover_search *s = calloc(1, sizeof(*s));
    int ends[2];
    pthread_t thread;
    sigset_t all, before;

    if (!s || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0) {
        free(s);
        return -1;
    }
    *s = (struct leftover_search){.agent = o->agent,
                                  .resource_id = strdup(o->resource_id),
                                  .scratch = strdup(o->scratch),
                                  .fd = ends[1]};
    sigfillset(&all); /* signals are for the loop */
    pthread_sigmask(SIG_SETMASK, &all, &before);
    if (s->resource_id && s->scratch && pthread_create(&thread, NULL, run_leftover_search, s) == 0)
        pthread_detach(thread);
    else
        leftover_search_free(s); /* the result is that a process may be left */
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return ends[0];
}

/* ---- the checks ---- */

/* Waits for an answer at fd, which it takes over and which may be -1. Returns whether it waits. */
static bool await_check_answer(struct dead_start *v, int fd, sd_event_io_handler_t handler)
{
    if (fd >= 0 && sd_event_add_io(v->o.loop, &v->answer, fd, EPOLLIN, handler, v) >= 0)
        sd_event_source_set_io_fd_own(v->answer, true);
    else if (fd >= 0)
        close(fd);
    return v->answer;
}

static int on_leftover_search_end(sd_event_source *, int fd, uint32_t, void *userdata)
{
    struct dead_start *v = userdata;
    const bool is_none_left = read(fd, &(char){0}, 1) == 1;

    v->answer = sd_event_source_disable_unref(v->answer);
    if (is_none_left && only_sleeps(v->o.agent, 0)) {
        v->look = sd_event_source_disable_unref(v->look);
        v->o.found(v->o.context);
    }
    return 0;
}

static int on_monitor_end(sd_event_source *, int, uint32_t, void *userdata)
{
    struct dead_start *v = userdata;
    siginfo_t info;

    child_reap(v->monitor, &info);
    v->monitor = 0;
    v->answer = sd_event_source_disable_unref(v->answer);
    if (info.si_code == CLD_EXITED && info.si_status == AGENT_NOT_RUNNING &&
        only_sleeps(v->o.agent, 0))
        await_check_answer(v, leftover_search_start(&v->o), on_leftover_search_end);
    v->looks_left = LOOKS_AFTER_ANSWER;
    return 0;
}

static void end_monitor(struct dead_start *v)
{
    if (!v->monitor)
        return;
    kill(-v->monitor, SIGKILL);
    child_reap(v->monitor, NULL);
    v->monitor = 0;
}

static void ask_monitor(struct dead_start *v)
{
    if (v->o.spawn_monitor(v->o.context, &v->monitor) < 0)
        return;
    if (!await_check_answer(v, pidfd_open(v->monitor, 0), on_monitor_end))
        end_monitor(v);
}

static int on_dead_start_timer(sd_event_source *source, uint64_t usec, void *userdata)
{
    struct dead_start *v = userdata;

    if (!v->answer) {
        v->looks_left = only_sleeps(v->o.agent, 0) ? v->looks_left - 1 : MAX(v->looks_left, LOOKS);
        if (v->looks_left <= 0)
            ask_monitor(v);
    }
    sd_event_source_set_time(source, usec + LOOK_US);
    return sd_event_source_set_enabled(source, SD_EVENT_ONESHOT);
}

int dead_start_watch(const struct dead_start_options *options, struct dead_start **ret)
{
    struct dead_start *v = calloc(1, sizeof(*v));

    if (!v)
        return -ENOMEM;
    *v = (struct dead_start){.o = *options, .looks_left = LOOKS};
    int r = sd_event_add_time_relative(options->loop, &v->look, CLOCK_MONOTONIC, LOOK_US, 0,
                                       on_dead_start_timer, v);
    if (r < 0) {
        dead_start_free(v);
        return r;
    }
    *ret = v;
    return 0;
}

void dead_start_free(struct dead_start *v)
{
    if (!v)
        return;
    sd_event_source_disable_unref(v->look);
    sd_event_source_disable_unref(v->answer);
    end_monitor(v);
    free(v);
}
