/* SPDX-License-Identifier: MIT */
#ifndef CLI_APPLY_COMPARE_H
#define CLI_APPLY_COMPARE_H

#include "cli/apply/plan.h"

/* Reads the cluster, and finds what differs and what has to start and stop. Returns 0, or an exit
 * code after a message. The caller calls apply_plan_fini() in both cases. */
[[nodiscard]] int plan_find_differences(struct plan *p);

#endif
