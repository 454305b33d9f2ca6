/* SPDX-License-Identifier: MIT */
#ifndef MODEL_PATH_DISKS_H
#define MODEL_PATH_DISKS_H

#include <jansson.h>

#include "model/model.h"

/* Finds the disks of the cluster that hold the paths in a resource's private properties. Only the
 * configuration counts, so links are not followed. */

/* Returns an object with the directory of each mount, by the resource's id, or NULL if out of
 * memory. A mount that may run has the directory of its start. */
json_t *model_list_mount_directories(const struct model *m);
/* Returns whether the directories name the same mount point for both disks. */
bool disks_share_directory(const json_t *directories, const struct resource *a,
                           const struct resource *b);

/* Returns whether any disk could hold a path of the resource. This spares most resources the search
 * for the disks. */
bool resource_has_absolute_path(const struct resource *r);
/* Returns whether the administrator has set IGNORE_DISK_PATHS. */
bool resource_ignores_disk_paths(const struct resource *r);
bool property_is_on_disk(const struct resource *user, const struct property *p,
                         const char *directory);
/* Returns the innermost disk with the property's path, or NULL. The user's group wins a tie. */
const struct resource *property_find_disk(const struct model *m, const json_t *directories,
                                          const struct resource *user, const struct property *p);

#endif
