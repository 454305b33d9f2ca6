/* SPDX-License-Identifier: MIT */
#ifndef CLI_APPLY_ACTIONS_H
#define CLI_APPLY_ACTIONS_H

#include "cli/apply/plan.h"

/* Plays the plan's steps without a cluster, and sets `goes_down` and `comes_up`. Refuses steps that
 * would restart a resource in maintenance. Returns 0, or an exit code after a message. */
[[nodiscard]] int plan_derive_actions(struct plan *p);
/* Returns "start", "stop" or "restart", or NULL if the steps leave the object as it is. */
const char *plan_action_of(const struct plan_object *o);

#endif
