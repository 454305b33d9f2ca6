/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_MASKS_H
#define REPLAY_MASKS_H

#include "pacemaker-adapter/adapter.h"

/* A report masks passwords, but the digests in its operation history still come from the real
 * parameters. The scheduler takes the mismatch for a parameter change: it restarts the resource and
 * forgets its failures. So we compare the unmasked parameters ourselves, and adjust the digests to
 * match the result. */

/* Stores the current resource parameters in the object `known` for each operation that is not in it
 * yet. Call it before the parameters change. */
void masks_note_parameters(json_t *known, const xmlNode *cib, int64_t time);
/* Prepares a CIB for the scheduler. Operations that are not in `known`, which may be NULL, count as
 * up to date. */
void masks_correct_digests(json_t *known, xmlNode *cib, int64_t time);

#endif
