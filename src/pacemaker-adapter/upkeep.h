/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_UPKEEP_H
#define PACEMAKER_ADAPTER_UPKEEP_H

#include "pacemaker-adapter/cib_connection.h"
#include "pacemaker-adapter/plan/move.h"

/* Makes the writes that no request waits for: they keep ClusPort's own constraints in step with the cluster. */
struct upkeep;

struct upkeep_events {
    move_is_known *is_known;
    void (*removed)(void *context); /* a constraint is gone, and the next one may follow */
    void *context;
};

struct upkeep *upkeep_create(const struct cluster_snapshot *snapshot,
                             struct cib_connection *connection, const struct upkeep_events *events);
void upkeep_destroy(struct upkeep *u); /* PRE: the connection has ended all writes */

/* Removes abandoned constraints, and updates those of closed nodes. PRE: the snapshot has a state. */
void upkeep_constraints(struct upkeep *u);

#endif
