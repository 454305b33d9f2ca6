/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PREVIEW_REPLICAS_H
#define PACEMAKER_ADAPTER_PREVIEW_REPLICAS_H

#include "pacemaker-adapter/snapshot.h"

#include "pacemaker-adapter/preview/placement.h"

/* Finds the promotions of old data that the scheduler cannot foresee: it knows neither the score of
 * a replica that has yet to start, nor whether the one that it chooses will be lost.
 *
 * `after` is the outcome of the request. `recorded` is the journal's "replicas" as in
 * risk/old_data.h, or NULL. */

/* Returns whether a primary runs that has neither failed nor been lost with its node. */
bool replicas_have_living_primary(const struct cluster_state *s, const char *primitive);

/* Returns a candidate in `after` that is behind, and that Pacemaker could promote in the place of
 * `primary`, or NULL. It does not matter which one Pacemaker would choose now. */
const struct placed_resource *replicas_find_old_successor(const struct cluster_snapshot *real,
                                                          const struct placement *after,
                                                          const struct placed_resource *primary);

/* Returns whether the replica `started` would run without the last primary that this adapter has
 * seen. */
bool replicas_lack_last_primary(const struct cluster_snapshot *real, const struct placement *after,
                                const struct placed_resource *started);
/* Returns the node of the last primary if the replica `started` is recorded as behind it, is a
 * candidate, and would run without that primary or a later one. Otherwise returns NULL. */
const char *replicas_find_missed_primary(const struct cluster_snapshot *real,
                                         const json_t *recorded, const struct placement *after,
                                         const struct placed_resource *started);

/* Returns false if no request could promote old data now. It needs no scheduler. */
bool replicas_may_have_old_data(const struct cluster_snapshot *real, const json_t *recorded);

#endif
