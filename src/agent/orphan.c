/* SPDX-License-Identifier: MIT */
#include "agent/orphan.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/pidfd.h>
#include <time.h>
#include <unistd.h>

#include "base/child.h"
#include "base/log.h"
#include "base/macro.h"
#include "base/proc.h"
#include "base/text.h"

/* Each agent has an empty file. Its name has the process id, the start time, the deadline and the
 * resource. The start time is there because another process may have the id when the service
 * returns. */
#define NOTE_NAME "operation-%" PRId32 "-%" PRIu64 "-%" PRIu64 "-%s"
#define NOTE_FORMAT "operation-%" SCNd32 "-%" SCNu64 "-%" SCNu64 "-%n"
#define GRACE_US 2000000 /* time between SIGTERM and SIGKILL after the deadline */

struct orphan {
    struct orphans *all;
    struct orphan *next;
    pid_t pid;
    int pidfd;
    bool is_terminated;
    char *note, *resource_id;
    sd_event_source *exited, *deadline;
};

struct orphans {
    struct orphan *first;
    void (*on_end)(void *context);
    void *context;
};

static void close_notes_folder(DIR **d)
{
    if (*d)
        closedir(*d);
}

char *orphan_note(const char *scratch, pid_t pid, const char *resource_id, uint64_t deadline_us)
{
    struct proc_stat agent;
    char *path = proc_read_stat(pid, &agent)
                     ? text_format("%s/" NOTE_NAME, scratch, (int32_t)pid, agent.start_ticks,
                                   deadline_us, resource_id)
                     : NULL;
    int fd = path ? open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600) : -1;
    if (fd >= 0)
        close(fd);
    return path;
}

void orphan_forget(char *note)
{
    if (note)
        unlink(note);
    free(note);
}

static void orphan_free(struct orphan *o)
{
    sd_event_source_disable_unref(o->exited);
    sd_event_source_disable_unref(o->deadline);
    if (o->pidfd >= 0)
        close(o->pidfd);
    free(o->note);
    free(o->resource_id);
    free(o);
}

static int on_orphan_exit(sd_event_source *, int, uint32_t, void *userdata)
{
    struct orphan *o = userdata, **at = &o->all->first;
    struct orphans *all = o->all;

    /* The orphan is a child of this process if only the engine was restarted. */
    child_reap(o->pid, NULL);
    log_info("agent_orphan_ended pid=%" PRId32, (int32_t)o->pid);
    orphan_forget(TAKE_PTR(o->note));
    while (*at != o)
        at = &(*at)->next;
    *at = o->next;
    orphan_free(o);
    all->on_end(all->context);
    return 0;
}

static int on_orphan_deadline(sd_event_source *source, uint64_t usec, void *userdata)
{
    struct orphan *o = userdata;

    log_warning("agent_late pid=%" PRId32 " signal=%s", (int32_t)o->pid,
                o->is_terminated ? "SIGKILL" : "SIGTERM");
    kill(-o->pid, o->is_terminated ? SIGKILL : SIGTERM);
    if (o->is_terminated)
        return 0;
    o->is_terminated = true;
    sd_event_source_set_time(source, usec + GRACE_US);
    return sd_event_source_set_enabled(source, SD_EVENT_ONESHOT);
}

/* Watches the agent that a file notes. Returns 0, 1 if the agent no longer runs, or -errno. */
static int orphan_adopt(struct orphans *all, sd_event *loop, const char *scratch, const char *name)
{
    int32_t pid;
    uint64_t started, deadline_us;
    struct proc_stat now;
    int length = 0;

    if (sscanf(name, NOTE_FORMAT, &pid, &started, &deadline_us, &length) != 3 || length == 0 ||
        pid <= 1)
        return 0;
    int pidfd = pidfd_open(pid, 0);
    if (pidfd < 0 && errno != ESRCH)
        return -errno;
    if (pidfd < 0 || !proc_read_stat(pid, &now) || now.start_ticks != started) {
        if (pidfd >= 0)
            close(pidfd);
        return 1;
    }
    struct orphan *o = calloc(1, sizeof(*o));
    if (!o) {
        close(pidfd);
        return -ENOMEM;
    }
    *o = (struct orphan){.all = all, .next = all->first, .pid = pid, .pidfd = pidfd};
    all->first = o;
    o->note = text_format("%s/%s", scratch, name);
    o->resource_id = strdup(name + length);
    if (!o->note || !o->resource_id)
        return -ENOMEM;
    log_info("agent_orphaned pid=%" PRId32 " resource=%s consequence=%s", pid, o->resource_id,
             log_quote("its resource waits for it"));
    int r = sd_event_add_io(loop, &o->exited, pidfd, EPOLLIN, on_orphan_exit, o);
    if (r >= 0)
        r = sd_event_add_time(loop, &o->deadline, CLOCK_MONOTONIC, deadline_us, 0,
                              on_orphan_deadline, o);
    return MIN(r, 0);
}

int orphans_adopt(sd_event *loop, const char *scratch, void (*on_end)(void *context), void *context,
                  struct orphans **ret)
{
    struct orphans *all = calloc(1, sizeof(*all));
    _cleanup_(close_notes_folder) DIR *d = opendir(scratch);
    const struct dirent *e;
    int r = d ? 0 : -errno;

    if (!all)
        return -ENOMEM;
    *all = (struct orphans){.on_end = on_end, .context = context};
    while (d && r >= 0 && (e = readdir(d))) {
        r = orphan_adopt(all, loop, scratch, e->d_name);
        if (r == 1)
            unlinkat(dirfd(d), e->d_name, 0);
    }
    if (r < 0) {
        orphans_free(all);
        return r;
    }
    *ret = all;
    return 0;
}

bool orphans_hold(const struct orphans *all, const char *resource_id)
{
    for (const struct orphan *o = all->first; o; o = o->next)
        if (strcmp(o->resource_id, resource_id) == 0)
            return true;
    return false;
}

void orphans_free(struct orphans *all)
{
    while (all && all->first) {
        struct orphan *o = all->first;
        all->first = o->next;
        orphan_free(o);
    }
    free(all);
}
