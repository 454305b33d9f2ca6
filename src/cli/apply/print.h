/* SPDX-License-Identifier: MIT */
#ifndef CLI_APPLY_PRINT_H
#define CLI_APPLY_PRINT_H

#include "cli/apply/plan.h"

/* Returns the plan as clusport-apply(1) describes its JSON, without "changed". */
json_t *plan_to_json(const struct plan *p);
/* Prints that for people. Returns an exit code. */
int print_plan_text(const json_t *plan);
/* Returns the leftovers that are still there in spite of --prune. */
json_t *plan_list_undeleted(const struct plan *p);

#endif
