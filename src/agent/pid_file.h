/* SPDX-License-Identifier: MIT */
#ifndef AGENT_PID_FILE_H
#define AGENT_PID_FILE_H

#include <sys/types.h>

#include "base/map.h"

/* Reads pid files, and finds them in folders. All of this can block on a disk. */

enum pid_file_state {
    PID_FILE_GONE,  /* the file is missing, or names no process yet */
    PID_FILE_ENDED, /* names a process that has ended */
    PID_FILE_RUNS,
};

/* Opens the process that a pid file names. Sets *ret_pid also if the process has ended, and to 0 if
 * the file names none. */
enum pid_file_state pid_file_open(const char *path, pid_t *ret_pid, int *ret_pidfd);

/* Has the files *.pid that named running processes when their folder was first asked for. So many
 * questions read a folder once. It begins as {0}. */
struct pid_folders {
    struct map *read; /* "DEPTH PATH" → struct pid_folder */
};

/* These search a folder, down to `depth`, for the file of a process, or for the file STEM.pid. They
 * return its malloc'ed path, or NULL. */
char *pid_folders_find_process(struct pid_folders *all, const char *folder, unsigned depth,
                               pid_t pid);
char *pid_folders_find_stem(struct pid_folders *all, const char *folder, unsigned depth,
                            const char *stem);
void pid_folders_fini(struct pid_folders *all);

#endif
