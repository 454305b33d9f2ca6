/* SPDX-License-Identifier: MIT */
#ifndef MODEL_FORECAST_H
#define MODEL_FORECAST_H

#include <jansson.h>

#include "model/model.h"

/* Keeps the forecast: where each group would run after the loss of its node. The leader's adapter
 * computes it, and it is stored in notes, so that every node has it. The functions that record
 * belong in a transaction. */

/* Returns whether the administrator has bound the group to its node on purpose. */
bool forecast_is_single_node(const struct group *g);

/* Stores the adapter's report `forecast`, and emits group.at-risk for each group for which that has
 * changed. */
void forecast_record_report(struct model *m, const char *leader, const json_t *report);
/* Stores that the groups are no longer current, and why. */
void forecast_record_outdated(struct model *m, const char *leader, const char *detail);
/* Emits the events that follow from a change of the property SingleNode. */
void forecast_record_risks(struct model *m);
/* Reads what the last adapter wanted the next one to know. *ret stays as it is if there is nothing.
 * Returns 0 or -ENOMEM. */
int forecast_read_memory(const struct model *m, json_t **ret);
/* Returns 1 if the group's standby on that node was behind when a primary last ran, otherwise 0 or
 * -ENOMEM. The adapter's risk/old_data.h keeps that until the report after its promotion. */
int forecast_was_behind(const struct model *m, const struct group *g, const struct node *n);
/* Returns 1 if that holds for any standby, otherwise 0 or -ENOMEM. */
int forecast_was_any_behind(const struct model *m);

/* Reads the adapter's lists, which the functions below take as `stored`. One answer may use them,
 * and change them. *ret stays as it is without a forecast. Returns 0 or -ENOMEM. */
int forecast_read_stored(const struct model *m, json_t **ret);
/* Returns the answer of ClusportGetForecast(), or NULL if out of memory. `leader` is the name of
 * the leading node, or NULL if that is unknown. `doubt` says why the stored forecast may be
 * outdated, or is NULL. */
json_t *forecast_describe(const struct model *m, const json_t *stored, const char *leader,
                          const char *doubt);
/* Fills in the "groups" of such an answer if it is for a single machine. `may_fold` is
 * CLUSPORT_FORECAST_FOLDED. Returns 0 or -ENOMEM. */
int forecast_add_single_groups(const struct model *m, bool may_fold, json_t *answer);
/* Appends the notes of the adapter to the "notes" of an answer. Returns 0 or -ENOMEM. */
int forecast_add_notes(const json_t *stored, json_t *answer);
/* Adds those that a status lists too as the answer's "conditions". Returns 0 or -ENOMEM. */
int forecast_add_conditions(const json_t *stored, json_t *answer);
/* Adds "health" to that answer: how each group is doing now. Without `knows_states` it is unknown.
 * Returns 0 or -ENOMEM. */
int forecast_add_health(const struct model *m, const json_t *stored, bool knows_states,
                        bool may_fold, json_t *answer);
/* Appends the answer as JSON. Only this function can read "health", and the "groups" of a single
 * machine: they are kept as text, because a value for each group would cost more than all the rest.
 * Returns 0 or -ENOMEM. */
int forecast_write(const json_t *answer, struct buffer *out);
/* Returns 1 or 0 by the last forecast, or -ENOMEM. */
int forecast_is_stopped_by_design(const struct model *m, const struct group *g);

#endif
