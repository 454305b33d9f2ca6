/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_RISK_AGENTS_H
#define PACEMAKER_ADAPTER_RISK_AGENTS_H

#include "pacemaker-adapter/risk/reason.h"

/* Some agents change node attributes after a loss (enum late_decision). The loss is simulated with the worst that they may decide,
 * and then with the best. If the results differ for a group, the forecast cannot tell. */

/* Returns whether an instance has a promotion score, although its own data is not up to date. */
bool agents_has_stale_data(const struct cib_resource *r);

/* Records the worst decisions in a copy of the CIB of `s`. */
void agents_assume_worst(const struct cluster_state *s, xmlDoc *copy);

/* Records the best decisions in a copy of the CIB of `after`, and appends a reason for each. */
void agents_assume_best(const struct cluster_state *before, const struct cluster_state *after,
                        const struct cib_node *lost, xmlDoc *copy, json_t *reasons);

#endif
