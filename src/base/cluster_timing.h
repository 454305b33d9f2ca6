/* SPDX-License-Identifier: MIT */
#ifndef BASE_CLUSTER_TIMING_H
#define BASE_CLUSTER_TIMING_H

#include <stdint.h>

#define DEFAULT_QUORUM_DEVICE_MS 30000 /* sync_timeout in corosync-qdevice(8) */

/* The times that follow from a cluster's settings. The adapter reads them from Corosync and the
 * CIB, and the replay from its files. All are 0 on a single machine, and Corosync's are 0 if they
 * are unknown. */
struct cluster_timing {
    int64_t token_ms;      /* Corosync tolerates a silence of this length */
    int64_t membership_ms; /* from a node's silence to the new membership: token and consensus */
    int64_t fencing_ms;    /* the longest fencing, with its delays */
    int64_t reaction_ms;   /* transition-delay */
    int64_t device_ms;     /* a quorum device can hold up a new membership for this much longer */
};

#endif
