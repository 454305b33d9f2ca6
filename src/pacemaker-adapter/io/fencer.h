/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_IO_FENCER_H
#define PACEMAKER_ADAPTER_IO_FENCER_H

#include "pacemaker-adapter/adapter.h"
#include "pacemaker-adapter/report/external.h"

/* The connection to Pacemaker's fencer. No other module uses the fencer's API, which is deprecated:
 * fencer.c says more. */

/* The outcome of one fencing. All nodes get the same one. */
struct fencing_event {
    const char *node;   /* name of the target */
    const char *action; /* "off", "reboot" or "on" */
    /* These are "" if the fencer does not name them. */
    const char *id;
    /* `executor` is the node that performed the fencing, `origin` the node that requested it. */
    const char *executor, *origin;
    const char *client; /* program that requested the fencing */
    const char *error;  /* reason for a failure */
    bool has_succeeded;
    bool is_manual; /* the administrator has confirmed that the node is off */
};

struct fencer;

struct fencer_events {
    /* This callback receives the fencer once it is connected, possibly before fencer_create()
     * returns. It receives NULL when the connection is lost. */
    void (*connected)(void *context, struct fencer *f);
    void (*fencing)(void *context, const struct fencing_event *e);
    /* A fencing may have begun. `pending` maps the name of each node that is being fenced to the
     * client that has asked. */
    void (*pending)(void *context, const json_t *pending);
    void (*changed)(void *context); /* `fenced` of the external state has changed */
    void *context;
};

/* Follows the outcome of each fencing in the cluster, and fills in external->fenced. A process has
 * at most one fencer. */
struct fencer *fencer_create(struct external_state *external, const struct fencer_events *events);
void fencer_destroy(struct fencer *f);

/* The following functions need a connection: the event `connected` says when there is one. */

/* Returns the XML metadata of a fence agent, or NULL. It waits for the agent. The caller frees the
 * string. */
char *fencer_read_metadata(struct fencer *f, const char *agent);
/* Returns whether a fencing of the node is in progress, or has succeeded and its event is still to
 * come. Also returns true if the fencer's history cannot be read. */
bool fencer_may_be_fencing(struct fencer *f, const char *node);

#endif
