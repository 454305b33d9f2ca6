/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_GUARD_JUDGE_H
#define SERVICE_GUARD_JUDGE_H

#include "rpc/asked_change.h"
#include "service/guard/guard.h"

/* Each request and each preview passes through here, so both get the same verdict. It asks the
 * engine and the nodes for what the guards need, and calls the guards. Then it refuses the request,
 * answers the preview, or submits the commands one after the other. */

/* This flag joins the ASKED_* ones. The dry run is for ClusportPreview*(), which succeed beside old
 * data. */
#define JUDGE_AS_PREVIEW 0x10000u

/* Answers the call, now or later. The data of the commands must be in the call's arena. `answer`
 * gets the JSON of the effects after a dry run or a safe request; otherwise it may be NULL. */
void request_judge(struct request *r, const struct model_command *commands, size_t count,
                   uint32_t flags, struct rpc_bytes *answer);
/* Takes the leader's answer to a command, which is in r->flight. Returns true if the request goes
 * on: with its next command, with a new verdict because the configuration has changed, or with the
 * stop of stray units, after which r->flight.wait.done is called again. */
bool request_judge_continue(struct request *r);

/* Effects that belong to no command, such as those of a whole configuration. All of it must stay
 * valid until done(), which gets the verdict. Warnings go to r->warning. */
struct judged_list {
    const struct model *model;
    const struct possible_effects *possible;
    const struct effects *effects;
    void (*done)(void *context, uint32_t code, const char *refusal);
    void *context;
};

/* Calls done() once, now or when the nodes have answered, and leaves the reply to it. */
void request_judge_list(struct request *r, const struct judged_list *list);

#endif
