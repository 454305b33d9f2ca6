/* SPDX-License-Identifier: MIT */
#ifndef AGENT_RUNNER_H
#define AGENT_RUNNER_H

#include "agent/operation.h"

/* Only runner.c and operation.c see the runner's state. runner.c calls the classes, and both call
 * operation.c, which reaches a class only through struct agent_class. */

struct agent_runner {
    sd_event *loop;
    struct agent_options options; /* the runner owns the texts */
    char *scratch;
    agent_done_fn done;
    void *context;
    struct map *operations;         /* id → struct operation */
    struct operation *waiting;      /* operations that wait for their turn, in order */
    struct operation **waiting_end; /* link at the end of that list */
    sd_event_source *next_turn;     /* launches more operations when the loop has served others */
    bool has_launched; /* one per turn: a launch blocks the loop until the agent's program runs */
    unsigned running;  /* without those that operation_wait() has accepted */
    struct map *metadata; /* spec of an OCF agent → struct agent_metadata */
    struct orphans *orphans;
    struct systemd_link *systemd;
    bool is_shutting_down;
    struct shutdown_watch *expected_shutdown; /* NULL unless a unit has shown that one is coming */
    struct watch *watch;
    struct upgrades *upgrades;
    struct leftovers *leftovers;
};

/* Holds an agent's metadata. The agent is asked once, before its first operation. */
struct agent_metadata {
    struct operation *question; /* the running "meta-data" operation, or NULL */
    char *xml;                  /* NULL if the agent gave none */
};

int operation_launch(struct operation *o);          /* returns -errno if nothing has happened */
int operation_launch_or_queue(struct operation *o); /* the same */
/* Launches the waiting operations, and ends those that cannot be launched. Only the loop calls
 * it. */
void launch_waiting_operations(struct agent_runner *r);
void operation_free(struct operation *o); /* accepts NULL */

#endif
