/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_RISK_OLD_DATA_H
#define PACEMAKER_ADAPTER_RISK_OLD_DATA_H

#include "pacemaker-adapter/risk/reason.h"
#include "pacemaker-adapter/snapshot.h"

/* Notices the promotion of a standby that was behind. The CIB shows that only while the primary
 * runs, and the leader may be lost with the primary. So the forecast's memory keeps it:
 *
 *   {"replicas": {PRIMITIVE: {"group": GUID, "primary": NODE, "behind": {NODE: true},
 *                             "old_data": {"node": NODE, "from": NODE, "time": SECONDS}}}}
 *
 * An older release drops this when it leads, so that it cannot become outdated unseen. */

/* Replaces what the memory has by what the last leader knew. `stored` may be NULL. */
void old_data_take_over(json_t *memory, const json_t *stored);
/* Brings the memory up to date with the state. Returns whether it has changed. */
bool old_data_update(json_t *memory, const struct cluster_snapshot *snapshot, int64_t now);
/* Returns whether the memory has such a promotion, whose warning can end without a new state. */
bool old_data_is_remembered(const json_t *memory);
/* Appends a warning of the kind "old-data-promoted" for each. `memory` may be NULL. */
void old_data_add_warnings(const json_t *memory, const struct cluster_snapshot *snapshot,
                           json_t *warnings);

#endif
