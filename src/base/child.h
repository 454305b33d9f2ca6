/* SPDX-License-Identifier: MIT */
#ifndef BASE_CHILD_H
#define BASE_CHILD_H

#include <signal.h>
#include <sys/types.h>

/* Child processes, and the orphans that they leave.
 *
 * A daemon outlives the agent that started it. If the first process of a container does not reap it
 * after its exit, the daemon stays a zombie, and agents that test it by `kill -0` report it as
 * alive. So the service can reap all its descendants. Thread-safe. */

struct child_program {
    const char *path;
    char *const *argv, *const *envp;
    int standard[3];  /* the program's standard descriptors; -1 is /dev/null */
    bool is_detached; /* the program gets a session of its own, and / as its folder */
};

/* Starts a program with default signals and no other descriptors than the standard ones. Returns 0
 * or -errno. */
int child_spawn(const struct child_program *program, pid_t *ret);

/* Waits for the end of a child that child_spawn() started, and reaps it. Each child needs this
 * call: until then its number names no other process. */
void child_reap(pid_t pid, siginfo_t *ret);

/* Makes this process the parent of its orphaned descendants. The caller then calls
 * child_reap_orphans() at each SIGCHLD. */
void child_adopt_orphans(void);
void child_reap_orphans(void);

#endif
