/* SPDX-License-Identifier: MIT */
#ifndef CLI_RISKS_H
#define CLI_RISKS_H

#include <stdbool.h>

#include <clusapi.h>
#include <jansson.h>

/* These functions put the stored forecast into the result of cluster_status(), and read it there. */

/* Adds "forecast" with its "state" and "detail", and "at_risk" and "risk" to each group; "down" says what is missing of one that
 * should run, and "stopped_by_design" marks one whose stopped resources should not.
 * On a single machine, or if the service is too old, it only calls status_add_health(). */
void status_add_risks(json_t *status, const json_t *forecast);
/* Adds "health" to each group. It is "unknown" if the status is stale, or if the forecast is NULL or does not tell. */
void status_add_health(json_t *status, const json_t *forecast);
/* Calls incident_note_health() for each ongoing incident of the array. */
void note_present_health(HCLUSTER cluster, const json_t *incidents);
bool group_has_health(const json_t *group, const char *health);
/* Returns whether a group of the forecast has this "outcome". A leader of release 1.0 reports none. */
bool forecast_has_outcome(const json_t *group, const char *outcome);
/* Returns whether the status has a forecast that is outdated or unknown. */
bool status_has_doubtful_forecast(const json_t *status);
/* Returns a malloc'ed sentence for a forecast that is not current. */
char *describe_forecast_doubt(const json_t *forecast);
/* Returns the state that Pacemaker's operations give a row of the status. A group is also shown as
 * Pending while a request waits for Pacemaker, and as Failed while only some resources are. */
const char *status_actual_state(const json_t *row);

#endif
