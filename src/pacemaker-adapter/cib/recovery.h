/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CIB_RECOVERY_H
#define PACEMAKER_ADAPTER_CIB_RECOVERY_H

#include "pacemaker-adapter/cib/state.h"

/* Immediate recovery confirms a crash with `crm_resource --force-check`, and reports it to
 * Pacemaker with `crm_resource --fail`. In some configurations these two commands do not have the
 * same effect as a failed monitor. */

/* Returns a message that says why the resource cannot be recovered immediately and is left to its
 * regular monitor, or NULL if it can. `interval_ms` is the shortest interval of its running
 * monitors, or 0 if none runs. */
const char *cib_recovery_obstacle(const struct cluster_state *s, const struct cib_resource *r,
                                  int64_t interval_ms);

/* Returns whether a report could use up the resource's restarts on its node, so that Pacemaker
 * starts it on another one. An administrator who has killed the program may be about to start it
 * again, and it would then run on both. */
bool cib_recovery_could_move(const struct cluster_state *s, const struct cib_resource *r);

#endif
