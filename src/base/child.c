/* SPDX-License-Identifier: MIT */
#include "base/child.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <spawn.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/array.h"
#include "base/macro.h"

/* The children whose callers wait for their exit status. All other ended children are orphans. */
static struct {
    pthread_mutex_t lock;
    pid_t *pids;
    size_t count, room;
    bool adopts;
} children = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* Makes the child close all descriptors but the standard ones. Returns 0 or a positive errno, like
 * posix_spawn(). */
static int close_inherited_descriptors(posix_spawn_file_actions_t *actions)
{
#ifndef LACKS_ADDCLOSEFROM
    return posix_spawn_file_actions_addclosefrom_np(actions, STDERR_FILENO + 1);
#else
    /* musl and glibc before 2.34 need each number. A descriptor that another thread opens after
     * this loop must have O_CLOEXEC. One that is closed in the meantime is no error for
     * posix_spawn(). */
    DIR *open_files = opendir("/proc/self/fd");
    if (!open_files)
        return errno;
    int r = 0;
    for (const struct dirent *e; r == 0 && (e = readdir(open_files));) {
        int fd = (int)strtol(e->d_name, NULL, 10);
        if (fd > STDERR_FILENO && fcntl(fd, F_GETFD) == 0)
            r = posix_spawn_file_actions_addclose(actions, fd);
    }
    closedir(open_files);
    return r;
#endif
}

static int spawn_program(const struct child_program *p, pid_t *ret)
{
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    sigset_t none, all;

    sigemptyset(&none);
    sigfillset(&all);
    int r = posix_spawn_file_actions_init(&actions);
    if (r != 0)
        return -r;
    r = posix_spawnattr_init(&attributes);
    if (r != 0) {
        posix_spawn_file_actions_destroy(&actions);
        return -r;
    }
    posix_spawnattr_setflags(&attributes, (short)(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF |
                                                  (p->is_detached ? POSIX_SPAWN_SETSID : 0)));
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setsigdefault(&attributes, &all);
    for (int fd = 0; fd < 3 && r == 0; fd++)
        r = p->standard[fd] < 0
                ? posix_spawn_file_actions_addopen(&actions, fd, "/dev/null", O_RDWR, 0)
                : posix_spawn_file_actions_adddup2(&actions, p->standard[fd], fd);
    if (r == 0)
        r = close_inherited_descriptors(&actions);
    if (r == 0 && p->is_detached)
        r = posix_spawn_file_actions_addchdir_np(&actions, "/");
    if (r == 0)
        r = posix_spawn(ret, p->path, &actions, &attributes, p->argv, p->envp);
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&actions);
    return -r;
}

static int reserve_child(void)
{
    return ARRAY_RESERVE(children.pids, children.room, children.count + 1) ? 0 : -ENOMEM;
}

/* Returns the index of a child, or children.count if the process is an orphan. */
static size_t find_child(pid_t pid)
{
    size_t i = 0;
    while (i < children.count && children.pids[i] != pid)
        i++;
    return i;
}

int child_spawn(const struct child_program *program, pid_t *ret)
{
    /* The lock keeps child_reap_orphans() from a child that ends before it is in the list. */
    pthread_mutex_lock(&children.lock);
    int r = reserve_child();
    if (r == 0)
        r = spawn_program(program, ret);
    if (r == 0)
        children.pids[children.count++] = *ret;
    pthread_mutex_unlock(&children.lock);
    return r;
}

/* The kernel reports one ended child at a time. If that is not an orphan, the orphans behind it
 * wait until its child_reap(). */
static void reap_orphans_locked(void)
{
    siginfo_t info = {0};
    while (children.adopts && waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == 0 &&
           info.si_pid != 0 && find_child(info.si_pid) == children.count) {
        waitid(P_PID, (id_t)info.si_pid, &info, WEXITED | WNOHANG);
        info.si_pid = 0;
    }
}

void child_reap(pid_t pid, siginfo_t *ret)
{
    siginfo_t info = {0};
    /* Waits without the lock, because that may take long. */
    while (waitid(P_PID, (id_t)pid, &info, WEXITED | WNOWAIT) < 0 && errno == EINTR)
        ;
    pthread_mutex_lock(&children.lock);
    waitid(P_PID, (id_t)pid, &info, WEXITED | WNOHANG);
    size_t i = find_child(pid);
    if (i < children.count)
        children.pids[i] = children.pids[--children.count];
    reap_orphans_locked();
    pthread_mutex_unlock(&children.lock);
    if (ret)
        *ret = info;
}

void child_adopt_orphans(void)
{
    children.adopts = prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) == 0;
}

void child_reap_orphans(void)
{
    pthread_mutex_lock(&children.lock);
    reap_orphans_locked();
    pthread_mutex_unlock(&children.lock);
}
