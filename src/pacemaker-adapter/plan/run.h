/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_RUN_H
#define PACEMAKER_ADAPTER_PLAN_RUN_H

#include "pacemaker-adapter/plan/plan.h"

/* Plans the commands that say whether and where resources run. */

/* Returns whether Pacemaker would act on a request for the resource. Otherwise it sets the
 * error. */
bool plan_is_managed(struct plan *p, const struct cib_resource *r);
/* Returns the target-role that an element has while it is not stopped, such as "Unpromoted", or
 * NULL for the default. */
const char *plan_special_role(const xmlNode *n);
/* Cleans up the failures of a resource that does not run, so that Pacemaker tries it again. */
void plan_clean_up_for_start(struct plan *p, const struct cib_resource *r);
void plan_bring_online(struct plan *p);
void plan_take_offline(struct plan *p);
/* Stops the request's resources as the first of two stages. */
void plan_interim_stop(struct plan *p);
/* Returns whether the request's resources still have the target-role that plan_interim_stop() set.
 * Otherwise it sets the error. */
bool plan_keeps_interim_stop(struct plan *p);
/* After a failed request, restores the target-roles in its field "roles", except where another tool
 * has changed the role. */
void plan_end_interim_stop(struct plan *p);
/* Returns whether the resource will be enabled once those roles are restored. */
bool plan_will_enable(const struct plan *p, const struct cib_resource *r);
/* Stops the request's resources, and starts them in the next stage. If the node in the field
 * "owner" is closed, the resource may also start there again. */
void plan_restart_in_place(struct plan *p);
/* Returns whether none of the request's resources runs. It sets the error if one of them cannot
 * stop. */
bool plan_has_stopped(struct plan *p);
void plan_prefer(struct plan *p);
/* These change the possible owners of a resource, and keep it away from nodes that are added
 * later. */
void plan_add_owner(struct plan *p);
void plan_remove_owner(struct plan *p);
void plan_fail(struct plan *p);
void plan_cleanup(struct plan *p);

#endif
