/* SPDX-License-Identifier: MIT */
#include "cli/watch/process.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/macro.h"
#include "base/signals.h"
#include "cli/requests/deadline.h"
#include "cli/text/diagnostics.h"
#include "cli/text/text.h"
#include "cli/watch/program.h"

constexpr DWORD GROUP_POLL_MS = 20; /* no descriptor tells the end of a process group */

int process_input_file(const char *text, size_t size)
{
    const int fd = memfd_create("input", MFD_CLOEXEC);
    const bool lacks_line_feed = size > 0 && text[size - 1] != '\n';
    if (fd < 0 || write(fd, text, size) != (ssize_t)size ||
        (lacks_line_feed && write(fd, "\n", 1) != 1) || lseek(fd, 0, SEEK_SET) < 0)
        or_exit(NULL);
    return fd;
}

pid_t process_fork(int input, int output)
{
    fflush(NULL);
    const pid_t pid = fork();
    if (pid != 0) {
        if (pid > 0)
            setpgid(pid, pid);
        return pid;
    }
    signals_reset_inherited(NULL);
    signal(SIGPIPE, SIG_DFL);
    /* The terminal's keys do not reach this group, and a shell cannot trap a signal that it finds
     * ignored. */
    signal(SIGINT, SIG_DFL);
    signal(SIGQUIT, SIG_DFL);
    setpgid(0, 0); /* the parent's call may come too late, after the exec */
    dup2(input, STDIN_FILENO);
    if (output >= 0)
        dup2(output, STDOUT_FILENO);
    return 0;
}

void process_exec_shell(const char *command)
{
    execl("/bin/sh", "sh", "-c", command, (char *)NULL);
    fprintf(stderr, "clusport: /bin/sh: %s\n", strerror(errno));
    _exit(127);
}

bool process_await_end(pid_t pid, int ms, int *ret_status)
{
    struct pollfd end = {.fd = pidfd_open(pid, 0), .events = POLLIN};
    const int n = poll(&end, 1, ms); /* no signal handler of these commands returns */
    if (end.fd >= 0)
        close(end.fd);
    return n != 0 && waitpid(pid, ret_status, 0) == pid;
}

static bool has_process_group_ended(pid_t group)
{
    while (waitpid(-group, NULL, WNOHANG) > 0) /* process 1 has adopted them */
        ;
    return kill(-group, 0) < 0;
}

void process_terminate(pid_t pid, int *ret_status)
{
    const struct deadline grace = deadline_after(PROCESS_GRACE_MS);
    kill(-pid, SIGTERM);
    const bool has_ended = process_await_end(pid, PROCESS_GRACE_MS, ret_status);
    for (; has_ended && deadline_left(&grace) > 0; Sleep(GROUP_POLL_MS))
        if (has_process_group_ended(pid))
            return;
    kill(-pid, SIGKILL);
    if (!has_ended)
        waitpid(pid, ret_status, 0);
}

/* sh has printed a reason, but for a script with CRLF that is only "not found". */
int process_report_unusable(struct cli *cli, const char *command)
{
    _cleanup_free_ char *format = describe_script_format(command);
    return cli_fail(cli, 0, "'%s' cannot be run%s%s", command, format ? ": " : "", format ?: "");
}
