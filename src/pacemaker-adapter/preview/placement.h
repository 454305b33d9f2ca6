/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PREVIEW_PLACEMENT_H
#define PACEMAKER_ADAPTER_PREVIEW_PLACEMENT_H

#include <glib.h>

#include "pacemaker-adapter/cib/state.h"

/* A placement says where the resources that users see are active. It outlives the state from which
 * it was read. */

struct placed_resource {
    const char *name, *group;             /* as in struct cib_resource */
    const char *shown_name, *shown_group; /* the names that users see */
    const char *clone_id;                 /* equal for the instances of one resource */
    const char *node;
    const char *activation; /* changes when the resource is restarted on its node */
    int64_t preference;     /* obstacle_sum_promotion_scores(); set only for a candidate */
    bool is_instance, is_promoted, is_fence_device;
    bool may_have_data; /* false if its agent is known to keep none */
};

struct placement {
    struct placed_resource *resources; /* in the order of the state */
    size_t count;
    /* These are the replicas that Pacemaker could promote without another request: they are active
     * or only await an attribute, and no score of -INFINITY bans their promotion. */
    GArray *candidates; /* struct placed_resource */
    GHashTable *by_name;
    GStringChunk *texts;
};

#define CANDIDATES_FOREACH(r, p)                                                                   \
    for (const struct placed_resource *r = (const void *)(p)->candidates->data;                    \
         r && r < &g_array_index((p)->candidates, struct placed_resource, (p)->candidates->len);   \
         r++)

struct placement *placement_create(const struct cluster_state *s);
/* Gives the resources of `after` their names in `before`, if a clone was made of them or dissolved.
 * Pacemaker does not stop a resource just because it becomes an instance. */
void placement_keep_names(struct placement *after, const struct placement *before);
void placement_destroy(struct placement *p); /* accepts NULL */
/* Returns NULL if the resource is not active. */
const struct placed_resource *placement_find(const struct placement *p, const char *name);
/* Returns NULL if no instance of the resource is active on the node. */
const struct placed_resource *placement_find_instance(const struct placement *p,
                                                      const char *clone_id, const char *node);
/* Returns NULL if no candidate of the resource is on the node. */
const struct placed_resource *placement_find_candidate(const struct placement *p,
                                                       const char *clone_id, const char *node);
/* Returns the number of active instances of a resource, or only of the promoted ones. */
size_t placement_count_instances(const struct placement *p, const char *clone_id,
                                 bool only_promoted);

#endif
