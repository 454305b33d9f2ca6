/* SPDX-License-Identifier: MIT */
#ifndef AGENT_DEFAULT_REASON_H
#define AGENT_DEFAULT_REASON_H

#include "agent/operation.h"
#include "agent/output.h"

/* Gives the reason for an agent that failed without a message. For a known agent it names what is
 * gone; otherwise it explains the exit code. */
void default_reason_explain(const struct operation *o, int exit_code, char ret[OUTPUT_LINE_SIZE]);

/* Replaces a reason that only names a function of the agent, such as "[findif] failed", with the
 * agent's last logged error. Returns whether it has copied that from the output. */
bool default_reason_from_log(const struct operation *o, const char *output,
                             char reason[OUTPUT_LINE_SIZE]);

#endif
