/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_SNAPSHOT_H
#define PACEMAKER_ADAPTER_SNAPSHOT_H

#include "pacemaker-adapter/report/report.h"

/* The snapshot is what the adapter knows about the cluster now. It is only data, and leads to no
 * other part.
 *
 * The tree, the state and the objects belong together. They change only between two callbacks of
 * the main loop: a function may use any of them during one callback, but keeps only copies of ids
 * until the next. Only cib_connection.c changes them, or a replay of files; a write goes through
 * cib_connection_write(). */
struct cluster_snapshot {
    xmlNode *tree;                    /* <cib>; NULL while not connected to Pacemaker */
    struct cluster_state *state;      /* derived from `tree`; NULL if `tree` is NULL */
    struct reported_objects *objects; /* objects as they were last reported */
    struct external_state external;
    /* This object maps the id of a clone to an object whose keys are the names of the nodes where
     * the clone was last promoted. The value is empty if the clone was never promoted, and JSON
     * null if the nodes are unknown. The CIB cannot tell: a stop replaces the record of a
     * promotion, and a fencing erases it. */
    json_t *last_primaries;
    json_t *lagging; /* see old_data_note_lagging(); may be NULL */
};

#define RESOURCES_FOREACH(r, snapshot)                                                             \
    for (const struct cib_resource *r = (snapshot)->state->resources;                              \
         r < (snapshot)->state->resources + (snapshot)->state->resource_count; r++)

/* Returns the object with this id, or NULL. */
const struct cib_object *cluster_snapshot_find(const struct cluster_snapshot *snapshot,
                                               const char *id);
/* Returns whether the resource has failed and Pacemaker may be about to restart it. */
bool cluster_snapshot_recovers(const struct cluster_snapshot *snapshot,
                               const struct cib_resource *r);
/* Returns whether the resource looks stopped, but may run on a node that has yet to probe it. */
bool cluster_snapshot_is_unprobed(const struct cluster_snapshot *snapshot,
                                  const struct cib_resource *r);

/* The following functions are for the owner of the snapshot. */

/* Frees the tree, the state derived from it, what it remembers of replicas, and the author of the
 * last change. */
void cluster_snapshot_forget(struct cluster_snapshot *snapshot);
/* Notes the nodes whose history a patch is about to change. Returns whether all objects must then
 * be compared. */
bool cluster_snapshot_note_heard(struct cluster_snapshot *snapshot, const xmlNode *patch);
/* Applies a patch for the tree's version. Returns 0 or Pacemaker's code. */
int cluster_snapshot_patch(struct cluster_snapshot *snapshot, xmlNode *patch);
/* Brings the state up to date with the tree and the time. Returns 0 or -errno. */
int cluster_snapshot_derive(struct cluster_snapshot *snapshot);

/* Returns whether this node has quorum. Without it, a write would change only the copy of the
 * configuration that this partition has. PRE: the snapshot has a state. */
static inline bool cluster_snapshot_may_write(const struct cluster_snapshot *snapshot)
{
    return snapshot->state->has_quorum &&
           (!snapshot->external.cluster || snapshot->external.is_quorate);
}

#endif
