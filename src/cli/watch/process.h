/* SPDX-License-Identifier: MIT */
#ifndef CLI_WATCH_PROCESS_H
#define CLI_WATCH_PROCESS_H

#include <sys/types.h>

#include "cli/cli.h"

/* These functions run a user's command, for `watch` and `reconcile`. */

constexpr int PROCESS_GRACE_MS = 5000; /* time between SIGTERM and SIGKILL */

/* Returns a file in memory with the text, which gets a last line feed unless it is empty or has
 * one. Unlike a pipe, it does not block the writer if the command does not read it. */
int process_input_file(const char *text, size_t size);
/* Works as fork(). The child has this input, this output unless it is -1, and its own process
 * group, so that it can finish its work after Ctrl-C. It goes on with process_exec_shell(). */
pid_t process_fork(int input, int output);
[[noreturn]] void process_exec_shell(const char *command);
/* Returns whether the process ends within `ms`. */
bool process_await_end(pid_t pid, int ms, int *ret_status);
void process_terminate(pid_t pid, int *ret_status); /* ends its whole group */
/* Prints an error about a command that sh could not run, and returns the exit code. */
int process_report_unusable(struct cli *cli, const char *command);

#endif
