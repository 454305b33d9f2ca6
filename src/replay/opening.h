/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_OPENING_H
#define REPLAY_OPENING_H

#include "pacemaker-adapter/adapter.h"

/* The scheduler runs because something has happened, so the first input of a report, or of a new DC, already shows that. */

/* Returns the CIB before the losses of nodes, recent failures, standbys and shutdowns on which Pacemaker has not acted yet, or NULL
 * if it shows none. *time is that of the input, in seconds since 1970, and becomes that of the result. */
xmlDoc *opening_rewind(const xmlNode *cib, int64_t *time);

#endif
