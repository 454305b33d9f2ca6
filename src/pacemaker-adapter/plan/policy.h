/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_POLICY_H
#define PACEMAKER_ADAPTER_PLAN_POLICY_H

#include "pacemaker-adapter/plan/plan.h"

#define PREFER "clusapi-prefer-" /* prefix of the constraints for preferred owners */
#define BEST_PREFERENCE 900      /* below STICKINESS: a preference alone moves no group */

/* If the constraint enforces anti-affinity between `group` and another group, returns the other
 * group's id. Otherwise returns NULL. */
const char *policy_find_group_apart(const xmlNode *constraint, const char *group);

/* Plans the policies that follow from the properties of a group, and the possible owners of a
 * resource. */

/* Writes the fields "failback" and "apart" of the command "set". */
void plan_set_policies(struct plan *p, xmlNode *object);
void plan_hold(struct plan *p);
/* Adds or removes the policy that keeps a member's failures from moving its group. */
void plan_hold_member(struct plan *p, xmlNode *member, bool is_held);
/* Writes a rule that bans all nodes but the possible owners, unless each node is one. `allows` says
 * whether the request's node becomes one. The request's resource and node must exist, unless the
 * error is set. */
void plan_write_owner_rule(struct plan *p, bool allows);

#endif
