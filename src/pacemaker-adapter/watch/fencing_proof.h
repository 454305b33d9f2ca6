/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_WATCH_FENCING_PROOF_H
#define PACEMAKER_ADAPTER_WATCH_FENCING_PROOF_H

#include "pacemaker-adapter/io/fencer.h"
#include "pacemaker-adapter/io/output.h"
#include "pacemaker-adapter/snapshot.h"

/* Proves that a node was switched off or reset since its service last joined this one. Only an
 * event that the fencer sends after the node was marked is a proof: a device can report success for
 * an earlier loss after the node is back. Each change is reported as `fencing` (README.md). */

struct fencing_proofs;

/* The module keeps the snapshot's `isolating_agent` current, and calls changed() when it
 * differs. */
struct fencing_proofs *fencing_proofs_create(struct cluster_snapshot *snapshot,
                                             struct report_output *output,
                                             void (*changed)(void *context), void *context);
void fencing_proofs_destroy(struct fencing_proofs *all); /* accepts NULL */

/* Discards what was known about a node whose service has just joined, and marks the node again, so
 * that only a later fencing counts as proof. The reports return `number` in their field "mark". */
void fencing_proofs_mark(struct fencing_proofs *all, const char *node, json_int_t number);

/* Tells the module that the fencer is connected, or with NULL that the connection broke. */
void fencing_proofs_connected(struct fencing_proofs *all, struct fencer *fencer);
void fencing_proofs_event(struct fencing_proofs *all, const struct fencing_event *e);
void fencing_proofs_state(struct fencing_proofs *all); /* handles cib_events.state */

#endif
