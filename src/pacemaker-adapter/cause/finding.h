/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CAUSE_FINDING_H
#define PACEMAKER_ADAPTER_CAUSE_FINDING_H

#include "pacemaker-adapter/cause/comparison.h"

/* The parts of a comparison. Each function adds its findings. */

/* The operations with which Pacemaker responds to an event: the starts on a node that is back, or
 * the stops after a failure. */
struct response {
    int64_t since_ms; /* 0 if the event has not happened */
    enum timeline_operation_kind kind;
    const char *node;      /* NULL stands for all */
    GHashTable *resources; /* XML ids; NULL stands for all */
};

/* finding.c */

/* Takes `answer`, and returns the finding, which concerns no group yet. */
struct finding *finding_add(struct comparison *c, json_t *answer);
void finding_destroy(void *finding);
/* Adds the outage of the node with this id. Returns false if the node was not down at the time of
 * the comparison. */
bool finding_add_outage(struct comparison *c, const char *node_id);
/* Returns whether the response was still going on at the time of the comparison. */
bool finding_is_in_response(const struct comparison *c, struct response r);
/* Returns whether the node has come back, and Pacemaker is still starting resources on it. */
bool finding_is_returning(const struct comparison *c, const struct cib_node *n);
/* Returns an answer if the node has come back or left standby, and Pacemaker is still starting
 * resources on it. Otherwise returns NULL. */
json_t *finding_describe_arrival(const struct comparison *c, const struct cib_node *n);
void finding_add_return(struct comparison *c, const struct cib_node *n, const char *what);

/* failure.c */

void findings_add_failed_operations(struct comparison *c);
/* Pacemaker restarts a resource that a probe has found on a second node, and demotes a second
 * primary. */
void findings_add_second_copies(struct comparison *c);
void findings_add_erased_failures(struct comparison *c);
void findings_add_expired_failures(struct comparison *c);
/* Handles a change of the attribute `name` that counts failures. The values may be NULL. */
void findings_add_fail_count(struct comparison *c, const struct cib_node *n, const char *name,
                             const char *old_value, const char *new_value);

/* edit.c */

/* Compares the configuration, the nodes' attributes and the tickets. */
void findings_add_edits(struct comparison *c);

#endif
