/* SPDX-License-Identifier: MIT */
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "attend.h"
#include "base/clock.h"

#define FILES_MS 100 /* interval at which the files are checked */
#define KILL_MS 2000 /* a process that waits for a disk may outlast SIGKILL */

static bool does_any_file_exist(char *const files[])
{
    while (*files && access(*files, F_OK) < 0)
        files++;
    return *files != NULL;
}

static void kill_check_processes(const struct command *c)
{
    const int64_t deadline = clock_now_ms(CLOCK_MONOTONIC) + KILL_MS;
    pid_t ended;

    while ((ended = waitpid(-1, NULL, WNOHANG)) >= 0 && clock_now_ms(CLOCK_MONOTONIC) < deadline) {
        if (ended > 0)
            continue;
        descendants_signal(SIGKILL, 0);
        poll(&(struct pollfd){.fd = c->signals, .events = POLLIN}, 1, FILES_MS);
        command_read_signal(c);
    }
}

int check_command_run(int64_t limit_ms, char *const files[])
{
    const int64_t deadline = clock_now_ms(CLOCK_MONOTONIC) + limit_ms;
    char end[LINE_SIZE + 100];
    struct command c;
    struct lines output;
    bool has_ended = false, is_cancelled = false;
    int status = 0;

    /* The agent may be killed at its own time limit. */
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    const int r = command_launch(getenv_or("OCF_RESKEY_check_command", ""), NULL, &c);
    if (r < 0) {
        printf("could not run: %s\n", strerror(-r));
        return EXIT_FAILURE;
    }
    lines_init(&output, c.output, false);
    while (!has_ended && !is_cancelled && clock_now_ms(CLOCK_MONOTONIC) < deadline) {
        struct pollfd fds[] = {{.fd = output.fd, .events = POLLIN},
                               {.fd = c.signals, .events = POLLIN}};
        poll(fds, 2, FILES_MS);
        lines_read(&output);
        const int signal = command_read_signal(&c);
        has_ended = waitpid(c.pid, &status, WNOHANG) > 0;
        is_cancelled = (signal != 0 && signal != SIGCHLD) || does_any_file_exist(files);
    }
    lines_drain(&output);
    lines_describe_end(&output, status, end, sizeof(end));
    kill_check_processes(&c);
    if (has_ended && status == 0)
        return EXIT_SUCCESS;
    if (has_ended)
        printf("failed %s\n", end);
    else if (is_cancelled)
        printf("was cancelled\n");
    else
        printf("did not finish within %lld ms%s%s\n", (long long)limit_ms, *output.last ? ": " : "",
               output.last);
    return has_ended || is_cancelled ? EXIT_FAILURE : CHECK_TIMED_OUT;
}
