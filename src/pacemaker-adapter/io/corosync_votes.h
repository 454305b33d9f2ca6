/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_IO_COROSYNC_VOTES_H
#define PACEMAKER_ADAPTER_IO_COROSYNC_VOTES_H

#include "pacemaker-adapter/report/external.h"
#include "pacemaker-adapter/risk/votes.h"

/* Asks Corosync for the votes of the nodes that `external` lists. Returns false if they are
 * unknown. It blocks while Corosync hangs, so it is not for the main loop. */
bool corosync_read_votes(const struct external_state *external, struct votes *votes);

#endif
