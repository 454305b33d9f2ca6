/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_BUSY_H
#define PACEMAKER_ADAPTER_BUSY_H

#include "pacemaker-adapter/snapshot.h"

#include <glib.h>

/* Returns the groups and resources that Pacemaker may still act on, as a JSON object whose keys are
 * their reported ids. `worked_on` has the XML ids of the resources with a running or planned
 * operation. The agents of those resources may set scores and node attributes, so objects whose
 * start depends on such values are included too. */
json_t *busy_list_objects(const struct cluster_snapshot *snapshot, GHashTable *worked_on);

#endif
