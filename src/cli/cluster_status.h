/* SPDX-License-Identifier: MIT */
#ifndef CLI_CLUSTER_STATUS_H
#define CLI_CLUSTER_STATUS_H

#include <stdbool.h>

#include <clusapi.h>
#include <jansson.h>

/* Returns the object that `status --format json` prints; its objects are of one revision. On failure it returns NULL and
 * sets *ret_error. */
json_t *cluster_status(HCLUSTER cluster, DWORD *ret_error);
/* Returns the last known status from the database in the directory `state`, or NULL after printing the error. */
json_t *stored_cluster_status(const char *state);
/* Returns PersistentState, LastCheck and StatusInformation of all groups and resources by their ids, or those that can be read. */
json_t *read_status_properties(HCLUSTER cluster);
/* Returns the malloc'ed advice of the problem that has this open incident or outage, or "". */
char *read_current_advice(HCLUSTER cluster, const json_t *record);
/* Returns whether a row of "resources" is a fence device. */
bool status_is_fence_device(const json_t *resource);
/* Counts the fence devices of a group, or its other resources. */
size_t status_count_members(const json_t *status, const char *group, bool are_devices);
/* Appends '?' to each state in a status for people, if the states are only the last known ones. */
void mark_stale_states(json_t *status);
/* Returns what a node whose "quorate" is false lacks: Corosync's quorum, or only a leader among the services. */
const char *status_name_lack(const json_t *summary);

#endif
