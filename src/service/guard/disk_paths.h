/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_GUARD_DISK_PATHS_H
#define SERVICE_GUARD_DISK_PATHS_H

#include <jansson.h>

#include "service/guard/guard.h"

/* Tells clients of the resources that have a path on a disk of the cluster (model/path_disks.h),
 * and do not depend on it. An int is 0 or -ENOMEM. */

/* Appends a condition for each such resource that should get the dependency. */
int disk_paths_add_warnings(const struct model *m, bool with_remedies, json_t *warnings);
/* Adds "notes" to a forecast, for the others. A replayed cluster has notes for all of them, and no
 * remedies. */
int disk_paths_add_notes(const struct model *m, bool is_live, json_t *forecast);
/* Adds the notes that concern these resources to r->warning. */
uint32_t disk_paths_warn(struct request *r, const struct rpc_texts *resource_ids);
/* Refuses an online that would start such a resource while the disk of its own group is not online,
 * if a dependency can be added. On a single machine it warns of other starts that will wait for a
 * disk. A client can accept the loss of data. */
guard_function disk_paths_judge;
/* Adds an unasked stop of each resource that would lose the disk of another group. */
int disk_paths_add_losses(const struct model *m, struct effects *all);

#endif
