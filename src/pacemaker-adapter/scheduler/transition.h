/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_SCHEDULER_TRANSITION_H
#define PACEMAKER_ADAPTER_SCHEDULER_TRANSITION_H

#include <stdbool.h>

#include "base/macro.h" /* before GLib, which replaces MIN and MAX */

#include <glib.h>
#include <libxml/tree.h>

/* Reads what the scheduler plans. No other file knows the formats of its output. */

/* On one node, actions happen in this order. A migration is a start on its target, and a stop on its source. */
enum action_kind {
    ACTION_FENCE,
    ACTION_UNFENCE,
    ACTION_DEMOTE,
    ACTION_STOP,
    ACTION_START,
    ACTION_PROMOTE
};

/* An action that the controller would execute. */
struct transition_action {
    enum action_kind kind;
    const char *node, *node_id;
    /* These are NULL for an action on a node. */
    const char *resource;
    const char *instance; /* "web:1" if `resource` is "web" of an anonymous clone, otherwise NULL */
    const char *class_, *provider, *agent;
    const char *digest; /* checksum of the parameters, as a history records it */
};

/* Something that the scheduler wants, even if it is blocked, or if a fencing implies it. */
struct transition_decision {
    enum action_kind kind;
    const char
        *subject; /* name of the node, or id of the resource without the number of an instance */
    const char *reason; /* may be NULL */
};

struct transition {
    GArray *actions;   /* struct transition_action, sorted by kind */
    GArray *decisions; /* struct transition_decision */
    GStringChunk *strings;
};

/* Reads and frees the outputs of crm_simulate's --save-graph and --output-as=xml. Both may be NULL. Returns NULL if `graph` is. */
struct transition *transition_parse(xmlDoc *graph, xmlDoc *summary);
void transition_destroy(struct transition *t); /* accepts NULL */

#endif
