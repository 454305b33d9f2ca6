/* SPDX-License-Identifier: MIT */
#ifndef AGENT_COMPLETENESS_H
#define AGENT_COMPLETENESS_H

#include "agent/agent.h"

/* Decides whether a resource is complete: whether it has the values without which its agent fails.
 * Agents call values required that they do without, so a missing one counts only if the agent
 * rejects the parameters too. */

enum completeness_rules {
    /* The embedded engine does not start a resource that lacks what its type's file requires,
     * whatever the agent says. */
    COMPLETE_FOR_EMBEDDED,
    /* Pacemaker fences the node after a failed probe and stop. So a resource is also incomplete
     * while a stock agent rejects its values even in a probe. */
    COMPLETE_FOR_PACEMAKER,
};

struct completeness {
    enum completeness_rules rules;
    size_t missing_count; /* number of required values that are missing */
    /* The flaw completes the sentence "the resource ...", as in "needs ip=VALUE (the address)". It
     * is NULL for a complete resource. */
    char *flaw;
    bool needs_agent; /* the flaw is only suspected until completeness_ask_agent() */
};

void completeness_fini(struct completeness *c);
/* Reads the definition and the agent's text, and runs nothing. Returns 0 or -ENOMEM. */
int completeness_examine(const struct agent_options *options, const struct agent_question *q,
                         enum completeness_rules rules, struct completeness *ret);
/* Runs the agent, which can take seconds, and clears the flaw unless the agent confirms it. */
void completeness_ask_agent(const struct agent_options *options, const struct agent_question *q,
                            struct completeness *c);

#endif
