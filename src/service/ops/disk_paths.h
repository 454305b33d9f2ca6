/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_OPS_DISK_PATHS_H
#define SERVICE_OPS_DISK_PATHS_H

#include <jansson.h>

#include "service/request.h"

/* Finds the resources whose private properties have a path on a disk of the cluster. Only the
 * configuration counts, so links are not followed. An int is 0 or -ENOMEM. */

/* Adds "notes" to a forecast, one for each such resource that does not depend on its disk. */
int disk_paths_add_notes(const struct model *m, bool with_remedies, json_t *forecast);
/* Adds the notes that concern these resources to r->warning. */
uint32_t disk_paths_warn(struct request *r, const struct rpc_texts *resource_ids);
/* Refuses an online that would start such a resource while the disk of its own group is not online,
 * if a dependency can be added. A client can accept the loss of data. */
uint32_t disk_paths_check_online(struct request *r, const struct model_command *in);
/* Appends the preview, with an unasked stop of each resource that would lose the disk of another
 * group. */
int disk_paths_complete_preview(const struct model *m, const char *preview, struct buffer *out);

#endif
