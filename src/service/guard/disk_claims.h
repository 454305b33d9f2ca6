/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_GUARD_DISK_CLAIMS_H
#define SERVICE_GUARD_DISK_CLAIMS_H

#include "agent/definition.h"
#include "service/ops/survey.h"

/* Finds out which resources own which file systems. The model has the names of the devices, and
 * each node knows what a name stands for there. Nothing is stored, so nothing can be outdated,
 * except for a claim that is_from_memory. */

#define DISK_TIMEOUT_USEC 10000000 /* how long a request waits for the nodes */

/* A resource claims its device. While it runs it also claims what is mounted at its directory,
 * which differs after its device was changed. A claim points into the model. */
struct disk_claim {
    const struct resource *resource;
    const struct group *group; /* the group that decides on its node */
    char *name;                /* a name for IDENTIFY_DISKS */
    char *device, *directory;
    struct pointer_list nodes; /* where the resource could mount it */
    bool is_of_directory;
    bool is_on_single_machine;
    bool writes;
    bool ignores_writers; /* only an exclusive open holds its device */
    bool is_shareable;    /* the file system is made for several nodes */
    bool is_planned;      /* the resource gets this device only with the request */
    bool is_requested;    /* a request is about to put the claim into effect, or to widen it */
    bool may_mount;      /* the claim is requested, or a request may restart or move its resource */
    bool is_from_memory; /* the device hangs, and its last known identities stand in */
};

struct disk_claims {
    struct disk_claim *items;
    size_t count;
    bool is_on_single_machine; /* set beforehand, to find the clashes of the embedded engine */
};

#define DISK_CLAIM_FOREACH(c, all)                                                                 \
    for (struct disk_claim *c = (all)->items; c && c < (all)->items + (all)->count; c++)

/* Reads a resource's private properties, after the changes unless they are NULL. Returns 0 or
 * -errno. */
int disk_read_properties(const struct model *m, const struct resource *r,
                         const struct property_table *changes, struct property_table *ret);
/* Resolves the agent's parameters of a resource, after the changes unless they are NULL. This and
 * the next two functions return 0 or -ENOMEM. */
int disk_read_parameters(const struct model *m, const struct resource *r,
                         const struct property_table *changes, struct definition *ret);
int disk_claims_list(const struct model *m, struct disk_claims *ret);
/* Appends the claim to the device that the resource would have after the changes, if any. */
int disk_claims_add_device(const struct model *m, const struct resource *r,
                           const struct property_table *changes, struct disk_claims *all);
void disk_claims_fini(struct disk_claims *all);

/* Returns whether the two could be mounted on different nodes while one of them writes. On a single
 * machine it returns whether the stop of one could unmount the disk of another group. */
bool disk_claims_could_clash(const struct disk_claim *a, const struct disk_claim *b);
/* Asks all nodes what they have mounted: disk_mounts.h. */
void disk_claims_ask_for_mounts(struct survey *s, const struct disk_claims *all);
/* Returns whether the request starts, restarts or moves the claim's Physical Disk. */
bool disk_claim_heeds_holders(const struct disk_claim *c);
/* Tells all nodes that the client accepts the present holders of those devices. */
void disk_claims_accept_holders(struct survey *s, const struct disk_claims *all);
/* Asks the nodes what the names stand for. The functions below use their answers. */
void disk_claims_identify(struct survey *s, const struct disk_claims *all);
/* Returns the array of identities that a node has given for the claim, or NULL. */
const json_t *disk_claim_identities(const struct survey *s, const struct disk_claim *c,
                                    const struct node *n);
/* Returns what the claim would mount on a node, or NULL if that is unknown. A node that is down,
 * or where a volume is not active yet, is expected to see what all others see. */
const json_t *disk_claim_expect_identities(const struct survey *s, const struct disk_claim *c,
                                           const struct node *n);
bool disk_claim_is_identified(const struct survey *s, const struct disk_claim *c);
/* Returns whether no node has identified the claim, and one was too slow or too busy for that. */
bool disk_claim_is_overdue(const struct survey *s, const struct disk_claim *c);
/* Returns whether they could clash, and are for one file system, or on a single machine for one
 * directory. */
bool disk_claims_clash(const struct survey *s, const struct disk_claim *a,
                       const struct disk_claim *b);

#endif
