/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_OPS_DISK_ADOPTION_H
#define SERVICE_OPS_DISK_ADOPTION_H

#include "service/ops/disk_mounts.h"

/* A probe or a start of ocf:heartbeat:Filesystem takes a mount at its directory for its own. So
 * such a mount by hand is harmless if Pacemaker comes to it before it tries another node. */

/* An entry in the list of the mounts that a request must adopt by a start. */
struct disk_adoption {
    struct disk_adoption *next;
    const char *resource_id, *node_name;
    const char *refusal; /* what the user is told otherwise */
};

bool disk_claim_can_adopt(const struct disk_claim *c, const struct node_mount *m);
/* Returns whether the command makes Pacemaker probe the resource on the node before any start. */
bool command_probes_first(const struct request *r, const struct model_command *in,
                          const struct resource *adopter, const struct node *n);
/* Returns a Win32 code for the request, and explains a refusal. `preview` is the JSON of
 * ClusportPreviewRequest(). */
uint32_t disk_adoptions_judge(struct request *r, const struct disk_adoption *all,
                              const char *preview);

#endif
