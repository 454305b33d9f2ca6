/* SPDX-License-Identifier: MIT */
#ifndef CLI_REQUESTS_WAITING_H
#define CLI_REQUESTS_WAITING_H

#include <stdbool.h>

#include <clusapi.h>

#include "cli/cli.h"
#include "cli/objects/object.h"
#include "cli/requests/overtaken.h"

enum goal { GOAL_STATE, GOAL_EXISTS, GOAL_DELETED };

struct target {
    enum cli_object_type type;
    const char *name;
    enum goal goal;
    const char *state;
    bool ends_at_failure;         /* after a request, Failed ends the wait */
    struct sent_request *request; /* NULL for `clusport wait` */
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
/* Prints what wait_for_state() prints on success. */
int print_reached_state(struct cli *cli, const struct cli_object *o, const char *state);

#endif
