/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_OUTLOOK_H
#define REPLAY_OUTLOOK_H

#include "pacemaker-adapter/snapshot.h"

/* Computes the forecast for the last state of the files. `corosync_conf` is the text of that file,
 * or NULL. */

/* Returns NULL if the installed scheduler can be trusted with this CIB. Otherwise returns a
 * sentence for g_free() that names the cause and what to do. */
char *outlook_check_scheduler(const xmlNode *cib);

/* Returns the report `forecast` for the time of the snapshot's state. *ret_assumption is a sentence
 * for g_free() that says what was assumed about quorum, or NULL. */
json_t *outlook_compute(const struct cluster_snapshot *snapshot, const char *corosync_conf,
                        char **ret_assumption);

#endif
