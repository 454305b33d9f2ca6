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

int request_creation(const struct applying *a, const struct plan_object *o);
/* Sets the properties and owners, except for the private properties of a resource. */
int request_settings(const struct applying *a, const struct plan_object *o);
/* `keeps` is as for plan_expression(). */
int request_dependencies(const struct applying *a, const struct plan_object *r,
                         bool (*keeps)(const struct plan_object *));
/* Adds the orders that a group lacks, or removes those that it should not have. */
int request_orders(const struct applying *a, const struct plan_object *g, bool adds);
int request_parameters(const struct applying *a, struct plan_list resources, bool has_early);
int request_state(const struct applying *a, const struct plan_object *o, bool is_online);
int request_deletion(const struct applying *a, const struct plan_object *o);
int await_planned_state(const struct applying *a, const struct plan_object *o, bool is_online);

#endif
