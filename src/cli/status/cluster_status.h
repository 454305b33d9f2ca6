/* SPDX-License-Identifier: MIT */
#ifndef CLI_STATUS_CLUSTER_STATUS_H
#define CLI_STATUS_CLUSTER_STATUS_H

#include "cli/objects/status.h"
#include "cli/session/incident.h"

/* Returns the whole status. On failure it returns NULL and sets *ret_error. */
struct cluster_status *cluster_status(HCLUSTER cluster, DWORD *ret_error);
/* Returns the last known status from the database in the directory `state`, or NULL after printing
 * the error. */
struct cluster_status *stored_cluster_status(const char *state);
/* Finds the current problem to which `record`, an open incident or outage, belongs. Returns its
 * advice, or "" if there is none. The string is malloc'ed. */
char *read_current_advice(HCLUSTER cluster, const struct incident_info *record);
/* Appends '?' to each state if the status is stale, that is, has only the last known states. This
 * is for human-readable output. */
void mark_stale_states(struct cluster_status *s);
/* Returns the warning for a status without quorum. It says whether the node lacks
 * Corosync's quorum or only a ClusPort leader. */
const char *status_name_lack(const struct cluster_status *s);

#endif
