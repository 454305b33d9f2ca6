/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_OPENING_H
#define REPLAY_OPENING_H

#include "pacemaker-adapter/adapter.h"

/* The scheduler runs in response to an event, so the first input of a report, or of a new DC, shows
 * only the state after that event. */

/* Reconstructs the CIB as it was before the events that Pacemaker has not acted on yet: node
 * losses, recent failures, standbys and shutdowns. Returns NULL if `cib` shows no such event. *time
 * is in seconds since 1970: the caller passes the time of the input, and receives the time of the
 * returned CIB. */
xmlDoc *opening_rewind(const xmlNode *cib, int64_t *time);

#endif
