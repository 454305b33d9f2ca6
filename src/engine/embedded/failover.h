/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_EMBEDDED_FAILOVER_H
#define ENGINE_EMBEDDED_FAILOVER_H

#include "agent/agent.h"
#include "engine/engine.h"

/* The failover manager is a pure state machine. Commands, results and timers go in, each within a
 * transaction of the model. Decisions come out as changes of the model and as actions. It has no
 * I/O, no clock and nothing random, so any history can be replayed. */

struct failover;

enum action_kind {
    ACTION_OPERATION,    /* run an agent's operation; answer with failover_operation_done() */
    ACTION_TIMER,        /* answer with failover_timer() after delay_ms */
    ACTION_TIMER_CANCEL, /* the timer's answer is no longer needed */
    ACTION_OVERTAKE,     /* the operation's result will be ignored; its answer is still needed */
};

struct action {
    struct engine_action base;
    enum action_kind kind;
    uint64_t id; /* id of the operation or timer; never 0, never used twice */
    uint32_t delay_ms;
    char *type_name;             /* type of an operation's resource */
    struct agent_task operation; /* the action owns its texts and properties */
};

/* Creates the manager of the resources in m. It starts its work with COMMAND_NODE_STARTED. Returns
 * 0 or -ENOMEM. */
int failover_create(struct model *m, struct failover **ret);
void failover_destroy(struct failover *f); /* accepts NULL */

/* Sets the time since the machine's start, which setting the clock does not change. Call it before
 * each transaction. */
void failover_set_time(struct failover *f, uint64_t now_ms);
/* Sets the time until which the previous service has watched the resources. It stands for their
 * last good check. Call it before COMMAND_NODE_STARTED. */
void failover_set_watched_until(struct failover *f, int64_t until_ms);
/* Applies a command like model_apply(), and decides what follows. ERROR_IO_PENDING means that it is
 * accepted and takes time. */
uint32_t failover_apply(struct failover *f, const struct model_command *in);
/* Lists what a request would do. Needs no transaction. Returns the Win32 code with which the
 * request would be refused, and then the index of that command in *refused. */
uint32_t failover_preview(const struct failover *f, const struct model_command *in, size_t count,
                          size_t *refused, struct effects *out);
/* Handles the result of an operation. exit_code is an enum agent_exit, and `detail` and `failure`
 * are those of agent_done_fn. A result that is no longer awaited changes nothing. */
void failover_operation_done(struct failover *f, uint64_t operation, int exit_code,
                             const char *detail, struct failure failure);
/* Says that a start is about to fail with a reason that names the command to set a missing
 * property. */
void failover_note_missing_property(struct failover *f, uint64_t operation);
/* Returns how long a failure that a check has just found may have lasted; 0 for other failures. */
uint64_t failover_take_unnoticed_ms(struct failover *f, const struct resource *r);
/* Returns whether a package has stopped the failed resource, which is going to start again. */
bool failover_is_failure_planned(const struct failover *f, const struct resource *r);
void failover_timer(struct failover *f, uint64_t timer);
/* Restarts a failed resource as soon as it is stopped, because what it lacked is back. Its failures
 * so far no longer count. One that does not restart automatically stays Failed. */
void failover_prerequisite_back(struct failover *f, const char *resource_id);
/* Makes the pending start of a failed resource now, because somebody else has started its unit. Its
 * failures still count. */
void failover_follow_start(struct failover *f, const char *resource_id);

/* Tells programs what a resource has lost, until its agent has answered. failover_check() must
 * follow. */
void failover_note_loss(struct failover *f, const char *resource_id, const char *what);
/* Checks a resource now and not at its next poll, because something that it relies on is gone. */
void failover_check(struct failover *f, const char *resource_id);

/* Takes all resources offline, dependents first, because the machine shuts down. Nothing starts
 * afterwards. */
void failover_shut_down(struct failover *f);
/* Starts the resources that have gone offline by AGENT_SHUT_DOWN: that shutdown was cancelled. */
void failover_resume(struct failover *f);
bool failover_is_at_rest(
    const struct failover *f); /* true if no running resource is left to stop */

/* Returns the actions since the last call, in order. Each is a struct action, and the caller owns
 * them. */
struct engine_action *failover_take_actions(struct failover *f);

#endif
