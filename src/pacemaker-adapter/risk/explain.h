/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_RISK_EXPLAIN_H
#define PACEMAKER_ADAPTER_RISK_EXPLAIN_H

#include "pacemaker-adapter/report/external.h"
#include "pacemaker-adapter/risk/reason.h"

/* Says for each other node why it would not take over a group. */

struct risk_loss {
    const struct risk_view *before, *after;
    const struct external_state *external;
    const struct cib_node *node; /* the lost node, in `before`; NULL if the group is down already */
};

/* `members` are the resources of the group that should run. */
void explain_other_nodes(const struct risk_loss *loss, const GPtrArray *members, bool is_promoted,
                         json_t *reasons);

#endif
