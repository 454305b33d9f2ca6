/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_RISK_AGENTS_H
#define PACEMAKER_ADAPTER_RISK_AGENTS_H

#include "pacemaker-adapter/risk/majority.h"
#include "pacemaker-adapter/risk/reason.h"

/* Some agents change node attributes after a loss (enum late_decision). The loss is simulated with
 * the worst that they may decide, and then with the best. If the results differ for a group, the
 * forecast cannot tell. */

/* Returns whether `r` is a primary whose own disk is out of date, while only the lost node has an
 * up-to-date one. */
bool agents_loses_its_data(const struct cib_resource *r, const struct cib_node *lost);

/* Records the worst decisions in a copy of the CIB of `s`. */
void agents_assume_worst(const struct cluster_state *s, const struct cib_node *lost,
                         enum node_departure departure, xmlDoc *copy);

/* Records the best decisions in a copy of the CIB of `after`, and appends a reason for each. */
void agents_assume_best(const struct cluster_state *before, const struct cluster_state *after,
                        const struct cib_node *lost, xmlDoc *copy, json_t *reasons);

#endif
