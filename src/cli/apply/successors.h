/* SPDX-License-Identifier: MIT */
#ifndef CLI_APPLY_SUCCESSORS_H
#define CLI_APPLY_SUCCESSORS_H

#include "cli/apply/plan.h"

/* Finds each resource that gets the address, disk or unit of another one. Both would run at once,
 * and the stop of the old one would take that away from its successor. So it marks the old one to
 * stop first, or refuses the plan. Returns 0, or an exit code after a message. */
[[nodiscard]] int plan_find_successors(struct plan *p);

#endif
