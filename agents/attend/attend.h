/* SPDX-License-Identifier: MIT */
#ifndef ATTEND_ATTEND_H
#define ATTEND_ATTEND_H

#include <poll.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/types.h>
#include <time.h>

#include "agent/error_line.h"
#include "base/program_output.h"

/* `attend` runs commands for the agent generic-application, whose parameters come in the
 * environment:
 *
 *   attend PID_FILE END_FILE          is the parent of the application: main.c
 *   attend --check LIMIT_MS FILE...   runs the check command once: check.c
 *   attend --limit-output             serves clusportd instead: limit_output.c
 *
 * It adopts the processes that a command leaves behind, also those with sessions of their own. A
 * control group would hold them together too. But its place in the tree belongs to systemd or to a
 * container's manager, and the agent has to work without either, and on Pacemaker. */

#define LINE_SIZE 1024 /* a longer line is logged in parts, which every log daemon accepts */

static inline const char *getenv_or(const char *name, const char *otherwise)
{
    const char *value = getenv(name);
    return value && *value ? value : otherwise;
}

/* ---- shell_line.c ---- */

/* Returns the line for `sh -c`, malloc'ed, or NULL if out of memory. A simple command gets an
 * `exec`, so that the program replaces the shell. Other lines stay as they are. */
char *shell_line_with_exec(const char *line);

/* ---- processes.c ---- */

struct command {
    pid_t pid;   /* the main process, which leads a session */
    int output;  /* pipe from its standard output and error; does not block */
    int signals; /* signalfd for SIGCHLD and the signals that would terminate `attend` */
};

/* Starts a shell line with the application's user, directory and environment. pid_file may be NULL.
 * A command that cannot run prints the reason and exits with 126. Returns 0 or -errno. */
int command_launch(const char *line, const char *pid_file, struct command *ret);
int command_read_signal(const struct command *c); /* 0 if none is pending */
/* Returns the signal for a graceful stop, or 0 if the parameter names none. */
int command_stop_signal(void);
/* Sends the signal to all descendants, except those in process group `skipped`, which may be 0. */
void descendants_signal(int signal, pid_t skipped);

/* ---- log.c: the queue of lines for the system's log, or for that of clusportd ---- */

void log_queue_init(const char *scratch);
void log_queue_add(const char *line);
/* Sends lines without blocking. Sets *ret for poll(), and returns the timeout until the next call;
 * -1 if all are sent. */
int log_queue_send(struct pollfd *ret);
/* Returns whether the application has to wait, because the queue is full and the log does not
 * hang. */
bool log_queue_is_busy(void);
/* Sends the remaining lines before `attend` exits. SIGUSR1 cuts the wait short. */
void log_queue_finish(const struct command *c);

/* ---- lines.c: splits the output into lines ---- */

struct lines {
    int fd; /* -1 after all writers have closed the pipe */
    bool is_logged;
    char line[LINE_SIZE], last[LINE_SIZE];
    size_t size;
    bool begins_in_word;     /* the start of its first word is in the part before */
    struct error_line words; /* fills `last` */
    int64_t last_ms;         /* time at which `last` was read */
    struct kept_line {
        char text[LINE_SIZE];
        int64_t read_ms;
    } recent[PROGRAM_OUTPUT_LINES]; /* a ring of the last lines */
    size_t count;                   /* number of all lines */
};

void lines_init(struct lines *l, int fd, bool is_logged);
void lines_read(struct lines *l);
/* Reads what is in the pipe now, and no more, because other processes may print forever. Completes
 * the last line. */
void lines_drain(struct lines *l);
/* Writes how a process ended, with its last words: "with exit code 3: port in use". A usual cause
 * that only an earlier line shows follows in parentheses. status is that of waitpid(). */
void lines_describe_end(const struct lines *l, int status, char *ret, size_t size);

/* ---- check.c ---- */

#define CHECK_TIMED_OUT 124

/* Runs the check command, and kills whatever remains of it. Gives up after limit_ms, or when one of
 * the files exists; NULL ends their list. Prints the reason of a failure. Returns the exit code for
 * `attend`. */
int check_command_run(int64_t limit_ms, char *const files[]);

/* ---- limit_output.c ---- */

/* Leaves a process that limits the agents' output in this directory. Returns the exit code. */
int limit_output_run(const char *scratch);

#endif
