/* SPDX-License-Identifier: MIT */
#ifndef CLI_APPLY_REQUESTS_H
#define CLI_APPLY_REQUESTS_H

#include "cli/apply/plan.h"
#include "cli/requests/deadline.h"

/* Each of these does one step of a plan, and returns 0, or an exit code after a message. It is no
 * error if another program has just done the same. */

struct applying {
    struct plan *plan;
    struct cli *cli;
    const struct deadline *deadline;
};

int request_rename(const struct applying *a, const struct plan_object *o);
/* Creates the objects with their properties, owners and dependencies. Providers come first. */
int request_creations(const struct applying *a, struct plan_list objects);
/* Sets the properties and owners, except for the private properties that request_parameters()
 * sets. */
int request_settings(const struct applying *a, const struct plan_object *o);
/* `keeps` is as for plan_expression(). */
int request_dependencies(const struct applying *a, const struct plan_object *r,
                         bool (*keeps)(const struct plan_object *));
int request_order(const struct applying *a, const struct plan_object *g,
                  const struct plan_object *earlier, bool adds);
int request_parameters(const struct applying *a, struct plan_list resources);
int request_start(const struct applying *a, const struct plan_object *o);
int request_stop(const struct applying *a, const struct plan_object *o);
int request_deletion(const struct applying *a, const struct plan_object *o);
int await_planned_state(const struct applying *a, const struct plan_object *o, bool is_online);

#endif
