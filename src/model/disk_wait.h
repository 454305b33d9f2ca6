/* SPDX-License-Identifier: MIT */
#ifndef MODEL_DISK_WAIT_H
#define MODEL_DISK_WAIT_H

#include "model/path_disks.h"

/* On a single machine a start waits while the disk that holds one of the resource's paths is not
 * online, because the resource would write beneath that disk. The wait starts no disk. If the
 * resource itself depends on the disk, that dependency alone decides: it may have alternatives.
 *
 * A resource never waits for a disk that waits for it: through dependencies, the order of groups,
 * nested disks, or other waits of this kind. A wait that would close a cycle does not begin. */

/* The `number` of an online, a restart or a reconfiguration whose client has accepted the loss of
 * data. */
#define ONLINE_BENEATH_DISKS 1u

struct disk_wait {
    struct pointer_list disks; /* they have one directory, so any of them ends the wait */
    const char *property;      /* name of the property with the path */
};

/* Finds what a start of the resource would wait for now; ret->disks stays empty if nothing.
 * `directories` is from model_list_mount_directories(). Returns 0 or -ENOMEM; the caller calls
 * disk_wait_fini() in both cases. */
int disk_wait_find(const struct model *m, const json_t *directories, const struct resource *r,
                   struct disk_wait *ret);
/* Does the same as if the resource had these private properties. */
int disk_wait_find_with(const struct model *m, const json_t *directories, const struct resource *r,
                        const struct property_table *properties, struct disk_wait *ret);
/* Does the same for a start that the engine is holding back, and finds nothing for other
 * resources. */
int disk_wait_find_present(const struct model *m, const struct resource *r, struct disk_wait *ret);
/* Returns whether the resource is one that waits for the disks of its paths. */
bool resource_may_await_disk(const struct resource *r);
/* Returns whether one of the disks is starting, or is being checked. */
bool disk_wait_ends_soon(const struct disk_wait *w);
void disk_wait_fini(struct disk_wait *w);
/* Lets the resource's present start pass the disks, or ends that. */
void disk_wait_skip(const struct resource *r, bool skips);

#endif
