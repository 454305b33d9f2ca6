/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CIB_CONNECTION_H
#define PACEMAKER_ADAPTER_CIB_CONNECTION_H

#include "pacemaker-adapter/adapter.h"
#include "pacemaker-adapter/output.h"
#include "pacemaker-adapter/snapshot.h"

/* The connection to Pacemaker's CIB. It keeps the tree, the state and the objects of the snapshot up to date, reports what
 * changed, and carries out the writes. A process has at most one. */
struct cib_connection;

struct cib_events {
    void (*read)(void *context);                        /* the whole CIB was read */
    void (*patch)(void *context, const xmlNode *patch); /* the patch is about to be applied */
    /* The state was derived, and this report is about to be sent. It is NULL if nothing differs, and may be completed or created. */
    void (*report)(void *context, json_t **report);
    /* The state was derived and reported, or the snapshot has no tree because Pacemaker has become unavailable. */
    void (*state)(void *context);
    void *context;
};

/* `protocol` is the version that the service speaks: 1 or 2. No event comes before cib_connection_start(). */
struct cib_connection *cib_connection_create(struct cluster_snapshot *snapshot,
                                             struct report_output *output, unsigned protocol,
                                             const struct cib_events *events);
void cib_connection_start(struct cib_connection *c);
/* Calls done() of each write that is left. Accepts NULL. */
void cib_connection_destroy(struct cib_connection *c);

/* Returns a sentence that says why the snapshot has no tree. */
const char *cib_connection_trouble(const struct cib_connection *c);

/* Schedules a report after a change outside the CIB. */
void cib_connection_refresh(struct cib_connection *c);
/* Schedules a whole report, or repeats that Pacemaker does not answer. */
void cib_connection_repeat(struct cib_connection *c);
/* Derives and reports the state if patches have come since the last report. Until then the objects may point into a state that
 * has ended, so a callback of the loop calls this before it reads them. */
void cib_connection_update(struct cib_connection *c);
/* Asks Pacemaker for a sign of life. Returns false if the last call is still without one,
 * or if Pacemaker has failed to learn what runs: changes may then be missing. */
bool cib_connection_ping(struct cib_connection *c);
/* Returns whether the objects may be read without cib_connection_update(). */
bool cib_connection_is_current(const struct cib_connection *c);

enum cib_write_operation { CIB_WRITE_MODIFY, CIB_WRITE_REMOVE };

typedef void cib_write_done(int code, void *context);

/* Queues a change of the CIB; changes are made one at a time. `section` and `data` are as for libcib's functions; `data` is
 * copied. `options` are from enum cib_call_options, without cib_sync_call. Returns 0 or -errno.
 *
 * If it returns 0, done() is always called, after all effects of the change on the CIB were reported. It gets Pacemaker's code
 * (see pcmk_strerror()), or -ENOTCONN if the connection broke and the outcome is unknown. done() may queue the next change,
 * which then precedes all other queued ones. */
int cib_connection_write(struct cib_connection *c, enum cib_write_operation operation,
                         const char *section, const xmlNode *data, int options,
                         cib_write_done *done, void *context);

#endif
