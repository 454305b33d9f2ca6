/* SPDX-License-Identifier: MIT */
#include "base/process_end.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/pidfd.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "base/clock.h"
#include "base/macro.h"
#include "base/proc.h"
#include "base/signals.h"

#define SAME_MOMENT_MS 3000 /* a large process takes a while to release its memory */
#define EXIT_CODE_FIELD 52

/* This is the first version of the kernel's struct pidfd_info, which older headers lack. */
struct exit_query {
    uint64_t mask, cgroup;
    uint32_t ids[11];
    int32_t status;
};
#define QUERY_EXIT _IOWR(0xFF, 11, struct exit_query)
#define MASK_EXIT 8u

/* The counter is that of the whole machine. A cgroup's is no better: all applications of Pacemaker
 * share one. */
static struct {
    int fd; /* stays open */
    long long count;
    int64_t read_ms, rose_ms; /* 0 if that has not happened */
} memory_kills = {.fd = -1};

void process_end_count_kills(void)
{
    static const char key[] = "\noom_kill ";
    char text[16384];
    size_t size = 0;
    const char *found = NULL;
    if (memory_kills.fd < 0)
        memory_kills.fd = open("/proc/vmstat", O_RDONLY | O_CLOEXEC);
    /* A read returns whole lines. */
    while (memory_kills.fd >= 0 && !found) {
        const ssize_t n = pread(memory_kills.fd, text + size, sizeof(text) - 1 - size, (off_t)size);
        if (n <= 0)
            break;
        size += (size_t)n;
        text[size] = '\0';
        found = strstr(text, key);
    }
    if (!found)
        return;
    const long long count = strtoll(found + strlen(key), NULL, 10);
    const int64_t now_ms = clock_now_ms(CLOCK_BOOTTIME);
    if (count > memory_kills.count && memory_kills.read_ms > 0 &&
        now_ms - memory_kills.read_ms < SAME_MOMENT_MS)
        memory_kills.rose_ms = memory_kills.read_ms;
    memory_kills.count = count;
    memory_kills.read_ms = now_ms;
}

bool process_end_lacks_memory(void)
{
    if (memory_kills.read_ms > 0)
        process_end_count_kills();
    return memory_kills.rose_ms > 0 &&
           clock_now_ms(CLOCK_BOOTTIME) - memory_kills.rose_ms < SAME_MOMENT_MS;
}

static int read_end_of_reaped(int pidfd)
{
    struct exit_query query = {.mask = MASK_EXIT};
    return syscall(SYS_ioctl, pidfd, QUERY_EXIT, &query) == 0 && query.mask & MASK_EXIT
               ? query.status & 0xFFFF
               : PROCESS_END_UNKNOWN;
}

/* The kernel shows 0 to a reader without the permission, so that proves nothing unless root reads
 * it. */
static int read_end_of_zombie(int pidfd, pid_t pid)
{
    _cleanup_(buffer_fini) struct buffer stat = {0};
    const char *at =
        proc_read_file(pid, "stat", &stat) < 0 ? NULL : strrchr((char *)stat.data, ')');
    for (int field = 2; at && field < EXIT_CODE_FIELD; field++)
        at = strchr(at + 1, ' ');
    const int status = at ? (int)(strtol(at, NULL, 10) & 0xFFFF) : 0;
    const bool is_same_process = pidfd_send_signal(pidfd, 0, NULL, 0) == 0;
    return at && is_same_process && (status != 0 || geteuid() == 0) ? status : PROCESS_END_UNKNOWN;
}

int process_end_read(int pidfd, pid_t pid)
{
    int end = read_end_of_zombie(pidfd, pid);
    if (end <= 0) {
        const int reaped = read_end_of_reaped(pidfd);
        end = reaped == PROCESS_END_UNKNOWN ? end : reaped;
    }
    return end == SIGKILL && process_end_lacks_memory() ? end | PROCESS_END_NO_MEMORY : end;
}

bool process_end_may_be_kill(int end)
{
    return end == PROCESS_END_UNKNOWN || (end & ~PROCESS_END_NO_MEMORY) == SIGKILL;
}

const char *process_end_format(int end, char ret[PROCESS_END_TEXT_SIZE])
{
    const char *signal = signal_to_name(WTERMSIG(end));
    if (end == PROCESS_END_UNKNOWN)
        snprintf(ret, PROCESS_END_TEXT_SIZE, "exited");
    else if (end == PROCESS_END_GUESSED_KILL)
        snprintf(ret, PROCESS_END_TEXT_SIZE, "probably killed for lack of memory");
    else if (WIFEXITED(end))
        snprintf(ret, PROCESS_END_TEXT_SIZE, "exited with status %d", WEXITSTATUS(end));
    else if (!signal)
        snprintf(ret, PROCESS_END_TEXT_SIZE, "killed by signal %d", WTERMSIG(end));
    else
        snprintf(ret, PROCESS_END_TEXT_SIZE, "killed by SIG%s%s", signal,
                 end & PROCESS_END_NO_MEMORY ? PROCESS_END_NO_MEMORY_TEXT : "");
    return ret;
}
