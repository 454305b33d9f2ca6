/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CAUSE_FINDING_H
#define PACEMAKER_ADAPTER_CAUSE_FINDING_H

#include "pacemaker-adapter/cause/comparison.h"

/* The parts of a comparison. Each function adds its findings. */

/* A node joins, is probed and sets its attributes within this time after it has come back. */
#define RETURN_MS 60000

/* finding.c */

/* Takes `answer`, and returns the finding, which concerns no group yet. */
struct finding *finding_add(struct comparison *c, json_t *answer);
void finding_destroy(void *finding);
/* Adds the outage of the node with this id. Returns false if the node was not down at the time of the comparison. */
bool finding_add_outage(struct comparison *c, const char *node_id);
/* Returns whether the node is just coming back from a clean shutdown. */
bool finding_follows_shutdown(const struct comparison *c, const struct cib_node *n);
void finding_add_return(struct comparison *c, const struct cib_node *n, const char *what);

/* failure.c */

void findings_add_failed_operations(struct comparison *c);
/* Pacemaker restarts a resource that a probe has found on a second node, and demotes a second primary. */
void findings_add_second_copies(struct comparison *c);
void findings_add_expired_failures(struct comparison *c);
/* Handles a change of the attribute `name` that counts failures. The values may be NULL. */
void findings_add_fail_count(struct comparison *c, const struct cib_node *n, const char *name,
                             const char *old_value, const char *new_value);

/* edit.c */

/* Compares the configuration, the nodes' attributes and the tickets. */
void findings_add_edits(struct comparison *c);

#endif
