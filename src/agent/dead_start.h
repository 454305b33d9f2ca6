/* SPDX-License-Identifier: MIT */
#ifndef AGENT_DEAD_START_H
#define AGENT_DEAD_START_H

#include <sys/types.h>
#include <systemd/sd-event.h>

/* Notices a dead start: one that can no longer succeed. Many stock agents start a program and then
 * check every second whether it is ready. If the program has rejected its configuration, they check
 * until their time limit expires, which can take minutes.
 *
 * A start is dead if the agent only sleeps, its own monitor says that nothing runs, and no process
 * is left that has the environment of this start. This applies only to agents whose monitor looks
 * for the process itself: stock_agents.h. */

struct dead_start;

struct dead_start_options {
    sd_event *loop;
    pid_t agent; /* the agent's process, which leads a session of its own */
    const char *resource_id,
        *scratch; /* OCF_RESOURCE_INSTANCE and HA_RSCTMP of the agent's processes */
    /* Starts the agent's monitor by child_spawn(). Returns 0 or -errno. */
    int (*spawn_monitor)(void *context, pid_t *ret);
    void (*found)(void *context); /* called at most once */
    void *context;
};

int dead_start_watch(const struct dead_start_options *options, struct dead_start **ret);
void dead_start_free(struct dead_start *v); /* accepts NULL */

#endif
