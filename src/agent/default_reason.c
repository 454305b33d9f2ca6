/* SPDX-License-Identifier: MIT */
#include "agent/default_reason.h"

#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "catalog/stock_agents.h"

/* Returns what an exit code of the OCF standard says, or NULL. */
static const char *ocf_exit_code_meaning(int exit_code)
{
    static const char *const meanings[] = {
        [AGENT_GENERIC] = "the agent reported an unspecified error",
        [AGENT_ARGUMENTS] = "a parameter is wrong",
        [AGENT_UNIMPLEMENTED] = "the agent does not support this operation",
        [AGENT_PERMISSION] = "the agent has insufficient privileges",
        [AGENT_NOT_INSTALLED] = "a program or file that it needs is missing",
        [AGENT_NOT_CONFIGURED] = "a parameter is missing or wrong",
        [AGENT_NOT_RUNNING] = "the agent reports that it is not running",
    };
    return exit_code >= 0 && exit_code < (int)ARRAY_SIZE(meanings) ? meanings[exit_code] : NULL;
}

void default_reason_explain(const struct operation *o, int exit_code, char ret[OUTPUT_LINE_SIZE])
{
    const struct stock_agent *known = stock_agent_find(o->spec);
    const char *name = exit_code == AGENT_NOT_RUNNING && known->missing.parameter
                           ? parameters_find(&o->parameters, known->missing.parameter)
                           : NULL;
    if (name) {
        snprintf(ret, OUTPUT_LINE_SIZE, "%s%.300s%s", known->missing.before, name,
                 known->missing.after);
        parameters_hide(&o->parameters, ret);
        return;
    }
    const char *meaning = ocf_exit_code_meaning(exit_code);
    snprintf(ret, OUTPUT_LINE_SIZE, "%s gave exit code %d%s%s", o->name, exit_code,
             meaning ? ": " : " and no reason", meaning ? meaning : "");
}

#define LOGGED_ERROR " ERROR: "

bool default_reason_from_log(const struct operation *o, const char *output,
                             char reason[OUTPUT_LINE_SIZE])
{
    const char *address = parameters_find(&o->parameters, "ip"), *found = NULL;
    const size_t length = strlen(reason), end = strlen("] failed");
    if (reason[0] != '[' || length < end || strcmp(reason + length - end, "] failed") != 0)
        return false;
    for (const char *at = output; (at = strstr(at, LOGGED_ERROR)); at += strlen(LOGGED_ERROR))
        found = at + strlen(LOGGED_ERROR);
    if (found && address &&
        strncmp(found, "Unable to find nic", strlen("Unable to find nic")) == 0) {
        snprintf(reason, OUTPUT_LINE_SIZE, "no interface of this machine has a network for %.100s",
                 address);
        return false;
    }
    if (found)
        snprintf(reason, OUTPUT_LINE_SIZE, "%.*s", (int)MIN(strcspn(found, "\r\n"), 300u), found);
    return found;
}
