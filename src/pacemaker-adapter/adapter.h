/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_ADAPTER_H
#define PACEMAKER_ADAPTER_ADAPTER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/macro.h" /* before GLib, which replaces MIN and MAX */

#include <crm/cib.h>
#include <glib.h>
#include <jansson.h>

#include "change/change.h"
#include "pacemaker-adapter/cib/state.h"

/* Facts from Corosync and the fencer that the CIB lacks, or has only later. */
struct external_state {
    char *cluster;      /* name of the cluster; NULL while Corosync does not answer */
    char *local;        /* id of this node */
    bool is_quorate;    /* valid only if `cluster` is set */
    json_t *members;    /* object whose keys are the ids of the members; NULL if unknown */
    json_t *configured; /* like `members`, for the nodes of corosync.conf */
    json_t *networks;   /* array of networks as they are reported; NULL if unknown */
    json_t *interfaces; /* like `networks`, for interfaces */
    json_t *author;     /* author of the last change; NULL if <cib> names it */
    json_t *fenced;     /* object: name of a node → outcome of its last fencing */
    /* The keys of this object are the ids of nodes that have changed their history since they came back. */
    json_t *heard;
};

/* Returns whether the node is no longer in corosync.conf. Pacemaker shows a removed node again when it loses another one. */
static inline bool node_is_removed(const struct external_state *external, const struct cib_node *n)
{
    return n->kind == CIB_NODE_MEMBER && external->configured &&
           !json_object_get(external->configured, n->id);
}

/* The state that the parts of the adapter share. They run in one thread, in GLib's default main loop.
 *
 * The tree, the state and the objects belong together. They change only between two callbacks of the main loop: a function may
 * use any of them during one callback, but keeps only copies of ids until the next. Only link.c changes the tree; a write goes
 * through adapter_write(). */
struct adapter {
    cib_t *cib;                       /* connection for queries; writes use adapter_write() */
    xmlNode *tree;                    /* <cib>; NULL while not connected to Pacemaker */
    struct cluster_state *state;      /* derived from the tree; NULL if the tree is */
    struct reported_objects *objects; /* objects as they were last reported */
    struct external_state external;
    struct cib_connection *link;
    struct corosync_monitor *corosync;
    struct fencer *fencer;
    struct fencing_proofs *proofs;
    struct running *running;
    struct report_output *output;
    unsigned protocol; /* version that the service speaks: 1 or 2 */
};

static inline int64_t adapter_now_ms(void)
{
    return g_get_monotonic_time() / 1000;
}

/* The object that an id in a report or request stands for. */
struct cib_object {
    enum object_type kind;
    const char *id; /* id in the reports */
    /* Only the pointer for `kind` is set. All are NULL for networks, interfaces and stopped instances of clones. */
    const struct cib_node *node;
    const struct cib_group *group;
    const struct cib_resource *resource;
};

/* Returns the object with this id, or NULL. */
const struct cib_object *adapter_find(const struct adapter *a, const char *id);
/* Returns whether the resource has failed and Pacemaker may be about to restart it. */
bool adapter_recovers(const struct adapter *a, const struct cib_resource *r);

enum adapter_operation { ADAPTER_MODIFY, ADAPTER_REMOVE };

typedef void adapter_done(struct adapter *a, int code, void *context);

/* Queues a change of the CIB; changes are made one at a time. `section` and `data` are as for libcib's functions; `data` is
 * copied. `options` are from enum cib_call_options, without cib_sync_call. Returns 0 or -errno.
 *
 * If it returns 0, done() is always called, after all effects of the change on the CIB were reported. It gets Pacemaker's code
 * (see pcmk_strerror()), or -ENOTCONN if the connection broke and the outcome is unknown. done() may queue the next change,
 * which then precedes all other queued ones. */
int adapter_write(struct adapter *a, enum adapter_operation operation, const char *section,
                  const xmlNode *data, int options, adapter_done *done, void *context);

/* Derives and reports the state if patches have come since the last report. Until then the objects may point into a state that
 * has ended, so a callback of the loop calls this before it reads them. */
void adapter_update_state(struct adapter *a);
/* Returns whether the objects may be read without adapter_update_state(). */
bool adapter_has_current_state(const struct adapter *a);

/* Sends the answer to a request. `code` is a Win32 code of base/error_codes.def; `reason` is for people, and may be NULL. */
void report_answer(struct adapter *a, int64_t request, uint32_t code, const char *reason);

/* ---- request.c ---- */

/* Handles one line of standard input, without its newline. PRE: Pacemaker is available and the state is up to date; otherwise
 * main.c answers the request. */
void request_handle(struct adapter *a, const char *line);

/* Advances the requests that wait for an outcome. It is called after each report of a state, and with a->tree NULL when
 * Pacemaker becomes unavailable. */
void request_state_changed(struct adapter *a);

#endif
