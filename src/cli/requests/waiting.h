/* SPDX-License-Identifier: MIT */
#ifndef CLI_REQUESTS_WAITING_H
#define CLI_REQUESTS_WAITING_H

#include <clusport.h>

#include "cli/cli.h"
#include "cli/objects/object.h"

struct target {
    enum cli_object_type type;
    const char *name;
    const char *id; /* or NULL */
    CLUSPORT_GOAL goal;
    const char *state; /* NULL unless the goal is a state */
    bool may_be_gone;  /* its deletion meets the goal too */
};

/* Waits until the target meets its goal, and prints the result. Returns an exit code. */
int wait_for_condition(struct cli *cli, const struct target *t, DWORD timeout_ms);

/* Waits after a request until the object is in that state, and prints the result. Returns
 * EXIT_FALSE if the object has failed or is gone, or a later request has overtaken this one. */
int wait_for_state(struct cli *cli, const struct cli_object *o, const char *state,
                   DWORD timeout_ms);

/* Works as wait_for_state(), but prints nothing on success. */
int wait_for_state_silently(struct cli *cli, const struct cli_object *o, const char *state,
                            DWORD timeout_ms);
/* Does the same for any target. */
int wait_for_target(struct cli *cli, const struct target *t, DWORD timeout_ms);
/* Prints what wait_for_state() prints on success. */
int print_reached_state(struct cli *cli, const struct cli_object *o, const char *state);

#endif
