/* SPDX-License-Identifier: MIT */
#ifndef CLI_PROBLEMS_LIST_H
#define CLI_PROBLEMS_LIST_H

#include "cli/problems/view.h"

/* Each condition or state has a weight. The combined weights of a problem determine its
 * severity. */
enum weight {
    WEIGHT_NOTE = 0,
    WEIGHT_PASSING = 1 << 0,   /* planned work, which should not last */
    WEIGHT_UNDER_WAY = 1 << 1, /* planned work during which something is out of service */
    WEIGHT_RISK = 1 << 2,      /* the forecast says that the next fault would cause harm */
    WEIGHT_WEAKNESS = 1 << 3,  /* something is missing, but everything is still in service */
    WEIGHT_FAULT = 1 << 4,     /* like WEIGHT_WEAKNESS, but caused by a failure */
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
#define MAX_GROUP_ADVICE 128 /* each replica may need a command for each node */
#define REPAIR_BEFORE_CLEANUP "Repair the cause of the failure before the cleanup."

struct problem_lines {
    const char *items[MAX_GROUP_ADVICE];
    size_t count;
};

/* The strings of a problem live as long as the view. */
struct problem {
    struct root root;
    unsigned weights;
    const char *kind, *cause; /* NULL until the first symptom names them */
    const char *since;
    bool is_stale;
    bool is_node_lost;
    /* An incident has given advice on a failed replica, so the forecast need not repeat it. */
    bool has_replica_advice;
    enum view_fencing fencing;
    const struct view_record *outage;
    struct problem_lines why;      /* causes */
    struct problem_lines forecast; /* obstacles to a failover if another node is lost */
    struct problem_lines advice;   /* actions */
    VECTOR(struct affected) affects;
    VECTOR(struct rated_condition) conditions;
    VECTOR(int64_t) incidents;
    json_t *known; /* has a key for each of the conditions and incidents */
};

struct problem_list {
    const struct cluster_view *view;
    VECTOR(struct problem) problems;
    json_t *places; /* maps the key of each problem to its index */
};

/* ---- list.c ---- */

/* Adds the weights to the problem of this root, which is created if necessary. The result is valid
 * until the next call. */
struct problem *problem_raise(struct problem_list *list, struct root root, unsigned weights);
/* Returns false, and does nothing, if the problem has a cause already. */
bool problem_set_cause(struct problem *p, const char *kind, const char *cause);
/* Appends `text` to `lines`, unless it is empty, is already in `lines`, or is part of the problem's
 * cause. Lines beyond the limit are dropped. */
void problem_add_line(const struct problem *p, struct problem_lines *lines, const char *text);
/* Sets p->since to the earlier of itself and `time`, or to `time` if p->since is empty. `time` is a
 * timestamp from the library's JSON; "" is ignored. */
void problem_note_time(struct problem *p, const char *time);
/* These two ignore what the problem has already. */
void problem_add_incident(struct problem *p, int64_t id);
void problem_add_condition(struct problem *p, struct rated_condition rated);
void problem_add_affected(struct problem *p, struct affected affected);
const char *problem_effect_name(enum effect effect);
/* Returns "NODE: TEXT", or the text if the node is "". */
const char *text_with_node(const struct cluster_view *v, const char *node, const char *text);
/* Returns the problems as JSON, the worst first, and frees them. */
json_t *problems_finish(struct problem_list *list);

/* ---- conditions.c ---- */

struct problem *raise_condition(struct problem_list *list, struct condition c);
/* With `are_roots`, raises the view's conditions that can be the root of a group's problem: those
 * of the cluster and of a node's health. Without it, raises the other conditions. */
void raise_conditions(struct problem_list *list, bool are_roots);

/* ---- groups.c ---- */

void raise_group_problems(struct problem_list *list);

#endif
