/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_OPS_DISK_PATHS_H
#define SERVICE_OPS_DISK_PATHS_H

#include <jansson.h>

#include "model/model.h"

/* Finds the resources whose private properties have a path on a disk of the cluster. Only the
 * configuration counts, so links are not followed. The functions return 0 or -ENOMEM. */

/* Adds "notes" to a forecast, one for each such resource that does not depend on its disk. */
int disk_paths_add_notes(const struct model *m, bool with_remedies, json_t *forecast);
/* Appends the preview, with an unasked stop of each resource that would lose the disk of another
 * group. */
int disk_paths_complete_preview(const struct model *m, const char *preview, struct buffer *out);

#endif
