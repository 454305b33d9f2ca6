/* SPDX-License-Identifier: MIT */
#ifndef AGENT_STOCK_AGENTS_H
#define AGENT_STOCK_AGENTS_H

#include <stdbool.h>

/* Lists what the service knows about common agents beyond their metadata. Each agent also works without an entry. */

struct stock_agent {
    const char *name; /* "heartbeat:nginx" */
    /* Its monitor looks for the daemon's process, so a start without one can be ended early: dead_start.h. */
    bool monitors_process;
    /* It only sets up an address. Its one process announces the address and exits, and must not be watched. */
    bool has_no_daemon;
    /* The agent exits with "not running" without a message. The reason is the value of this parameter between these
     * strings. The parameter is NULL if the reason is unknown. */
    struct {
        const char *before, *parameter, *after;
    } missing;
};

/* Returns the agent's entry. For an unknown agent all of its fields are false or NULL. */
const struct stock_agent *stock_agent_find(const char *name);

#endif
