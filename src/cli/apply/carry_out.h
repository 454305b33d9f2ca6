/* SPDX-License-Identifier: MIT */
#ifndef CLI_APPLY_CARRY_OUT_H
#define CLI_APPLY_CARRY_OUT_H

#include "cli/apply/plan.h"
#include "cli/requests/deadline.h"

/* Sends the plan's requests, and waits until all that should run is online. Sets cli->has_changed
 * with the first request. Returns an exit code. It takes nothing back after a failure. */
[[nodiscard]] int plan_carry_out(struct plan *p, const struct deadline *deadline);

#endif
