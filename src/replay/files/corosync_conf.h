/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_FILES_COROSYNC_CONF_H
#define REPLAY_FILES_COROSYNC_CONF_H

#include <stdint.h>

#include "pacemaker-adapter/risk/votes.h"
#include "pacemaker-adapter/snapshot.h"

/* Reads corosync.conf. A text of NULL stands for the defaults. */

/* Returns Corosync's times. */
struct cluster_timing corosync_conf_read_timing(const char *text, unsigned node_count);

/* Computes the votes of the snapshot's nodes, and returns whether they are known. It always sets
 * *ret_assumption: to a sentence for g_free() that says what it has assumed, or to NULL. */
bool corosync_conf_read_votes(const char *text, const struct cluster_snapshot *snapshot,
                              struct votes *ret, char **ret_assumption);

#endif
