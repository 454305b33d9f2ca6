/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PREVIEW_REHEARSAL_H
#define PACEMAKER_ADAPTER_PREVIEW_REHEARSAL_H

#include "pacemaker-adapter/plan/plan.h"

/* Carries out plans on a copy of the CIB. It does no I/O. */

/* Makes a snapshot of a copy, on which the next part of a request can be planned. The snapshot points into the document, and
 * knows nothing of Corosync but the cluster's name, from which ids are made. Returns 0 or -errno. */
int rehearsal_snapshot_init(struct cluster_snapshot *s, const xmlDoc *copy,
                            const struct cluster_snapshot *real);
void rehearsal_snapshot_fini(struct cluster_snapshot *s); /* leaves it empty */

/* Records the programs and the change of a plan in a copy of the plan's CIB, and appends the "cleanups" of ClusportPreviewRequest() to
 * `cleared`. Returns 0 or -ENOMEM. */
int rehearsal_apply(const struct plan *p, xmlDoc *copy, json_t *cleared);

#endif
