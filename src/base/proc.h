/* SPDX-License-Identifier: MIT */
#ifndef BASE_PROC_H
#define BASE_PROC_H

#include <dirent.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/buffer.h"

/* Reads about other processes in /proc. A process can exit at any time, so every read can fail. */

/* Lists the processes that this one can see. */
struct proc_list {
    DIR *directory;
};

int proc_list_open(struct proc_list *l);   /* returns 0 or -errno */
pid_t proc_list_next(struct proc_list *l); /* returns 0 at the end, and if the list is not open */
void proc_list_close(struct proc_list *l);

/* the kernel keeps 15 bytes of a program's name, and more for its own threads */
#define PROC_NAME_SIZE 64

struct proc_stat {
    char name[PROC_NAME_SIZE];
    pid_t parent;
    uint64_t start_ticks; /* since the machine's start */
    uint64_t cpu_ticks;   /* of all its threads, and of the children that it has reaped */
    bool is_zombie, is_stopped, has_terminal;
    bool is_active; /* it runs, or waits for a CPU or a disk */
};

bool proc_read_stat(pid_t pid, struct proc_stat *ret);
bool proc_has_active_thread(pid_t pid);
/* Reads only the name. It is empty on failure. */
void proc_read_name(pid_t pid, char ret[PROC_NAME_SIZE]);

/* Appends the first MiB of /proc/PID/FILE and a NUL. The files "environ" and "cmdline" block while
 * the process hangs on a disk. Returns 0 or -errno. */
int proc_read_file(pid_t pid, const char *file, struct buffer *out);
/* Returns the value of a variable in the contents of "environ", or NULL. */
const char *proc_find_variable(const struct buffer *environment, const char *name);

#endif
