/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_REQUEST_UPKEEP_H
#define PACEMAKER_ADAPTER_REQUEST_UPKEEP_H

#include "pacemaker-adapter/io/cib_connection.h"
#include "pacemaker-adapter/request/pacing.h"

/* Makes the writes that no request waits for: they keep ClusPort's own constraints in step with the
 * cluster. */
struct upkeep;

struct upkeep *upkeep_create(const struct cluster_snapshot *snapshot,
                             struct cib_connection *connection, struct pacing *pacing);
void upkeep_destroy(struct upkeep *u); /* PRE: the connection has ended all writes */

/* Notes that the move with this constraint has ended. The next upkeep_constraints() removes the
 * constraint. */
void upkeep_end_move(struct upkeep *u, const char *id);
bool upkeep_ends_move(const struct upkeep *u, const char *id);

/* Removes abandoned constraints, and updates those of closed nodes. PRE: the snapshot has a
 * state. */
void upkeep_constraints(struct upkeep *u);

#endif
