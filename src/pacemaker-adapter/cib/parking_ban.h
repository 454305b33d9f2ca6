/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CIB_PARKING_BAN_H
#define PACEMAKER_ADAPTER_CIB_PARKING_BAN_H

#include "pacemaker-adapter/cib/xml.h"

/* Two bans park a resource (plan/parking.h), and either one is enough. The first names the
 * resource, and its id has the prefix CIB_NEW. When pcs deletes a resource, it deletes that ban in
 * an earlier write. So a second ban, the twin, matches the resource by an rsc-pattern. A pattern
 * does not follow a renamed resource, and does not match one inside a <group> or clone.
 *
 * A leader of release 1.0.0 to 1.3.0 would not lift the twin. But any node of those releases at
 * once removes a constraint with the prefix below, because it looks like the leftover of a paused
 * node. So twins exist only while the cluster has no such node. */
#define CIB_PARKING_TWIN "clusapi-paused-probes-"

bool cib_is_parking_twin(const xmlNode *constraint);
/* Returns the rsc-pattern that matches only this id, for g_free(). */
char *cib_pattern_of_id(const char *id);
/* These recognize and match such a pattern, which is far faster than a regular expression. */
bool cib_is_pattern_of_one_id(const char *pattern);
bool cib_pattern_names_id(const char *pattern, const char *id);

#endif
