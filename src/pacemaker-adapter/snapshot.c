/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/snapshot.h"

const struct cib_object *cluster_snapshot_find(const struct cluster_snapshot *snapshot,
                                               const char *id)
{
    return objects_find(snapshot->objects, id);
}

bool cluster_snapshot_recovers(const struct cluster_snapshot *snapshot,
                               const struct cib_resource *r)
{
    return objects_recovers(snapshot->objects, snapshot->state, r);
}
