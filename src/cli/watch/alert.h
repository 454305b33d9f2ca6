/* SPDX-License-Identifier: MIT */
#ifndef CLI_WATCH_ALERT_H
#define CLI_WATCH_ALERT_H

#include <jansson.h>

/* These functions set the variables that agents for Pacemaker's alerts expect. */

/* An alert tracks which operation an event has completed. The state alone does not show that: an
 * instance is Online after its start, and again after its promotion. */
struct alert {
    json_t *online;         /* maps the ids of online resources to the names of their nodes */
    json_t *lost;           /* its keys are the names of the nodes that are down */
    const char *task;       /* "start" and so on; NULL if no operation has ended */
    json_t *event;          /* the last one, to which `task` may belong */
    json_t *node;           /* name of the node where the operation ran */
    bool is_single_machine; /* set by the owner */
};

void alert_read_event(struct alert *a, json_t *event); /* must see every event, in order */
/* Sets CRM_alert_* for the event that was read last. If Pacemaker has no alert for the event, it
 * sets none, and alert agents do nothing. The user sets CRM_alert_recipient. */
void alert_set_variables(const struct alert *a, const json_t *event);
void alert_fini(struct alert *a); /* the alert can then begin anew */

#endif
