/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_MOVE_H
#define PACEMAKER_ADAPTER_PLAN_MOVE_H

#include "pacemaker-adapter/plan/plan.h"

/* Plans moves. A constraint moves the group, and is removed when the group has arrived. */

void plan_move(struct plan *p);
/* Returns a copy of the CIB with the constraint, for a forecast, or NULL if out of memory. */
xmlDoc *plan_preview_move(const struct plan *p);
/* Returns a positive number that stands for this move on this version of the CIB, on any node. A
 * request that has the token of its preview needs no forecast of its own. */
int64_t plan_move_token(const struct plan *p);
/* Removes the constraint of the move from a copy of the CIB. Returns whether it was there. */
bool plan_end_move_in(const struct plan *p, const xmlNode *cib);
/* Checks the forecast `after` against the request, and sets an error if the group would not arrive
 * or would not stay. Removes the move's constraint from `after`. Returns whether a second forecast
 * is needed, which must start from the modified `after`. */
bool plan_check_forecast(struct plan *p, const xmlDoc *after);
bool plan_has_arrived(struct plan *p);
void plan_cancel(struct plan *p);
/* Removes the constraint of a move that no request waits for. */
void plan_drop_move(struct plan *p);
/* Adds the location constraint for a move, and sets `p->move` to its id, which includes `name`.
 * Returns the element, to which the caller adds the resources to move. */
xmlNode *plan_add_move(struct plan *p, const char *name, const char *node, const char *score);

#endif
