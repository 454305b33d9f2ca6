/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CAUSE_ANSWER_H
#define PACEMAKER_ADAPTER_CAUSE_ANSWER_H

#include "base/incident_cause.h"
#include "pacemaker-adapter/adapter.h"
#include "pacemaker-adapter/json_fields.h"

/* An answer is a JSON object with the fields of the report `cause` (README.md). */

/* Returns an answer with the formatted summary. */
json_t *cause_answer_create(enum incident_cause kind, const char *format, ...) _printf_(2, 3);
bool cause_answer_is(const json_t *answer, enum incident_cause kind);
void cause_answer_set(json_t *answer, const char *field, const char *format, ...) _printf_(3, 4);
/* Adds the author of a change (author.h) to the summary and the fields. Accepts NULL. */
void cause_answer_set_author(json_t *answer, const json_t *author);
/* Appends a step, and returns it. `node` may be NULL. */
json_t *cause_answer_add_step(json_t *answer, const char *kind, const char *text, const char *node,
                              int64_t ago_ms, int64_t duration_ms);
/* Adds a step that says that a monitor found the failure. The failure may have happened up to
 * `unnoticed_ms` earlier, at any time since the monitor's previous run. */
void cause_answer_add_monitor(json_t *answer, const char *node, int64_t unnoticed_ms);

#endif
