/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CAUSE_ANSWER_H
#define PACEMAKER_ADAPTER_CAUSE_ANSWER_H

#include "pacemaker-adapter/adapter.h"
#include "pacemaker-adapter/json_fields.h"

/* An answer is a JSON object with the fields of the report `cause` (README.md). */

enum cause_kind {
    CAUSE_UNKNOWN,
    CAUSE_REQUEST,
    CAUSE_RESOURCE_FAILED,
    CAUSE_NODE_LOST,
    CAUSE_FENCED,
    CAUSE_STANDBY,
    CAUSE_QUORUM_LOST,
    CAUSE_CONFIGURATION,
    CAUSE_ATTRIBUTE,
    CAUSE_TIME,
    CAUSE_DEPENDENCY,
    CAUSE_REBALANCE,
};

/* Returns an answer with the formatted summary. */
json_t *cause_answer_create(enum cause_kind kind, const char *format, ...) _printf_(2, 3);
bool cause_answer_is(const json_t *answer, enum cause_kind kind);
void cause_answer_set(json_t *answer, const char *field, const char *format, ...) _printf_(3, 4);
/* Adds the author of a change (author.h) to the summary and the fields. Accepts NULL. */
void cause_answer_set_author(json_t *answer, const json_t *author);
/* Appends a step, and returns it. `node` may be NULL. */
json_t *cause_answer_add_step(json_t *answer, const char *kind, const char *text, const char *node,
                              int64_t ago_ms, int64_t duration_ms);
/* Adds that a monitor has found the cause, which may have lasted for this long: since the monitor's previous run. */
void cause_answer_add_monitor(json_t *answer, const char *node, int64_t unnoticed_ms);

#endif
