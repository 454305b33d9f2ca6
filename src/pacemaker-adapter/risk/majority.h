/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_RISK_MAJORITY_H
#define PACEMAKER_ADAPTER_RISK_MAJORITY_H

#include "pacemaker-adapter/cib/state.h"

/* Counts the votes of a database that needs a majority of its replicas (enum replica_majority). */

enum node_departure { DEPARTURE_CRASH, DEPARTURE_DRAIN };

struct replica_votes {
    unsigned needed, left; /* both are 0 if no majority is needed */
};

/* Returns the votes that the instance needs to serve as a primary without that node. */
struct replica_votes majority_count_votes(const struct cib_resource *r, const struct cib_node *gone,
                                          enum node_departure departure);

#endif
