/* SPDX-License-Identifier: MIT */
#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/inotify.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "agent/output.h"
#include "attend.h"
#include "base/clock.h"
#include "base/macro.h"

/* Keeps the files with the agents' output small, because daemons inherit them and they are in /run.
 * The machine's own clusportd starts this process, and holds its standard input open. It outlives
 * the service while a process can still write to such a file, until the next service starts
 * another. Unlike with a pipe, no daemon is harmed if it is killed. */

#define ROUND_MS 500
#define PAUSE_US 1000 /* the kernel merges the events of a busy writer meanwhile */

/* Returns whether a file has a writer. */
static bool limit_all_output(void)
{
    DIR *d = opendir(".");
    bool has_writer = false;

    if (!d)
        return true;
    for (const struct dirent *e; (e = readdir(d));) {
        if (e->d_name[0] == '.')
            continue;
        output_free_start(e->d_name);
        has_writer = has_writer || output_has_writer(AT_FDCWD, e->d_name);
    }
    closedir(d);
    return has_writer;
}

static void limit_changed_output(int changes)
{
    alignas(struct inotify_event) char events[4096];
    const ssize_t size = read(changes, events, sizeof(events));

    for (ssize_t at = 0; at < size;) {
        const struct inotify_event *e = (const void *)(events + at);

        if (e->len > 0)
            output_free_start(e->name);
        else /* events were lost */
            limit_all_output();
        at += (ssize_t)(sizeof(*e) + e->len);
    }
    usleep(PAUSE_US);
}

/* Each limiter holds a shared lock. A failed attempt releases it, so one of two always stays. */
static bool has_other_limiter(int lock)
{
    if (flock(lock, LOCK_EX | LOCK_NB) < 0)
        return true;
    flock(lock, LOCK_SH);
    return false;
}

static void limit_output_while_needed(const char *scratch)
{
    _cleanup_close_ int lock = open(scratch, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    _cleanup_close_ int changes = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    struct pollfd fds[] = {{.fd = changes, .events = POLLIN}, {.fd = STDIN_FILENO}};
    int watch = -1;

    flock(lock, LOCK_SH);
    for (int64_t round_ms = 0;;) {
        if (fds[1].revents) {
            fds[1].fd = -1;
            round_ms = 0;
        }
        if (clock_now_ms(CLOCK_MONOTONIC) >= round_ms) {
            /* A cleanup may have removed the directory, and the service creates it again. */
            const bool is_there = chdir(scratch) == 0 && chdir(OUTPUT_DIRECTORY) == 0;
            const bool has_service = fds[1].fd >= 0;
            const int former_watch = watch;

            watch = is_there ? inotify_add_watch(changes, ".", IN_MODIFY) : -1;
            const bool must_look = !has_service || watch < 0 || watch != former_watch;
            const bool has_writer = is_there && must_look && limit_all_output();
            if (!has_service && (!has_writer || has_other_limiter(lock)))
                return;
            round_ms = clock_now_ms(CLOCK_MONOTONIC) + ROUND_MS;
        }
        if (poll(fds, ARRAY_SIZE(fds), ROUND_MS) > 0 && fds[0].revents)
            limit_changed_output(changes);
    }
}

int limit_output_run(const char *scratch)
{
    const pid_t child = fork();

    if (child != 0)
        return child < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
    prctl(PR_SET_NAME, "limit-output");
    signal(SIGIO, SIG_IGN);            /* the holder of a lease gets it */
    setpriority(PRIO_PROCESS, 0, -20); /* a busy machine must not let a writer get ahead */
    limit_output_while_needed(scratch);
    return EXIT_SUCCESS;
}
