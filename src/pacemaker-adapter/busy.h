/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_BUSY_H
#define PACEMAKER_ADAPTER_BUSY_H

#include "pacemaker-adapter/snapshot.h"

#include <glib.h>

/* Returns the groups and resources for which Pacemaker can still do something, with their reported
 * ids as keys. `worked_on` has the XML ids of the resources with a running or planned operation.
 * Their agents may set scores and attributes, so a start that depends on these can follow too. */
json_t *busy_list_objects(const struct cluster_snapshot *snapshot, GHashTable *worked_on);

#endif
