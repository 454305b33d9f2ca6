/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PREVIEW_REACH_H
#define PACEMAKER_ADAPTER_PREVIEW_REACH_H

#include "pacemaker-adapter/snapshot.h"

/* Returns false if the constraints alone show that a request leaves all promotable clones as they
 * are. That holds only for requests which start or place the groups that they name. */
bool reach_includes_replica(const struct cluster_snapshot *snapshot, const json_t *in);

#endif
