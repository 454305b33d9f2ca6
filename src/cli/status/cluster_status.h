/* SPDX-License-Identifier: MIT */
#ifndef CLI_STATUS_CLUSTER_STATUS_H
#define CLI_STATUS_CLUSTER_STATUS_H

#include <stdbool.h>

#include <clusapi.h>
#include <jansson.h>

#include "cli/session/incident.h"

/* Returns the object that `status --format json` prints. All cluster objects in it are from the
 * same revision. On failure it returns NULL and sets *ret_error. */
json_t *cluster_status(HCLUSTER cluster, DWORD *ret_error);
/* Returns the last known status from the database in the directory `state`, or NULL after printing
 * the error. */
json_t *stored_cluster_status(const char *state);
/* Returns an object that maps the id of each group and resource to its PersistentState and, for a
 * resource, its LastCheck and StatusInformation. Objects that cannot be read are omitted. */
json_t *read_status_properties(HCLUSTER cluster);
/* Finds the current problem to which `record`, an open incident or outage, belongs. Returns its
 * advice, or "" if there is none. The string is malloc'ed. */
char *read_current_advice(HCLUSTER cluster, const struct incident_info *record);
/* Returns whether a row of "resources" is a fence device. */
bool status_is_fence_device(const json_t *resource);
/* Counts the group's fence devices if `are_devices` is set, and otherwise its other resources. */
size_t status_count_members(const json_t *status, const char *group, bool are_devices);
/* Appends '?' to each state if the status is stale, that is, has only the last known states. This
 * is for human-readable output. */
void mark_stale_states(json_t *status);
/* Returns the warning for a status whose "quorate" is false. It says whether the node lacks
 * Corosync's quorum or only a ClusPort leader. */
const char *status_name_lack(const json_t *summary);

#endif
