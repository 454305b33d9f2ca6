/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CIB_PARKING_BAN_H
#define PACEMAKER_ADAPTER_CIB_PARKING_BAN_H

#include "pacemaker-adapter/cib/xml.h"

/* Two bans park a resource (plan/parking.h), and either is enough. The first names it, and has the
 * prefix CIB_NEW. pcs deletes that one in a write before the resource, so a twin matches the
 * resource by a pattern. A pattern follows no renaming, and reaches nothing in a <group> or clone.
 *
 * A leader of release 1.0.0 to 1.3.0 would not lift the twin. But each node of those releases
 * removes a constraint with this prefix at once, as the leftover of a paused node. So twins last
 * only while no such node takes part. */
#define CIB_PARKING_TWIN "clusapi-paused-probes-"

bool cib_is_parking_twin(const xmlNode *constraint);
/* Returns the rsc-pattern that matches only this id, for g_free(). */
char *cib_pattern_of_id(const char *id);

#endif
