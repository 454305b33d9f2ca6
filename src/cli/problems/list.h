/* SPDX-License-Identifier: MIT */
#ifndef CLI_PROBLEMS_LIST_H
#define CLI_PROBLEMS_LIST_H

#include "cli/problems/view.h"

/* A condition or a state has a weight. Those of a problem add up to its severity. */
enum weight {
    WEIGHT_NOTE = 0,
    WEIGHT_PASSING = 1 << 0,   /* planned work, which should not last */
    WEIGHT_UNDER_WAY = 1 << 1, /* the same, and something does not serve meanwhile */
    WEIGHT_RISK = 1 << 2,      /* the forecast says that the next fault would hurt */
    WEIGHT_WEAKNESS = 1 << 3,  /* something is missing, and all still serves */
    WEIGHT_FAULT = 1 << 4,     /* the same after a failure */
    WEIGHT_HELD = 1 << 5,      /* planned work has left a group nowhere to run */
    WEIGHT_OUTAGE = 1 << 6,
};

enum root_type { ROOT_UNKNOWN, ROOT_CLUSTER, ROOT_NODE, ROOT_GROUP, ROOT_LINK };

struct root {
    enum root_type type;
    const char *name;
};

enum affected_type { AFFECTED_GROUP, AFFECTED_RESOURCE, AFFECTED_INTERFACE };

enum effect {
    EFFECT_NOTE,
    EFFECT_AT_RISK,
    EFFECT_STOPPED,
    EFFECT_DEGRADED,
    EFFECT_PENDING,
    EFFECT_FAILED,
    EFFECT_DOWN,
};

struct affected {
    enum affected_type type;
    const char *name;
    enum effect effect;
    const char *state, *note; /* for people */
};

struct rated_condition {
    struct condition condition;
    enum weight weight;
};

#define MAX_LINES 4
#define REPAIR_BEFORE_CLEANUP "Repair the cause of the failure before the cleanup."

struct problem_lines {
    const char *items[MAX_LINES];
    size_t count;
};

/* Its strings live as long as the view. */
struct problem {
    struct root root;
    unsigned weights;
    const char *kind, *cause; /* NULL until the first symptom names them */
    const char *since;
    bool is_stale;
    bool is_node_lost;
    bool has_replica_advice; /* from an incident, so that the forecast need not repeat it */
    enum view_fencing fencing;
    const struct view_record *outage;
    struct problem_lines why;      /* causes */
    struct problem_lines forecast; /* what a further loss would meet */
    struct problem_lines advice;   /* actions */
    VECTOR(struct affected) affects;
    VECTOR(struct rated_condition) conditions;
    VECTOR(int64_t) incidents;
};

struct problem_list {
    const struct cluster_view *view;
    VECTOR(struct problem) problems;
};

/* ---- list.c ---- */

/* Adds the weights to the problem of this root, which is created if necessary. The result is valid
 * until the next call. */
struct problem *problem_raise(struct problem_list *list, struct root root, unsigned weights);
/* Returns false, and does nothing, if the problem has a cause already. */
bool problem_set_cause(struct problem *p, const char *kind, const char *cause);
/* Adds a line, unless it is empty, or the lines or the problem's cause say that already. */
void problem_add_line(const struct problem *p, struct problem_lines *lines, const char *text);
/* Moves `since` back to a time of the library's JSON, which may be empty. */
void problem_note_time(struct problem *p, const char *time);
void problem_add_incident(struct problem *p, int64_t id);
void problem_add_affected(struct problem *p, struct affected affected);
const char *problem_effect_name(enum effect effect);
/* Returns "NODE: TEXT", or the text if the node is "". */
const char *text_with_node(const struct cluster_view *v, const char *node, const char *text);
/* Returns the problems as JSON, the worst first, and frees them. */
json_t *problems_finish(struct problem_list *list);

/* ---- conditions.c ---- */

struct problem *raise_condition(struct problem_list *list, struct condition c);
/* Raises the view's conditions to which a group's trouble can be traced, or the others. */
void raise_conditions(struct problem_list *list, bool are_roots);

/* ---- groups.c ---- */

void raise_group_problems(struct problem_list *list);

#endif
