/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_CONFIG_H
#define PACEMAKER_ADAPTER_PLAN_CONFIG_H

#include "pacemaker-adapter/plan/plan.h"

/* Plans the commands that create, change and delete groups, resources and dependencies. */

void plan_create_group(struct plan *p);
void plan_create_resource(struct plan *p);
void plan_delete(struct plan *p);
void plan_destroy(struct plan *p);
void plan_rename(struct plan *p);
void plan_depend(struct plan *p);
void plan_undepend(struct plan *p);
void plan_set_dependencies(struct plan *p);
void plan_set(struct plan *p);
void plan_change_group(struct plan *p);

#endif
