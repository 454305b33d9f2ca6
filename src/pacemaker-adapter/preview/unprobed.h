/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PREVIEW_UNPROBED_H
#define PACEMAKER_ADAPTER_PREVIEW_UNPROBED_H

#include "pacemaker-adapter/plan/plan.h"

/* The scheduler takes an unprobed resource for stopped, so a preview would miss its stop. */

/* Returns the name of an unprobed resource or clone that the plan's request may stop, or NULL. A
 * drain may stop any. Other requests may stop the groups that they name, and those tied to them. */
const char *unprobed_find_affected(const struct plan *p, bool is_drain);

#endif
