/* SPDX-License-Identifier: MIT */
#ifndef CLI_PROBLEMS_INTERNAL_H
#define CLI_PROBLEMS_INTERNAL_H

#include <string.h>

#include "base/macro.h"
#include "cli/problems/problems.h"
#include "cli/text.h"

/* A symptom has one of these weights. list.c turns those of a problem into its severity. */
enum symptom_weight {
    SYMPTOM_NOTE = 0,
    SYMPTOM_PASSING = 1 << 0,   /* planned work, which should not last */
    SYMPTOM_UNDER_WAY = 1 << 1, /* the same, and something does not serve meanwhile */
    SYMPTOM_RISK = 1 << 2,      /* the forecast says that the next fault would hurt */
    SYMPTOM_WEAKNESS = 1 << 3,  /* something is missing, and all still serves */
    SYMPTOM_FAULT = 1 << 4,     /* the same after a failure */
    SYMPTOM_HELD = 1 << 5,      /* planned work has left a group nowhere to run */
    SYMPTOM_OUTAGE = 1 << 6,
};

struct problem_survey {
    const struct problem_facts *facts;
    json_t *found;                                    /* the problems by their keys */
    json_t *nodes, *outages;                          /* by the name of the node */
    json_t *groups, *members, *incidents, *forecasts; /* by the name of the group */
    const char *down_node;                            /* any node that is down, or NULL */
    bool is_stale, is_forecast_current;
    bool is_busy; /* a group is starting or stopping */
};

/* ---- list.c ---- */

/* Returns the problem with the key TYPE:NAME, which is created if necessary, and adds the weight to it. */
json_t *problem_raise(const struct problem_survey *s, const char *type, const char *name,
                      enum symptom_weight weight);
/* Sets the kind and the cause. Returns false, and does nothing, if the problem has them already. */
bool problem_set_cause(json_t *problem, const char *kind, const char *format, ...) _printf_(3, 4);
/* Adds a string to "why" or "advice", unless it is empty or there. */
void problem_add_text(json_t *problem, const char *field, const char *text);
/* Moves "since" back to a time of the library's JSON, which may be empty. */
void problem_note_time(json_t *problem, const char *time);
/* Adds a row of the status to "affects". `state` and `detail` are for people. */
void problem_add_effect(json_t *problem, const char *type, const json_t *row, const char *effect,
                        const char *state, const char *detail);
bool problem_reason_closes_node(const json_t *reason);
/* Adds the reasons of a forecast to "why", and the remedies for the problem's root to "advice". */
void problem_add_reasons(json_t *problem, const json_t *reasons);
json_t *problems_finish(const struct problem_survey *s);

/* ---- groups.c ---- */

void problems_examine_groups(const struct problem_survey *s);

#endif
