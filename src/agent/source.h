/* SPDX-License-Identifier: MIT */
#ifndef AGENT_SOURCE_H
#define AGENT_SOURCE_H

#include "agent/agent.h"

/* Reads what an agent's file says, without running it. */

/* Reads the text of the definition's OCF agent. The text stays empty if there is none. Returns 0 or
 * -ENOMEM. */
int agent_source_read(const struct agent_options *options, const json_t *definition,
                      struct buffer *ret);

/* The text of a stock agent, followed by the libraries that it includes. */
struct stock_source {
    struct buffer text; /* empty for other agents, which may read any parameter */
    bool builds_names;  /* the agent may read a parameter without spelling out its variable */
};

void stock_source_fini(struct stock_source *s);
/* Returns 0 or -ENOMEM. */
int stock_source_read(const struct agent_options *options, const json_t *definition,
                      struct stock_source *s);
/* Returns whether a parameter of this name would mean nothing, and only restart the resource. */
bool stock_source_ignores(const struct stock_source *s, const json_t *definition, const char *name);

#endif
