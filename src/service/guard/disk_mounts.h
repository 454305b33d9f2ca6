/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_GUARD_DISK_MOUNTS_H
#define SERVICE_GUARD_DISK_MOUNTS_H

#include "service/guard/disk_claims.h"

/* Compares what the nodes have mounted with the claims of the resources. */

/* A block device that is mounted, or that a process holds. It points into the model and into the
 * survey. */
struct node_mount {
    const struct node *node;
    bool is_by_hand; /* no resource has mounted it */
    /* The other fields are the node's answer to LIST_MOUNTS. */
    const char *identity;  /* "" if it is unknown */
    const char *place;     /* such as "at /mnt" */
    const char *directory; /* NULL outside the namespace of the service */
    const char *holder;    /* such as "e2fsck (4711)"; NULL for a mount */
    json_t *names;         /* an object with the names of the claims that stand for the device */
    json_t *writers;       /* of a mounted device, as in device_writers.h; may be NULL */
    bool writes, is_shareable, is_hung;
    bool is_shared_hold; /* the holder has the device open for writing, and not exclusively */
    bool needs_ro;       /* the device is write-protected, and its format is not read-only */
    bool is_noted;       /* the agent of a Physical Disk has a note of it */
};

struct node_mounts {
    const struct disk_claims *claims;
    struct node_mount *items;
    size_t count;
};

#define NODE_MOUNT_FOREACH(m, all)                                                                 \
    for (const struct node_mount *m = (all)->items; m && m < (all)->items + (all)->count; m++)

/* Reads the answers to disk_claims_ask_for_mounts(). A node without one has no mounts. Returns 0 or
 * -ENOMEM; the caller calls node_mounts_fini() in both cases. */
int node_mounts_list(const struct survey *s, const struct disk_claims *claims,
                     struct node_mounts *ret);
void node_mounts_fini(struct node_mounts *all);
/* Returns whether the node owes an answer: it has run the service, and Corosync still has it. */
bool node_hides_mounts(const struct survey *s, const struct node *n);
bool node_mount_is_of_claim(const struct node_mount *m, const struct disk_claim *c);
/* Returns whether the mount is of the claim's disk, which has this identity on some node. A
 * snapshot has the same UUID, so the mount must also be of the claim's device, or of the same
 * storage. If the device hangs, a snapshot of it counts too. */
bool node_mount_is_of_disk(const struct node_mount *m, const struct disk_claim *c,
                           const char *identity);
/* Returns the mount at the directory of a resource that is online, or NULL. */
const struct node_mount *node_mounts_find_own(const struct node_mounts *all,
                                              const struct resource *r);
/* Returns the name of a process that would hold the mounted device after the stop of the claim's
 * group, or NULL. */
const char *node_mount_find_lasting_writer(struct survey *s, const struct node_mount *m,
                                           const struct disk_claim *c);
/* Returns the resource with this OCF_RESOURCE_INSTANCE, or NULL. */
const struct resource *find_resource_of_agent(const struct model *m, const char *instance);

#endif
