/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/snapshot.h"

const struct cib_object *snapshot_find(const struct snapshot *snapshot, const char *id)
{
    return objects_find(snapshot->objects, id);
}

bool snapshot_recovers(const struct snapshot *snapshot, const struct cib_resource *r)
{
    return objects_recovers(snapshot->objects, snapshot->state, r);
}
