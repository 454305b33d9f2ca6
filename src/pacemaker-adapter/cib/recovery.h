/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CIB_RECOVERY_H
#define PACEMAKER_ADAPTER_CIB_RECOVERY_H

#include "pacemaker-adapter/cib/state.h"

/* Immediate recovery lets `crm_resource --force-check` confirm a crash, and reports it by `crm_resource --fail`. For some
 * configurations these two do not have the effect of a failed monitor. */

/* Returns why the resource is left to its regular monitor, for people, or NULL if it is not. `interval_ms` is that of its most
 * frequent monitor that runs, or 0. */
const char *cib_recovery_obstacle(const struct cluster_state *s, const struct cib_resource *r,
                                  int64_t interval_ms);

#endif
