/* SPDX-License-Identifier: MIT */
#ifndef CLI_APPLY_UPTIME_H
#define CLI_APPLY_UPTIME_H

#include "cli/apply/requests.h"

/* A failure marks the group with `has_gone_wrong`, and these go on without it. They return 0, or an
 * exit code after a message. */

/* Waits until the groups or resources are online at the same time. */
[[nodiscard]] int await_online_objects(const struct applying *a, struct plan_list all);
/* Waits until the resources have been online for --min-uptime, without a reported loss. */
[[nodiscard]] int await_uptime(const struct applying *a, struct plan_list resources);

#endif
