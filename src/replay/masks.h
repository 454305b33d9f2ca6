/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_MASKS_H
#define REPLAY_MASKS_H

#include "pacemaker-adapter/adapter.h"

/* A report masks passwords, but keeps the digests that operations have of the true parameters. The scheduler takes that for a change:
 * it restarts the resource, and forgets its failures. So we compare the visible parameters, and let the digests show that result. */

/* Adds the parameters of each new operation to the object `known`. Call it before they change. */
void masks_note_parameters(json_t *known, const xmlNode *cib, int64_t time);
/* Prepares a CIB for the scheduler. Operations that are not in `known`, which may be NULL, count as up to date. */
void masks_correct_digests(json_t *known, xmlNode *cib, int64_t time);

#endif
