/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PREVIEW_REHEARSAL_H
#define PACEMAKER_ADAPTER_PREVIEW_REHEARSAL_H

#include "pacemaker-adapter/plan/plan.h"

/* Carries out plans on a copy of the CIB. It does no I/O. */

/* Creates a snapshot from a copy of the CIB, so that the next part of a request can be planned on
 * it. The snapshot points into `copy`. From Corosync it has only the quorum flag and the cluster's
 * name, from which ids are derived. Returns 0 or -errno. */
int rehearsal_snapshot_init(struct cluster_snapshot *s, const xmlDoc *copy,
                            const struct cluster_snapshot *real);
/* Does the same, and gives the whole report `state` of the copy. */
int rehearsal_snapshot_report(struct cluster_snapshot *s, const xmlDoc *copy,
                              const struct cluster_snapshot *real, json_t **ret_report);
void rehearsal_snapshot_fini(struct cluster_snapshot *s); /* leaves it empty */

/* Applies a plan to a copy of its CIB: simulates the plan's programs, then applies its edit.
 * Appends the "cleanups" of ClusportPreviewRequest() to `cleared`. Returns 0 or -ENOMEM. */
int rehearsal_apply(const struct plan *p, xmlDoc *copy, json_t *cleared);

#endif
