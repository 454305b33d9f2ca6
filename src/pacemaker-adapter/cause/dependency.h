/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CAUSE_DEPENDENCY_H
#define PACEMAKER_ADAPTER_CAUSE_DEPENDENCY_H

#include "pacemaker-adapter/cause/evidence.h"

/* Explains a disturbance by what has happened to another group: one that this group depends on or has given way to, or one whose
 * death a cleanup has revealed. */

/* Returns the answer if the cause has affected another group, which has dragged this one along. Otherwise returns NULL. */
json_t *dependency_explain(const struct comparison *c, const struct replay *v,
                           const struct disturbance *d, bool has_stop);
/* Returns the answer if constraints tie the group to one that has changed, or NULL. */
json_t *dependency_explain_by_changed_group(const struct comparison *c, const char *group);
/* Returns the answer if the group follows another one that has died up to the entry `last`, and is yet to start at `end`.
 * Otherwise returns NULL. */
json_t *dependency_explain_by_death(const struct recollection *past, struct inquiry_cache *cache,
                                    const char *group, uint64_t last, struct moment end);

#endif
