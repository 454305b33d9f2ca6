/* SPDX-License-Identifier: MIT */
#ifndef CLI_APPLY_EFFECTS_H
#define CLI_APPLY_EFFECTS_H

#include "cli/apply/plan.h"

/* Decides what starts and stops. Returns 0, or an exit code after a message. */
[[nodiscard]] int plan_starts_and_stops(struct plan *p);
/* Decides what restarts, and when each new provider starts. `restarts_itself` must be known. */
void plan_restarts(struct plan *p);

/* Returns whether the plan sends a request for the group or for one of its resources. */
bool plan_touches_group(const struct plan_object *g);
bool plan_touches_any_group(const struct plan *p);
/* Works as plan_touches_group(), but ignores leftovers, and new tries of failed resources. */
bool plan_changes_group(const struct plan_object *g);
/* Returns whether the resource keeps running with earlier properties, for a maintenance. */
bool is_restart_deferred(const struct plan_object *r);
/* Returns whether the resource is named in a call of ClusportReconfigure(). */
bool is_reconfigured(const struct plan_object *r);
bool must_stop_for_deletion(const struct plan_object *r);
/* Returns whether the resource has alternatives of which one leaves and none stays. A single
 * provider counts as such a set too. */
bool loses_clause(const struct plan_object *r, bool (*leaves)(const struct plan_object *),
                  bool (*stays)(const struct plan_object *));
/* Returns whether one request for the group does all of its starts. */
bool starts_as_a_whole(const struct plan_object *g);
/* Returns whether a running resource can be given this provider before the restarts. */
bool is_ready_provider(const struct plan_object *r);

#endif
