/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <libgen.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "attend.h"
#include "base/macro.h"

/* The parent of an application logs its output, and exits when the last of its processes has
 * exited. PID_FILE has the process id and start time of the application and of its parent. END_FILE
 * says how the main process ended.
 *
 * Processes get signals only at the agent's request: SIGTERM asks for a graceful stop, and SIGUSR1
 * kills them all. So nothing happens to them in maintenance mode, also when the main process exits
 * or hands over to another. */

/* Writes how the application ended. A reader finds the whole file or none. */
static void write_end(const char *path, int status, const struct lines *output)
{
    char new[4096], end[LINE_SIZE + 100];
    snprintf(new, sizeof(new), "%s.new", path);
    lines_describe_end(output, status, end, sizeof(end));
    _cleanup_close_ int fd = open(new, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC,
                                  0600); /* the output may contain secrets */
    if (fd >= 0 && dprintf(fd, "%s\n", end) > 0)
        rename(new, path);
}

/* A stopped process acts on a signal only after SIGCONT. */
static void stop_remaining_processes(pid_t skipped_group)
{
    descendants_signal(SIGTERM, skipped_group);
    descendants_signal(SIGCONT, skipped_group);
}

/* Runs until no descendant is left. Returns the status of the main process, as waitpid() gives
 * it. */
static int attend_application(const struct command *c, const char *end_file, struct lines *output)
{
    const bool stops_group = strcmp(getenv_or("OCF_RESKEY_stop_mode", "group"), "main") != 0;
    int result = -1, status;
    bool is_stopping = false, must_kill = false;

    for (;;) {
        struct pollfd fds[3] = {{.events = POLLIN}, {.fd = c->signals, .events = POLLIN}};
        const int timeout_ms = log_queue_send(&fds[2]);
        fds[0].fd = log_queue_is_busy() ? -1 : output->fd;
        if (poll(fds, ARRAY_SIZE(fds), timeout_ms) < 0)
            continue;
        if (fds[0].revents)
            lines_read(output);
        if (!fds[1].revents)
            continue;
        const int signal = command_read_signal(c);
        must_kill |= signal == SIGUSR1;
        is_stopping |= signal == SIGTERM;
        if (signal == SIGTERM && result < 0) {
            /* The main process is not reaped yet, so its id names no other process or group. */
            const pid_t receiver = stops_group ? -c->pid : c->pid;
            kill(receiver, command_stop_signal());
            kill(receiver, SIGCONT);
        } else if (signal == SIGTERM) {
            stop_remaining_processes(0);
        }
        pid_t ended;
        while ((ended = waitpid(-1, &status, WNOHANG)) > 0) {
            if (ended != c->pid || result >= 0)
                continue;
            result = status;
            lines_drain(output);
            write_end(end_file, status, output);
            if (is_stopping)
                stop_remaining_processes(stops_group ? c->pid : 0);
        }
        if (ended < 0)
            return result;
        /* The kill is repeated after each exit. A process that the signal had not reached yet may
         * have started another, with an id that descendants_signal() had already passed. */
        if (must_kill)
            descendants_signal(SIGKILL, 0);
    }
}

int main(int argc, char *argv[])
{
    static char scratch[4096];
    struct command application;
    struct lines output;

    if (argc >= 3 && strcmp(argv[1], "--check") == 0)
        return check_command_run(strtoll(argv[2], NULL, 10), argv + 3);
    if (argc == 2 && strcmp(argv[1], "--limit-output") == 0 && getenv("HA_RSCTMP"))
        return limit_output_run(getenv("HA_RSCTMP"));
    if (argc != 3) {
        fprintf(stderr,
                "attend PID_FILE END_FILE, or attend --check LIMIT_MS FILE...: for the agent "
                "generic-application\nattend --limit-output: for clusportd\n");
        return EXIT_FAILURE;
    }
    snprintf(scratch, sizeof(scratch), "%s", argv[1]);
    log_queue_init(dirname(scratch));
    if (command_launch(getenv_or("OCF_RESKEY_command_line", ""), argv[1], &application) < 0)
        return EXIT_FAILURE;
    lines_init(&output, application.output, true);
    const int status = attend_application(&application, argv[2], &output);
    lines_drain(&output);
    log_queue_finish(&application);
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}
