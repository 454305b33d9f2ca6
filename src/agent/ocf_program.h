/* SPDX-License-Identifier: MIT */
#ifndef AGENT_OCF_PROGRAM_H
#define AGENT_OCF_PROGRAM_H

#include <signal.h>

#include "agent/agent.h"
#include "agent/environment.h"

/* Finds an OCF agent, builds its environment, and runs it for callers that wait: also for
 * agent_control() and agent_try(). Nothing here calls the runner, whose operations ocf.c runs. */

struct operation;

/* Finds "PROVIDER:AGENT". ocf_path may be NULL. Returns as agent_find(), but sets only the text
 * that it has. */
int ocf_find_program(const char *ocf_path, const char *spec, char **ret, char **ret_obstacle);
/* Adds the variables that the agent gets. `scratch` is HA_RSCTMP, and may be NULL. */
void ocf_build_environment(const struct operation *o, const struct agent_options *options,
                           const char *scratch, struct environment *env);
/* Returns AGENT_GENERIC for an agent that a signal has ended. */
int ocf_exit_code(const siginfo_t *info);
/* Runs the OCF agent `spec` ("heartbeat:nginx") with the operation "meta-data" for a resource,
 * whose id can be in the defaults of parameters. Appends the XML. Blocks for up to some seconds.
 * Returns 0 or -errno. */
int ocf_read_metadata(const char *ocf_path, const char *scratch, const char *spec,
                      const char *resource_id, struct buffer *ret);

#endif
