/* SPDX-License-Identifier: MIT */
#ifndef AGENT_PROCESS_FIND_H
#define AGENT_PROCESS_FIND_H

#include <stdint.h>
#include <sys/types.h>

#include "agent/definition.h"

/* Finds the main process of a resource that an OCF agent has started. Agents do not tell it, so the
 * search tries, in this order:
 *
 *   1. the pid file of ClusPort's own agents, HA_RSCTMP/AGENT-INSTANCE.pid
 *   2. pid files that the agent's parameters name, or configuration files that its parameters name
 *   3. the process above all others that have OCF_RESOURCE_INSTANCE in their environment; some
 *      programs overwrite theirs
 *   4. a pid file in /run that is named like a file of the parameters: that of small.xml is
 *      small.pid
 *   5. a daemon that began while the agent started the resource, and whose name is in the agent's
 *      text or its parameters
 *
 * Step 5 is only a guess: watch.h says who gets it. The kernel's process connector would report
 * each start, but it wakes the service for every process of the machine, and needs rights that
 * containers lack.
 *
 * Steps 3 to 5 need a list of all processes, so many searches take them together.
 *
 * All of this can block on a disk, so it runs on a thread. */

struct process_search {
    char *ocf_path, *scratch;  /* see struct watch_options */
    char *resource_id, *agent; /* "heartbeat:nginx" */
    struct parameters parameters;
    /* defaults of the agent's metadata; read if has_defaults is false */
    struct parameters defaults;
    bool has_defaults;
    int64_t start_began, start_ended; /* seconds since 1970; 0 to read them by start_note.h */
    struct process_search *next;      /* for process_search_together() */

    /* The search sets these. Without a process pidfd is -1, and pid is 0 or that of an ended
     * process which a pid file names. */
    int pidfd;
    pid_t pid;
    char *pid_file;   /* the program's pid file; NULL if unknown */
    char *stale_file; /* the first pid file that names an ended process, or NULL */
    bool is_guess;    /* step 5 has found the process */
    bool is_outdated; /* a listed process has ended meanwhile, and may have left a successor */
};

/* Takes steps 1 and 2. Returns whether the search has ended. */
bool process_search_alone(struct process_search *s);
/* Takes the other steps for a chain of searches, with one list that it reads now. Step 5 skips the
 * processes in `taken`, which ends with 0. Returns the length of the list. */
size_t process_search_together(struct process_search *first, const pid_t *taken);
void process_search_run(struct process_search *s); /* takes all steps */
void process_search_fini(struct process_search *s);

#endif
