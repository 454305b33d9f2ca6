/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_REQUEST_JOINER_H
#define PACEMAKER_ADAPTER_REQUEST_JOINER_H

#include "pacemaker-adapter/io/cib_connection.h"
#include "pacemaker-adapter/request/pacing.h"

/* Moves new members into their <group> once they run (plan/joining.h). Only a patch can move an
 * element in one write, and Pacemaker's library has no public call for that, so cibadmin applies
 * it. */
struct joiner;

struct joiner *joiner_create(const struct cluster_snapshot *snapshot,
                             struct cib_connection *connection, struct pacing *pacing);
void joiner_destroy(struct joiner *j);
/* Moves the members that are ready, one after the other. PRE: the snapshot is current. */
void joiner_advance(struct joiner *j);

#endif
