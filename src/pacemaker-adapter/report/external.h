/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_REPORT_EXTERNAL_H
#define PACEMAKER_ADAPTER_REPORT_EXTERNAL_H

#include <jansson.h>

#include "base/cluster_timing.h"
#include "pacemaker-adapter/cib/state.h"

/* Facts from Corosync and the fencer that the CIB lacks, or has only later. */
struct external_state {
    char *cluster;                /* name of the cluster; NULL while Corosync does not answer */
    char *local;                  /* id of this node */
    bool is_quorate;              /* valid only if `cluster` is set */
    struct cluster_timing timing; /* only Corosync's times; objects_timing() has all */
    bool has_knet;                /* other transports show every link as up */
    /* The keys of this object are the ids of Corosync's members. If a member joined while this node
     * had quorum, its value is the time at which it joined; otherwise it is true. */
    json_t *members;   /* NULL if unknown */
    int64_t joined_ms; /* when a member last joined, by adapter_now_ms() */
    /* Most members were new at `joined_ms`, so it is this node that was away. */
    bool are_most_new;
    int64_t woke_ms;    /* end of this node's last pause that cost it its membership, or 0 */
    json_t *configured; /* keys are the ids of the nodes in corosync.conf; may be NULL */
    json_t *networks;   /* array of reported networks, without states; NULL if unknown */
    json_t *interfaces; /* like `networks`, for interfaces */
    json_t *author;     /* author of the last change; NULL if <cib> names it */
    json_t *fenced;     /* object: name of a node → outcome of its last fencing */
    /* This object maps the name of a node to whether its last fencing succeeded. It may be NULL. */
    json_t *is_off;
    /* This object maps the name of each node whose fencing has failed to the error, or to "" if the
     * error is unknown. The entry stays until a device has fenced the node, or the fencing history
     * is cleared. */
    json_t *fencing_errors;
    char *isolating_agent; /* a configured fence agent that may leave a node running, or NULL */
    /* The keys of this object are the ids of nodes that have changed their history since they came
     * back. */
    json_t *heard;
    bool is_replayed; /* the CIBs come from files, and the replay looks ahead for probes itself */
};

/* Returns for how long Corosync can hold up all messages, and so each write to the CIB. */
static inline int64_t timing_stall_ms(const struct cluster_timing *t)
{
    return t->membership_ms + t->device_ms;
}

/* Returns whether the node is no longer in corosync.conf. Pacemaker shows a removed node again when
 * it loses another one. */
static inline bool node_is_removed(const struct external_state *external, const struct cib_node *n)
{
    return n->kind == CIB_NODE_MEMBER && external->configured &&
           !json_object_get(external->configured, n->id);
}

#endif
