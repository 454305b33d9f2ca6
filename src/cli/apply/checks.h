/* SPDX-License-Identifier: MIT */
#ifndef CLI_APPLY_CHECKS_H
#define CLI_APPLY_CHECKS_H

#include "cli/apply/plan.h"

/* Lets the service check or preview each request of the plan, and notes what would restart. For a
 * read-only user that is less, and nothing restarts. Returns 0, or an exit code after a message. */
[[nodiscard]] int plan_check(struct plan *p);

/* A new address can be previewed only once it exists. Call this before anything is stopped. */
[[nodiscard]] int plan_check_new_addresses(struct plan *p);

#endif
