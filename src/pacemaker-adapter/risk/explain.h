/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_RISK_EXPLAIN_H
#define PACEMAKER_ADAPTER_RISK_EXPLAIN_H

#include "pacemaker-adapter/report/external.h"
#include "pacemaker-adapter/risk/groups.h"

/* Says for each other node why it would not take over a group, or only with old data. */

struct risk_loss {
    const struct risk_view *before, *after;
    const struct external_state *external;
    const struct cib_node *node; /* the lost node, in `before`; NULL if the group is down already */
};

/* `members` are the resources of the group that should run. */
void explain_other_nodes(const struct risk_loss *loss, const GPtrArray *members, bool is_promoted,
                         json_t *reasons);

/* If the group would run with a promoted standby that is behind, appends why and returns a summary.
 * Otherwise returns NULL. */
char *explain_old_data(const struct risk_loss *loss, const struct risk_group *g, json_t *reasons);
/* For a promoted group that survives the loss, appends a note if the replication to its next
 * primary cannot be checked, and a warning for each standby that shows a sign of broken
 * replication. */
void explain_standbys(const struct risk_loss *loss, const struct risk_group *g, json_t *notes,
                      json_t *warnings);

#endif
