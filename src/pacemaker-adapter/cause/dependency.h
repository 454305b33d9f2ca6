/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CAUSE_DEPENDENCY_H
#define PACEMAKER_ADAPTER_CAUSE_DEPENDENCY_H

#include "pacemaker-adapter/cause/evidence.h"

/* Explains the disturbance of a group by what happened to another group. The disturbed group
 * depends on the other one or was displaced by it, or a cleanup has revealed that the other group
 * had died. */

/* Returns an answer if the cause affected another group directly, and the disturbed group only as a
 * consequence. Otherwise returns NULL. */
json_t *dependency_explain(const struct comparison *c, const struct replay *v,
                           const struct disturbance *d, bool has_stop);
/* Returns the answer if constraints tie the group to one that has changed, or NULL. */
json_t *dependency_explain_by_changed_group(const struct comparison *c, const char *group);
/* Returns an answer if the group depends on another group that died in entry `last` or earlier (see
 * timeline.h), and that is still waiting to start at `end`. Otherwise returns NULL. */
json_t *dependency_explain_by_death(const struct recollection *past, struct inquiry_cache *cache,
                                    const char *group, uint64_t last, struct moment end);

#endif
