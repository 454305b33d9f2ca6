/* SPDX-License-Identifier: MIT */
#ifndef CLI_APPLY_EFFECTS_H
#define CLI_APPLY_EFFECTS_H

#include "cli/apply/plan.h"

/* Decides what starts and stops. Returns 0, or an exit code after a message. */
[[nodiscard]] int plan_starts_and_stops(struct plan *p);
/* Decides what restarts, and when each new provider starts. `restarts_itself` must be known. */
void plan_restarts(struct plan *p);

/* Returns whether the plan sends a request for the object itself. */
bool plan_touches(const struct plan *p, const struct plan_object *o);
/* Returns whether it does for the group or for one of its resources. */
bool plan_touches_group(const struct plan *p, const struct plan_object *g);
/* Returns whether the resource is named in a call of ClusportReconfigure(). */
bool is_reconfigured(const struct plan_object *r);
/* Returns the malloc'ed parts of that call. With `has_early` they include the early providers. */
CLUSPORT_PARAMETERS *list_planned_parameters(struct plan_list resources, bool has_early,
                                             DWORD *ret_count);
/* Returns whether one request for the group does all of its starts. */
bool starts_as_a_whole(const struct plan_object *g);
/* Returns whether a running resource can be given this provider before the restarts. */
bool is_ready_provider(const struct plan_object *r);

#endif
