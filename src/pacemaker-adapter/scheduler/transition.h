/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_SCHEDULER_TRANSITION_H
#define PACEMAKER_ADAPTER_SCHEDULER_TRANSITION_H

#include "base/macro.h" /* before GLib, which replaces MIN and MAX */

#include <glib.h>
#include <libxml/tree.h>

/* Reads what the scheduler plans. No other file knows the formats of its output. */

/* On one node, actions happen in this order. A migration is a start on its target, and a stop on
 * its source. */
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

struct transition {
    GArray *actions; /* struct transition_action, sorted by kind */
    /* The decisions are what the scheduler wants, even if it is blocked, or if a fencing implies
     * it. The sets hold the ids of resources without the number of an instance. A demotion counts
     * as a stop, and a promotion as a start. */
    GHashTable *stopping, *starting;
    GHashTable *stopping_on; /* has "ID@NODE" for each of `stopping`, with the node's name */
    GHashTable *left;    /* names of the nodes on which a resource stops, and does not restart */
    GHashTable *entered; /* names of the nodes to which a resource moves */
    GHashTable *fenced;  /* name of a node → reason, which may be NULL */
    GStringChunk *strings;
};

/* Reads and frees crm_simulate's --save-graph (the actions) and --output-as=xml (the decisions).
 * Returns NULL if both are NULL. */
struct transition *transition_parse(xmlDoc *graph, xmlDoc *summary);
void transition_destroy(struct transition *t); /* accepts NULL */

#endif
