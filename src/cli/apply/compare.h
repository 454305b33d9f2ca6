/* SPDX-License-Identifier: MIT */
#ifndef CLI_APPLY_COMPARE_H
#define CLI_APPLY_COMPARE_H

#include "cli/apply/plan.h"

/* Finds the differences of all declared objects. Returns 0, or an exit code after a message. */
[[nodiscard]] int plan_compare(struct plan *p);

#endif
